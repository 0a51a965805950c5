/**
 * The quota for partitions that a client creates and deletes (KIP-599). Clients that support the quota error are
 * rejected until they have tokens again. Older clients are served first and throttled afterwards.
 */

import type { QuotaWindows } from "../../security/quota/sampled_rate.ts";
import type { BrokerConfig } from "../../config/broker_config.ts";
import type { Clock } from "../../platform/platform.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { NODE } from "../../security/principal.ts";
import { TokenMeters } from "../../security/quota/meters.ts";
import { clientOf, type QuotaMap } from "../../server/limits/client_quotas.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { type Refusal, refuse } from "../outcome.ts";

const QUOTA_EXCEEDED: Refusal = refuse(
  ErrorCode.THROTTLING_QUOTA_EXCEEDED,
  "The throttling quota has been exceeded.",
);

/** The quota for one request. */
export interface MutationAllowance {
  /** Takes tokens for partitions; returns a refusal when there are too few. */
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

  /** Sets the quotas of a metadata image; the same map again changes nothing. */
  useQuotas(quotas: QuotaMap): void {
    if (quotas === this.#quotas) return;
    this.#quotas = quotas;
    this.meters.useQuotas(quotas.values());
  }

  /** `strictSince` is the first API version whose clients know the quota error. */
  of(context: RequestContext, strictSince: number): MutationAllowance {
    const { meters } = this;
    const clock = this.#clock;
    const isFree = !meters.isActive || context.connection.principal === NODE;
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
