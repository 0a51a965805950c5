/** What transcripts do not show: bytes, versions, topic ids, and how much is done at a time. */

import assert from "node:assert/strict";
import type {
  Append,
  GroupRecord,
  GroupRequest,
  GroupResponse,
  OffsetFetchGroupResult,
} from "../../../../../src/engine/coordinator/group/types.ts";
import { ByteReader, ByteWriter } from "../../../../../src/common/core/bytes/bytes.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { codecOf } from "../../../../../src/common/protocol/codec.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { JoinGroupResponse } from "../../../../../src/common/protocol/messages/11_join_group.ts";
import type { OffsetCommitResponse } from "../../../../../src/common/protocol/messages/08_offset_commit.ts";
import type { SyncGroupResponse } from "../../../../../src/common/protocol/messages/14_sync_group.ts";
import type { Decoded, Encodable, Message } from "../../../../../src/common/protocol/schema.ts";
import {
  groupMetadataKey,
  groupMetadataValue,
  offsetCommitKey,
  offsetCommitValue,
} from "../../../../../src/common/protocol/records/groups/offsets.ts";
import { Args } from "../../../../transcripts/commands.ts";
import { parseRequest } from "../../../../transcripts/group/request.ts";
import { committedOffsets, ShardDriver } from "./driver.ts";
import { verifyShard } from "./verify.ts";

/** A driver of a loaded shard, with what it answers by token. */
function setUp(config: ConstructorParameters<typeof ShardDriver>[0] = {}) {
  const replies = new Map<number, GroupResponse>();
  const appends: Append[] = [];
  const driver = new ShardDriver(config, (effects) => {
    for (const { token, response } of effects.replies) replies.set(token, response);
    appends.push(...effects.appends);
  });
  driver.step({ type: "loaded" });
  let tokens = 0;
  const ask = (request: GroupRequest) => {
    driver.step(request);
    return replies.get(request.token);
  };
  /** Runs a command of the transcripts' language, and returns what is answered at once. */
  const run = (verb: string, args: Record<string, string>) =>
    ask(parseRequest(verb, new Args(new Map(Object.entries(args))), ++tokens));
  return { driver, replies, appends, run, ask };
}

Deno.test("a refused JoinGroup returns an empty protocol name before version 7, and null from version 7 (KIP-559)", () => {
  const { run } = setUp();
  for (const [version, protocolName] of [["0", ""], ["6", ""], ["7", null], ["9", null]] as const) {
    const response = run("join", { v: version, member: "ghost" }) as JoinGroupResponse;
    assert.equal(response.protocolName, protocolName);
  }
});

Deno.test("with JoinGroup version 0, a member's rebalance timeout equals its session timeout (KIP-62)", () => {
  const { driver, appends, run } = setUp();
  run("join", { v: "0", session: "7000", rebalance: "-1" });
  driver.advance(0);
  run("sync", { member: "c-1", generation: "1" });
  const record = appends[0]!.records[0]!;
  assert.ok(record.type === "groupMetadata");
  assert.equal(record.value!.members[0]!.rebalanceTimeout, 7_000);
});

