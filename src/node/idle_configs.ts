/** Logs configs that are set but have no effect in Sluice, and configs that name an unknown listener or directory. */

import type { BrokerConfig } from "../common/config/broker_config.ts";
import type { Definition } from "../common/config/definition.ts";
import { isPerListener } from "../common/config/listeners/listener_settings.ts";
import { baseName } from "../common/config/listeners/listener_prefix.ts";
import { type BrokerConfigName, brokerTable, definitionIn } from "../common/config/table.ts";
import { formatValue } from "../common/config/values.ts";
import type { Logger } from "../common/core/logger.ts";
import { configuredListeners } from "./listeners/listeners.ts";
import { absolutePathOn, type Disk } from "../common/platform/disk.ts";

/** Returns the names of the configs in `settings` that are set to a non-default value but have no effect. */
function ineffectiveIn(config: BrokerConfig, settings: ReadonlyMap<string, string>): string[] {
  const isIneffective = ([name, text]: [string, string]) => {
    const definition: Definition | undefined = definitionIn(brokerTable, baseName(name));
    if (definition === undefined) return false;
    // A listener prefix has no effect on a config that cannot be set per listener.
    if (name.startsWith("listener.name.") && !isPerListener(baseName(name))) return true;
    if (definition.acts === true) return false;
    const fallback = formatValue(definition.type, config.defaultOf(baseName(name) as BrokerConfigName));
    return text !== (fallback ?? "");
  };
  return [...settings].filter(isIneffective).map(([name]) => name);
}

/** Logs the configs that are set but have no effect. Each is logged once: at startup, or when it is set at runtime. */
export function logIneffectiveConfigs(config: BrokerConfig, logger: Logger): void {
  const logged = new Set<string>();
  const tell = (settings: ReadonlyMap<string, string>) => {
    const names = ineffectiveIn(config, settings).filter((name) => !logged.has(name));
    if (names.length === 0) return;
    for (const name of names) logged.add(name);
    logger.info("these configs are set but have no effect in Sluice", { names: names.join(", ") });
  };
  tell(new Map([...config.statics].map(([name, { text }]) => [name, text])));
  config.onChange(() => tell(new Map([...config.clusterDefaults, ...config.overrides])));
}

/** Logs a warning for each config that refers to an unknown listener or directory. */
export function warnOfUnknownNames(config: BrokerConfig, logger: Logger, disk: Disk): void {
  const absolute = (paths: readonly string[]) => paths.map((path) => absolutePathOn(disk, path));
  const listeners = configuredListeners(config, "broker").map(({ name }) => name);
  const directories = absolute(config.get("log.dirs") ?? config.get("log.dir"));
  const cordoned = absolute(config.get("cordoned.log.dirs").filter((one) => one !== "*"));
  const named = [
    ["inter.broker.listener.name", [config.get("inter.broker.listener.name")?.toUpperCase()], listeners],
    ["cordoned.log.dirs", cordoned, directories],
  ] as const;
  for (const [name, values, known] of named) {
    for (const value of values) {
      if (value === undefined || known.includes(value)) continue;
      logger.warn("a config refers to an unknown listener or directory", {
        config: name,
        value,
        wanted: known.join(" or "),
      });
    }
  }
}
