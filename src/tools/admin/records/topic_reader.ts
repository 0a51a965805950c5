/**
 * Applies a topic's rules for reading to fetched records, for `sluice consume` and for the pages, searches and streams
 * of REST. It decodes keys and values with their schemas, evaluates a filter on the decoded values, marks records that
 * are not committed, and finds the partitioner that an export names. Callers only fetch and print.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord, FetchedRecords } from "../../../client/consumer/fetched.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { Isolation } from "../../../client/offsets.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Work } from "../../../common/core/work/runner.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";
import type { FoundSchema } from "../../registry/reading/found_schemas.ts";
import type { ReadableRecord, ReadableRecords, Reading } from "../../registry/reading/readable_records.ts";
import type { Filter } from "./filter.ts";
import type { KeyHasher } from "./key_hash.ts";
import { type StateAt, statesOf, type TransactionState } from "./transaction_states.ts";
import { unreadableOf, type UnreadableRecords } from "./unreadable.ts";

/** Where a record was read. The optional fields are set only for an export. */
export interface RecordOrigin extends TopicPartition {
  readonly keyHashOf?: KeyHasher | undefined;
  /** Set for a record that is not committed. */
  readonly transaction?: TransactionState | undefined;
}

export interface ReaderOptions
  extends Pick<Reading<FoundSchema>, "maySee" | "namesMessages" | "onProgress" | "readAs"> {
  /** Decodes records with their schemas; null if only the bytes are wanted. */
  readonly readable: ReadableRecords | null;
  /** The isolation level with which the records are fetched. */
  readonly isolation: Isolation;
  /** Set for an export, which is JSON that may be imported. It names the partitioner and the state of transactions. */
  readonly keyHasherOf?: ((topic: string) => KeyHasher | Promise<KeyHasher>) | undefined;
  /**
   * Set if the records are committed afterwards, which would skip an unreadable record for good. Reading then stops at a
   * record if the filter cannot test it, or if it matches and one of these parts cannot be decoded.
   */
  readonly requiredParts?: readonly RecordPart[] | undefined;
  /** Set on a broker's thread, where reading must yield to other work and counts toward a quota. */
  readonly work?: Work;
  /** Called after each record that was taken or filtered out. */
  onRead?(record: ReadableRecord, origin: RecordOrigin): void;
}

/** Receives the records of one fetch. A record object is valid only during the call. */
export interface RecordSink {
  /** The client for looking up transactions. Its connections must not be waiting in fetches. */
  readonly cluster: Cluster;
  readonly filter?: Filter | undefined;
  /** Whether transactional records count as pending if their state cannot be looked up, instead of failing the read. */
  readonly isLive?: boolean;
  /** Returns false to end the read before this record. */
  wants(record: ReadableRecord): boolean;
  /** Returns true for a record that is left out before the filter sees it. */
  readonly skips?: ((offset: number) => boolean) | undefined;
  /** Called for each record that matches the filter. */
  take(record: ReadableRecord, origin: RecordOrigin): void;
  /** Called for each record that the filter could not test. */
  onUnreadable?(one: UnreadableRecords): void;
}

/** The part of a read that depends on who asks: the schemas that they may see, and the form of the records. */
export interface RecordPage extends Pick<RecordSink, "take"> {
  readonly reader: TopicReader;
  /** Whether the page cannot accept more records. */
  readonly isFull: boolean;
}

export class TopicReader {
  readonly isolation: Isolation;
  /** With `requiredParts`: the place and the problem of the record at which reading has stopped. */
  stoppedAt: string | null = null;
  readonly #options: ReaderOptions;
  readonly #keyHashers = new Map<string, KeyHasher>();

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.isolation = options.isolation;
  }

  /** Passes the records to `sink` in order. Resolves with the offset of the first record that it has not handled. */
  async read(fetched: FetchedRecords, sink: RecordSink): Promise<number> {
    const { readable, keyHasherOf, requiredParts, work, onRead, ...reading } = this.#options;
    const { topic, partition } = fetched;
    const { filter, skips } = sink;
    const stateAt = await this.#statesOf(fetched, sink);
    const place = { topic, partition, keyHashOf: this.#keyHashers.get(topic) };
    let upTo = fetched.nextOffset;
    const handle = (record: ReadableRecord): boolean => {
      if (skips?.(record.offset)) return true;
      const isMatch = filter === undefined || filter.matches(record, partition);
      if (requiredParts !== undefined && isMatch !== false && this.#stopsAt(record, place, isMatch)) {
        return false;
      }
      const transaction = stateAt?.(record.offset);
      if (isMatch) sink.take(record, transaction === undefined ? place : { ...place, transaction });
      else if (isMatch === null) sink.onUnreadable?.(unreadableOf(record, partition));
      onRead?.(record, place);
      return true;
    };
    const visit = (record: ReadableRecord): boolean => {
      if (sink.wants(record) && handle(record)) return true;
      upTo = record.offset;
      return false;
    };
    const walk = (visitEach: (record: FetchedRecord) => boolean | Promise<boolean>) => {
      // Finding the partitioner may take a sample of the topic, so that waits for the first record with a key.
      const visitWithHasher = (record: FetchedRecord) =>
        place.keyHashOf !== undefined || record.key === null
          ? visitEach(record)
          : Promise.resolve(keyHasherOf!(topic)).then((hasher) => {
            this.#keyHashers.set(topic, place.keyHashOf = hasher);
            return visitEach(record);
          });
      const each = keyHasherOf === undefined || place.keyHashOf !== undefined ? visitEach : visitWithHasher;
      return work === undefined ? fetched.forEachWaiting(each) : fetched.forEachInSlices(each, work);
    };
    const isFiltered = filter?.hasExpression === true;
    await (readable?.forEach(fetched, visit, { ...reading, walk, isFiltered, meter: work?.loop.meter }) ??
      walk(visit));
    return upTo;
  }

  /** `isMatch` is null if the filter could not test the record. */
  #stopsAt(record: ReadableRecord, place: TopicPartition, isMatch: true | null): boolean {
    const decodedOf = (part: RecordPart) => part === "key" ? record.decodedKey : record.decodedValue;
    const part = this.#options.requiredParts!.find((one) => decodedOf(one)?.json === null);
    if (part === undefined && isMatch) return false;
    const reason = part === undefined
      ? `cannot evaluate --filter: ${unreadableOf(record, place.partition).problem}`
      : `cannot decode the ${part}: ${decodedOf(part)!.problem}`;
    this.stoppedAt = `${keyOf(place)} offset ${record.offset}: ${reason}`;
    return true;
  }

  /** Returns null if all records are committed, or if nobody sees their states. */
  async #statesOf(fetched: FetchedRecords, { cluster, isLive }: RecordSink): Promise<StateAt | null> {
    if (this.isolation === "read_committed" || this.#options.keyHasherOf === undefined) return null;
    try {
      return await statesOf(cluster, fetched);
    } catch (error) {
      // The lookup can fail after a leader change or the deletion of these records.
      if (!isLive) throw error;
      cluster.options.logger.debug("could not look up transactions", { reason: messageOf(error) });
      return (offset) => fetched.isTransactional(offset) ? "pending" : undefined;
    }
  }
}
