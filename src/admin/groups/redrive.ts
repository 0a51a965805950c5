/** The operation that sends the dead letters of a share group (KIP-1191) back to their topics. */

import { describeConfigs, ResourceType } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce } from "../../client/consumer/fetch_once.ts";
import type { FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { GroupAdmin } from "../../client/group/group_admin.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { murmur2 } from "../../client/murmur2.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { Producer } from "../../client/producer/producer.ts";
import { storeRecords } from "../../client/producer/store_records.ts";
import { textOf } from "../../core/bytes/bytes.ts";
import { isSameList } from "../../core/collections/lists.ts";
import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { DeadLetterHeader } from "../../protocol/records/queue_headers.ts";
import { GroupRight, TopicRight } from "../../security/acl/rights.ts";
import { groupId, position } from "../fields.ts";
import { type Caller, operation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import { boolean, integer, optional, string, struct, withDefault } from "../schema.ts";
import { partitionsOf } from "../topics/partitions.ts";

const FETCH = { maxBytes: 131_072, maxWaitMs: 5_000, isolation: "read_uncommitted" } as const;
/**
 * Options of the producer that resends the records. Its size limit is high, so that only the broker's limit rejects a
 * record.
 */
const PRODUCER = { createsTopics: false, maxRequestBytes: 104_857_600, deliveryTimeoutMs: 30_000 };
/** How far a producer's clock may be ahead of a broker's clock. */
const CLOCK_SKEW_MS = 1_000;
const LETTER_HEADERS: ReadonlySet<string> = new Set(Object.values(DeadLetterHeader));

export const redriveGroup = operation({
  name: "redriveGroup",
  route: "POST /consumer-groups/{group}/redrive",
  tag: "Consumer groups",
  summary: "Sends the dead letters of a share group back to their topics",
  description: "Each is appended as a new record, which all readers of the topic see. The consumer group " +
    "`GROUP.redrive` keeps the position in the dead-letter topic. The user needs READ on that group and on " +
    "both topics, and WRITE on the original topic.",
  needs: [GroupRight.DESCRIBE_CONFIGS],
  input: {
    group: groupId,
    from: optional(position("Where to begin in the dead-letter topic, instead of after the last redrive:")),
    limit: withDefault(
      integer({ description: "The maximum number of dead letters to read.", minimum: 1, maximum: 1_000_000 }),
      100_000,
    ),
    dryRun: withDefault(boolean({ description: "Only count the dead letters." }), false),
  },
  output: struct({
    topic: string({ description: "The dead-letter topic." }),
    sent: integer(),
    gone: integer({
      description:
        "Letters that cannot be sent: the topic is deleted, or the record is deleted and the letter has no copy.",
    }),
    left: integer({
      description: "Offsets of the dead-letter topic that were not read because of the limit.",
    }),
  }),
  isDryRun: ({ dryRun }) => dryRun,
  waitsFor: "coordinator",
  async run(cluster, { group, from, limit, dryRun }, caller) {
    const configs = await describeConfigs(cluster, { type: ResourceType.GROUP, name: group });
    const topic = configs.find(({ name }) => name === DeadLetterConfig.topic)?.value ?? "";
    if (topic === "") {
      throw new OperationError("conflict", `group "${group}" has no ${DeadLetterConfig.topic}`);
    }
    caller.demand(TopicRight.READ, topic);
    caller.demand(GroupRight.READ, `${group}.redrive`);
    const progress = new GroupAdmin(cluster, `${group}.redrive`);
    const done = from === undefined ? await progress.committed() : [];
    const points = await startingPoints(cluster, await partitionsOf(cluster, topic), from ?? { at: "start" });
    const producer = dryRun ? null : new Producer(cluster, PRODUCER);
    const redrive = new Redrive(cluster, { group, limit, caller, producer, progress });
    let left = 0;
    try {
      for (const point of points) {
        const offset = Number(done.find((one) => keyOf(one) === keyOf(point))?.offset ?? point.offset);
        const begin = Math.max(point.startOffset, offset);
        left += Math.max(0, point.endOffset - await redrive.run(point, begin, point.endOffset));
      }
    } finally {
      producer?.abort();
    }
    return { topic, sent: redrive.sent, gone: redrive.gone, left };
  },
});

type Content = Required<Pick<ProducerRecord, "key" | "value" | "headers">>;

/**
 * A parsed dead letter: the topic, partition and offset of the failed record, and any content copied from that record.
 */
interface Letter extends TopicPartition {
  readonly offset: number;
  readonly copy: Content;
  /** The time at which the share group gave up on the record, in Unix milliseconds. */
  readonly timestamp: number;
}

interface Original {
  readonly content: Content;
  readonly timestamp: number;
}

interface RedriveOptions {
  readonly group: string;
  readonly limit: number;
  readonly caller: Caller;
  /** Null in a dry run. */
  readonly producer: Producer | null;
  readonly progress: GroupAdmin;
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

  /**
   * Processes the dead letters of one partition, and stops at the offset `end` or when the limit is reached. Returns
   * the first unread offset.
   */
  async run({ topic, partition }: TopicPartition, begin: number, end: number): Promise<number> {
    const { group, limit, producer, progress } = this.#options;
    let next = begin;
    while (next < end && this.#lettersRead < limit) {
      const fetched = await this.#fetch({ topic, partition }, next);
      const letters: Letter[] = [];
      next = Math.min(fetched.nextOffset, end);
      for (const record of fetched.records()) {
        if (record.offset >= end || this.#lettersRead >= limit) {
          next = Math.min(record.offset, end);
          break;
        }
        const letter = letterOf(record, group);
        if (letter === null) continue;
        this.#lettersRead++;
        letters.push(letter);
      }
      for (const [original, ofTopic] of Map.groupBy(letters, (one) => one.topic)) {
        await this.#send(original, ofTopic);
      }
      if (producer === null) continue;
      const [result] = await progress.commit([{ topic, partition, offset: next }]);
      mustSucceed(`cannot store the position of the redrive of group "${group}"`, result!);
    }
    return next;
  }

  async #send(topic: string, letters: readonly Letter[]): Promise<void> {
    const { caller, producer } = this.#options;
    caller.demand(TopicRight.READ, topic);
    caller.demand(TopicRight.WRITE, topic);
    const count = await this.#partitionCount(topic);
    const records: ProducerRecord[] = [];
    for (const letter of letters) {
      const content = letter.partition < count ? await this.#contentOf(letter) : null;
      const id = `${keyOf(letter)}@${letter.offset} ${content && murmur2(content.value ?? new Uint8Array())}`;
      if (this.#seen.has(id)) continue;
      this.#seen.add(id);
      if (content === null) this.gone++;
      else records.push({ ...content, partition: letter.partition });
    }
    if (producer !== null && records.length > 0) {
      caller.noteChange();
      await storeRecords(producer, topic, records);
    }
    this.sent += records.length;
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
  async #contentOf(letter: Letter): Promise<Content | null> {
    const { copy } = letter;
    if (copy.headers.length > 0) return copy;
    const original = await this.#original(letter);
    if (copy.key === null && copy.value === null) return original;
    return original !== null && isSameList(original.value ?? [], copy.value ?? []) ? original : copy;
  }

  async #original(letter: Letter): Promise<Content | null> {
    const key = keyOf(letter);
    if (this.#originals.key !== key || !this.#originals.records.has(letter.offset)) {
      const records = new Map<number, Original>();
      try {
        const fetched = await this.#fetch(letter, letter.offset);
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

  /** Fetches at least one batch, starting at `offset`. Throws `BrokerError` if the response is empty. */
  async #fetch(place: TopicPartition, offset: number): Promise<FetchedRecords> {
    const fetched = await fetchOnce(this.#cluster, place, { ...FETCH, offset });
    if (!fetched.isEmpty) return fetched;
    const code = offset < fetched.highWatermark ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.OFFSET_OUT_OF_RANGE;
    throw new BrokerError(`cannot read ${keyOf(place)} at offset ${offset}`, code);
  }
}

/**
 * Parses a dead letter. Returns null if the record is not a dead letter, or belongs to another group.
 *
 * A header name can occur twice: first as a copy from the original record, and then as a header of the dead letter
 * itself. This function uses the last value.
 */
function letterOf(record: FetchedRecord, group: string): Letter | null {
  const { headers } = record;
  const text = (name: string) => {
    const value = headers.findLast(({ key }) => key === name)?.value ?? null;
    return value === null ? "" : textOf(value) ?? "";
  };
  const [topic, partition, offset] = [
    DeadLetterHeader.topic,
    DeadLetterHeader.partition,
    DeadLetterHeader.offset,
  ]
    .map(text);
  if (text(DeadLetterHeader.group) !== group || !/^\d{1,9} \d{1,15}$/.test(`${partition} ${offset}`)) {
    return null;
  }
  return {
    topic: topic!,
    partition: Number(partition),
    offset: Number(offset),
    copy: contentOf(record),
    timestamp: Number(record.timestamp),
  };
}

/**
 * Copies the key, value and headers of a record, without the dead-letter headers. The copy stays valid after the record
 * cursor advances.
 */
function contentOf({ key, value, headers }: FetchedRecord): Content {
  return {
    key: key?.slice() ?? null,
    value: value?.slice() ?? null,
    headers: headers.filter(({ key }) => !LETTER_HEADERS.has(key))
      .map(({ key, value }) => ({ key, value: value?.slice() ?? null })),
  };
}
