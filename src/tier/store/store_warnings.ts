/** Logs the failures of work on remote storage that is retried. */

import type { LogFields } from "../../core/logger.ts";
import { WarningLimiter, type WarningLimiterParts } from "../../core/warning_limiter.ts";
import { isLocalError } from "./object_store.ts";

export interface StoreWarning {
  /** Warns once for each reason. An error with a local cause is logged at debug level. */
  onFailure(error: Error, fields?: LogFields): void;
  /** Logs that the work succeeds again, if there was a warning. */
  onSuccess(message?: string): void;
}

export function storeWarning(
  { platform: { clock }, logger }: {
    readonly platform: Pick<WarningLimiterParts, "clock">;
    readonly logger: WarningLimiterParts["logger"];
  },
  warning: string,
): StoreWarning {
  const limiter = new WarningLimiter({ clock, logger }, { logsNewReason: true });
  return {
    onFailure(error, more = {}) {
      const fields = { ...more, reason: error.message };
      if (isLocalError(error)) logger.debug("postponed work on remote storage", fields);
      else limiter.warn(warning, fields);
    },
    onSuccess: (message) => limiter.clear(message === undefined ? {} : { message }),
  };
}
