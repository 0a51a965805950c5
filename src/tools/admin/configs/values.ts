/** Converts config values as people write them to the form that every Kafka accepts, and compares them. */

import type { ConfigChange, ConfigResource } from "../../../client/admin/configs.ts";
import { unitOf } from "../../../common/config/definition.ts";
import { baseName } from "../../../common/config/listeners/listener_prefix.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { parseHumanValue, plainValue } from "../../../common/config/sources/human_values.ts";
import {
  brokerTable,
  definitionIn,
  groupTable,
  type Table,
  topicTable,
} from "../../../common/config/table.ts";
import { parseWithUnit, withUnit } from "../../../common/config/units.ts";

export function tableOf({ type }: Pick<ConfigResource, "type">): Table {
  if (type === ConfigResourceType.TOPIC) return topicTable;
  return type === ConfigResourceType.GROUP ? groupTable : brokerTable;
}

/**
 * Converts `7d` or `10MiB` to a plain number; Apache Kafka knows no units. A config that Sluice does not know has the
 * unit at the end of its name. Any other text is left for the brokers to judge.
 */
export function sentValue(table: Table, name: string, text: string): string {
  const definition = definitionIn(table, baseName(name));
  if (definition === undefined) return String(parseWithUnit(text.trim(), unitOf(name, {})) ?? text);
  if (definition.type === "password") return text;
  return parseHumanValue(name, definition, text).ok ? plainValue(name, definition, text) : text;
}

/** Formats a config's plain value for a plan: with a unit if the user has written the new value with one. */
export function shownValue({ name, value: written }: ConfigChange, plain: string): string {
  return /^[\d.]+[a-z]+$/i.test(written?.trim() ?? "") ? withUnit(name, plain) : plain;
}

/** Replaces a broker's complaint about a value that is no duration or size with one that names the accepted forms. */
export function withAcceptedForms<T extends { readonly errorMessage?: string | null }>(
  outcome: T,
  table: Table,
  configs: readonly ConfigChange[],
): T {
  if (!outcome.errorMessage?.includes("Not a number")) return outcome;
  const [problem] = configs.flatMap(({ name, value }) => {
    const definition = definitionIn(table, baseName(name));
    if (definition === undefined || value === null || !outcome.errorMessage!.includes(name)) return [];
    const parsed = parseHumanValue(name, definition, value);
    return parsed.ok || unitOf(name, definition) === "none" ? [] : parsed.problem;
  });
  return problem === undefined ? outcome : { ...outcome, errorMessage: problem };
}

/** Whether two texts are the same value of a config, as `0.50` and `0.5` are. */
export function isSameValue(table: Table, name: string, texts: readonly [string, string]): boolean {
  const [a, b] = texts.map((text) => sentValue(table, name, text)) as [string, string];
  if (a === b || definitionIn(table, baseName(name)) !== undefined) return a === b;
  // The type is unknown, but brokers return numbers, booleans and lists in their own spelling.
  const isNumber = (text: string) => /^-?\d{1,15}(\.\d*)?(e-?\d+)?$/i.test(text);
  const spelled = (text: string) =>
    text.replace(/^(true|false)$/i, (word) => word.toLowerCase()).replace(/ *, */g, ",");
  return isNumber(a) && isNumber(b) ? Number(a) === Number(b) : spelled(a) === spelled(b);
}
