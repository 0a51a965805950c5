/** Selects the proxy for a URL from HTTP_PROXY, HTTPS_PROXY, ALL_PROXY and NO_PROXY. Lowercase names take precedence. */

import { isLoopback } from "../../network/address.ts";
import type { Address } from "../../network/network.ts";
import { net } from "../builtins.ts";

type Environment = Readonly<Record<string, string | undefined>>;

function variable(name: string, environment: Environment): string {
  return (environment[name.toLowerCase()] || environment[name] || "").trim();
}

export function hasProxyVariable(environment: Environment): boolean {
  return ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"].some((name) => variable(name, environment) !== "");
}

/** The host and port of an HTTP or HTTPS URL. */
export function addressOf({ hostname, port, protocol }: URL): Address {
  return { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port || (protocol === "https:" ? 443 : 80)) };
}

/** Returns the proxy for `url`, or null for a direct connection. Throws if the variable names no HTTP proxy. */
export function proxyFor(url: URL, environment: Environment): URL | null {
  const specific = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const name = variable(specific, environment) === "" ? "ALL_PROXY" : specific;
  const text = variable(name, environment);
  // ALL_PROXY often names a SOCKS proxy that is meant for other programs.
  if (text === "" || name === "ALL_PROXY" && /^socks/i.test(text)) return null;
  const exceptions = variable("NO_PROXY", environment).toLowerCase().match(/[^\s,]+/g) ?? [];
  if (exceptions.some((entry) => matches(entry, addressOf(url)))) return null;
  const proxy = text.includes("://") ? text : `http://${text}`;
  // The value is not quoted, because it may contain a password.
  if (!/^https?:/i.test(proxy) || !URL.canParse(proxy)) {
    throw new Error(`${name}: invalid proxy; expected http://HOST:PORT or https://HOST:PORT`);
  }
  // Commands send passwords to loopback without TLS, and another machine would reach its own loopback anyway.
  const staysLocal = url.protocol === "http:" && isLoopback(addressOf(url).host);
  return staysLocal && !isLoopback(addressOf(new URL(proxy)).host) ? null : new URL(proxy);
}

/** An entry is `*`, a CIDR range, or a domain or IP address with an optional port. */
function matches(entry: string, { host, port }: Address): boolean {
  if (entry === "*") return true;
  const [, bracketed = entry, wantedPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (Number(wantedPort) !== port) return false;
  const pattern = bracketed.replace(/[[\]]/g, "");
  const { isIP, BlockList } = net();
  if (isIP(host) === 0) return `.${host}`.endsWith(`.${pattern.replace(/^\*?\./, "")}`);
  const [family, maxBits] = isIP(host) === 4 ? ["ipv4", 32] as const : ["ipv6", 128] as const;
  const [, first = pattern, bits = maxBits] = /^(.*)\/(\d+)$/.exec(pattern) ?? [];
  if (isIP(first) !== isIP(host) || Number(bits) > maxBits) return false;
  const range = new BlockList();
  range.addSubnet(first, Number(bits), family);
  return range.check(host, family);
}
