/**
 * Collects metric samples from an iterator. The iterator yields null now and then, so that other requests can be served
 * in between.
 */

import type { PlainSteps } from "../../core/work/steps.ts";

/** Returns all non-null samples, yielding after each item. `onFound` is called for each sample. */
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
