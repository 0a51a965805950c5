/** Writes the commands that need the repository's address into the installation page. */

import { root } from "../checks/check.ts";
import { repositoryUrl } from "../repository.ts";

const PATH = "src/manual/installation.md";
const GENERATED = /(?<=<!-- generated: download commands -->)[^]*?(?=<!-- end of generated text -->)/;

function commandsFor(url: string | undefined): string {
  if (url === undefined) {
    return "Sluice has no public download site yet, so install it from a clone of its repository.";
  }
  return [
    "On Linux and macOS, this command installs the latest release:",
    `\`\`\`bash\ncurl -fsSL ${url}/releases/latest/download/install.sh | sh\n\`\`\``,
    "To install from source instead, clone the repository:",
    `\`\`\`bash\ngit clone ${url} sluice && cd sluice\n\`\`\``,
  ].join("\n\n");
}

/** Returns the path and the current text of the page. */
export function installationPage(): [path: string, text: string] {
  const page = Deno.readTextFileSync(root + PATH);
  return [PATH, page.replace(GENERATED, () => `\n\n${commandsFor(repositoryUrl())}\n\n`)];
}
