/** The changes of a plan and their results, as previews, errors and the log of changes show them. */

import { anyJson, type Infer, list, named, oneOf, optional, string, struct } from "./schema.ts";

const changeFields = {
  action: oneOf(["create", "change", "delete"]),
  kind: string({ description: "The kind of resource, such as `topic` or `acl`." }),
  name: string(),
  details: list(string(), { description: "Old and new values. They never contain a secret." }),
  risk: optional(oneOf(["data", "access"], {
    description: "Set if the change destroys or skips data, or may lock people out.",
  })),
  warning: optional(string({ description: "A consequence that the user may not expect." })),
};

export const changeResult = named(
  "Change",
  struct({
    ...changeFields,
    outcome: oneOf(["planned", "done", "refused", "unknown", "skipped"], {
      description:
        "`unknown`: the change may have been made. `skipped`: not tried, after an earlier failure.",
    }),
    reason: optional(string({ description: "Why the change is refused, or its outcome unknown." })),
  }),
);
export type ChangeResult = Infer<typeof changeResult>;

/** One thing that a plan changes. */
export type Change = Omit<ChangeResult, "outcome" | "reason">;

export const shownPlanSchema = named(
  "Plan",
  struct({
    id: string({ description: "Pass it as `ifPlan` to make these changes and no others." }),
    changes: list(changeResult),
    input: optional(anyJson({
      description: "If present, send it with `ifPlan` in place of the first input; it has fixed offsets.",
    })),
  }),
);
export type ShownPlan = Infer<typeof shownPlanSchema>;

export const RISK_TEXTS = { data: "loses data", access: "may lock out" } as const;

/** Formats the offsets from `from` up to, but without, `to`. */
export function offsetsText(from: number, to: number): string {
  return to - from === 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`;
}

/** Formats a change on one line: `change topic orders retention.ms: 604800000 -> 7`. */
export function changeText({ action, kind, name, details }: Change): string {
  return `${action} ${kind} ${name} ${details.join(", ")}`.trimEnd();
}

/** Formats a change that was made, or may have been, for the log of changes. */
export function loggedText(result: ChangeResult): string {
  return changeText(result) + (result.outcome === "unknown" ? " (outcome unknown)" : "");
}
