/** How the records of a group shard get into the log: together, in order, and with the log's refusals answered. */

import assert from "node:assert/strict";
import { GroupCounters, GroupRunner } from "../../../../../src/engine/broker/groups/group_runner.ts";
import {
  decodeGroupRecord,
  encodeGroupRecord,
} from "../../../../../src/engine/broker/groups/group_records.ts";
import { emptyImage } from "../../../../../src/common/metadata/image.ts";
import type { Partition } from "../../../../../src/engine/broker/replica/partition.ts";
import { offsetTombstone } from "../../../../../src/engine/coordinator/group/records.ts";
import { defaultGroupConfig } from "../../../../harness/group_config.ts";
import { type Logger, silentLogger } from "../../../../../src/common/core/logger.ts";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import type { AppendResult } from "../../../../../src/engine/log/append/append_result.ts";
import { systemClock, systemTimers } from "../../../../../src/common/platform/adapters/system_time.ts";
import type { Timers } from "../../../../../src/common/platform/platform.ts";
import { ErrorCode, errorInfo } from "../../../../../src/common/protocol/error_codes.ts";
import type { OffsetCommitResponse } from "../../../../../src/common/protocol/messages/08_offset_commit.ts";
import { BatchView } from "../../../../../src/common/records/batch.ts";
import { recordsOf } from "../../../../../src/common/records/record.ts";
import { GroupHistory } from "../../../../../src/engine/broker/groups/group_history.ts";

/** A partition that keeps batches, and refuses or delays them when a test wants it to. */
class FakePartition {
  readonly index = 0;
  isLeader = true;
  hasEnoughInSync = true;
  readonly log = { logStartOffset: 0, logEndOffset: 0, config: { maxMessageBytes: 1_048_588 } };
  readonly batches: Uint8Array[] = [];
  /** Whether the batch of this number is refused. */
  refuses: (number: number) => boolean = () => false;
  replicated: (endOffset: number) => true | Promise<boolean> = () => true;
  #endOffset = 0;
  #asked = 0;

  append(bytes: Uint8Array): AppendResult {
    if (this.refuses(this.#asked++)) {
      return { error: "no-space", message: "the disk is full" };
    }
    this.batches.push(bytes.slice());
    const baseOffset = this.#endOffset;
    this.#endOffset += new BatchView(bytes).recordsCount;
    const lastOffset = this.#endOffset - 1;
    return { error: null, baseOffset, lastOffset, logAppendTimeMs: -1, logStartOffset: 0, duplicate: false };
  }

  /** What each batch says, as `g/t-0=5`. */
  written(): string[][] {
    return this.batches.map((bytes) =>
      [...recordsOf(new BatchView(bytes))].map(({ key, value }) => {
        const record = decodeGroupRecord(key!, value);
        if (record?.type !== "offsetCommit") return "?";
        const { group, topic, partition } = record.key;
        return `${group}/${topic}-${partition}=${record.value?.offset}`;
      })
    );
  }
}

function startedOn(
  partition: FakePartition,
  timers: Timers = systemTimers,
  logger: Logger = silentLogger,
): GroupRunner {
  return new GroupRunner({
    onLoaded: () => {},
    counters: new GroupCounters(),
    history: new GroupHistory(
      { clock: { monotonicMs: () => 0 }, logger: silentLogger },
      { readers: { receivedBy: () => null }, hasGroup: () => true },
    ),
    partition: partition as unknown as Partition,
    config: { ...defaultGroupConfig, offsetMetadataMaxBytes: 100_000 },
    newUuid: () => {
      throw new Error("no more ids");
    },
    clock: systemClock,
    timers,
    logger,
    topics: () => emptyImage("").topics,
  });
}

async function loaded(partition: FakePartition, timers?: Timers, logger?: Logger): Promise<GroupRunner> {
  const runner = startedOn(partition, timers, logger);
  await runner.load();
  return runner;
}

/** Commits an offset of a group without members; resolves with the names of the codes. */
async function commit(
  runner: GroupRunner,
  groupId: string,
  offset: number,
  options: { readonly partitions?: number; readonly metadata?: string; readonly topics?: readonly string[] } =
    {},
): Promise<string[]> {
  const { partitions = 1, metadata = "", topics = ["t"] } = options;
  const response = await runner.request({
    type: "offsetCommit",
    context: { apiVersion: 9, clientId: "test", clientHost: "/memory" },
    request: {
      groupId,
      memberId: "",
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      topics: topics.map((name) => ({
        name,
        topicId: ZERO_UUID,
        partitions: Array.from({ length: partitions }, (_, partitionIndex) => ({
          partitionIndex,
          committedOffset: offset,
          committedLeaderEpoch: -1,
          committedMetadata: metadata,
        })),
      })),
    },
  }) as OffsetCommitResponse;
  return response.topics.flatMap((topic) => topic.partitions.map((one) => errorInfo(one.errorCode).name));
}

Deno.test("shard runner: the commits of one event-loop iteration form one batch, in order", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  const answers = await Promise.all([1, 2, 3].map((offset) => commit(runner, `g${offset}`, offset)));
  assert.deepEqual(answers, [["NONE"], ["NONE"], ["NONE"]]);
  assert.deepEqual(partition.written(), [["g1/t-0=1", "g2/t-0=2", "g3/t-0=3"]]);
  await commit(runner, "g1", 4);
  assert.deepEqual(partition.written()[1], ["g1/t-0=4"]);
});

