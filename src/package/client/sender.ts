/**
 * Implements `send` for clients and transactions. Validates and encodes records, and passes them to a producer in
 * order.
 */

import type { RecordToSend, SendOptions, Sent } from "./index.d.cts";
import type { ProducerOptions, ProducerRecord, RecordCallback } from "../../client/producer/options.ts";
import type { Producer } from "../../client/producer/producer.ts";
import { dueAt } from "../../client/share/due_time.ts";
import { UsageError } from "../../core/errors.ts";
import type { Clock } from "../../platform/platform.ts";
import type { RecordHeader } from "../../records/record.ts";
import { msOf } from "../../stream/dsl/groups/windows.ts";
import { type AnySerde, isBytes, type Serdes } from "../../stream/serdes/serde.ts";
import { bytesOfText } from "../../stream/serdes/small_bytes.ts";
import { typeOf } from "../../schemas/typed.ts";
import {
  ANY,
  checkOptions,
  checkValue,
  integer,
  orAborted,
  partlySent,
  type Rule,
  SIGNAL,
  TEXT,
} from "./calls.ts";
import type { ClientFormats } from "./formats.ts";
import type { PartitionCounts } from "./partitions.ts";

/**
 * The producer options. Records that are sent in the same iteration of the event loop share a batch. The size limit is
 * set high, so that only the brokers' limit has an effect.
 */
export const PRODUCER_OPTIONS = {
  isShared: true,
  lingerMs: 0,
  batchBytes: 32_768,
  maxRequestBytes: 33_554_432,
} as const satisfies Partial<ProducerOptions>;

const OPTIONS: Readonly<Record<keyof SendOptions, Rule>> = { key: ANY, value: ANY, signal: SIGNAL };
const FIELDS: Readonly<Record<keyof RecordToSend, Rule>> = {
  key: ANY,
  value: ANY,
  headers: ["an object or an array", (value) => typeOf(value) === "Object" || Array.isArray(value)],
  partition: integer(0, 2 ** 31 - 1),
  timestamp: integer(0, Number.MAX_SAFE_INTEGER),
  delay: ANY,
};
const HEADER_NAME: Rule = ["a string", (name) => typeof name === "string"];
const HEADER_VALUE: Rule = ["a string, a Uint8Array or null", (value) => value === null || isBytes(value)];

export class RecordSender {
  readonly #producer: Pick<Producer, "send" | "useNewPartitions">;
  readonly #formats: ClientFormats;
  readonly #clock: Clock;
  readonly #partitions: PartitionCounts;
  /** For each topic, the latest `send` call that has not yet passed its records to the producer. */
  readonly #waiting = new Map<string, Promise<void>>();

  constructor(
    producer: Pick<Producer, "send" | "useNewPartitions">,
    parts: { readonly formats: ClientFormats; readonly clock: Clock; readonly partitions: PartitionCounts },
  ) {
    this.#producer = producer;
    this.#formats = parts.formats;
    this.#clock = parts.clock;
    this.#partitions = parts.partitions;
  }

