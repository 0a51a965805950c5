/** Java's hash codes, and the order in which its HashMap gives what it holds: some of Kafka's answers have that order. */

/** String.hashCode. */
export function javaHash(text: string): number {
  let hash = 0;
  for (let index = 0; index < text.length; index++) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
  return hash;
}

/**
 * `items` as a HashMap gives them whose table has at least `leastSlots`, a power of two: by slot, and in one slot as they
 * came.
 */
export function inMapOrder<T>(
  items: readonly T[],
  hashOf: (item: T) => number,
  leastSlots = 1,
): T[] {
  let slots = leastSlots;
  while (items.length > slots * 0.75) slots *= 2;
  const placed = items.map((item) => {
    const hash = hashOf(item);
    return { item, slot: (hash ^ (hash >>> 16)) & (slots - 1) };
  });
  return placed.sort((one, other) => one.slot - other.slot).map(({ item }) => item);
}

/** The initial size of a HashMap by default. */
export const DEFAULT_SLOTS = 16;
