/**
 * The flags of `sluice produce` that select an input format other than plain lines, and the checks that reject options
 * which conflict or would have no effect.
 */

import { UsageError } from "../../common/core/errors.ts";
import { parseEscapes } from "../shared/values/escapes.ts";
import {
  integer,
  message,
  multiple,
  option,
  optional,
  string,
  toggle,
  valueOf,
} from "../shared/values/options.ts";
import type { ProduceOptions } from "./command.ts";

const text = string({ metavar: "TEXT" });
const column = string({ metavar: "NAME" });
const delimiter = valueOf("TEXT", (given) => {
  if (given !== "") return parseEscapes(given);
  throw new UsageError('the delimiter is empty; expected one such as ";" or "\\t"');
});

export const inputFlags = {
  values: multiple(option("--value", text, {
    description: message`Send this text as one record, instead of reading input. May be repeated.`,
  })),
  key: optional(option("--key", text, { description: message`The key of every record.` })),
  keyField: optional(option("--key-field", string({ metavar: "FIELD" }), {
    description:
      message`Take the key from this field of each JSON value, such as id or customer.id. A null field gives no key.`,
  })),
  recordDelimiter: optional(option("--record-delimiter", delimiter, {
    description:
      message`End each record with this text instead of a line break, such as \\0 for find -print0.`,
  })),
  whole: toggle("--whole", message`Send the whole file or input as one record, byte for byte.`),
  template: optional(option("--template", text, {
    description:
      message`Generate the lines from a template with the placeholders {{n}}, {{uuid}}, {{time}}, {{timestamp}}, {{random MIN MAX}} and {{pick A B ...}}.`,
  })),
  count: optional(option("-n", "--count", integer({ metavar: "N", min: 1 }), {
    description: message`How many records --template makes (default: 1).`,
  })),
  keyColumn: optional(option("--key-column", column, {
    description: message`The CSV column to use as the record key.`,
  })),
  jsonColumns: multiple(option("--json-column", column, {
    description:
      message`Parse this CSV column as JSON, such as numbers, true or false; an empty cell is null. Other columns take their types from the schema, or else are text. May be repeated.`,
  })),
  delimiter: optional(option("--delimiter", delimiter, {
    description: message`The delimiter of CSV (default: the comma, semicolon or tab in its header line).`,
  })),
};

/** Throws {@link UsageError} for flags that exclude each other, or that would do nothing. */
function checkInput(options: ProduceOptions): void {
  const { format, values, key, whole, template, count, keySeparator, tombstone } = options;
  const isCsv = format === "csv";
  const flags = {
    "--value": values.length > 0,
    "--template": template !== undefined,
    "--file": filesOf(options).length > 0,
    "--whole": whole,
    "--key": key !== undefined,
    "--key-field": options.keyField !== undefined,
    "--record-delimiter": options.recordDelimiter !== undefined,
    "--key-separator": keySeparator !== undefined,
    "--tombstone": tombstone,
    "--null": options.nullMarker !== undefined,
    "--format csv": isCsv,
    "--format json": format === "json",
    "--key-column": options.keyColumn !== undefined,
    "--json-column": options.jsonColumns.length > 0,
    "--delimiter": options.delimiter !== undefined,
  };
  const exclusive: readonly (readonly (keyof typeof flags)[])[] = [
    ["--value", "--template", "--file"],
    ["--value", "--template", "--whole", "--record-delimiter", "--format csv"],
    ["--key", "--key-field", "--key-separator", "--tombstone", "--format csv"],
    ["--key", "--key-field", "--format json"],
    ["--record-delimiter", "--format json"],
    ["--null", "--format csv"],
  ];
  for (const names of exclusive) {
    const [first, second] = names.filter((name) => flags[name]);
    if (second !== undefined) throw new UsageError(`${first} and ${second} cannot be used together`);
  }
  for (const name of ["--key-column", "--json-column", "--delimiter"] as const) {
    if (flags[name] && !isCsv) throw new UsageError(`${name} requires --format csv`);
  }
  if (count !== undefined && template === undefined) throw new UsageError("--count requires --template");
}

export function checkOptionCombinations(options: ProduceOptions): void {
  const { format, keySeparator, nullMarker, tombstone, transaction, acks } = options;
  if (transaction && (acks === "0" || acks === "1")) {
    throw new UsageError(`--transaction requires --acks all, got "${acks}"`);
  }
  if (format === "json" && (keySeparator !== undefined || nullMarker !== undefined || tombstone)) {
    throw new UsageError(
      "--key-separator, --null and --tombstone cannot be used with JSON input",
    );
  }
  if (tombstone && keySeparator !== undefined) {
    throw new UsageError(
      "--tombstone and --key-separator cannot be used together, because each line is already a key",
    );
  }
  if (options.partition !== undefined && options.partitioner !== undefined) {
    throw new UsageError("--partition and --partitioner cannot be used together");
  }
  checkInput(options);
  checkSchemas(options);
}

function checkSchemas(options: ProduceOptions): void {
  const { schema, message, keySchema, keyMessage, registry, format, tombstone } = options;
  const refuse = (name: string, wanted: string) => {
    throw new UsageError(`${name} requires ${wanted}`);
  };
  if (message !== undefined && schema === undefined) refuse("--message", "--schema");
  if (keyMessage !== undefined && keySchema === undefined) refuse("--key-message", "--key-schema");
  if (registry !== undefined && (schema ?? keySchema) === undefined && format === "line") {
    refuse("--registry", "--schema or --key-schema, or --format json or csv");
  }
  if (schema !== undefined && tombstone) {
    throw new UsageError(
      "--schema and --tombstone cannot be used together, because a tombstone has no value",
    );
  }
  if (options.unregistered && ((schema ?? keySchema) === undefined || registry !== undefined)) {
    refuse("--no-register", "--schema or --key-schema, and cannot be used with --registry");
  }
  if (keySchema !== undefined && !hasKeys(options)) {
    refuse(
      "--key-schema",
      "records with keys; pass one of --key, --key-column, --key-field, --key-separator, --tombstone or --format json",
    );
  }
}

/** The files to read, in their order. */
export function filesOf({ flaggedFiles, files }: ProduceOptions): readonly string[] {
  return [...flaggedFiles, ...files];
}

/** Whether the records of the input can have keys. */
export function hasKeys(
  { format, tombstone, keySeparator, key, keyColumn, keyField }: ProduceOptions,
): boolean {
  return format === "json" || tombstone || (keySeparator ?? key ?? keyColumn ?? keyField) !== undefined;
}
