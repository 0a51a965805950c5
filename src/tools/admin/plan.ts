/**
 * Plans, through which admin operations change a cluster. An operation builds a list of steps, and `carryOut` runs or
 * previews them in order. A failure skips the later steps, except as `isIndependent` and `undoes` say; nothing is
 * rolled back. A plan's id lets a caller run exactly the plan that it has previewed.
 */

import { pbkdf2Sync } from "node:crypto";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { UsageError } from "../../common/core/errors.ts";
import { printExact } from "../../common/core/text/exact_json.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Change, ChangeResult, ShownPlan } from "./change.ts";
import { OperationError } from "./errors.ts";
import { type Outcome } from "../../client/admin/call.ts";
import { type Permission } from "../../common/security/acl/permissions.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";

/** The response to one change of a step. */
export interface Attempt {
  readonly change: Change;
  /** Null if the change was accepted. */
  readonly error: Error | null;
  /** Whether an earlier request has made a part of the change. */
  readonly hasBegun?: boolean;
}

/** A permission, with the name of its resource unless that is the cluster. */
export type Need = readonly [permission: Permission, name?: string];

/** Changes that are sent together. */
export interface Step {
  readonly changes: readonly Change[];
  /** Makes the changes. An error that it throws counts for all of them. */
  run(): Promise<readonly Attempt[]>;
  /** Asks whether the changes would be accepted, without making them. Omitted if the cluster cannot be asked. */
  readonly check?: Step["run"] | undefined;
  /** The permissions for the change at an index of `changes`. Omitted if `check` has the brokers test them. */
  readonly needs?: (index: number) => readonly Need[];
  /** What a preview cannot find out about this step. */
  readonly caveat?: string | undefined;
  /**
   * All that the step writes or depends on although its changes do not show it, such as a password or the id of a
   * topic. It goes only into the id of the plan.
   */
  readonly idInput?: unknown;
  /** Replaces `changes` in the plan's id, to leave out details and warnings that vary between preview and run. */
  readonly pinnedChanges?: readonly Change[];
  /** Whether the plan continues when one of these changes is refused. */
  readonly isIndependent?: boolean;
  /**
   * Adjacent steps with the same value are sent together, like the changes of one step. Each of them is tried even if
   * another fails.
   */
  readonly concurrency?: symbol;
  /** Whether `check` runs before the plan's first step. If it refuses a change, no step runs. */
  readonly isCheckedFirst?: boolean;
  /** An earlier step with a temporary change. If that may have been made, this step runs even after a failure. */
  readonly undoes?: Step;
}

export interface Plan<Output = void> {
  readonly steps: readonly Step[];
  /**
   * An input that gives this plan again, for an operation whose input names a moving position. Without it, a plan that
   * names the end of a busy topic would be stale at once.
   */
  readonly pinnedInput?: object;
  /** Asks a long run to end as soon as its results can say exactly what was done. It then fails. */
  stop?(): void;
  /** Builds the operation's output from the results of a run or a preview. */
  output(results: readonly Result[]): Output | Promise<Output>;
}

export interface Result extends Pick<Attempt, "change" | "error">, Pick<Step, "isIndependent"> {
  readonly outcome: ChangeResult["outcome"];
  /** Why a run may refuse a change that its preview has accepted. */
  readonly caveat?: string | undefined;
}

/** Creates the plan of an operation without output. */
export function planOf(...steps: readonly Step[]): Plan {
  return { steps, output: () => {} };
}

/** Creates a step with one change, which the requests in `run` make one after the other. */
export function step(
  change: Change,
  run: (() => Promise<unknown>) | readonly (() => Promise<unknown>)[],
  check?: () => Promise<unknown>,
): Step {
  const attempt = async (requests: readonly (() => Promise<unknown>)[]) => {
    for (const [index, request] of requests.entries()) {
      try {
        await request();
      } catch (error) {
        if (index === 0 || !(error instanceof Error)) throw error;
        return [{ change, error, hasBegun: true }];
      }
    }
    return [{ change, error: null }];
  };
  return { changes: [change], run: () => attempt([run].flat()), check: check && (() => attempt([check])) };
}

/** Declares that steps do not depend on each other, so that they share their round trips. */
export function concurrent<S extends Step>(steps: readonly S[]): S[] {
  const concurrency = Symbol();
  return steps.map((one) => ({ ...one, concurrency }));
}

