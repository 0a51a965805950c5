/** The requests for the state of a share group with many partitions. */

import assert from "node:assert/strict";
import { StateClient } from "../../../../../src/engine/broker/shares/state_client.ts";
import type { ShareKey } from "../../../../../src/engine/coordinator/share/state_requests.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { testPlatform } from "../../../../harness/platform.ts";

Deno.test("the states of many share partitions are requested in parts, and returned in order", async () => {
  const platform = testPlatform();
  const counts = { open: 0, mostOpen: 0 };
  const coordinator = {
    shards: { leaderFor: () => 1 },
    async ask({ partition }: ShareKey) {
      counts.mostOpen = Math.max(counts.mostOpen, ++counts.open);
      await Promise.resolve();
      counts.open--;
      return { errorCode: 0, startOffset: partition };
    },
  };
  const client = new StateClient({ nodeId: 1, platform } as never, coordinator as never, null as never);
  const partitions = Array.from({ length: 1_001 }, (_, index) => index);
  const responses = await client.askAll(
    partitions.map((partition) => ({
      key: { groupId: "g", topicId: "t" as Uuid, partition },
      operation: { type: "delete" },
    })),
  );
  assert.deepEqual(responses.map(({ startOffset }) => startOffset), partitions);
  assert.equal(counts.mostOpen, 250);
});
