/** Removes expired delegation tokens (KIP-48). Authentication with an expired token fails even before its removal. */

import type { ControllerContext } from "../context.ts";
import { isExpired } from "../delegation_tokens.ts";
import type { UpkeepTask } from "./task.ts";

/** The maximum number of tokens removed per write, so that the records fit into one batch. */
const MAX_REMOVED_AT_ONCE = 1_000;

export function expiredTokens(controller: ControllerContext): UpkeepTask {
  return {
    intervalMs: () => controller.config.get("delegation.token.expiry.check.interval.ms"),
    run: async () => {
      const { quorum, platform: { clock } } = controller;
      const nowMs = clock.wallMs();
      const expired = [...quorum.image.delegationTokens.values()].filter((one) => isExpired(one, nowMs));
      if (expired.length === 0) return null;
      await controller.write(({ image }) => ({
        records: expired.slice(0, MAX_REMOVED_AT_ONCE)
          .filter(({ tokenId }) => image.delegationTokens.get(tokenId) !== undefined)
          .map(({ tokenId }) => ({ type: "RemoveDelegationTokenRecord", data: { tokenId } })),
        result: null,
      }));
      return expired.length > MAX_REMOVED_AT_ONCE ? 0 : null;
    },
  };
}
