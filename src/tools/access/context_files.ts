/**
 * Stores contexts. A context is a cluster to which the user has given a name. Each context is a file of Kafka client
 * configs that only the user can read. A separate file holds the name of the current context.
 */

import type { Cluster, MetBrokers } from "../../client/cluster.ts";
import { UsageError } from "../../common/core/errors.ts";
import { formatAddress, parseAddress } from "../../common/platform/network/address.ts";
import type { Caller } from "./caller.ts";
import { readTextFile } from "./files.ts";

const SUFFIX = ".properties";
const CURRENT = "current";

/**
 * Returns the directory of the context files: `sluice` in $XDG_CONFIG_HOME, %APPDATA% or ~/.config. Returns null if
 * none is known.
 */
function contextDirectory({ process }: Caller): string | null {
  const base = process.env("XDG_CONFIG_HOME") || process.env("APPDATA");
  if (base) return `${base}/sluice`;
  const home = process.env("HOME");
  return home ? `${home}/.config/sluice` : null;
}

/** The file of a context. Throws {@link UsageError} for an invalid name. */
export function contextFile(name: string, context: Caller): string {
  if (!/^[\w][\w.-]{0,99}$/.test(name)) {
    throw new UsageError(`invalid context name "${name}"; expected letters, digits, ".", "_" and "-"`);
  }
  const directory = contextDirectory(context);
  if (directory === null) throw new UsageError("cannot store contexts: HOME is not set");
  return `${directory}/${name}${SUFFIX}`;
}

export function isContextFile(path: string, context: Caller): boolean {
  const directory = contextDirectory(context);
  return directory !== null && path.startsWith(`${directory}/`);
}

export function contextNames(context: Caller): string[] {
  const directory = contextDirectory(context);
  if (directory === null || !context.platform.disk.exists(directory)) return [];
  return context.platform.disk.list(directory)
    .filter(({ name }) => name.endsWith(SUFFIX))
    .map(({ name }) => name.slice(0, -SUFFIX.length));
}

/** Throws {@link UsageError} for an unknown context. */
export function mustExist(name: string, context: Caller): void {
  if (context.platform.disk.exists(contextFile(name, context))) return;
  const known = contextNames(context);
  throw new UsageError(
    `unknown context "${name}"; ` +
      (known.length === 0 ? "none is set" : `there are ${known.join(", ")}`),
  );
}

/**
 * The current context: the value of SLUICE_CONTEXT, or else the context that was chosen last. Null if there is none.
 */
export function currentContext(context: Caller): string | null {
  const name = context.process.env("SLUICE_CONTEXT");
  if (name === "") {
    throw new UsageError("SLUICE_CONTEXT is empty; set it to the name of a context, or unset it");
  }
  return name ?? savedContext(context);
}

/** The context that was chosen last, or null. */
export function savedContext(context: Caller): string | null {
  const directory = contextDirectory(context);
  const path = `${directory}/${CURRENT}`;
  const { disk } = context.platform;
  if (directory === null || !disk.exists(path)) return null;
  return readTextFile(disk, path).trim() || null;
}

/** Saves `name` as the current context. */
export function useContext(name: string, context: Caller): void {
  context.process.writeOwnFile(`${contextDirectory(context)}/${CURRENT}`, `${name}\n`);
}

// Caches the broker addresses that were last seen for a context. With them, the cluster can still be found after its
// bootstrap brokers are gone.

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
