/** Formats names, and the values of configs with units. */

import { visible } from "../../../../common/core/text/visible.ts";

/** Quotes a name with a space at one end, which would otherwise look like the name without it. */
export const nameText = (name: string) => visible(name === name.trim() ? name : `"${name}"`);

const TIMES = [["d", 86_400_000], ["h", 3_600_000], ["m", 60_000], ["s", 1_000], ["ms", 1]] as const;
const SIZES = [["TiB", 2 ** 40], ["GiB", 2 ** 30], ["MiB", 2 ** 20], ["KiB", 2 ** 10], ["B", 1]] as const;

/** The value of a config in the largest unit that keeps it exact, as it may also be typed: `30d`, `10MiB`. */
export function withUnit(config: string, value: string): string {
  if (value === "-1" && /retention\.(ms|bytes)$/.test(config) && !config.includes("local.")) {
    return "no limit";
  }
  const units = config.endsWith(".ms") ? TIMES : config.endsWith(".bytes") ? SIZES : [];
  const amount = /^[1-9]\d*$/.test(value) ? Number(value) : NaN;
  const unit = Number.isSafeInteger(amount) ? units.find(([, size]) => amount % size === 0) : undefined;
  return unit === undefined ? value : `${amount / unit[1]}${unit[0]}`;
}

export interface Retention {
  readonly cleanupPolicy: string;
  readonly ms: string;
  readonly bytes: string;
}

/** The limits at which a topic deletes its oldest records: "7d", "7d or 1GiB a partition", "no limit". */
export function retentionText({ cleanupPolicy, ms, bytes }: Retention): string {
  const limits = [
    ...ms.startsWith("-") ? [] : [withUnit("retention.ms", ms)],
    ...bytes.startsWith("-") ? [] : [`${withUnit("retention.bytes", bytes)} a partition`],
  ];
  return cleanupPolicy.includes("delete") && limits.length > 0 ? limits.join(" or ") : "no limit";
}
