/** Lookups in objects that serve as tables. */

/**
 * Looks up a key that comes from untrusted input. Unlike `table[key]`, it does not find inherited properties such as
 * "constructor".
 */
export function entryOf<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}
