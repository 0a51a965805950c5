/** Drives a group shard in tests: virtual time, a log in memory, member ids that count up. */

import { GroupShard } from "../../../../../src/engine/coordinator/group/group_shard.ts";
import {
  type Append,
  type Effects,
  type GroupConfig,
  type GroupEvent,
} from "../../../../../src/engine/coordinator/group/types.ts";
import { defaultGroupConfig } from "../../../../harness/group_config.ts";

/** The wall clock stands here when a driver starts, in Unix milliseconds. */
export const START_WALL_MS = 1_700_000_000_000;

/** All offsets that groups have committed. */
export function* committedOffsets(shard: GroupShard) {
  for (const { group: { groupId }, offsets } of shard.summaries()) {
    for (const [topic, partitions] of offsets) {
      for (const [partition, value] of partitions) yield { groupId, topic, partition, value };
    }
  }
}

export class ShardDriver {
  config: GroupConfig;
  /** Sees the effects of every step, in order. */
  readonly onEffects: (effects: Effects) => void;
  /** Whether appends are committed as soon as they are made. */
  autoAppend = true;
  /** All that is committed. */
  readonly log: Append[] = [];
  /** Appends that are not settled, oldest first. */
  inFlight: Append[] = [];
  /** Milliseconds since the start. */
  nowMs = 0;
  nextDeadlineMs = Infinity;
  shard: GroupShard;
  #uuids = 0;
  readonly #appendedMs = new WeakMap<Append, number>();

  constructor(config: Partial<GroupConfig> = {}, onEffects: (effects: Effects) => void = () => {}) {
    this.config = { ...defaultGroupConfig, ...config };
    this.onEffects = onEffects;
    this.shard = this.#newShard();
  }

  get wallMs(): number {
    return START_WALL_MS + this.nowMs;
  }

  step(event: GroupEvent): void {
    const now = { monotonicMs: this.nowMs, wallMs: this.wallMs };
    const effects = this.shard.step(event, now);
    this.nextDeadlineMs = effects.nextDeadlineMs;
    this.inFlight.push(...effects.appends);
    this.onEffects(effects);
    if (this.autoAppend && effects.appends.length > 0) this.appendAll();
  }

  /** Commits everything that is in flight. */
  appendAll(): void {
    const last = this.inFlight.at(-1);
    if (last !== undefined) this.appended(last.appendId);
  }

  /** Commits appends up to and including this one. */
  appended(appendId: number): void {
    const done = this.inFlight.filter((append) => append.appendId <= appendId);
    this.inFlight = this.inFlight.filter((append) => append.appendId > appendId);
    this.log.push(...done);
    for (const append of done) this.#appendedMs.set(append, this.wallMs);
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
  restart(config: Partial<GroupConfig> = {}): void {
    this.inFlight = [];
    this.config = { ...this.config, ...config };
    this.shard = this.#newShard();
    for (const append of this.log) {
      const { records, transaction, marker } = append;
      for (const record of records) {
        this.shard.replay(record, transaction?.producerId, this.#appendedMs.get(append));
      }
      if (marker !== undefined) this.shard.replayMarker(marker);
    }
    this.step({ type: "loaded" });
  }

  #newShard(): GroupShard {
    return new GroupShard(this.config, () => `${++this.#uuids}`);
  }
}
