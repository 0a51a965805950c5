/**
 * Classifies Host headers for `OriginCheck`, which prevents DNS rebinding. A header must be an IP address, localhost,
 * or a host name of the cluster. /metrics also accepts private names.
 */

import type { HttpContext } from "../context.ts";
import { httpAddress } from "../listen.ts";

const HOST = /^(\[[0-9A-Fa-f:.]+\]|[\w.-]+)(?::\d{1,5})?$/;
const IPV4 = /^\d{1,3}(\.\d{1,3}){3}$/;

/**
 * Whether a Host header is a name or an address, with or without a port. Other characters and malformed addresses are
 * invalid.
 */
export function isHost(host: string): boolean {
  return HOST.test(host) && URL.canParse(`http://${host}/`);
}

/**
 * Returns whether a Host header names this node. IP addresses and localhost are always accepted, because DNS rebinding
 * cannot affect them. `names` lists the other accepted names.
 */
export function isOurHost(host: string, names: readonly string[]): boolean {
  const name = HOST.exec(host)?.[1]?.toLowerCase();
  if (name === undefined) return false;
  if (name.startsWith("[") || IPV4.test(name)) return true;
  const plain = withoutDot(name);
  if (plain === "localhost" || plain.endsWith(".localhost")) return true;
  return names.some((one) => withoutDot(one.toLowerCase()) === plain);
}

/**
 * Matches domain suffixes that do not exist in public DNS:
 * - Reserved suffixes (RFC 6761, RFC 6762 with its appendix G, RFC 8375).
 * - Kubernetes suffixes.
 * - The service names in Sluice's and Kafka's manifests. The host name of a StatefulSet's pod ends with its service
 *   name.
 */
const PRIVATE_ENDING =
  /(^|\.)(local|localhost|test|home\.arpa|internal|intranet|private|corp|home|lan|svc|sluice|kafka)$/;
/** Matches a suffix that could be a public top-level domain: only letters, or punycode. */
const PUBLIC_ENDING = /\.([a-z]+|xn--[a-z0-9-]+)$/;

/**
 * Returns whether the name in a Host header is private, which means that nobody can register it in public DNS. Examples
 * are service names in Compose or Kubernetes. A page from another site cannot have such a host name.
 */
export function isPrivateHost(host: string): boolean {
  const name = withoutDot(HOST.exec(host)?.[1]?.toLowerCase() ?? ".");
  return name !== "" && (PRIVATE_ENDING.test(name) || !PUBLIC_ENDING.test(name));
}

/** Removes the trailing dot of a fully qualified host name, because both forms name the same host. */
function withoutDot(name: string): string {
  return name.endsWith(".") ? name.slice(0, -1) : name;
}

/**
 * Returns the host names of the cluster. These are the advertised names, the name of this machine, the host in
 * `http.listen`, and the names in `http.allowed.hosts`. Advertised names may change while the node runs.
 */
export function hostNames(
  { config, image }: Pick<HttpContext, "config" | "image">,
  hostName: string,
): string[] {
  const { brokers, controllers } = image();
  const endpoints = [...brokers.values(), ...controllers.values()].flatMap((node) => node.endpoints);
  const configured = [
    ...config.get("controller.quorum.voters"),
    ...config.get("controller.quorum.bootstrap.servers"),
  ];
  return [
    ...config.get("http.allowed.hosts"),
    httpAddress(config)?.host ?? "",
    hostName,
    ...endpoints.map(({ host }) => host),
    ...configured.map((one) => one.replace(/^\d+@/, "").replace(/:\d+$/, "")),
  ];
}
