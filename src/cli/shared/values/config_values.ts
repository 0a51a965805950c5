/**
 * Parses config values as people write them. For example, `7d` and `10MiB` are converted to the plain numbers that
 * brokers accept.
 */

import { misspelling, plainValue } from "../../../common/config/sources/human_values.ts";
import { definitionIn, type Table } from "../../../common/config/table.ts";
import { CommandError } from "../../../common/core/command_error.ts";
import { parsePair } from "./options.ts";

/**
 * Checks the name of a config, and returns the name. Throws {@link CommandError} if the name looks like a misspelling
 * of a known config. Other unknown names are accepted, because a newer broker may know them.
 */
export function configName(name: string, table: Table): string {
  const near = misspelling(name, table);
  if (near !== null) throw new CommandError(`${name}: unknown config; did you mean ${near}?`);
  return name;
}

/** Parses a config given as `KEY=VALUE`, and converts values with units, such as `7d`, to plain numbers. */
export function parseConfig(text: string, table: Table): readonly [string, string] {
  const [name, value] = parsePair(text);
  const definition = definitionIn(table, configName(name, table));
  return [name, definition === undefined ? value : plainValue(name, definition, value)];
}

/** Converts config pairs to an object. Throws {@link CommandError} for a duplicate name, which brokers would reject. */
export function distinctConfigs(
  pairs: readonly (readonly [name: string, value: string | null])[],
): Record<string, string | null> {
  const twice = pairs.find(([name], index) => pairs.findIndex(([other]) => other === name) < index);
  if (twice !== undefined) throw new CommandError(`the config ${twice[0]} is given twice`);
  return Object.fromEntries(pairs);
}
