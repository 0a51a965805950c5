/** The client of a power cut run. It remembers what it was told, and checks it when the cluster is back. */

import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { partitionForName } from "../../../src/common/core/bytes/java_hash.ts";
import { hexOfUuid, ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import { OFFSETS_TOPIC } from "../../../src/common/core/topic_names.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { offsetCommit } from "../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { batches } from "../../../src/common/records/batch.ts";
import { DELETED_TOPIC_PREFIX, LOG_SUFFIX } from "../../../src/engine/log/files/file_names.ts";
import { batch, valuesIn } from "../../harness/batches.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { Directory } from "../disk/directory.ts";
import type { Findings } from "../findings.ts";

const GROUP = "readers";
const RETRY_MS = 100;

/** One topic of a name, with one partition, and what the cluster has promised about it. */
export interface PromisedTopic {
  readonly name: string;
  readonly id: string;
  /** The records that were acknowledged with `acks=all` or read, by their offset. */
  readonly records: Map<number, string>;
  /** The offsets below which a deletion was acknowledged, and below which one was requested. */
  deletedBelow: number;
  mayBeDeletedBelow: number;
  existence: "present" | "deleting" | "deleted";
}

/** Thrown by the requests of a client that has given up, because the power has failed. */
export class Interrupted extends Error {}

export class PowerClient {
  /** While set, a request that fails is not repeated. */
  isInterrupted = false;
  readonly #cluster: SimCluster;
  readonly #platform: Platform;
  readonly #findings: Findings;
  readonly #topics: PromisedTopic[] = [];
  #sent = 0;
  #committed: { readonly topic: PromisedTopic; readonly offset: number } | null = null;

  constructor(cluster: SimCluster, platform: Platform, findings: Findings) {
    this.#cluster = cluster;
    this.#platform = platform;
    this.#findings = findings;
  }

  sleep(ms: number): Promise<void> {
    return this.#platform.timers.sleep(ms);
  }

  /** Repeats `attempt` on a new connection to the node that `nodeId` names, until it has a result. */
  async #ask<T>(nodeId: () => number, attempt: (to: ClientConnection) => Promise<T | undefined>): Promise<T> {
    for (; !this.isInterrupted; await this.sleep(RETRY_MS)) {
      const address = this.#cluster.node(nodeId())?.address;
      if (address === undefined) continue;
      const options = { ...this.#platform, clientId: "power", softwareVersion: "1", requestTimeoutMs: 3000 };
      const connection = await ClientConnection.open(address, options).catch(() => undefined);
      const result = connection && await attempt(connection).catch(() => undefined);
      connection?.close();
      if (result !== undefined) return result;
    }
    throw new Interrupted();
  }

  #leaderOf({ id }: PromisedTopic): () => number {
    return () => this.#cluster.partition(id, 0)?.leader ?? -1;
  }

  readonly #controller = (): number => this.#cluster.activeController?.plan.id ?? -1;

  readonly #coordinator = (): number => {
    const partitions = this.#cluster.newestImage?.topics.byName.get(OFFSETS_TOPIC)?.partitions;
    return partitions?.[partitionForName(GROUP, partitions.length)]?.leader ?? this.#controller();
  };

  async create(
    name: string,
    brokerIds: number[],
    configs: Record<string, string> = {},
  ): Promise<PromisedTopic> {
    const topic = {
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds }],
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    };
    const id = await this.#ask(this.#controller, async (to) => {
      const [result] = (await to.send(createTopics, { topics: [topic] })).topics;
      return result!.errorCode === 0 ? result!.topicId : undefined;
    });
    const created: PromisedTopic = {
      name,
      id,
      records: new Map(),
      deletedBelow: 0,
      mayBeDeletedBelow: 0,
      existence: "present",
    };
    this.#topics.push(created);
    return created;
  }

  async delete(topic: PromisedTopic): Promise<void> {
    topic.existence = "deleting";
    const request = { topics: [{ name: topic.name, topicId: ZERO_UUID }], topicNames: [], timeoutMs: 3000 };
    await this.#ask(
      this.#controller,
      async (to) => (await to.send(deleteTopics, request)).responses[0]!.errorCode === 0 || undefined,
    );
    topic.existence = "deleted";
  }

  /** Each value begins with the id of its topic. Returns the record's offset. */
  produce(topic: PromisedTopic, { acks = -1, paddingBytes = 0 } = {}): Promise<number> {
    return this.#ask(this.#leaderOf(topic), async (to) => {
      const value = `${topic.id} ${this.#sent++} ${"x".repeat(paddingBytes)}`;
      const records = batch([{ value, timestamp: this.#platform.clock.wallMs() }]);
      const topicData = [{ name: topic.name, topicId: topic.id, partitionData: [{ index: 0, records }] }];
      const { responses } = await to.send(produce, { acks, timeoutMs: 2000, topicData });
      const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!;
      if (errorCode !== 0) return undefined;
      if (acks === -1) topic.records.set(baseOffset, value);
      return baseOffset;
    });
  }

  async trim(topic: PromisedTopic, offset: number): Promise<void> {
    topic.mayBeDeletedBelow = offset;
    const topics = [{ name: topic.name, partitions: [{ partitionIndex: 0, offset }] }];
    await this.#ask(this.#leaderOf(topic), async (to) => {
      const response = await to.send(deleteRecords, { topics, timeoutMs: 2000 });
      return response.topics[0]!.partitions[0]!.errorCode === 0 || undefined;
    });
    topic.deletedBelow = offset;
  }

  async commit(topic: PromisedTopic): Promise<void> {
    const offset = (this.#committed?.offset ?? 0) + 1;
    const partitions = [{ partitionIndex: 0, committedOffset: offset, committedMetadata: "" }];
    const topics = [{ name: topic.name, topicId: topic.id, partitions }];
    await this.#ask(this.#coordinator, async (to) => {
      await to.send(findCoordinator, { key: GROUP, coordinatorKeys: [GROUP] });
      const response = await to.send(offsetCommit, { groupId: GROUP, memberId: "", topics });
      return response.topics[0]!.partitions[0]!.errorCode === 0 || undefined;
    });
    this.#committed = { topic, offset };
  }

  /** Waits for the record at `offset`. Whatever a consumer has seen must survive. */
  async consume(topic: PromisedTopic, offset: number): Promise<void> {
    for (const [at, value] of (await this.#fetch(topic, offset, 1000)).records) topic.records.set(at, value);
  }

  #fetch(topic: PromisedTopic, fetchOffset: number, maxWaitMs: number) {
    const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }];
    const request = {
      maxWaitMs,
      minBytes: 1,
      topics: [{ topic: topic.name, topicId: topic.id, partitions }],
    };
    return this.#ask(this.#leaderOf(topic), async (to) => {
      const result = (await to.send(fetch, request)).responses[0]!.partitions[0]!;
      if (result.errorCode !== 0) return undefined;
      const bytes = result.records ?? new Uint8Array(0);
      const values = valuesIn(bytes);
      const records = new Map(batches(bytes).map(({ baseOffset }, index) => [baseOffset, values[index]!]));
      return { records, logStartOffset: result.logStartOffset };
    });
  }

  /** Reports each promise that the cluster has not kept. */
  async check(): Promise<void> {
    for (const topic of this.#topics) {
      const exists = this.#cluster.partition(topic.id, 0) !== undefined;
      const isRight = topic.existence === "deleting" || exists === (topic.existence === "present");
      this.#findings.require(isRight, "a topic exists until it is deleted", () => topic.name);
      if (exists) await this.#checkRecords(topic);
    }
    // The creation of a topic may have been cut off before its response.
    for (const { name, id } of this.#cluster.newestImage!.topics.byName.values()) {
      if (name === OFFSETS_TOPIC || this.#topics.some((known) => known.id === id)) continue;
      await this.#checkRecords({ ...this.#topics[0]!, name, id, records: new Map(), ...NOTHING_DELETED });
    }
    await this.#checkCommit();
  }

  /** Checks the data directory that had the only replica of each deleted topic. */
  checkDeleted(data: Directory): void {
    const files = [...data.files("")].map(([path, file]) => ({ path, bytes: file.view() }));
    const valuesBelow = (suffix: string) =>
      files.filter(({ path }) => path.includes(`${suffix}/`) && path.endsWith(LOG_SUFFIX))
        .map(({ bytes }) => new TextDecoder().decode(bytes)).join();
    for (const { name, id, records } of this.#topics) {
      const hex = hexOfUuid(id);
      const [strays, kept] = [valuesBelow("-stray"), valuesBelow(`${hex}-delete`)];
      const values = [...records.values()];
      const isKept = data.get(DELETED_TOPIC_PREFIX + hex) !== undefined;
      const require = (holds: boolean, rule: string) => this.#findings.require(holds, rule, () => name);
      require(!values.some((value) => strays.includes(value)), "a deleted topic leaves no stray records");
      require(!isKept || values.every((value) => kept.includes(value)), "a kept topic has all its records");
    }
  }

  async #checkRecords(topic: PromisedTopic): Promise<void> {
    const { name, deletedBelow, mayBeDeletedBelow } = topic;
    const found = new Map<number, string>();
    for (let offset = mayBeDeletedBelow;;) {
      const { records, logStartOffset } = await this.#fetch(topic, offset, 0);
      this.#findings.require(logStartOffset >= deletedBelow, "deleted records stay deleted", () => name);
      if (records.size === 0) break;
      for (const [at, value] of records) found.set(at, value);
      offset = Math.max(...records.keys()) + 1;
    }
    for (const [offset, value] of topic.records) {
      this.#findings.require(
        offset < mayBeDeletedBelow || found.get(offset) === value,
        "a record that was acknowledged or read survives a power cut",
        () => `${name} at ${offset}`,
      );
    }
    const isOwn = found.values().every((value) => value.startsWith(topic.id));
    this.#findings.require(isOwn, "a new topic has no records of a deleted one", () => name);
  }

  async #checkCommit(): Promise<void> {
    if (this.#committed === null) return;
    const { topic, offset } = this.#committed;
    const topics = [{ name: topic.name, topicId: topic.id, partitionIndexes: [0] }];
    const found = await this.#ask(this.#coordinator, async (to) => {
      const [group] = (await to.send(offsetFetch, { groups: [{ groupId: GROUP, topics }] })).groups;
      return group!.errorCode === 0 ? Number(group!.topics[0]!.partitions[0]!.committedOffset) : undefined;
    });
    const detail = () => `${found}, expected ${offset}`;
    this.#findings.require(found >= offset, "a committed offset survives a power cut", detail);
  }
}

const NOTHING_DELETED = { deletedBelow: 0, mayBeDeletedBelow: 0 };
