import assert from "node:assert/strict";
import type { Logger } from "../../../../src/core/logger.ts";
import { LeaderWatch } from "../../../../src/node/membership/leader_watch.ts";
import type { Timers } from "../../../../src/platform/platform.ts";

Deno.test("a node misses a controller only after it has checked its logs and joined the quorum", () => {
  const due: (() => void)[] = [];
  const warnings: string[] = [];
  const quorum = { onLeadership() {}, leadership: { leaderId: -1 }, voters: [{ id: 1 }] };
  const watch = new LeaderWatch({ member: { quorum }, transport: { troubles: [] } } as never, {
    timers: { after: (_: number, task: () => void) => (due.push(task), { cancel() {} }) } as Timers,
    logger: { warn: (message: string) => void warnings.push(message) } as Logger,
    recall: () => Promise.resolve(),
  });
  assert.equal(due.length, 0);
  watch.start();
  due[0]!();
  assert.match(warnings.join(), /this node cannot find an active controller/);
});
