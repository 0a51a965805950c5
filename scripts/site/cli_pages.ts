/** Splits the manual's CLI reference, which is too long for one web page. */

/** The page of a top-level command and its subcommands. */
interface CommandPage {
  readonly name: string;
  readonly title: string;
  readonly text: string;
}

function commandPage(section: string): CommandPage {
  const title = /^## (.*)/.exec(section)![1]!;
  // A line with a single # is a comment in an example.
  const text = section.replaceAll(/^#(?=#+ )/gm, "").replaceAll(
    "](#common-options)",
    "](cli.md#common-options)",
  );
  return { name: title.replace("sluice ", "cli-"), title, text };
}

/** Returns a page for each top-level command, and an overview with links to them and the common options. */
export function splitCliReference(
  reference: string,
  briefOf: (command: string) => string,
): { overview: string; pages: CommandPage[] } {
  const [head, ...sections] = reference.split(/^(?=## sluice )/m);
  const pages = sections.map(commandPage);
  const rows = pages.map(({ name, title }) =>
    `| [${title}](${name}.md) | ${briefOf(title.split(" ")[1]!)} |`
  );
  const commands = ["## Commands", "", "| command | purpose |", "| --- | --- |", ...rows].join("\n");
  return { overview: head!.replace(/^(?=## )/m, () => `${commands}\n\n`), pages };
}
