/** Chooses the series that `/metrics` keeps when there are more than its limits allow. */

import { maxLagSeconds } from "../../../common/metrics/catalog.ts";
import type { GroupSample, PartitionSample } from "../../../common/metrics/samples.ts";
import { THRESHOLDS } from "../../../common/metrics/thresholds.ts";
import type { Traffic } from "../../../common/metrics/traffic.ts";

/** The weight of a series that an alert rule needs. It is kept even beyond the limit. */
const ALERTING = Infinity;

/** Returns the `limit` items with the largest weights, in their order. Only numbers are sorted, which is fast. */
export function heaviest<T>(
  items: readonly T[],
  { limit, weightOf }: { readonly limit: number; weightOf(item: T): number },
): readonly T[] {
  if (items.length <= limit) return items;
  const weights = new Float64Array(items.map(weightOf));
  const least = weights.toSorted()[items.length - limit] ?? ALERTING;
  // Items with exactly that weight get the room that the heavier ones leave.
  let room = least === ALERTING ? Infinity : limit - weights.filter((weight) => weight > least).length;
  return items.filter((_, index) => weights[index]! > least || (weights[index] === least && room-- > 0));
}

export function trafficWeight({ bytesIn, bytesOut }: Traffic): number {
  return bytesIn + bytesOut;
}

export function partitionWeight({ isAlerting, isUnderReplicated, traffic }: PartitionSample): number {
  if (isAlerting) return ALERTING;
  return isUnderReplicated ? Number.MAX_VALUE : trafficWeight(traffic);
}

/** The time lag. A group whose time lag is unknown still comes before those that have caught up. */
export function groupWeight(group: GroupSample): number {
  const seconds = maxLagSeconds(group) ?? 0;
  if (seconds > THRESHOLDS.groupLagSeconds) return ALERTING;
  return group.unknownPartitions > 0 || group.lags.some(Boolean) ? 1 + seconds : 0;
}

/** The lag in records. A partition that is old enough to fire the alert of its group comes before the others. */
export function groupPartitionWeight({ lag, lagSeconds }: GroupSample["partitions"][number]): number {
  return lagSeconds > THRESHOLDS.groupLagSeconds ? Number.MAX_SAFE_INTEGER + lag : lag;
}
