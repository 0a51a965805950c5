/**
 * The main loop of `sluice produce`: turns input lines into records, and passes them to the producer in input order. An
 * invalid line counts as a failure, and the loop continues. A record that the topic cannot take ends the input. Without
 * a producer, the loop only checks the input. A `Draft` is a parsed record whose key or value may still
 * need encoding with a schema. For speed, the per-line functions return a promise only if the caller must wait.
 */

import { OperationError } from "../../tools/admin/errors.ts";
import { type Draft, type InputRecord, isEncoded } from "../../tools/admin/records/input_record.ts";
import { OPEN_BRACE } from "../../tools/admin/records/input/target.ts";
import type { Cluster } from "../../client/cluster.ts";
import { recordBytes } from "../../client/producer/batch.ts";
import type { DeliveryReport } from "../../client/producer/options.ts";
import type { Producer } from "../../client/producer/producer.ts";
import { Delays } from "../../client/share/due_time.ts";
import { textOf } from "../../common/core/bytes/bytes.ts";
import { UsageError } from "../../common/core/errors.ts";
import { humanBytes } from "../../common/core/text/amounts.ts";
import { BATCH_HEADER_BYTES } from "../../common/records/batch.ts";
import { BatchBuilder, type BatchOptions } from "../../common/records/batch_builder.ts";
import { type CliContext, complain } from "../context.ts";
import { type Line, type Lines, TOO_LONG, UnreadableRest } from "../shared/records/lines.ts";
import type { Interrupts } from "../shared/terminal/interrupt.ts";
import type { ProduceOptions } from "./command.ts";
import type { Placing } from "./placing.ts";
import { bareValue, countWarning, type RecordMaker, type WarningCounts } from "./records.ts";
import type { RecordWriter } from "./schemas.ts";

/** The number of lines between yields to the event loop, and the most drafts that are encoded at once. */
const LINES_PER_YIELD = 5_000;

