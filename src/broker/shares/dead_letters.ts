/**
 * Writes the dead letters of one share partition (KIP-1191).
 *
 * When a record is rejected or reaches the delivery limit, an entry about it goes to the group's dead-letter topic.
 * That entry is called a dead letter.
 *
 * A record may get two dead letters, because a new leader repeats the unfinished writes of the previous leader.
 */

import { DeadLetterConfig, deadLetterTopicProblem } from "../../core/dead_letters.ts";
import { messageOf } from "../../core/errors.ts";
import { runSteps } from "../../core/work/runner.ts";
import type { Steps } from "../../core/work/steps.ts";
import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import type { DeadLetters } from "../../coordinator/share/share_partition.ts";
import { configResourceKey, ConfigResourceType, type TopicImage } from "../../metadata/image.ts";
import { backoffMs } from "../../platform/time/backoff.ts";
import { ErrorCode, errorInfo } from "../../protocol/error_codes.ts";
import { DeadLetterHeader } from "../../protocol/records/queue_headers.ts";
import { BatchBuilder, type RecordToAppend } from "../../records/batch_builder.ts";
import { type KafkaRecord, recordsOf } from "../../records/record.ts";
import type { BrokerContext } from "../context.ts";
import type { LedShare } from "./led_share.ts";
import { readBatches } from "./share_reads.ts";

/**
 * The maximum number of attempts to write a dead letter. If all attempts fail, the record is archived without a dead
 * letter, as in Kafka.
 *
 * The limit does not apply if `errors.deadletterqueue.whole.record.enable` is set.
 */
const MAX_ATTEMPTS = 5;
const RETRY = { firstMs: 1_000, maxMs: 30_000 };
/** The limits on what is in memory at a time: the number of dead letters, and the bytes of their records. */
const MAX_LETTERS = 1_000;
const MAX_BYTES = 4 * 1024 * 1024;
const READ_BYTES = 16 * 1024;
/** How often, and at which interval, a read is retried while its records are loaded from remote storage. */
const REMOTE = { attempts: 100, waitMs: 100 };

interface Letter {
  readonly offset: number;
  readonly record: RecordToAppend;
}

/** An error that prevents writing to the dead-letter topic. */
class LetterError extends Error {
  readonly isRetriable: boolean;

  constructor(message: string, isRetriable: boolean) {
    super(message);
    this.isRetriable = isRetriable;
  }
}

export class DeadLetterWriter {
  readonly #broker: BrokerContext;
  readonly #share: LedShare;
  #isRunning = false;

  constructor(broker: BrokerContext, share: LedShare) {
    this.#broker = broker;
    this.#share = share;
  }

  /**
   * Starts to write the pending records to the dead-letter topic. Does nothing if there are none, or if a write is
   * running.
   */
  start(): void {
    if (!this.#isRunning && this.#pending.length > 0) void this.#run();
  }

  get #pending(): DeadLetters[] {
    return this.#share.state?.deadLetters ?? [];
  }

  async #run(): Promise<void> {
    const { timers, random } = this.#broker.platform;
    this.#isRunning = true;
    for (let attempt = 1, pending = this.#pending; pending.length > 0; pending = this.#pending) {
      try {
        if (this.#share.config.hasDeadLetters) await this.#writeSome(pending);
        else this.#archive(pending);
        attempt = 1;
      } catch (error) {
        const isRetriable = error instanceof LetterError && error.isRetriable;
        const retries = this.#share.config.hasWholeLetters || (isRetriable && attempt < MAX_ATTEMPTS);
        const outcome = retries ? "the write will be retried" : "the records are dropped";
        this.#broker.shares.counters.deadLetterFailures++;
        this.#share.warn(`failed to write dead letters; ${outcome}`, { reason: messageOf(error) });
        if (retries) await timers.sleep(backoffMs(attempt++, RETRY, random));
        else this.#archive(pending);
      }
    }
    this.#isRunning = false;
  }

