/** Producers that outlive the restore of their cluster. */

import assert from "node:assert/strict";
import { initProducerId } from "../../src/common/protocol/messages/22_init_producer_id.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

Deno.test("a node restored from a backup reuses no producer id that it issued after the backup", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start();
  await staged.stop(1);
  const backup = staged.backUp(1);
  const ids = new Set<unknown>();
  for (let round = 0; round < 3; round++) {
    staged.restore(1, backup);
    await staged.start();
    const request = { transactionalId: null, transactionTimeoutMs: 1000 };
    ids.add((await staged.send(1, initProducerId, request)).producerId);
    await staged.stop(1);
  }
  assert.equal(ids.size, 3, `${[...ids]}`);
});
