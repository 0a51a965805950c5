/** @jsxImportSource preact */
/**
 * Shows the plan of a change in a dialog, and runs exactly that plan.
 *
 * A plan is the server's preview of a request (`?plan=true`). The request is then sent with `?ifPlan=ID`, which the
 * server refuses if the plan has changed. `plan.input`, if present, replaces the body: in it, relative targets such as
 * an offset shift are pinned to absolute values.
 */

import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import {
  type ChangeResult,
  kindText,
  RISK_TEXTS,
  type ShownPlan,
  summaryOf,
} from "../../../../admin/change.ts";
import { messageOf } from "../../../../../common/core/errors.ts";
import { printExact } from "../../../../../common/core/text/exact_json.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { ApiError, type ChangeRequest, request, UnknownOutcome, write } from "../api.ts";
import { count, plural, totalBytes } from "../format.ts";
import { sessionId } from "../state/session.ts";
import { Chip, Note, type Tone } from "./basics.tsx";
import { inFormTerms } from "./operation_form.ts";
import { List } from "./table.tsx";

/** The debounce delay before a plan is requested, in milliseconds. */
const TYPING_MS = 300;
const TONES: Readonly<Record<string, Tone>> = { done: "good", refused: "bad", unknown: "warn" };

interface Shown {
  /** The request that this belongs to. A form that has changed since shows nothing of it. */
  readonly key: string;
  readonly plan?: ShownPlan;
  /** The results of a run that has failed in part. */
  readonly results?: readonly ChangeResult[];
  readonly problem?: string;
  /** The errors that belong to fields of the form, by field. */
  readonly faults?: Readonly<Record<string, string>>;
  /** Whether the change may have been made despite `problem`. */
  readonly isUnknown?: boolean;
  /** Whether an earlier run may have made a part of the change, so that `plan` is its rest. */
  readonly hasBegun?: boolean;
}

/** A rebalance reports refused reassignments, a registration its schema, and any operation may have warnings. */
type Output = {
  readonly subject?: string;
  readonly version?: number;
  readonly id?: number;
  readonly moves?: readonly { readonly problem?: { readonly detail: string } }[];
  readonly warnings?: readonly string[];
} | null;

const withQuery = (address: string, query: string) =>
  `${address}${address.includes("?") ? "&" : "?"}${query}`;

const fetchPlan = ({ method, address, body }: ChangeRequest) =>
  request<ShownPlan>(method, withQuery(address, "plan=true"), body);