  async send(
    topic: string,
    given: RecordToSend | readonly RecordToSend[],
    options?: SendOptions,
  ): Promise<Sent | Sent[]> {
    checkValue("send: the topic", topic, TEXT);
    if (options !== undefined) checkOptions("send", options, OPTIONS);
    const serdes = this.#formats.serdes(options ?? {}, "serialize");
    const isList = Array.isArray(given);
    const sent = await orAborted(options?.signal, () => this.#store(topic, isList ? given : [given], serdes));
    return isList ? sent : sent[0]!;
  }

  /** Resolves when all `send` calls so far have passed their records to the producer. */
  async settled(): Promise<void> {
    await Promise.all(this.#waiting.values());
  }

  #store(topic: string, records: readonly RecordToSend[], serdes: Serdes): Promise<Sent[]> {
    return new Promise((resolve, reject) => {
      const sent = new Array<Sent | null>(records.length);
      const errors = new Array<Error>();
      let left = records.length;
      if (left === 0) return resolve([]);
      const callbackOf = (index: number): RecordCallback => ({ partition, offset, error }) => {
        sent[index] = error === null ? { partition, offset } : null;
        if (error !== null) errors[index] = error;
        if (--left > 0) return;
        if (errors.length === 0) resolve(sent as Sent[]);
        else reject(sent.length === 1 ? errors[0] : partlySent(errors[sent.indexOf(null)]!, sent));
      };
      const encode = () => Array.from(records, (record) => this.#encode(topic, record, serdes));
      const { keySerde, valueSerde } = serdes;
      // If the serdes need no schema, the records are encoded immediately. The caller may then modify its objects right
      // after calling `send`.
      const encoded = (keySerde.beforeWriting ?? valueSerde.beforeWriting) === undefined ? encode() : null;
      const pass = (): Promise<void> | undefined =>
        (keySerde.beforeWriting?.(topic) ?? valueSerde.beforeWriting?.(topic))?.then(pass) ??
          this.#refreshAndPass(topic, encoded ?? encode(), callbackOf);
      const waiting = (this.#waiting.get(topic)?.then(pass) ?? pass())?.catch(reject).then(() => {
        if (this.#waiting.get(topic) === waiting) this.#waiting.delete(topic);
      });
      if (waiting !== undefined) this.#waiting.set(topic, waiting);
    });
  }

  #refreshAndPass(
    topic: string,
    records: readonly ProducerRecord[],
    callbackOf: (index: number) => RecordCallback,
  ): Promise<void> | undefined {
    const pass = () => {
      this.#producer.useNewPartitions(topic);
      return this.#pass(topic, records, { callbackOf, from: 0 });
    };
    const highest = records.reduce((most, { partition = 0 }) => Math.max(most, partition), 0);
    return this.#partitions.refresh(topic, highest)?.then(pass) ?? pass();
  }

  /**
   * Passes the records to the producer, starting at index `from`. Returns a promise if the producer must first wait for
   * metadata or buffer space.
   */
  #pass(
    topic: string,
    records: readonly ProducerRecord[],
    { callbackOf, from }: { readonly callbackOf: (index: number) => RecordCallback; readonly from: number },
  ): Promise<void> | undefined {
    for (let index = from; index < records.length; index++) {
      const taken = this.#producer.send(topic, records[index]!, callbackOf(index));
      if (taken !== undefined) {
        return taken.then(() => this.#pass(topic, records, { callbackOf, from: index + 1 }));
      }
    }
    return undefined;
  }

  #encode(topic: string, record: RecordToSend, { keySerde, valueSerde }: Serdes): ProducerRecord {
    checkOptions("send: a record", record, FIELDS);
    const { key = null, value, headers, partition, timestamp, delay } = record;
    if (value === undefined) {
      throw new UsageError("send: missing value in a record; use null for a tombstone");
    }
    const encoded = {
      key: bytesOf(key, keySerde, topic),
      value: bytesOf(value, valueSerde, topic),
      headers: headers === undefined ? [] : headersOf(headers),
      partition,
      timestamp,
    };
    if (delay === undefined) return encoded;
    // Rounds a numeric delay up, because callers that add jitter pass fractions.
    const delayMs = msOf(typeof delay === "number" ? Math.ceil(delay) : delay, "send: delay");
    return dueAt(encoded, this.#clock.wallMs() + delayMs);
  }
}

function bytesOf(value: unknown, serde: AnySerde, topic: string): Uint8Array | null {
  if (value === null) return null;
  const bytes = serde.serialize(value, topic);
  if (bytes instanceof Uint8Array || isBytes(bytes)) return bytes;
  throw new UsageError(`send: serialize returned a value of type ${typeOf(bytes)}; expected a Uint8Array`);
}

function headersOf(given: NonNullable<RecordToSend["headers"]>): RecordHeader[] {
  const pairs = Array.isArray(given) ? given.map((one) => [one?.key, one?.value]) : Object.entries(given);
  return pairs.map(([key, one]) => {
    const value = typeof one === "string" ? bytesOfText(one) : one;
    checkValue("send: the name of a header", key, HEADER_NAME);
    checkValue(`send: header "${key}"`, value, HEADER_VALUE);
    return { key, value };
  });
}
