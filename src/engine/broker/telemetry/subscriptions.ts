/** Finds out which metrics the subscriptions (KIP-714) want from one client. */

import { parseClientMatch } from "../../../common/config/changes/client_match.ts";
import { clientMetricsTable } from "../../../common/config/table.ts";
import { parseList } from "../../../common/config/values.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { STANDARD_PREFIX } from "../../../common/core/client_metric_names.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { type Matcher, matcherOf } from "../../../common/core/text/patterns.ts";

/** The configs of one subscription. */
export type Subscription = ReadonlyMap<string, string>;

/** The properties of a client that the config `match` can name, such as `client_id`. */
export type Traits = Readonly<Record<string, string>> & { readonly client_instance_id: string };

/** The union of the subscriptions that match a client. */
export interface Wanted {
  /** It depends only on the other fields and the client, so every broker computes the same one. */
  readonly subscriptionId: number;
  /** Prefixes of names, or only "*". */
  readonly metrics: readonly string[];
  /** The prefixes that the client is asked for. They may cover more than `metrics`, which filters its pushes. */
  readonly requested: readonly string[];
  readonly intervalMs: number;
}

const DEFAULT_INTERVAL_MS = clientMetricsTable["interval.ms"].fallback;

export class SubscriptionMatcher {
  readonly #logger: Logger;
  readonly #compiled = new WeakMap<Subscription, Promise<(readonly [trait: string, Matcher])[]>>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  async wantedOf(traits: Traits, subscriptions: readonly Subscription[]): Promise<Wanted> {
    const prefixes = new Set<string>();
    const intervalsMs: number[] = [];
    for (const subscription of subscriptions) {
      if (!this.#compiled.has(subscription)) this.#compiled.set(subscription, this.#compile(subscription));
      const patterns = await this.#compiled.get(subscription)!;
      if (!patterns.every(([trait, matches]) => matches(traits[trait] ?? ""))) continue;
      for (const prefix of parseList(subscription.get("metrics") ?? "")) prefixes.add(prefix);
      intervalsMs.push(Number(subscription.get("interval.ms") ?? DEFAULT_INTERVAL_MS));
    }
    const metrics = prefixes.has("*") ? ["*"] : [...prefixes].sort();
    const intervalMs = intervalsMs.length === 0 ? DEFAULT_INTERVAL_MS : Math.min(...intervalsMs);
    const subscriptionId =
      crc32c(encodeUtf8(JSON.stringify([traits.client_instance_id, metrics, intervalMs]))) | 0;
    const requested = requestedFrom(traits["client_software_name"] ?? "", metrics);
    return { subscriptionId, metrics, requested, intervalMs };
  }

  #compile(subscription: Subscription) {
    return Promise.all(
      parseList(subscription.get("match") ?? "").map(async (entry) => {
        const { trait, pattern } = parseClientMatch(entry) ?? { trait: "", pattern: entry };
        const matcher = await matcherOf(pattern);
        if (typeof matcher === "function") return [trait, matcher] as const;
        this.#logger.warn(
          "a subscription to client metrics matches no client: its pattern is not valid in RE2 syntax",
          {
            match: entry,
            reason: matcher.problem,
          },
        );
        return [trait, () => false] as const;
      }),
    );
  }
}

/**
 * librdkafka 2.5 to 2.8 understands only the last prefix of a list. If that prefix matches none of its metrics, it
 * aborts the application or sends a malformed push. So its last prefix covers all its metrics, which are few.
 *
 * Its wrappers choose their own software names, so only the Java client gets the exact standard prefixes. That client
 * has thousands of metrics.
 */
function requestedFrom(software: string, prefixes: readonly string[]): readonly string[] {
  if (prefixes.length === 0 || software === "apache-kafka-java") return prefixes;
  if (/rdkafka|confluent-kafka/.test(software)) return [STANDARD_PREFIX];
  const others = prefixes.filter((one) => !one.startsWith(STANDARD_PREFIX));
  return others.length === prefixes.length ? prefixes : [...others, STANDARD_PREFIX];
}
