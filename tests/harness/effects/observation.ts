/**
 * Observes a cluster without the code of its plans: from the metadata and the replicas of its nodes, from their disks,
 * and with the requests of an ordinary client.
 */

import assert from "node:assert/strict";
import { describeLogDirs } from "../../../src/client/admin/cluster.ts";
import { listDeletedTopics } from "../../../src/client/admin/deleted_topics.ts";
import { askAboutJobs } from "../../../src/client/admin/jobs.ts";
import { listTransactions } from "../../../src/client/admin/transactions.ts";
import { GroupAdmin, listGroups } from "../../../src/client/group/group_admin.ts";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { type MetadataImage, parseConfigResourceKey } from "../../../src/common/metadata/image.ts";
import { hasAutomaticMinIsr, MIN_ISR } from "../../../src/common/metadata/replication_marks.ts";
import { listFaults } from "../../../src/tools/admin/test_controls/faults.ts";
import { offsetsIn } from "../batches.ts";
import { segmentsIn } from "../corruption.ts";
import { eventually } from "../eventually.ts";
import { readData } from "../requests.ts";
import { DOWN, type World } from "./world.ts";

/** One thing that an operation can change. */
export interface Resource {
  readonly value: string;
  /** The changes that may affect it, besides one with its own kind and name: `[ACTION] KIND [NAME]`. */
  readonly owners: readonly string[];
}

export interface PartitionState {
  /** The offsets of its records. */
  readonly records: readonly number[];
  readonly startOffset: number;
  /** Whether each offset has a record, so that a count of offsets is a count of records. */
  readonly isDense: boolean;
  /** The replicas that it has once its reassignment has finished. */
  readonly target: readonly number[];
  readonly adding: readonly number[];
  readonly replicas: readonly number[];
  readonly leader: number;
}

export interface Job {
  readonly offset: number;
  readonly state: string;
  readonly deliveries: number;
}

/** What a group has yet to do in a partition. Only a queue has `jobs`, which are the unfinished ones. */
export interface Progress {
  readonly offset: number;
  readonly jobs?: readonly Job[];
}

export class Observation {
  /** By `KIND NAME`, as a change would name them. */
  readonly resources = new Map<string, Resource>();
  readonly partitions = new Map<string, PartitionState>();
  /** The progress of each group, by partition. */
  readonly groups = new Map<string, Map<string, Progress>>();
  readonly cordoned = new Set<string>();
  readonly paused = new Map<string, boolean>();
  /** The number of offsets whose records are corrupt, and whose loss nobody has accepted. */
  corruptOffsets = 0;
  /** The size of the segment files of existing topics, and of deleted ones. */
  readonly bytes = { live: 0, kept: 0 };

  note(name: string, value: unknown, ...owners: string[]): void {
    this.resources.set(name, { value: JSON.stringify(value), owners });
  }
}

const isInternal = (topic: string) => topic.startsWith("__");
const ofTopic = (topic: string) => [`create topic ${topic}`, `delete topic ${topic}`];

/** Waits until the cluster has finished what it can finish, and then observes it. */
export async function observe(world: World): Promise<Observation> {
  let seen!: Observation;
  await eventually(async () => {
    const image = world.node(1).image();
    assertSettled(world, image);
    seen = new Observation();
    noteMetadata(seen, image);
    // The end of a transaction and the death of a job both write to partitions, so those come last.
    await noteServices(seen, world);
    await noteGroups(seen, world);
    if (world.isTestBroker) await noteCorruption(seen, world);
    await notePartitions(seen, world, image);
    noteDisks(seen, world);
    assert.equal(world.node(1).image().offset, image.offset, "the metadata has changed meanwhile");
  });
  return seen;
}

function assertSettled(world: World, image: MetadataImage): void {
  for (const [id, node] of world.nodes) {
    assert.equal(node.image().offset, image.offset, `node ${id} lacks metadata`);
    const broker = [...image.brokers.values()].find((one) => one.id === id);
    const isCordoned = image.configs.get(`${ConfigResourceType.BROKER}:${id}`)?.has("cordoned.log.dirs") ??
      false;
    assert.equal(broker!.cordonedLogDirs.length > 0, isCordoned, `the cordon of ${id} is not registered`);
  }
  for (const { name: topic, partitions } of image.topics.byName.values()) {
    for (
      const [partition, { replicas, isr, leader, addingReplicas, removingReplicas }] of partitions.entries()
    ) {
      const name = `${topic}-${partition}`;
      assert.ok(
        replicas.includes(DOWN) || addingReplicas.length + removingReplicas.length === 0,
        `${name} moves`,
      );
      if (leader < 0) continue;
      const { startOffset, localEndOffset } = world.leaderOf({ topic, partition })!.replica;
      for (const id of replicas.filter((one) => world.nodes.has(one))) {
        const own = world.node(id).replicas().find((one) => one.topic === topic && one.index === partition);
        assert.ok(isr.includes(id), `${name} is out of sync on ${id}`);
        assert.deepEqual([own?.startOffset, own?.localEndOffset], [startOffset, localEndOffset], name);
      }
    }
  }
}

