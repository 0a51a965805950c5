/**
 * Detects long responses by the number of items in their lists. Every response is checked, so the check is compiled
 * like codecs.
 */

import type { Field, Fields, Message } from "./schema.ts";

/** A response counts as long when its lists have this many items. */
const LONG_RESPONSE_ITEMS = 256;

type IsLong = (body: unknown) => boolean;

const compiled = new WeakMap<Message, IsLong>();

/** Whether a response takes long to encode; compiled at first use. */
export function lengthCheckOf(response: Message): IsLong {
  let isLong = compiled.get(response);
  if (isLong === undefined) {
    isLong = new Function(
      "v0",
      `let n = 0; ${textOf(response.fields, 0)} return n > ${LONG_RESPONSE_ITEMS};`,
    ) as IsLong;
    compiled.set(response, isLong);
  }
  return isLong;
}

/** Statements that add up the items of the structure in `v<depth>`. */
function textOf(fields: Fields, depth: number): string {
  const statements = Object.entries(fields).map(([name, field]) => {
    if (!isCounted(field, depth)) return "";
    const list = `v${depth}.${name}`;
    const nested = textOf(field.element!.fields ?? {}, depth + 1);
    const rest = nested === "" ? "" : `for (const v${depth + 1} of ${list}) { ${nested} }`;
    return `if (${list}) { n += ${list}.length; if (n > ${LONG_RESPONSE_ITEMS}) return true; ${rest} }`;
  });
  return statements.join("");
}

/** Only top-level lists of plain values can be long: nested ones hold replicas and the like. */
function isCounted({ type, element }: Field, depth: number): boolean {
  return type === "array" && (depth === 0 || element!.fields !== undefined);
}
