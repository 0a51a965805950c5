/**
 * Implements `send` for clients and transactions. It passes the records of each topic to a producer in the order of the
 * calls. A call that must first wait for metadata or a schema holds a copy of its records, within the send buffer and
 * the delivery timeout.
 */

import { Gate } from "../../common/core/work/gate.ts";
import type { Duration, RecordToSend, SendOptions, Sent, Signal } from "./index.d.cts";
import type { ClusterOptions } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { outlast } from "../../client/outlast.ts";
import { EVERY_MINUTE, SILENT_MS } from "../../client/warnings.ts";
import { recordBytes } from "../../client/producer/batch.ts";
import type { ProducerRecord, RecordCallback } from "../../client/producer/options.ts";
import type { Producer } from "../../client/producer/producer.ts";
import type { SendBuffer } from "../../client/producer/send_buffer.ts";
import type { Delays } from "../../client/share/due_time.ts";
import { assert } from "../../common/core/assert.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { ANY, type Rule, TEXT } from "../../common/core/input/rules.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { RegistryOutage } from "../../common/serdes/schemas.ts";
import type { Serdes } from "../../common/serdes/serde.ts";
import { onAbort, sendFailure, SIGNAL } from "./calls.ts";
import { delayMsOf } from "./durations.ts";
import { encodeRecord, type Encoding, snapshotOf } from "./encoding.ts";
import type { ClientFormats } from "./formats.ts";
import type { PartitionCounts } from "./partitions.ts";
import type { SendProgress } from "./health.ts";
import type { TopicWriters } from "./topic_writers.ts";
import { needsPartitioner } from "../../tools/admin/records/input/topic_writer.ts";
import type { Tracing } from "./tracing.ts";
import { Withdrawal } from "../../client/producer/withdrawal.ts";

const OPTIONS: Readonly<Record<keyof SendOptions, Rule>> = { key: ANY, value: ANY, signal: SIGNAL };
const NO_OPTIONS: SendOptions = {};
/** What a record counts in the send buffer while its schema is not known, in bytes. */
const UNENCODED_BYTES = 256;
/** The waiting calls of a topic have a backlog from this number on. */
const BACKLOG_CALLS = 8;

type TopicProducer = Pick<Producer, "send" | "open" | "isReadyFor" | "useNewPartitions">;

/** What the senders of a client share. */
export interface SenderParts {
  readonly platform: Pick<ClusterOptions, "clock" | "timers" | "random" | "logger">;
  readonly formats: ClientFormats;
  readonly partitions: PartitionCounts;
  readonly writers: TopicWriters;
  readonly delays: Delays;
  readonly buffer: SendBuffer;
  readonly deliveryTimeoutMs: number;
  readonly tracing: Tracing | null;
  readonly progress: SendProgress;
}

/** A call that has not passed its records to the producer yet. */
interface WaitingCall {
  readonly call: SendCall;
  readonly encoding: Encoding;
  /** The refresh of the partition count that the call has started, if any. */
  readonly lookup: Promise<unknown> | undefined;
  readonly sinceMs: number;
  /** Whether a key decides the partition of a record. */
  readonly hasKeys: boolean;
  records(): readonly ProducerRecord[];
  /** Ends the wait, and frees its share of the send buffer. */
  leave(): void;
}

const NOT_ARRIVED = "its metadata or schema did not arrive";

export class RecordSender {
  readonly #producer: TopicProducer;
  readonly #parts: SenderParts;
  /** By topic, the waiting calls in their order. */
  readonly #waitingCalls = new Map<string, Set<WaitingCall>>();
  /** The topics that were sent records with schema ids. */
  readonly schemaTopics = new Set<string>();
  readonly #callDequeued = new Gate();
  readonly #warnings: WarningLimiter;

  constructor(producer: TopicProducer, parts: SenderParts) {
    this.#producer = producer;
    this.#parts = parts;
    this.#warnings = new WarningLimiter(parts.platform, EVERY_MINUTE);
  }

  async send(
    topic: string,
    given: RecordToSend | readonly RecordToSend[],
    options = NO_OPTIONS,
  ): Promise<Sent | Sent[]> {
    checkValue("send: the topic", topic, TEXT);
    checkOptions("send", options, OPTIONS);
    const serdes = this.#parts.formats.serdes(options, "serialize");
    if (options.signal?.aborted) throw options.signal.reason;
    const records: readonly RecordToSend[] = Array.isArray(given) ? given : [given];
    if (records.length === 0) return [];
    const { delays, tracing, progress } = this.#parts;
    const delayed = (record: ProducerRecord, delay: Duration | Date) => {
      const nowMs = Math.ceil(delays.nowMs);
      const delayMs = delayMsOf(delay, "send: delay", nowMs);
      return delays.delayed(record, delayMs, nowMs);
    };
    const encoding = { topic, serdes, formats: options, delayed, schemas: this.#parts.formats };
    progress.onCall();
    let sent;
    try {
      sent = await (tracing === null ? this.#store(records, encoding, options) : tracing.send(
        topic,
        records.length,
        async (traced) => await this.#store(records, { ...encoding, traced }, options),
      ));
    } finally {
      progress.onEnd(sent !== undefined);
    }
    return records === given ? sent : sent[0]!;
  }

