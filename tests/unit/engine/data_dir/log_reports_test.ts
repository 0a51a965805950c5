/** What an operator is told about the events of logs. */

import assert from "node:assert/strict";
import { type LogFields, silentLogger } from "../../../../src/common/core/logger.ts";
import { LogReports } from "../../../../src/engine/data_dir/log_reports.ts";

Deno.test("a disk operation that keeps failing is logged every five minutes for each file", () => {
  let seconds = 0;
  const lines: string[] = [];
  const error = (_: string, fields: LogFields = {}) => void lines.push(`${seconds} ${fields["path"]}`);
  const clock = { monotonicMs: () => 1000 * seconds };
  const reports = new LogReports({ logger: { ...silentLogger, error }, clock });
  for (; seconds <= 310; seconds += 5) {
    for (const log of ["a", "b"]) reports.take({ kind: "failed", log, message: "no space left on device" });
  }
  assert.deepEqual(lines, ["0 a", "0 b", "300 a", "300 b"]);
});
