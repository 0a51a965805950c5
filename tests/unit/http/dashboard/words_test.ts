/** The dashboard's words for configs and plans. */

import assert from "node:assert/strict";
import { type Change, offsetsText } from "../../../../src/tools/admin/change.ts";
import { parseDuration, parseSize } from "../../../../src/common/config/units.ts";
import {
  detailText,
  planText,
  retentionText,
  withUnit,
} from "../../../../src/tools/http/dashboard/client/words.ts";

Deno.test("a duration or size formatted with a unit parses back to exactly the same number", () => {
  for (const value of [1, 999, 1_000, 1_024, 90_000, 2_592_000_000, 2 ** 30, 2 ** 40 + 1]) {
    assert.equal(parseDuration(withUnit("retention.ms", `${value}`)), value);
    assert.equal(parseSize(withUnit("segment.bytes", `${value}`)), value);
  }
  for (const value of ["0", "-2", "default", "9223372036854775807"]) {
    assert.equal(withUnit("flush.ms", value), value);
  }
});

Deno.test("durations and sizes in change previews and retention settings are shown with units, such as 7d or 1MiB", () => {
  assert.equal(detailText("retention.ms: 604800000 -> 2592000000"), "retention.ms from 7d to 30d");
  assert.equal(detailText("retention.bytes: -1 -> 1048576"), "retention.bytes from no limit to 1MiB");
  assert.equal(detailText("segment.ms: 60000"), "segment.ms: 1m");
  assert.equal(detailText("0 -> 7"), "from 0 to 7");
  assert.equal(detailText("with all its records"), "with all its records");
  const limits = { ms: "86400000", bytes: "1024" };
  assert.equal(retentionText({ ...limits, cleanupPolicy: "compact,delete" }), "1d or 1KiB a partition");
  assert.equal(retentionText({ ...limits, cleanupPolicy: "compact" }), "no limit");
});

Deno.test("the summary of a change preview states totals, such as the number of records and partitions affected by a deletion", () => {
  const offset = (name: string, meaning: string): Change => ({
    action: "change",
    kind: "offset",
    name,
    details: ["1 -> 2", meaning],
  });
  assert.equal(
    planText([offset("a", "700 read again"), offset("b", "500 read again"), offset("c", "1 skipped")]),
    "This changes 3 offsets, so 1,200 records are read again and 1 record is skipped.",
  );
  const trim = (to: number): Change => ({
    action: "delete",
    kind: "records",
    name: `t-${to}`,
    details: [offsetsText(4, to)],
    risk: "data",
  });
  assert.equal(planText([trim(5), trim(14)]), "This deletes up to 11 records in 2 partitions.");
});
