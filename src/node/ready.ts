/** The single line on standard output that reports that a node is ready. */

import { VERSION } from "../common/core/version.ts";
import type { Address } from "../common/platform/network/network.ts";
import { formatAddress } from "../common/platform/network/address.ts";

/** The content of the line that a node prints when it is ready. */
export interface Ready {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly roles: readonly string[];
  /** The bound addresses, by listener name; empty for a node without the broker role. */
  readonly listeners: Readonly<Record<string, Address>>;
  /** Where other nodes reach the controller; null without the controller role. */
  readonly controller: Address | null;
  /** The HTTP address for health checks, metrics, REST and the dashboard; null if HTTP is off. */
  readonly http: Address | null;
  readonly dataDir: string;
  /** From the start of the program to being ready, in milliseconds. */
  readonly startupMs: number;
  /**
   * The ids of all brokers that one command runs on this machine, starting with this broker. Set only if there are
   * several.
   */
  readonly nodes?: readonly number[];
  /** The numbers on this machine of the brokers that failed to start, and are being retried. Set only if there are any. */
  readonly failedCores?: readonly number[];
}

/** Parses a node's ready line in JSON format. Returns null for any other line. */
export function readyIn(line: string): Ready | null {
  return line.startsWith('{"event":"ready"') ? JSON.parse(line) as Ready : null;
}

/** Whether a line is the result of {@link readyLine}, in either format. */
export function isReadyLine(line: string): boolean {
  return line.startsWith(`sluice ${VERSION} serves on `) || readyIn(line) !== null;
}

/** Formats the line that reports that a node is ready. `isHttpSecure` is true if HTTP is served with TLS. */
export function readyLine(
  ready: Ready,
  { format, isHttpSecure = false }: { readonly format: "text" | "json"; readonly isHttpSecure?: boolean },
): string {
  const startupMs = Math.round(ready.startupMs);
  if (format === "json") return JSON.stringify({ event: "ready", ...ready, startupMs }) + "\n";
  const { nodeId, listeners, controller, http, dataDir, nodes, failedCores } = ready;
  const addresses = Object.entries(listeners).map(([name, address]) => `${formatAddress(address)} (${name})`);
  if (addresses.length === 0 && controller !== null) {
    addresses.push(`${formatAddress(controller)} (controllers only)`);
  }
  const page = http === null ? "" : `${isHttpSecure ? "https" : "http"}://${formatAddress(http)}, `;
  const who = nodes === undefined ? `node ${nodeId}` : `nodes ${nodes.join(", ")}`;
  const failure = failedCores === undefined
    ? ""
    : `, but broker ${failedCores.join(", ")} of this machine failed to start`;
  return `sluice ${VERSION} serves on ${addresses.join(", ")} as ${who}, ${page}` +
    `data in ${dataDir}, ready in ${startupMs} ms${failure}\n`;
}
