/**
 * Stores contexts. A context is a cluster to which the user has given a name. Each context is a file of Kafka client
 * configs that only the user can read. A separate file holds the name of the current context.
 */

import { UsageError } from "../../common/core/errors.ts";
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

/** The names of all contexts. */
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
  return context.process.env("SLUICE_CONTEXT") || savedContext(context);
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