  /** Resolves when all `send` calls so far have passed their records to the producer, or have failed. */
  async settled(): Promise<void> {
    while ([...this.#waitingCalls.values()].some((calls) => calls.size > 0)) await this.#callDequeued.wait();
  }

  /** Fails the calls of a topic that have not passed their records to the producer yet. */
  giveUp(topic: string, error: Error): void {
    for (const { call } of this.#waitingCalls.get(topic) ?? []) call.fail(error);
  }

  #store(given: readonly RecordToSend[], encoding: Encoding, { signal }: SendOptions): Promise<Sent[]> {
    const { topic, serdes } = encoding;
    const { buffer, partitions, writers } = this.#parts;
    const encode = (all: readonly RecordToSend[]) => [...all].map((one) => encodeRecord(one, encoding));
    if (serdes.keySerde.beforeWriting || serdes.valueSerde.beforeWriting) this.schemaTopics.add(topic);
    const loading = schemaFor(serdes, topic);
    // `#passInOrder` waits for the schema, and reports a failure.
    loading?.catch(() => {});
    const records = loading === null ? encode(given) : null;
    const highest = (records ?? given).reduce((most, one) => Math.max(most, one?.partition ?? 0), 0);
    const lookup = partitions.refresh(topic, highest);
    // A record that was read names the partition from which it came, and that is not kept.
    const hasKeys = records?.some(needsPartitioner) ?? given.some((one) => (one?.key ?? null) !== null);
    if (
      records !== null && writers.isReadyFor(topic, hasKeys) && lookup === undefined &&
      !this.#waitingCalls.has(topic) &&
      this.#producer.isReadyFor(topic)
    ) {
      const placed = writers.placed(records, encoding);
      const call = new SendCall(given.length, signal, buffer);
      this.#pass(topic, placed, { call });
      return call.result;
    }
    const bytes = records === null ? given.length * UNENCODED_BYTES : sum(records.map(recordBytes));
    const refusal = buffer.refusal(bytes, (this.#waitingCalls.get(topic)?.size ?? 0) >= BACKLOG_CALLS);
    if (refusal !== null) throw refusal;
    const copy = snapshotOf(records ?? given);
    const call = new SendCall(given.length, signal, buffer);
    const held = () => records === null ? encode(copy as RecordToSend[]) : copy as ProducerRecord[];
    this.#enqueue(topic, { call, encoding, lookup, hasKeys, records: held }, bytes);
    return call.result;
  }

  #enqueue(topic: string, held: Omit<WaitingCall, "leave" | "sinceMs">, bytes: number): void {
    const { buffer, deliveryTimeoutMs, platform: { clock, timers } } = this.#parts;
    const calls = this.#waitingCalls.get(topic) ?? new Set();
    const timer = timers.after(deliveryTimeoutMs, () => {
      const action = `topic "${topic}": delivery timed out after ${deliveryTimeoutMs} ms`;
      held.call.fail(
        new BrokerError(action, ErrorCode.REQUEST_TIMED_OUT, NOT_ARRIVED),
      );
    });
    const reminder = timers.after(SILENT_MS, () => {
      this.#warnings.warn(
        "failed to produce records; retrying",
        { reason: `topic "${topic}": ${NOT_ARRIVED}` },
        { key: topic },
      );
    });
    const leave = () => {
      if (calls.delete(waiting)) buffer.usedBytes -= bytes;
      timer.cancel();
      reminder.cancel();
      this.#callDequeued.open();
    };
    const waiting = { ...held, leave, sinceMs: clock.monotonicMs() };
    held.call.onFailed = leave;
    buffer.usedBytes += bytes;
    calls.add(waiting);
    if (this.#waitingCalls.has(topic)) return;
    this.#waitingCalls.set(topic, calls);
    void this.#passInOrder(topic, calls);
  }

  /** Passes the waiting calls of a topic to the producer, including those that come meanwhile. Never rejects. */
  async #passInOrder(topic: string, calls: ReadonlySet<WaitingCall>): Promise<void> {
    const { writers } = this.#parts;
    for (const waiting of calls) {
      const { serdes } = waiting.encoding;
      // An error also fails the calls behind that need the same lookup. Each would otherwise wait for its own attempt.
      let isAffected = ({ encoding }: WaitingCall) =>
        encoding.serdes.keySerde === serdes.keySerde && encoding.serdes.valueSerde === serdes.valueSerde;
      try {
        if (!await this.#loadSchemas(topic, serdes, () => calls.has(waiting))) continue;
        await waiting.lookup;
        isAffected = () => true;
        while (calls.has(waiting)) {
          if (!this.#producer.isReadyFor(topic)) await this.#producer.open(topic);
          else if (writers.isReadyFor(topic, waiting.hasKeys)) break;
          else await this.#openWriter(topic, waiting.hasKeys, () => calls.has(waiting));
        }
        isAffected = (other) => other === waiting;
        if (!calls.has(waiting)) continue;
        const records = writers.placed(waiting.records(), waiting.encoding);
        waiting.leave();
        this.#pass(topic, records, waiting);
      } catch (error) {
        for (const other of new Set([waiting, ...calls])) if (isAffected(other)) other.call.fail(error);
      }
    }
    this.#waitingCalls.delete(topic);
  }

  /** Retries while the brokers are down. Gives up if the call has timed out or was aborted meanwhile. */
  #openWriter(topic: string, hasKeys: boolean, isWanted: () => boolean) {
    const { platform, writers } = this.#parts;
    return outlast(platform, () => writers.open(topic, hasKeys), {
      what: "look up a topic",
      timeoutMs: Infinity,
      isWanted,
    })
      .catch((error) => isWanted() ? Promise.reject(error) : undefined);
  }

  /** Retries while the registry is down. Resolves with false if the call has timed out or was aborted meanwhile. */
  async #loadSchemas(topic: string, serdes: Serdes, isWanted: () => boolean): Promise<boolean> {
    const load = async () => {
      for (let loading; (loading = schemaFor(serdes, topic)) !== null;) await loading;
    };
    const isTransient = (error: unknown) => error instanceof RegistryOutage;
    try {
      await outlast(this.#parts.platform, load, {
        what: "load a schema",
        timeoutMs: Infinity,
        isWanted,
        isTransient,
      });
      return true;
    } catch (error) {
      if (isTransient(error)) return false;
      throw error;
    }
  }

  /** Passes records to a producer that is ready for their topic. The producer copies their bytes at once. */
  #pass(
    topic: string,
    records: readonly ProducerRecord[],
    { call, sinceMs }: { readonly call: SendCall; readonly sinceMs?: number },
  ): void {
    const { withdrawal } = call;
    const needsNoExtraFields = withdrawal === undefined && sinceMs === undefined;
    this.#producer.useNewPartitions(topic);
    records.forEach((record, index) => {
      const later = this.#producer.send(
        topic,
        needsNoExtraFields ? record : { ...record, withdrawal, sinceMs },
        call.callbackOf(index),
      );
      assert(later === undefined, "a producer with a send buffer takes or refuses a record at once");
    });
  }
}

