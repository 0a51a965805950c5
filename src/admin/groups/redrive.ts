/** The operation that sends the dead letters of a share group (KIP-1191) back to their topics. */

import type { Cluster } from "../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../client/group/group_admin.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { murmur2 } from "../../client/murmur2.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { recordBytes } from "../../client/producer/batch.ts";
import { Producer } from "../../client/producer/producer.ts";
import { storeRecords } from "../../client/producer/store_records.ts";
import { isSameList } from "../../core/collections/lists.ts";
import { messageOf } from "../../core/errors.ts";
import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../protocol/records/queue_headers.ts";
import { GroupRight, TopicRight } from "../../security/acl/rights.ts";
import { groupId, position } from "../fields.ts";
import { type Caller, operation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import { boolean, integer, optional, string, struct, withDefault } from "../schema.ts";
import { partitionsOf } from "../topics/partitions.ts";
import {
  type Content,
  contentOf,
  fetchAt,
  type Letter,
  type LetterRange,
  letterRanges,
  letterTopicOf,
  readLetters,
  redriveGroupOf,
} from "./letters.ts";

/**
 * Options of the producer that resends the records. Its size limit is high, so that only the broker's limit rejects a
 * record. It compresses, because a job may fit into its topic only that way.
 */
const PRODUCER = {
  createsTopics: false,
  maxRequestBytes: 104_857_600,
  deliveryTimeoutMs: 30_000,
  compression: "gzip",
} as const;
/** A record of this size is sent alone, so that no later one is stored if the broker refuses it. */
const ALONE_BYTES = 16_384;
/** The position lasts a century. If it expired, the next redrive would send the old letters again. */
const POSITION_MS = 100 * 365 * 86_400_000;
/** How far a producer's clock may be ahead of a broker's clock. */
const CLOCK_SKEW_MS = 1_000;

export const redriveGroup = operation({
  name: "redriveGroup",
  route: "POST /consumer-groups/{group}/redrive",
  tag: "Consumer groups",
  summary: "Sends the dead letters of a share group back to their topics",
  description: "Each is appended as a new record, which all readers of the topic see. The consumer group " +
    "`GROUP.redrive` keeps the position in the dead-letter topic. The user needs READ on that group and on " +
    "both topics, and WRITE on the original topic. It stops with an error at a letter that it cannot send.",
  needs: [GroupRight.DESCRIBE_CONFIGS],
  input: {
    group: groupId,
    from: optional(position("Where to begin in the dead-letter topic, instead of after the last redrive:")),
    limit: withDefault(
      integer({ description: "The maximum number of dead letters to read.", minimum: 1, maximum: 1_000_000 }),
      100_000,
    ),
    skipUnsendable: withDefault(
      boolean({
        description:
          "Pass over letters whose topic is missing or refuses their size, and count them as gone.",
      }),
      false,
    ),
    dryRun: withDefault(boolean({ description: "Only count the dead letters." }), false),
  },
  output: struct({
    topic: string({ description: "The dead-letter topic." }),
    sent: integer(),
    gone: integer({
      description:
        "Letters that were passed over: the record is deleted and the letter has no copy, or `skipUnsendable` is set.",
    }),
    left: integer({
      description: "Offsets of the dead-letter topic that were not read because of the limit.",
    }),
  }),
  isDryRun: ({ dryRun }) => dryRun,
  waitsFor: "coordinator",
  async run(cluster, { group, from, limit, skipUnsendable, dryRun }, caller) {
    const topic = await letterTopicOf(cluster, group);
    if (topic === "") {
      throw new OperationError("conflict", `group "${group}" has no ${DeadLetterConfig.topic}`);
    }
    caller.demand(TopicRight.READ, topic);
    caller.demand(GroupRight.READ, redriveGroupOf(group));
    const ranges = await letterRanges(cluster, { group, topic, from });
    const producer = dryRun ? null : new Producer(cluster, PRODUCER);
    const redrive = new Redrive(cluster, { group, limit, skipUnsendable, caller, producer });
    let left = 0;
    try {
      for (const range of ranges) left += Math.max(0, range.end - await redrive.run(range));
    } finally {
      producer?.abort();
    }
    return { topic, sent: redrive.sent, gone: redrive.gone, left };
  },
});

interface Original {
  readonly content: Content;
  readonly timestamp: number;
}

/** Consecutive letters whose records are sent together. */
interface Parcel {
  readonly first: Letter;
  readonly records: ProducerRecord[];
  readonly isAlone: boolean;
}

interface RedriveOptions {
  readonly group: string;
  readonly limit: number;
  readonly skipUnsendable: boolean;
  readonly caller: Caller;
  /** Null in a dry run. */
  readonly producer: Producer | null;
}

class Redrive {
  sent = 0;
  gone = 0;
  readonly #cluster: Cluster;
  readonly #options: RedriveOptions;
  #lettersRead = 0;
  /**
   * The original records that were already handled. This set prevents resending a record twice, because a leader change
   * can create two dead letters for one record.
   *
   * An entry holds the record's position and a hash of its value. The position alone is not unique, because a recreated
   * topic reuses offsets.
   */
  readonly #seen = new Set<string>();
  /** Caches the most recently fetched original records, by offset. They all come from one partition. */
  #originals = { key: "", records: new Map<number, Original>() };

  constructor(cluster: Cluster, options: RedriveOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Sends the dead letters of one range back, until the limit is reached. Returns the first unread offset. */
  async run(range: LetterRange): Promise<number> {
    const { group, limit } = this.#options;
    let { begin } = range;
    while (begin < range.end && this.#lettersRead < limit) {
      const wanted = { group, limit: limit - this.#lettersRead };
      const { letters, next } = await readLetters(this.#cluster, { ...range, begin }, wanted);
      this.#lettersRead += letters.length;
      for (const parcel of await this.#parcelsOf(letters)) {
        try {
          await this.#send(parcel);
        } catch (error) {
          await this.#commit(range, parcel.first.at);
          throw error;
        }
      }
      await this.#commit(range, begin = next);
    }
    return begin;
  }

  async #commit({ topic, partition }: LetterRange, offset: number): Promise<void> {
    const { group, producer } = this.#options;
    if (producer === null) return;
    const progress = new GroupAdmin(this.#cluster, redriveGroupOf(group));
    const [result] = await progress.commit([{ topic, partition, offset }], CONSUMER_PROTOCOL, {
      retentionMs: POSITION_MS,
    });
    mustSucceed(`cannot store the position of the redrive of group "${group}"`, result!);
  }

  async #parcelsOf(letters: readonly Letter[]): Promise<Parcel[]> {
    const parcels: Parcel[] = [];
    const counts = new Map<string, number>();
    for (const letter of letters) {
      const { topic, partition, offset } = letter;
      if (!counts.has(topic)) {
        for (const right of [TopicRight.READ, TopicRight.WRITE]) this.#options.caller.demand(right, topic);
        counts.set(topic, await this.#partitionCount(topic));
      }
      const hasPartition = partition < counts.get(topic)!;
      const content = await this.#contentOf(letter, hasPartition);
      const id = `${keyOf(letter)}@${offset} ${content && murmur2(content.value ?? new Uint8Array())}`;
      if (this.#seen.has(id)) continue;
      this.#seen.add(id);
      if (content === null) {
        this.gone++;
        continue;
      }
      // A job that was run before its due time must not wait for that time again.
      const headers = content.headers.filter(({ key, value }) =>
        key !== DELIVER_AT_HEADER || dueTimeOf(value) <= this.#cluster.brokerWallMs()
      );
      // In a topic that was made again with fewer partitions, the key chooses one.
      const record = { ...content, headers, partition: hasPartition ? partition : undefined };
      const [last, isAlone] = [parcels.at(-1), recordBytes(record) >= ALONE_BYTES];
      if (last?.first.topic === topic && !last.isAlone && !isAlone) last.records.push(record);
      else parcels.push({ first: letter, records: [record], isAlone });
    }
    return parcels;
  }

  async #send({ first: { topic, at }, records }: Parcel): Promise<void> {
    const { caller, producer, skipUnsendable } = this.#options;
    let obstacle = await this.#partitionCount(topic) === 0 ? `topic "${topic}" does not exist` : null;
    if (obstacle === null && producer !== null) {
      caller.noteChange();
      obstacle = await storeRecords(producer, topic, records).then(() => null, (error) => {
        if (records.length === 1 && error?.code === ErrorCode.MESSAGE_TOO_LARGE) return messageOf(error);
        throw error;
      });
    }
    if (obstacle === null) this.sent += records.length;
    else if (skipUnsendable) this.gone += records.length;
    else {
      const message =
        `cannot send back the dead letter at offset ${at}, after ${this.sent} others: ${obstacle}; ` +
        "the next redrive begins with it, unless it is told to skip unsendable letters";
      throw new OperationError("conflict", message);
    }
  }

  async #partitionCount(topic: string): Promise<number> {
    try {
      return (await partitionsOf(this.#cluster, topic)).length;
    } catch (error) {
      if (error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return 0;
      throw error;
    }
  }

  /**
   * Returns the key, value and headers to resend, or null if they are no longer available.
   *
   * A dead letter that has the failed record's headers is a complete copy of that record. For any other dead letter,
   * this method reads the original record, because Kafka does not copy the record by default.
   */
  async #contentOf(letter: Letter, hasPartition: boolean): Promise<Content | null> {
    const { copy } = letter;
    if (copy.headers.length > 0) return copy;
    const original = hasPartition ? await this.#original(letter) : null;
    if (copy.key === null && copy.value === null) return original;
    return original !== null && isSameList(original.value ?? [], copy.value ?? []) ? original : copy;
  }

  async #original(letter: Letter): Promise<Content | null> {
    const key = keyOf(letter);
    if (this.#originals.key !== key || !this.#originals.records.has(letter.offset)) {
      const records = new Map<number, Original>();
      try {
        const fetched = await fetchAt(this.#cluster, letter, letter.offset);
        for (const record of fetched.records()) {
          records.set(record.offset, { content: contentOf(record), timestamp: Number(record.timestamp) });
        }
      } catch (error) {
        if (!(error instanceof BrokerError) || error.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throw error;
      }
      this.#originals = { key, records };
    }
    const found = this.#originals.records.get(letter.offset);
    // A record that is newer than its dead letter cannot be the original record. The topic must have been recreated.
    return found === undefined || found.timestamp > letter.timestamp + CLOCK_SKEW_MS ? null : found.content;
  }
}
