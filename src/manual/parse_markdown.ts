/** Converts the tokens of the library marked to the blocks that the terminal and the dashboard show. */

import { Lexer, type MarkedToken, type Token } from "marked";
import type { Block, Span, Text } from "./markdown.ts";

/** Leaves out comments. Throws for markup that the manual cannot show, such as a quotation. */
export function parseMarkdown(text: string): Block[] {
  return Lexer.lex(text).flatMap(blocksOf);
}

function blocksOf(given: Token): Block[] {
  const token = given as MarkedToken;
  switch (token.type) {
    case "heading":
      return [{ kind: "heading", level: token.depth, text: textOf(token) }];
    case "paragraph":
    case "text":
      return [{ kind: "paragraph", text: textOf(token) }];
    case "code":
      return [{ kind: "code", text: token.text }];
    case "table":
      return [{
        kind: "table",
        heads: token.header.map(textOf),
        rows: token.rows.map((row) => row.map(textOf)),
      }];
    case "list":
      return [{
        kind: "list",
        isNumbered: token.ordered,
        items: token.items.map((one) => one.tokens.flatMap(blocksOf)),
      }];
    default:
      if (/^\s*(<!--.*-->\s*)?$/s.test(token.raw)) return [];
      throw new Error(`the manual cannot show the Markdown ${JSON.stringify(token.raw)}`);
  }
}

/** Joins adjacent pieces of plain text. */
function textOf({ tokens = [] }: { readonly tokens?: readonly Token[] }): Text {
  const spans: Span[] = [];
  for (const token of tokens) {
    const span = spanOf(token as MarkedToken);
    const before = span.kind === "text" && spans.at(-1)?.kind === "text" ? spans.pop()!.text : "";
    spans.push({ ...span, text: before + span.text.replaceAll("\n", " ") });
  }
  return spans;
}

function spanOf(token: MarkedToken): Span {
  if (token.type === "codespan") return { kind: "code", text: token.text };
  if (token.type === "strong") return { kind: "bold", text: token.text };
  // An address without a label of its own stays text.
  if (token.type === "link" && token.raw.startsWith("[")) {
    return { kind: "link", text: token.text, target: token.href };
  }
  return { kind: "text", text: token.type === "link" || token.type === "escape" ? token.text : token.raw };
}
