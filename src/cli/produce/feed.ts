/**
 * The main loop of `sluice produce`: turns input lines into records, and passes them to the producer in input order. It
 * parses and encodes the buffered lines as one batch. An invalid line counts as a failure, and the loop continues. A
 * record that the topic cannot take ends the input. Without a producer, the loop only checks the input.
 */

import { OperationError } from "../../tools/admin/errors.ts";
import { type Draft, type InputRecord, isEncoded } from "../../tools/admin/records/input_record.ts";
import { isCompacted, isPlainJson, type TopicWriter } from "../../tools/admin/records/input/topic_writer.ts";
import type { PartitionerName } from "../../client/partitioner.ts";
import type { Cluster } from "../../client/cluster.ts";
import { recordBytes } from "../../client/producer/batch.ts";
import type { DeliveryReport } from "../../client/producer/options.ts";
import type { Producer } from "../../client/producer/producer.ts";
import { Delays } from "../../client/share/due_time.ts";
import { OPEN_OBJECT } from "../../common/core/text/json_characters.ts";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { indexOfBytes } from "../../common/core/collections/lists.ts";
import { UsageError } from "../../common/core/errors.ts";
import { humanBytes } from "../../common/core/text/amounts.ts";
import { BATCH_HEADER_BYTES } from "../../common/records/batch.ts";
import { BatchBuilder, type BatchOptions, RecordRanges } from "../../common/records/batch_builder.ts";
import { type CliContext, complain } from "../context.ts";
import { type Lines, TOO_LONG, UnreadableRest } from "../shared/records/lines.ts";
import type { Interrupts } from "../shared/terminal/interrupt.ts";
import type { ProduceOptions } from "./command.ts";
import { countWarning, isVerbatim, type Item, type RecordMaker, type WarningCounts } from "./records.ts";
import type { RecordEncoder } from "./schemas.ts";

/** The most lines in a batch. Larger batches exceed the CPU cache, and survive minor garbage collections. */
const BATCH_LINES = 1_024;
/** The number of lines between yields to the event loop. */
const LINES_PER_YIELD = 5_000;

/** The objects that the functions for sending records share. */
export interface Sending {
  readonly cluster: Cluster;
  readonly options: ProduceOptions;
  readonly context: CliContext;
  readonly tally: Tally;
  readonly interrupts: Interrupts;
}

/** The topic that the records are for. */
export interface Destination {
  readonly writer: TopicWriter;
  /** Examines the topic, which a plain JSON object needs first; null once that is done. */
  examine: (() => Promise<void>) | null;
  /** Creates the topic and registers the schemas; null once both exist. Refused input must not cause that. */
  prepare: (() => Promise<void>) | null;
  readonly rules: BrokerRules;
  /** Encodes keys and values with their schemas; null if no schema is used. */
  readonly encoder: RecordEncoder | null;
}

/** The lines of one file or other input, and the function that turns them into records. */
export interface Input {
  readonly lines: Lines<Item>;
  /** The name of the file for messages; undefined unless there are several. */
  readonly name: string | undefined;
  readonly maxLineBytes: number;
  readonly make: RecordMaker;
  readonly warningCounts: WarningCounts;
}

export class Feeder {
  readonly #sending: Sending;
  readonly #to: Destination;
  readonly #producer: Producer | null;
  readonly #delays: Delays;
  readonly #pace: Pace | null;
  #input!: Input;
  /** For each line of the current batch: its record, why it has none, or null if it is left out. */
  #drafts: (Draft | Error | null)[] = [];
  /** The same lines after encoding, and the index of the first one that is neither sent nor reported. */
  #records: (InputRecord | Error | null)[] = [];
  #at = 0;
  /** The number of lines that were sent, reported or left out. */
  #doneLines = 0;
  /** Whether the next record has waited for --rate. */
  #isDue = false;
  /** The record of the last line, if the topic has taken it. */
  #last: InputRecord | null = null;

  constructor(sending: Sending, to: Destination, producer: Producer | null) {
    this.#sending = sending;
    this.#to = to;
    this.#delays = new Delays(sending.cluster);
    this.#producer = producer;
    const { rate } = sending.options;
    this.#pace = rate === undefined || producer === null ? null : new Pace(rate);
  }

  get isStopped(): boolean {
    return this.#sending.interrupts.asked || this.#sending.tally.inputError !== null;
  }

