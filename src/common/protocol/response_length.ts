/**
 * Detects long responses by counting the items in their lists. The check runs for every response, so it uses generated
 * code for speed, as the codecs do.
 */

import type { Field, Fields, Message } from "./schema.ts";

/** A response counts as long when its lists have more than this many items in total. */
const LONG_RESPONSE_ITEMS = 256;

type IsLong = (body: unknown) => boolean;

const compiled = new WeakMap<Message, IsLong>();

/**
 * Returns a function that tells whether a response has so many items that encoding takes long. The function is compiled
 * at first use.
 */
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

/** Generates the code that counts the list items of the structure in the variable `v<depth>`. */
function textOf(fields: Fields, depth: number): string {
  const statements = Object.entries(fields).map(([name, field]) => {
    if (!isCounted(field, depth)) return "";
    const list = `v${depth}.${name}`;
    const nested = textOf(field.element!.fields ?? {}, depth + 1);
    const rest = nested &&
      `for (let i = 0; i < ${list}.length; i++) { const v${depth + 1} = ${list}[i]; ${nested} }`;
    return `if (${list}) { n += ${list}.length; if (n > ${LONG_RESPONSE_ITEMS}) return true; ${rest} }`;
  });
  return statements.join("");
}

/**
 * Whether the items of a field count toward the response length. A nested list of primitive values, such as a replica
 * list, is short and is not counted.
 */
function isCounted({ type, element }: Field, depth: number): boolean {
  return type === "array" && (depth === 0 || element!.fields !== undefined);
}
