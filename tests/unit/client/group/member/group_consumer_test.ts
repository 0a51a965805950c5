/** What a member of a group reads, commits and is told, with our own group shard as the coordinator. */

import assert from "node:assert/strict";
import { BrokerError } from "../../../../../src/client/errors.ts";
import type { Assignor } from "../../../../../src/client/group/assignors/assignor.ts";
import { rangeAssignor } from "../../../../../src/client/group/assignors/range.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../../../src/common/protocol/messages/03_metadata.ts";
import { joinGroup } from "../../../../../src/common/protocol/messages/11_join_group.ts";
import { leaveGroup } from "../../../../../src/common/protocol/messages/13_leave_group.ts";
import { until } from "../../../../harness/eventually.ts";
import { append, groupTest } from "../members.ts";

const cooperative = { assignors: ["cooperative-sticky"] } as const;

groupTest(
  "a member reads and commits all records, and the next member resumes at the committed offsets",
  async (groups, start) => {
    append(groups, "t", 0, "a", "b");
    append(groups, "t", 3, "c");
    const first = start();
    await until(() => first.read.length === 3, "three records");
    assert.deepEqual(first.read.sort(), ["t-0@0=a", "t-0@1=b", "t-3@0=c"]);
    await first.close();
    append(groups, "t", 0, "d");
    const second = start();
    await until(() => second.read.length > 0, "a record");
    assert.deepEqual(second.read, ["t-0@2=d"]);
  },
);

groupTest("a member starts at the configured position if no offset is committed", async (groups, start) => {
  append(groups, "t", 1, "old");
  const member = start({ startAt: { at: "end" } });
  await member.has("t:0,1,2,3");
  append(groups, "t", 1, "new");
  await until(() => member.read.length > 0, "a record");
  assert.deepEqual(member.read, ["t-1@1=new"]);
});

groupTest(
  "a member that started at the log end reads a later subscribed topic from its start, and continues in its other topics",
  async (groups, start) => {
    append(groups, "t", 0, "old");
    const member = start({ startAt: { at: "end" } });
    await member.has("t:0,1,2,3");
    groups.cluster.createTopic("u");
    append(groups, "u", 0, "first");
    member.consumer.subscribe(["t", "u"]);
    await member.has("t:0,1,2,3 u:0");
    append(groups, "t", 0, "new");
    await until(() => member.read.length === 2, "two records");
    assert.deepEqual(member.read.sort(), ["t-0@1=new", "u-0@0=first"]);
    member.consumer.subscribe(["u"]);
    await member.has("u:0");
  },
);

groupTest(
  "a member with auto-commit enabled periodically commits the offsets of the records it has read",
  async (groups, start) => {
    append(groups, "t", 0, "a");
    const member = start();
    await member.has("t:0,1,2,3");
    await member.hasCommitted(1);
  },
);

groupTest(
  "a member with auto-commit disabled commits only on an explicit commit call",
  async (groups, start) => {
    append(groups, "t", 0, "a");
    const member = start({ autoCommitIntervalMs: null });
    await until(() => member.read.length > 0, "a record");
    const other = start({ autoCommitIntervalMs: null });
    await other.has("t:2,3");
    assert.equal(groups.count("offsetCommit"), 0);
    await member.consumer.commit([{ topic: "t", partition: 0, offset: 1, metadata: "mine" }]);
    const [found] = await member.consumer.committed([{ topic: "t", partition: 0 }]);
    assert.deepEqual(found, { topic: "t", partition: 0, offset: 1, leaderEpoch: -1, metadata: "mine" });
  },
);

groupTest(
  "a commit covers only the records marked as processed, and ignores a processed offset beyond the delivered records",
  async (groups, start) => {
    append(groups, "t", 0, "a", "b", "c");
    const member = start({ autoCommitIntervalMs: null });
    await until(() => member.read.length === 3, "three records");
    member.consumer.processed({ topic: "t", partition: 0 }, 1);
    await member.consumer.commit();
    const [found] = await member.consumer.committed([{ topic: "t", partition: 0 }]);
    assert.equal(found!.offset, 1);
    // Nothing above what was given out can have been worked off.
    member.consumer.processed({ topic: "t", partition: 0 }, 99);
    await member.consumer.commit();
    assert.equal((await member.consumer.committed([{ topic: "t", partition: 0 }]))[0]!.offset, 1);
  },
);

