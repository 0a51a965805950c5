/** Configs as people write them: `7d` and `10MiB` become the plain values that brokers take. */

import { misspelling, plainValue } from "../../../config/sources/human_values.ts";
import { definitionIn, type Table } from "../../../config/table.ts";
import { CommandError } from "../../exit.ts";
import { parsePair } from "./options.ts";

/**
 * Checks the name of a config. Unknown names are passed to the broker, which may be newer. But a name that looks like a
 * typo throws {@link CommandError}, as a rejection by the broker would.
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
