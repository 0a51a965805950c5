/**
 * Collects samples from the iterators of the metrics, which yield null now and then so that other requests are served
 * in between.
 */

import type { PlainSteps } from "../../core/work/steps.ts";

/** All samples; `onFound` is called for each. */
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
