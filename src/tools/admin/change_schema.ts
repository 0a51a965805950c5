/**
 * The schemas of plans and their changes. They are separate from change.ts to keep them out of the dashboard bundle.
 */

import { EFFECT_KINDS } from "./effects.ts";
import { anyJson, integer, list, named, nullable, oneOf, optional, string, struct } from "./schema.ts";

const effect = named(
  "Effect",
  struct({
    kind: oneOf(EFFECT_KINDS),
    amount: nullable(integer({
      description: "How many of the things that `kind` names, at most; null if that is unknown.",
    })),
    ifStartsAt: optional(oneOf(["earliest", "latest"], {
      description: "Set if the effect depends on where a group without offsets starts.",
    })),
  }),
);

const changeFields = {
  action: oneOf(["create", "change", "delete"]),
  kind: string({ description: "The kind of resource, such as `topic` or `acl`." }),
  name: string(),
  details: list(string(), { description: "Old and new values. They never contain a secret." }),
  effects: optional(list(effect, {
    description:
      "What happens as a result. Empty if nothing happens; absent if the change has no further effect.",
  })),
  sizeBytes: optional(integer({ description: "The size of a partition that moves, if it is known." })),
  copyBytes: optional(integer({ description: "The bytes that its new replicas copy, if they are known." })),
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
    reason: optional(
      string({
        description:
          "Why the change is refused, its outcome unknown, or a planned change not certain to succeed.",
      }),
    ),
  }),
);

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