Deno.test("a JoinGroup gets GROUP_MAX_SIZE_REACHED if the classic group's metadata record would exceed the size limit", () => {
  const { driver, appends, run } = setUp({ maxRecordBytes: 100, initialRebalanceDelayMs: 10 });
  const metadata = "x".repeat(40);
  const join = (member = "") => run("join", { v: "3", member, protocols: `range:${metadata}` });
  assert.equal(join(), undefined);
  assert.equal(join(), undefined);
  assert.equal((join() as JoinGroupResponse).errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  driver.advance(20);
  // What the leader assigns is in the same record.
  const sync = (assignment: string) => {
    run("sync", { member: "c-2", generation: "1" });
    return run("sync", { member: "c-1", generation: "1", assign: `c-1:${assignment}` }) as SyncGroupResponse;
  };
  assert.equal(sync("y".repeat(21)).errorCode, ErrorCode.UNKNOWN_SERVER_ERROR);
  assert.equal(appends.length, 0);
  // Those that are in may come back.
  assert.equal(join("c-1"), undefined);
  assert.equal((join("c-2") as JoinGroupResponse).generationId, 2);
});

Deno.test("a classic group whose assignments do not fit into its record refuses the newest member, and becomes stable", () => {
  const { driver, replies, run } = setUp({ maxRecordBytes: 10_000, initialRebalanceDelayMs: 10 });
  const join = (member = "") =>
    run("join", { v: "3", member, protocols: `range:${"x".repeat(3_000)}` }) as JoinGroupResponse;
  const sync = (generation: string) =>
    run("sync", { member: "c-1", generation, assign: `c-1:${"y".repeat(2_000)}` }) as SyncGroupResponse;
  for (let count = 0; count < 3; count++) join();
  driver.advance(20);
  run("sync", { member: "c-3", generation: "1" });
  assert.equal(sync("1").errorCode, ErrorCode.REBALANCE_IN_PROGRESS);
  assert.equal((replies.get(4) as SyncGroupResponse).errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  assert.equal(join().errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  for (const member of ["c-1", "c-2"]) join(member);
  assert.equal(sync("2").assignment.length, 2_000);
  assert.equal(join().errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  assert.deepEqual([...driver.shard.countByState()], [["Stable", 1]]);
  verifyShard(driver.shard);
});

/** A stable group whose only member, c-1, takes more than half of the record; then c-2 comes and takes as much. */
function halfFullGroup() {
  const set = setUp({ maxRecordBytes: 100 });
  const join = (member = "") =>
    set.run("join", { v: "3", member, protocols: `range:${"x".repeat(60)}` }) as
      | JoinGroupResponse
      | undefined;
  join();
  set.driver.advance(0);
  set.run("sync", { member: "c-1", generation: "1", assign: "c-1:all" });
  assert.equal(join(), undefined);
  return { ...set, join, answer: (token: number) => set.replies.get(token) as JoinGroupResponse | undefined };
}

Deno.test("a new member that exceeds the size limit of the group's metadata record can join once a crashed member has timed out", () => {
  const { driver, answer } = halfFullGroup();
  driver.advance(60_000);
  assert.equal(answer(3)?.errorCode, ErrorCode.NONE);
  assert.deepEqual(answer(3)?.members.map(({ memberId }) => memberId), ["c-2"]);
});

Deno.test("a new member gets GROUP_MAX_SIZE_REACHED if an existing member rejoins and both do not fit in the group's record", () => {
  const { join, answer } = halfFullGroup();
  const back = join("c-1");
  assert.equal(answer(3)?.errorCode, ErrorCode.GROUP_MAX_SIZE_REACHED);
  assert.deepEqual(back?.members.map(({ memberId }) => memberId), ["c-1"]);
  assert.equal(back?.generationId, 2);
});

Deno.test("a group coordinator shard restored from its encoded records returns the same group descriptions and offsets", () => {
  const { driver, run } = setUp();
  run("join", { v: "3", instance: "i", protocols: "range:@t" });
  driver.advance(0);
  run("sync", { member: "i-1", instance: "i", generation: "1", assign: "i-1:all" });
  run("commit", { member: "i-1", instance: "i", generation: "1", offsets: "t:0:5:größe,t:1:6" });
  run("commit", { group: "simple", offsets: "t:0:7", retention: "1000", v: "4" });
  run("commit", { group: "gone", offsets: "t:0:7" });
  run("delete", { groups: "gone" });
  const fetches = () => ["g", "simple", "gone"].map((group) => run("fetch", { group }));
  const before = [run("describe", { groups: "g,simple,gone" }), ...fetches()];

  const read = driver.log.map((append) => ({ ...append, records: append.records.map(throughBytes) }));
  driver.log.splice(0, driver.log.length, ...read);
  driver.restart();

  assert.deepEqual([run("describe", { groups: "g,simple,gone" }), ...fetches()], before);
});

/** Encodes a record as the log has it, and decodes it. */
function throughBytes(record: GroupRecord): GroupRecord {
  assert.ok(record.type === "groupMetadata" || record.type === "offsetCommit");
  const { value, valueVersion } = record;
  if (record.type === "groupMetadata") {
    return {
      ...record,
      key: through(groupMetadataKey, 0, record.key),
      value: value === null ? null : through(groupMetadataValue, valueVersion, record.value!),
    };
  }
  return {
    ...record,
    key: through(offsetCommitKey, 0, record.key),
    value: value === null ? null : through(offsetCommitValue, valueVersion, record.value!),
  };
}

function through<M extends Message>(message: M, version: number, value: Encodable<M>): Decoded<M> {
  const writer = new ByteWriter();
  const codec = codecOf(message, version);
  codec.encode(writer, value);
  return codec.decode(new ByteReader(writer.toBytes()));
}

Deno.test("deleting a topic removes offsets committed under its topic id, but keeps those of a recreated topic of the same name", () => {
  const oldId = "AAAAAAAAAAAAAAAAAAAAEA" as Uuid;
  const newId = "AAAAAAAAAAAAAAAAAAAAEQ" as Uuid;
  const { driver, ask, run } = setUp();
  const commit = (groupId: string, topicId: Uuid, token: number): GroupRequest => {
    const request = parseRequest("commit", new Args(new Map([["group", groupId]])), token);
    assert.ok(request.type === "offsetCommit");
    const partition = {
      partitionIndex: 0,
      committedOffset: 1,
      committedLeaderEpoch: 3,
      committedMetadata: null,
    };
    request.request.topics = [...request.request.topics, { name: "t", topicId, partitions: [partition] }];
    return request;
  };
  const response = ask(commit("old", oldId, 101)) as OffsetCommitResponse;
  assert.equal(response.topics[0]!.topicId, oldId, "the answer names the topic as the request did");
  ask(commit("new", newId, 102));
  ask(commit("unknown", ZERO_UUID, 103));

  driver.step({ type: "topicsDeleted", topics: [{ name: "t", topicId: oldId }] });

  const offsets = [...committedOffsets(driver.shard)].map(({ groupId, value }) => [
    groupId,
    value.leaderEpoch,
  ]);
  assert.deepEqual(offsets, [["new", 3]]);
  assert.notEqual(run("fetch", { group: "new", partitions: "t:0" }), undefined);
});

Deno.test("deleting a topic scans the in-flight commits of 100 groups only once, and removes all their offsets", () => {
  const groups = 100;
  const { driver, appends, run } = setUp();
  driver.autoAppend = false;
  for (let index = 0; index < groups; index++) run("commit", { group: `g${index}`, offsets: "t:0:1,t:1:1" });
  let reads = 0;
  for (const { records } of appends) {
    const all = records.slice();
    Object.defineProperty(records, Symbol.iterator, { value: () => (reads++, all.values()) });
  }
  driver.step({ type: "topicsDeleted", topics: [{ name: "t", topicId: ZERO_UUID }] });
  assert.equal(appends.length, 2 * groups);
  assert.equal(reads, groups);
  driver.appendAll();
  assert.equal(driver.shard.state.offsets.size, 0);
});

Deno.test("expired offsets of 25,000 groups are removed over several ticks, not in a single one", () => {
  const groups = 25_000;
  const { driver, run } = setUp({ offsetsRetentionMs: 1_000, offsetsRetentionCheckIntervalMs: 2_000 });
  for (let index = 0; index < groups; index++) run("commit", { group: `g${index}`, offsets: "t:0:1" });
  assert.equal(driver.shard.groupCount, groups);

  driver.nowMs = 2_000;
  driver.step({ type: "tick" });
  const leftAfterOneTick = driver.shard.groupCount;
  assert.ok(leftAfterOneTick > 0 && leftAfterOneTick < groups, `${leftAfterOneTick} groups are left`);

  driver.advance(100);
  assert.equal(driver.shard.groupCount, 0);
  assert.equal(driver.shard.state.offsets.size, 0);
});

Deno.test("a static member with a rebalance timeout of zero causes fewer than 1,000 timer ticks in a minute", () => {
  const { driver, run } = setUp();
  run("join", { instance: "s", rebalance: "0", session: "60000" });
  run("join", { v: "3", rebalance: "0", session: "6000" });
  driver.advance(0);
  run("sync", { member: "s-1", instance: "s", generation: "1" });
  run("sync", { member: "c-2", generation: "1" });
  // Nobody rejoins: only the static member stays, and it is asked again and again until its session ends.
  run("leave", { members: "c-2" });
  let ticks = 0;
  while (driver.nextDeadlineMs <= 60_000) {
    driver.nowMs = Math.max(driver.nowMs, driver.nextDeadlineMs);
    driver.step({ type: "tick" });
    ticks++;
  }
  assert.ok(ticks < 1_000, `${ticks} ticks in a minute`);
});

Deno.test("commits that timed out with COORDINATOR_NOT_AVAILABLE take effect only if their append later succeeds", () => {
  const { driver, replies, run } = setUp();
  driver.autoAppend = false;
  run("commit", { offsets: "t:0:1" });
  run("commit", { offsets: "t:1:1" });
  driver.advance(5_000);
  for (const token of [1, 2]) {
    const { topics } = replies.get(token) as OffsetCommitResponse;
    assert.equal(topics[0]!.partitions[0]!.errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE);
  }
  driver.appendFailed(2, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  driver.appended(1);
  assert.deepEqual([...committedOffsets(driver.shard)].map(({ partition }) => partition), [0]);
  verifyShard(driver.shard);
});

Deno.test("OffsetFetch with requireStable waits for an earlier in-flight commit, even if a later commit fails first (KIP-447)", () => {
  const { driver, replies, run } = setUp();
  driver.autoAppend = false;
  run("commit", { offsets: "t:0:1" });
  run("commit", { group: "other", offsets: "t:0:1" });
  const fetching = { partitions: "t:0", stable: "yes" };
  run("fetch", fetching);
  driver.appendFailed(2, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(replies.get(3), undefined);
  driver.appended(1);
  const { topics } = replies.get(3) as OffsetFetchGroupResult;
  assert.equal(topics[0]!.partitions[0]!.committedOffset, 1);
});

Deno.test("OffsetFetch with requireStable returns NOT_COORDINATOR if an earlier commit's append has been pending for 5 s", () => {
  const { driver, run } = setUp();
  driver.autoAppend = false;
  run("commit", { offsets: "t:0:1" });
  driver.advance(5_000);
  const response = run("fetch", { partitions: "t:0", stable: "yes" }) as OffsetFetchGroupResult;
  assert.equal(response.errorCode, ErrorCode.NOT_COORDINATOR);
});

Deno.test("countByState returns the number of groups in each group state", () => {
  const { driver, run } = setUp();
  run("commit", { group: "simple", offsets: "t:0:1" });
  run("join", { group: "a", v: "3" });
  driver.advance(0);
  run("join", { group: "b", v: "3" });
  assert.deepEqual(
    driver.shard.countByState(),
    new Map([["Empty", 1], ["CompletingRebalance", 1], ["PreparingRebalance", 1]]),
  );
});
