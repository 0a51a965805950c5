/**
 * Predicts which config changes would make a cluster delete data that it keeps today: lower retention or compaction
 * delays, an added cleanup policy, or disabled tiered storage. The admin tools call it before they alter configs. They
 * and the controller also use it to compare a topic's configs on two brokers before a reassignment. It only describes
 * the losses; the caller decides whether to proceed.
 */

import { unitOf } from "../definition.ts";
import { type TopicConfig, type TopicConfigName, topicTable } from "../table.ts";
import { toMs } from "../units.ts";
import { humanBytes } from "../../core/text/amounts.ts";
import { inWords } from "../../core/text/durations.ts";

const COMPACTION_LAG = /^(log\.cleaner\.)?min\.compaction\.lag\.ms$/;
const TOMBSTONE_LAG = /^(log\.cleaner\.)?delete\.retention\.ms$/;
/** The limits on what is kept, with what a lower limit deletes. A negative value is no limit. */
const LIMITS: readonly (readonly [names: RegExp, deletes: string])[] = [
  [/^(log\.)?retention\.(ms|minutes|hours)$/, "older records"],
  [/^(log\.)?retention\.bytes$/, "the oldest records of larger partitions"],
  [/^(log\.)?retention\.disk\.percent$/, "the oldest records beyond that share of a disk"],
  [/^offsets\.retention\.minutes$/, "the offsets of groups that were idle for longer"],
  [COMPACTION_LAG, "the replaced records of each key sooner"],
  [TOMBSTONE_LAG, "tombstones sooner"],
];
const POLICY = /^(log\.)?cleanup\.policy$/;
const POLICY_LOSSES = {
  delete: "records beyond the retention",
  compact: "all records but the last of each key",
} as const;

/** Where a config may be set; an earlier source hides the later ones. */
const SOURCES: readonly string[] = ["topic", "group", "broker", "cluster", "file", "default"];

interface ConfigChange {
  readonly name: string;
  /** In a change, null deletes the setting. */
  readonly value: string | null;
}
type Setting = ConfigChange & { readonly source: string };
type ConfigEntry = Setting & { readonly synonyms?: readonly Setting[] };

/** The changes of one resource, whose own settings have this `source`. */
export interface ConfigEdit {
  readonly source: string;
  readonly changes: readonly ConfigChange[];
  /** The changes to the cluster-wide broker defaults that are applied together with `changes`. */
  readonly defaults: readonly ConfigChange[];
}

/** Whether a config is a cleanup policy or one of {@link LIMITS}. False for `remote.storage.enable`. */
export function decidesLoss(name: string): boolean {
  return POLICY.test(name) || LIMITS.some(([names]) => names.test(name));
}

const DECIDING = (Object.keys(topicTable) as TopicConfigName[]).filter(decidesLoss);

/** The configs of a topic that decide which records it keeps, as text. */
export function decidingConfigs(config: TopicConfig): { name: string; value: string }[] {
  return DECIDING.map((name) => ({ name, value: String(config[name]) }));
}

/** Whether a config says only when compaction deletes what it would delete in any case. */
export function delaysCompaction(name: string): boolean {
  return COMPACTION_LAG.test(name) || TOMBSTONE_LAG.test(name);
}

/** The settings of a config that have a value, the effective one first. */
function settingsOf(name: string, entries: readonly ConfigEntry[]): Setting[] {
  const entry = entries.find((one) => one.name === name);
  return [entry ?? [], entry?.synonyms ?? []].flat().filter(({ value }) => value !== null);
}

/** The setting of a config that is in effect after an edit. */
function settingAfter(name: string, now: readonly ConfigEntry[], edit: ConfigEdit): Setting | undefined {
  const changed: Setting[] = [
    ...edit.changes.filter((one) => one.name === name).map((one) => ({ ...one, source: edit.source })),
    ...edit.defaults.filter((one) => one.name === `log.${name}`)
      .map((one) => ({ ...one, source: "cluster" as const })),
  ];
  const kept = settingsOf(name, now).find((old) => changed.every(({ source }) => source !== old.source));
  return [...changed.filter(({ value }) => value !== null), ...kept ? [kept] : []]
    .sort((a, b) => SOURCES.indexOf(a.source) - SOURCES.indexOf(b.source))[0];
}

