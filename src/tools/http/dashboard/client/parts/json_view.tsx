/** @jsxImportSource preact */
/** Shows the value of a record: JSON is pretty-printed, other text is shown as it is, and anything else as base64. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { visibleLines } from "../../../../../common/core/text/visible.ts";
import { isJson, prettyJson, type Token } from "../records/json_text.ts";

export function ValueView(
  { text, base64, nameOfNull = "null" }: {
    text: string | null | undefined;
    base64: string | undefined;
    nameOfNull?: string;
  },
) {
  if (base64 !== undefined) {
    return (
      <>
        <p class="quiet small">Not text; shown as base64.</p>
        <pre>{base64}</pre>
      </>
    );
  }
  if (text === null || text === undefined) return <p class="quiet">{nameOfNull}</p>;
  if (text === "") return <p class="quiet">empty</p>;
  if (!isJson(text)) return <pre>{visibleLines(text.replaceAll("\r\n", "\n"))}</pre>;
  return <pre class="json">{treeOf(prettyJson(text).values())}</pre>;
}

/** Renders JSON tokens as a foldable tree, up to the end of the enclosing object or array. */
function treeOf(tokens: IterableIterator<Token>): ComponentChildren[] {
  const parts: ComponentChildren[] = [];
  for (let next = tokens.next(); !next.done; next = tokens.next()) {
    const { kind, text } = next.value;
    if (kind !== "mark") parts.push(<span class={kind}>{visibleLines(text)}</span>);
    else if (text === "}" || text === "]") break;
    else if (text === "{" || text === "[") parts.push(<Fold open={text}>{treeOf(tokens)}</Fold>);
    else parts.push(text);
  }
  return parts;
}

/** An object or array that the user can fold. */
function Fold({ open, children }: { open: string; children: ComponentChildren[] }) {
  const isFolded = useSignal(false);
  return (
    <>
      {open}
      {children.length > 0 && (
        <button
          type="button"
          class="fold"
          aria-label={open === "{" ? "Object" : "Array"}
          aria-expanded={!isFolded.value}
          onClick={() => isFolded.value = !isFolded.value}
        />
      )}
      {isFolded.value ? "…" : children}
      {open === "{" ? "}" : "]"}
    </>
  );
}
