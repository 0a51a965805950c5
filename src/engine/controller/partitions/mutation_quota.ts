/**
 * The controller mutation quota, which limits how fast a client creates and deletes partitions (KIP-599).
 *
 * A request above the quota is rejected with THROTTLING_QUOTA_EXCEEDED. If the client is too old to know this error,
 * the request is executed and the client is throttled afterwards.
 */

import type { QuotaWindows } from "../../../common/security/quota/sampled_rate.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { TokenMeters } from "../../../common/security/quota/meters.ts";
import { clientOf, type QuotaMap } from "../../server/limits/client_quotas.ts";
import { isClusterWork } from "../../server/limits/cluster_work.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { type Refusal, refuse } from "../outcome.ts";

const QUOTA_EXCEEDED: Refusal = refuse(
  ErrorCode.THROTTLING_QUOTA_EXCEEDED,
  "The throttling quota has been exceeded.",
);

/** Charges one request against its client's mutation quota. */
export interface MutationAllowance {
  /** Charges `partitions` to the quota. Returns an error if the quota is exceeded, otherwise null. */
  take(partitions: number): Refusal | null;
  /** How long the client is throttled after its response, in milliseconds. */
  readonly throttleTimeMs: number;
}

export class MutationQuota {
  readonly meters: TokenMeters;
  readonly #clock: Pick<Clock, "monotonicMs">;
  #quotas: QuotaMap | null = null;

  constructor(config: BrokerConfig, clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.meters = new TokenMeters("controller_mutation_rate", mutationWindows(config));
  }

  /** Applies the quotas of a metadata image. Does nothing if `quotas` is the same object as last time. */
  useQuotas(quotas: QuotaMap): void {
    if (quotas === this.#quotas) return;
    this.#quotas = quotas;
    this.meters.useQuotas(quotas.values());
  }

  /**
   * Returns the quota handle for one request. `strictSince` is the first API version whose clients know
   * THROTTLING_QUOTA_EXCEEDED. A request that only validates changes nothing, and is free.
   */
  of(context: RequestContext, strictSince: number, { validateOnly = false } = {}): MutationAllowance {
    const { meters } = this;
    const clock = this.#clock;
    const isFree = !meters.isActive || validateOnly || isClusterWork(context.connection);
    const isStrict = context.apiVersion >= strictSince;
    let throttleTimeMs = 0;
    return {
      take(partitions) {
        if (isFree) return null;
        const client = clientOf(context);
        const waitMs = isStrict
          ? meters.take(client, partitions, clock.monotonicMs())
          : meters.overdraw(client, partitions, clock.monotonicMs());
        throttleTimeMs = Math.max(throttleTimeMs, waitMs);
        return isStrict && waitMs > 0 ? QUOTA_EXCEEDED : null;
      },
      get throttleTimeMs() {
        return throttleTimeMs;
      },
    };
  }
}

export function mutationWindows(config: BrokerConfig): QuotaWindows {
  return {
    count: config.get("controller.quota.window.num"),
    sizeMs: config.get("controller.quota.window.size.seconds") * 1000,
  };
}
