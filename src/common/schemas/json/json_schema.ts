/** Implements the `Schema` interface of src/common/schemas/schema.ts for JSON Schema. */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { compareTexts } from "../../core/collections/lists.ts";
import { memoized } from "../../core/collections/maps.ts";
import { reachable } from "../../core/collections/reachable.ts";
import { messageOf } from "../../core/errors.ts";
import { isFields, parseExact, printExact } from "../../core/text/exact_json.ts";
import { placeOfError } from "../../core/text/json_syntax.ts";
import { type CellType, type CellTypes, TEXT_CELL } from "../cell_types.ts";
import { bytesFrom, type Sink } from "../encoding.ts";
import { decodeText, type JsonOutput } from "../json_output.ts";
import { CHEAP_COST, MAX_ESTIMATED_LENGTH, type Schema, SchemaError, totalLength } from "../schema.ts";
import { editObject, type EditTags, type EntityName } from "../tags.ts";
import { findIncompatibilities } from "./compatibility.ts";
import { Defaults, inShapeOf } from "./convert.ts";
import { JsonParser, readText } from "./input.ts";
import { exactCheckerOf } from "./numbers.ts";
import { compactJson, sortedJson } from "./text.ts";
import { type Definitions, type Fields, type Subschema, unify } from "./unify.ts";
import { exactValueOf } from "./values.ts";

export function parseJsonSchema(text: string, references: ReadonlyMap<string, string>): Schema<Definitions> {
  const unified = (rewrite = (json: string) => json) =>
    unify(
      parseJson(rewrite(text), "the schema"),
      new Map([...references].map(([name, one]) => [name, parseJson(rewrite(one), `the schema "${name}"`)])),
    );
  const definitions = unified();
  const [root] = definitions;
  const title = JSON.parse(text)?.title;
  let check: ReturnType<typeof exactCheckerOf> | undefined;

  /**
   * Returns the validation error of the data or null, and their text without white space. Throws {@link SchemaError} if
   * the data are not JSON.
   */
  function checked(
    json: string,
    parser: JsonParser,
  ): { readonly problem: string | null; readonly compact: string } {
    const value = parseJson(json, "the data", parser);
    const problem = (check ??= exactCheckerOf(unified, definitions))(json, value, parser);
    return { problem, compact: parser.isCompact ? json : compactJson(json) };
  }

  function jsonEncoderOf(): (json: string, sink: Sink) => void {
    const parser = new JsonParser("plain");
    return (json, sink) => {
      const { problem, compact } = checked(json, parser);
      if (problem !== null) throw new SchemaError(problem);
      sink.text(compact, 0);
    };
  }

  let write: ReturnType<typeof jsonEncoderOf> | undefined;
  const schema: Schema<Definitions> = {
    type: "JSON",
    model: definitions,
    canonical: compactJson(text),
    // The schema's `title` serves as the record name, because clients derive subject names from it.
    recordName: typeof title === "string" ? title : null,
    fieldNames: typeof root === "object" ? Object.keys(root["properties"] ?? {}) : [],
    cellTypes: () => cellTypesOf(definitions),
    get normalized() {
      return sortedJson(parseExact(schema.canonical));
    },
    withTags: (edit) => editTags(schema.canonical, edit),
    incompatibilitiesWith: (writer) => findIncompatibilities(writer.model, definitions),
    writeJson(data, output) {
      const json = readText(data) ?? output.path.fail("the data is not UTF-8");
      const { problem, compact } = checked(json, parserFor(output));
      if (problem !== null) output.remark(problem);
      output.json(compact);
    },
    get maxCheapBytes() {
      return totalLength(text, references) > MAX_ESTIMATED_LENGTH ? -1 : maxCheapBytes(definitions);
    },
    readTyped: (data) => exactValueOf(decodeText(schema, data)),
    converterFrom(writer) {
      const root = parseExact(text);
      const defaults = new Defaults(text, references);
      return (data) =>
        encodeUtf8(printExact(inShapeOf(root, defaults.addTo(parseExact(decodeText(writer, data))))));
    },
    encode: (json) => bytesFrom(write ??= jsonEncoderOf(), json),
    jsonEncoderOf,
  };
  return schema;
}

/** A parser keeps parts of its last texts, so it lives no longer than the output of those records. */
const parserFor = memoized((_: JsonOutput) => new JsonParser("plain"));

/** Parses JSON. Throws {@link SchemaError} if it is invalid; `what` names the text in the error message. */
function parseJson(text: string, what: string, parser = new JsonParser("plain")): unknown {
  try {
    return parser.parse(text);
  } catch (error) {
    throw new SchemaError(`${what} is not valid JSON${placeOfError(text)}: ${messageOf(error)}`);
  }
}

// Finds the cell types of a JSON Schema. A value that the schema does not restrict to other types is text.

function cellTypesOf(definitions: Definitions): CellTypes {
  const [root = true] = definitions;
  const properties = partsOf([root], definitions).flatMap((part) =>
    Object.entries(part["properties"] as Record<string, Subschema> | undefined ?? {})
  );
  const cellTypeOf = (schemas: readonly Subschema[]) =>
    cellTypeFor(partsOf(schemas, definitions).flatMap(typesIn));
  return {
    whole: cellTypeOf([root]),
    fields: Array.from(
      Map.groupBy(properties, ([name]) => name),
      ([name, all]) => [name, cellTypeOf(all.map(([, schema]) => schema))],
    ),
  };
}

