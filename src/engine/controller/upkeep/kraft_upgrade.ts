/**
 * Upgrades a static quorum (`controller.quorum.voters`) to kraft.version 1, so that controllers can be added or
 * replaced (KIP-853).
 *
 * In Kafka, an administrator must request this upgrade. In Sluice, the active controller starts it as soon as every
 * voter supports the new version.
 */

import { KRAFT_VERSION } from "../../../common/metadata/features.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ControllerContext } from "../context.ts";
import { type Refusal, refuse } from "../outcome.ts";
import type { UpkeepTask } from "./task.ts";

const DYNAMIC = 1;
const RETRY_MS = 500;
const TIMEOUT_MS = 5_000;

export function kraftUpgrade(controller: ControllerContext): UpkeepTask {
  return {
    firstMs: 0,
    intervalMs: () => Infinity,
    run: async () => {
      const { quorum, logger } = controller;
      if (quorum.kraftVersion >= DYNAMIC) return null;
      const { controllers } = quorum.image;
      const isSupportedByAll = quorum.voters.every(({ id }) =>
        (controllers.get(id)?.features.get(KRAFT_VERSION)?.max ?? 0) >= DYNAMIC
      );
      if (!isSupportedByAll) return RETRY_MS;
      const refusal = await upgradeKRaftVersion(controller, DYNAMIC, TIMEOUT_MS);
      if (refusal === null) {
        logger.info("upgraded to a dynamic quorum: controllers can now be added and removed");
        return null;
      }
      logger.debug("kraft.version cannot be raised yet", { reason: refusal.message });
      return RETRY_MS;
    },
  };
}

/** Raises kraft.version through the quorum. Resolves with null once the change is committed, or with the error. */
export async function upgradeKRaftVersion(
  { quorum }: ControllerContext,
  kraftVersion: number,
  timeoutMs: number,
): Promise<Refusal | null> {
  const { reply } = await quorum.request({ type: "upgradeKRaftVersion", kraftVersion, timeoutMs });
  if (reply.errorCode === ErrorCode.NONE) return null;
  const message = "errorMessage" in reply ? reply.errorMessage : null;
  return refuse(reply.errorCode, message ?? "The quorum could not change kraft.version.");
}
