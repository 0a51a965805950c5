/** The failures that operations detect themselves; failures from brokers are `BrokerError`s. */

import type { ShownPlan } from "./change.ts";

export class OperationError extends Error {
  override readonly name = "OperationError";
  readonly kind: "invalid" | "forbidden" | "missing" | "conflict" | "unmet";
  /** A sentence that says what to do about it. */
  readonly advice: string | undefined;

  constructor(kind: OperationError["kind"], message: string, advice?: string) {
    super(message);
    this.kind = kind;
    this.advice = advice;
  }
}

/** The cluster has changed since a plan was shown. `plan` is the one that would run now. */
export class StalePlan extends OperationError {
  readonly plan: ShownPlan;

  constructor(plan: ShownPlan) {
    super("conflict", "the cluster has changed since the plan was made; nothing was changed");
    this.plan = plan;
  }
}
