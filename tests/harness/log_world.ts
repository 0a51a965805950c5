/** What tests of the log layer share: a platform whose time is set by hand, batches, and reading a log to its end. */

import assert from "node:assert/strict";
import type { BytesSource } from "../../src/common/core/bytes/bytes.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { Prng } from "../simulator/prng.ts";
import type { Appended, AppendResult } from "../../src/engine/log/append/append_result.ts";
import { defaultLogConfig, type LogConfig } from "../../src/engine/log/log_config.ts";
import { createLogContext, type LogContextOptions, type LogEvent } from "../../src/engine/log/log_context.ts";
import type { PartitionLog } from "../../src/engine/log/partition_log.ts";
import { openLog, type OpenLogOptions } from "../../src/engine/log/recovery/log_loader.ts";
import type { Disk } from "../../src/common/platform/disk.ts";
import type { Platform, Timer, Timers } from "../../src/common/platform/platform.ts";
import {
  batches,
  type BatchView,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../../src/common/records/batch.ts";
import { BatchBuilder, type BatchOptions } from "../../src/common/records/batch_builder.ts";

/** Time that stands still until it is advanced. */
export class ManualTime implements Timers {
  nowMs = 1_700_000_000_000;
  /** How far somebody has set the wall clock ahead; negative for back. */
  jumpedMs = 0;
  #due: { atMs: number; task: () => void }[] = [];

  readonly clock = {
    wallMs: () => this.nowMs + this.jumpedMs,
    monotonicMs: () => this.nowMs - 1_600_000_000_000,
  };

  after(delayMs: number, task: () => void): Timer {
    const entry = { atMs: this.nowMs + delayMs, task };
    this.#due.push(entry);
    return { cancel: () => void (this.#due = this.#due.filter((each) => each !== entry)) };
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  yield(): Promise<void> {
    return Promise.resolve();
  }

  /** Moves time on and runs what is due. */
  advance(byMs: number): void {
    this.nowMs += byMs;
    const due = this.#due.filter(({ atMs }) => atMs <= this.nowMs).sort((a, b) => a.atMs - b.atMs);
    this.#due = this.#due.filter((entry) => !due.includes(entry));
    for (const { task } of due) task();
  }
}

/**
 * The same, but nobody sleeps: long work that naps comes to its end. A look at the monotonic clock may take time, so
 * that such work comes to the end of its slices.
 */
export class RestlessTime extends ManualTime {
  #ticksMs = 0;
  readonly #lookMs: number;

  constructor(lookMs = 0) {
    super();
    this.#lookMs = lookMs;
  }

  override readonly clock = {
    wallMs: () => this.nowMs + this.jumpedMs,
    monotonicMs: () => this.nowMs - 1_600_000_000_000 + (this.#ticksMs += this.#lookMs),
  };

  override sleep(): Promise<void> {
    return this.yield();
  }
}

/** Retention by a clock that has never jumped. */
export function retentionAt(nowMs: number): { limitMs(retentionMs: number): number } {
  return { limitMs: (retentionMs) => nowMs - retentionMs };
}

/** A platform on `disk` without a network. */
export function manualPlatform(disk: Disk, time: ManualTime = new ManualTime()): Platform {
  const network = {} as Platform["network"];
  return { clock: time.clock, timers: time, random: new Prng(1), disk, network };
}

/** A context for logs on `disk`, and the events they report. */
export function logContext(
  disk: Disk,
  options: Partial<LogContextOptions> & { readonly time?: ManualTime } = {},
) {
  const events: LogEvent[] = [];
  const platform = manualPlatform(disk, options.time);
  const context = createLogContext({ ...options, platform, report: (event) => events.push(event) });
  return { context, events };
}

/** Absurdly small limits, so that a few records make many segments and index entries. */
export const tinyConfig: LogConfig = {
  ...defaultLogConfig,
  segmentBytes: 1000,
  indexIntervalBytes: 100,
  messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER,
};

/** How a log is opened, as far as that differs from what {@link openTinyLog} does by itself. */
type TinyLogOptions = Partial<Omit<OpenLogOptions, "config">> & { readonly config?: Partial<LogConfig> };

/** Opens the log `/data/t-0` with {@link tinyConfig}, as after a crash that has left no checkpoints. */
export async function openTinyLog(
  disk: Disk,
  { config, ...options }: TinyLogOptions = {},
  world: Parameters<typeof logContext>[1] = {},
) {
  const { context, events } = logContext(disk, world);
  const log = await openLog(context, {
    directory: "/data/t-0",
    config: { ...tinyConfig, ...config },
    lastEnd: "unknown",
    lastWriter: options.isRepairable === true ? "unknown" : "other",
    recoveryPoint: 0,
    logStartOffset: 0,
    highWatermark: 0,
    ...options,
  });
  return { log, events, context };
}

/** A batch of records with the given values, one millisecond apart from `timestamp` on. */
export function batchOf(
  values: readonly string[],
  options: BatchOptions & { readonly timestamp?: number; readonly key?: string } = {},
): Uint8Array {
  const { timestamp = 1000, key, ...rest } = options;
  const builder = new BatchBuilder(rest);
  for (const [index, value] of values.entries()) {
    builder.append({
      timestamp: timestamp + index,
      key: key === undefined ? null : encodeUtf8(key),
      value: encodeUtf8(value),
    });
  }
  return builder.build();
}

/** A batch by its first and last offset, and its leader epoch if that is not 0. */
export type BatchPlace = readonly [baseOffset: number, lastOffset: number, leaderEpoch?: number];

/** A batch as it lies in a log. */
export function batchAt([baseOffset, lastOffset, leaderEpoch = 0]: BatchPlace): Uint8Array {
  const bytes = batchOf(Array.from({ length: lastOffset - baseOffset + 1 }, (_, at) => `record ${at}`));
  setBaseOffset(bytes, 0, baseOffset);
  setPartitionLeaderEpoch(bytes, 0, leaderEpoch);
  return bytes;
}

/** The result of an append that must have succeeded. */
export function appended(result: AppendResult): Appended {
  if (result.error !== null) throw new Error(`append: ${result.error}: ${result.message}`);
  return result;
}

/** Appends `count` batches with a value each, in epoch 0. */
export function appendValues(log: PartitionLog, count: number): void {
  for (let index = 0; index < count; index++) {
    appended(log.append(batchOf([`value ${index}`]), { leaderEpoch: 0 }));
  }
}

/** The bytes that a source gives. */
export function bytesOf(source: BytesSource): Uint8Array {
  const bytes = new Uint8Array(source.byteLength);
  source.writeTo(bytes);
  return bytes;
}

/** Reads once, loading what is cold; the records must be there. */
export async function readBytes(
  log: PartitionLog,
  offset: number,
  options: { readonly maxBytes?: number; readonly upTo?: number; readonly minOneBatch?: boolean } = {},
): Promise<Uint8Array> {
  const { maxBytes = 1 << 20, upTo = log.logEndOffset, minOneBatch = true } = options;
  const first = log.read(offset, maxBytes, { upTo, minOneBatch });
  const read = first.kind === "cold" ? await first.load() : first;
  if (read.kind !== "records") throw new Error(`read at ${offset}: ${read.kind}`);
  return bytesOf(read.records);
}

/** All batches from the log start offset to the log end offset, as copies. */
export async function readAll(log: PartitionLog, maxBytes = 700): Promise<BatchView[]> {
  const all: BatchView[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const bytes = await readBytes(log, offset, { maxBytes });
    if (bytes.length === 0) break;
    for (const batch of batches(bytes)) {
      assert.equal(batch.lastOffset >= offset, true, "a read begins with the batch that holds the offset");
      all.push(batch);
      offset = batch.nextOffset;
    }
  }
  return all;
}