Deno.test("shard runner: encoded records share one buffer, and a commit of 1,000 partitions is still written intact", async () => {
  const encoded = [0, 1].map((index) => encodeGroupRecord(offsetTombstone("g", "t", index)).key.buffer);
  assert.equal(encoded[0], encoded[1]);
  const partition = new FakePartition();
  await commit(await loaded(partition), "g", 7, { partitions: 1_000 });
  assert.deepEqual(partition.written().flat(), Array.from({ length: 1_000 }, (_, index) => `g/t-${index}=7`));
});

Deno.test("shard runner: no response is sent before its records are appended and replicated", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  const replicated = Promise.withResolvers<boolean>();
  partition.replicated = () => replicated.promise;
  let answered = false;
  const answer = commit(runner, "g", 1).then((codes) => {
    answered = true;
    return codes;
  });
  while (partition.batches.length === 0) await systemTimers.yield();
  await systemTimers.yield();
  assert.equal(answered, false);
  replicated.resolve(true);
  assert.deepEqual(await answer, ["NONE"]);
});

Deno.test("shard runner: commits get COORDINATOR_LOAD_IN_PROGRESS until the loaded log is replicated", async () => {
  const partition = new FakePartition();
  const replicated = Promise.withResolvers<boolean>();
  partition.replicated = () => replicated.promise;
  const runner = startedOn(partition);
  const loading = runner.load();
  assert.deepEqual(await commit(runner, "g", 1), ["COORDINATOR_LOAD_IN_PROGRESS"]);
  assert.equal(runner.isLoaded, false);
  replicated.resolve(true);
  await loading;
  assert.equal(runner.isLoaded, true);
});

Deno.test("shard runner: a refused append fails exactly the requests in that batch", async () => {
  const partition = new FakePartition();
  partition.refuses = (number) => number === 0;
  const runner = await loaded(partition);
  const refused = await Promise.all([commit(runner, "g", 1), commit(runner, "h", 2)]);
  assert.deepEqual(refused, [["NOT_COORDINATOR"], ["NOT_COORDINATOR"]]);
  assert.deepEqual(await commit(runner, "g", 3), ["NONE"]);
  assert.deepEqual(partition.written(), [["g/t-0=3"]]);
});

/** A log that keeps the names which its errors are about. */
function errorsOf(): { readonly names: unknown[]; readonly logger: Logger } {
  const names: unknown[] = [];
  return { names, logger: { ...silentLogger, error: (_, fields) => names.push(fields?.["of"]) } };
}

Deno.test("shard runner: an offset commit whose record cannot be encoded fails, while other groups' commits are written", async () => {
  const partition = new FakePartition();
  const { names, logger } = errorsOf();
  const runner = await loaded(partition, systemTimers, logger);
  const long = "x".repeat(40_000);
  const answers = await Promise.all([
    commit(runner, "before", 1),
    commit(runner, "g", 2),
    commit(runner, "h", 3, { topics: ["t", long] }),
    commit(runner, long, 4),
    commit(runner, "after", 5),
  ]);
  const failed = "UNKNOWN_SERVER_ERROR";
  assert.deepEqual(answers, [["NONE"], ["NONE"], [failed, failed], [failed], ["NONE"]]);
  assert.deepEqual(partition.written(), [["before/t-0=1", "g/t-0=2", "after/t-0=5"]]);
  assert.deepEqual(names, ["h", long]);
  assert.deepEqual(await commit(runner, "h", 6), ["NONE"]);
});

Deno.test("shard runner: concurrent commits of many groups are split into batches that stay within max.message.bytes", async () => {
  const partition = new FakePartition();
  partition.log.config.maxMessageBytes = 10_000;
  const runner = await loaded(partition);
  await Promise.all(
    Array.from({ length: 20 }, (_, index) => commit(runner, `g${index}`, 1, { metadata: "x".repeat(3_000) })),
  );
  assert.ok(partition.batches.every(({ length }) => length <= 10_000));
});

Deno.test("shard runner: an exception in one group's request returns UNKNOWN_SERVER_ERROR, and other groups are still served", async () => {
  const { names, logger } = errorsOf();
  const runner = await loaded(new FakePartition(), systemTimers, logger);
  const request = {
    groupId: "g",
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    memberId: "",
    groupInstanceId: null,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: new Uint8Array(0) }],
    reason: null,
  };
  const context = { apiVersion: 9, clientId: "test", clientHost: "/memory" };
  const joined = await runner.request({ type: "joinGroup", context, request });
  assert.equal((joined as { errorCode: number }).errorCode, ErrorCode.UNKNOWN_SERVER_ERROR);
  assert.deepEqual(names, ["g"]);
  assert.deepEqual(await commit(runner, "h", 1), ["NONE"]);
  runner.unload();
});

