/** Walks through a graph. */

/** Returns `first` and everything that `nextOf` leads to from there. */
export function reachable<T>(first: Iterable<T>, nextOf: (one: T) => Iterable<T>): Set<T> {
  const found = new Set(first);
  for (const one of found) for (const next of nextOf(one)) found.add(next);
  return found;
}
