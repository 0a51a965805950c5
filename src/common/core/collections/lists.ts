/** Helper functions for lists. */

/** Returns whether two lists or byte arrays have the same items in the same order. */
export function isSameList<T>(one: ArrayLike<T>, other: ArrayLike<T>): boolean {
  if (one === other) return true;
  if (one.length !== other.length) return false;
  for (let index = 0; index < one.length; index++) if (one[index] !== other[index]) return false;
  return true;
}

/** A list with at most this many items may keep its duplicates: {@link eachOnce} returns it unchanged. */
const MAX_WITH_DUPLICATES = 32;

/**
 * Removes duplicates from a list in a request, so that a client cannot get a huge response by repeating one item.
 *
 * A short list keeps its duplicates, because Kafka responds to each duplicate too.
 */
export function eachOnce<T>(asked: readonly T[], keyOf: (one: T) => unknown = (one) => one): T[] {
  if (asked.length <= MAX_WITH_DUPLICATES) return [...asked];
  const seen = new Set<unknown>();
  return asked.filter((one) => seen.size < seen.add(keyOf(one)).size);
}

/** Like {@link eachOnce}, but yields after each item. Use it when keys are expensive to compute. */
export function* eachOnceInSteps<T>(asked: readonly T[], keyOf: (one: T) => string): Generator<void, T[]> {
  const keys = new Map<T, string>();
  for (const one of asked.length <= MAX_WITH_DUPLICATES ? [] : asked) {
    keys.set(one, keyOf(one));
    yield;
  }
  return eachOnce(asked, (one) => keys.get(one));
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}

/** Adds an item to the list of a key, and creates the list if it is missing. */
export function addTo<K, T>(lists: Map<K, T[]>, key: K, one: T): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [one]);
  else list.push(one);
}

/**
 * Binary search: finds the first of `count` items for which `isBefore` is false. `isBefore` must be true for all
 * earlier items. Returns `count` if there is no such item.
 */
export function partitionPoint(count: number, isBefore: (index: number) => boolean): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The position of `wanted` in `bytes`; -1 when it is missing. Compares bytes, so case matters. */
export function indexOfBytes(
  bytes: Uint8Array,
  wanted: Uint8Array,
  from = 0,
  to: number = bytes.length,
): number {
  if (wanted.length === 0) return from;
  const first = wanted[0]!;
  const last = to - wanted.length;
  for (let at = bytes.indexOf(first, from); at >= 0 && at <= last; at = bytes.indexOf(first, at + 1)) {
    let length = 1;
    while (length < wanted.length && bytes[at + length] === wanted[length]) length++;
    if (length === wanted.length) return at;
  }
  return -1;
}

/** Compares two strings by UTF-16 code units, as Java does. The order does not depend on the locale. */
export function compareTexts(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Spreading a longer list into a call could exceed the argument limit of the engine. */
const MAX_ARGUMENTS = 1_000;

/**
 * Replaces the items from `from` up to `to` with any number of others. Returns the result, which may be `list` itself.
 */
export function replaceRange<T>(list: T[], [from, to]: readonly [number, number], items: readonly T[]): T[] {
  if (items.length >= MAX_ARGUMENTS) return list.slice(0, from).concat(items, list.slice(to));
  list.splice(from, to - from, ...items);
  return list;
}

/** Merges lists that have an element in common. */
export function mergedLists<T>(lists: readonly (readonly T[])[]): T[][] {
  return lists.reduce<T[][]>((groups, list) => {
    const isShared = (group: readonly T[]) => group.some((one) => list.includes(one));
    const group = [...new Set([...groups.filter(isShared).flat(), ...list])];
    return [...groups.filter((other) => !isShared(other)), group];
  }, []);
}

/**
 * Returns the highest limit for each of `sizes` at which they fit into `budget` together (max-min fairness).
 * Returns Infinity if the sum of `sizes` already fits.
 */
export function fairCap(sizes: readonly number[], budget: number): number {
  const ascending = [...sizes].sort((a, b) => a - b);
  let left = budget;
  for (const [index, size] of ascending.entries()) {
    const share = left / (ascending.length - index);
    if (size > share) return Math.max(0, Math.floor(share));
    left -= size;
  }
  return Infinity;
}
