/**
 * Writes the dead letters of one share partition (KIP-1191).
 *
 * When a record is rejected or reaches the delivery limit, an entry about it goes to the group's dead-letter topic.
 * That entry is called a dead letter.
 *
 * A dead letter that the topic rejects does not block the others. With `errors.deadletterqueue.whole.record.enable`
 * ("whole letters"), it is retried until it is written. Otherwise one that is too large is written without the key and
 * value, and any other is dropped.
 *
 * A record may get two dead letters, because a new leader repeats the unfinished writes of the previous leader.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { DeadLetterConfig, deadLetterTopicProblem } from "../../../common/core/dead_letters.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { runSteps, type Work } from "../../../common/core/work/runner.ts";
import { outcomeOf, type Steps } from "../../../common/core/work/steps.ts";
import type { GivenUp } from "../../coordinator/share/share_partition.ts";
import { configResourceKey, type TopicImage } from "../../../common/metadata/image.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { type BatchLimit, batchLimitOf } from "../../../common/records/batch_limit.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { compressionOf, recordsOf } from "../../../common/records/record.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { AutoTopics } from "../auto_topics.ts";
import type { Shares } from "./shares.ts";
import type { LedShare } from "./led_share.ts";
import { type Letter, letterOf, type Original, packed, packedBatch } from "./letters.ts";

export interface DeadLetterParts {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly autoTopics: AutoTopics;
  readonly shares: Shares;
}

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
/** How long whole letters that were refused wait for their next attempt. */
const REFUSED_RETRY_MS = 10_000;
const TOO_LARGE: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
]);

/** An error that prevents writing to the dead-letter topic. */
class LetterError extends Error {
  readonly isRetriable: boolean;

  constructor(message: string, isRetriable: boolean) {
    super(message);
    this.isRetriable = isRetriable;
  }
}

export class DeadLetterWriter {
  readonly #broker: DeadLetterParts;
  readonly #share: LedShare;
  readonly #work: Work;
  /** The records whose whole letter was refused, by offset. Their next attempt comes with `#retry`. */
  readonly #deferredOffsets = new Set<number>();
  #retry: Timer | null = null;
  #isRunning = false;

  constructor(broker: DeadLetterParts, share: LedShare) {
    this.#work = { loop: broker.platform, what: "dead letters" };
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

  stop(): void {
    this.#retry?.cancel();
  }

  /** The next records that need a letter, one in each entry. */
  get #pending(): GivenUp[] {
    const pending: GivenUp[] = [];
    for (const range of this.#share.refresh()?.deadLetters ?? []) {
      for (let offset = range.first; offset <= range.last && pending.length < MAX_LETTERS; offset++) {
        if (!this.#deferredOffsets.has(offset)) pending.push({ ...range, first: offset, last: offset });
      }
    }
    return pending;
  }

  async #run(): Promise<void> {
    const { timers, random } = this.#broker.platform;
    this.#isRunning = true;
    for (let attempt = 1, pending = this.#pending; pending.length > 0; pending = this.#pending) {
      try {
        if (this.#share.config.hasDeadLetters) await this.#writeSome(pending);
        else this.#archive(pending.map(({ first }) => first));
        attempt = 1;
      } catch (error) {
        const isRetriable = error instanceof LetterError && error.isRetriable;
        const retries = this.#share.config.copiesWholeRecords || (isRetriable && attempt < MAX_ATTEMPTS);
        const outcome = retries ? "the write will be retried" : "the records are dropped";
        this.#broker.shares.counters.deadLetterFailures++;
        this.#share.warn(`failed to write dead letters; ${outcome}`, { reason: messageOf(error) });
        if (retries) await timers.sleep(backoffMs(attempt++, RETRY, random));
        else {
          this.#archive(pending.map(({ first }) => first));
          attempt = 1;
        }
      }
    }
    this.#isRunning = false;
  }

  #archive(offsets: readonly number[]): void {
    for (const offset of offsets) this.#share.refresh()?.onDeadLetters(offset, offset);
    this.#share.flush();
  }

