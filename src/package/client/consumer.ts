/**
 * Implements `client.consume`: an async iterator over records or batches. It reads as a group member, or from all or
 * chosen partitions if there is no group.
 *
 * Reading starts with the iteration, and the consumer closes when the loop ends. A record counts as processed when the
 * loop asks for the next one, or when the application commits without explicit offsets. A "run" is the fetched records
 * of one partition that the loop is working through. The cluster is "replaced" when its id changes; the consumer then
 * reports its partitions as lost and starts again.
 */

import type {
  Batch,
  ConsumeOptions,
  Consumer,
  PartitionOffset,
  Pausable,
  ReceivedRecord,
  Subscribed,
  TopicPartition,
  UnreadableRecordError,
} from "./index.d.cts";
import { Cluster } from "../../client/cluster.ts";
import type { RecordSource } from "../../client/consumer/record_source.ts";
import { BrokerError } from "../../client/errors.ts";
import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import { flatten, keyOf } from "../../client/group/topic_partitions.ts";
import { isOutage, isOutageOrMissingTopic, outlast } from "../../client/outlast.ts";
import { UsageError } from "../../common/core/errors.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { FUNCTION, integer, TEXT } from "../../common/core/input/rules.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { RegistryOutage } from "../../common/serdes/schemas.ts";
import type { Serdes } from "../../common/serdes/serde.ts";
import { onAbort, publicErrorOf, publicly, throwPublic, UnreadableError } from "./calls.ts";
import { replacedError } from "./cluster_identity.ts";
import { checkConsumeOptions, outageTimeoutMsOf, prepareReader } from "./consume_settings.ts";
import { checkPlace, COMMIT_FIELDS, Pauses, positionOf, SEEK_FIELDS } from "./places.ts";
import type { ReaderParts } from "./reader_parts.ts";
import { closeOwner, JobScope } from "./running_jobs.ts";
import { Subscription } from "./subscription.ts";
import type { Processing } from "./tracing.ts";
import type { FetchedCursor, FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import { decodeRecord, schemasFor } from "./formats.ts";

/**
 * After this many milliseconds of the application's work, the event loop, the group and the other partitions have their
 * turn. An application that never waits would otherwise send no heartbeat, and a slow one would starve other
 * partitions.
 */
const TURN_MS = 100;
const BATCH_SIZE = 500;

export class RecordConsumer<V, K> implements Consumer<V, K> {
  #options: ConsumeOptions<V, K>;
  readonly #parts: ReaderParts;
  #serdes: Serdes;
  /** The consumer's own connections. A waiting fetch would block other requests on a shared connection. */
  #cluster: Cluster;
  #subscription: Subscription;
  /** Whether the cluster was replaced, and the loop has not started over in the new one yet. */
  #isReplaced = false;
  readonly #stopFollowing: () => void;
  readonly #onFailure: (error: unknown) => void;
  readonly #pauses = new Pauses();
  /** The partitions that the application was told of, by their keys. */
  readonly #assigned = new Map<string, TopicPartition>();
  #reader: RecordSource | null = null;
  #run: RecordRun<V, K> | null = null;
  #turnEndMs = 0;
  #hasLoop = false;
  /** Whether the application is working on a record or a batch, and the span of that work. */
  #isProcessing = false;
  #span: Processing | undefined;
  /** When the loop has last moved on, and when a leader has last responded, on the monotonic clock. */
  #stepMs = 0;
  #responseMs = 0;
  #closing: Promise<void> | null = null;

  constructor(
    topics: Subscribed | readonly Subscribed[],
    options: ConsumeOptions<V, K>,
    parts: ReaderParts,
  ) {
    checkConsumeOptions(options);
    this.#options = { ...options };
    this.#parts = parts;
    this.#serdes = parts.formats.serdes(options, "deserialize");
    this.#cluster = new Cluster(parts.identity.pinned());
    this.#subscription = new Subscription(this.#cluster, topics, positionOf(options.from ?? "start"));
    if (options.group !== undefined && this.#subscription.chosen.length > 0) {
      throw new UsageError(
        'consume: partitions cannot be chosen with the option "group", which assigns them',
      );
    }
    this.#onFailure = parts.failures.onStart("consumer", this.#subscription.description, options.group);
    this.#stopFollowing = parts.identity.onReplaced(() => this.#onReplaced());
    parts.open.add(this);
  }

  [Symbol.asyncIterator](): AsyncGenerator<ReceivedRecord<V, K>, void> {
    return this.#loop((run) => run.take());
  }

  batches(options: { readonly size?: number | undefined } = {}): AsyncGenerator<Batch<V, K>, void> {
    publicly(() => checkOptions("batches", options, { size: integer(1, 2 ** 31 - 1) }));
    const { size = BATCH_SIZE } = options;
    return this.#loop((run) => run.takeBatch(size));
  }

  async each(handle: (record: ReceivedRecord<V, K>) => unknown): Promise<void> {
    publicly(() => checkValue("each: the handler", handle, FUNCTION));
    for await (const record of this) {
      const span = this.#span;
      try {
        await (span === undefined ? handle(record) : span.run(() => handle(record)));
      } catch (error) {
        span?.fail(error);
        if (this.#closing === null) this.#onFailure(error);
        throw error;
      }
    }
  }

  /**
   * For `client.health`: the time spent on the current record, or else the time without progress or a leader's
   * response. A consumer that has not started, or has only paused partitions, reports 0 between records.
   */
  stall() {
    const nowMs = this.#cluster.options.clock.monotonicMs();
    const reader = this.#reader;
    const hasJoined = reader instanceof GroupConsumer ? reader.generationId >= 0 : reader !== null;
    const isResting = !this.#hasLoop ||
      (hasJoined && this.#isAllPaused);
    const sinceMs = this.#isProcessing
      ? this.#stepMs
      : isResting
      ? nowMs
      : Math.max(this.#stepMs, this.#responseMs);
    const topics = [
      ...new Set([...this.#subscription.topics, ...this.#subscription.chosen.map(({ topic }) => topic)]),
    ];
    return { part: "consumer", topics, forMs: nowMs - sinceMs } as const;
  }

  async *#loop<T extends ReceivedRecord<V, K> | Batch<V, K>>(
    take: (run: RecordRun<V, K>) => T,
  ): AsyncGenerator<T, void> {
    if (this.#hasLoop) {
      throw new TypeError("consume: a consumer can be iterated only once; call consume again for a new one");
    }
    this.#hasLoop = true;
    const { clock } = this.#cluster.options;
    const { signal, group } = this.#options;
    const { tracing } = this.#parts;
    this.#stepMs = clock.monotonicMs();
    // An abort signal closes the consumer at once. But if the application is processing a record, the consumer closes
    // only after that record, so that the last commit includes the record.
    const stopListening = onAbort(signal, () => void (this.#isProcessing || this.close()));
    try {
      await this.#unlessReplaced(this.#open(isOutage));
      for (let run = await this.#nextRun(); run !== null; run = await this.#nextRun()) {
        while (!run.isInterrupted && this.#closing === null) {
          let item;
          try {
            const loading = run.prepare();
            if (loading !== null) await loading;
            else if (run.isOver) break;
            else item = take(run);
          } catch (error) {
            await this.#recoverFromReadError(error, run);
          }
          if (item !== undefined) {
            this.#isProcessing = true;
            this.#span = tracing?.process("records" in item ? item.records : item, group);
            yield item;
            this.#endBody();
            run.processedTo = run.takenTo;
          }
          if (signal?.aborted) return;
          if ((this.#stepMs = clock.monotonicMs()) >= this.#turnEndMs) break;
        }
      }
    } catch (error) {
      if (this.#closing !== null) return;
      this.#onFailure(error);
      throwPublic(error);
    } finally {
      this.#endBody();
      stopListening();
      await this.#close().catch(throwPublic);
    }
  }

  get #isAllPaused(): boolean {
    return [...this.#assigned.values()].every((place) => this.#pauses.has(place));
  }

  #endBody(): void {
    this.#isProcessing = false;
    this.#span?.end();
    this.#span = undefined;
  }

  /** Waits for a registry that is down, or does with an unreadable record what the application has chosen. */
  async #recoverFromReadError(error: unknown, run: RecordRun<V, K>): Promise<void> {
    const { onUnreadable = "throw" } = this.#options;
    if (this.#isReplaced) return;
    if (error instanceof RegistryOutage) return void await this.#unlessReplaced(this.#awaitRegistry(run));
    if (!(error instanceof UnreadableError) || onUnreadable === "throw") throw error;
    if (onUnreadable === "skip") {
      this.#cluster.options.logger.warn("skipped a record that cannot be read", { reason: error.message });
    } else {
      this.#isProcessing = true;
      await onUnreadable(publicErrorOf(error) as UnreadableRecordError);
      this.#isProcessing = false;
    }
    run.skip(error);
  }

  /**
   * Retries loading a schema while the registry is down. Any other failure is kept in the run, which throws it later.
   */
  #awaitRegistry(run: RecordRun<V, K>): Promise<void> {
    const isTransient = (error: unknown) => error instanceof RegistryOutage;
    const load = async () => {
      run.retry();
      await run.prepare();
      try {
        void run.prepare();
      } catch (error) {
        if (isTransient(error)) throw error;
      }
    };
    return outlast(this.#cluster.options, load, { ...this.#retryPolicy("load a schema"), isTransient });
  }

  #retryPolicy(what: string) {
    return {
      what,
      timeoutMs: outageTimeoutMsOf(this.#options),
      isWanted: () => this.#closing === null && !this.#isReplaced,
    };
  }

  /** Ends the current run, and waits for the next one. Resolves with null when the consumer is closed. */
  async #nextRun(): Promise<RecordRun<V, K> | null> {
    if (this.#closing !== null) return null;
    const { clock, timers } = this.#cluster.options;
    this.#reportProcessed();
    if (this.#run?.isOver === false) this.#reader!.putBack(this.#run.processedTo);
    this.#run = null;
    let fetched;
    do {
      while (this.#isReplaced && this.#closing === null) await this.#startOver();
      if (this.#closing !== null) return null;
      fetched = await this.#unlessReplaced(this.#reader!.next());
    } while (this.#isReplaced);
    if (fetched === null || this.#closing !== null) return null;
    const run = this.#run = new RecordRun<V, K>(fetched, this.#serdes);
    // The application may have paused or moved the partition since the reader chose the records.
    run.isInterrupted = this.#pauses.has(fetched);
    if (this.#reader!.given !== fetched) this.#dropRun();
    if ((this.#stepMs = clock.monotonicMs()) < this.#turnEndMs) return run;
    await timers.yield();
    this.#turnEndMs = clock.monotonicMs() + TURN_MS;
    return run;
  }

  async commit(offsets?: readonly PartitionOffset[]): Promise<void> {
    // The records of a former cluster are gone, so nothing is left to commit.
    if (this.#isReplaced) return;
    const committed = publicly(() =>
      this.#prepareCommit("commit", offsets).commit(offsets?.map(offsetToCommit))
    );
    await this.#unlessReplaced(committed).catch(throwPublic);
  }

  /** Returns the offsets and the group membership that `Transaction.commitOffsets` needs. */
  async progress(offsets?: readonly PartitionOffset[]): Promise<ReturnType<GroupConsumer["progress"]>> {
    if (this.#isReplaced) throw replacedError("cannot commit offsets");
    if (this.#options.autoCommit === false) {
      const member = this.#prepareCommit("commitOffsets", offsets);
      const seeks = offsets === undefined ? member.awaitSeeks() : null;
      if (seeks !== null) await seeks;
      return member.progress(offsets?.map(offsetToCommit));
    }
    throw new UsageError(
      'commitOffsets: this consumer does not allow manual commits; pass the options "group" and ' +
        '"autoCommit: false" to consume()',
    );
  }

  pause(targets?: Pausable | readonly Pausable[]): void {
    publicly(() => this.#setPaused("pause", targets));
  }

  resume(targets?: Pausable | readonly Pausable[]): void {
    publicly(() => this.#setPaused("resume", targets));
  }

  seek(to: Parameters<Consumer["seek"]>[0]): void {
    publicly(() => {
      const place = this.#assigned.get(keyOf(checkPlace("seek", to, SEEK_FIELDS)));
      if (place === undefined) {
        throw new UsageError(
          `seek: ${keyOf(to)} is not assigned to this consumer; seek in onAssigned, or later`,
        );
      }
      this.#reportProcessed();
      if (this.#run !== null && keyOf(this.#run.fetched) === keyOf(place)) this.#dropRun();
      this.#reader?.seek(place, positionOf(to.offset));
    });
  }

  close(): Promise<void> {
    // Ignores the error here, because the loop reports it.
    return closeOwner(this, () => this.#close().catch(() => {}));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #close(): Promise<void> {
    return this.#closing ??= this.#closeReader().finally(() => {
      this.#cluster.close();
      this.#parts.open.delete(this);
    });
  }

  async #closeReader(): Promise<void> {
    const { timers, requestTimeoutMs, logger } = this.#cluster.options;
    const reader = this.#reader;
    this.#subscription.stop();
    this.#stopFollowing();
    if (reader === null) return await Promise.resolve().then(() => this.#onRevoked(null, true));
    this.#reportProcessed();
    this.#dropRun();
    // Waits for a moment, so that `#closing` is set before `onRevoked` can call `close`.
    const closed = Promise.resolve().then(() => reader.close()).then(() => true);
    try {
      if (await within(timers, requestTimeoutMs, closed) !== null) return await this.#onRevoked(null, true);
      logger.warn("a consumer was closed without its last commit", {
        reason: `timeout after ${requestTimeoutMs} ms`,
      });
      if (reader instanceof GroupConsumer) reader.disconnect();
    } finally {
      this.#reader = null;
      this.#assigned.clear();
    }
  }

  /** Gives up all that belongs to the former cluster. The loop starts over after the application's current record. */
  #onReplaced(): void {
    this.#isReplaced = true;
    this.#dropRun();
    this.#subscription.stop();
    this.#reader?.abandon();
    this.#reader = null;
    this.#cluster.close();
  }

  /** Resolves with null if the work fails because its cluster was replaced. */
  #unlessReplaced<T>(work: Promise<T>): Promise<T | null> {
    const cluster = this.#cluster;
    return work.catch((error) => {
      if (this.#isReplaced || cluster !== this.#cluster) return null;
      throw error;
    });
  }

  async #startOver(): Promise<void> {
    await this.#onRevoked(null, true);
    if (this.#closing !== null) return;
    const { identity, formats, cluster: { clock } } = this.#parts;
    if (this.#options.from === "end" && this.#responseMs > 0) {
      // The end of the new cluster would skip the records that producers have sent to it already.
      const silentMs = clock.monotonicMs() - this.#responseMs;
      this.#options = { ...this.#options, from: new Date(clock.wallMs() - silentMs) };
    }
    this.#isReplaced = false;
    this.#serdes = formats.serdes(this.#options, "deserialize");
    this.#cluster = new Cluster(identity.pinned());
    this.#subscription = this.#subscription.inCluster(
      this.#cluster,
      positionOf(this.#options.from ?? "start"),
    );
    await this.#unlessReplaced(this.#open(isOutageOrMissingTopic));
  }

  /** Creates the reader. `isTransient` chooses the errors to retry. */
  async #open(isTransient: (error: unknown) => boolean): Promise<void> {
    const listener = {
      onAssigned: (partitions: TopicPartitions) => this.#onAssigned(partitions),
      onRevoked: (partitions: TopicPartitions) => this.#onRevoked(partitions, false),
      onLost: (partitions: TopicPartitions) => this.#onRevoked(partitions, true),
    };
    const { options: platform } = this.#cluster;
    const onResponse = () => this.#responseMs = platform.clock.monotonicMs();
    const parts = { subscription: this.#subscription, listener, onResponse };
    const prepare = () => prepareReader(this.#cluster, this.#options, parts);
    const create = await outlast(platform, prepare, {
      ...this.#retryPolicy("start a consumer"),
      isTransient,
    });
    if (this.#closing !== null || this.#isReplaced) return;
    const reader = this.#reader = create();
    this.#subscription.follow((topics) => reader.subscribe(topics));
  }

  async #onAssigned(partitions: TopicPartitions): Promise<void> {
    for (const place of flatten(partitions)) {
      this.#assigned.set(keyOf(place), place);
      if (this.#pauses.has(place)) this.#reader?.pause(place);
    }
    const { onAssigned, group } = this.#options;
    this.#responseMs = this.#cluster.options.clock.monotonicMs();
    if (partitions.size > 0) {
      this.#parts.events.emit({ type: "partitions.assigned", group, partitions: flatten(partitions) });
    }
    if (onAssigned !== undefined && partitions.size > 0) {
      await this.#runCallback(() => onAssigned(flatten(partitions)));
    }
  }

  /** Reports revoked or lost partitions to the application; null means all assigned partitions. */
  async #onRevoked(partitions: TopicPartitions | null, lost: boolean): Promise<void> {
    const places = partitions === null ? [...this.#assigned.values()] : flatten(partitions);
    const forget = () => places.forEach((place) => this.#assigned.delete(keyOf(place)));
    const { onRevoked, group } = this.#options;
    const copies = () => places.map((place) => ({ ...place }));
    if (places.length > 0) {
      this.#parts.events.emit({ type: "partitions.revoked", group, partitions: copies(), lost });
    }
    if (lost) forget();
    if (onRevoked === undefined || places.length === 0) return forget();
    await this.#runCallback(() => onRevoked(copies(), { lost })).finally(forget);
  }

  /** Runs a callback of the application. Closing waits for the callback, so a `close` inside it must not wait. */
  async #runCallback(callback: () => unknown): Promise<void> {
    const scope = new JobScope([this, this.#parts.open]);
    try {
      await scope.run(callback);
    } finally {
      scope.end();
    }
  }

  #setPaused(call: "pause" | "resume", targets: Pausable | readonly Pausable[] | undefined): void {
    const all = targets === undefined ? [undefined] : [targets].flat();
    for (const one of targets === undefined ? [] : all) {
      if (typeof one === "string") checkValue(`${call}: the topic`, one, TEXT);
      else checkPlace(call, one!);
    }
    const wasResting = this.#isAllPaused;
    for (const one of all) {
      this.#pauses.set(one, call === "pause");
      const topic = typeof one === "object" ? one.topic : one;
      if (topic === undefined || this.#subscription.includes(topic)) continue;
      this.#cluster.options.logger.warn(`${call} has no effect`, {
        reason: `the consumer does not read topic "${topic}"`,
      });
    }
    if (call === "resume" && wasResting) this.#responseMs = this.#cluster.options.clock.monotonicMs();
    for (const place of this.#assigned.values()) {
      this.#reader?.[this.#pauses.has(place) ? "pause" : "resume"](place);
    }
    if (this.#run !== null && this.#pauses.has(this.#run.fetched)) this.#run.isInterrupted = true;
  }

  /** Returns the group member for a commit of `offsets`. Without them, the current record counts as processed. */
  #prepareCommit(call: string, offsets: readonly PartitionOffset[] | undefined): GroupConsumer {
    const { group } = this.#options;
    if (group === undefined) {
      throw new UsageError(`${call}: the consumer has no group; pass the option "group" to consume()`);
    }
    if (!(this.#reader instanceof GroupConsumer)) {
      throw new UsageError(`${call}: the consumer is not running; call this inside its for await loop`);
    }
    if (offsets !== undefined) checkValue(`${call}: the offsets`, offsets, ["an array", Array.isArray]);
    const foreign = offsets?.find((one) => !this.#assigned.has(keyOf(checkPlace(call, one, COMMIT_FIELDS))));
    if (foreign !== undefined) {
      const action = `cannot commit the offset of ${keyOf(foreign)} for group "${group}"`;
      throw new BrokerError(
        action,
        ErrorCode.ILLEGAL_GENERATION,
        "the partition is not assigned to this consumer",
      );
    }
    if (offsets === undefined && this.#run !== null) this.#run.processedTo = this.#run.takenTo;
    this.#reportProcessed();
    return this.#reader;
  }

  #reportProcessed(): void {
    const run = this.#run;
    if (run === null || run.reportedTo === run.processedTo) return;
    run.reportedTo = run.processedTo;
    if (this.#reader instanceof GroupConsumer) this.#reader.processed(run.fetched, run.processedTo);
  }

  /** Ends the current run without telling the reader of it again. */
  #dropRun(): void {
    if (this.#run !== null) this.#run.isInterrupted = true;
    this.#run = null;
  }
}

/** Copies an offset, because the commit may wait for an earlier one. */
function offsetToCommit({ topic, partition, offset, metadata }: PartitionOffset) {
  return { topic, partition, offset, metadata: metadata ?? null };
}

/**
 * A cursor over the fetched records of one partition, for the loop of `client.consume`. It loads schemas and decodes
 * records on demand. The consumer maintains `processedTo`, `reportedTo` and `isInterrupted`.
 */
class RecordRun<V, K> {
  readonly fetched: FetchedRecords;
  /** The offset after the last record that the application has got. */
  takenTo: number;
  /** The offset after the last record that the application has finished. */
  processedTo: number;
  /** The `processedTo` that the group member knows of. */
  reportedTo: number;
  /** Whether the application must get no more of the records now. */
  isInterrupted = false;
  /** Whether {@link prepare} has found no more records. */
  isOver = false;
  readonly #serdes: Serdes;
  readonly #records: FetchedCursor;
  #next: FetchedRecord | null = null;
  /** Whether the schemas of `#next` were asked for. */
  #isChecked = false;
  #loading: Promise<void> | null = null;
  /**
   * The error of a schema load, or of the record that ended a batch early. {@link prepare} throws it until {@link
   * retry} or {@link skip} is called.
   */
  #failure: { readonly error: unknown } | null = null;

  constructor(fetched: FetchedRecords, serdes: Serdes) {
    this.fetched = fetched;
    this.takenTo = this.processedTo = this.reportedTo = fetched.fromOffset;
    this.#serdes = serdes;
    this.#records = fetched.cursor();
  }

  /** Finds the next record. If it returns a promise, the record's schemas are loading; await it, and call again. */
  prepare(): Promise<void> | null {
    if (this.#failure !== null) throw this.#failure.error;
    if ((this.#next !== null && this.#isChecked) || this.isOver) return this.#loading;
    this.#next ??= this.#records.next();
    this.#isChecked = true;
    this.isOver = this.#next === null;
    const loading = this.#next && schemasFor(this.#serdes, this.fetched, this.#next);
    if (loading === null) return null;
    return this.#loading = loading.then(
      () => void (this.#loading = null),
      (error) => void (this.#failure = { error }),
    );
  }

  /** Forgets the failure to load a schema, so that {@link prepare} tries again. */
  retry(): void {
    this.#failure = this.#loading = null;
    this.#isChecked = false;
  }

  /** Passes over the record that has failed with `error`. */
  skip({ record }: UnreadableError): void {
    this.#failure = this.#loading = this.#next = null;
    this.processedTo = this.takenTo = record.offset + 1;
  }

  /** Decodes the record that {@link prepare} has found. */
  take(): ReceivedRecord<V, K> {
    const record = decodeRecord<V, K>(this.#serdes, this.fetched, this.#next!);
    this.takenTo = record.offset + 1;
    this.#next = null;
    return record;
  }

  /** Like {@link take}, and adds the records that follow without a wait, up to `size` in all. */
  takeBatch(size: number): Batch<V, K> {
    const records = [this.take()];
    try {
      while (records.length < size && this.prepare() === null && !this.isOver) records.push(this.take());
    } catch (error) {
      this.#failure = { error };
    }
    const { topic, partition, endOffset } = this.fetched;
    return { topic, partition, records, endOffset };
  }
}
