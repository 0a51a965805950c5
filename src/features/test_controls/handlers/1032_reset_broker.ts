/** ResetBroker (1032, Sluice's own): empties a test broker. The steps are in reset.ts. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { RESET_SCOPES, resetBroker } from "../../../common/protocol/own/test_controls.ts";
import { contentsOf, reset, ResetFailure } from "../reset.ts";
import { onTestBroker, withFaults } from "../plugin.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";

export const resetBrokerApi = brokerApi(resetBroker, {
  isOwn: true,
  needs: onTestBroker,
  audit: {
    resources: (_, response) =>
      response.errorCode !== ErrorCode.NONE ? [] : [
        "reset",
        // A response has only the lists of its scope.
        ...(["faults", "topics", "partitions", "groups", "subjects", "transactions"] as const).flatMap((
          kind,
        ) => (response[kind] ?? []).map((name) => `${kind.slice(0, -1)} ${name}`)),
      ],
  },
  serve: (broker) => async (request) => {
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
        ...await (request.validateOnly ? contentsOf : reset)(withFaults(broker), scope),
      };
    } catch (error) {
      if (!(error instanceof ResetFailure)) throw error;
      return { errorCode: error.code, errorMessage: error.message };
    }
  },
});
