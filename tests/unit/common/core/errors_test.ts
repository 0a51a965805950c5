/** The text of what a program throws. */

import assert from "node:assert/strict";
import { messageOf } from "../../../../src/common/core/errors.ts";

Deno.test("messageOf returns a thrown non-Error object's message property, or else its JSON", () => {
  const circular: { self?: unknown } = {};
  circular.self = circular;
  const thrown: unknown[] = [
    { message: "no such user" },
    { status: 404 },
    { toString: () => "own" },
    circular,
    null,
  ];
  assert.deepEqual(thrown.map(messageOf), [
    "no such user",
    '{"status":404}',
    "own",
    "an object that cannot be converted to text",
    "null",
  ]);
});
