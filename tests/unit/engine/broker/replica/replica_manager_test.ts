/** Logs that cannot be opened, or not yet. */

import assert from "node:assert/strict";
import { MetadataCache } from "../../../../../src/engine/broker/metadata/metadata_cache.ts";
import { Plugins } from "../../../../../src/engine/broker/plugins.ts";
import {
  type ReplicaEvents,
  ReplicaManager,
} from "../../../../../src/engine/broker/replica/replica_manager.ts";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { nodeId, type Uuid } from "../../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import type { MetadataChange } from "../../../../../src/common/metadata/change.ts";
import {
  type BrokerImage,
  emptyImage,
  type PartitionImage,
  type TopicImage,
} from "../../../../../src/common/metadata/image.ts";
import { DiskError, type DiskErrorCode } from "../../../../../src/common/platform/disk.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  manualPlatform,
  ManualTime,
  openTinyLog,
  RestlessTime,
  tinyConfig,
} from "../../../../harness/log_world.ts";
import { stateOf } from "../../../../harness/replica.ts";

const id = "topic" as Uuid;

/** Nobody hears of what happens. */
const noEvents: ReplicaEvents = {
  onAlterPartitionNeeded() {},
  onRole() {},
  onLateRole() {},
  onOpenedLate() {},
  onGone() {},
  onCorruptionFound() {},
  onExpired() {},
  onMoved() {},
};

interface ToOpen {
  /** The errors with which the log fails, one at a time, before it opens. */
  readonly errors?: DiskErrorCode[];
  readonly state?: PartitionImage;
  readonly brokers?: readonly Partial<BrokerImage>[];
  readonly events?: Partial<ReplicaEvents>;
}

/** The steps that open a topic. */
async function topicToOpen(
  { errors = [], state = stateOf({ replicas: [1] }), brokers = [], events }: ToOpen = {},
) {
  const time = new ManualTime();
  const { log } = await openTinyLog(new CrashDisk());
  const topic: TopicImage = { id, name: "t", partitions: [state] };
  const metadata = new MetadataCache("c", time);
  const { topics: { byId, byName }, ...image } = emptyImage("c");
  metadata.publish({
    ...image,
    brokers: new Map(brokers.map((one) => [one.id!, one as BrokerImage])),
    topics: { byId: byId.with(id, topic), byName: byName.with("t", topic) },
  });
  const getOrCreate = () => {
    const code = errors.shift();
    if (code !== undefined) throw new DiskError(code, "t-0", code);
    return log;
  };
  const unchecked = { has: () => false, want: () => false };
  const replicas = new ReplicaManager({
    plugins: new Plugins(),
    compactedElsewhere: () => Promise.resolve(Infinity),
    onAwaiting: () => {},
    nodeId: nodeId(1),
    config: BrokerConfig.of({}),
    logger: silentLogger,
    metadata,
    logs: {
      get: () => undefined,
      awaitedDirectory: () => undefined,
      isNameTaken: () => false,
      getOrCreate,
      unchecked,
    } as unknown as LogManager,
    clock: time.clock,
    timers: time,
    hasFailed: () => false,
    keptTopics: () => ({ isKept: () => false, askBack: () => undefined }),
    untilUnneeded: () => Promise.resolve(),
    events: { ...noEvents, ...events },
  });
  const made = { id, name: "t", before: null, after: topic, partitions: [0] };
  const change = {
    topics: new Map([[id, made]]),
    configs: [],
    brokers: new Set(),
  } as unknown as MetadataChange;
  return { time, replicas, steps: replicas.apply(metadata.image, change) };
}

async function topicThatFails(...errors: DiskErrorCode[]) {
  const { time, replicas, steps } = await topicToOpen({ errors });
  for (const _ of steps);
  return { time, replicas };
}

Deno.test("a replica manager that is closed while it opens a topic's logs opens no further logs", async () => {
  const { replicas, steps } = await topicToOpen();
  steps.next();
  replicas.close();
  steps.next();
  assert.equal(replicas.find("t", 0), undefined);
});

Deno.test("a log that failed to open for lack of file descriptors or disk space is retried periodically until it opens", async () => {
  const { time, replicas } = await topicThatFails("too-many-files", "no-space");
  assert.equal(replicas.leaderOf("t", 0), ErrorCode.KAFKA_STORAGE_ERROR);
  time.advance(5_000);
  assert.equal(replicas.leaderOf("t", 0), ErrorCode.KAFKA_STORAGE_ERROR);
  time.advance(5_000);
  assert.equal(replicas.leaderOf("t", 0), replicas.find("t", 0));
  assert.notEqual(replicas.find("t", 0), undefined);
});

Deno.test("a log that failed to open with an I/O error is not retried, and keeps returning KAFKA_STORAGE_ERROR", async () => {
  const { time, replicas } = await topicThatFails("io");
  time.advance(60_000);
  assert.equal(replicas.leaderOf("t", 0), ErrorCode.KAFKA_STORAGE_ERROR);
});