Deno.test("shard runner: with too few in-sync replicas, a commit gets COORDINATOR_NOT_AVAILABLE and is not written", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  partition.hasEnoughInSync = false;
  assert.deepEqual(await commit(runner, "g", 1), ["COORDINATOR_NOT_AVAILABLE"]);
  assert.deepEqual(partition.batches, []);
  partition.hasEnoughInSync = true;
  assert.deepEqual(await commit(runner, "g", 2), ["NONE"]);
});

Deno.test("shard runner: with too few in-sync replicas, a write waits, and succeeds if they return meanwhile", async () => {
  const partition = new FakePartition();
  const [waits, wake] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const sleep = () => {
    waits.resolve();
    return wake.promise;
  };
  const runner = await loaded(partition, { ...systemTimers, sleep });
  partition.hasEnoughInSync = false;
  const committed = commit(runner, "g", 1);
  await Promise.race([waits.promise, committed]);
  partition.hasEnoughInSync = true;
  wake.resolve();
  assert.deepEqual(await committed, ["NONE"]);
});

Deno.test("shard runner: commits pending when the shard is unloaded get NOT_COORDINATOR and are not written", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  const waiting = commit(runner, "g", 1);
  runner.unload();
  assert.deepEqual(await waiting, ["NOT_COORDINATOR"]);
  await systemTimers.yield();
  await systemTimers.yield();
  assert.deepEqual(partition.batches, []);
  // TxnOffsetCommit asks the transaction's coordinator first, and may come back to a shard that has gone (seed 510424).
  assert.deepEqual(await commit(runner, "g", 2), ["NOT_COORDINATOR"]);
});

Deno.test("shard runner: a commit gets NOT_COORDINATOR and is not written if leadership moves before its batch is appended", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  const waiting = commit(runner, "g", 1);
  partition.isLeader = false;
  assert.deepEqual(await waiting, ["NOT_COORDINATOR"]);
  assert.deepEqual(partition.batches, []);
});

Deno.test("shard runner: a large offset commit is written as one batch of its own", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  const large = { partitions: 40, metadata: "x".repeat(30_000) };
  const [first, codes, last] = await Promise.all([
    commit(runner, "before", 1),
    commit(runner, "g", 5, large),
    commit(runner, "after", 2),
  ]);
  assert.deepEqual([first, last], [["NONE"], ["NONE"]]);
  assert.deepEqual(codes, new Array(40).fill("NONE"));
  const written = partition.written();
  const expected = Array.from({ length: 40 }, (_, index) => `g/t-${index}=5`);
  assert.deepEqual(written, [["before/t-0=1"], expected, ["after/t-0=2"]]);
});

Deno.test("shard runner: a commit that arrives while a large commit is being encoded is written after the large commit", async () => {
  const partition = new FakePartition();
  const runner = await loaded(partition);
  const large = commit(runner, "g", 1, { partitions: 20_000 });
  for (let turn = 0; turn < 2; turn++) await systemTimers.yield();
  assert.deepEqual(partition.batches, [], "it takes longer than two turns");
  assert.deepEqual(await commit(runner, "g", 2), ["NONE"]);
  assert.equal((await large).every((code) => code === "NONE"), true);
  assert.equal(partition.written().flat().at(-1), "g/t-0=2");
});

Deno.test("shard runner: encoding a large offset commit yields to the event loop", async () => {
  const partition = new FakePartition();
  let turns = 0;
  const timers: Timers = {
    ...systemTimers,
    after: systemTimers.after,
    yield: () => (turns++, systemTimers.yield()),
    // A hundred records fill a slice.
    work: (things) => things * 0.04,
  };
  const runner = await loaded(partition, timers);
  const turnsOfBatches = [turns];
  partition.refuses = () => turnsOfBatches.push(turns) === 0;
  await commit(runner, "g", 1, { partitions: 20_000 });
  const between = turnsOfBatches.slice(1).map((turn, index) => turn - turnsOfBatches[index]!);
  assert.ok(between.length > 0 && between.every((count) => count > 100), `${between} turns before the batch`);
});

Deno.test("shard runner: a large commit that is refused leaves no record in the log", async () => {
  for (const refusedBatch of [0, 1]) {
    const partition = new FakePartition();
    partition.refuses = (number) => number === refusedBatch;
    const runner = await loaded(partition);
    const large = { partitions: 40, metadata: "x".repeat(30_000) };
    const [codes, after] = await Promise.all([commit(runner, "g", 5, large), commit(runner, "after", 2)]);
    const isRefused = refusedBatch === 0;
    assert.deepEqual(
      new Set(codes),
      new Set([isRefused ? errorInfo(ErrorCode.NOT_COORDINATOR).name : "NONE"]),
    );
    assert.equal(partition.written().flat().filter((one) => one.startsWith("g/")).length, isRefused ? 0 : 40);
    const isWritten = partition.written().flat().includes("after/t-0=2");
    assert.equal(after[0] === "NONE", isWritten, "an answer tells what the log holds");
  }
});
