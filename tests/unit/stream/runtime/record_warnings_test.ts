/** What the user of `sluice stream run` reads about records with a problem. */

import assert from "node:assert/strict";
import { warningLogger } from "../../../../src/tools/access/loggers.ts";
import type { RecordProblem } from "../../../../src/stream/task/task_host.ts";
import { RecordWarnings } from "../../../../src/stream/runtime/record_warnings.ts";

Deno.test("a warning about problem records states their running count and the partition and offset of the latest one", () => {
  const lines: string[] = [];
  const logger = warningLogger((line) => lines.push(line));
  const warnings = new RecordWarnings({ clock: { monotonicMs: () => 0 }, logger });
  for (let offset = 0; offset < 12; offset++) {
    warnings.onProblem({ problem: "no key", topic: "in", record: { offset } } as RecordProblem, 2);
  }
  warnings.flush({ isLast: true });
  assert.deepEqual(lines, [
    "no key: records so far: 1, the last from in-2 at offset 0",
    "no key: records so far: 12, the last from in-2 at offset 11",
  ]);
});