groupTest(
  "fetched records are delivered even if retention deletes them meanwhile",
  async (groups, start) => {
    append(groups, "t", 0, "a", "b", "c", "d", "e");
    const member = start();
    const work = member.pauseReading();
    await work.begun;
    await until(() => groups.cluster.furthestFetch === 5, "everything to be fetched");
    const partition = groups.cluster.partition("t");
    partition.batches.length = 0;
    partition.logStartOffset = 9;
    append(groups, "t", 0, "later");
    await until(() => groups.cluster.furthestFetch === 10, "a fetch of the later record");
    work.end();
    await until(() => member.read.at(-1) === "t-0@9=later", "the later record");
    assert.deepEqual(member.read.map((one) => one.split("=")[1]), ["a", "b", "c", "d", "e", "later"]);
  },
);

groupTest(
  "a member resumes at the committed offset of a topic that was recreated while the member owned none of its partitions",
  async (groups, start) => {
    groups.cluster.createTopic("u");
    const first = start();
    await first.has("t:0,1,2,3");
    const second = start({ topics: ["t", "u"] });
    await second.has("t:2,3 u:0");
    second.consumer.subscribe(["u"]);
    await first.has("t:0,1,2,3");
    groups.cluster.createTopic("t", [0, 0, 0, 0]);
    append(groups, "t", 3, "a", "b");
    await until(() => first.read.length === 2, "two records");
    second.consumer.subscribe(["t", "u"]);
    await second.has("t:2,3 u:0");
    append(groups, "t", 3, "c");
    await until(() => second.read.at(-1) === "t-3@2=c", "the third record");
    assert.deepEqual(second.read, ["t-3@2=c"]);
  },
);

groupTest(
  "a member resumes at the truncation point if a new leader has lost the last consumed records",
  async (groups, start) => {
    append(groups, "t", 0, "a", "b", "lost");
    const first = start();
    await until(() => first.read.length === 3, "three records");
    await first.close();
    groups.cluster.partition("t").batches.pop();
    // Streams pause their sources while they restore stores.
    const second = start({
      listener: { onAssigned: () => second.consumer.resume({ topic: "t", partition: 0 }) },
    });
    await second.hasCommitted(2);
    append(groups, "t", 0, "c");
    await until(() => second.read.length > 0, "a record");
    assert.deepEqual(second.read, ["t-0@2=c"]);
  },
);

groupTest(
  "a member keeps running when a subscribed topic is deleted, and reads the topic once it is recreated",
  async (groups, start) => {
    groups.cluster.createTopic("u");
    const fetcher = { maxWaitMs: 10, retryBackoffMs: 1, mayVanish: () => true };
    const member = start({ topics: ["t", "u"], fetcher });
    await member.has("t:0,1,2,3 u:0");
    groups.cluster.topics.delete("u");
    const asked = groups.cluster.asked.get("Metadata")!;
    await until(() => groups.cluster.asked.get("Metadata")! >= asked + 5, "the client to notice it");
    groups.cluster.createTopic("u");
    append(groups, "u", 0, "new");
    append(groups, "t", 0, "other");
    await until(() => member.read.length === 2, "a record of each topic");
    assert.deepEqual(member.read.sort(), ["t-0@0=other", "u-0@0=new"]);
  },
);

groupTest(
  "two members share the partitions, and no record is duplicated or skipped",
  async (groups, start) => {
    const first = start();
    await first.has("t:0,1,2,3");
    append(groups, "t", 0, "a");
    append(groups, "t", 3, "b");
    await until(() => first.read.length === 2, "two records");
    const second = start();
    await second.has("t:2,3");
    await first.has("t:0,1");
    assert.deepEqual(first.told, ["assigned t:0,1,2,3", "revoked t:0,1,2,3", "assigned t:0,1"]);
    append(groups, "t", 0, "c");
    append(groups, "t", 3, "d");
    await until(() => first.read.length === 3 && second.read.length === 1, "a record each");
    assert.deepEqual([first.read[2], second.read[0]], ["t-0@1=c", "t-3@1=d"]);
    await second.close();
    await first.has("t:0,1,2,3");
    assert.equal(second.told.at(-1), "revoked t:2,3");
  },
);

