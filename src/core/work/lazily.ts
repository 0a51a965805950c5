/** Creates a value on first use, and returns the same value afterwards. */
export function lazily<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => made ??= make();
}
