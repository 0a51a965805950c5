/** Sends independent requests without waiting for each response, so that they share their round trips. */

/** The limit for requests that are pipelined on shared connections. */
const AT_ONCE = 1_000;
/** The limit for requests that may each open a connection. */
export const OWN_CONNECTIONS = { atOnce: 100 };
/** For requests whose responses hold records, about a megabyte each. */
export const FETCHES = { atOnce: 50 };

/**
 * Calls `request` for each item, in concurrent batches, and returns the results in the order of the items. Throws the
 * first error when its batch has settled.
 */
export async function mapConcurrently<T, R>(
  items: Iterable<T>,
  request: (item: T) => Promise<R>,
  { atOnce = AT_ONCE } = {},
): Promise<R[]> {
  const all = [...items];
  const results: R[] = [];
  for (let from = 0; from < all.length; from += atOnce) {
    for (const one of await Promise.allSettled(all.slice(from, from + atOnce).map((item) => request(item)))) {
      if (one.status === "rejected") throw one.reason;
      results.push(one.value);
    }
  }
  return results;
}
