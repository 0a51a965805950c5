/**
 * Reproduces Java's hash codes and the iteration order of Java's HashMap. Some of Kafka's responses list their items in
 * that order.
 */

/** Computes Java's `String.hashCode`. */
export function javaHash(text: string): number {
  let hash = 0;
  for (let index = 0; index < text.length; index++) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
  return hash;
}

/**
 * Sorts `items` into the iteration order of a HashMap: first by slot, then by insertion order. The map has at least
 * `leastSlots` slots, which must be a power of two.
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

/**
 * Returns the partition for a name, as Kafka computes it: the absolute value of Java's `String.hashCode`, modulo the
 * partition count. The smallest int32 maps to partition 0.
 */
export function partitionForName(name: string, partitionCount: number): number {
  const hash = javaHash(name);
  return hash === -0x80000000 ? 0 : Math.abs(hash) % partitionCount;
}
