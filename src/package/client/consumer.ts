/**
 * Implements `client.consume`: an async iterator over records. It reads as a group member, or from all partitions if
 * there is no group.
 */

import type { ConsumeOptions, Consumer, ReceivedRecord } from "./index.d.cts";
import { featureLevel } from "../../client/features.ts";
import { Cluster, type ClusterOptions } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import type { FetcherOptions } from "../../client/consumer/options.ts";
import type { Position } from "../../client/consumer/positions.ts";
import { TopicsReader } from "../../client/consumer/topics_reader.ts";
import { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { UsageError } from "../../core/errors.ts";
import type { Serdes } from "../../stream/serdes/serde.ts";
import { typeOf } from "../../schemas/typed.ts";
import {
  ANY,
  BOOLEAN,
  checkOptions,
  checkValue,
  onAbort,
  oneOf,
  type Rule,
  SIGNAL,
  TEXT,
  throwPublic,
} from "./calls.ts";
import { type ClientFormats, decodeRecord, schemasFor } from "./formats.ts";

const OPTIONS: Readonly<Record<keyof ConsumeOptions, Rule>> = {
  group: TEXT,
  from: [
    "start, end or a Date",
    (value) => value === "start" || value === "end" || (typeOf(value) === "Date" && !isNaN(Number(value))),
  ],
  autoCommit: BOOLEAN,
  isolation: oneOf("read_committed", "read_uncommitted"),
  protocol: oneOf("consumer", "classic"),
  key: ANY,
  value: ANY,
  signal: SIGNAL,
};
/**
 * While the application processes the records of one fetch, the consumer commits and handles rebalances at this
 * interval, in milliseconds. Otherwise a slow application would delay commits and rebalances until the end of the
 * fetch.
 */
const KEEP_UP_MS = 250;

interface ConsumerParts {
  readonly cluster: ClusterOptions;
  readonly formats: ClientFormats;
  /** The open consumers of the client, including this one until it is closed. */
  readonly open: Set<{ close(): Promise<void> }>;
}

export class RecordConsumer<V, K> implements Consumer<V, K> {
  readonly #topics: readonly string[];
  readonly #options: ConsumeOptions<V, K>;
  readonly #parts: ConsumerParts;
  readonly #serdes: Serdes;
  /** The consumer's own connections. A waiting fetch would block other requests on a shared connection. */
  readonly #cluster: Cluster;
  #reader: GroupConsumer | TopicsReader | null = null;
  /** `#fetched` is the fetch result that contains the current record. `#nextOffset` is the offset after that record. */
  #fetched: FetchedRecords | null = null;
  #nextOffset = 0;
  #hasLoop = false;
  #closing: Promise<void> | null = null;

  constructor(topics: string | readonly string[], options: ConsumeOptions<V, K>, parts: ConsumerParts) {
    this.#topics = [...new Set([topics].flat())];
    if (this.#topics.length === 0) throw new UsageError("consume: the list of topics is empty");
    for (const topic of this.#topics) checkValue("consume: the topic", topic, TEXT);
    checkOptions("consume", options, OPTIONS);
    for (const name of ["autoCommit", "protocol"] as const) {
      if (options[name] === undefined || options.group !== undefined) continue;
      throw new UsageError(`consume: the option "${name}" requires the option "group"`);
    }
    this.#options = { ...options };
    this.#parts = parts;
    this.#serdes = parts.formats.serdes(options, "deserialize");
    this.#cluster = new Cluster(parts.cluster);
    parts.open.add(this);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<ReceivedRecord<V, K>, void> {
    if (this.#hasLoop) {
      throw new TypeError("consume: a consumer can be iterated only once; call consume again for a new one");
    }
    this.#hasLoop = true;
    const { clock } = this.#cluster.options;
    const { signal } = this.#options;
    let isInBody = false;
    // An abort signal closes the consumer at once. But if the application is processing a record, the consumer closes
    // only after that record, so that the last commit includes the record.
    const stopListening = onAbort(signal, () => void (isInBody || this.close()));
    try {
      const reader = await this.#open();
      const member = reader instanceof GroupConsumer ? reader : null;
      for (let fetched = await reader?.next(); fetched; fetched = await reader?.next()) {
        let keepUpMs = clock.monotonicMs() + KEEP_UP_MS;
        for (const record of fetched.records()) {
          const loading = schemasFor(this.#serdes, fetched, record);
          if (loading !== null) await loading;
          if (this.#closing !== null) return;
          const decoded = decodeRecord<V, K>(this.#serdes, fetched, record);
          [this.#fetched, this.#nextOffset] = [fetched, record.offset + 1];
          isInBody = true;
          yield decoded;
          isInBody = false;
          this.#markProcessed();
          if (signal?.aborted) return;
          if (member === null || clock.monotonicMs() < keepUpMs) continue;
          if (!await member.keepUp()) break;
          keepUpMs = clock.monotonicMs() + KEEP_UP_MS;
        }
      }
    } catch (error) {
      if (this.#closing === null) throwPublic(error);
    } finally {
      stopListening();
      await this.close();
    }
  }

  async commit(): Promise<void> {
    try {
      const member = this.#member("commit");
      await member.commit(member.progress().offsets);
    } catch (error) {
      throwPublic(error);
    }
  }

  /** Returns the processed offsets and the group membership, which `Transaction.commitOffsets` needs. */
  progress(): ReturnType<GroupConsumer["progress"]> {
    if (this.#options.autoCommit === false) return this.#member("commitOffsets").progress();
    throw new UsageError(
      'commitOffsets: this consumer does not allow manual commits; pass the options "group" and ' +
        '"autoCommit: false" to consume()',
    );
  }

  close(): Promise<void> {
    return this.#closing ??= Promise.resolve(this.#reader?.close()).finally(() => {
      this.#cluster.close();
      this.#parts.open.delete(this);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Returns the group member, and marks the current record as processed. */
  #member(call: string): GroupConsumer {
    if (this.#options.group === undefined) {
      throw new UsageError(`${call}: the consumer has no group; pass the option "group" to consume()`);
    }
    if (!(this.#reader instanceof GroupConsumer) || this.#closing !== null) {
      throw new UsageError(`${call}: the consumer is not running; call this inside its for await loop`);
    }
    this.#markProcessed();
    return this.#reader;
  }

  #markProcessed(): void {
    if (this.#fetched !== null && this.#reader instanceof GroupConsumer) {
      this.#reader.processed(this.#fetched, this.#nextOffset);
    }
    this.#fetched = null;
  }

  /** Creates the reader for the group or the topics. Returns null if the consumer was closed meanwhile. */
  async #open(): Promise<GroupConsumer | TopicsReader | null> {
    const [cluster, topics] = [this.#cluster, this.#topics];
    const { group: groupId, from = "start", autoCommit = true, isolation = "read_committed" } = this.#options;
    const startAt: Position = typeof from === "string"
      ? { at: from }
      : { at: "time", timestampMs: Number(from) };
    const fetcher: Partial<FetcherOptions> = {
      isolation,
      onReset: (place, offset, to) =>
        cluster.options.logger.warn("the fetch offset is out of range and was reset", {
          reason: `${keyOf(place)} continues at ${to} instead of ${offset}`,
        }),
    };
    for (const topic of topics) await cluster.topic(topic, { allowAutoCreate: true });
    const protocol = this.#options.protocol ??
      (groupId !== undefined && await featureLevel(cluster, "group.version") >= 1 ? "consumer" : "classic");
    if (this.#closing !== null) return null;
    const commits = autoCommit ? {} : { autoCommitIntervalMs: null };
    return this.#reader = groupId === undefined
      ? new TopicsReader(cluster, { topics, startAt, fetcher })
      : new GroupConsumer(cluster, { groupId, topics, protocol, startAt, fetcher, ...commits });
  }
}