/** Loads the schemas with which a topic's records are written. Returns null if they are loaded, or none is needed. */
function schemaFor({ keySerde, valueSerde }: Serdes, topic: string): Promise<void> | null {
  return keySerde.beforeWriting?.(topic) ?? valueSerde.beforeWriting?.(topic) ?? null;
}

const ABORTED = new Error("the send was aborted");
/** What the objects around a record count in the send buffer, in bytes. Tiny records would otherwise have no limit. */
const TRACKING_BYTES = 128;

/**
 * One call of `send`. It collects the results of its records, and settles when all have one. If its signal is aborted,
 * it rejects at once and cancels the records that were not sent yet.
 */
class SendCall {
  readonly result: Promise<Sent[]>;
  /** Undefined if the call has no signal. */
  readonly withdrawal: Withdrawal | undefined;
  /** Called by {@link fail}, but not for the errors of individual records. */
  onFailed: () => void = () => {};
  readonly #settle = Promise.withResolvers<Sent[]>();
  readonly #sent: (Sent | null)[];
  readonly #stopListening: () => void = () => {};
  readonly #buffer: SendBuffer;
  readonly #unconfirmed: number[] = [];
  #heldBytes: number;
  #left: number;
  #firstFailure: { readonly index: number; readonly error: Error } | null = null;

  /** Throws `BufferFullError` if the buffer has no room to track `count` records. */
  constructor(count: number, signal: Signal | undefined, buffer: SendBuffer) {
    this.#buffer = buffer;
    this.#heldBytes = count * TRACKING_BYTES;
    const refusal = buffer.refusal(this.#heldBytes, false);
    if (refusal !== null) throw refusal;
    buffer.usedBytes += this.#heldBytes;
    this.result = this.#settle.promise;
    this.#sent = new Array(count);
    this.#left = count;
    this.withdrawal = signal && new Withdrawal();
    this.#stopListening = onAbort(signal, () => this.fail(signal!.reason));
  }

  callbackOf(index: number): RecordCallback {
    return ({ partition, offset, error, mayBeStored }) => {
      if (mayBeStored) this.#unconfirmed.push(index);
      this.#sent[index] = error === null ? { partition, offset } : null;
      if (error !== null && index < (this.#firstFailure?.index ?? Infinity)) {
        this.#firstFailure = { index, error };
      }
      if (--this.#left === 0) this.#end();
    };
  }

  /** Rejects the call. If the call has a signal, the producer also drops those of its records that were never sent. */
  fail(reason: unknown): void {
    this.#release();
    this.#settle.reject(reason);
    this.withdrawal?.withdraw(ABORTED);
    this.onFailed();
  }

  #release(): void {
    this.#stopListening();
    this.#buffer.usedBytes -= this.#heldBytes;
    this.#heldBytes = 0;
  }

  #end(): void {
    this.#release();
    const error = this.#firstFailure?.error;
    if (error === undefined) this.#settle.resolve(this.#sent as Sent[]);
    else this.#settle.reject(sendFailure(error, this.#sent, this.#unconfirmed));
  }
}
