/** Keeps a command from mixing the connection settings of two clusters, as with a variable that is left in a shell. */

import type { Change } from "../../../admin/change.ts";
import { UsageError } from "../../../core/errors.ts";
import { type CliContext, warn } from "../../context.ts";

interface Choice {
  /** The value of --context. */
  readonly context?: string | undefined;
}

/** The warnings that a command has printed, each with whether it is about a conflict. */
const warnings = new WeakMap<CliContext["process"], Map<string, boolean>>();

async function warnOnce(text: string, context: CliContext, { isConflict = false } = {}): Promise<void> {
  const known = warnings.get(context.process) ?? new Map<string, boolean>();
  if (known.has(text)) return;
  warnings.set(context.process, known.set(text, isConflict));
  await warn(context, [text]);
}

/** Reads a variable with an address. A context that the flag names takes none, and the user is told. */
export async function addressVariable(name: string, options: Choice, context: CliContext) {
  const value = context.process.env(name) || undefined;
  if (value === undefined || options.context === undefined) return value;
  await warnOnce(`${name} is ignored for the context "${options.context}"`, context);
  return undefined;
}

/**
 * The variable with the password. It completes a context that has a user and no password. Null if the flag names the
 * context and variables name a cluster, because the password is then for that cluster.
 */
export function passwordVariable(options: Choice, { process }: CliContext): string | null {
  const isOfOther = options.context !== undefined &&
    (process.env("SLUICE_BOOTSTRAP") || process.env("SLUICE_CLIENT_CONFIG") ||
      (process.env("SLUICE_CONTEXT") || options.context) !== options.context);
  return isOfOther ? null : "SLUICE_PASSWORD";
}

/** Warns that the variable `winner` overrides another source. The command then destroys no data. */
export function noteConflict(winner: string, loser: string, context: CliContext): Promise<void> {
  return warnOnce(`${winner} overrides ${loser}`, context, { isConflict: true });
}

/** Throws {@link UsageError} if the changes destroy data although it is unclear which cluster the user means. */
export function mustKnowCluster(changes: readonly Change[], { process }: CliContext): void {
  const [conflict] = [...warnings.get(process) ?? []].find(([, isConflict]) => isConflict) ?? [];
  if (conflict === undefined || !changes.some(({ risk }) => risk === "data")) return;
  throw new UsageError(
    `nothing was changed: this would destroy data, and ${conflict}; ` +
      "unset a variable, or choose with --context, --bootstrap or --registry",
  );
}