/** The schemas that may apply to the same value, through references and combinations. */
function partsOf(schemas: readonly Subschema[], definitions: Definitions): Fields[] {
  const next = (schema: Subschema): Subschema[] => {
    if (typeof schema === "boolean") return [];
    const reference = schema["$ref"] as string | undefined;
    return [
      ...reference === undefined ? [] : [definitions[Number(reference.split("/").at(-1))]!],
      ...["allOf", "anyOf", "oneOf"].flatMap((name) => schema[name] as Subschema[] | undefined ?? []),
    ];
  };
  return [...reachable(schemas, next)].filter((one) => typeof one !== "boolean");
}

function typesIn(schema: Fields): string[] {
  const values = "const" in schema ? [schema["const"]] : schema["enum"] as unknown[] | undefined;
  return values?.map((one) => one === null ? "null" : typeof one) ??
    [schema["type"] as string[] | undefined ?? []].flat();
}

function cellTypeFor(types: readonly string[]): CellType {
  if (types.length === 0 || types.includes("string")) return TEXT_CELL;
  return { isText: false, empty: types.includes("null") ? "null" : "missing" };
}

// Estimates the worst-case cost of validating JSON data, from the schema alone. Data that cost at most `CHEAP_COST` (a
// millisecond or two) are "cheap": they need no sandboxed helper process. One unit of cost is about the work of writing
// one byte of JSON.

/** The cost of applying one keyword to one byte of data. */
const KEYWORD_COST = 4;
/** The keywords that can repeat work, run a pattern that may backtrack, or compare items with each other. */
const COSTLY = /"(?:pattern\w*|uniqueItems|unevaluated\w+)":|"format":"(?:email|hostname|ipv6|uri|regex)"/;
const REFERENCE = /"\$ref":"#\/\$defs\/(\d+)"/g;

/**
 * Returns the size up to which all data are cheap to validate; negative if there is none. With its references expanded,
 * a schema that is not recursive is a tree, so each keyword meets each value at most once.
 */
function maxCheapBytes(definitions: Definitions): number {
  const counts: number[] = [];
  const keywordsIn = (index: number): number => {
    if (counts[index] !== undefined) return counts[index];
    // A recursive definition finds this placeholder.
    counts[index] = Infinity;
    const text = JSON.stringify(definitions[index] ?? true);
    let count = COSTLY.test(text) ? Infinity : text.split(/[,:[]/).length;
    for (const [, target] of text.matchAll(REFERENCE)) count += keywordsIn(Number(target));
    return counts[index] = count;
  };
  return Math.floor(CHEAP_COST / (KEYWORD_COST * keywordsIn(0))) || -1;
}

// Reads and edits tags in JSON Schema. A tag's path has one segment per nesting level. For example, if the array
// "items" holds objects, the path of their property "price" is `object.items.array.object.price`.

/** Calls `edit` for each record and field of a schema, and returns the resulting canonical text. */
function editTags(canonical: string, edit: EditTags): string {
  const schema = parseExact(canonical);
  visit(schema, "", [], edit);
  return printExact(schema);
}

/**
 * Calls `edit` for each object and property within `schema`. `path` is the path of `schema`, with a trailing dot.
 * `names` is empty unless `schema` describes a property; it then holds that property's name.
 */
function visit(schema: unknown, path: string, names: readonly EntityName[], edit: EditTags): void {
  if (!isFields(schema)) return;
  const isRecord = kindOf(schema) === "object" || isFields(schema["properties"]);
  const all = isRecord ? [...names, { path: `${path}object`, type: "sr_record" } as const] : names;
  if (all.length > 0) editObject(schema, all, edit);
  for (const [name, property] of entriesOf(schema["properties"])) {
    const field = `${path}object.${name}`;
    visit(property, `${field}.`, [{ path: field, type: "sr_field" }], edit);
  }
  for (const place of ["definitions", "$defs"]) {
    for (const [name, one] of entriesOf(schema[place])) {
      visit(one, `${path}object.${place}.${name}.`, [], edit);
    }
  }
  visit(schema["items"], `${path}array.`, [], edit);
  visit(schema["not"], `${path}not.`, [], edit);
  for (const keyword of COMBINATIONS) {
    const parts = schema[keyword];
    if (!Array.isArray(parts)) continue;
    // Sorts the subschemas by kind before numbering them, as clients do. Sorting is needed because equivalent schemas
    // may list their subschemas in different orders.
    parts.toSorted((a, b) => compareTexts(kindOf(a), kindOf(b))).forEach((part, index) =>
      visit(part, `${path}${keyword.toLowerCase()}.${index}.`, [], edit)
    );
  }
}

const COMBINATIONS = ["anyOf", "allOf", "oneOf"];

/** Returns the kind of a schema, such as "object" or "enum". Registry clients sort subschemas by this name. */
function kindOf(schema: unknown): string {
  if (!isFields(schema)) return "empty";
  if (schema["$ref"] !== undefined) return "reference";
  if (schema["const"] !== undefined) return "const";
  if (schema["enum"] !== undefined) return "enum";
  if (COMBINATIONS.some((keyword) => schema[keyword] !== undefined)) return "combined";
  if (schema["not"] !== undefined) return "not";
  const type = schema["type"];
  if (Array.isArray(type)) return "combined";
  if (type === "integer") return "number";
  return typeof type === "string" ? type : isFields(schema["properties"]) ? "object" : "empty";
}

function entriesOf(fields: unknown): [string, unknown][] {
  return isFields(fields) ? Object.entries(fields) : [];
}