groupTest("a cooperative member keeps the partitions that do not move (KIP-429)", async (groups, start) => {
  const first = start(cooperative);
  await first.has("t:0,1,2,3");
  const second = start(cooperative);
  await second.has("t:2,3");
  assert.deepEqual(first.told, ["assigned t:0,1,2,3", "revoked t:2,3", "assigned", "assigned"]);
  assert.deepEqual(second.told, ["assigned", "assigned t:2,3"]);
  await second.close();
  await first.has("t:0,1,2,3");
  assert.equal(first.told.at(-1), "assigned t:2,3");
  assert.equal(groups.count("leaveGroup"), 1);
});

groupTest(
  "a cooperative member keeps reading its retained partitions during a rebalance",
  async (groups, start) => {
    const first = start(cooperative);
    await first.has("t:0,1,2,3");
    const second = start(cooperative);
    await second.has("t:2,3");
    // The second hears of no rebalance, so the first one's joining does not end before that one's session.
    groups.vanished.add(second.consumer.memberId);
    const joins = groups.count("joinGroup");
    const third = start(cooperative);
    await until(() => groups.count("joinGroup") === joins + 3, "the first to join again");
    append(groups, "t", 0, "a");
    await until(() => first.read.length === 1, "a record");
    assert.equal(third.assigned, "");
  },
);

groupTest(
  "a member busy during two rebalances reports its assignment from the first as owned partitions in the second (KIP-429)",
  async (groups, start) => {
    const busy = start({ ...cooperative, autoCommitIntervalMs: null });
    await busy.has("t:0,1,2,3");
    const leaving = start(cooperative);
    await leaving.has("t:2,3");
    const gate = Promise.withResolvers<void>();
    groups.assignment = gate.promise;
    const joins = groups.count("joinGroup");
    await leaving.close();
    await until(() => groups.count("joinGroup") > joins, "a rebalance");
    const work = busy.pauseReading();
    append(groups, "t", 0, "a");
    await work.begun;
    gate.resolve();
    // Heartbeats begin again when the member knows its partitions.
    const beats = groups.count("heartbeat");
    await until(() => groups.count("heartbeat") > beats, "the end of the rebalance");
    const next = start(cooperative);
    await until(() => groups.count("joinGroup") > joins + 2, "another rebalance");
    const later = groups.count("heartbeat");
    await until(() => groups.count("heartbeat") > later + 2, "the member to hear of it");
    work.end();
    await next.has("t:2,3");
    assert.deepEqual(next.told, ["assigned", "assigned t:2,3"]);
  },
);

groupTest(
  "the partitions of a member that stops sending heartbeats go to another member when its session expires",
  async (groups, start) => {
    const first = start();
    await first.has("t:0,1,2,3");
    const second = start({ sessionTimeoutMs: 50 });
    await second.has("t:2,3");
    append(groups, "t", 3, "a");
    await until(() => second.read.length === 1, "a record");
    groups.vanished.add(second.consumer.memberId);
    await first.has("t:0,1,2,3");
  },
);

groupTest("a static member can restart without a rebalance (KIP-345)", async (groups, start) => {
  const other = start({ groupInstanceId: "a" });
  const first = start({ groupInstanceId: "b" });
  await first.has("t:2,3");
  await other.has("t:0,1");
  const told = other.told.length;
  await first.close();
  assert.equal(groups.count("leaveGroup"), 0);
  const again = start({ groupInstanceId: "b" });
  await again.has("t:2,3");
  assert.equal(other.told.length, told);
});

groupTest(
  "a static member fails with FENCED_INSTANCE_ID when another member joins with its instance id (KIP-345)",
  async (groups, start) => {
    const first = start({ groupInstanceId: "a" });
    await first.has("t:0,1,2,3");
    const second = start({ groupInstanceId: "a" });
    const error = await first.fails();
    assert.ok(error instanceof BrokerError && error.code === ErrorCode.FENCED_INSTANCE_ID, String(error));
    await second.has("t:0,1,2,3");
    assert.equal(groups.count("leaveGroup"), 0);
  },
);

groupTest(
  "the group leader detects a partition added to a subscribed topic and assigns it",
  async (groups, start) => {
    const member = start({ metadataMaxAgeMs: 20 });
    await member.has("t:0,1,2,3");
    const { partitions } = groups.cluster.topics.get("t")!;
    partitions.push({ leader: 0, leaderEpoch: 0, logStartOffset: 0, batches: [], producers: new Map() });
    await member.has("t:0,1,2,3,4");
  },
);

