/** Selects the configs that a topic takes along when it is mirrored or restored into another cluster. */

import { ConfigSource } from "../../common/config/changes/describe.ts";
import { INHERITED_CONFIGS } from "../../common/config/changes/inherited.ts";
import { isCopiedBy } from "../../common/config/table.ts";

/** Each with the configs that replace it (KIP-724, KIP-937). */
const REMOVED_CONFIGS: ReadonlyMap<string, readonly string[]> = new Map([
  ["message.format.version", []],
  ["message.downconversion.enable", []],
  ["message.timestamp.difference.max.ms", [
    "message.timestamp.before.max.ms",
    "message.timestamp.after.max.ms",
  ]],
]);

/** Replaces Redpanda's `delete.retention.ms=-1`, which means forever. The largest value would overflow timestamps. */
const THOUSAND_YEARS_MS = String(1_000 * 365 * 86_400_000);

/** Drops or translates the configs that Kafka 4 has removed. An import stores every batch in the current format. */
function withCurrentNames<Config extends { readonly name: string; readonly configSource: number }>(
  configs: readonly Config[],
): Config[] {
  const isSet = (name: string) =>
    configs.some((one) => one.name === name && one.configSource === ConfigSource.topic);
  return configs.flatMap((config) => {
    const successors = REMOVED_CONFIGS.get(config.name);
    return successors?.filter((name) => !isSet(name)).map((name) => ({ ...config, name })) ?? config;
  });
}

/** Selects the configs that a copy of a topic needs in a cluster with these `defaults`. */
export function configsToCopy(
  configs: readonly { readonly name: string; readonly value: string | null; readonly configSource: number }[],
  defaults: ReadonlyMap<string, string | null>,
): [name: string, value: string][] {
  return withCurrentNames(configs).flatMap(({ name, value: given, configSource }) => {
    const value = name === "delete.retention.ms" && given === "-1" ? THOUSAND_YEARS_MS : given;
    const isSet = configSource === ConfigSource.topic ||
      (INHERITED_CONFIGS.has(name) && value !== defaults.get(name));
    return value !== null && isSet && isCopiedBy("mirror", name) ? [[name, value]] : [];
  });
}