  /** Sends lines until the input ends or the command is stopped. */
  async run(input: Input): Promise<void> {
    const { interrupts, tally } = this.#sending;
    this.#input = input;
    this.#doneLines = 0;
    const onUnreadable = (error: unknown) => {
      if (!(error instanceof UnreadableRest)) throw error;
      tally.inputError = this.#inFile(error.message);
      return false;
    };
    while (!this.isStopped && await interrupts.unlessInterrupted(input.lines.fill().catch(onUnreadable))) {
      await interrupts.unlessInterrupted(this.#sendBuffered());
    }
    const hasUnsent = () =>
      this.#at < this.#drafts.length || input.lines.next() !== undefined || input.lines.isHolding?.();
    if (interrupts.asked && this.#producer !== null && hasUnsent()) {
      await complain(
        this.#sending.context,
        `interrupted; ${this.#nextLine} and all later ones were not sent`,
      );
    }
  }

  /** Sends all buffered lines. Records may point into the read buffer, so it must not be filled before. */
  async #sendBuffered(): Promise<void> {
    const { options, context } = this.#sending;
    const isCopied = isVerbatim(options) && this.#input.lines.takeWhile !== undefined &&
      (options.rate ?? options.delayMs) === undefined;
    const copies = () => isCopied && !this.#to.writer.hasSchemas && this.#last?.warnings === undefined;
    while (!this.isStopped) {
      const first = this.#doneLines;
      if (!this.#takeBatch(copies() ? 1 : BATCH_LINES)) return;
      if (this.#drafts.some(needsEncoding)) await this.#encode();
      for (let wait = this.#sendBatch(); wait !== undefined; wait = this.#sendBatch()) await wait;
      if (copies() && this.#last !== null && !this.isStopped) this.#copyLinesLike(this.#last);
      if (Math.floor(first / LINES_PER_YIELD) < Math.floor(this.#doneLines / LINES_PER_YIELD)) {
        await context.platform.timers.yield();
      }
    }
  }

  /** Parses up to `count` of the buffered lines. Returns false if there are none. */
  #takeBatch(count: number): boolean {
    const { lines, make, maxLineBytes } = this.#input;
    const drafts = [];
    let bytes = 0;
    for (let line; drafts.length < count && (line = lines.next()) !== undefined;) {
      try {
        if (line === TOO_LONG) throw new TooLong(`is longer than ${humanBytes(maxLineBytes)}`);
        if (line instanceof UsageError) throw line;
        bytes += line instanceof Uint8Array ? line.length : line?.value?.utf8.length ?? 0;
        drafts.push(make(line));
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        drafts.push(error);
      }
    }
    this.#sending.tally.bytes += bytes;
    this.#drafts = drafts;
    this.#records = drafts as InputRecord[];
    this.#at = 0;
    return drafts.length > 0;
  }

  async #encode(): Promise<void> {
    this.#records = await this.#to.encoder!.encode(this.#drafts);
  }

  /** Sends the records of the batch until one has to wait. It is not async, because runtimes optimize such loops less. */
  #sendBatch(): Promise<void> | undefined {
    const to = this.#to;
    while (this.#at < this.#records.length && !this.isStopped) {
      const given = this.#records[this.#at] as InputRecord | Error | null;
      let record: InputRecord | null = null;
      if (given instanceof Error) this.#refuse(given);
      else if (given !== null) {
        if (to.examine !== null && isPlainJson(given)) return to.examine();
        record = this.#placed(given);
      }
      const isSent = record !== null && this.#producer !== null;
      if (isSent && to.prepare !== null) return this.#prepare();
      if (isSent && this.#pace !== null && !this.#isDue) return this.#waitForPace(this.#pace);
      this.#isDue = false;
      this.#last = record;
      this.#at++;
      this.#doneLines++;
      const wait = isSent ? this.#send(record!) : undefined;
      if (wait !== undefined) return wait;
    }
    return undefined;
  }

  /** Encodes the batch again afterwards, because its schemas have ids only then. */
  async #prepare(): Promise<void> {
    await this.#to.prepare!();
    if (this.#drafts.some(needsEncoding)) await this.#encode();
  }

  async #waitForPace(pace: Pace): Promise<void> {
    const { clock, timers } = this.#sending.context.platform;
    const waitMs = pace.schedule(clock.monotonicMs());
    if (waitMs > 0) await timers.sleep(waitMs);
    this.#isDue = true;
  }

  /**
   * Copies the next lines straight into the producer's batches. The rules of the topic have been applied to `model`, and
   * give the same result for these lines. Stops before a line for which they may not, or that needs a new batch.
   */
  #copyLinesLike(model: InputRecord): void {
    const { tally, options: { topic, keySeparator }, context } = this.#sending;
    const { examine, rules: { safeBytes } } = this.#to;
    const separator = keySeparator === undefined ? null : encodeUtf8(keySeparator);
    const maxBytes = safeBytes - recordBytes({ ...model, key: null, value: null });
    const append = this.#producer?.appenderLike(topic, model) ??
      (({ keyAt, valueAt, valueEnd }: RecordRanges) => valueEnd - (keyAt < 0 ? valueAt : keyAt) < maxBytes);
    const first = this.#doneLines;
    this.#input.lines.takeWhile!((buffer) => {
      const record = new RecordRanges(buffer, model.headers ?? [], context.platform.clock.wallMs());
      return (from, to) => {
        record.valueAt = from;
        record.valueEnd = to;
        if (separator !== null) {
          record.keyAt = from;
          record.keyEnd = indexOfBytes(buffer, separator, from, to);
          if (record.keyEnd < 0) return false;
          record.valueAt = record.keyEnd + separator.length;
        }
        if ((examine !== null && buffer[record.valueAt] === OPEN_OBJECT) || !append(record)) return false;
        this.#doneLines++;
        tally.bytes += to - from;
        return true;
      };
    });
    if (this.#producer !== null) tally.underWay += this.#doneLines - first;
  }

