/**
 * Decides which connections a server accepts after it has reached its connection limits.
 *
 * Other brokers must still be able to connect, or their replicas would fall out of sync. So must a user who has fewer
 * connections than another. But only its requests show whose a connection is. So the server accepts a few extra
 * connections, and then keeps those of brokers and those that can replace a connection of the user who has the most.
 */

import { canonicalHost } from "../../../common/security/acl/hosts.ts";
import type { HeldConnection, UserAccount } from "../user_accounts.ts";

/** The number of extra connections, beyond the limits, that may wait to be identified. */
const MAX_EXTRA = 64;
/**
 * A connection that was accepted beyond the connection limits must be identified within this time, in
 * milliseconds.
 */
export const IDENTIFICATION_TIMEOUT_MS = 2_000;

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
  /** As "broker", but the connection may also replace another user's connection to `listener`, or to any if null. */
  | { readonly kind: "replacing"; readonly limit: string; readonly listener: string | null }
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

/** Decides whether a new connection is accepted, accepted on a condition, or rejected. */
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
  if (beyond > MAX_EXTRA) return { kind: "none", limit };
  if (one.fromIp > perIp) return { kind: "broker", limit };
  return { kind: "replacing", limit, listener: limit === "max.connections" ? null : one.listener };
}

/**
 * Returns the connection that gives way to a new connection of `user`: of the user who has the most, the one that has
 * been idle longest. Returns undefined if that would leave its user with fewer connections than `user`.
 */
export function connectionToReplace(
  accounts: Iterable<UserAccount>,
  { user, counts }: { readonly user: string; counts(connection: HeldConnection): boolean },
): HeldConnection | undefined {
  let own = 0;
  let most: HeldConnection[] = [];
  for (const account of accounts) {
    if (account.user !== user && account.connections.size <= most.length) continue;
    const held = [...account.connections].filter(counts);
    if (account.user === user) own = held.length;
    else if (held.length > most.length) most = held;
  }
  if (most.length < own + 2) return undefined;
  const activeMs = ({ idle, lastActiveMs }: HeldConnection) => idle ? lastActiveMs : Infinity;
  return most.reduce((oldest, one) => activeMs(one) < activeMs(oldest) ? one : oldest);
}
