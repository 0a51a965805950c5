/** Turns a cluster's error responses into errors of a command. */

import type { Outcome } from "../client/admin/call.ts";
import { BrokerError } from "../client/errors.ts";
import { ErrorCode } from "../protocol/error_codes.ts";
import { type CliContext, complain } from "./context.ts";

/**
 * Prints an error for each failed outcome, and resolves with the exit code. `action` returns the description of what
 * was attempted, such as "move orders-0".
 */
export function exitCodeForOutcomes(
  action: (name: string) => string,
  outcomes: readonly Outcome[],
  context: CliContext,
): Promise<number> {
  const refused = outcomes.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
  return complain(
    context,
    ...refused.map(({ name, errorCode, errorMessage }) =>
      new BrokerError(`cannot ${action(name)}`, errorCode, errorMessage).message
    ),
  );
}
