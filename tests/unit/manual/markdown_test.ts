import assert from "node:assert/strict";
import { parseMarkdown } from "../../../src/manual/parse_markdown.ts";

const text = (text: string) => ({ kind: "text", text }) as const;
const code = (text: string) => ({ kind: "code", text }) as const;

Deno.test("Markdown headings and paragraphs are parsed into text, code and link spans, and HTML comments are dropped", () => {
  const page = "<!-- for\nothers -->\n# The `a` page\n\nSee [more](b.md#c) and\n`x y`, <http://h:1>.\n";
  assert.deepEqual(parseMarkdown(page), [
    { kind: "heading", level: 1, text: [text("The "), code("a"), text(" page")] },
    {
      kind: "paragraph",
      text: [
        text("See "),
        { kind: "link", text: "more", target: "b.md#c" },
        text(" and "),
        code("x y"),
        text(", http://h:1."),
      ],
    },
  ]);
});

Deno.test("lines in a fenced code block are kept verbatim, even if they look like headings or tables", () => {
  assert.deepEqual(parseMarkdown("```sh\n# no heading\n\n| no | table |\n```\nafter"), [
    { kind: "code", text: "# no heading\n\n| no | table |" },
    { kind: "paragraph", text: [text("after")] },
  ]);
});

Deno.test("a table cell may contain a pipe character, and may be empty", () => {
  assert.deepEqual(parseMarkdown("| a | b |\n| - | -: |\n| x \\| y |  |"), [
    { kind: "table", heads: [[text("a")], [text("b")]], rows: [[[text("x | y")], []]] },
  ]);
});

Deno.test("indented content belongs to the list item above it", () => {
  assert.deepEqual(parseMarkdown("1. one\n   more\n\n   ```\n   code\n   ```\n\n2. two\n\nafter"), [
    {
      kind: "list",
      isNumbered: true,
      items: [
        [{ kind: "paragraph", text: [text("one more")] }, { kind: "code", text: "code" }],
        [{ kind: "paragraph", text: [text("two")] }],
      ],
    },
    { kind: "paragraph", text: [text("after")] },
  ]);
});