groupTest(
  "a member that started at the log end reads a newly added partition from its first record",
  async (groups, start) => {
    append(groups, "t", 0, "old");
    const member = start({ startAt: { at: "end" }, metadataMaxAgeMs: 20 });
    await member.has("t:0,1,2,3");
    const { partitions } = groups.cluster.topics.get("t")!;
    partitions.push({ leader: 0, leaderEpoch: 0, logStartOffset: 0, batches: [], producers: new Map() });
    append(groups, "t", 4, "first");
    await member.has("t:0,1,2,3,4");
    append(groups, "t", 4, "second");
    await until(() => member.read.at(-1) === "t-4@1=second", "the second record");
    assert.deepEqual(member.read, ["t-4@0=first", "t-4@1=second"]);
  },
);

groupTest(
  "a static group leader still detects and assigns added partitions after a restart (KIP-814)",
  async (groups, start) => {
    const first = start({ groupInstanceId: "a" });
    await first.has("t:0,1,2,3");
    await first.close();
    const again = start({ groupInstanceId: "a", metadataMaxAgeMs: 20 });
    await again.has("t:0,1,2,3");
    const { partitions } = groups.cluster.topics.get("t")!;
    partitions.push({ leader: 0, leaderEpoch: 0, logStartOffset: 0, batches: [], producers: new Map() });
    await again.has("t:0,1,2,3,4");
  },
);

groupTest(
  "a member that is assigned a partition unknown to its broker refreshes metadata until the partition appears",
  async (groups, start) => {
    const ahead: Assignor = {
      ...rangeAssignor,
      assign: (counts, members) => rangeAssignor.assign(new Map([...counts, ["t", 5]]), members),
    };
    const member = start({ assignors: [ahead] });
    await until(() => groups.cluster.asked.get("Metadata")! > 1, "it to look for the fifth");
    const { partitions } = groups.cluster.topics.get("t")!;
    partitions.push({ leader: 0, leaderEpoch: 0, logStartOffset: 0, batches: [], producers: new Map() });
    await member.has("t:0,1,2,3,4");
  },
);

groupTest(
  "a member finds assigned partitions through other brokers if its first broker has stale metadata",
  async (groups, start) => {
    const { cluster } = groups;
    // The first broker has lost its controller.
    cluster.handle(metadata, (request, brokerId) => {
      const { topics, ...answer } = cluster.metadataFor(request);
      const known = topics.map((one) => ({
        ...one,
        partitions: one.partitions.slice(0, brokerId === 0 ? 3 : 4),
      }));
      return { ...answer, topics: known };
    });
    const all: Assignor = {
      ...rangeAssignor,
      assign: (_, members) => rangeAssignor.assign(new Map([["t", 4]]), members),
    };
    const member = start({ assignors: [all] });
    await member.has("t:0,1,2,3");
  },
);

groupTest(
  "a member that subscribes to another topic during a JoinGroup is also assigned that topic's partitions",
  async (groups, start) => {
    groups.cluster.createTopic("u");
    const member = start();
    groups.cluster.onRequest = ({ key }) => {
      // Its first request only gets it a member id.
      const isJoining = key === joinGroup.key && groups.count("joinGroup") === 1;
      if (isJoining) member.consumer.subscribe(["t", "u"]);
      return undefined;
    };
    await member.has("t:0,1,2,3 u:0");
  },
);

groupTest(
  "a member subscribed to a nonexistent topic is assigned its partitions once the topic is created",
  async (groups, start) => {
    const member = start({ topics: ["t", "later"], metadataMaxAgeMs: 20 });
    await member.has("t:0,1,2,3");
    groups.cluster.createTopic("later");
    await member.has("later:0 t:0,1,2,3");
  },
);

groupTest(
  "a member that exceeds its poll interval reports its partitions as lost (KIP-62)",
  async (groups, start) => {
    const gate = Promise.withResolvers<void>();
    const lost: string[] = [];
    const stuck = start({
      rebalanceTimeoutMs: 40,
      listener: {
        onAssigned: () => gate.promise,
        onLost: (partitions) => void lost.push([...partitions].join()),
      },
    });
    await until(() => groups.count("leaveGroup") === 1, "it to leave");
    const other = start();
    await other.has("t:0,1,2,3");
    gate.resolve();
    await until(() => stuck.assigned !== "" && other.assigned === "t:0,1", "it to come back");
    assert.deepEqual(lost, ["t,0,1,2,3"]);
  },
);

