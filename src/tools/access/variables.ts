/** Warns when variables mix the connection settings of two clusters, as with one that is left in a shell. */

import { type Caller, warn } from "./caller.ts";

/** The warnings that a command has printed. It reads its settings more than once. */
const warnings = new WeakMap<Caller["process"], Set<string>>();

/** Warns that the source `winner` overrides another one. */
export async function warnOfOverride(winner: string, loser: string, context: Caller): Promise<void> {
  const text = `${winner} overrides ${loser}`;
  const known = warnings.get(context.process) ?? new Set<string>();
  if (known.has(text)) return;
  warnings.set(context.process, known.add(text));
  await warn(context, [text]);
}
