/**
 * Converts config values to and from the text form of Kafka's protocol: plain numbers, `true`, commas between elements.
 */

import { type ConfigType, type ConfigValue, type Definition, INT_MAX, LONG_MAX } from "./definition.ts";

/** A parsed value, or the error. */
export type Parsed =
  | { readonly ok: true; readonly value: ConfigValue }
  | { readonly ok: false; readonly problem: string };

const ranges: Readonly<Partial<Record<ConfigType, readonly [number, number]>>> = {
  short: [-32768, 32767],
  int: [-INT_MAX - 1, INT_MAX],
  long: [-LONG_MAX, LONG_MAX],
};

/** Parses an integer that fits the width of `type`. Returns null for any other text. */
function parseWhole(text: string, type: ConfigType): number | null {
  const range = ranges[type];
  if (range === undefined || !/^[+-]?\d{1,30}$/.test(text)) return null;
  const value = Number(text);
  if (value < range[0] || value > range[1]) return null;
  if (type === "long" && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    const exact = BigInt(text);
    if (exact > 0x7fffffffffffffffn || exact < -0x8000000000000000n) return null;
  }
  return value;
}

/** Parses a number that may have a decimal point or an exponent. Returns null for any other text. */
function parseDouble(text: string): number | null {
  if (!/^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(text)) return null;
  const value = Number(text);
  return Number.isFinite(value) ? value : null;
}

/** Splits a comma-separated list into trimmed elements. An empty text gives an empty list. */
export function parseList(text: string): readonly string[] {
  const trimmed = text.trim();
  return trimmed === "" ? [] : trimmed.split(",").map((element) => element.trim());
}

/**
 * Parses text into the config's type, ignoring surrounding spaces as Kafka does. Does not check the range or the
 * allowed choices.
 */
export function parseType({ type }: Definition, text: string): Parsed {
  const trimmed = text.trim();
  switch (type) {
    case "boolean": {
      const lower = trimmed.toLowerCase();
      if (lower === "true" || lower === "false") return { ok: true, value: lower === "true" };
      return { ok: false, problem: "Expected value to be either true or false" };
    }
    case "int":
    case "short":
    case "long":
    case "double": {
      const value = type === "double" ? parseDouble(trimmed) : parseWhole(trimmed, type);
      if (value !== null) return { ok: true, value };
      return { ok: false, problem: `Not a number of type ${type.toUpperCase()}` };
    }
    case "list":
      // Kafka also removes duplicate elements (KIP-1161).
      return { ok: true, value: [...new Set(parseList(text))] };
    default:
      return { ok: true, value: trimmed };
  }
}

function numberComplaint(definition: Definition, value: number): string | null {
  const { min, max, orElse } = definition;
  if (value === orElse) return null;
  const outside = (min !== undefined && value < min) || (max !== undefined && value > max);
  if (outside && orElse !== undefined) {
    const range = max === undefined ? `at least ${min}` : `between ${min} and ${max}`;
    return `Value must be ${range} or equal to ${orElse}`;
  }
  if (min !== undefined && value < min) return `Value must be at least ${min}`;
  if (max !== undefined && value > max) return `Value must be no more than ${max}`;
  return null;
}

function choiceComplaint(definition: Definition, value: string): string | null {
  const { choices, anyCase } = definition;
  if (choices === undefined || choices.includes(value)) return null;
  if (anyCase && choices.some((choice) => choice.toLowerCase() === value.toLowerCase())) return null;
  return `String must be one of: ${choices.join(", ")}`;
}

/**
 * Validates a value that already has the right type. Returns the error in Kafka's wording, or null if the value is
 * valid.
 */
export function complaintAbout(definition: Definition, value: ConfigValue): string | null {
  let complaint: string | null = null;
  if (typeof value === "number") complaint = numberComplaint(definition, value);
  else if (typeof value === "string") complaint = choiceComplaint(definition, value);
  else if (Array.isArray(value)) {
    for (const element of value) complaint ??= choiceComplaint(definition, element);
  }
  return complaint ?? definition.rule?.(value) ?? null;
}

/** Parses and validates a config value from a request. Error messages use Kafka's wording. */
export function parseValue(name: string, definition: Definition, text: string): Parsed {
  const parsed = parseType(definition, text);
  const complaint = parsed.ok ? complaintAbout(definition, parsed.value) : parsed.problem;
  if (complaint === null) return parsed;
  const shown = definition.type === "password" ? "[hidden]" : text;
  return { ok: false, problem: `Invalid value ${shown} for configuration ${name}: ${complaint}` };
}

function formatDouble(value: number): string {
  if (value === Number.MAX_VALUE) return "1.7976931348623157E308";
  if (Number.isInteger(value) && Math.abs(value) < 1e7) return value.toFixed(1);
  return String(value);
}

/**
 * Formats a config value as DescribeConfigs shows it. Returns null for a value that is not set.
 *
 * Numbers above 2^53 lose precision when they are parsed. To show their exact digits, pass the original text as
 * `parsedFrom`.
 */
export function formatValue(
  type: ConfigType,
  value: ConfigValue,
  { parsedFrom }: { readonly parsedFrom?: string | null | undefined } = {},
): string | null {
  if (value === null) return null;
  if (typeof value === "number") {
    if (type === "double") return formatDouble(value);
    const isRounded = !Number.isSafeInteger(value);
    if (isRounded && typeof parsedFrom === "string" && Number(parsedFrom) === value) {
      return String(BigInt(parsedFrom));
    }
    return value >= LONG_MAX ? "9223372036854775807" : String(value);
  }
  return Array.isArray(value) ? value.join(",") : String(value);
}
