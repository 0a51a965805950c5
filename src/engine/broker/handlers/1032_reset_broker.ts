/** ResetBroker (1032, Sluice's own): empties a test broker. The steps are in reset.ts. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { RESET_SCOPES, resetBroker } from "../../../common/protocol/own/test_controls.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { contentsOf, reset, ResetFailure } from "../reset.ts";
import { onTestBroker } from "../test_broker.ts";

export function resetBrokerHandler(broker: BrokerContext): Handler {
  return handler(resetBroker, async (request) => {
    const scope = RESET_SCOPES.find((one) => one === request.scope);
    if (scope === undefined) {
      return {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage: `unknown scope; expected one of ${RESET_SCOPES.join(", ")}`,
      };
    }
    try {
      return {
        errorCode: ErrorCode.NONE,
        scope,
        ...await (request.validateOnly ? contentsOf : reset)(broker, scope),
      };
    } catch (error) {
      if (!(error instanceof ResetFailure)) throw error;
      return { errorCode: error.code, errorMessage: error.message };
    }
  }, { isOwn: true, needs: onTestBroker(broker) });
}
