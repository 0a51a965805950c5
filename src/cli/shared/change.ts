/**
 * Previews, confirms and runs the changes of CLI commands, and prints their results. An admin operation returns a plan:
 * a list of steps, each with its changes. A failure skips the later steps, unless it is a refusal in a step that is
 * marked independent. A caveat is a reason why a real run may fail although its preview has passed.
 */

import { withCluster } from "../../tools/access/connect.ts";
import type { ConnectionOptions } from "../../tools/access/options.ts";
import { readLine } from "../../tools/access/password.ts";
import { withCaveats } from "../../tools/admin/access/caveats.ts";
import { type Change, changeText, RISK_TEXTS, summaryOf } from "../../tools/admin/change.ts";
import { effectsText } from "../../tools/admin/effects.ts";
import type { ChangeOperation, GivenInput } from "../../tools/admin/operation.ts";
import {
  carryOut,
  changesIn,
  hasStopped,
  idOf,
  mustBeDone,
  type Plan,
  type Result,
  shownResult,
} from "../../tools/admin/plan.ts";
import type { Shape } from "../../tools/admin/schema.ts";
import type { Cluster } from "../../client/cluster.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { firstOf } from "../../common/core/text/amounts.ts";
import { type CliContext, complain, ExitCode, say, sayLine, sayOnTerminal, warn } from "../context.ts";
import { listenForInterrupts } from "./terminal/interrupt.ts";
import { printResult } from "./terminal/output.ts";
import { message, toggle } from "./values/options.ts";

/** What a command shows of a change. */
export interface Showing<Output> {
  /** Whether to ask the cluster about the changes instead of making them. */
  readonly dryRun?: boolean;
  show?(output: Output): Promise<unknown>;
  /** Whether `show` also prints a dry run, in place of the table of changes. */
  readonly showsDryRun?: boolean;
  /** The line that a terminal gets for each change that was made. */
  said?(change: Change): string;
  /** Whether a terminal gets the effects of the changes that were made. */
  readonly saysEffects?: boolean;
  /** The error code of a refusal that is no failure, as with --if-exists. */
  readonly ignoredCode?: number | false;
  /** Whether a refused change of an independent step is only a warning. */
  readonly warnsOfRefusals?: boolean;
}

/** Where a command runs a plan. */
export interface Running {
  readonly cluster: Cluster;
  readonly context: CliContext;
  readonly dryRun?: boolean;
}

/** Connects, plans an operation and carries out the plan. Resolves with the exit code. */
export function runChange<Fields extends Shape, Output>(
  operation: Pick<ChangeOperation<Fields, Output>, "plan" | "input">,
  input: NoInfer<GivenInput<Fields> | ((cluster: Cluster) => Promise<GivenInput<Fields>>)>,
  { options, context, ...showing }: Showing<Output> & {
    readonly options: ConnectionOptions & { readonly dryRun?: boolean };
    readonly context: CliContext;
  },
): Promise<number> {
  return withCluster(options, context, async (cluster) => {
    const plan = await operation.plan(cluster, typeof input === "function" ? await input(cluster) : input);
    return await runPlan(plan, { cluster, context, dryRun: options.dryRun ?? false, ...showing });
  });
}

/**
 * Carries out a plan, and resolves with the exit code. A refused change of an independent step gets an error line. Any
 * other failure is thrown, after the result of each change is printed if some were made.
 */
export async function runPlan<Output>(
  plan: Plan<Output>,
  { cluster, context, dryRun = false, ...showing }: Showing<Output> & {
    readonly cluster: Cluster | null;
    readonly context: CliContext;
  },
): Promise<number> {
  await sayWarnings(changesIn(plan), context);
  const interrupts = plan.stop && !dryRun ? listenForInterrupts(context, plan.stop) : undefined;
  const made = await carryOut(cluster, plan, { isPreview: dryRun }).finally(interrupts?.release);
  const results = dryRun && !hasStopped(made) ? await withCaveats(cluster, plan, made) : made;
  const unignored = results.filter(({ error }) =>
    !(error && "code" in error && error.code === showing.ignoredCode)
  );
  const accepted = results.filter(({ error }) => error === null);
  // Scripts take each item of a preview for a change that a run would make.
  context.report?.plans.push((dryRun ? accepted : unignored).map(shownResult));
  if (hasStopped(results)) {
    await failWith(results, context).catch((error) => {
      throw interrupts?.asked ? new CommandError(messageOf(error), ExitCode.INTERRUPTED) : error;
    });
  }
  await sayCaveats(results, context);
  if (showing.showsDryRun) await sayRisks(results, context);
  if (!dryRun || showing.showsDryRun) await showing.show?.(await plan.output(results));
  else if (!context.isJson) await printChanges(accepted, context);
  if (dryRun && accepted.length > 0 && accepted.length === results.length && !context.isJson) {
    await sayOnTerminal(context, summaryOf(accepted.map(({ change }) => change)));
  }
  if (!dryRun && showing.said) {
    await sayOnTerminal(
      context,
      ...accepted.map(({ change }) => showing.said!(change)),
    );
  }
  const effects = effectsText(accepted.map(({ change }) => change), { isDone: true });
  if (!dryRun && showing.saysEffects && effects !== null) await sayOnTerminal(context, effects);
  const errors = unignored.flatMap(({ error }) => error ?? []);
  const messages = new Set(errors.map(({ message }) => message));
  if (showing.warnsOfRefusals) {
    await warn(context, messages);
    return ExitCode.DONE;
  }
  // A terminal has been told what was done. Without these lines, a script's log would show only the failure.
  if (!dryRun && errors.length > 0 && !context.process.stderr.isTerminal) {
    for (const { change } of accepted) await sayLine(context, `done: ${changeText(change)}`);
  }
  return await complain(context, ...messages);
}

