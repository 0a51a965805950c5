/**
 * Notices records whose order is lost. If a program sends the same input to a task by two ways, the merge restores the
 * order by time. Among the records of one time, it takes all of one way first, although they may have alternated.
 */

import { idOfBytes } from "../../stores/rows/key_codec.ts";
import type { Lane } from "./lane.ts";

/** How many keys of one time are watched. */
const MAX_KEYS = 1_000;

export class Ties {
  #timeMs = -1;
  /** The keys of the records that have passed at `#timeMs`: the first lane of each, and what has followed. */
  readonly #keys = new Map<string, { readonly lane: Lane; count: number; isMixed: boolean }>();

  /** Notes the head of `lane`. Returns whether its key has come by two ways at this time, and by one of them twice. */
  isAmbiguous(lane: Lane): boolean {
    const { key } = lane.input.head!;
    if (!lane.plan.isRelated || key === null) return false;
    if (lane.timeMs !== this.#timeMs) this.#keys.clear();
    this.#timeMs = lane.timeMs;
    const id = idOfBytes(key);
    const seen = this.#keys.get(id) ?? { lane, count: 0, isMixed: false };
    if (this.#keys.size < MAX_KEYS) this.#keys.set(id, seen);
    seen.isMixed ||= seen.lane !== lane;
    return ++seen.count > 2 && seen.isMixed;
  }
}
