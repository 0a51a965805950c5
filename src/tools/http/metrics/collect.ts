/**
 * Collects metric samples from an iterator without blocking the event loop. A null item is not a sample; it only gives
 * other requests a chance to run.
 */

import type { PlainSteps } from "../../../common/core/work/steps.ts";

/**
 * Collects the non-null items of `things`, and calls `onFound` for each of them. Yields after every item, so that other
 * work can run.
 */
export function* collect<T>(
  things: Iterable<T | null>,
  onFound: (thing: T) => void = () => {},
): PlainSteps<T[]> {
  const found: T[] = [];
  for (const one of things) {
    if (one !== null) {
      found.push(one);
      onFound(one);
    }
    yield;
  }
  return found;
}
