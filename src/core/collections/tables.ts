/** Lookups in objects that serve as tables. */

/** Returns the entry for a key that comes from outside. Unlike `table[key]`, it finds nothing for "constructor". */
export function entryOf<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}
