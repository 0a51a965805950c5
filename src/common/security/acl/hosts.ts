/** Matches client addresses against the hosts in ACLs. A host is a single address or a CIDR range (since Kafka 4.4). */

import { parseIp } from "../../core/text/ip.ts";
import { WILDCARD } from "./names.ts";

/** The addresses that the host of an ACL matches. */
export type HostPattern =
  | { readonly type: "any" }
  | { readonly type: "exact"; readonly host: string }
  | { readonly type: "range"; readonly network: Uint8Array; readonly bits: number };

/**
 * Returns the canonical form of an IP address: its 4 or 16 bytes in decimal, joined by dots, also for IPv6. An
 * IPv4-mapped address becomes IPv4. Any other text is returned unchanged.
 */
export function canonicalHost(host: string): string {
  return parseIp(host)?.join(".") ?? host;
}

/** Parses the host of an ACL. A range that is invalid matches nothing. */
export function parseHost(text: string): HostPattern {
  if (text === WILDCARD) return { type: "any" };
  return parseRange(text) ?? { type: "exact", host: canonicalHost(text) };
}

/** Parses a CIDR range such as `10.0.0.0/8` or `2001:db8::/32`. Returns null if the text is not a valid range. */
export function parseRange(text: string): Extract<HostPattern, { type: "range" }> | null {
  const match = /^([^/]+)\/(\d{1,3})$/.exec(text);
  const network = match === null ? null : parseIp(match[1]!, { keepsMapped: true });
  const bits = Number(match?.[2]);
  return network === null || bits > network.length * 8 ? null : { type: "range", network, bits };
}

/** Whether a pattern matches a client's address, which is in the form of {@link canonicalHost}. */
export function matchesHost(pattern: HostPattern, host: string): boolean {
  if (pattern.type === "any") return true;
  if (pattern.type === "exact") return pattern.host === host;
  const address = host.split(".").map(Number);
  const { network, bits } = pattern;
  if (address.length !== network.length) return false;
  for (let at = 0; at * 8 < bits; at++) {
    const mask = bits - at * 8 >= 8 ? 0xff : 0xff << (8 - (bits - at * 8)) & 0xff;
    if ((address[at]! & mask) !== (network[at]! & mask)) return false;
  }
  return true;
}
