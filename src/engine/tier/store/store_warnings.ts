/** Logs the failures of work on tiered storage that is retried. */

import type { LogFields } from "../../../common/core/logger.ts";
import {
  NODE_GRACE_MS,
  WarningLimiter,
  type WarningLimiterParts,
} from "../../../common/core/warning_limiter.ts";
import { isLocalError, isTransientError } from "./object_store.ts";

export interface StoreWarning {
  /**
   * Warns once for each reason. An error caused by this node's own state (such as starting or stopping), or a transient
   * error within the grace period, is logged at debug level.
   */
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
      else limiter.warn(warning, fields, { afterMs: isTransientError(error) ? NODE_GRACE_MS : 0 });
    },
    onSuccess: (message) => limiter.clear(message === undefined ? {} : { message }),
  };
}