groupTest(
  "a member that exceeded its poll interval reads nothing until it has rejoined",
  async (groups, start) => {
    const gate = Promise.withResolvers<void>();
    groups.cluster.handle(leaveGroup, async () => {
      await gate.promise;
      return { errorCode: ErrorCode.NONE, members: [] };
    });
    const member = start({ rebalanceTimeoutMs: 40 });
    await member.has("t:0,1,2,3");
    const work = member.pauseReading();
    append(groups, "t", 0, "a");
    append(groups, "t", 1, "b");
    await work.begun;
    await until(() => groups.cluster.asked.has("LeaveGroup"), "it to leave");
    work.end();
    await until(() => member.told.length > 1 || member.read.length > 1, "it to go on");
    assert.deepEqual(member.told, ["assigned t:0,1,2,3", "lost t:0,1,2,3"]);
    gate.resolve();
  },
);

groupTest(
  "a member that exceeded its poll interval commits nothing until it has rejoined",
  async (groups, start) => {
    const member = start({ rebalanceTimeoutMs: 40, autoCommitIntervalMs: null });
    await member.has("t:0,1,2,3");
    const work = member.pauseReading();
    append(groups, "t", 0, "a");
    await work.begun;
    await until(() => groups.count("leaveGroup") === 1, "it to leave");
    // The group is empty, so its coordinator would take a commit from anybody.
    const [committing] = await Promise.allSettled([
      member.consumer.commit([{ topic: "t", partition: 0, offset: 1 }]),
    ]);
    work.end();
    const error = committing.status === "rejected" ? committing.reason : null;
    assert.ok(error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_MEMBER_ID, String(error));
  },
);

groupTest(
  "a member that closes while its JoinGroup waits for other members leaves the group without an error",
  async (groups, start) => {
    const first = start({ heartbeatIntervalMs: 60_000 });
    await first.has("t:0,1,2,3");
    const second = start();
    await until(() => groups.count("joinGroup") === 4, "the second to wait");
    await second.close();
    assert.equal(second.error, null);
    assert.equal(groups.count("leaveGroup"), 1);
  },
);

groupTest(
  "a member that closes while waiting for the leader's assignment commits the offsets of the records it has read",
  async (groups, start) => {
    const first = start(cooperative);
    await first.has("t:0,1,2,3");
    const second = start({ ...cooperative, autoCommitIntervalMs: 60_000 });
    await second.has("t:2,3");
    const gate = Promise.withResolvers<void>();
    groups.assignment = gate.promise;
    const syncs = groups.count("syncGroup");
    start(cooperative);
    await until(() => groups.count("syncGroup") >= syncs + 2, "the members to wait for the assignment");
    append(groups, "t", 3, "a");
    await until(() => second.read.length === 1, "a record");
    const closed = second.close();
    await new Promise((resolve) => setTimeout(resolve, 30));
    gate.resolve();
    await closed;
    const [found] = await first.consumer.committed([{ topic: "t", partition: 3 }]);
    assert.equal(found?.offset, 1);
  },
);

groupTest(
  "a member whose committed offset is out of range resumes at the configured start position",
  async (groups, start) => {
    append(groups, "t", 0, "a", "b", "c");
    const first = start();
    await until(() => first.read.length === 3, "three records");
    await first.close();
    const partition = groups.cluster.partition("t");
    partition.batches.splice(0, 3);
    partition.logStartOffset = 10;
    append(groups, "t", 0, "z");
    const second = start();
    await until(() => second.read.length === 1, "a record");
    assert.deepEqual(second.read, ["t-0@10=z"]);
  },
);

groupTest(
  "records that arrive during a rebalance are each delivered exactly once after the rebalance",
  async (groups, start) => {
    const member = start({
      listener: {
        // The waiting fetch returns the first record. The fetch after the rebalance returns both.
        onJoining: async () => {
          append(groups, "t", 0, "a");
          await new Promise((resolve) => setTimeout(resolve, 100));
        },
        onRevoked: () => append(groups, "t", 0, "b"),
      },
    });
    await member.has("t:0,1,2,3");
    member.consumer.rejoin("a test");
    await until(() => member.read.length >= 2, "both records");
    assert.deepEqual(member.read, ["t-0@0=a", "t-0@1=b"]);
  },
);