  /** The name of the first line that is not done, such as "line 7". */
  get #nextLine(): string {
    return this.#inFile(`${this.#input.lines.unit} ${this.#doneLines + 1}`);
  }

  #inFile(text: string): string {
    return this.#input.name === undefined ? text : `${this.#input.name}: ${text}`;
  }

  #refuse(error: Error): null {
    const { tally } = this.#sending;
    const reason = `${this.#nextLine}${error instanceof TooLong ? "" : ":"} ${error.message}`;
    if (error instanceof UnreadableRest || error instanceof OperationError) tally.inputError = reason;
    else tally.onFailure(reason);
    return null;
  }

  /** Returns null, and reports the record, if the topic cannot take it. */
  #placed(given: InputRecord): InputRecord | null {
    const { writer, rules, prepare } = this.#to;
    const { options: { partition, partitioner }, tally, context } = this.#sending;
    if (rules.needsKeys && given.key === null) {
      return this.#refuse(new UsageError("missing key; a compacted topic needs one (INVALID_RECORD)"));
    }
    let record;
    try {
      record = writer.placed(given, partition === undefined ? partitioner : "keep");
    } catch (error) {
      if (error instanceof OperationError) return this.#refuse(error);
      throw error;
    }
    const { hash = "java" } = record;
    if (hash !== "java" && hash !== partitioner && tally.followed === undefined) {
      const { count } = writer;
      if (count > 1 && count < Infinity && writer.partitionOf(record) !== given.partition) {
        tally.followed = hash;
      }
    }
    // Once records are being sent, the brokers apply their own rules.
    if (this.#producer !== null && prepare === null) return record;
    const refusal = rules.refusalOf(record, context.platform.clock.wallMs());
    return refusal === null ? record : this.#refuse(new UsageError(refusal));
  }

  /** Sends a record, unless it would replace a newer one of the same import in a compacted topic. */
  #send(record: InputRecord): Promise<void> | undefined {
    const { warningCounts } = this.#input;
    if (this.#to.writer.isSuperseded(record)) return void warningCounts.superseded++;
    if (record.warnings !== undefined) {
      for (const text of record.warnings) countWarning(warningCounts, text);
    }
    return record.alsoIn === undefined ? this.#produce(record) : this.#produceInListedPartitions(record);
  }

  async #produceInListedPartitions(record: InputRecord): Promise<void> {
    await this.#produce(record);
    for (const partition of record.alsoIn!) await this.#produce({ ...record, partition });
  }

  #produce(record: InputRecord): Promise<void> | undefined {
    const { options: { topic, delayMs }, tally } = this.#sending;
    tally.underWay++;
    if (record.value === null) tally.tombstones++;
    return this.#producer!.send(
      topic,
      delayMs === undefined ? record : this.#delays.delayed(record, delayMs),
    );
  }
}

/** Its message continues the name of the line. */
class TooLong extends UsageError {}

function needsEncoding(draft: Draft | Error | null): boolean {
  return draft !== null && !(draft instanceof Error) && !isEncoded(draft);
}

/** Timers fire late, so this much of a delay is made up for. A longer stall must not cause a burst. */
const MAX_CATCH_UP_MS = 50;

export class Pace {
  readonly #intervalMs: number;
  #nextMs: number | undefined;

  constructor(recordsPerSecond: number) {
    this.#intervalMs = 1000 / recordsPerSecond;
  }

