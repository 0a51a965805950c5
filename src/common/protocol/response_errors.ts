/**
 * Finds the error codes in a response, in all fields that are declared as error codes. The search is compiled like the
 * codecs, because it runs for every response.
 */

import type { Field, Fields, Message } from "./schema.ts";

/** Calls `visit` for each error code in a response body, except NONE. */
export type VisitErrors = (body: unknown, visit: (code: number) => void) => void;

const NAME = /^errorCode$|ErrorCode$/;
const visitors = new WeakMap<Message, VisitErrors>();

export function isErrorCodeField(name: string, field: Field): boolean {
  return field.type === "int16" && NAME.test(name);
}

/** The visitor for the error codes of a response type; created on first use. */
export function errorVisitorOf(response: Message): VisitErrors {
  let visitor = visitors.get(response);
  if (visitor === undefined) {
    visitor = new Function("v0", "visit", textOf(response.fields, 0)) as VisitErrors;
    visitors.set(response, visitor);
  }
  return visitor;
}

/**
 * Generates the code that visits the error codes of the structure in the variable `v<depth>`. Returns "" if the
 * structure has no error code fields.
 */
function textOf(fields: Fields, depth: number): string {
  const statements = Object.entries(fields).map(([name, field]) => {
    const value = `v${depth}.${name}`;
    if (isErrorCodeField(name, field)) return `if (${value}) visit(${value});`;
    const nested = textOf(field.fields ?? field.element?.fields ?? {}, depth + 1);
    if (nested === "") return "";
    const inner = `const v${depth + 1}`;
    return field.type === "array"
      ? `if (${value}) for (let i = 0; i < ${value}.length; i++) { ${inner} = ${value}[i]; ${nested} }`
      : `if (${value}) { ${inner} = ${value}; ${nested} }`;
  });
  return statements.join("");
}
