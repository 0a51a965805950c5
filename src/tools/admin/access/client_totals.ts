/** Combines the reports of a client that pushes its metrics to several brokers (KIP-714), as the Java client does. */

import type { listConnections } from "../../../common/protocol/own/list_connections.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";

type Reported = Decoded<typeof listConnections.response>["connections"][number]["metrics"][number];
type Total = Pick<Reported, "name" | "attributes" | "value">;

/**
 * Takes the metrics of each connection, and returns those to show with it. A client's values are shown only with the
 * connection of its last push, and its counters are summed over all brokers.
 */
export function clientTotals(reports: readonly (readonly Reported[])[]): Total[][] {
  const shown = reports.map((): Total[] => []);
  const newestFirst = reports
    .flatMap((metrics, connection) => metrics.map((one) => ({ ...one, connection })))
    .sort((one, other) => one.ageMs - other.ageMs);
  for (const values of Map.groupBy(newestFirst, (one) => one.instanceId || one.connection).values()) {
    const newest = values[0]!.connection;
    const totals = new Map<string, Total>();
    for (const { name, attributes, value, isCounter, connection } of values) {
      if (!isCounter && connection !== newest) continue;
      const key = JSON.stringify([name, attributes]);
      totals.set(key, { name, attributes, value: value + (isCounter ? totals.get(key)?.value ?? 0 : 0) });
    }
    shown[newest]!.push(...totals.values());
  }
  return shown;
}
