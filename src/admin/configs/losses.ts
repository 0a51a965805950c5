/** Finds the config changes that make a cluster delete data which it keeps today. */

import type { ConfigChange, ConfigEntry } from "../../client/admin/configs.ts";
import { unitOf } from "../../config/definition.ts";
import { toMs } from "../../config/units.ts";
import { humanBytes } from "../../core/text/amounts.ts";
import { inWords } from "../../core/text/durations.ts";

/** The limits on what is kept, with what a lower limit deletes. A negative value is no limit. */
const LIMITS: readonly (readonly [names: RegExp, deletes: string])[] = [
  [/^(log\.)?retention\.(ms|minutes|hours)$/, "older records"],
  [/^(log\.)?retention\.bytes$/, "the oldest records of larger partitions"],
  [/^(log\.)?retention\.disk\.percent$/, "the oldest records beyond that share of a disk"],
  [/^offsets\.retention\.minutes$/, "the offsets of groups that were idle for longer"],
];
const POLICY = /^(log\.)?cleanup\.policy$/;
const POLICY_LOSSES = {
  delete: "records beyond the retention",
  compact: "all records but the last of each key",
} as const;

type Setting = Pick<ConfigChange, "name" | "value">;

/**
 * Returns a sentence for each loss that `changes` cause. `now` has the effective configs with their synonyms, and
 * `replaced` the sources of the settings that the changes replace.
 */
export function lossesOf(
  changes: readonly ConfigChange[],
  now: readonly ConfigEntry[],
  replaced: readonly ConfigEntry["source"][],
): string[] {
  const settingsOf = (name: string) => {
    const entry = now.find((one) => one.name === name);
    return [entry ?? [], entry?.synonyms ?? []].flat().filter(({ value }) => value !== null);
  };
  const before = (name: string): Setting | undefined => settingsOf(name)[0];
  const after = (name: string): Setting | undefined => {
    const change = changes.find((one) => one.name === name);
    if (change === undefined) return before(name);
    return change.value === null ? settingsOf(name).find(({ source }) => !replaced.includes(source)) : change;
  };
  const isOnlyCompacted = after("cleanup.policy")?.value?.includes("delete") === false;
  return changes.flatMap(({ name }) => {
    if (POLICY.test(name)) return policyLosses(before(name), after(name));
    if (name === "remote.storage.enable" && before(name)?.value === "true" && after(name)?.value !== "true") {
      return "the records in remote storage are deleted";
    }
    const deletes = LIMITS.find(([names]) => names.test(name))?.[1];
    if (deletes === undefined || isOnlyCompacted) return [];
    const [from, to] = [limitOf(before(name)), limitOf(after(name))];
    if (to === Infinity || to >= from) return [];
    if (Number.isNaN(from + to)) return `${name} may become lower, which would delete ${deletes}`;
    return `${name} is lowered from ${limitText(name, from)} to ${
      limitText(name, to)
    }, which deletes ${deletes}`;
  });
}

/** Adds a broker's retention in minutes and hours to the synonyms of the retention, which Kafka lists without them. */
export function withCoarseRetention(
  entries: readonly ConfigEntry[],
  ofBroker: readonly ConfigEntry[],
): ConfigEntry[] {
  const coarse = ["log.retention.minutes", "log.retention.hours"]
    .flatMap((wanted) => ofBroker.filter(({ name }) => name === wanted));
  return entries.map((one) =>
    /^(log\.)?retention\.ms$/.test(one.name) ? { ...one, synonyms: [...one.synonyms ?? [], ...coarse] } : one
  );
}

/** A limit in milliseconds or bytes; NaN if it is unknown. */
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