/**
 * Throws the error that has stopped a plan. If the plan has several changes, first prints the outcome of each, unless
 * all were refused or skipped.
 */
export async function failWith(results: readonly Result[], context: CliContext): Promise<void> {
  const hasChanged = results.some(({ outcome }) => outcome !== "refused" && outcome !== "skipped");
  for (const { change, outcome } of hasChanged && results.length > 1 ? results : []) {
    await sayLine(context, `${outcome}: ${changeText(change)}`);
  }
  mustBeDone(results);
}

export async function sayWarnings(changes: readonly Change[], context: CliContext): Promise<void> {
  for (const { kind, name, details, warning } of changes) {
    // The name of an ACL is its user, and only the details tell the ACLs of one user apart.
    const subject = kind === "acl" ? `acl ${name} ${details[0]}` : `${kind} ${name}`;
    if (warning !== undefined) await sayLine(context, `warning: ${subject}: ${warning}`);
  }
}

/** Says why a run may refuse changes that a preview has accepted. */
export async function sayCaveats(results: readonly Result[], context: CliContext): Promise<void> {
  const caveats = [...new Set(results.flatMap(({ caveat }) => caveat ?? []))];
  await warn(context, caveats.slice(0, MAX_NAMED));
  if (caveats.length > MAX_NAMED) {
    await sayLine(context, `warning: and ${caveats.length - MAX_NAMED} more of this kind`);
  }
}

/**
 * Previews a plan, and prints its warnings, risks, caveats and refusals, all as warnings. The caller prints the
 * changes.
 */
export async function sayPreviewWarnings(
  plan: Plan<unknown>,
  { cluster, context }: Running,
): Promise<void> {
  await sayWarnings(changesIn(plan), context);
  const results = await withCaveats(cluster, plan, await carryOut(cluster, plan, { isPreview: true }));
  await sayRisks(results, context);
  await sayCaveats(
    results.map((one) =>
      one.error ? { ...one, caveat: `this change would be refused: ${one.error.message}` } : one
    ),
    context,
  );
}

/** The most changes that the line about a risk names, and the most caveats that are printed. */
const MAX_NAMED = 10;

/** Names the planned changes that have a risk, for a preview without a column for it. */
async function sayRisks(results: readonly Result[], context: CliContext): Promise<void> {
  const risky = results.filter(({ change, outcome }) => change.risk !== undefined && outcome === "planned");
  for (const [risk, same] of Map.groupBy(risky, ({ change }) => change.risk!)) {
    const names = [
      ...new Set(
        same.map(({ change: { action, kind, name, details } }) =>
          `${kind} ${name}${kind === "offset" && action === "change" ? ` (${details.at(-1)})` : ""}`
        ),
      ),
    ];
    await sayLine(context, `warning: ${RISK_TEXTS[risk]}: ${firstOf(names, MAX_NAMED)}`);
  }
}

/** Prints changes as a table or as JSON. The columns of a pipe are fixed, so its risks go to standard error. */
export async function printChanges(results: readonly Result[], context: CliContext): Promise<void> {
  if (results.length === 0 && !context.isJson) return await sayOnTerminal(context, "no changes");
  const risky = results.filter(({ change }) => change.risk !== undefined);
  const hasRisks = context.process.stdout.isTerminal && risky.length > 0;
  if (!hasRisks && !context.isJson) await sayRisks(results, context);
  await printResult(context, results.map(shownResult), {
    ACTION: "action",
    KIND: "kind",
    NAME: "name",
    DETAILS: (one) => one.details.join(", "),
    RISK: hasRisks && (({ risk }) => risk === undefined ? "" : RISK_TEXTS[risk]),
  });
}

/**
 * Returns a plan that the user has confirmed, without running it; throws if the user declines. `ask` prints the changes
 * and returns the action to confirm, or null if they need no confirmation. The plan is made again after each
 * confirmation, and must be confirmed again if it differs.
 */
export async function confirmedPlan<P extends Plan<unknown>>(
  makePlan: () => Promise<P>,
  ask: (changes: readonly Change[]) => Promise<string | null>,
  context: CliContext,
): Promise<P> {
  let plan = await makePlan();
  let action = await ask(changesIn(plan));
  while (action !== null) {
    await confirm(action, context);
    const confirmed = idOf(plan);
    plan = await makePlan();
    if (idOf(plan) === confirmed) break;
    await sayLine(context, "the cluster has changed meanwhile; this is the new plan:");
    action = await ask(changesIn(plan)) ?? "continue";
  }
  return plan;
}

export const yesFlag = toggle(["-y", "--yes"], message`Delete without asking.`);

/** Asks the user to confirm an action such as "delete 3 topics". Throws unless the user agrees. */
async function confirm(action: string, context: CliContext): Promise<void> {
  const { stdin } = context.process;
  if (!stdin.isTerminal) {
    throw new UsageError(`cannot ask for confirmation without a terminal; add --yes to ${action}`);
  }
  await say(context, `Really ${action}? [y/N] `);
  const answer = new TextDecoder().decode(await readLine(stdin));
  if (!/^\s*y(es)?\s*$/i.test(answer)) throw new CommandError("not confirmed; nothing was changed");
}
