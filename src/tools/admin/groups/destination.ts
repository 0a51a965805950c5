/**
 * The original topic to which a redrive resends dead-letter records. Predicts from its metadata and configs whether it
 * would reject a record, and chooses a compression with which the record fits. Sends no records itself.
 */

import { describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { recordBytes } from "../../../client/producer/batch.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BatchBuilder } from "../../../common/records/batch_builder.ts";
import { type BatchLimit, batchLimitOf } from "../../../common/records/batch_limit.ts";
import { holdsOwnState } from "../topics/own_state.ts";
import { partitionsOf } from "../topics/partitions.ts";

export type Compression = "none" | "gzip" | "zstd";

/** An upper bound for the overhead of a record batch. */
const BATCH_OVERHEAD_BYTES = 200;

export class Destination {
  readonly topic: string;
  /** 0 if the topic is missing; null if the user may not use it. */
  readonly partitionCount: number | null;
  /** Empty if the user may not read them. */
  readonly #configs: ReadonlyMap<string, string | null>;
  readonly #limit: BatchLimit;

  private constructor(
    topic: string,
    partitionCount: number | null,
    configs: ReadonlyMap<string, string | null>,
  ) {
    this.topic = topic;
    this.partitionCount = partitionCount;
    this.#configs = configs;
    this.#limit = batchLimitOf((name) => Number(configs.get(name) ?? Infinity));
  }

  static async of(cluster: Cluster, topic: string): Promise<Destination> {
    const noneIf = (...codes: number[]) => (error: unknown) => {
      if (error instanceof BrokerError && codes.includes(error.code)) return [];
      throw error;
    };
    const partitions = await partitionsOf(cluster, topic).catch((error) =>
      error instanceof BrokerError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED
        ? null
        : noneIf(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)(error)
    );
    if (partitions === null) return new Destination(topic, null, new Map());
    const configs = await describeConfigs(cluster, { type: ConfigResourceType.TOPIC, name: topic })
      .catch(noneIf(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
    return new Destination(
      topic,
      partitions.length,
      new Map(configs.map(({ name, value }) => [name, value])),
    );
  }

  get isCompacted(): boolean {
    return this.#configs.get("cleanup.policy")?.includes("compact") ?? false;
  }

  /** Says why the topic would refuse a record; null if no reason is known. */
  whyRefused(record: ProducerRecord): string | null {
    const { topic } = this;
    // Anybody who may write to the dead-letter topic can forge the origin of a record.
    if (holdsOwnState(topic)) return `topic "${topic}" holds the cluster's own state`;
    if (this.partitionCount === null) return `this user is not authorized to use topic "${topic}"`;
    if (this.partitionCount === 0) return `topic "${topic}" does not exist`;
    if (record.key === null && this.isCompacted) {
      return `it has no key, and topic "${topic}" is compacted`;
    }
    if (this.#fitsUncompressed(record)) return null;
    const length = batchBytes(record, this.compressionOf(record));
    if (length <= this.#limit.bytes) return null;
    return `it takes ${length} bytes, and topic "${topic}" has ${this.#limit.config}=${this.#limit.bytes}`;
  }

  /**
   * Chooses no compression if the record fits without, then gzip if that fits, and otherwise zstd, which finds
   * repetitions that are far apart. Chooses gzip if the topic's limit is unknown.
   */
  compressionOf(record: ProducerRecord): Compression {
    if (this.#limit.bytes === Infinity) return "gzip";
    if (this.#fitsUncompressed(record)) return "none";
    return batchBytes(record, "gzip") <= this.#limit.bytes ? "gzip" : "zstd";
  }

  #fitsUncompressed(record: ProducerRecord): boolean {
    return recordBytes(record) + BATCH_OVERHEAD_BYTES <= this.#limit.bytes ||
      batchBytes(record, "none") <= this.#limit.bytes;
  }
}

function batchBytes(record: ProducerRecord, compression: Compression): number {
  const builder = new BatchBuilder({ compression });
  builder.append({ ...record, timestamp: 0 });
  return builder.build().length;
}