/** Matches the first line of a JSON object or array that continues on the next line. */
const OPENS_JSON = /^\s*(?:[[{][\s[{]*|(?:\[\s*)?\{\s*".*[,[{]\s*)$/;
const INDENTED =
  'this is JSON over several lines, but each line is a record; use "jq -c" to put each value on ' +
  "one line, or --whole to send the input as one record";

/** The objects that the functions for sending records share. */
export interface Sending {
  readonly cluster: Cluster;
  readonly options: ProduceOptions;
  readonly context: CliContext;
  readonly tally: Tally;
}

/** The input lines, and the helpers that turn them into records and detect an interrupt. */
export interface Input {
  readonly lines: Lines;
  readonly maxLineBytes: number;
  readonly rules: BrokerRules;
  readonly make: RecordMaker;
  /** Whether the topic is compacted. A broker then refuses the whole batch of a record without a key. */
  readonly needsKeys: boolean;
  readonly warningCounts: WarningCounts;
  /** Encodes keys and values with their schemas; null if no schema is used. */
  readonly writer: RecordWriter | null;
  readonly placing: Placing;
  /** Creates the topic and registers the schemas, once; null if both exist. Refused input must not cause that. */
  readonly prepare: (() => Promise<void>) | null;
  readonly interrupts: Interrupts;
}

export class Feeder {
  readonly #sending: Sending;
  readonly #input: Input;
  readonly #producer: Producer | null;
  readonly #delays: Delays;
  readonly #pace: Pace | null;
  /** Whether each line is just a value, so that the fast path of `#fillOpenBatch` applies. */
  readonly #hasBareValues: boolean;
  /** The records that wait for batch encoding, by line number. Later records queue here too, to keep the order. */
  readonly #drafts = new Map<number, Draft>();
  /** Whether no record has been valid yet, and the first one must wait for `prepare`. */
  #mustPrepare: boolean;
  #lineNumber = 0;
  /** The number of the line whose record waits for a lookup or for --rate; undefined if there is none. */
  #waitingLine: number | undefined;
  /** Whether all lines so far were empty. */
  #isAtStart = true;
  /** The number of the line after which the command yields next. */
  #yieldAt = LINES_PER_YIELD;

  constructor(sending: Sending, producer: Producer | null, input: Input) {
    this.#sending = sending;
    this.#input = input;
    this.#delays = new Delays(sending.cluster);
    this.#producer = producer;
    this.#mustPrepare = producer !== null && input.prepare !== null;
    const { options } = sending;
    this.#pace = options.rate === undefined || producer === null ? null : new Pace(options.rate);
    this.#hasBareValues = input.make === bareValue && input.lines.takeWhile !== undefined &&
      (options.rate ?? options.delayMs) === undefined;
  }

  /** Sends lines until the input ends or the command is stopped. */
  async run(): Promise<void> {
    const { lines, interrupts } = this.#input;
    const onUnreadable = (error: unknown) => {
      if (!(error instanceof UnreadableRest)) throw error;
      this.#sending.tally.inputError = error.message;
      return false;
    };
    while (await interrupts.unlessInterrupted(lines.fill().catch(onUnreadable))) {
      while (!this.#isStopped) {
        const wait = this.#takeLines();
        if (wait === undefined) break;
        await interrupts.unlessInterrupted(wait);
      }
      if (this.#isStopped) break;
      // Drafts may point into the read buffer.
      await interrupts.unlessInterrupted(this.#sendDrafts());
      if (this.#isStopped) break;
    }
    const isEmpty = !this.#isStopped && this.#sending.tally.failed === 0;
    if (this.#mustPrepare && isEmpty) await interrupts.unlessInterrupted(this.#input.prepare!());
    if (interrupts.asked && this.#producer !== null) await this.#reportUnsent();
  }

  get #isStopped(): boolean {
    return this.#input.interrupts.asked || this.#sending.tally.inputError !== null;
  }

  /** Names the first line that was read before an interrupt, but neither sent nor reported. */
  async #reportUnsent(): Promise<void> {
    const { lines } = this.#input;
    const [firstDraft] = this.#drafts.keys();
    const first = this.#waitingLine ?? firstDraft ??
      (lines.next() === undefined && !lines.isHolding?.() ? null : this.#lineNumber + 1);
    if (first === null) return;
    await complain(
      this.#sending.context,
      `interrupted; ${lines.unit} ${first} and all later ones were not sent`,
    );
  }

  /** Sends the buffered lines until one has to wait. It is not async, because runtimes optimize such loops less. */
  #takeLines(): Promise<void> | undefined {
    const { lines } = this.#input;
    for (let line = lines.next(); line !== undefined; line = lines.next()) {
      this.#lineNumber++;
      const wait = this.#take(line);
      if (wait !== undefined || this.#isStopped) return wait;
      if (this.#hasBareValues && !this.#isAtStart) this.#fillOpenBatch();
      if (this.#lineNumber >= this.#yieldAt) {
        this.#yieldAt = this.#lineNumber + LINES_PER_YIELD;
        return this.#sending.context.platform.timers.yield();
      }
    }
    return undefined;
  }

  /** Copies the next lines straight into the batch of the previous one, up to a line that needs a check. */
  #fillOpenBatch(): void {
    const { tally, options } = this.#sending;
    const { lines, placing: { awaitsJson, hasSchemas } } = this.#input;
    if (hasSchemas) return;
    if (this.#producer === null) {
      const { safeBytes } = this.#input.rules;
      return lines.takeWhile!((buffer, from, to) =>
        to - from < safeBytes && !(awaitsJson && buffer.getUint8(from) === OPEN_BRACE) &&
        ++this.#lineNumber > 0
      );
    }
    this.#producer.fillOpenBatch(options.topic, {
      takeWhile: (append) =>
        lines.takeWhile!((buffer, from, to) => {
          if ((awaitsJson && buffer.getUint8(from) === OPEN_BRACE) || !append(buffer, from, to)) return false;
          this.#lineNumber++;
          tally.underWay++;
          tally.bytes += to - from;
          return true;
        }),
    });
  }

  #take(line: Line): Promise<void> | undefined {
    if (line === TOO_LONG) {
      const { lines, maxLineBytes } = this.#input;
      return void this.#sending.tally.onFailure(
        `${lines.unit} ${this.#lineNumber} is longer than ${humanBytes(maxLineBytes)}`,
      );
    }
    if (line instanceof UsageError) return this.#refuse(line);
    let record: Draft | null;
    try {
      record = this.#draftOf(line);
    } catch (error) {
      if (error instanceof UsageError) return this.#refuse(error);
      throw error;
    }
    if (record === null) return undefined;
    if (this.#drafts.size === 0 && isEncoded(record)) {
      return this.#mustPrepare ? this.#sendFirst(record) : this.#sendRateLimited(record, this.#lineNumber);
    }
    return this.#drafts.set(this.#lineNumber, record).size === LINES_PER_YIELD
      ? this.#sendDrafts()
      : undefined;
  }

  #draftOf(line: Uint8Array): Draft | null {
    const { make, needsKeys, placing, lines } = this.#input;
    const { tally, options } = this.#sending;
    tally.bytes += line.length;
    if (this.#isAtStart && line.length > 0) {
      this.#isAtStart = false;
      const isText = options.format === "line" && lines.takeWhile !== undefined;
      if (isText && OPENS_JSON.test(textOf(line) ?? "")) throw new UnreadableRest(INDENTED);
    }
    const record = make(line);
    if (needsKeys && record?.key === null) {
      throw new UsageError("missing key; a compacted topic needs one (INVALID_RECORD)");
    }
    if (record?.value === null) placing.checkTombstoneKey(record);
    return record;
  }

  /** Reports the current line, after any errors of earlier lines. */
  async #refuse(error: UsageError): Promise<void> {
    const { tally } = this.#sending;
    await this.#sendDrafts();
    const reason = `${this.#input.lines.unit} ${this.#lineNumber}: ${error.message}`;
    if (error instanceof UnreadableRest) tally.inputError ??= reason;
    else tally.onFailure(reason);
  }

  async #sendDrafts(): Promise<void> {
    if (this.#drafts.size === 0) return;
    const { lines, writer } = this.#input;
    const numbers = [...this.#drafts.keys()];
    const records = await writer!.write([...this.#drafts.values()]);
    for (const [index, record] of records.entries()) {
      if (this.#isStopped) return;
      // The remaining drafts are encoded again, because their schemas have ids only now.
      if (
        this.#mustPrepare && typeof record !== "string" && await this.#preparesFor(record, numbers[index]!)
      ) {
        return await this.#sendDrafts();
      }
      this.#drafts.delete(numbers[index]!);
      if (typeof record === "string") {
        this.#sending.tally.onFailure(`${lines.unit} ${numbers[index]}: ${record}`);
        continue;
      }
      const wait = this.#mustPrepare ? undefined : this.#sendRateLimited(record, numbers[index]!);
      if (wait !== undefined) await wait;
    }
  }

  async #sendFirst(record: InputRecord): Promise<void> {
    this.#waitingLine = this.#lineNumber;
    if (!await this.#preparesFor(record, this.#lineNumber)) this.#waitingLine = undefined;
    else if (!this.#isStopped) await this.#sendRateLimited(record, this.#lineNumber);
  }

  /** Calls `prepare` and resolves with true if a record is valid. Otherwise reports the record. */
  async #preparesFor(given: InputRecord, lineNumber: number): Promise<boolean> {
    await this.#input.placing.lookUp(given);
    const record = this.#placed(given, lineNumber);
    if (record === null || !this.#check(record, lineNumber) || this.#isStopped) return false;
    await this.#input.prepare!();
    this.#mustPrepare = false;
    return true;
  }

  #sendRateLimited(record: InputRecord, lineNumber: number): Promise<void> | undefined {
    this.#waitingLine = lineNumber;
    return this.#pace === null ? this.#send(record) : this.#sendAtPace(record, this.#pace);
  }

  async #sendAtPace(record: InputRecord, pace: Pace): Promise<void> {
    const { clock, timers } = this.#sending.context.platform;
    const waitMs = pace.schedule(clock.monotonicMs());
    if (waitMs > 0) await timers.sleep(waitMs);
    if (!this.#isStopped) await this.#send(record);
  }

  /** Partitions and sends a record, unless it would replace a newer one of the same import in a compacted topic. */
  #send(given: InputRecord): Promise<void> | undefined {
    const { placing, warningCounts } = this.#input;
    const lookUp = placing.lookUp(given);
    if (lookUp !== undefined) return lookUp.then(() => this.#isStopped ? undefined : this.#send(given));
    const lineNumber = this.#waitingLine!;
    const record = this.#placed(given, lineNumber);
    if (record === null) return undefined;
    this.#waitingLine = undefined;
    if (this.#producer === null) return void this.#check(record, lineNumber);
    if (placing.isSuperseded(record)) return void warningCounts.superseded++;
    if (record.warnings !== undefined) {
      for (const text of record.warnings) {
        countWarning(warningCounts, text);
      }
    }
    return record.alsoIn === undefined ? this.#produce(record) : this.#produceInListedPartitions(record);
  }

  /** Returns null, and ends the input, if the topic cannot take the record. */
  #placed(given: InputRecord, lineNumber: number): InputRecord | null {
    try {
      return this.#input.placing.placed(given);
    } catch (error) {
      if (!(error instanceof OperationError)) throw error;
      this.#sending.tally.inputError = `${this.#input.lines.unit} ${lineNumber}: ${error.message}`;
      return null;
    }
  }

  /** Returns false, and reports the record, if the brokers would refuse it. */
  #check(record: InputRecord, lineNumber: number): boolean {
    const { rules, lines } = this.#input;
    const refusal = rules.refusalOf(record, this.#sending.context.platform.clock.wallMs());
    if (refusal !== null) this.#sending.tally.onFailure(`${lines.unit} ${lineNumber}: ${refusal}`);
    return refusal === null;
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
