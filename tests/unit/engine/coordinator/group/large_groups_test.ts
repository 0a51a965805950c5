/** The work of groups that read many topics, counted in lookups of topics, moved partitions and slices. */

import assert from "node:assert/strict";
import type { GroupRequest } from "../../../../../src/engine/coordinator/group/types.ts";
import { assignors } from "../../../../../src/engine/coordinator/group/consumer/assignors.ts";
import { assignShares } from "../../../../../src/engine/coordinator/group/share/assignor.ts";
import type { ShareHeartbeatResponse } from "../../../../../src/engine/coordinator/group/share/types.ts";
import { sum } from "../../../../../src/common/core/collections/lists.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { finish } from "../../../../../src/common/core/work/steps.ts";
import type { TopicsImage } from "../../../../../src/common/metadata/image.ts";
import { subscriptionTo } from "../../../../harness/group_member.ts";
import { ShardDriver } from "./driver.ts";

/** Each topic's id is its name. */
const TOPICS = Array.from({ length: 1_000 }, (_, index) => `topic-${index}` as Uuid);
const PARTITIONS = [0, 1, 2, 3, 4];
const MEMBERS = Array.from({ length: 20 }, (_, index) => `member-${index}`);

function largeGroup(kind: "names" | "pattern" | "share") {
  const counts = { lookups: 0, pauses: 0 };
  const topics = new Map(TOPICS.map((id) => [id, { id, name: id, partitions: PARTITIONS }]));
  const index = { get: (key: Uuid) => (counts.lookups++, topics.get(key)) };
  const responses: ShareHeartbeatResponse[] = [];
  const driver = new ShardDriver(
    {},
    ({ replies }) => responses.push(...replies.map(({ response }) => response as ShareHeartbeatResponse)),
  );
  driver.shard.useTopics({ byName: index, byId: index } as unknown as TopicsImage);
  driver.step({ type: "loaded" });
  const ask = (request: object) => {
    driver.step({ token: 1, groupId: "g", ...request } as GroupRequest);
    if (responses.length === 0) counts.pauses++;
    driver.advance(0);
    assert.equal(responses[0]!.errorCode, 0);
    return responses.pop()!;
  };
  const epochs = new Map<string, number>();
  const beat = (memberId: string, memberEpoch = epochs.get(memberId) ?? 0) => {
    const joins = memberEpoch === 0;
    const response = ask({
      type: kind === "share" ? "shareHeartbeat" : "consumerHeartbeat",
      context: { clientId: "c", clientHost: "h", apiVersion: 1 },
      matches: new Map(joins && kind === "pattern" ? [[".*", [...TOPICS]]] : []),
      topicsVersion: 0,
      request: {
        groupId: "g",
        memberId,
        memberEpoch,
        instanceId: null,
        rackId: null,
        serverAssignor: null,
        rebalanceTimeoutMs: 60_000,
        topicPartitions: [],
        subscribedTopicNames: joins && kind !== "pattern" ? [...TOPICS] : null,
        subscribedTopicRegex: joins && kind === "pattern" ? ".*" : null,
      },
    });
    epochs.set(memberId, response.memberEpoch);
    const done = response.initialize?.partitions;
    if (done) ask({ type: "shareState", change: { type: "initialized", done, failed: [] } });
  };
  return { driver, counts, epochs, beat, ask };
}

for (const kind of ["names", "pattern", "share"] as const) {
  Deno.test(`a rebalance examines the topics at most once, and lets other requests run (${kind})`, () => {
    const { driver, counts, epochs, beat } = largeGroup(kind);
    for (let round = 0; round < 3; round++) {
      for (const member of MEMBERS) beat(member);
      driver.advance(2_000);
    }
    const [leaving, ...staying] = MEMBERS;
    const epoch = epochs.get(leaving!)!;
    counts.lookups = counts.pauses = 0;
    beat(leaving!, -1);
    for (const member of staying) beat(member);
    assert(staying.every((member) => epochs.get(member) === epoch + 1));
    assert(counts.lookups <= TOPICS.length, `${counts.lookups} lookups`);
    assert.equal(counts.pauses, 1);
  });
}

Deno.test("a classic member that joins a large consumer group lets other requests run", () => {
  const { driver, counts, beat, ask } = largeGroup("names");
  for (const member of MEMBERS) beat(member);
  driver.advance(2_000);
  counts.pauses = 0;
  ask({
    type: "joinGroup",
    context: { clientId: "c", clientHost: "h", apiVersion: 3 },
    request: {
      groupId: "g",
      memberId: "",
      groupInstanceId: null,
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: subscriptionTo(...TOPICS) }],
    },
  });
  assert.equal(counts.pauses, 1);
});

Deno.test("the uniform assignor moves only the partitions that a new member gets", () => {
  const topicIds = new Set(TOPICS);
  const assign = (members: string[], before = new Map()) =>
    finish(assignors.get("uniform")!(
      members.map((memberId) => ({
        memberId,
        instanceId: null,
        topicIds,
        before: before.get(memberId) ?? new Map(),
      })),
      () => PARTITIONS.length,
    ));
  const before = assign(MEMBERS.slice(1));
  const moved = [...assign(MEMBERS, before)].flatMap(([memberId, assignment]) =>
    [...assignment].flatMap(([id, partitions]) =>
      partitions.filter((one) => !before.get(memberId)?.get(id)?.includes(one))
    )
  );
  assert.equal(moved.length, TOPICS.length * PARTITIONS.length / MEMBERS.length);
});

Deno.test("a share member that reads one topic less does not give every member a part of every topic", () => {
  const members = MEMBERS.map((memberId, index) => ({
    memberId,
    topicIds: new Set(TOPICS.slice(index === 0 ? 1 : 0)),
    before: new Map(),
  }));
  const targets = finish(assignShares(members, new Map(TOPICS.map((id) => [id, PARTITIONS]))));
  const assigned = sum([...targets.values()].map((target) => [...target.values()].flat().length));
  assert.equal(assigned, (TOPICS.length - 1) * PARTITIONS.length + MEMBERS.length);
});
