import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { LeaderWatch } from "../../../../src/node/membership/leader_watch.ts";
import type { Timers } from "../../../../src/common/platform/platform.ts";

Deno.test("a node reports a missing controller only after it has recovered its logs and joined the quorum", () => {
  const due: (() => void)[] = [];
  const warnings: unknown[] = [];
  const quorum = {
    hasQuorumContact: false,
    lastContactMs: 0,
    leadership: { leaderId: -1 },
    voters: [{ id: 1 }],
  };
  const watch = new LeaderWatch({ member: { quorum }, transport: { troubles: [] } } as never, {
    clock: { wallMs: () => 0, monotonicMs: () => 0 },
    timers: { after: (_: number, task: () => void) => (due.push(task), { cancel() {} }) } as Timers,
    logger: { ...silentLogger, warn: (message, fields) => void warnings.push([message, fields]) },
    recall: () => Promise.resolve(),
  });
  assert.equal(due.length, 0);
  watch.start();
  // Contact between the looks counts, although the node is out of touch at each of them.
  for (let look = 0; look < 10; look++) {
    quorum.lastContactMs++;
    due.shift()!();
  }
  for (let look = 0; look < 2; look++) due.shift()!();
  assert.deepEqual(warnings, []);
  for (let look = 0; look < 30; look++) due.shift()!();
  assert.deepEqual(warnings, [["this node cannot find an active controller", { voters: "1" }]]);
});
