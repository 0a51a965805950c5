/** Drives a transaction shard in tests: virtual time, a log in memory, markers that are written at once unless told. */

import { TransactionShard } from "../../../src/engine/coordinator/transaction/transaction_shard.ts";
import type {
  Markers,
  TransactionAppend,
  TransactionConfig,
  TransactionEffects,
  TransactionEvent,
  TransactionRecord,
} from "../../../src/engine/coordinator/transaction/types.ts";

const defaultTransactionConfig: TransactionConfig = {
  maxTimeoutMs: 900_000,
  idExpirationMs: 604_800_000,
  abortIntervalMs: 10_000,
  removeIntervalMs: 3_600_000,
  appendTimeoutMs: 30_000,
  conflictWaitMs: 200,
};

/** The wall clock stands here when a driver starts, in Unix milliseconds. */
export const START_WALL_MS = 1_700_000_000_000;

export class TransactionDriver {
  config: TransactionConfig;
  transactionVersion = 2;
  /** The producer id that is given next. */
  nextProducerId = 1_000;
  /** Whether there are producer ids to give. */
  hasProducerIds = true;
  autoAppend = true;
  autoMarkers = true;
  readonly log: TransactionRecord[] = [];
  inFlight: TransactionAppend[] = [];
  /** Markers that no partition has yet. */
  markers: Markers[] = [];
  nowMs = 0;
  nextDeadlineMs = Infinity;
  shard: TransactionShard;
  readonly #onEffects: (effects: TransactionEffects) => void;

  constructor(config: Partial<TransactionConfig>, onEffects: (effects: TransactionEffects) => void) {
    this.config = { ...defaultTransactionConfig, ...config };
    this.#onEffects = onEffects;
    this.shard = this.newShard();
  }

  step(event: TransactionEvent): void {
    const now = { monotonicMs: this.nowMs, wallMs: START_WALL_MS + this.nowMs };
    const effects = this.shard.step(event, now);
    this.nextDeadlineMs = effects.nextDeadlineMs;
    this.inFlight.push(...effects.appends);
    this.markers.push(...effects.markers);
    this.#onEffects(effects);
    if (this.autoAppend && effects.appends.length > 0) this.appended(this.inFlight.at(-1)!.appendId);
    if (this.autoMarkers) { for (const one of this.markers.splice(0)) this.written(one); }
  }

  /** The partitions have their markers. */
  written({ transactionalId, producer, partitions }: Markers): void {
    this.step({ type: "markersWritten", transactionalId, producer, partitions });
  }

  /** Commits appends up to and including this one. */
  appended(appendId: number): void {
    const done = this.inFlight.filter((append) => append.appendId <= appendId);
    this.inFlight = this.inFlight.filter((append) => append.appendId > appendId);
    for (const { records } of done) this.log.push(...records);
    this.step({ type: "appended", appendId });
  }

  appendFailed(appendId: number, errorCode: number): void {
    this.inFlight = this.inFlight.filter((append) => append.appendId !== appendId);
    this.step({ type: "appendFailed", appendId, errorCode });
  }

  /** Lets `ms` milliseconds pass, with a tick at every deadline on the way. */
  advance(ms: number): void {
    const targetMs = this.nowMs + ms;
    while (this.nextDeadlineMs <= targetMs) {
      this.nowMs = Math.max(this.nowMs, this.nextDeadlineMs);
      this.step({ type: "tick" });
    }
    this.nowMs = targetMs;
  }

  /** The broker dies and starts again: a new shard learns everything from the log. */
  restart(): void {
    this.inFlight = [];
    this.markers = [];
    this.shard = this.newShard();
    for (const record of this.log) this.shard.replay(record);
    this.step({ type: "loaded" });
  }

  newShard(): TransactionShard {
    return new TransactionShard(this.config, {
      newProducerId: () => this.hasProducerIds ? this.nextProducerId++ : null,
      transactionVersion: () => this.transactionVersion,
    });
  }
}
