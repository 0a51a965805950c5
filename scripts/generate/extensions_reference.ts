/** Generates the tagged fields of the manual's page on extensions, and checks that the page names all other kinds. */

import ts from "typescript";
import { OWN_TAGS } from "../../src/common/protocol/schema.ts";
import { root, sourcePaths } from "../checks/check.ts";
import { formatted } from "./generated_files.ts";

const PATH = "src/manual/extensions.md";
const SECTION = /(?<=<!-- generated: tagged fields -->\n).*(?=<!-- end of generated text -->)/s;

/** Returns the names of the extensions that a source file declares, except for tagged fields. */
function extensionsIn(source: string): string[] {
  const all = (pattern: RegExp, text = source) => Array.from(text.matchAll(pattern), (match) => match[1]!);
  const apis = all(/\bapi\(\s*\d{4,},\s*"(\w+)"/g);
  const files = all(/["`/](\.sluice_[a-z_]+-?)/g);
  const markers = source.includes("markedEmptyBatch(") ? all(/MARK\w* = (0x\w+)/g) : [];
  const brokers = source.includes("brokerConfigs(") ? all(/RESOURCE = (-\d+)/g) : [];
  const configs = brokers.length === 0 ? [] : [
    ...all(/: "(\w+(?:\.\w+)+)"/g),
    ...all(/interface Entries \{(.*?)\n\}/gs).flatMap((body) => all(/readonly (\w+):/g, body)),
  ];
  return [...apis, ...files, ...markers, ...brokers, ...configs];
}

/** Returns the extensions of some source files that no table cell of the page begins with. */
export function omittedExtensions(sources: readonly string[], page: string): string[] {
  const described = new Set(page.match(/(?<=\| `)[^`/]+/g)?.map((name) => name.replace(/-ID$/, "-")));
  return [...new Set(sources.flatMap(extensionsIn))].filter((name) => !described.has(name));
}

/** Returns the name of the declaration that contains a node, followed by those of the enclosing fields. */
function pathOf(node: ts.Node): string[] {
  if (ts.isVariableDeclaration(node)) {
    return [node.name.getText().replace(/^./, (first) => first.toUpperCase())];
  }
  const isField = ts.isPropertyAssignment(node) && ts.isCallExpression(node.initializer);
  return [...pathOf(node.parent), ...isField ? [node.name.getText()] : []];
}

function fieldRow(field: ts.Node, tag: number): string {
  const [message, ...path] = pathOf(field);
  const comment = /\/\*\*(.*)\*\//s.exec(field.getFullText().slice(0, field.getLeadingTriviaWidth()))?.[1];
  if (comment === undefined) throw new Error(`${message}.${path.join(".")} needs a doc comment for ${PATH}`);
  const purpose = comment.replaceAll(/\n\s*\*?/g, "").replace(/ \(\S+\.ts\)/, "").trim()
    .replace(/^Sluice extension: (.)/, (_, first: string) => first.toUpperCase());
  return `| ${[message, ...path.slice(0, -1)].join(" / ")} | \`${path.at(-1)}\` | ${tag} | ${purpose} |`;
}

/** Returns a table row for each of Sluice's tagged fields in a source file. */
export function taggedFieldRows(source: string): string[] {
  if (!source.includes("OWN_TAGS")) return [];
  const rows: string[] = [];
  const visit = (node: ts.Node): void => {
    const match = ts.isPropertyAssignment(node) && /^tag: OWN_TAGS(?: \+ (\d+))?$/.exec(node.getText());
    if (match) {
      rows.push(
        fieldRow(ts.findAncestor(node.parent, ts.isPropertyAssignment)!, OWN_TAGS + Number(match[1] ?? 0)),
      );
    }
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile("messages.ts", source, ts.ScriptTarget.ESNext, true));
  return rows;
}

/** Returns the page by its path. Throws if it omits an extension. */
export function extensionsReference(): Promise<Map<string, string>> {
  const sources = sourcePaths().filter((path) => path.startsWith("src/"))
    .map((path) => Deno.readTextFileSync(root + path));
  const page = Deno.readTextFileSync(root + PATH);
  const omitted = omittedExtensions(sources, page.replace(SECTION, ""));
  if (omitted.length > 0) throw new Error(`${PATH} needs a table row for ${omitted.join(", ")}`);
  const table = [
    "| structure | field | tag | purpose |",
    "| - | - | - | - |",
    ...sources.flatMap(taggedFieldRows),
  ];
  return formatted(new Map([[PATH, page.replace(SECTION, () => `\n${table.join("\n")}\n\n`)]]));
}