  /** Writes the next dead letters. Throws `LetterError` if the topic takes none for now. */
  async #writeSome(pending: readonly GivenUp[]): Promise<void> {
    const topic = await this.#topic();
    const letters = await runSteps(this.#letters(pending), this.#work);
    for (const pack of packed(letters, this.#batchLimit(topic).bytes)) {
      await this.#write(topic, pack, pending);
    }
  }

  /** Writes one batch, and finishes its records. A batch that is refused is halved, to find the letters at fault. */
  async #write(topic: TopicImage, pack: readonly Letter[], pending: readonly GivenUp[]): Promise<void> {
    const { shares } = this.#broker;
    const share = this.#share;
    const limit = this.#batchLimit(topic);
    const batch = await packedBatch(pack, limit.bytes, this.#work);
    const index = share.key.partition % topic.partitions.length;
    const { errorCode, errorMessage } = batch.length > limit.bytes
      ? {
        errorCode: ErrorCode.MESSAGE_TOO_LARGE,
        errorMessage: `it has ${batch.length} bytes; raise ${limit.config} of that topic`,
      }
      : await shares.leaders.append(topic, index, batch);
    if (errorCode === ErrorCode.NONE) {
      shares.counters.deadLetters += pack.length;
      for (const { offset } of pack.filter(({ isGone }) => isGone)) {
        share.warn("a dead letter has no copy, because its record was deleted", { offset });
        share.onDeleted(1, "compaction, retention or a trim");
      }
      return this.#archive(pack.map(({ offset }) => offset));
    }
    const { name, retriable } = errorInfo(errorCode);
    const reason = `cannot produce to "${topic.name}": ${errorMessage ?? name}`;
    if (retriable) throw new LetterError(reason, true);
    if (pack.length > 1) {
      const half = pack.length >> 1;
      await this.#write(topic, pack.slice(0, half), pending);
      return await this.#write(topic, pack.slice(half), pending);
    }
    const { offset, record: { key, value } } = pack[0]!;
    const isTooLarge = TOO_LARGE.has(errorCode);
    const warn = (outcome: string) =>
      share.warn(`a dead letter is ${isTooLarge ? "too large" : "refused"}; ${outcome}`, { offset, reason });
    shares.counters.deadLetterFailures++;
    if (share.config.copiesWholeRecords) {
      warn("the write will be retried");
      this.#retryLater(offset);
    } else if (isTooLarge && (key !== null || value !== null)) {
      warn("it is written without the key and value");
      await this.#write(topic, [letterOf(share, pending.find(({ first }) => first === offset)!)], pending);
    } else {
      warn("the record is dropped");
      this.#archive([offset]);
    }
  }

  #retryLater(offset: number): void {
    this.#deferredOffsets.add(offset);
    if (this.#share.closeIfDeposed() !== null) return;
    this.#retry ??= this.#broker.platform.timers.after(REFUSED_RETRY_MS, () => {
      this.#retry = null;
      this.#deferredOffsets.clear();
      this.start();
    });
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

  #batchLimit(topic: TopicImage): BatchLimit {
    const defaults = {
      "max.message.bytes": "message.max.bytes",
      "segment.bytes": "log.segment.bytes",
    } as const;
    return batchLimitOf((name) =>
      Number(this.#topicConfig(topic, name)) || this.#broker.config.get(defaults[name])
    );
  }

  /** Builds the dead letters for the first records in `pending`, up to the limit on their size. */
  *#letters(pending: readonly GivenUp[]): Steps<Letter[]> {
    const letters: Letter[] = [];
    let read = { originals: new Map<number, Original>(), endOffset: 0 };
    let bytes = 0;
    for (const one of pending) {
      if (bytes >= MAX_BYTES) break;
      if (this.#share.config.copiesRecords && one.first >= read.endOffset) {
        read = yield* this.#read(one.first);
      }
      const original = read.originals.get(one.first);
      const letter = letterOf(this.#share, one, original);
      bytes += letter.record.value?.length ?? 0;
      letters.push({ ...letter, isGone: this.#share.config.copiesRecords && original === undefined });
      yield;
    }
    return letters;
  }

  /** Reads the records from `offset` on. The result omits records that retention or compaction has deleted. */
  *#read(offset: number): Steps<{ originals: Map<number, Original>; endOffset: number }> {
    const limits = { offset, maxBytes: READ_BYTES, wasDelivered: true };
    const { errorCode, batches } = yield* this.#share.reader.readWaiting(limits);
    const originals = new Map<number, Original>();
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return { originals, endOffset: offset + 1 };
    if (errorCode !== ErrorCode.NONE) {
      throw new LetterError(`cannot read offset ${offset}: ${errorInfo(errorCode).name}`, true);
    }
    let bytes = 0;
    for (const { view } of batches.filter(({ view }) => !view.isControl)) {
      const payload = yield* outcomeOf(payloadOf(view, this.#work));
      const compression = compressionOf(view);
      for (const record of recordsOf(view, { payload })) {
        originals.set(record.offset, { record, compression });
      }
      // A small read can hold gigabytes of compressed records.
      if ((bytes += payload.length) >= READ_BYTES) return { originals, endOffset: view.lastOffset + 1 };
    }
    return { originals, endOffset: batches.at(-1)!.lastOffset + 1 };
  }
}
