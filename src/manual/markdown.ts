/**
 * Reads the Markdown that the manual's pages are written in: headings, paragraphs, lists, tables, fenced code, inline
 * code, bold text and links. Comments are left out.
 */

/** A piece of text within a block. */
export type Span =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "code"; readonly text: string }
  | { readonly kind: "bold"; readonly text: string }
  | { readonly kind: "link"; readonly text: string; readonly target: string };

export type Text = readonly Span[];

export type Block =
  | { readonly kind: "heading"; readonly level: number; readonly text: Text }
  | { readonly kind: "paragraph"; readonly text: Text }
  | { readonly kind: "code"; readonly text: string }
  | { readonly kind: "table"; readonly heads: readonly Text[]; readonly rows: readonly (readonly Text[])[] }
  | { readonly kind: "list"; readonly isNumbered: boolean; readonly items: readonly (readonly Block[])[] };

const FENCE = /^```/;
const HEADING = /^(#+) (.*)$/;
const ITEM = /^(\d+\.|-) +/;
const TABLE_ROW = /^\|/;

export function parseMarkdown(text: string): Block[] {
  return blocksOf(text.replaceAll(/<!--.*?-->/gs, "").split("\n"));
}

/** Returns a text without its formatting. */
export function plainText(text: Text): string {
  return text.map((span) => span.text).join("");
}

/** Returns the name under which links reach a heading, as on GitHub. */
export function anchorOf(heading: Text): string {
  return plainText(heading).toLowerCase().replaceAll(/[^\w\- ]/g, "").replaceAll(" ", "-");
}

function blocksOf(lines: readonly string[]): Block[] {
  const blocks: Block[] = [];
  for (let at = 0; at < lines.length;) {
    const { block, end } = blockAt(lines, at);
    if (block !== null) blocks.push(block);
    at = end;
  }
  return blocks;
}

interface Found {
  /** Null for an empty line. */
  readonly block: Block | null;
  /** The index of the first line after the block. */
  readonly end: number;
}

function blockAt(lines: readonly string[], start: number): Found {
  const line = lines[start]!;
  const linesWhile = (belongs: (line: string) => boolean) => {
    let end = start + 1;
    while (end < lines.length && belongs(lines[end]!)) end++;
    return { part: lines.slice(start, end), end };
  };
  if (line.trim() === "") return { block: null, end: start + 1 };
  if (FENCE.test(line)) {
    const { part, end } = linesWhile((one) => !FENCE.test(one));
    return { block: { kind: "code", text: part.slice(1).join("\n") }, end: end + 1 };
  }
  const heading = HEADING.exec(line);
  if (heading !== null) {
    const block = { kind: "heading", level: heading[1]!.length, text: spansOf(heading[2]!) } as const;
    return { block, end: start + 1 };
  }
  if (TABLE_ROW.test(line)) {
    const { part, end } = linesWhile((one) => TABLE_ROW.test(one));
    const [heads = [], , ...rows] = part.map(cellsOf);
    return { block: { kind: "table", heads, rows }, end };
  }
  if (ITEM.test(line)) {
    const { part, end } = linesWhile((one) => one === "" || one.startsWith("  ") || ITEM.test(one));
    return { block: { kind: "list", isNumbered: /^\d/.test(line), items: itemsOf(part) }, end };
  }
  const { part, end } = linesWhile((one) => one !== "" && !FENCE.test(one));
  return { block: { kind: "paragraph", text: spansOf(part.join(" ")) }, end };
}

/**
 * Splits the lines of a list into items. The continuation lines of an item are indented to line up with the item's
 * first word.
 */
function itemsOf(lines: readonly string[]): Block[][] {
  const items: string[][] = [];
  let indent = 0;
  for (const line of lines) {
    const mark = ITEM.exec(line)?.[0];
    if (mark !== undefined) {
      items.push([]);
      indent = mark.length;
    }
    items.at(-1)!.push(line.slice(indent));
  }
  return items.map(blocksOf);
}

function cellsOf(row: string): Text[] {
  return row.split(/(?<!\\)\|/).slice(1, -1).map((cell) => spansOf(cell.trim().replaceAll("\\|", "|")));
}

function spansOf(text: string): Text {
  return text.split(/(`[^`]+`|\*\*[^*`]+\*\*|\[[^\]]+\]\([^)\s]+\))/).filter((part) => part !== "").map(
    (part): Span => {
      const link = /^\[([^\]]+)\]\((.+)\)$/.exec(part);
      if (link !== null) return { kind: "link", text: link[1]!, target: link[2]! };
      const code = /^`(.+)`$/.exec(part);
      if (code !== null) return { kind: "code", text: code[1]! };
      const bold = /^\*\*(.+)\*\*$/.exec(part);
      if (bold !== null) return { kind: "bold", text: bold[1]! };
      return { kind: "text", text: part.replaceAll(/<(https?:[^>]+)>/g, "$1").replaceAll(/\\([*_])/g, "$1") };
    },
  );
}
