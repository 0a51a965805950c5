/**
 * Caches the broker addresses that were last seen for a context. With them, the cluster can still be found after its
 * bootstrap brokers are gone.
 */

import type { Cluster, MetBrokers } from "../../client/cluster.ts";
import { formatAddress, parseAddress } from "../../common/platform/network/address.ts";
import type { Caller } from "./caller.ts";
import { contextFile } from "./context_files.ts";
import { readTextFile } from "./files.ts";

/** The most addresses to remember. */
const MAX_BROKERS = 20;

/**
 * Returns the path of a context's broker cache. The file has one line: the cluster id, and the brokers in the format of
 * --bootstrap.
 */
function fileOf(name: string, context: Caller): string {
  return contextFile(name, context).replace(/\.properties$/, ".brokers");
}

/**
 * Returns the brokers that were cached by the last command that used the context `name`. Returns null if none are
 * cached, or if the cache file is corrupt.
 */
export function metBrokers(name: string, context: Caller): MetBrokers | null {
  const { disk } = context.platform;
  const path = fileOf(name, context);
  try {
    if (!disk.exists(path)) return null;
    const [clusterId, brokers] = readTextFile(disk, path).trim().split(" ");
    if (!clusterId || !brokers) return null;
    return { clusterId, brokers: brokers.split(",").slice(0, MAX_BROKERS).map((one) => parseAddress(one)) };
  } catch {
    return null;
  }
}

/** Remembers the brokers that a command has seen. */
export function rememberBrokers(name: string, { clusterId, brokers }: Cluster, context: Caller): void {
  if (clusterId === null || brokers.size === 0) return;
  const places = [...brokers.values()].slice(0, MAX_BROKERS).map(formatAddress).sort();
  const before = metBrokers(name, context);
  if (before?.clusterId === clusterId && before.brokers.map(formatAddress).join() === places.join()) return;
  try {
    context.process.writeOwnFile(fileOf(name, context), `${clusterId} ${places.join()}\n`);
  } catch {
    // The error is ignored, because a read-only home directory must not fail the command.
  }
}

/** Deletes the cached broker addresses of a context. Called when the context is redefined or removed. */
export function forgetBrokers(name: string, context: Caller): void {
  const { disk } = context.platform;
  const path = fileOf(name, context);
  if (disk.exists(path)) disk.remove(path);
}
