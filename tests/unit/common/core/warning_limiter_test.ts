/** When a repeated warning is logged, and when it is left out. */

import assert from "node:assert/strict";
import { type LogFields, silentLogger } from "../../../../src/common/core/logger.ts";
import {
  perSecond,
  WarningLimiter,
  type WarningPolicy,
} from "../../../../src/common/core/warning_limiter.ts";

/** `at` sets the time and returns the limiter. */
function limiterWith(policy?: WarningPolicy) {
  let nowMs = 0;
  const lines: string[] = [];
  const write = (level: string) => (message: string, fields: LogFields = {}) =>
    void lines.push([nowMs, level, message, ...Object.entries(fields).map((one) => one.join("="))].join(" "));
  const logger = { ...silentLogger, info: write("info"), warn: write("warn") };
  const limiter = new WarningLimiter({ clock: { monotonicMs: () => nowMs }, logger }, policy);
  const at = (ms: number) => {
    nowMs = ms;
    return limiter;
  };
  return { lines, at };
}

Deno.test("a warning is logged only after its condition has lasted afterMs, and an info line follows when it clears", () => {
  const { lines, at } = limiterWith({ afterMs: 100 });
  for (const ms of [0, 99]) at(ms).warn("a");
  at(99).clear();
  for (const ms of [150, 249, 250, 9000]) at(ms).warn("a", { node: 1, reason: ms });
  at(9001).clear({ key: "b" });
  at(9002).clear({ key: "a" });
  assert.deepEqual(lines, [
    "250 warn a node=1 reason=250",
    "9002 info an earlier problem has cleared problem=a node=1",
  ]);
});

Deno.test("each warning key has its own rate limit, and the next logged warning includes the number of suppressed warnings", () => {
  const { lines, at } = limiterWith(perSecond(2));
  for (const ms of [0, 1, 2, 999]) at(ms).warn("a");
  at(999).warn("a", {}, { key: "other", level: "info" });
  at(1000).warn("a");
  assert.deepEqual(lines, ["0 warn a", "1 warn a", "999 info a", "1000 warn a leftOut=2"]);
});

Deno.test("with logsNewReason, a warning with a different reason is logged at once despite the rate limit", () => {
  const { lines, at } = limiterWith({ logsNewReason: true });
  for (const reason of "xxy") at(0).warn("a", { reason });
  assert.deepEqual(lines, ["0 warn a reason=x", "0 warn a reason=y suppressed=1"]);
});

Deno.test("flush logs the running total of suppressed warnings once repeatMs has passed, or at once on the last flush", () => {
  const { lines, at } = limiterWith({ repeatMs: 10 });
  const count = (ms: number) => at(ms).count("a", (total) => ({ message: "a", fields: { total } }));
  for (const ms of [0, 1, 2]) count(ms);
  for (const ms of [9, 10]) at(ms).flush();
  count(11);
  for (const ms of [12, 13]) at(ms).flush({ isLast: true });
  assert.deepEqual(lines, ["0 warn a total=1", "10 warn a total=3", "12 warn a total=4"]);
});

Deno.test("after 5,000 distinct warning keys, the oldest key is forgotten and logged again while the newest stays suppressed", () => {
  const { lines, at } = limiterWith();
  for (let key = 0; key < 5000; key++) at(0).warn(`${key}`);
  for (const key of ["4999", "0"]) at(1).warn(key);
  assert.deepEqual(lines.slice(5000), ["1 warn 0"]);
});