  /** Schedules a record, and returns how long it must wait, in milliseconds. */
  schedule(nowMs: number): number {
    const dueMs = Math.max(this.#nextMs ?? nowMs, nowMs - MAX_CATCH_UP_MS);
    this.#nextMs = dueMs + this.#intervalMs;
    return Math.max(0, dueMs - nowMs);
  }
}

// Counts the records of `sluice produce` that were stored, have failed or are still in flight.

/** How many failures are listed individually. */
const MAX_LISTED_FAILURES = 5;

export class Tally {
  /** The number of records that were sent and have no result yet. */
  underWay = 0;
  stored = 0;
  failed = 0;
  /** The failed records that were sent without a response, and so may be stored. */
  unconfirmed = 0;
  /** The number of tombstones that were sent. */
  tombstones = 0;
  /** The size of the input lines that were read. */
  bytes = 0;
  /** Whether the transaction was aborted, so that none of its records is committed. */
  isAborted = false;
  /**
   * The error that stopped the reading of the input, or null. Records after that point are missing from the counts,
   * because their number is unknown.
   */
  inputError: string | null = null;
  /** The first partitioner other than Java's that was applied without the user choosing it. */
  followed: PartitionerName | undefined;
  /** The first few reasons why records were not stored. */
  readonly reasons: string[] = [];

  onDelivery = (report: DeliveryReport): void => {
    this.underWay -= report.count;
    if (report.mayBeStored) this.unconfirmed += report.count;
    if (report.error === null) this.stored += report.count;
    else this.onFailure(report.error.message, report.count);
  };

  onFailure(reason: string, count = 1): void {
    this.failed += count;
    if (this.reasons.length > MAX_LISTED_FAILURES || this.reasons.includes(reason)) return;
    const isFull = this.reasons.length === MAX_LISTED_FAILURES;
    this.reasons.push(isFull ? `only the first ${MAX_LISTED_FAILURES} errors are listed` : reason);
  }
}

// The rules by which a broker refuses a single record, so that a file can be checked before any of it is stored. A rule
// whose config cannot be read is left to the broker.

type Configs = ReadonlyMap<string, string | null>;

export class BrokerRules {
  /** A bare value below this size passes all rules. */
  readonly safeBytes: number;
  /** Whether the topic is compacted. A broker then refuses the whole batch of a record without a key. */
  readonly needsKeys: boolean;
  readonly #sizeLimit: Limit;
  readonly #before: Limit;
  readonly #after: Limit;
  readonly #producer: ProducerLimits;

  constructor(configs: Configs, producer: ProducerLimits) {
    const limitOf = (name: string) => ({ name, value: Number(configs.get(name) ?? Infinity) });
    const [message, segment] = [limitOf("max.message.bytes"), limitOf("segment.bytes")];
    const keepsTimestamps = configs.get("message.timestamp.type") !== "LogAppendTime";
    this.#sizeLimit = segment.value < message.value ? segment : message;
    this.#before = limitOf(keepsTimestamps ? "message.timestamp.before.max.ms" : "");
    this.#after = limitOf(keepsTimestamps ? "message.timestamp.after.max.ms" : "");
    this.#producer = producer;
    this.needsKeys = isCompacted(configs);
    this.safeBytes = Math.min(this.#sizeLimit.value, producer.maxRequestBytes) / 2 - BATCH_HEADER_BYTES;
  }

  /** Returns why the record would be refused; null if it would be stored. */
  refusalOf(record: InputRecord, nowMs: number): string | null {
    const { timestamp } = record;
    if (timestamp !== undefined && timestamp >= 0) {
      const { name, value } = timestamp < nowMs ? this.#before : this.#after;
      if (Math.abs(Number(timestamp) - nowMs) > value) {
        return `the timestamp ${timestamp} is further from the current time than ${name}=${value} allows`;
      }
    }
    const bytes = recordBytes(record);
    if (bytes < this.safeBytes) return null;
    const batch = new BatchBuilder({ compression: this.#producer.compression });
    batch.append({ ...record, timestamp: nowMs });
    const { name, value } = this.#sizeLimit;
    if (batch.build().length > value) return `the record has ${humanBytes(bytes)}, but ${name} is ${value}`;
    const { maxRequestBytes } = this.#producer;
    return bytes > maxRequestBytes
      ? `the record has ${humanBytes(bytes)} before compression, but the limit is ${maxRequestBytes} bytes`
      : null;
  }
}

interface Limit {
  readonly name: string;
  readonly value: number;
}

interface ProducerLimits {
  readonly compression: NonNullable<BatchOptions["compression"]>;
  readonly maxRequestBytes: number;
}
