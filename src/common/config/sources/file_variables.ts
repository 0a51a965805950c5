/**
 * Resolves variables in configs, such as `${env:PASSWORD}`. The values come from the providers listed in
 * `config.providers` (KIP-297, KIP-421). Only Kafka's built-in providers are supported, because Sluice cannot run
 * custom Java classes.
 */

import { UsageError } from "../../core/errors.ts";
import { propertiesText } from "../../core/text/text_file.ts";
import { baseName } from "../listeners/listener_prefix.ts";
import { isPluginStorage } from "./plugin_storage.ts";
import { parseProperties } from "./properties_file.ts";
import { brokerTable, definitionIn } from "../table.ts";
import { parseList } from "../values.ts";

/** The environment and the file reader from which variables get their values. */
export interface VariableSources {
  readonly environment?: Readonly<Record<string, string | undefined>>;
  readonly readFile?: (path: string) => Uint8Array;
}

/** Matches a variable in a config value: `${PROVIDER:KEY}` or `${PROVIDER:PATH:KEY}`. */
const variable = /\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}/g;

type ValueOf = (place: { path: string; key: string }, sources: VariableSources) => string | undefined;

const PACKAGE = "org.apache.kafka.common.config.provider.";
const classes: ReadonlyMap<string, ValueOf> = new Map([
  [`${PACKAGE}EnvVarConfigProvider`, ({ key }, { environment }) => environment?.[key]],
  [
    `${PACKAGE}FileConfigProvider`,
    ({ path, key }, { readFile }) =>
      readFile && parseProperties(propertiesText(path, readFile(path))).get(key),
  ],
  [
    `${PACKAGE}DirectoryConfigProvider`,
    ({ path, key }, { readFile }) => readFile && propertiesText(`${path}/${key}`, readFile(`${path}/${key}`)),
  ],
]);

/** Whether `name` sets the class of a config provider, or limits what it may read (KIP-993). */
export function isProviderSetting(name: string): boolean {
  return /^config\.providers\.[^.]+\.(class|param\.(allowed\.paths|allowlist\.pattern))$/.test(name);
}

/** Returns the setting that keeps a provider from reading a path or an environment variable; null if none does. */
function forbiddingSetting(
  provider: string,
  { path, key }: { readonly path: string | undefined; readonly key: string },
  all: ReadonlyMap<string, string>,
): string | null {
  const name = `config.providers.${provider}.param.${path ? "allowed.paths" : "allowlist.pattern"}`;
  const limit = all.get(name)?.trim();
  if (!limit) return null;
  const isAllowed = path
    ? !`${path}/${key}`.split("/").includes("..") &&
      parseList(limit).some((one) => `${path}/`.startsWith(one.replace(/\/*$/, "/")))
    : new RegExp(`^(?:${limit})$`).test(key);
  return isAllowed ? null : name;
}

/** Returns the first variable that is left in a value, or undefined. */
export function unresolvedVariable(text: string): string | undefined {
  return /\$\{[\w.-]+:[^}]+\}/.exec(text)?.[0];
}

/**
 * Resolves the variables in the settings of one source. `all` has the settings of every source, because one source may
 * declare the providers of another. Throws {@link UsageError} for a variable that cannot be resolved.
 *
 * Only broker configs that have an effect are resolved; all other settings keep their text. They may be meant for other
 * programs, so their variables must not prevent the node from starting. A variable whose provider is not listed also
 * stays as it is. The providers' own settings are removed.
 */
export function withVariables(
  entries: Iterable<readonly [string, string]>,
  all: ReadonlyMap<string, string>,
  sources: VariableSources,
): ReadonlyMap<string, string> {
  const providers = new Map(
    parseList(all.get("config.providers") ?? "").map((name) => [name, `config.providers.${name}.class`]),
  );
  const settings = new Map<string, string>();
  for (const [name, text] of entries) {
    if (isProviderSetting(name) && providers.has(name.split(".")[2]!)) continue;
    const resolved = text.replace(
      variable,
      (whole, provider: string, path: string | undefined, key: string) => {
        const setting = providers.get(provider);
        if (setting === undefined) return whole;
        // Variables are not resolved in settings that have no effect.
        if (definitionIn(brokerTable, baseName(name))?.acts !== true && !isPluginStorage(name)) return whole;
        const forbidding = forbiddingSetting(provider, { path, key }, all);
        if (forbidding !== null) throw new UsageError(`${name}: ${forbidding} does not allow ${whole}`);
        const className = (all.get(setting) ?? "").trim();
        const valueOf = classes.get(className);
        const value = valueOf?.({ path: path ?? "", key }, sources);
        if (value !== undefined) return value;
        if (valueOf === undefined) {
          throw new UsageError(
            `${setting}: unsupported config provider class "${className}" (used by ${name}); expected ` +
              "one of " +
              [...classes.keys()].join(", "),
          );
        }
        throw new UsageError(`${name}: the config provider has no value for ${whole}`);
      },
    );
    settings.set(name, resolved);
  }
  return settings;
}
