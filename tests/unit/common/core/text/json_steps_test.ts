/** Large JSON texts parsed piece by piece give what JSON.parse gives. */

import assert from "node:assert/strict";
import { parseGiven, printExact } from "../../../../../src/common/core/text/exact_json.ts";
import { jsonSteps } from "../../../../../src/common/core/text/json_steps.ts";

function parsed(text: string): { readonly value: unknown; readonly steps: number } {
  const steps = jsonSteps(text);
  for (let count = 0;; count++) {
    const step = steps.next();
    if (step.done === true) return { value: step.value, steps: count };
  }
}

const long = "x".repeat(70_000);
const longer = '[{\\"'.repeat(30_000);
const many = Array.from({ length: 30_000 }, (_, index) => ({ index, text: 'a, "b" ] }' }));

Deno.test("parsing a large JSON text incrementally gives the same result as parsing it in one call", () => {
  const texts = [
    JSON.stringify(many),
    ` ${JSON.stringify({ records: many, more: { many, "": null }, last: [] })}\n`,
    JSON.stringify([1, long, 2, [longer, [longer, many]], 3]),
    JSON.stringify({ a: 1, [long]: long, b: longer, 7: many, c: 2 }),
    `{"a":${JSON.stringify(many)},"b":1,"a":2,"__proto__":{"x":1},"__proto__":${JSON.stringify(many)}}`,
    `[${" ".repeat(200_000)}]`,
    `{${" ".repeat(200_000)}}`,
    `[${"[],".repeat(100_000)}12345678901234567890,1.50]`,
    JSON.stringify(long + longer),
    `${"[".repeat(500)}"${long}"${"]".repeat(500)}`,
  ];
  for (const text of texts) {
    assert.equal(printExact(parsed(text).value), printExact(parseGiven(text)), text.slice(0, 50));
  }
  assert.ok(parsed(texts[0]!).steps > 10);
});

Deno.test("incremental parsing throws a SyntaxError for invalid JSON, wherever the chunk boundaries fall", () => {
  const list = JSON.stringify(many).slice(1, -1);
  const blank = " ".repeat(200_000);
  const texts = [
    `[${list},]`,
    `[${list},${blank}]`,
    `[${blank},${list}]`,
    `[,${list}]`,
    `[${list}`,
    `[${list}}`,
    `[${list}],[${list}]`,
    `[[${list}][${list}]]`,
    `[${list},"x]`,
    `[${list}]x`,
    `\u00a0[${list}]`,
    `{"a":[${list}],}`,
    `{"a" [${list}]}`,
    `{a:[${list}]}`,
    `{1:[${list}]}`,
    `{"a":1 "b":[${list}]}`,
    `{[${list}]}`,
    `${"[".repeat(600)}"${long}"${"]".repeat(600)}`,
  ];
  for (const text of texts) assert.throws(() => parsed(text), SyntaxError, text.slice(0, 50));
});
