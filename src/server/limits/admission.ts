/**
 * Decides which connections a server accepts after it has reached its connection limits.
 *
 * Other brokers must still be able to connect, or their replicas would fall out of sync. But only the first request
 * shows whether a connection comes from a broker. So the server accepts a few extra connections, and closes those that
 * turn out to be from clients.
 */

import { canonicalHost } from "../../security/acl/hosts.ts";

/** The number of extra connections, beyond the limits, that are reserved for brokers. */
const RESERVED_FOR_BROKERS = 64;
/**
 * A connection that was accepted beyond the connection limits must send its first request within this time, in
 * milliseconds.
 */
export const FIRST_REQUEST_TIMEOUT_MS = 2_000;

/** The current limits on the number of connections. */
export interface AdmissionLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerIp: number;
  /** `max.connections` of one listener; unlimited by default. */
  readonly maxConnectionsOf?: (listener: string) => number;
  /** `max.connections.per.ip.overrides` by address, in the form of {@link canonicalHost}. */
  readonly perIpOverrides?: ReadonlyMap<string, number>;
}

export type Admission =
  | { readonly kind: "any" }
  /** The connection is accepted only if it comes from a broker. `limit` names the config that is exceeded. */
  | { readonly kind: "broker"; readonly limit: string }
  | { readonly kind: "none"; readonly limit: string };

/** A new connection, with the current connection counts. The counts include the new connection. */
export interface NewConnection {
  readonly ip: string;
  readonly listener: string;
  /** The number of connections from the same IP address as the new connection. */
  readonly fromIp: number;
  /** The number of connections to the same listener, including the new connection. */
  readonly overListener: number;
  readonly count: number;
}

/** Decides whether a new connection is accepted, accepted only if it comes from a broker, or rejected. */
export function admissionOf(limits: AdmissionLimits, one: NewConnection): Admission {
  const perIp = limits.perIpOverrides?.get(canonicalHost(one.ip)) ?? limits.maxConnectionsPerIp;
  const excess = {
    "max.connections.per.ip": one.fromIp - perIp,
    [`listener.name.${one.listener.toLowerCase()}.max.connections`]: one.overListener -
      (limits.maxConnectionsOf?.(one.listener) ?? Infinity),
    "max.connections": one.count - limits.maxConnections,
  };
  const beyond = Math.max(...Object.values(excess));
  if (beyond <= 0) return { kind: "any" };
  const limit = Object.keys(excess).find((name) => excess[name]! > 0)!;
  return { kind: beyond <= RESERVED_FOR_BROKERS ? "broker" : "none", limit };
}
