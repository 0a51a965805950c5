/** What signals mean to a broker. */

import assert from "node:assert/strict";
import { stopRequests } from "../../../../src/cli/shared/node/run.ts";
import type { CliContext } from "../../../../src/cli/context.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";

Deno.test("two signals in quick succession stop a broker cleanly, and a later signal forces an exit with code 130", async () => {
  let nowMs = 0;
  const exits: number[] = [];
  const context = {
    process: { onSignal: () => () => {}, exit: (code: number) => exits.push(code) },
    platform: { clock: { monotonicMs: () => nowMs } },
  } as unknown as CliContext;
  const { requested, ask } = stopRequests(context, silentLogger, { hasRestart: false, cleanUp: () => {} });
  ask("SIGTERM");
  nowMs = 5;
  ask("SIGTERM");
  assert.deepEqual([await requested, exits], ["SIGTERM", []]);
  nowMs = 1_000;
  ask("SIGINT");
  assert.deepEqual(exits, [130]);
});