/** The changes that a cluster stores as a config of `resource`. */
function otherOwnersOf(config: string, resource: string): string[] {
  if (config.includes("throttle")) return ["throttle"];
  if (/^(mirror|client)\//.test(config)) return [`mirror ${config.split("/")[1]}`];
  if (config.startsWith("undeleted/")) return ["create topic"];
  if (config.startsWith("replication.automatic")) return ["topic"];
  return config === "cluster.removed" ? [`node ${resource}`] : [];
}

/**
 * The partitions whose replicas decide a config. The controller sets a topic's automatic `min.insync.replicas`, and the
 * mark that says so, shortly after a reassignment has changed their number.
 */
function decidingPartitions(image: MetadataImage, config: string, resource: string): string[] {
  const topic = [...image.topics.byName.values()].find(({ id, name }) =>
    config === `replication.automatic.min.isr/${id}` ||
    config === MIN_ISR && resource === name && hasAutomaticMinIsr(image, name)
  );
  return topic?.partitions.map((_, index) => `partition ${topic.name}-${index}`) ?? [];
}

function noteMetadata(seen: Observation, image: MetadataImage): void {
  for (const [key, configs] of image.configs.entries()) {
    const { type, name } = parseConfigResourceKey(key);
    const owner = type === ConfigResourceType.TOPIC
      ? `topic ${name}`
      : type === ConfigResourceType.GROUP
      ? `group ${name}`
      : type === ConfigResourceType.CLIENT_METRICS
      ? `subscription ${name}`
      : name === ""
      ? "config all brokers"
      : `broker ${name}`;
    for (const [config, value] of configs) {
      const others = [...otherOwnersOf(config, name), ...decidingPartitions(image, config, name)];
      seen.note(`setting ${config} of ${owner}`, value, owner, ...others);
      if (config === "cordoned.log.dirs") seen.cordoned.add(name);
      if (config.startsWith("mirror/")) seen.note(config.replace("/", " "), "exists");
    }
  }
  for (const [name, level] of image.features) seen.note(`feature ${name}`, level);
  for (const id of image.brokers.keys()) seen.note(`node ${id}`, "registered");
  for (const [id, acl] of image.acls.entries()) seen.note(`rule ${id}`, acl, "acl");
  for (const [key, quota] of image.clientQuotas.entries()) seen.note(`limits ${key}`, quota, "quota");
  for (const [key, one] of image.scramCredentials.entries()) {
    seen.note(`credential ${key}`, one, `user ${one.name}`);
  }
  for (const [id, { owner }] of image.delegationTokens.entries()) {
    seen.note(`secret ${id}`, owner, `token ${owner}`);
  }
}

async function notePartitions(seen: Observation, world: World, image: MetadataImage): Promise<void> {
  for (const { name: topic, id, partitions } of image.topics.byName.values()) {
    if (!isInternal(topic)) seen.note(`topic ${topic}`, [id, partitions.length]);
    await Promise.all(partitions.map(async (state, partition) => {
      const { replicas, leader, directories, addingReplicas: adding, removingReplicas } = state;
      const name = `${topic}-${partition}`;
      const places = [`topic ${topic}`, ...replicas.map((one) => `delete node ${one}`)];
      seen.note(`partition ${name}`, { replicas, leader, directories }, ...places);
      const { wire, replica } = world.leaderOf({ topic, partition }) ?? {};
      const { startOffset = 0, highWatermark = 0, lastStableOffset = 0 } = replica ?? {};
      const read = !isInternal(topic) && startOffset < highWatermark
        ? await readData(wire!, { topic, partition }, startOffset)
        : [];
      const records = read.map(({ offset }) => offset);
      const target = replicas.filter((one) => !removingReplicas.includes(one));
      const isDense = records.length === highWatermark - startOffset;
      seen.partitions.set(name, { records, startOffset, isDense, target, adding, replicas, leader });
      if (leader < 0) seen.note(`content of ${name}`, "unreadable", `partition ${name}`, `topic ${topic}`);
      if (records.length > 0) {
        seen.note(
          `content of ${name}`,
          records,
          `records ${name}`,
          `records ${topic}`,
          `topic ${topic}`,
          `records from dlq.${name}`,
        );
      }
      if (!isInternal(topic) && lastStableOffset < highWatermark) {
        seen.note(
          `open transaction in ${name}`,
          true,
          "transaction",
          `partition ${name}`,
          `records ${topic}`,
          ...ofTopic(topic),
        );
      }
    }));
  }
}

async function noteGroups(seen: Observation, { cluster }: World): Promise<void> {
  const listed = new Set((await listGroups(cluster)).map(({ groupId }) => groupId));
  await Promise.all([...listed].map(async (group) => {
    const admin = new GroupAdmin(cluster, group);
    const { protocolType, members } = await admin.describe();
    const queue = group.replace(/\.redrive$/, "");
    const owners = queue === group
      ? [`delete group ${group}`]
      : [`redrive position ${queue}`, "create records"];
    // A consumer group ends with its last offset.
    seen.note(`group ${group}`, "exists", `offset ${group}`, "delete topic", ...owners);
    for (const { memberId } of members) seen.note(`member ${group} ${memberId}`, "joined", ...owners);
    const progress = seen.groups.set(group, new Map()).get(group)!;
    for (const { topic, partition, offset, metadata } of await admin.committed(protocolType)) {
      const name = `${topic}-${partition}`;
      const ofOffset = [...owners, `offset ${group} ${name}`, `offset ${group} ${topic}`, ...ofTopic(topic)];
      if (protocolType !== "share") {
        seen.note(`offset ${group} ${name}`, [offset, metadata], ...ofOffset);
        progress.set(name, { offset: Number(offset) });
        continue;
      }
      // The start offset of a queue follows from its jobs.
      seen.note(`offset ${group} ${name}`, "stored", ...ofOffset);
      const question = { groupId: group, action: "list", offset: 0, states: [], maxJobs: 100 };
      const jobs = (await askAboutJobs(cluster, { topic, partition }, question)).jobs
        .map(({ offset, state, deliveryCount: deliveries }) => ({ offset, state, deliveries }));
      progress.set(name, { offset: Number(offset), jobs });
      for (const { offset, state, deliveries } of jobs) {
        assert.notEqual(state, "failed", "a dead-letter record is being written");
        const ofRecord = [`records ${name}`, `records ${topic}`, `records from dlq.${name}`];
        seen.note(
          `job ${name}@${offset} of ${group}`,
          [state, deliveries],
          `job ${name}@${offset}`,
          ...ofOffset,
          ...ofRecord,
        );
      }
    }
  }));
}

async function noteServices(seen: Observation, world: World): Promise<void> {
  const { cluster } = world;
  const [transactions, deleted, applications, faults] = await Promise.all([
    listTransactions(cluster),
    listDeletedTopics(cluster),
    world.applications.read(),
    world.isTestBroker ? listFaults.run(cluster, {}) : [],
  ]);
  for (const { transactionalId, state } of transactions) {
    assert.doesNotMatch(state, /^Prepare/);
    seen.note(
      `transaction ${transactionalId}`,
      state,
      ...transactionalId.endsWith(".redrive") ? ["create records", "redrive position"] : [],
    );
  }
  for (const { name, topicId } of deleted) {
    seen.note(`kept ${name}`, topicId, `records ${name}`, `delete topic ${name}`, "create topic");
  }
  for (const { name, isPaused } of applications.all) {
    seen.note(`program ${name}`, isPaused);
    seen.paused.set(name, isPaused);
  }
  for (const [id, { logger }] of world.nodes) {
    seen.note(`log level of ${id}`, logger.threshold, `broker ${id}`);
  }
  for (const { id } of faults) seen.note(`fault ${id}`, "active", "create fault");
  for (const { id } of world.node(1).voters()) seen.note(`voter ${id}`, "votes");
}

async function noteCorruption(seen: Observation, { cluster }: World): Promise<void> {
  const directories = await describeLogDirs(cluster, null, { storage: true });
  for (const { topic, partition, storage } of directories.flatMap(({ replicas }) => replicas)) {
    for (const { startOffset, endOffset, isLost } of storage?.damage ?? []) {
      assert.ok(isLost, "a repair is under way");
      const name = `${topic}-${partition}`;
      seen.note(`corruption of ${name}@${startOffset}`, endOffset, `records ${name}`);
      seen.corruptOffsets += endOffset - startOffset;
    }
  }
}

function noteDisks(seen: Observation, world: World): void {
  for (const root of [...world.nodes.values()].flatMap(({ directories }) => directories)) {
    for (const { name, isDirectory } of Deno.readDirSync(root)) {
      if (!isDirectory || isInternal(name)) continue;
      assert.ok(!name.endsWith("-future"), `${name} moves between disks`);
      const segments = segmentsIn(`${root}/${name}`).map((path) => Deno.readFileSync(path));
      const isKept = name.endsWith("-delete");
      assert.ok(
        !isKept || seen.resources.has(`kept ${name.replace(/-\d+\..*/, "")}`),
        `${name} is yet to be removed`,
      );
      for (const { length } of segments) seen.bytes[isKept ? "kept" : "live"] += length;
      if (isKept || world.isTestBroker) continue;
      const start = seen.partitions.get(name)!.startOffset;
      const isStale = (bytes: Uint8Array) => offsetsIn(bytes).some(([, last]) => last < start);
      assert.ok(!segments.some(isStale), `${name} still has trimmed batches on its disk`);
    }
  }
}
