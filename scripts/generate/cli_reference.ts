/** Generates the manual's CLI reference from the command definitions. */

import { catalog } from "../../src/cli/catalog.ts";
import type { Group, Leaf } from "../../src/cli/command_tree.ts";
import { optionDescription, usageWords } from "../../src/cli/help/print_help.ts";
import { docsOf, type OptionDocs, plainText } from "../../src/cli/shared/parser_docs.ts";

const HEAD = `<!-- deno-fmt-ignore-file -->
<!-- Generated from src/cli/catalog.ts by scripts/generate/docs.ts. -->

# CLI reference

This reference lists every command with its options and examples. \`sluice COMMAND --help\` prints the same information for
one command. If you know kcat, rpk or Kafka's scripts, start with [the equivalent commands](other-tools.md).`;

/** Formats as code the words that Markdown would interpret as emphasis, HTML or links. */
function escaped(text: string): string {
  return text.replaceAll(/\S*([*<\\]|__|:\/\/)\S*?(?=[.,;]?(\s|$))/g, "`$&`");
}

function optionRow(option: OptionDocs): string {
  const term = `${option.names.join(", ")} ${option.metavar ?? ""}`.trim();
  const cells = [`\`${term}\``, escaped(optionDescription(option))];
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

function optionTable(rows: readonly string[]): string {
  return ["| option | description |", "| --- | --- |", ...rows].join("\n");
}

function entriesOf(group: Group, prefix: string): { name: string; entry: Group | Leaf }[] {
  return group.commands.flatMap((entry) => {
    const name = `${prefix} ${entry.name}`;
    return [{ name, entry }, ...("commands" in entry ? entriesOf(entry, name) : [])];
  });
}

async function commandBlocks(name: string, leaf: Leaf, commonRows: readonly string[]): Promise<string[]> {
  const command = await leaf.load();
  const docs = docsOf(command);
  const rows = docs.sections.flatMap(({ options }) => options.map(optionRow));
  const hasCommon = commonRows.every((row) => rows.includes(row));
  const ownRows = hasCommon ? rows.filter((row) => !commonRows.includes(row)) : rows;
  const blocks = [`\`${usageWords(name, docs).join(" ")}\``, escaped(plainText(command.description))];
  if (ownRows.length > 0) blocks.push(optionTable(ownRows));
  if (hasCommon) blocks.push("This command also accepts the [common options](#common-options).");
  const examples = command.examples.flatMap((
    [line, effect],
  ) => [`${escaped(effect)}:`, ["```sh", line, "```"].join("\n")]);
  const details = Object.entries(command.details ?? {}).flatMap(([title, paragraphs]) => [
    `${"#".repeat(name.split(" ").length + 1)} ${title}`,
    ...paragraphs.map((text) => escaped(plainText(text))),
  ]);
  return [...blocks, ...examples, ...details];
}

/** Returns the page as Markdown. Options that most commands share are listed once. */
export async function cliReference(): Promise<string> {
  const entries = entriesOf(catalog, catalog.name);
  const commands = await Promise.all(entries.flatMap(({ entry }) => "load" in entry ? [entry.load()] : []));
  const rows = commands.flatMap((command) =>
    docsOf(command).sections.flatMap(({ options }) => options.map(optionRow))
  );
  const commonRows = [...Map.groupBy(rows, (row) => row)]
    .filter(([, uses]) => uses.length > commands.length / 2).map(([row]) => row);
  const blocks = [HEAD, "## Common options", optionTable(commonRows)];
  for (const { name, entry } of entries) {
    blocks.push(`${"#".repeat(name.split(" ").length)} ${name}`);
    blocks.push(...("load" in entry ? await commandBlocks(name, entry, commonRows) : [`${entry.brief}.`]));
  }
  return `${blocks.join("\n\n")}\n`;
}
