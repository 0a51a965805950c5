/** The dashboard's words for configs. */

import assert from "node:assert/strict";
import { parseDuration, parseSize, withUnit } from "../../../../../src/common/config/units.ts";
import { retentionText } from "../../../../../src/tools/http/dashboard/client/words.ts";

Deno.test("a duration or size formatted with a unit parses back to exactly the same number", () => {
  for (const value of [1, 999, 1_000, 1_024, 90_000, 2_592_000_000, 2 ** 30, 2 ** 40 + 1]) {
    assert.equal(parseDuration(withUnit("retention.ms", `${value}`)), value);
    assert.equal(parseSize(withUnit("segment.bytes", `${value}`)), value);
  }
  for (const value of ["0", "-2", "default", "9223372036854775807"]) {
    assert.equal(withUnit("flush.ms", value), value);
  }
});

Deno.test("retention settings are shown with units, such as 7d or 1MiB", () => {
  const limits = { ms: "86400000", bytes: "1024" };
  assert.equal(retentionText({ ...limits, cleanupPolicy: "compact,delete" }), "1d or 1KiB a partition");
  assert.equal(retentionText({ ...limits, cleanupPolicy: "compact" }), "no limit");
});
