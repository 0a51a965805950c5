/** A filter that scans a value for its fields gives the same result as one that parses the value. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { FieldScanner, NEEDS_PARSING } from "../../../../src/tools/admin/records/field_scanner.ts";
import { Scope } from "../../../../src/tools/admin/records/filter_values.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";

const { object } = fc.letrec<{ value: string; object: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(
      "true",
      "false",
      "null",
      '""',
      '"é"',
      '"a\\"b"',
      "-0",
      "0.10",
      "1e2",
      "12345678901234567891",
    ),
    fc.tuple(fc.integer(), fc.nat(99_999)).map((parts) => parts.join(".")),
    fc.array(tie("value"), { maxLength: 2 }).map((all) => `[${all.join()}]`),
    tie("object"),
  ),
  object: fc.array(fc.tuple(fc.constantFrom('"a":', '"a": ', '"b":', ' "ab":', '"\\u0061":'), tie("value")), {
    maxLength: 3,
  })
    .map((members) => `{${members.map((one) => one.join("")).join()}}`),
}));

Deno.test("scanning JSON bytes for a field gives the same value as a full parse, also for invalid JSON and duplicate keys", async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(1), fc.constantFrom("", ...'0"\\,:{}[]. -\n')), {
    maxLength: 1,
  });
  let found = 0;
  await fc.assert(
    fc.property(object, edits, (json, edits) => {
      const text = [...json];
      for (const [at, removed, added] of edits) text.splice(at % (text.length + 1), removed, added);
      const value = encodeUtf8(text.join(""));
      // The bytes around the value must not complete it.
      const payload = encodeUtf8(`{${text.join("")}}"}`);
      for (const path of [["a"], ["a", "b"], ["a", "length"], ["length"]]) {
        const scanned = new FieldScanner(path).read(payload, 1, 1 + value.length);
        if (scanned === NEEDS_PARSING) continue;
        if (scanned !== undefined) found++;
        const scope = new Scope({ offset: 0, timestamp: 0, key: null, value, headers: [] }, 0, false);
        assert.deepEqual(scanned, path.reduce((owner, name) => scope.fieldOf(owner, name), scope.value));
      }
    }),
    { seed: 1, numRuns: 10_000, plugins: [fc.unbiased()] },
  );
  assert.ok(found > 200, `${found} fields were found`);
});
