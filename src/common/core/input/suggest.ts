/** Finds the known name that is most similar to a misspelled one. */

/**
 * Returns the edit distance between `a` and `b`, but at most `limit`. The distance is the number of letters to change,
 * add, remove or swap with a neighbour. The function skips work that cannot give a result below the limit, so very
 * different names are cheap to compare.
 */
export function editDistance(a: string, b: string, limit = Infinity): number {
  if (Math.abs(a.length - b.length) >= limit) return limit;
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const row = new Array<number>(b.length + 1).fill(limit);
    row[0] = i;
    let least = i;
    for (let j = Math.max(1, i - limit + 1); j <= Math.min(b.length, i + limit - 1); j++) {
      const same = a[i - 1] === b[j - 1];
      let best = Math.min(last[j]! + 1, row[j - 1]! + 1, last[j - 1]! + (same ? 0 : 1));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) {
        best = Math.min(best, beforeLast[j - 2]! + 1);
      }
      row[j] = best;
      least = Math.min(least, best);
    }
    // Stops early if every entry of this row is above the limit. An entry equal to the limit is not enough to stop: a
    // swap of two letters is computed from an earlier row, and can still give a lower distance.
    if (least > limit) return limit;
    beforeLast = last;
    last = row;
  }
  return Math.min(last[b.length]!, limit);
}

/**
 * Returns the known name that is most similar to `name`, or null if none is within `maxDistance` edits. The default for
 * `maxDistance` is a quarter of the name's length, but at least 2.
 */
export function nearest(
  name: string,
  known: Iterable<string>,
  maxDistance = Math.max(2, Math.floor(name.length / 4)),
): string | null {
  let best: string | null = null;
  let bestDistance = maxDistance + 1;
  for (const candidate of known) {
    const distance = editDistance(name, candidate, bestDistance);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** The end of an error about an unknown name: the nearest known name, or else all of them. */
export function nameHint(name: string, known: readonly string[]): string {
  const near = nearest(name, known);
  return near === null ? `expected ${known.join(", ")}` : `did you mean ${near}?`;
}