function failureOf(error: unknown, fields: readonly string[]): Pick<Shown, "problem" | "faults"> {
  const all = error instanceof ApiError ? error.problem.faults ?? [] : [];
  const faults = all.flatMap(({ at, detail }) => {
    const [field = "", ...inner] = at.replace(/^\//, "").split("/");
    const place = inner.map((key) => /^\d+$/.test(key) ? `entry ${Number(key) + 1}: ` : `${key}: `).join("");
    return fields.includes(field) ? [[field, place + detail]] : [];
  });
  return faults.length > 0 && faults.length === all.length
    ? { faults: Object.fromEntries(faults) }
    : { problem: messageOf(error) };
}

export type PlanState = ReturnType<typeof usePlan>;

/** Previews and runs a change; `change` is null while the form is incomplete. `fields` can show their own errors. */
export function usePlan(change: ChangeRequest | null, fields: readonly string[] = []) {
  const key = printExact(change);
  const last = useSignal<Shown | null>(null);
  const latest = useRef(key);
  latest.current = key;
  const shown = last.value?.key === key ? last.value : null;
  const preview = async () => {
    const made = await fetchPlan(change!).then((plan) => ({ plan }), (error) => failureOf(error, fields));
    if (latest.current === key) last.value = { key, ...made };
  };
  useEffect(() => {
    if (change === null) return;
    const timer = setTimeout(() => void preview(), TYPING_MS);
    return () => clearTimeout(timer);
  }, [key, sessionId.value]);
  /** Resolves with the sentences that say what was done; null if the dialog shows why the change was not made. */
  const run = async (): Promise<readonly string[] | null> => {
    const plan = shown!.plan!;
    const { method, address, body } = change!;
    try {
      const output = await write<Output>(method, withQuery(address, `ifPlan=${plan.id}`), plan.input ?? body);
      const refused = output?.moves?.flatMap(({ problem }) => problem?.detail ?? []) ?? [];
      if (refused.length === 0) {
        const warnings = output?.warnings?.map((text) => `Warning: ${text}.`) ?? [];
        const { subject, version, id } = output ?? {};
        const registered = subject && `Registered version ${version} of ${subject}, with id ${id}.`;
        return [registered || summaryOf(plan.changes, { isDone: true }), ...warnings];
      }
      const amount = `${count(refused.length)} of ${plural(plan.changes.length, "reassignment")}`;
      last.value = { key, problem: `${amount} refused: ${refused[0]}` };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const { plan: newer, changes = [] } = error.problem;
      const isUnknown = error instanceof UnknownOutcome;
      const hasBegun = shown?.hasBegun === true || isUnknown ||
        changes.some(({ outcome }) => outcome === "done" || outcome === "unknown");
      // A partly applied change keeps its pinned input, so that a retry does not shift an offset twice. Any other
      // change is planned from the form again, because its pinned input may no longer be what the form says.
      const input = hasBegun ? plan.input ?? body : body;
      const remainingPlan = (input === (plan.input ?? body) ? newer : undefined) ??
        await fetchPlan({ method, address, body: input }).catch(() => undefined);
      last.value = {
        key,
        problem: error.message,
        isUnknown,
        hasBegun,
        ...remainingPlan && { plan: remainingPlan },
        ...changes.length > 1 && { results: changes },
      };
    }
    return null;
  };
  const changes = shown?.plan?.changes ?? [];
  const isReady = changes.length > 0 && !changes.some(({ outcome }) => outcome === "refused");
  return { shown, fields, faults: shown?.faults, isReady, preview: change && preview, run };
}

/** The refusal of a plan, or else its summary. */
export function Verdict(
  { shown: { plan, results, problem, isUnknown }, fields }: { shown: Shown; fields: readonly string[] },
) {
  const refusal = plan?.changes.find(({ outcome }) => outcome === "refused");
  const failure = problem ?? (refusal && (refusal.reason ?? "The change is refused."));
  const moves = plan?.changes.filter(({ kind }) => kind === "partition") ?? [];
  return (
    <>
      {failure !== undefined && <Note tone={isUnknown ? "warn" : "bad"}>{inFormTerms(failure, fields)}</Note>}
      {plan && !results && !refusal && (
        <p role="status">
          <b>{summaryOf(plan.changes)}</b>
          {moves.some(({ copyBytes }) => copyBytes !== undefined) &&
            ` Data to copy: ${totalBytes(moves.map(({ copyBytes = null }) => copyBytes))}.`}
        </p>
      )}
    </>
  );
}

/** The warnings and the single changes of a plan. */
export function Changes({ shown: { plan, results, hasBegun } }: { shown: Shown }) {
  const changes = results ?? plan?.changes ?? [];
  // The verdict says all about a single change that is refused.
  if (changes.length === 0 || (changes.length === 1 && changes[0]!.outcome === "refused")) return null;
  const warnings = new Set(changes.flatMap(({ warning }) => warning ?? []));
  return (
    <>
      {hasBegun && plan?.input !== undefined && (
        <Note>
          The first attempt may have partly succeeded, so a retry uses the same targets. Preview makes a new
          plan.
        </Note>
      )}
      {[...warnings].map((text) => <Note key={text} tone="warn">{`Warning: ${text}.`}</Note>)}
      <List
        label="Changes"
        rows={changes}
        keyOf={({ kind, name, details }) => `${kind} ${name} ${details}`}
        columns={[
          {
            head: "Change",
            class: "wrap",
            cell: ({ action, kind, name }) => `${action} ${kindText(kind)} ${name}`,
          },
          { head: "Details", class: "wrap", cell: ({ details }) => details.join(", ") },
          { head: "Note", class: "wrap", cell: noteOf },
        ]}
      />
    </>
  );
}

function noteOf({ outcome, risk, reason = "" }: ChangeResult) {
  const chip = outcome === "planned"
    ? risk && <Chip tone="warn">{RISK_TEXTS[risk]}</Chip>
    : <Chip tone={TONES[outcome] ?? "plain"}>{outcome}</Chip>;
  return <>{chip} {visible(reason)}</>;
}
