/**
 * The limits of an application's topics, such as the record size. One invalid record makes a broker reject the whole
 * batch, so a task checks each record before sending it.
 */

import { anyBrokerConfigValue, topicConfigValues } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { recordBytes } from "../../../client/producer/batch.ts";
import type { ProducerOptions } from "../../../client/producer/options.ts";
import { UsageError } from "../../../common/core/errors.ts";
import type { SinkRecord } from "../../records.ts";

/**
 * The default of `max.request.size` for stream applications. It is high, so that the record size is normally limited
 * only by each topic's `max.message.bytes`.
 */
export const MAX_RECORD_BYTES = 104_857_600;
/**
 * The size of a batch header, in bytes. A batch with one record is at most this much larger than the result of
 * `recordBytes`.
 */
const BATCH_BYTES = 61;
/** The maximum number of bytes that a changelog record needs in addition to the row's key and value. */
const ROW_BYTES = 128;
const DEFAULT_DELETE_RETENTION_MS = 86_400_000;

const CONFIGS = [
  "max.message.bytes",
  "cleanup.policy",
  "delete.retention.ms",
  "message.timestamp.type",
  "message.timestamp.before.max.ms",
  "message.timestamp.after.max.ms",
] as const;

interface Limits {
  readonly maxBatchBytes: number;
  readonly isCompacted: boolean;
  readonly tombstonesKeptMs: number;
  /** How far the timestamps of the records may be from the brokers' clocks. */
  readonly beforeMs: number;
  readonly afterMs: number;
}

const UNKNOWN: Limits = {
  maxBatchBytes: Infinity,
  isCompacted: false,
  tombstonesKeptMs: DEFAULT_DELETE_RETENTION_MS,
  beforeMs: Infinity,
  afterMs: Infinity,
};

export class TopicLimits {
  readonly #maxRequestBytes: number;
  /**
   * Whether the producer compresses. If so, records are not checked against `max.message.bytes`, because that limit
   * applies to the compressed batch.
   */
  readonly #isCompressed: boolean;
  readonly #topics = new Map<string, Limits>();
  #nowMs = () => 0;
  #lastNowMs = -Infinity;

  constructor({ maxRequestBytes = MAX_RECORD_BYTES, compression = "none" }: Partial<ProducerOptions> = {}) {
    this.#maxRequestBytes = maxRequestBytes;
    this.#isCompressed = compression !== "none";
  }

  /** Reads the configs of topics. The limits stay unknown for topics that the user may not describe. */
  async read(cluster: Cluster, topics: readonly string[]): Promise<void> {
    const [sizes, policies, retentions, types, befores, afters] = await Promise.all(
      CONFIGS.map((config) => topicConfigValues(cluster, topics, config)),
    );
    // For a topic that does not exist yet, the limit is the broker's `message.max.bytes`, which the new topic will
    // inherit.
    const missing = topics.filter((topic) => cluster.known(topic) === undefined);
    const usual = missing.length === 0 ? null : await anyBrokerConfigValue(cluster, "message.max.bytes");
    for (const topic of topics) {
      const bytes = (missing.includes(topic) ? usual : null) ?? sizes!.get(topic) ?? Infinity;
      const isCreateTime = types!.get(topic) === "CreateTime";
      this.#topics.set(topic, {
        maxBatchBytes: this.#isCompressed ? Infinity : Number(bytes),
        isCompacted: /compact/.test(policies!.get(topic) ?? ""),
        tombstonesKeptMs: Number(retentions!.get(topic) ?? DEFAULT_DELETE_RETENTION_MS),
        beforeMs: isCreateTime ? Number(befores!.get(topic) ?? Infinity) : Infinity,
        afterMs: isCreateTime ? Number(afters!.get(topic) ?? Infinity) : Infinity,
      });
    }
    this.#nowMs = () => cluster.brokerWallMs();
  }

  maxRowBytes(topic: string): number {
    return Math.min(this.#maxRequestBytes, this.#of(topic).maxBatchBytes) - ROW_BYTES;
  }

  tombstonesKeptMs(topic: string): number {
    return this.#of(topic).tombstonesKeptMs;
  }

  fits(topic: string, record: SinkRecord, { maxBatchBytes } = this.#of(topic)): boolean {
    return recordBytes(record) <= Math.min(this.#maxRequestBytes, maxBatchBytes - BATCH_BYTES);
  }

  /** Throws when the topic would refuse the record. */
  check(topic: string, record: SinkRecord): void {
    const limits = this.#of(topic);
    if (record.key === null && limits.isCompacted) {
      throw new UsageError(`a record without a key cannot be written to the compacted topic "${topic}"`);
    }
    const problem = this.timeProblem(topic, record.timestamp, limits);
    if (problem !== null) throw new UsageError(problem);
    if (this.fits(topic, record, limits)) return;
    const bytes = recordBytes(record);
    const limit = bytes > this.#maxRequestBytes
      ? `max.request.size is ${this.#maxRequestBytes}`
      : `its max.message.bytes is ${limits.maxBatchBytes}`;
    throw new UsageError(`a record of about ${bytes} bytes is too large for topic "${topic}": ${limit}`);
  }

  /** Says why the topic would refuse a timestamp; null if it would not. */
  timeProblem(topic: string, timestamp: number, limits = this.#of(topic)): string | null {
    if (limits.beforeMs === Infinity && limits.afterMs === Infinity) return null;
    // Reading the clock for each record is slow. An earlier reading is enough for a limit on the future alone.
    if (timestamp <= this.#lastNowMs + limits.afterMs && limits.beforeMs >= Number.MAX_SAFE_INTEGER) {
      return null;
    }
    this.#lastNowMs = this.#nowMs();
    const aheadMs = timestamp - this.#lastNowMs;
    const [side, limitMs] = aheadMs > 0 ? ["after", limits.afterMs] : ["before", limits.beforeMs];
    if (Math.abs(aheadMs) <= limitMs) return null;
    return `the timestamp ${timestamp} is too far from the present for topic "${topic}": its ` +
      `message.timestamp.${side}.max.ms is ${limitMs}`;
  }

  #of(topic: string): Limits {
    return this.#topics.get(topic) ?? UNKNOWN;
  }
}
