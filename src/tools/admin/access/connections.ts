/** The operation that lists the open connections of the brokers. */

import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed, NotServedError } from "../../../client/errors.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { listConnections as listConnectionsApi } from "../../../common/protocol/own/list_connections.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { brokerId } from "../fields.ts";
import { operation } from "../operation.ts";
import {
  boolean,
  integer,
  list,
  named,
  nullable,
  number,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { otherBrokers, runningBrokers } from "../cluster/brokers.ts";

const openConnection = named(
  "Connection",
  struct({
    broker: brokerId,
    listener: string(),
    host: string({ description: "The address of the client." }),
    port: integer(),
    user: nullable(string({ description: "Null until the client has authenticated." })),
    via: nullable(struct({
      user: string({
        description: "The authenticated user who impersonates `user`, such as a node for HTTP.",
      }),
      host: string({ description: "The real address of the connection." }),
    })),
    clientId: nullable(string()),
    software: nullable(
      string({ description: "The name and version of the client's library, if it has sent them." }),
    ),
    lastApi: nullable(string({ description: "The API of the last request, such as `Fetch`." })),
    openMs: integer(),
    idleMs: integer({ description: "The time without traffic; 0 while a request is in progress." }),
    requests: integer(),
    receivedBytes: integer({ description: "The bytes of all requests." }),
    sentBytes: integer({ description: "The bytes of all responses." }),
    isThrottled: boolean({ description: "True if a quota has delayed it in the last ten seconds." }),
    metrics: optional(list(struct({ name: string(), attributes: string(), value: number() }), {
      description:
        "With `metrics`: the values of the client whose last report came on this connection (KIP-714). " +
        "Its counters are summed over the listed brokers.",
    })),
  }),
);

export const listConnections = operation({
  name: "listConnections",
  route: "GET /cluster/connections",
  tag: "Cluster",
  summary: "Lists the open connections of the brokers",
  description: "Only Sluice brokers list their connections, because Kafka's protocol has no API for it.",
  needs: [ClusterPermission.DESCRIBE],
  input: {
    broker: optional(brokerId),
    match: optional(string({
      description:
        "Only connections whose user, client id, host or software contains this text, in any case.",
      maxLength: 255,
    })),
    metrics: withDefault(boolean({ description: "Also return the metrics that clients report." }), false),
    limit: withDefault(
      integer({ description: "The most connections to return.", minimum: 1, maximum: 100_000 }),
      1_000,
    ),
  },
  output: struct({
    connections: list(openConnection, { description: "The connection with the most bytes comes first." }),
    total: integer({ description: "The number of matching connections, also beyond `limit`." }),
    unlisted: list(
      struct({
        broker: brokerId,
        reason: string(),
        isDown: optional(
          boolean({ description: "True if the cluster knows that the broker is not running." }),
        ),
      }),
      {
        description: "The brokers that did not list their connections.",
      },
    ),
  }),
  async run(cluster, { broker, match = "", limit, metrics }) {
    const running = await runningBrokers(cluster, broker);
    const results = await Promise.all(running.map((id) => connectionsOf(cluster, id, metrics)));
    const down = broker === undefined ? await otherBrokers(cluster, running) : [];
    const text = match.toLowerCase();
    const listed = results.flatMap((one) => "reason" in one ? [] : one);
    const totals = clientTotals(listed.map((one) => one.metrics));
    const matching = listed
      .map(({ metrics: _parts, ...one }, index) => ({ ...one, ...metrics && { metrics: totals[index]! } }))
      .filter(({ user, clientId, host, software, via }) =>
        [user, clientId, host, software, via?.user, via?.host].some((name) =>
          name?.toLowerCase().includes(text)
        )
      )
      .sort((a, b) => b.receivedBytes + b.sentBytes - a.receivedBytes - a.sentBytes);
    return {
      connections: matching.slice(0, limit),
      total: matching.length,
      unlisted: [
        ...results.filter((one) => "reason" in one),
        ...down.map((broker) => ({ broker, reason: "the broker is not running", isDown: true })),
      ],
    };
  },
});

/** Returns the open connections of a broker, or the reason why it does not list them. */
export async function connectionsOf(
  cluster: Cluster,
  broker: number,
  withMetrics: boolean,
) {
  try {
    const response = await cluster.send(broker, listConnectionsApi, { withMetrics });
    mustSucceed("cannot list connections", response);
    return response.connections.map((one) => ({ broker, ...one }));
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    const reason = error instanceof NotServedError
      ? "this broker cannot list its connections: only Sluice brokers of this version support that"
      : error.message;
    return { broker, reason };
  }
}

// Combines the reports of a client that pushes its metrics to several brokers (KIP-714), as the Java client does.

type Reported = Decoded<typeof listConnectionsApi.response>["connections"][number]["metrics"][number];
type Total = Pick<Reported, "name" | "attributes" | "value">;

/**
 * Takes the metrics of each connection, and returns those to show with it. A client's values are shown only with the
 * connection of its last push, and its counters are summed over all brokers.
 */
function clientTotals(reports: readonly (readonly Reported[])[]): Total[][] {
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
