/**
 * Parses config values from flags, the environment and files. A value may have a unit, as in `7d` or `10MiB`. Error
 * messages are written for people.
 */

import { UsageError } from "../../core/errors.ts";
import { type Definition, type Unit, unitOf } from "../definition.ts";
import { nearest } from "../../core/input/suggest.ts";
import { definitionIn, type Table } from "../table.ts";
import { parseWithUnit } from "../units.ts";
import { complaintAbout, formatValue, type Parsed, parseType } from "../values.ts";
import { policyPrefixOf } from "../listeners/listener_prefix.ts";

const wholeWanted: Readonly<Record<Unit, string>> = {
  none: "a whole number",
  ms: "a whole number of milliseconds or a duration such as 5s",
  seconds: "a whole number of seconds or a duration such as 5m",
  minutes: "a whole number of minutes or a duration such as 2h",
  hours: "a whole number of hours or a duration such as 7d",
  bytes: "a whole number of bytes or a size such as 10MiB",
};

function rangeOf({ min, max, orElse }: Definition): string {
  let range = "";
  if (min !== undefined && max !== undefined) range = `, from ${min} to ${max}`;
  else if (min !== undefined) range = `, from ${min} up`;
  else if (max !== undefined) range = `, up to ${max}`;
  return orElse === undefined ? range : `${range}, or ${orElse}`;
}

/** Describes the valid values of a config for an error message: its type, its forms with units, and its range. */
function wantedFor(name: string, definition: Definition): string {
  const { type, choices } = definition;
  if (type === "boolean") return "true or false";
  if (type === "list") {
    return choices === undefined
      ? "comma-separated strings"
      : `one or more of ${choices.join(", ")}, separated by commas`;
  }
  if (choices !== undefined) return `one of ${choices.join(", ")}`;
  if (type === "double") return `a number${rangeOf(definition)}`;
  if (type === "int" || type === "short" || type === "long") {
    return wholeWanted[unitOf(name, definition)] + rangeOf(definition);
  }
  return type === "class" ? "a class name" : "a text";
}

function nounFor(name: string, definition: Definition): string {
  if (definition.type === "boolean") return "true or false";
  if (definition.type === "double") return "a number";
  const unit = unitOf(name, definition);
  if (unit === "bytes") return "a size";
  return unit === "none" ? "a whole number" : "a duration";
}

/**
 * Parses a config value that a user wrote. An error names the config, quotes the value and says what is expected, such
 * as `log.segment.bytes: "10 apples" is not a size; expected a whole number of bytes or a size such as 10MiB, from
 * 1048576 up`.
 */
export function parseHumanValue(name: string, definition: Definition, text: string): Parsed {
  const shown = definition.type === "password" ? "the value" : `"${text}"`;
  const wanted = wantedFor(name, definition);
  const plain = text.trim();
  const parsed = parseType(definition, String(parseWithUnit(plain, unitOf(name, definition)) ?? plain));
  if (!parsed.ok) {
    return {
      ok: false,
      problem: `${name}: ${shown} is not ${nounFor(name, definition)}; expected ${wanted}`,
    };
  }
  if (complaintAbout(definition, parsed.value) === null) return parsed;
  const wrong = definition.rule === undefined
    ? `expected ${wanted}`
    : definition.rule(parsed.value) ?? `expected ${wanted}`;
  return { ok: false, problem: `${name}: ${shown} is not allowed; ${wrong}` };
}

/** Converts a value to the plain form that brokers accept: `7d` becomes `604800000`. Throws {@link UsageError}. */
export function plainValue(name: string, definition: Definition, text: string): string {
  const parsed = parseHumanValue(name, definition, text);
  if (!parsed.ok) throw new UsageError(parsed.problem);
  return formatValue(definition.type, parsed.value, { parsedFrom: text }) ?? text;
}

/** The maximum edit distance at which an unknown name counts as a typo of a known name. */
const MAX_TYPO_DISTANCE = 3;

/**
 * If `name` is probably a typo of a known config, returns the correct name. Otherwise returns null. An unknown name
 * that resembles no known name may be a config of a newer broker version.
 */
export function misspelling(name: string, table: Table): string | null {
  return definitionIn(table, name) === undefined && policyPrefixOf(name) === null
    ? nearest(name, Object.keys(table), MAX_TYPO_DISTANCE)
    : null;
}
