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
import { type ChangeResult, RISK_TEXTS, type ShownPlan } from "../../../../admin/change.ts";
import { messageOf } from "../../../../../common/core/errors.ts";
import { printExact } from "../../../../../common/core/text/exact_json.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { ApiError, request, UnknownOutcome, write } from "../api.ts";
import { count, plural } from "../format.ts";
import { detailText, planText } from "../words.ts";
import { Chip, Note, type Tone } from "./basics.tsx";
import { ColumnTable } from "./table.tsx";

/** The request of an operation that changes the cluster. */
export interface ChangeRequest {
  readonly method: "POST" | "PUT" | "PATCH" | "DELETE";
  readonly address: string;
  readonly body?: unknown;
}

/** The debounce delay before a plan is requested, in milliseconds. */
const TYPING_MS = 200;
const TONES: Readonly<Record<string, Tone>> = { done: "good", refused: "bad", unknown: "warn" };

interface Shown {
  /** The request that this belongs to. A form that has changed since shows nothing of it. */
  readonly key: string;
  readonly plan?: ShownPlan;
  /** The results of a run that has failed in part. */
  readonly results?: readonly ChangeResult[];
  readonly problem?: string;
  /** Whether the change may have been made despite `problem`. */
  readonly isUnknown?: boolean;
  /** Whether an earlier run may have made a part of the change, so that `plan` is its rest. */
  readonly hasBegun?: boolean;
}

const withQuery = (address: string, query: string) =>
  `${address}${address.includes("?") ? "&" : "?"}${query}`;

/**
 * Plans and runs a change; `change` is null while the form is incomplete. With `isAutomatic`, the plan is shown as soon
 * as the form is complete. Otherwise `run` fetches the plan and applies it at once, unless it has a warning or a risk.
 * Such a plan is shown, and needs a second `run`.
 */
export function usePlan(change: ChangeRequest | null, { isAutomatic = false } = {}) {
  const key = printExact(change);
  const last = useSignal<Shown | null>(null);
  const latest = useRef(key);
  latest.current = key;
  const shown = last.value?.key === key ? last.value : null;
  const fetchPlan = ({ method, address, body }: ChangeRequest) =>
    request<ShownPlan>(method, withQuery(address, "plan=true"), body);
  const preview = async () => {
    const made = await fetchPlan(change!).then(
      (plan) => ({ plan }),
      (error) => ({ problem: messageOf(error) }),
    );
    if (latest.current === key) last.value = { key, ...made };
  };
  useEffect(() => {
    if (!isAutomatic || change === null) return;
    const timer = setTimeout(() => void preview(), TYPING_MS);
    return () => clearTimeout(timer);
  }, [key]);
  /** Resolves with whether the change was made; if not, the dialog shows why. */
  const run = async (): Promise<boolean> => {
    const plan = shown?.plan ?? await fetchPlan(change!);
    if (
      shown?.plan === undefined && (isAutomatic || plan.changes.some(({ warning, risk }) => warning ?? risk))
    ) {
      last.value = { key, plan };
      return false;
    }
    const { method, address, body } = change!;
    try {
      const response = await write<PlanResponse>(
        method,
        withQuery(address, `ifPlan=${plan.id}`),
        plan.input ?? body,
      );
      const refused = response?.moves?.flatMap(({ problem }) => problem?.detail ?? []) ?? [];
      if (refused.length === 0) return true;
      last.value = {
        key,
        problem: `${count(refused.length)} of ${plural(plan.changes.length, "reassignment")} refused: ${
          refused[0]
        }`,
      };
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
    return false;
  };
  const isRefused = shown?.plan?.changes.some(({ outcome }) => outcome === "refused") === true;
  return { plan: shown?.plan ?? null, isRefused, preview, run, view: shown && <PlanView shown={shown} /> };
}

/** A rebalance reports refused reassignments in its response. */
type PlanResponse = { readonly moves?: readonly { readonly problem?: { readonly detail: string } }[] } | null;

function PlanView({ shown: { plan, results, problem, isUnknown, hasBegun } }: { shown: Shown }) {
  const changes = results ?? plan?.changes;
  const warnings = new Set(changes?.flatMap(({ warning }) => warning ?? []));
  const refusal = results === undefined ? changes?.find(({ outcome }) => outcome === "refused") : undefined;
  return (
    <>
      {problem === undefined && refusal !== undefined && (
        <Note tone="bad">{visible(refusal.reason ?? "The change is refused.")}</Note>
      )}
      {problem !== undefined && <Note tone={isUnknown ? "warn" : "bad"}>{problem}</Note>}
      {hasBegun && plan?.input !== undefined && (
        <Note>
          The first attempt may have partly succeeded, so a retry uses the same targets. Preview makes a new
          plan.
        </Note>
      )}
      {[...warnings].map((text) => <Note key={text} tone="warn">{`Warning: ${text}.`}</Note>)}
      {changes?.length === 0 && <p role="status">Nothing would change.</p>}
      {results === undefined && refusal === undefined && changes !== undefined && changes.length > 0 && (
        <p>{planText(changes)}</p>
      )}
      {changes !== undefined && changes.length > 0 && (
        <ColumnTable
          label="Changes"
          rows={changes}
          keyOf={({ kind, name, details }) => `${kind} ${name} ${details}`}
          columns={[
            {
              head: "Change",
              class: "wrap",
              cell: ({ action, kind, name }) => visible(`${action} ${kind} ${name}`),
            },
            {
              head: "Details",
              class: "wrap",
              cell: ({ details }) => visible(details.map(detailText).join(", ")),
            },
            { head: "Note", class: "wrap", cell: NoteOfChange },
          ]}
        />
      )}
    </>
  );
}

function NoteOfChange({ outcome, risk, reason = "" }: ChangeResult) {
  if (outcome === "planned") {
    return <>{risk && <Chip tone="warn">{RISK_TEXTS[risk]}</Chip>} {visible(reason)}</>;
  }
  return (
    <>
      <Chip tone={TONES[outcome] ?? "plain"}>{outcome}</Chip> {visible(reason)}
    </>
  );
}