  #archive(ranges: readonly Pick<DeadLetters, "first" | "last">[]): void {
    for (const { first, last } of ranges) this.#share.state?.onDeadLetters(first, last);
    this.#share.flush();
  }

  /**
   * Writes the next dead letters to the dead-letter topic. If one batch is rejected permanently, the other batches are
   * still written.
   */
  async #writeSome(pending: readonly DeadLetters[]): Promise<void> {
    const { shares, platform } = this.#broker;
    const topic = await this.#topic();
    const letters = await runSteps(this.#letters(pending), { loop: platform, what: "dead letters" });
    const index = this.#share.key.partition % topic.partitions.length;
    let failure: LetterError | null = null;
    for (const { bytes, offsets } of batchesOf(letters, this.#maxBatchBytes(topic))) {
      const { errorCode, errorMessage } = await shares.leaders.append(topic, index, bytes);
      if (errorCode === ErrorCode.NONE) {
        shares.counters.deadLetters += offsets.length;
        this.#archive(offsets.map((offset) => ({ first: offset, last: offset })));
        continue;
      }
      const { name, retriable } = errorInfo(errorCode);
      failure = new LetterError(`cannot produce to "${topic.name}": ${errorMessage ?? name}`, retriable);
      if (retriable) break;
    }
    if (failure !== null) throw failure;
  }

  /**
   * Returns the dead-letter topic. Creates the topic if it is missing and the cluster allows that. Throws if the topic
   * must not be used.
   */
  async #topic(): Promise<TopicImage> {
    const { config, metadata, autoTopics } = this.#broker;
    const name = this.#share.config.deadLetterTopic;
    const topic = metadata.topic(name);
    const problem = deadLetterTopicProblem(name, {
      prefix: config.get(DeadLetterConfig.prefix),
      createsTopics: config.get(DeadLetterConfig.createsTopics),
      enabled: topic && (this.#topicConfig(topic, DeadLetterConfig.enabled) ?? "false"),
    });
    if (problem !== null) throw new LetterError(problem, false);
    if (topic !== undefined) return topic;
    const configs = { [DeadLetterConfig.enabled]: "true", "message.timestamp.type": "CreateTime" };
    await autoTopics.create({ name, partitions: -1, replicationFactor: -1, configs });
    if (metadata.topic(name) === undefined) throw new LetterError(`topic "${name}" does not exist yet`, true);
    // Checks again, because a client may have created the topic first.
    return await this.#topic();
  }

  #topicConfig({ name }: TopicImage, config: string): string | undefined {
    return this.#broker.metadata.image.configs.get(configResourceKey(ConfigResourceType.TOPIC, name))?.get(
      config,
    );
  }

  #maxBatchBytes(topic: TopicImage): number {
    return Number(this.#topicConfig(topic, "max.message.bytes")) ||
      this.#broker.config.get("message.max.bytes");
  }

  /** Builds the dead letters for the first offsets in `pending`, up to the limits on their number and size. */
  *#letters(pending: readonly DeadLetters[]): Steps<Letter[]> {
    const letters: Letter[] = [];
    let read = { records: new Map<number, KafkaRecord>(), endOffset: 0 };
    let bytes = 0;
    for (const range of pending) {
      for (let offset = range.first; offset <= range.last; offset++) {
        if (letters.length >= MAX_LETTERS || bytes >= MAX_BYTES) return letters;
        if (this.#share.config.copiesRecords && offset >= read.endOffset) read = yield* this.#read(offset);
        const record = this.#letter(range, offset, read.records.get(offset));
        bytes += record.value?.length ?? 0;
        letters.push({ offset, record });
        yield;
      }
    }
    return letters;
  }

  /** Reads the records from `offset` on. The result omits records that retention or compaction has deleted. */
  *#read(offset: number): Steps<{ records: Map<number, KafkaRecord>; endOffset: number }> {
    const limits = { offset, maxBytes: READ_BYTES, readCommitted: false };
    for (let attempt = 1;; attempt++) {
      const { errorCode, batches } = yield* readBatches(this.#broker, this.#share.partition, limits);
      if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return { records: new Map(), endOffset: offset + 1 };
      if (batches.length > 0) {
        const records = batches.flatMap(({ view }) => view.isControl ? [] : [...recordsOf(view)]);
        return {
          records: new Map(records.map((one) => [one.offset, one])),
          endOffset: batches.at(-1)!.lastOffset + 1,
        };
      }
      if (errorCode !== ErrorCode.NONE || attempt === REMOTE.attempts) {
        const { name } = errorInfo(errorCode || ErrorCode.REQUEST_TIMED_OUT);
        throw new LetterError(`cannot read offset ${offset}: ${name}`, true);
      }
      yield this.#broker.platform.timers.sleep(REMOTE.waitMs);
    }
  }

  /** Builds the dead letter for one record. The header that explains the failure uses the same texts as Kafka. */
  #letter(
    { count, isRejected, reason }: DeadLetters,
    offset: number,
    original?: KafkaRecord,
  ): RecordToAppend {
    const { key: { groupId, partition }, partition: { topic }, config: { hasWholeLetters } } = this.#share;
    const message = isRejected
      ? "Offset rejected by client."
      : "Offset delivery count exceeded the threshold.";
    const facts = {
      ...{ topic, partition, offset, group: groupId, deliveryCount: count, message },
      ...hasWholeLetters && reason !== null && { reason },
    };
    const headers = Object.entries(facts).map(([name, value]) => ({
      key: DeadLetterHeader[name as keyof typeof DeadLetterHeader],
      value: encodeUtf8(String(value)),
    }));
    return {
      timestamp: this.#broker.platform.clock.wallMs(),
      key: original?.key ?? null,
      value: original?.value ?? null,
      headers: hasWholeLetters ? [...original?.headers ?? [], ...headers] : headers,
    };
  }
}

/**
 * Splits dead letters into batches of at most `maxBytes`, and yields each batch with the offsets that it covers. A
 * single dead letter may exceed the limit.
 */
function* batchesOf(
  letters: readonly Letter[],
  maxBytes: number,
): Generator<{ bytes: Uint8Array; offsets: number[] }> {
  let builder = new BatchBuilder();
  let offsets: number[] = [];
  for (const { offset, record } of letters) {
    if (offsets.length > 0 && builder.uncompressedBytesWith(record) > maxBytes) {
      yield { bytes: builder.build(), offsets };
      [builder, offsets] = [new BatchBuilder(), []];
    }
    builder.append(record);
    offsets.push(offset);
  }
  yield { bytes: builder.build(), offsets };
}
