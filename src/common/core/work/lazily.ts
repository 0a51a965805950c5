/**
 * Creates a value on first use, and returns the same value afterwards. A failure is not remembered, whether it is thrown
 * or a rejected promise, because it can pass: a module cannot be loaded while the process has no file descriptor left.
 */
export function lazily<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => {
    if (made !== undefined) return made;
    made = make();
    // The caller gets the rejection too.
    if (made instanceof Promise) made.catch(() => made = undefined);
    return made;
  };
}
