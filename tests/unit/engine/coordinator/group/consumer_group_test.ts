/** Groups of the consumer protocol (KIP-848): who has which partitions when, and what is refused. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { OffsetDeleteResponse } from "../../../../../src/common/protocol/messages/47_offset_delete.ts";
import { ConsumerWorld, GROUP, Member, topicsOf } from "./consumer_world.ts";
import { ShardDriver } from "./driver.ts";

const heldBy = (...members: readonly Member[]) => members.map(({ held }) => [...held].sort().join(" "));

Deno.test("consumer group: the first member gets all partitions immediately", () => {
  const world = new ConsumerWorld(topicsOf({ a: 3, b: 1 }));
  const one = new Member("one", ["a", "b"]);
  const response = world.beat(one);
  assert.equal(response.heartbeatIntervalMs, 5_000);
  assert.equal(response.memberEpoch, 2);
  assert.deepEqual(heldBy(one), ["a-0 a-1 a-2 b-0"]);
  const { groupState, groupEpoch, assignmentEpoch, assignorName, members } = world.describe();
  assert.deepEqual(
    { groupState, groupEpoch, assignmentEpoch, assignorName },
    { groupState: "Stable", groupEpoch: 2, assignmentEpoch: 2, assignorName: "uniform" },
  );
  assert.deepEqual(members[0]!.assignment, members[0]!.targetAssignment);
});

Deno.test("consumer group: 200 members that join at once get responses in order, and the work grows only linearly with the member count", () => {
  const count = 200;
  const topics = topicsOf({ a: count });
  const joined: number[] = [];
  const driver = new ShardDriver({}, ({ replies }) => joined.push(...replies.map(({ token }) => token)));
  driver.autoAppend = false;
  driver.step({ type: "loaded" });
  driver.shard.useTopics(topics);
  let looks = 0;
  for (let token = 0; token < count; token++) {
    driver.step({
      get type() {
        looks++;
        return "consumerHeartbeat" as const;
      },
      token,
      context: { apiVersion: 1, clientId: "c", clientHost: "/127.0.0.1" },
      request: new Member(`m${token}`, ["a"]).request(),
      matches: new Map(),
      topicsVersion: 0,
    });
  }
  while (driver.inFlight.length > 0) driver.appendAll();
  assert.deepEqual(joined, Array.from({ length: count }, (_, token) => token));
  assert.ok(looks < 10 * count, `${looks} looks at ${count} requests`);
});

Deno.test("consumer group: OffsetDelete succeeds only for topics that no member subscribes to (KIP-496)", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1, b: 1, c: 1, d: 1 }));
  const one = new Member("one", ["a"]);
  const two = new Member("two", ["b"]);
  two.pattern = "c";
  world.beat(one);
  world.ask(two.request(), new Map([["c", ["c"]]]));
  const token = world.newToken();
  const topics = ["a", "b", "c", "d"].map((name) => ({ name, partitions: [{ partitionIndex: 0 }] }));
  world.driver.step({ type: "offsetDelete", token, request: { groupId: GROUP, topics } });
  world.driver.appendAll();
  const { topics: answered } = world.replies.get(token) as OffsetDeleteResponse;
  const refused = ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC;
  assert.deepEqual(answered.map(({ partitions }) => partitions[0]!.errorCode), [
    refused,
    refused,
    refused,
    0,
  ]);
});

Deno.test("consumer group: a partition goes to its new member only after the old one has revoked it", () => {
  const world = new ConsumerWorld(topicsOf({ a: 4 }));
  const [one, two] = [new Member("one", ["a"]), new Member("two", ["a"])];
  world.beat(one);
  world.driver.advance(5_000);
  world.beat(two);
  assert.deepEqual(heldBy(one, two), ["a-0 a-1 a-2 a-3", ""]);
  world.beat(one);
  world.beat(two);
  assert.deepEqual(heldBy(one, two), ["a-0 a-1", ""], "the first lets go, and has not said so yet");
  assert.equal(world.describe().groupState, "Reconciling");
  world.beat(one);
  world.beat(two);
  assert.deepEqual(heldBy(one, two), ["a-0 a-1", "a-2 a-3"]);
  assert.equal(world.describe().groupState, "Stable");
});

Deno.test("consumer group: a heartbeat looks up each subscribed topic at most twice, however many members subscribe to it", () => {
  const names = Array.from({ length: 50 }, (_, index) => `t${index}`);
  const topics = topicsOf(Object.fromEntries(names.map((name) => [name, 1])));
  let lookups = 0;
  const byName = Object.create(topics.byName, {
    get: { value: (name: string) => (lookups++, topics.byName.get(name)) },
  });
  const world = new ConsumerWorld({ byName, byId: topics.byId });
  const members = Array.from({ length: 40 }, (_, index) => new Member(`m${index}`, [...names]));
  for (const member of members) {
    world.driver.advance(1_000);
    world.beat(member);
  }
  // For the hash of the topics, and for their ids.
  assert.ok(lookups <= 2 * names.length * members.length, `${lookups} lookups`);
  world.settle(members);
  assert.equal(new Set(members.flatMap(({ held }) => [...held])).size, names.length);
});

Deno.test("consumer group: a new assignment is computed no sooner than group.consumer.assignment.interval.ms after the last one", () => {
  const world = new ConsumerWorld(topicsOf({ a: 2 }));
  const [one, two] = [new Member("one", ["a"]), new Member("two", ["a"])];
  world.beat(one);
  world.driver.advance(999);
  world.beat(two);
  assert.equal(world.describe().groupState, "Assigning");
  world.driver.advance(1);
  world.beat(two);
  assert.equal(world.describe().groupState, "Reconciling");
});

Deno.test("consumer group: a member is removed after 45 s without a heartbeat, or if it does not revoke partitions in time", () => {
  const world = new ConsumerWorld(topicsOf({ a: 2 }));
  const [one, two] = [new Member("one", ["a"]), new Member("two", ["a"])];
  world.beat(one);
  world.driver.advance(30_000);
  world.beat(two);
  world.driver.advance(14_999);
  assert.equal(world.describe().members.length, 2);
  world.driver.advance(1);
  assert.deepEqual(world.describe().members.map(({ memberId }) => memberId), ["two"]);
  world.beat(two);
  assert.deepEqual(heldBy(two), ["a-0 a-1"]);

  // It comes back, and the other one is told to let go of a partition; it says no word of having done so.
  one.giveUp();
  world.driver.advance(1_000);
  world.beat(one);
  const said = two.request({ topicPartitions: null });
  for (let second = 0; second < 60; second += 5) {
    const { errorCode } = world.ask({ ...said, memberEpoch: two.epoch });
    assert.equal(errorCode, ErrorCode.NONE);
    world.beat(one);
    world.driver.advance(5_000);
  }
  assert.equal(world.ask({ ...said, memberEpoch: two.epoch }).errorCode, ErrorCode.UNKNOWN_MEMBER_ID);
});

Deno.test("consumer group: a leaving member's partitions are reassigned, and the group becomes Empty when the last member leaves", () => {
  const world = new ConsumerWorld(topicsOf({ a: 2 }));
  const [one, two] = [new Member("one", ["a"]), new Member("two", ["a"])];
  world.settle([one, two]);
  assert.deepEqual(heldBy(one, two).map((names) => names.length), [3, 3]);
  const left = world.ask(one.request({ memberEpoch: -1 }));
  assert.deepEqual([left.errorCode, left.memberEpoch], [ErrorCode.NONE, -1]);
  world.settle([two]);
  assert.deepEqual(heldBy(two), ["a-0 a-1"]);
  world.ask(two.request({ memberEpoch: -1 }));
  const { groupState, members } = world.describe();
  assert.deepEqual([groupState, members], ["Empty", []]);
});

Deno.test("consumer group: a static member gets its partitions back under a new member id", () => {
  const world = new ConsumerWorld(topicsOf({ a: 4 }));
  const [one, two] = [new Member("one", ["a"], "first"), new Member("two", ["a"], "second")];
  world.settle([one, two]);
  const before = heldBy(one)[0];
  const again = new Member("one-again", ["a"], "first");
  assert.equal(world.beat(again).errorCode, ErrorCode.UNRELEASED_INSTANCE_ID);
  assert.equal(world.ask(one.request({ memberEpoch: -2 })).memberEpoch, -2);
  const { groupEpoch } = world.describe();
  assert.equal(world.beat(again).errorCode, ErrorCode.NONE);
  assert.deepEqual(heldBy(again), [before]);
  assert.equal(world.describe().groupEpoch, groupEpoch, "nobody else hears of it");
  one.epoch = groupEpoch;
  assert.equal(world.beat(one).errorCode, ErrorCode.FENCED_INSTANCE_ID);
});

Deno.test("consumer group: a static member that has left temporarily is not removed when its revocation timeout expires", () => {
  const world = new ConsumerWorld(topicsOf({ a: 2 }));
  const [one, two] = [new Member("one", ["a"], "first"), new Member("two", ["a"])];
  const rebalanceTimeoutMs = 10_000;
  world.beat(one);
  world.driver.advance(5_000);
  world.beat(two);
  one.hear(world.ask(one.request({ rebalanceTimeoutMs })));
  assert.deepEqual(heldBy(one), ["a-0"], "it is to give up the other one");
  world.ask(one.request({ memberEpoch: -2 }));
  world.driver.advance(rebalanceTimeoutMs);
  assert.equal(world.describe().members.length, 2);
});

Deno.test("consumer group: added partitions and changed topic or regex subscriptions take effect at the next heartbeat", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1, b: 1, c: 1 }));
  const one = new Member("one", ["a"]);
  world.beat(one);
  world.driver.advance(5_000);
  world.topics = topicsOf({ a: 2, b: 1, c: 1 });
  world.beat(one);
  assert.deepEqual(heldBy(one), ["a-0 a-1"]);
  world.driver.advance(5_000);
  one.subscribe(["b"]);
  world.settle([one]);
  assert.deepEqual(heldBy(one), ["b-0"]);

  one.subscribe([]);
  one.pattern = "[ac]";
  const { shard, wallMs } = world.driver;
  const request = one.request();
  assert.deepEqual(shard.patternsToMatch(request, 0, wallMs), ["[ac]"]);
  one.hear(world.ask(request, new Map([["[ac]", ["a", "c"]]])));
  assert.deepEqual(shard.patternsToMatch(one.request(), 0, wallMs), []);
  world.settle([one]);
  assert.deepEqual(heldBy(one), ["a-0 a-1 c-0"]);
  assert.equal(world.describe().members[0]!.subscribedTopicRegex, "[ac]");
});

Deno.test("consumer group: a queued heartbeat's assignment includes partitions that were added while it was queued", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  world.driver.autoAppend = false;
  world.send(new Member("one", ["a"]).request());
  world.send(new Member("two", ["a"]).request());
  world.driver.advance(1_000);
  world.topics = topicsOf({ a: 2 });
  world.driver.shard.useTopics(world.topics);
  world.driver.appendAll();
  world.driver.appendAll();
  const targets = world.describe().members.map(({ targetAssignment }) => targetAssignment.topicPartitions);
  assert.deepEqual(targets.map(([topic]) => topic?.partitions), [[0], [1]]);
});

Deno.test("consumer group: after a topic change, regex subscriptions are resolved again no sooner than 10 s after their last resolution", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  const one = new Member("one", []);
  const two = new Member("two", []);
  [one.pattern, two.pattern] = ["a.*", "b.*"];
  one.hear(world.ask(one.request(), new Map([["a.*", ["a"]]])));
  two.hear(world.ask(two.request(), new Map([["b.*", []]])));
  const due = () =>
    world.driver.shard.patternsToMatch(one.request(), world.topicsVersion, world.driver.wallMs);
  world.driver.advance(3_000);
  [world.topics, world.topicsVersion] = [topicsOf({ a: 1, aa: 1 }), 1];
  assert.deepEqual(due(), []);
  world.beat(one);
  world.driver.advance(6_999);
  world.beat(one);
  assert.deepEqual(due(), []);
  world.driver.advance(1);
  assert.deepEqual(due(), ["a.*", "b.*"]);
  one.hear(world.ask(one.request(), new Map([["a.*", ["a", "aa"]], ["b.*", []]])));
  assert.deepEqual(heldBy(one), ["a-0 aa-0"]);
  world.driver.advance(20_000);
  assert.deepEqual(due(), [], "nothing has changed since");
});

Deno.test("consumer group: a heartbeat with the previous member epoch is accepted, but other epochs and unknown ids are refused", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  const [one, two] = [new Member("one", ["a"]), new Member("two", ["a"])];
  world.beat(one);
  const before = one.request({ topicPartitions: [] });
  world.driver.advance(5_000);
  world.beat(two);
  world.beat(one);
  assert.equal(one.epoch, 3);
  assert.equal(world.ask(before).errorCode, ErrorCode.NONE, "its answer may have been lost");
  assert.equal(
    world.ask({ ...before, memberEpoch: 9 }).errorMessage,
    "The consumer group member has a greater member epoch (9) than the one known by the group coordinator (3). The " +
      "member must abandon all its partitions and rejoin.",
  );
  assert.equal(world.ask({ ...before, memberId: "x" }).errorMessage, "Member x is not a member of group g.");
  assert.equal(world.ask({ ...before, groupId: "x" }).errorMessage, "Consumer group x not found.");
});

Deno.test("consumer group: the range assignor gives each member a contiguous range of partitions of every topic", () => {
  const world = new ConsumerWorld(topicsOf({ a: 5, b: 3 }));
  const [one, two] = [new Member("one", ["a", "b"]), new Member("two", ["a", "b"])];
  one.hear(world.ask(one.request({ serverAssignor: "range" })));
  world.settle([one, two]);
  assert.deepEqual(heldBy(one, two), ["a-0 a-1 a-2 b-0 b-1", "a-3 a-4 b-2"]);
  assert.equal(world.describe().assignorName, "range");
});

Deno.test("consumer group: a join whose log append fails is rolled back, and the next member joins normally", () => {
  const world = new ConsumerWorld(topicsOf({ a: 1 }));
  const { driver } = world;
  driver.autoAppend = false;
  const one = new Member("one", ["a"]);
  const first = world.send(one.request());
  const second = world.send(new Member("two", ["a"]).request());
  assert.equal(world.replies.size, 0, "the second waits for the first");
  driver.appendFailed(driver.inFlight[0]!.appendId, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.deepEqual(world.replies.get(first), {
    errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
  });
  driver.appendAll();
  assert.equal((world.replies.get(second) as { memberEpoch: number }).memberEpoch, 2);
  assert.deepEqual(world.describe().members.map(({ memberId }) => memberId), ["two"]);
});

Deno.test("consumer group: a new coordinator restores members and assignments from the log, and expires sessions as before", () => {
  const world = new ConsumerWorld(topicsOf({ a: 3 }));
  const members = ["one", "two", "three"].map((id) => new Member(id, ["a"]));
  world.settle(members);
  const before = world.describe();
  world.driver.restart();
  assert.deepEqual(world.describe(), before);
  for (const member of members) assert.equal(world.beat(member).errorCode, ErrorCode.NONE);
  world.driver.advance(45_100);
  assert.equal(world.describe().groupState, "Empty", "and watches the members");
  assert.equal(world.describe("x").errorMessage, "Group x not found.");
  assert.equal(before.groupId, GROUP);
});