/** Joins the steps of independent resources. Those of a resource that needs several still run one after the other. */
export function concurrentIfSingle(ofResources: readonly (readonly Step[])[]): Step[] {
  const concurrency = Symbol();
  return ofResources.flatMap((steps) => steps.length === 1 ? { ...steps[0]!, concurrency } : steps);
}

/** Declares the permissions that every change of a step needs. */
export function needing(need: Need, step: Step): Step {
  return { ...step, needs: () => [need] };
}

/**
 * Adds details and effects to the changes of a step that only its preview shows, because they are costly to find and are
 * no part of the plan. `detailsOf` returns them for each change.
 */
export function withPreviewDetails(
  step: Step,
  detailsOf: () => Promise<readonly Pick<Change, "details" | "effects">[]>,
): Step {
  const check = async () => {
    const attempts = await step.check!();
    if (attempts.every(({ error }) => error !== null)) return attempts;
    const more = await detailsOf();
    return attempts.map(({ change, ...attempt }, index) => ({
      ...attempt,
      change: { ...change, ...more[index], details: [...change.details, ...more[index]!.details] },
    }));
  };
  return { ...step, check };
}

/** The error of each change of a batch, in the order of the changes; null for a change that was accepted. */
type Errors = Promise<readonly (Error | null)[]>;

/** Creates the step that makes several changes with one request; no step if there are no changes. */
export function batch(
  changes: readonly Change[],
  run: () => Errors,
  { check, ...facts }: Pick<Step, "idInput" | "pinnedChanges" | "isIndependent" | "needs"> & {
    readonly check?: () => Errors;
  } = {},
): Step[] {
  const attempt = async (send: () => Errors) =>
    (await send()).map((error, index) => ({ change: changes[index]!, error }));
  if (changes.length === 0) return [];
  return [{ changes, ...facts, run: () => attempt(run), check: check && (() => attempt(check)) }];
}

/** Converts a broker's response for one item to an error; null for success. A missing response is an unknown error. */
export function errorOf(
  action: string,
  response: { readonly errorCode: number; readonly errorMessage?: string | null } | undefined,
): BrokerError | null {
  const { errorCode, errorMessage } = response ?? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR };
  return errorCode === ErrorCode.NONE ? null : new BrokerError(`cannot ${action}`, errorCode, errorMessage);
}

/** The errors of a batch whose response names its items, in the order of `names`. */
export function errorsByName(
  names: readonly string[],
  outcomes: readonly Outcome[],
  action: (name: string) => string,
): (BrokerError | null)[] {
  const byName = new Map(outcomes.map((one) => [one.name, one]));
  return names.map((name) => errorOf(action(name), byName.get(name)));
}

export function changesIn({ steps }: Pick<Plan<unknown>, "steps">): Change[] {
  return steps.flatMap(({ changes }) => changes);
}

/** `idInput` may contain a password, so a guess at an id must cost as much as a guess at a SCRAM credential. */
const ID_ITERATIONS = 4_096;

/** Identifies a plan by its changes and their `idInput`. Sizes and effects do not count, because they keep changing. */
export function idOf(plan: Plan<unknown>): string {
  const text = printExact(
    plan.steps.map(({ changes, pinnedChanges = changes, idInput = null }) => [
      pinnedChanges.map(({ sizeBytes: _size, copyBytes: _copy, effects: _effects, ...change }) => change),
      idInput,
    ]),
  );
  return pbkdf2Sync(text, "sluice plan", ID_ITERATIONS, 12, "sha256").toString("hex");
}

/**
 * Makes the changes of a plan, or with `isPreview` only checks them; a step without `check` then counts as accepted.
 * Returns a result for each change. A failed request throws only if its step has no changes, or if a check fails with
 * an error other than a refusal. `cluster` is null for a plan that sends no request to a broker.
 */
export async function carryOut(
  cluster: Cluster | null,
  { steps }: Pick<Plan<unknown>, "steps">,
  { isPreview = false } = {},
): Promise<Result[]> {
  for (const checked of steps.filter(({ isCheckedFirst }) => isCheckedFirst)) {
    const responses = await carryOut(
      cluster,
      { steps: [{ ...checked, isCheckedFirst: false }] },
      { isPreview: true },
    );
    // A check may return copies of its changes with more details.
    const refusals = new Map(
      responses.flatMap((one, index) => one.error === null ? [] : [[checked.changes[index], one]]),
    );
    if (refusals.size === 0) continue;
    return changesIn({ steps }).map((change) =>
      refusals.get(change) ?? { change, error: null, outcome: "skipped" }
    );
  }
  const results: Result[] = [];
  let isOver = false;
  const begun = new Set<Step | undefined>();
  for (const group of concurrentGroups(steps)) {
    const ofGroup = await mapConcurrently(group, async (step): Promise<Result[]> => {
      if (isOver && !begun.has(step.undoes)) {
        return step.changes.map((change) => ({ change, error: null, outcome: "skipped" }));
      }
      const ofStep = await carryOutStep(cluster, step, isPreview);
      if (ofStep.some(({ outcome }) => outcome === "done" || outcome === "unknown")) begun.add(step);
      isOver ||= hasStopped(ofStep);
      return ofStep;
    });
    for (const result of ofGroup.flat()) results.push(result);
  }
  return results;
}

