/**
 * Formats configs and plans (previews of changes) as text for the dashboard: values get units, and the changes of a
 * plan get totals.
 */

import type { Change } from "../../../admin/change.ts";
import { count, plural } from "./format.ts";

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

/** One detail of a change: `retention.ms: 604800000 -> 2592000000` is "retention.ms from 7d to 30d". */
export function detailText(detail: string): string {
  const [, config, before, after] = /^(?:([\w.-]+): )?(?:(.*?) -> )?(.*)$/s.exec(detail)!;
  const shown = (value: string) => value.split(" or ").map((one) => withUnit(config ?? "", one)).join(" or ");
  if (before === undefined) return config === undefined ? detail : `${config}: ${shown(after!)}`;
  return `${config ?? ""} from ${shown(before)} to ${shown(after!)}`.trimStart();
}

const listed = (parts: readonly string[]) =>
  parts.length < 2 ? parts.join() : `${parts.slice(0, -1).join(", ")} and ${parts.at(-1)}`;

/** Adds up what `amountOf` finds in the details of changes. */
function total(
  changes: readonly Change[],
  pattern: RegExp,
  amountOf = (match: string[]) => Number(match[1]),
) {
  return changes.flatMap(({ details }) => details).reduce((sum, detail) => {
    const match = pattern.exec(detail);
    return sum + (match === null ? 0 : amountOf(match));
  }, 0);
}

function objectOf(changes: readonly Change[]): string {
  const { kind } = changes[0]!;
  if (kind === "records") {
    const span = ([, from, to = from]: string[]) => Number(to) - Number(from) + 1;
    const losing = changes.filter(({ risk }) => risk === "data").length;
    // Compaction and transactions leave offsets without a record.
    const offsets = total(changes, /^offsets? (\d+)(?: to (\d+))?$/, span);
    if (losing === 0) return "no records";
    return `${offsets > 0 ? `up to ${plural(offsets, "record")}` : "records"} in ${
      plural(losing, "partition")
    }`;
  }
  if (kind === "config") return "the configs of all brokers";
  const names = kind === "acl" ? changes.length : new Set(changes.map(({ name }) => name)).size;
  return plural(names, kind === "acl" ? "ACL" : kind);
}

/** A sentence with the totals of a plan: "This changes 3 offsets, so 1,200 records are read again." */
export function planText(changes: readonly Change[]): string {
  const groups = Map.groupBy(changes, ({ action, kind }) => `${action} ${kind}`).values();
  const actionPhrases = [...groups].map((same) => `${same[0]!.action}s ${objectOf(same)}`);
  const offsets = changes.filter(({ kind }) => kind === "offset");
  const effects = ["read again", "skipped"].flatMap((effect) => {
    const records = total(offsets, new RegExp(`^(\\d+) ${effect}$`));
    return records === 0 ? [] : `${count(records)} ${records === 1 ? "record is" : "records are"} ${effect}`;
  });
  return `This ${listed(actionPhrases)}${effects.length > 0 ? `, so ${listed(effects)}` : ""}.`;
}