/** Returns a sentence for each loss that an edit causes on one broker. `now` has its configs with their synonyms. */
export function lossesOf(edit: ConfigEdit, now: readonly ConfigEntry[]): string[] {
  const before = (name: string): Setting | undefined => settingsOf(name, now)[0];
  const after = (name: string) => settingAfter(name, now, edit);
  // The defaults may change later than the resource, so both the final and the intermediate policy count.
  const policies = [after("cleanup.policy"), settingAfter("cleanup.policy", now, { ...edit, defaults: [] })];
  const lacks = (policy: string) => policies.every((one) => one?.value?.includes(policy) === false);
  return edit.changes.flatMap(({ name }) => {
    if (POLICY.test(name)) return policyLosses(before(name), after(name));
    if (name === "remote.storage.enable" && before(name)?.value === "true" && after(name)?.value !== "true") {
      return "the records in remote storage are deleted";
    }
    const deletes = LIMITS.find(([names]) => names.test(name))?.[1];
    if (deletes === undefined || lacks(delaysCompaction(name) ? "compact" : "delete")) return [];
    const from = limitOf(before(name));
    const to = limitOf(after(name));
    if (to === Infinity || to >= from) return [];
    if (Number.isNaN(from + to)) return `${name} may become lower, which would delete ${deletes}`;
    return `${name} is lowered from ${limitText(name, from)} to ${
      limitText(name, to)
    }, which deletes ${deletes}`;
  });
}

/** Limits of the age of records and of the size of a partition. Infinity is no limit. */
export interface RetentionLimits {
  readonly ms: number;
  readonly bytes: number;
}

/**
 * The limits of a topic that an edit lowers, or puts into effect by its cleanup policy; null if there is none. A limit
 * that is not lowered is Infinity in the result.
 */
export function loweredLimits(edit: ConfigEdit, now: readonly ConfigEntry[]): RetentionLimits | null {
  const inEffect = (name: string, settingOf: (name: string) => Setting | undefined) =>
    settingOf("cleanup.policy")?.value?.includes("delete") === false ? Infinity : limitOf(settingOf(name));
  const lowered = (name: string) => {
    const from = inEffect(name, (one) => settingsOf(one, now)[0]);
    const to = inEffect(name, (one) => settingAfter(one, now, edit));
    return Number.isNaN(to) || to >= from ? Infinity : to;
  };
  const ms = lowered("retention.ms");
  const bytes = lowered("retention.bytes");
  return Math.min(ms, bytes) === Infinity ? null : { ms, bytes };
}

/** Converts an edit of broker configs for the topics that inherit them: keeps only `log.*`, without that prefix. */
export function inheritedEdit(edit: ConfigEdit): ConfigEdit {
  const changes = edit.changes.filter(({ name }) => name.startsWith("log."))
    .map((one) => ({ ...one, name: one.name.slice("log.".length) }));
  return { ...edit, changes };
}

/** A limit in milliseconds, bytes or percent; Infinity for no limit, NaN if it is unknown. */
function limitOf(setting: Setting | undefined): number {
  const value = Number(setting?.value ?? NaN);
  return value < 0 ? Infinity : toMs(value, unitOf(setting?.name ?? "", {}));
}

function limitText(name: string, limit: number): string {
  if (limit === Infinity) return "no limit";
  if (name.endsWith("percent")) return `${limit}%`;
  if (name.endsWith("bytes")) return humanBytes(limit);
  return limit < 1_000 ? `${limit} ms` : inWords(limit);
}

function policyLosses(before: Setting | undefined, after: Setting | undefined): string[] {
  return Object.entries(POLICY_LOSSES).flatMap(([policy, deletes]) => {
    if (before?.value?.includes(policy) || after?.value?.includes(policy) === false) return [];
    return `cleanup.policy ${before && after ? "gains" : "may gain"} ${policy}, which deletes ${deletes}`;
  });
}
