/** Topics with remote storage in a cluster of one process: what is where, whoever leads. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { createPartitions } from "../../src/common/protocol/messages/37_create_partitions.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { listOffsets } from "../../src/common/protocol/messages/02_list_offsets.ts";
import { deleteRecords } from "../../src/common/protocol/messages/21_delete_records.ts";
import { electLeaders } from "../../src/common/protocol/messages/43_elect_leaders.ts";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { eventually, until } from "./eventually.ts";
import type { NodeCluster } from "./node.ts";
import { check, freshTopic, offsetOf } from "./requests.ts";
import { fill, readTiered, storedFiles } from "./tiered.ts";
import { WireClient } from "./wire.ts";

/** Where a partition's records are. */
export interface Whereabouts {
  /** The base offsets of the segments in the store. */
  readonly stored: readonly number[];
  /** Where the partition begins, on the disk of its leader and altogether. */
  readonly local: number;
  readonly start: number;
}

/** Creates tiered topics on a running cluster, and keeps a connection to each node. */
export class TieredTopics implements Disposable {
  readonly folder: string;
  readonly #cluster: NodeCluster;
  readonly #clients = new Map<number, WireClient>();

  /** The nodes share `folder`. */
  constructor(cluster: NodeCluster, folder: string) {
    this.folder = folder;
    this.#cluster = cluster;
  }

  async client(id: number): Promise<WireClient> {
    const known = this.#clients.get(id);
    if (known !== undefined) return known;
    const client = await WireClient.connect(this.#cluster.nodes[id - 1]!.address);
    this.#clients.set(id, client);
    return client;
  }

  /** The leader that all nodes know; null while they do not agree. */
  leaderOf(topic: string, partition: number): number | null {
    const leaders = new Set(
      this.#cluster.nodes.map((node) => node.image().topics.byName.get(topic)?.partitions[partition]?.leader),
    );
    const [leader] = leaders;
    return leaders.size === 1 && leader !== undefined && leader >= 0 ? leader : null;
  }

  /** Creates a topic with the replicas of each partition; a batch of {@link fill} fills a segment. */
  async create(
    replicas: readonly (readonly number[])[],
    configs: Readonly<Record<string, string>> = {},
  ): Promise<TieredTopic> {
    const name = freshTopic("tiered");
    const { topics } = await (await this.client(1)).send(createTopics, 7, {
      topics: [{
        name,
        numPartitions: -1,
        replicationFactor: -1,
        assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
        configs: Object.entries({
          "remote.storage.enable": "true",
          "internal.segment.bytes": "1000",
          "local.retention.bytes": "1",
          ...configs,
        }).map(([name, value]) => ({ name, value })),
      }],
      timeoutMs: 10_000,
      validateOnly: false,
    });
    check("create a topic", topics[0]!.errorCode, topics[0]!.errorMessage);
    return new TieredTopic(this, name);
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.values()) client[Symbol.dispose]();
  }
}

/** A topic of the cluster. All methods mean partition 0 unless told otherwise, and ask its leader. */
class TieredTopic {
  readonly topic: string;
  readonly #cluster: TieredTopics;
  readonly #written = new Map<number, number>();

  constructor(cluster: TieredTopics, topic: string) {
    this.#cluster = cluster;
    this.topic = topic;
  }

