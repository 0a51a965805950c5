/** The offsets of consumer groups (KIP-848): who may commit them, and what becomes of them. */

import assert from "node:assert/strict";
import type {
  OffsetFetchGroup,
  OffsetFetchGroupResult,
} from "../../../../../src/engine/coordinator/group/types.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { OffsetCommitResponse } from "../../../../../src/common/protocol/messages/08_offset_commit.ts";
import { ClassicMember, ConsumerWorld, GROUP, Member, topicsOf } from "./consumer_world.ts";
import { verifyShard } from "./verify.ts";

const TOPIC_ID = topicsOf({ a: 1 }).byName.get("a")!.id;
const nobody = { memberId: "", groupInstanceId: null, generationIdOrMemberEpoch: -1 };

function contextOf(apiVersion: number) {
  return { apiVersion, clientId: "test", clientHost: "/127.0.0.1" };
}

/** An offset for a-0. */
function commitOf(offset: number, topicId: Uuid = TOPIC_ID) {
  const partition = { partitionIndex: 0, committedOffset: offset, committedLeaderEpoch: -1 };
  const topics = [{ name: "a", topicId, partitions: [{ ...partition, committedMetadata: null }] }];
  return { groupId: GROUP, ...nobody, retentionTimeMs: -1, topics };
}

function errorOf(world: ConsumerWorld, token: number): number {
  return (world.replies.get(token) as OffsetCommitResponse).topics[0]!.partitions[0]!.errorCode;
}

/** The committed offset of a-0. */
function committed(world: ConsumerWorld): unknown {
  return fetched(world, [{ name: "a", topicId: TOPIC_ID, partitionIndexes: [0] }])[0]!.committedOffset;
}

/** What is told of the first topic; all topics are asked for with null. */
function fetched(world: ConsumerWorld, topics: OffsetFetchGroup["topics"]) {
  const token = world.newToken();
  const group = { groupId: GROUP, memberId: null, memberEpoch: -1, topics };
  world.driver.step({ type: "offsetFetch", token, group, requireStable: true });
  return (world.replies.get(token) as OffsetFetchGroupResult).topics[0]!.partitions;
}

Deno.test("consumer offsets: an offset committed while its group is being deleted succeeds and can be fetched", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  const { driver } = world;
  const one = new Member("one", ["a"]);
  world.beat(one);
  world.ask(one.request({ memberEpoch: -1 }));
  driver.autoAppend = false;
  driver.step({ type: "deleteGroups", token: world.newToken(), groupIds: [GROUP] });
  const token = world.newToken();
  driver.step({ type: "offsetCommit", token, context: contextOf(9), request: commitOf(7) });
  driver.appendAll();
  assert.equal(errorOf(world, token), ErrorCode.NONE);
  assert.equal(committed(world), 7);
  verifyShard(driver.shard);
});

Deno.test("consumer offsets: a recreated topic has none of the old topic's offsets", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  const request = commitOf(7, "former________________" as Uuid);
  world.driver.step({ type: "offsetCommit", token: world.newToken(), context: contextOf(9), request });
  assert.equal(committed(world), 7);
  world.driver.shard.useTopics(world.topics);
  assert.equal(committed(world), -1);
  assert.deepEqual(fetched(world, null), [], "a list of all offsets only has those that there are");
});

Deno.test("consumer offsets: TxnOffsetCommit with a stale member epoch gets ILLEGAL_GENERATION before version 6 (KIP-1319)", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  world.beat(new Member("one", ["a"]));
  const asOne = { memberId: "one", generationIdOrMemberEpoch: 1 };
  const request = { ...commitOf(7), ...asOne, transactionalId: "t", producerId: 1, producerEpoch: 0 };
  const transaction = { producerId: 1, producerEpoch: 0, guard: null };
  const answers = [5, 6].map((apiVersion) => {
    const token = world.newToken();
    const context = contextOf(apiVersion);
    world.driver.step({ type: "txnOffsetCommit", token, context, request, transaction });
    return errorOf(world, token);
  });
  assert.deepEqual(answers, [ErrorCode.ILLEGAL_GENERATION, ErrorCode.STALE_MEMBER_EPOCH]);
});

Deno.test("consumer offsets: an offset whose commit is in flight during the offset expiration check is not expired", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }), {
    offsetsRetentionMs: 500,
    offsetsRetentionCheckIntervalMs: 1000,
  });
  const { driver } = world;
  const one = new Member("one", ["a"]);
  world.beat(one);
  world.ask(one.request({ memberEpoch: -1 }));
  driver.step({ type: "offsetCommit", token: world.newToken(), context: contextOf(9), request: commitOf(3) });
  driver.advance(900);
  driver.autoAppend = false;
  const token = world.newToken();
  driver.step({ type: "offsetCommit", token, context: contextOf(9), request: commitOf(7) });
  driver.advance(200);
  driver.appendAll();
  assert.deepEqual([errorOf(world, token), committed(world)], [ErrorCode.NONE, 7]);
});

const COUNTS = { a: 1, b: 1, c: 1 };
const MEMBERS = {
  consumer: () => new Member("one", ["a"]),
  classic: () => new ClassicMember(["a"], false, COUNTS),
};

for (const [protocol, newMember] of Object.entries(MEMBERS)) {
  /** Subscribes to each topic for three minutes, restarts the coordinator, and returns the offset of a-0 each time. */
  const offsetsAfter = (topics: string, { hasLists = true } = {}) => {
    const world = new ConsumerWorld(topicsOf(COUNTS), {
      offsetsRetentionMs: 8 * 60_000,
      offsetsRetentionCheckIntervalMs: 10_000,
    });
    const { driver } = world;
    driver.step({
      type: "offsetCommit",
      token: world.newToken(),
      context: contextOf(9),
      request: commitOf(7),
    });
    const member = newMember();
    return Array.from(topics, (topic) => {
      if (member.topicNames[0] !== topic) member.subscribe([topic]);
      world.settle([member]);
      for (const { value } of hasLists ? [] : driver.log.flatMap(({ records }) => records)) {
        if (value !== null && "unusedTopics" in value) Object.assign(value, { unusedTopics: [] });
      }
      driver.restart();
      return committed(world);
    });
  };

  Deno.test(`offset retention (${protocol}): counts from the end of the subscription, whatever other topics do`, () => {
    assert.deepEqual(offsetsAfter("aaabcb"), [7, 7, 7, 7, 7, -1]);
  });

  Deno.test(`offset retention (${protocol}): starts again after another subscription without a commit`, () => {
    assert.deepEqual(offsetsAfter("abcabcb"), [7, 7, 7, 7, 7, 7, -1]);
  });

  Deno.test(`offset retention (${protocol}): counts from the time of a record that Kafka or an earlier release wrote`, () => {
    assert.deepEqual(offsetsAfter("abccc", { hasLists: false }), [7, 7, 7, 7, -1]);
  });
}

Deno.test("consumer offsets: only a commit that changes an offset counts as progress", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  const { driver } = world;
  const ages = [7, 7, 8].map((offset) => {
    driver.step({
      type: "offsetCommit",
      token: world.newToken(),
      context: contextOf(9),
      request: commitOf(offset),
    });
    driver.advance(1_000);
    return driver.shard.activityOf(GROUP, driver.nowMs)!.progressAgeMs;
  });
  assert.deepEqual(ages, [1_000, 2_000, 1_000]);
});