function concurrentGroups(steps: readonly Step[]): Step[][] {
  const groups: Step[][] = [];
  for (const step of steps) {
    const last = groups.at(-1);
    if (step.concurrency !== undefined && last?.[0]?.concurrency === step.concurrency) last.push(step);
    else groups.push([step]);
  }
  return groups;
}

async function carryOutStep(
  cluster: Cluster | null,
  { changes, run, check, isIndependent = false }: Step,
  isPreview: boolean,
): Promise<Result[]> {
  const lostBefore = cluster?.lostResponses;
  const all = (error: Error | null): readonly Attempt[] => changes.map((change) => ({ change, error }));
  const attempts = await (isPreview ? check?.() : run())?.catch((error) => {
    // A preview changes nothing, so it may fail as a whole. So may a step without a change to report the error for.
    if (!(error instanceof Error) || changes.length === 0 || (isPreview && !isRefusal(error))) throw error;
    return all(error);
  }) ?? all(null);
  // The client repeats a request whose response was lost. The repetition may be refused because the first request has
  // succeeded, as with "the topic already exists".
  const wasRepeated = !isPreview && cluster?.lostResponses !== lostBefore;
  return attempts.map(({ change, error, hasBegun }) => {
    const isRefused = error !== null && isRefusal(error) && !wasRepeated && !hasBegun;
    const outcome = error === null ? (isPreview ? "planned" : "done") : isRefused ? "refused" : "unknown";
    return { change, error, outcome, isIndependent };
  });
}

const stopsPlan = ({ error, outcome, isIndependent }: Result) =>
  error !== null && !(isIndependent && outcome === "refused");

/** Whether a failure has ended the plan. A refused change of an independent step does not. */
export function hasStopped(results: readonly Result[]): boolean {
  return results.some(stopsPlan);
}

/** The error codes with which a broker says that it does not know whether the change was made. */
const UNCERTAIN: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
]);

/** Whether an error proves that its request has changed nothing. */
function isRefusal(error: Error): boolean {
  if (error instanceof BrokerError) return !UNCERTAIN.has(error.code);
  // The codes of a schema registry begin with the HTTP status.
  if ("code" in error && typeof error.code === "number") return String(error.code).startsWith("4");
  return error instanceof OperationError || error instanceof UsageError;
}

export function shownResult({ change, outcome, error, caveat }: Result): ChangeResult {
  const reason = error?.message ?? caveat;
  return { ...change, outcome, ...reason !== undefined && { reason } };
}

/** A plan as people and programs see it. `results` are those of its preview. */
export function shownPlan(plan: Plan<unknown>, results: readonly Result[]): ShownPlan {
  const { pinnedInput: input } = plan;
  return { id: idOf(plan), changes: results.map(shownResult), ...input && { input: input as never } };
}

/**
 * Throws the first error among `results`, if there is one. Its field `changes` has the result of every change, and its
 * message says so if the cluster has changed or may have.
 */
export function mustBeDone(results: readonly Result[]): void {
  const error = results.find(({ error }) => error !== null)?.error;
  if (!error) return;
  const count = (wanted: Result["outcome"]) => results.filter(({ outcome }) => outcome === wanted).length;
  const done = count("done");
  const unknown = count("unknown");
  if (results.length === 1 && unknown === 1) error.message += "; it is unknown whether the change was made";
  const changes = results.map(shownResult);
  if (results.length > 1 && done + unknown > 0) {
    error.message += `; of ${results.length} changes, ${done} ${done === 1 ? "was" : "were"} made` +
      (unknown === 0 ? "" : ` and ${unknown} may have been made`);
  }
  throw Object.assign(error, { changes });
}

/** Throws the first reason why the cluster would refuse a change of these steps. */
export async function mustBeAccepted(cluster: Cluster, steps: readonly Step[]): Promise<void> {
  mustBeDone(await carryOut(cluster, { steps }, { isPreview: true }));
}
