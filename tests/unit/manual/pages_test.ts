/** The manual and the README: their links lead somewhere, and their commands are ones that the program takes. */

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { catalog } from "../../../src/cli/catalog.ts";
import { route } from "../../../src/cli/command_tree.ts";
import { parseOptions } from "../../../src/cli/parse.ts";
import { anchorOf, type Block, type Span } from "../../../src/manual/markdown.ts";
import { parseMarkdown } from "../../../src/manual/parse_markdown.ts";
import { manualPages, pageLinked, readPage } from "../../../src/manual/pages.ts";
import { sluiceCommandsIn } from "../cli/command_lines.ts";

const folder = new URL("../../../src/manual/", import.meta.url);
const pages = new Map<string, readonly Block[]>();
for (const page of manualPages) pages.set(page.name, await readPage(page));
const sourceReadmes = readdirSync(new URL("..", folder), { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith("README.md")).map((path) => `../${path.replaceAll("\\", "/")}`);
/** What else people read, by its path from the manual. */
const others = new Map(
  ["../../README.md", "../../.github/ARCHITECTURE.md", "../../.github/CONTRIBUTING.md", ...sourceReadmes].map(
    (path) => {
      return [path, parseMarkdown(Deno.readTextFileSync(new URL(path, folder)))] as const;
    },
  ),
);

function blocksIn(blocks: readonly Block[]): Block[] {
  return blocks.flatMap((block) => [block, ...block.kind === "list" ? block.items.flatMap(blocksIn) : []]);
}

function spansIn(block: Block): readonly Span[] {
  if (block.kind === "heading" || block.kind === "paragraph") return block.text;
  return block.kind === "table" ? [block.heads, ...block.rows].flat(2) : [];
}

Deno.test("every manual page has a Markdown file and a level 1 title, and its name does not collide with a CLI command", () => {
  const files = Array.from(Deno.readDirSync(folder), ({ name }) => name).filter((name) =>
    name.endsWith(".md")
  );
  assert.deepEqual(files.toSorted(), manualPages.map(({ name }) => `${name}.md`).toSorted());
  for (const [name, [title]] of pages) {
    assert(title?.kind === "heading" && title.level === 1, name);
    // "sluice help backup" has always shown the page, which begins with the commands of that name.
    assert(name === "backup" || !catalog.commands.some((command) => command.name === name), name);
  }
});

Deno.test("links point to existing pages, headings and files", () => {
  for (const [name, blocks] of [...pages, ...others]) {
    for (const span of blocksIn(blocks).flatMap(spansIn)) {
      if (span.kind !== "link" || span.target.startsWith("http")) continue;
      const [file = "", anchor] = span.target.split("#");
      const target = file === "" ? blocks : pages.get(pageLinked(file)?.name ?? "");
      if (target === undefined) Deno.statSync(new URL(file, new URL(name, folder)));
      else if (anchor !== undefined) {
        assert(
          target.some((block) => block.kind === "heading" && anchorOf(block.text) === anchor),
          `${name}: ${span.target}`,
        );
      }
    }
  }
});

Deno.test("the sluice command lines shown in the manual are accepted by the CLI argument parser", async () => {
  let count = 0;
  for (const [name, blocks] of [...pages, ...others]) {
    // main_test.ts parses the examples from which this page is generated.
    if (name === "cli") continue;
    const texts = blocksIn(blocks).flatMap((block) => {
      if (block.kind === "code") return [block.text];
      const spans = block.kind === "table" ? spansIn(block) : [];
      // Shorter ones may name a group of commands.
      return spans.filter(({ kind, text }) => kind === "code" && /^\S+ \S+ \S/.test(text)).map(({ text }) =>
        text
      );
    });
    for (const line of texts.join("\n").replaceAll("\\\n", " ").split("\n")) {
      for (const words of sluiceCommandsIn(line.replace("NODE", "1"))) {
        const { target, rest } = route(words, catalog);
        assert("load" in target, `${name}: ${line}`);
        parseOptions(await target.load(), rest);
        count++;
      }
    }
  }
  assert(count > 50, `${count} commands`);
});
