/**
 * The parts of the manual's pages: headings, paragraphs, lists, tables, fenced code, inline code, bold text and links.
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

/** Returns a text without its formatting. */
export function plainText(text: Text): string {
  return text.map((span) => span.text).join("");
}

/** Returns the name under which links reach a heading, as on GitHub. */
export function anchorOf(heading: Text): string {
  return plainText(heading).toLowerCase().replaceAll(/[^\w\- ]/g, "").replaceAll(" ", "-");
}
