/**
 * Keeps the phrases that the glossary refuses out of the documentation, and out of the comments and identifiers of the
 * sources. The generated pages extend the check to help texts and configs.
 */

import { globSync } from "node:fs";
import ts from "typescript";
import { manualPages } from "../../src/manual/pages.ts";
import { type Check, type Problem, root } from "./check.ts";
import { ownFiles, walk } from "./program.ts";

const read = (path: string) => Deno.readTextFileSync(root + path);

/** The phrases in the last column of the glossary's tables, each with the term in the first column. */
const TERMS = read(".github/GLOSSARY.md").split("\n").filter((line) => line.startsWith("|")).flatMap(
  (row) => {
    const [, standard, , refused] = row.split("|").map((cell) => cell.trim());
    return Array.from(refused!.matchAll(/`(.+?)`/g), ([, phrase]) => ({
      pattern: new RegExp(`\\b${phrase!.replaceAll(" ", "\\s+")}s?\\b`, "gi"),
      standard,
    }));
  },
);

/** Code and link targets quote names. So do the phrases that introduce Kafka's own name for tiered storage. */
const EXEMPT = /```[^]*?```|`[^`]*`|\]\([^)]*\)|called remote storage|remote storage manager/g;

/** Hides a text, and keeps its lines. */
const hidden = (text: string) => text.replaceAll(/./g, "-");

/** Finds the refused phrases in the prose of a Markdown file. */
export function terminologyProblems(path: string, markdown: string): Problem[] {
  const prose = markdown.replaceAll(EXEMPT, hidden);
  return TERMS.flatMap(({ pattern, standard }) =>
    Array.from(prose.matchAll(pattern), (match) => ({
      at: `${path}:${prose.slice(0, match.index).split("\n").length}`,
      message: `write "${standard}" instead of "${match[0].replaceAll(/\s+/g, " ")}"`,
    }))
  );
}

/** Returns the comments and the words of the identifiers of a source file, on their lines. Strings are hidden. */
export function proseOf(file: ts.SourceFile): string {
  const pieces: string[] = [];
  let end = 0;
  walk(file, (node) => {
    const isText = ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node) || ts.isJsxText(node);
    if (!isText && !ts.isMemberName(node)) return;
    const text = node.getText(file);
    const words = text.replaceAll(/(?<=[a-z])(?=[A-Z])|_/g, " ");
    pieces.push(file.text.slice(end, node.getStart(file)), isText ? hidden(text) : `-${words}-`);
    end = node.end;
  });
  // A phrase may continue on the next line of a comment.
  return (pieces.join("") + file.text.slice(end)).replaceAll(/^ *(\*|\/\/) /gm, "");
}

export const terminologyCheck: Check = {
  name: "terminology",
  hint: "Use the term of .github/GLOSSARY.md. For a generated page, change its source.",
  run() {
    const pages = [
      "README.md",
      ...globSync([".github/*.md", "src/**/README.md"], { cwd: root }),
      ...manualPages.map(({ name }) => `src/manual/${name}.md`),
    ];
    const sources = ownFiles().filter(({ path }) => path.startsWith("src/"));
    return {
      problems: [
        ...pages.flatMap((path) => terminologyProblems(path, read(path))),
        ...sources.flatMap(({ path, file }) => terminologyProblems(path, proseOf(file))),
      ],
    };
  },
};
