/** The configs of the HTTP server and of the metrics that it serves. */

import { boolean, int, list, long } from "../../definition.ts";

export const httpConfigs = {
  "http.allow.remote": boolean(
    "Whether the HTTP server may listen on a non-loopback address without both TLS and " +
      "authentication.",
    false,
    { acts: true, own: true },
  ),
  "http.tls": boolean(
    "Whether HTTP uses TLS. The keys and certificates come from listener.name.http.ssl.* if set, " +
      "otherwise from ssl.*.",
    false,
    { acts: true, own: true },
  ),
  "http.allowed.hosts": list(
    "Allowed values of the HTTP Host header, besides localhost, IP addresses, and the names in " +
      "advertised.listeners and http.listen. This protects against DNS rebinding.",
    [],
    { acts: true, own: true },
  ),
  "http.allowed.origins": list(
    "Origins of other web pages that may use the REST interface, such as https://console.example.",
    [],
    { acts: true, own: true },
  ),
  "http.login": boolean(
    "Whether REST, metrics and the dashboard require a login as a user of the cluster. If it is not set and every " +
      "client listener authenticates, all but health checks and metrics do. Otherwise every client is User:ANONYMOUS.",
    false,
    { acts: true, own: true },
  ),
  "http.open": list("The endpoints that are available without a login or permissions.", ["health"], {
    choices: ["health", "metrics"],
    acts: true,
    own: true,
  }),
  "http.max.body.bytes": long("The largest body of an HTTP request.", 16_777_216, {
    min: 1024,
    acts: true,
    own: true,
  }),
  "http.max.header.bytes": int("The maximum total size of the headers of an HTTP request.", 16_384, {
    min: 1024,
    acts: true,
    own: true,
    unit: "bytes",
  }),
  "http.max.requests": int("How many HTTP requests run at the same time; more are rejected.", 1_024, {
    min: 1,
    acts: true,
    own: true,
  }),
  "http.max.queued.bytes": long(
    "The total bytes allowed for incoming HTTP bodies and unread responses, not counting those up to 64 " +
      "KiB. Requests over the limit are rejected.",
    134_217_728,
    { min: 65_536, acts: true, own: true },
  ),
  "metrics.max.partitions": int(
    "The maximum number of partitions with their own metrics, busiest first. Totals always include all " +
      "partitions.",
    2_000,
    { min: 0, acts: true, own: true },
  ),
  "metrics.max.client.series": int(
    "The maximum number of series that a broker keeps of the metrics that clients report.",
    10_000,
    { min: 0, acts: true, own: true },
  ),
  "metrics.max.group.partitions": int(
    "The maximum number of group-partition pairs with their own metrics, largest lag first.",
    5_000,
    { min: 0, acts: true, own: true },
  ),
  "metrics.max.users": int(
    "The maximum number of users with their own metrics, most traffic first. The others are summed.",
    1_000,
    { min: 0, acts: true, own: true },
  ),
} as const;

/**
 * The configs that state where a broker serves the schema registry. Every user may read them, because a command sends
 * the user's password only to an address that a broker confirms.
 */
export const REGISTRY_ADDRESS_CONFIGS = [
  "http.listen",
  "http.tls",
  "http.allowed.hosts",
  "schema.registry.listeners",
];
