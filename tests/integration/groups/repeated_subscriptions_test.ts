/** The size of a group's description follows its distinct subscriptions, not its members. */

import assert from "node:assert/strict";
import { CoordinatorClient } from "../../../src/client/group/coordinator_client.ts";
import { describeGroups, GroupAdmin, listGroups } from "../../../src/client/group/group_admin.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { consumerGroupDescribe } from "../../../src/common/protocol/messages/69_consumer_group_describe.ts";
import { shareGroupHeartbeat } from "../../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { shareGroupDescribe } from "../../../src/common/protocol/messages/77_share_group_describe.ts";
import { subscriptionsOf } from "../../../src/common/protocol/repeated_subscriptions.ts";
import { clientOf } from "../../harness/client.ts";
import { startNode } from "../../harness/node.ts";

const SUBSCRIPTIONS = [["a", "b"], ["b"], ["a", "b"], ["c"], ["b"], ["a", "b"]];

for (
  const [heartbeat, describe] of [
    [consumerGroupHeartbeat, consumerGroupDescribe],
    [shareGroupHeartbeat, shareGroupDescribe],
  ] as const
) {
  Deno.test(`${describe.name} lists a subscription once for our client, and for each member for others`, async () => {
    await using node = await startNode();
    using cluster = clientOf([node.address]);
    const coordinator = new CoordinatorClient(cluster, "g", { shared: true });
    for (const [index, subscribedTopicNames] of SUBSCRIPTIONS.entries()) {
      const request = {
        groupId: "g",
        memberId: `member-${index}`,
        memberEpoch: 0,
        rebalanceTimeoutMs: 300_000,
        subscribedTopicNames,
        topicPartitions: [],
      };
      mustSucceed("cannot join", await coordinator.ask(heartbeat, request));
    }

    const { groups } = await coordinator.ask(describe, {
      groupIds: ["g"],
      includeAuthorizedOperations: false,
    });
    assert.deepEqual(groups[0]!.members.map((member) => member.subscribedTopicNames), SUBSCRIPTIONS);

    const alone = await new GroupAdmin(cluster, "g").describe();
    const listed = (await describeGroups(cluster, await listGroups(cluster))).get("g")!;
    for (const { subscriptions } of [alone, listed]) {
      assert.deepEqual(subscriptions, SUBSCRIPTIONS);
      assert.equal(new Set(subscriptions).size, 3);
    }
  });
}

Deno.test("a member that refers to no earlier member is a decoding error", () => {
  assert.throws(
    () => subscriptionsOf([{ subscribedTopicNames: [], sameTopicsAs: 1 }]),
    /invalid sameTopicsAs 1/,
  );
});