  async leader(partition = 0): Promise<WireClient> {
    await until(() => this.#cluster.leaderOf(this.topic, partition) !== null, "a leader");
    return await this.#cluster.client(this.#cluster.leaderOf(this.topic, partition)!);
  }

  /** Produces batches of ten records, each of which fills a segment of the default size. */
  async fill(batches: number, partition = 0): Promise<void> {
    const from = this.#written.get(partition) ?? 0;
    this.#written.set(partition, from + batches * 10);
    await fill(await this.leader(partition), { topic: this.topic, partition }, batches, from);
  }

  /** Waits until the partition's records are where they should be. */
  async becomes(expected: Whereabouts, partition = 0): Promise<void> {
    await eventually(async () => assert.deepEqual(await this.#whereabouts(partition), expected));
  }

  async #whereabouts(partition: number): Promise<Whereabouts> {
    const client = await this.leader(partition);
    const place = { topic: this.topic, partition };
    const [start, local] = [await offsetOf(client, place, -2), await offsetOf(client, place, -4)];
    return { stored: this.stored(partition), local, start };
  }

  /** The base offsets of a partition's segments in the store. */
  stored(partition = 0): number[] {
    return storedFiles(this.#cluster.folder, ".rsm-manifest")
      .map((path) => path.split("/").slice(-3))
      .filter(([folder, index]) => folder!.startsWith(`${this.topic}-`) && index === String(partition))
      .map(([, , name]) => Number(name!.slice(0, 20)));
  }

  async read(offset: number, partition = 0): Promise<string[]> {
    return await readTiered(await this.leader(partition), { topic: this.topic, partition }, offset);
  }

  /** What ListOffsets answers: the offset, and the leader epoch of the record there. */
  async offsetAt(timestamp: number): Promise<readonly [offset: number, leaderEpoch: number]> {
    const { topics } = await (await this.leader()).send(listOffsets, 11, {
      replicaId: -1,
      isolationLevel: 0,
      topics: [{ name: this.topic, partitions: [{ partitionIndex: 0, timestamp }] }],
      timeoutMs: 10_000,
    });
    const { errorCode, offset, leaderEpoch } = topics[0]!.partitions[0]!;
    check(`list offsets of ${this.topic}`, errorCode);
    return [offset, leaderEpoch];
  }

  async deleteBelow(offset: number): Promise<void> {
    // A leader refuses with this retriable error while it lacks its lease, as after a pause of a busy machine.
    await until(async () => {
      const { topics } = await (await this.leader()).send(deleteRecords, 2, {
        topics: [{ name: this.topic, partitions: [{ partitionIndex: 0, offset }] }],
        timeoutMs: 10_000,
      });
      const { errorCode } = topics[0]!.partitions[0]!;
      if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR) return false;
      check(`delete records of ${this.topic}`, errorCode);
      return true;
    }, `the leader of ${this.topic} can write to remote storage`);
  }

  /** Moves a partition to these brokers, of which the first one leads then. */
  async reassign(replicas: readonly number[], partition = 0): Promise<void> {
    const client = await this.#cluster.client(1);
    const { responses } = await client.send(alterPartitionReassignments, 0, {
      timeoutMs: 10_000,
      topics: [{ name: this.topic, partitions: [{ partitionIndex: partition, replicas: [...replicas] }] }],
    });
    check(`reassign ${this.topic}`, responses[0]!.partitions[0]!.errorCode);
    await until(async () => {
      // Refused while the broker is not in sync yet, or leads already.
      await client.send(electLeaders, 2, {
        electionType: 0,
        topicPartitions: [{ topic: this.topic, partitions: [partition] }],
        timeoutMs: 10_000,
      });
      return this.#cluster.leaderOf(this.topic, partition) === replicas[0];
    }, `broker ${replicas[0]} leads`);
    // The new leader refuses requests until it has the last records of the old one.
    const place = { topic: this.topic, partition };
    await eventually(async () => void await offsetOf(await this.leader(partition), place, -1));
  }

  /** Adds partitions with these replicas. */
  async expand(replicas: readonly (readonly number[])[]): Promise<void> {
    const { results } = await (await this.#cluster.client(1)).send(createPartitions, 3, {
      topics: [{
        name: this.topic,
        count: 1 + replicas.length,
        assignments: replicas.map((brokerIds) => ({ brokerIds: [...brokerIds] })),
      }],
      timeoutMs: 10_000,
      validateOnly: false,
    });
    check(`add partitions to ${this.topic}`, results[0]!.errorCode);
  }
}