Deno.test("a follower is proposed for the ISR only once the metadata contains the follower's log directory assignment", async () => {
  const [known, unknown] = ["known" as Uuid, "unknown" as Uuid];
  const fetch = { replicaId: nodeId(2), brokerEpoch: 7, fetchOffset: 0, logStartOffset: 0 };
  for (const directory of [unknown, known]) {
    let wishes = 0;
    const { replicas, steps } = await topicToOpen({
      state: { ...stateOf({ replicas: [1, 2], isr: [1] }), directories: [known, directory] },
      brokers: [{ id: nodeId(2), epoch: 7, fenced: false, logDirs: [known], fullLogDirs: [] }],
      events: { onAlterPartitionNeeded: () => wishes++ },
    });
    for (const _ of steps);
    replicas.find("t", 0)!.onFollowerFetch(fetch);
    assert.equal(wishes, directory === known ? 1 : 0);
  }
});

/** A broker that has lost its power: the log of partition 0 of "t" is there, and still to be checked. */
async function uncheckedTopic() {
  const disk = new CrashDisk();
  const options = { directories: ["/data"], configOf: () => tinyConfig };
  const before = await LogManager.open({ ...options, platform: manualPlatform(disk, new RestlessTime()) });
  before.getOrCreate("t", 0, { topicId: id, config: tinyConfig });
  await turns();
  const left = disk.afterKill();
  const held = Promise.withResolvers<void>();
  const time = new RestlessTime();
  const isUrgent = () => false;
  const logs = await LogManager.open({
    ...options,
    platform: manualPlatform(left, time),
    checkLater: { isUrgent },
  });
  left.pause = () => held.promise;
  const metadata = new MetadataCache("c", time);
  const late: string[] = [];
  const unneeded = Promise.withResolvers<void>();
  const replicas = new ReplicaManager({
    plugins: new Plugins(),
    compactedElsewhere: () => Promise.resolve(Infinity),
    onAwaiting: () => {},
    nodeId: nodeId(1),
    config: BrokerConfig.of({}),
    logger: silentLogger,
    metadata,
    logs,
    clock: time.clock,
    timers: time,
    hasFailed: () => false,
    keptTopics: () => ({ isKept: () => false, askBack: () => undefined }),
    untilUnneeded: () => unneeded.promise,
    events: { ...noEvents, onOpenedLate: ({ topicId }) => late.push(topicId) },
  });
  /** Brings a topic into force in place of another one. */
  const publish = (before: TopicImage | null, after: TopicImage | null) => {
    const image = emptyImage("c");
    const topics = new Map(
      [before, after].filter((one) => one !== null).map((one) => [one.id, {
        id: one.id,
        name: one.name,
        partitions: [0],
        before: one === before ? one : null,
        after: one === after ? one : null,
      }]),
    );
    const named = after === null ? image.topics : {
      byId: image.topics.byId.with(after.id, after),
      byName: image.topics.byName.with(after.name, after),
    };
    metadata.publish({ ...image, topics: named });
    for (
      const _ of replicas.apply(
        metadata.image,
        { topics, configs: [], brokers: new Set() } as unknown as MetadataChange,
      )
    );
  };
  const checked = async () => {
    held.resolve();
    await turns();
  };
  return { replicas, logs, late, publish, checked, unneeded, disk: left };
}

async function turns(): Promise<void> {
  for (let turn = 0; turn < 1000; turn++) await Promise.resolve();
}

function topicOf(topicId: string, replicas = [1]): TopicImage {
  return { id: topicId as Uuid, name: "t", partitions: [stateOf({ replicas })] };
}

Deno.test("a partition returns NOT_LEADER_OR_FOLLOWER while its log is recovering, and is served once the log is open", async () => {
  const { replicas, late, publish, checked } = await uncheckedTopic();
  publish(null, topicOf(id));
  assert.equal(replicas.leaderOf("t", 0), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(replicas.isAwaited("t", 0), true);
  await checked();
  assert.deepEqual(late, [id]);
  assert.equal(replicas.leaderOf("t", 0), replicas.find("t", 0));
  assert.equal(replicas.isAwaited("t", 0), false);
});

Deno.test("a topic recreated while the log of its deleted predecessor is still recovering starts with a new log", async () => {
  const { replicas, late, publish, checked, logs } = await uncheckedTopic();
  publish(null, topicOf(id));
  publish(topicOf(id), topicOf("next"));
  await checked();
  assert.deepEqual(late, ["next"]);
  assert.equal(replicas.find("t", 0)!.log.topicId, "next");
  assert.equal(logs.count, 1);
});

Deno.test("a log that is still recovering is renamed to -stray only if the metadata does not contain its partition", async () => {
  for (const isKnown of [true, false]) {
    const { replicas, publish, checked, logs, disk } = await uncheckedTopic();
    if (isKnown) publish(null, topicOf(id));
    replicas.setStraysAside();
    await checked();
    assert.equal(logs.count, isKnown ? 1 : 0);
    assert.equal(disk.list("/data").some(({ name }) => name.endsWith("-stray")), !isKnown);
  }
});

Deno.test("a replica reassigned away during log recovery keeps its log until the new replicas no longer need it, then deletes it", async () => {
  const { replicas, publish, checked, unneeded, logs, disk } = await uncheckedTopic();
  publish(null, topicOf(id));
  publish(topicOf(id), { ...topicOf(id), partitions: [stateOf({ replicas: [2], leader: 2 })] });
  await checked();
  assert.notEqual(replicas.findLeaving(id, 0), undefined);
  unneeded.resolve();
  await turns();
  assert.deepEqual([logs.count, disk.exists("/data/t-0")], [0, false]);
});
