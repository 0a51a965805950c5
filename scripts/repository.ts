/** The public address of the repository. Its only source is the field `repository` of package.json. */

import { root } from "./checks/check.ts";

/** Returns the repository's web address, such as `https://github.com/OWNER/sluice`; undefined until it is set. */
export function repositoryUrl(): string | undefined {
  const { repository }: { repository?: string | { url: string } } = JSON.parse(
    Deno.readTextFileSync(`${root}package.json`),
  );
  return (typeof repository === "object" ? repository.url : repository)?.replace(/^git\+/, "").replace(
    /\.git$/,
    "",
  );
}
