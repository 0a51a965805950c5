/** Holds the current health of a log, and provides queries on it. health.ts has the states and their transitions. */

import type { EpochEntry } from "../files/leader_epoch_cache.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";
import {
  type CorruptionKind,
  type CorruptRange,
  type Health,
  type HealthEvent,
  HEALTHY,
  isUnreadable,
  needsRepair,
  type SavedCorruption,
  savedHealth,
  stepHealth,
} from "./health.ts";

/** The view of a log's integrity without the methods that change it. */
export type KnownIntegrity = Omit<LogIntegrity, "step" | "add" | "remove">;

/** The getters always show the current {@link Health}, so a caller may keep this object across an `await`. */
export class LogIntegrity implements SavedCorruption {
  #health: Health;

  constructor(saved?: SavedCorruption) {
    this.#health = saved === undefined ? HEALTHY : savedHealth(saved);
  }

  step(event: HealthEvent): void {
    this.#health = stepHealth(this.#health, event);
  }

  add(range: CorruptRange): void {
    this.step({ type: "marked", range });
  }

  /** Removes the offsets of `span` from all ranges of the given `kinds`. */
  remove(span: OffsetRange, ...kinds: readonly CorruptionKind[]): void {
    this.step({ type: "cleared", span, kinds });
  }

  get health(): Health {
    return this.#health;
  }
  get ranges(): readonly CorruptRange[] {
    return this.#health.ranges;
  }
  get expectedEnd(): number {
    return this.#health.end.expected;
  }
  get isRecopying(): boolean {
    return this.#health.end.name === "recopying";
  }
  get stale(): OffsetRange | null {
    return this.#health.stale;
  }
  get isEndProven(): boolean {
    return this.#health.isEndProven;
  }
  get formerEpochs(): readonly EpochEntry[] {
    return this.#health.formerEpochs;
  }
  get restoredAt(): number {
    return this.#health.restoredAt;
  }
  get repairs(): number {
    return this.#health.repairs;
  }
  get isLossAccepted(): boolean {
    return this.#health.terms.isLossAccepted;
  }
  get isRestoring(): boolean {
    return this.#health.terms.isRestoring;
  }
  get needsRepair(): boolean {
    return needsRepair(this.#health);
  }

  /** The first unreadable range that ends after `offset`. */
  unreadableFrom(offset: number): CorruptRange | undefined {
    for (let index = 0; index < this.ranges.length; index++) {
      const range = this.ranges[index]!;
      if (range.to > offset && isUnreadable(range)) return range;
    }
    return undefined;
  }

  /** Returns the corrupt offset ranges that overlap `span` and have one of the given `kinds`. */
  within(span: OffsetRange, ...kinds: readonly CorruptionKind[]): CorruptRange[] {
    return this.ranges.filter((range) => kinds.includes(range.kind) && overlaps(range, span));
  }

  /** Returns whether any records within `span` were declared lost. A gap is then expected there. */
  hasGivenUp(span: OffsetRange): boolean {
    return this.ranges.length > 0 && this.within(span, "lost", "accepted").length > 0;
  }

  /** Returns the first offset at or after `offset` whose record was not declared lost. */
  givenUpTo(offset: number): number {
    let end = offset;
    for (const { kind, from, to } of this.ranges) {
      if ((kind === "lost" || kind === "accepted") && from <= end) end = Math.max(end, to);
    }
    return end;
  }
}
