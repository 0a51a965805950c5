/** The limits of the log of client events, and the report of process pauses. */

import assert from "node:assert/strict";
import { EventLog } from "../../../../src/common/core/event_log.ts";
import { type LogFields, silentLogger } from "../../../../src/common/core/logger.ts";
import { logPauses, PauseClock } from "../../../../src/common/platform/time/pauses.ts";
import { ManualTime } from "../../../harness/log_world.ts";

function setUp() {
  const time = new ManualTime();
  const lines: LogFields[] = [];
  const logger = { ...silentLogger, info: (_: string, fields: LogFields = {}) => void lines.push(fields) };
  const events = new EventLog({ clock: time.clock, logger });
  const log = (subject: string, message = "joined") => events.info(message, { subject }, { subject });
  return { time, lines, logger, events, log };
}

Deno.test("repeated log events about the same subject are suppressed and counted, while events about other subjects are still logged", () => {
  const { time, lines, log } = setUp();
  for (let count = 0; count < 10_000; count++) log("looping");
  log("other");
  time.advance(60_000);
  log("looping");
  assert.deepEqual(lines.slice(10), [{ subject: "other" }, { subject: "looping", suppressed: 9_990 }]);
});

Deno.test("a log message repeated for 10,000 subjects is capped at 100 lines and counted, while other messages are still logged", () => {
  const { time, lines, log } = setUp();
  for (let count = 0; count < 10_000; count++) log(`group-${count}`);
  log("other", "left");
  time.advance(60_000);
  log("later");
  assert.deepEqual(lines.slice(100), [{ subject: "other" }, { subject: "later", leftOut: 9_900 }]);
});

Deno.test("one client's log events for many subjects are capped at 50 lines and counted, while other clients are still logged", () => {
  const { time, lines, events } = setUp();
  const log = (clientId: string, subject: string) => events.info("refused", { clientId }, { subject });
  for (let count = 0; count < 300; count++) log("looping", `topic-${count}`);
  log("other", "orders");
  time.advance(60_000);
  log("looping", "later");
  assert.deepEqual(lines.slice(50), [{ clientId: "other" }, { clientId: "looping", leftOutForClient: 250 }]);
});

Deno.test("a logged subject name is truncated to 500 characters", () => {
  const { lines, log } = setUp();
  log("x".repeat(30_000));
  assert.deepEqual(lines, [{ subject: `${"x".repeat(500)}...` }]);
});

Deno.test("a long process pause is logged with its duration, even if only the wall clock shows it", () => {
  const { time, lines, logger } = setUp();
  const platform = { clock: time.clock, timers: time };
  const pauses = new PauseClock(platform);
  pauses.watch(() => 1_000);
  const watch = logPauses(platform, { logger, pausedMs: pauses.pausedMs });
  for (const stepMs of [1_000, 2_500, 8_000, 1_000]) time.advance(stepMs);
  for (const jumpedMs of [60_000, 0]) {
    time.jumpedMs = jumpedMs;
    time.advance(1_000);
  }
  watch.cancel();
  time.advance(8_000);
  assert.deepEqual(lines.map((fields) => fields["pausedMs"]), [6_990, 60_000]);
});
