/** Validates the steps of a cluster file that also changes topic policies, which the controller does not know yet. */

import { BrokerError } from "../../../client/errors.ts";
import { policyPrefixOf } from "../../../common/config/listeners/listener_prefix.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Change } from "../change.ts";
import { type Attempt, mustBeAccepted, type Step } from "../plan.ts";
import type { PlanOptions } from "./section.ts";

const CAVEAT = "not checked: the topic policies that this file changes";

/**
 * Throws if the brokers would refuse a step, and returns the steps. A violation of a topic's present policy does not
 * count if the file changes that policy, so that one file can raise a limit and use it.
 */
export async function accepted<S extends Step>(steps: readonly S[], options: PlanOptions): Promise<S[]> {
  const prefixes = (options.defaults ?? []).flatMap(({ name }) => policyPrefixOf(name) ?? []);
  const hasNewPolicy = ({ kind, name }: Change) =>
    kind === "topic" && prefixes.some((prefix) => name.startsWith(prefix));
  const excused = (attempt: Attempt): Attempt =>
    hasNewPolicy(attempt.change) && attempt.error instanceof BrokerError &&
      attempt.error.code === ErrorCode.POLICY_VIOLATION
      ? { ...attempt, error: null }
      : attempt;
  const checked = steps.map((step) => {
    const { changes, check, caveat = CAVEAT } = step;
    if (check === undefined || !changes.some(hasNewPolicy)) return step;
    const refuseAll = (error: unknown) =>
      error instanceof BrokerError ? changes.map((change) => ({ change, error })) : Promise.reject(error);
    return { ...step, caveat, check: async () => (await check().catch(refuseAll)).map(excused) };
  });
  await mustBeAccepted(options.cluster, checked);
  return checked;
}
