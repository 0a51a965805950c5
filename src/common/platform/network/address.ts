/** Parses addresses: `host:port`, with an IPv6 host in brackets. */

import { UsageError } from "../../core/errors.ts";
import type { Address } from "./network.ts";

/**
 * Parses an address. An empty host means all addresses of the machine, and port 0 means any free port. Throws
 * {@link UsageError}; its message includes `where`, if given.
 */
export function parseAddress(text: string, where = ""): Address {
  const match = /^(\[[0-9A-Fa-f:.%a-z]+\]|[^:[\]/\s]*):(\d{1,5})$/.exec(text.trim());
  const port = Number(match?.[2]);
  if (match === null || port > 65535) throw notAnAddress(text, where);
  return { host: match[1]!.replace(/^\[|\]$/g, ""), port };
}

/** Like {@link parseAddress}, for another machine: the host is required. */
export function parsePeerAddress(text: string, where = ""): Address {
  const address = parseAddress(text, where);
  if (address.host === "") throw notAnAddress(text, where);
  return address;
}

function notAnAddress(text: string, where: string): UsageError {
  const prefix = where === "" ? "" : `${where}: `;
  return new UsageError(
    `${prefix}invalid address "${
      text.replace(/:[^/].*@/, ":[hidden]@")
    }"; expected HOST:PORT, such as 127.0.0.1:9092`,
  );
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

export function isSameAddress(one: Address, other: Address): boolean {
  return one.host === other.host && one.port === other.port;
}

export const ANY_IPV4 = "0.0.0.0";

/** Whether a listener with this host takes connections for all addresses of the machine. */
export function isWildcard(host: string): boolean {
  return host === ANY_IPV4 || host === "::" || host === "";
}

/**
 * Whether an address is reachable from this machine only. Host names other than localhost return false, because they
 * may resolve to anything.
 */
export function isLoopback(host: string): boolean {
  return host.toLowerCase() === "localhost" || host === "::1" || /^127(\.\d{1,3}){3}$/.test(host);
}

const KAFKA_PORT = 9092;

/**
 * Parses a comma-separated list of addresses. A missing port defaults to Kafka's 9092, but an IPv6 address needs a
 * port.
 */
export function parseAddresses(text: string): readonly Address[] {
  const parts = text.split(",").map((part) => part.trim()).filter((part) => part !== "");
  if (parts.length === 0) throw new UsageError(`invalid broker list "${text}"; expected HOST:PORT,...`);
  return parts.map((part) => /^[^:[\]]+$/.test(part) ? { host: part, port: KAFKA_PORT } : parseAddress(part));
}

/** A host name as TLS and certificates write it: without the final dot of an absolute name (RFC 6066). */
export function tlsNameOf(host: string): string {
  return host.replace(/\.$/, "");
}
