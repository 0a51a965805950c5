/** Groups with members of both protocols (KIP-848), and how they change from one to the other. */

import assert from "node:assert/strict";
import type { DeletedGroup, ListedGroup } from "../../../../../src/engine/coordinator/group/types.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { JoinGroupResponse } from "../../../../../src/common/protocol/messages/11_join_group.ts";
import { defaultGroupConfig } from "../../../../harness/group_config.ts";
import { ClassicMember, ConsumerWorld, GROUP, Member, topicsOf } from "./consumer_world.ts";

const COUNTS = { a: 4 };

function typeOfGroup(world: ConsumerWorld): string | undefined {
  const token = world.newToken();
  world.driver.step({ type: "listGroups", token, statesFilter: [], typesFilter: [] });
  return (world.replies.get(token) as { groups: readonly ListedGroup[] }).groups[0]?.groupType;
}

Deno.test("mixed group: a crashed static member can rejoin with the classic protocol, which fences its old member id", () => {
  const world = new ConsumerWorld(topicsOf(COUNTS));
  const [one, two] = [new Member("one", ["a"], "first"), new Member("two", ["a"])];
  world.settle([one, two]);
  const again = new ClassicMember(["a"], false, COUNTS, "first");
  const { errorCode } = world.replies.get(world.speak(again)) as { errorCode: number };
  assert.equal(errorCode, ErrorCode.NONE, "no matter that the former one has not said goodbye");
  assert.equal(world.beat(one).errorCode, ErrorCode.FENCED_INSTANCE_ID);
});

Deno.test("mixed group: a consumer group becomes classic again once its last static KIP-848 member rejoins with the classic protocol", () => {
  const world = new ConsumerWorld(topicsOf(COUNTS));
  const one = new Member("one", ["a"], "first");
  const classic = new ClassicMember(["a"], false, COUNTS, "second");
  world.settle([one, classic]);
  assert.equal(typeOfGroup(world), "consumer");
  world.ask(one.request({ memberEpoch: -2 }));
  const again = new ClassicMember(["a"], false, COUNTS, "first");
  world.settle([again, classic]);
  assert.equal(typeOfGroup(world), "classic");
  assert.deepEqual([...again.held, ...classic.held].sort(), ["a-0", "a-1", "a-2", "a-3"]);
});

Deno.test("mixed group: with downgrades disabled, a classic member takes over the partitions of the last KIP-848 member", () => {
  const consumer = { ...defaultGroupConfig.consumer, migrates: { up: true, down: false } };
  const world = new ConsumerWorld(topicsOf(COUNTS), { consumer });
  const [one, classic] = [new Member("one", ["a"]), new ClassicMember(["a"], true, COUNTS)];
  world.settle([one, classic]);
  assert.equal(classic.held.size, 2);
  world.ask(one.request({ memberEpoch: -1 }));
  world.settle([classic]);
  assert.equal(typeOfGroup(world), "consumer");
  assert.equal(classic.held.size, 4);
});

Deno.test("mixed group: a classic member stays in the group when the write of the group's downgrade times out and completes later", () => {
  const world = new ConsumerWorld(topicsOf(COUNTS));
  const [one, classic] = [new Member("one", ["a"]), new ClassicMember(["a"], true, COUNTS)];
  world.settle([one, classic]);
  world.driver.autoAppend = false;
  const left = world.send(one.request({ memberEpoch: -1 }));
  world.driver.advance(defaultGroupConfig.offsetsCommitTimeoutMs);
  const { errorCode } = world.replies.get(left) as { errorCode: number };
  assert.equal(errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE);
  world.driver.appendAll();
  const beat = world.replies.get(world.speak(classic)) as { errorCode: number };
  assert.equal(beat.errorCode, ErrorCode.REBALANCE_IN_PROGRESS);
});

Deno.test("mixed group: a cooperative member keeps its pending revocations when the group changes protocol", () => {
  const world = new ConsumerWorld(topicsOf(COUNTS));
  const classic = new ClassicMember(["a"], true, COUNTS);
  world.settle([classic]);
  classic.subscribe([]);
  classic.hear(world.replies.get(world.speak(classic))!);
  // The generation is stable, and the answer to SyncGroup is on its way.
  const synced = world.replies.get(world.speak(classic))!;
  const one = new Member("one", ["a"]);
  assert.equal(world.beat(one).errorCode, ErrorCode.NONE);
  assert.deepEqual([classic.held.size, one.held.size], [4, 0]);
  classic.hear(synced);
  world.settle([classic, one]);
  assert.deepEqual([classic.held.size, one.held.size], [0, 4]);
});

Deno.test("mixed group: after a coordinator restart, a group just downgraded to classic rebalances and assigns all partitions", () => {
  const world = new ConsumerWorld(topicsOf(COUNTS));
  const [one, classic] = [new Member("one", ["a"]), new ClassicMember(["a"], true, COUNTS, "second")];
  world.settle([one, classic]);
  world.ask(one.request({ memberEpoch: -1 }));
  world.driver.restart();
  world.settle([classic]);
  assert.equal(classic.held.size, 4);
});

Deno.test("a classic group rebalances when a static member rejoins with a different subscription (KAFKA-12759)", () => {
  const counts = { a: 2, b: 1, c: 1 };
  const world = new ConsumerWorld(topicsOf(counts));
  const generationWith = (topics: string[]) => {
    const member = new ClassicMember(topics, false, counts, "first");
    const joined = world.replies.get(world.speak(member)) as JoinGroupResponse;
    member.hear(joined);
    world.settle([member]);
    return [joined.generationId, member.held.size];
  };
  world.settle([new ClassicMember(["a", "b"], false, counts, "first")]);
  assert.deepEqual(generationWith(["b", "a"]), [1, 3]);
  assert.deepEqual(generationWith(["a", "b", "c"]), [2, 4]);
  assert.deepEqual(generationWith(["c"]), [3, 1]);
});

Deno.test("an empty classic group cannot be deleted while its first consumer protocol member is joining", () => {
  const world = new ConsumerWorld(topicsOf(COUNTS));
  const { driver } = world;
  const classic = new ClassicMember(["a"], true, COUNTS);
  world.settle([classic]);
  world.driver.advance(30_000);
  assert.equal(typeOfGroup(world), "classic");
  driver.autoAppend = false;
  const joining = world.send(new Member("one", ["a"]).request());
  const deleting = world.newToken();
  driver.step({ type: "deleteGroups", token: deleting, groupIds: [GROUP] });
  driver.appendAll();
  assert.equal((world.replies.get(joining) as { errorCode: number }).errorCode, ErrorCode.NONE);
  const { results } = world.replies.get(deleting) as { results: readonly DeletedGroup[] };
  assert.equal(results[0]!.errorCode, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
});
