/** Parses the JSON of a schema into types (Avro specification 1.12, "Schema Declaration"). */

import { isFields, parseExact } from "../../core/text/exact_json.ts";
import { messageOf } from "../../core/errors.ts";
import { placeOfError } from "../../core/text/json_syntax.ts";
import { shortened } from "../json/text.ts";
import { SchemaError } from "../schema.ts";
import { isValidDefault } from "./defaults.ts";
import { definitionOf, printJson, printType } from "./print.ts";
import {
  type AvroType,
  type Field,
  isPrimitive,
  type NamedType,
  nameOf,
  namespaceOf,
  type RecordType,
  simpleNameOf,
} from "./types.ts";

type Fields = Readonly<Record<string, unknown>>;
type Writable<T> = { -readonly [Name in keyof T]: T[Name] };

/** Avro's reserved attribute names. Avro's Java library drops them from types that do not use them. */
const RESERVED = new Set(
  ["type", "name", "namespace", "doc", "aliases", "fields", "items", "values", "size", "symbols"],
);
const FIELD_RESERVED = new Set(["name", "type", "doc", "default", "order", "aliases"]);
/** The maximum length of schema text quoted in an error message, in characters. */
const MAX_SHOWN = 400;
/**
 * Matches comments and strings, and captures the comments. An unclosed comment or string extends to the end of the
 * text, so that the search takes linear time.
 */
const COMMENT_OR_STRING = /(\/\*[^]*?\*\/|\/\/[^\n]*)|\/\*[^]*|"[^"\\]*(?:\\[^][^"\\]*)*"?/g;
const NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u;
const ORDERS = ["ascending", "descending", "ignore"] as const;

/** Parses schemas. A schema may refer to the schemas parsed before it. Throws {@link SchemaError}. */
export class Parser {
  readonly #names = new Map<string, NamedType>();
  /** Records whose fields are being parsed. */
  readonly #open = new Set<NamedType>();
  /** The error message for the first invalid default value; null if all defaults are valid. */
  flaw: string | null = null;

  parse(text: string): AvroType {
    return this.#type(jsonOf(text), "");
  }

  #type(json: unknown, namespace: string): AvroType {
    if (typeof json === "string") return this.#named(json, namespace);
    if (Array.isArray(json)) return this.#union(json, namespace);
    if (!isFields(json)) {
      throw new SchemaError(`Invalid schema ${shown(json)}; expected a name, an object or an array`);
    }
    const kind = json["type"];
    if (typeof kind !== "string") throw new SchemaError(`No type: ${shown(json)}`);
    const attributes = attributesOf(json, RESERVED);
    switch (kind) {
      case "record":
      case "error":
        return this.#record(json, namespace);
      case "enum":
        return this.#define({ kind, ...this.#head(json, namespace), ...symbolsOf(json) });
      case "fixed":
        return this.#define({ kind, ...this.#head(json, namespace), size: sizeOf(json) });
      case "array":
        if (json["items"] === undefined) throw new SchemaError(`Array has no items type: ${shown(json)}`);
        return { kind, items: this.#type(json["items"], namespace), attributes };
      case "map":
        if (json["values"] === undefined) throw new SchemaError(`Map has no values type: ${shown(json)}`);
        return { kind, values: this.#type(json["values"], namespace), attributes };
    }
    return isPrimitive(kind) ? { kind, attributes } : this.#named(kind, namespace);
  }

  /** Resolves a type name to a primitive type or to a previously defined type. */
  #named(name: string, namespace: string): AvroType {
    if (isPrimitive(name)) return { kind: name, attributes: new Map() };
    const type = this.#names.get(fullNameOf(name, namespace)) ?? this.#names.get(name);
    if (type === undefined) throw new SchemaError(`Undefined schema: ${fullNameOf(name, namespace)}`);
    return type;
  }

  #union(json: readonly unknown[], namespace: string): AvroType {
    const branches = json.map((branch) => this.#type(branch, namespace));
    if (branches.some(({ kind }) => kind === "union")) throw new SchemaError(`Nested union: ${shown(json)}`);
    checkUnique(branches.map(nameOf), (name) => `Duplicate in union: ${name}`);
    return { kind: "union", branches };
  }

  #record(json: Fields, namespace: string): AvroType {
    const fields = json["fields"];
    if (!Array.isArray(fields)) throw new SchemaError(`Record has no fields: ${shown(json)}`);
    const record: Writable<RecordType> = {
      kind: "record",
      ...this.#head(json, namespace),
      isError: json["type"] === "error",
      fields: [],
    };
    const isFirst = !this.#names.has(record.fullName);
    if (isFirst) this.#names.set(record.fullName, record);
    this.#open.add(record);
    const own = namespaceOf(record.fullName);
    record.fields = fields.map((field) => this.#field(field, own));
    this.#open.delete(record);
    const names = record.fields.map(({ name }) => name);
    checkUnique(names, (name) => `Duplicate field ${name} in record ${record.fullName}`);
    for (const field of record.fields) this.flaw ??= flawOf(field);
    return isFirst ? record : this.#define(record);
  }

  #field(json: unknown, namespace: string): Field {
    if (!isFields(json)) throw new SchemaError(`Invalid field ${shown(json)}; expected an object`);
    const name = json["name"];
    if (typeof name !== "string") throw new SchemaError(`No field name: ${shown(json)}`);
    checkName(name);
    if (json["type"] === undefined) throw new SchemaError(`No field type: ${shown(json)}`);
    const order = String(json["order"] ?? "ascending").toLowerCase() as Field["order"];
    if (!ORDERS.includes(order)) {
      throw new SchemaError(
        `Invalid order of field ${name}: ${shown(json["order"])}; expected one of ${ORDERS.join(", ")}`,
      );
    }
    return {
      name,
      type: this.#type(json["type"], namespace),
      doc: docOf(json),
      default: json["default"],
      order,
      aliases: aliasesOf(json),
      attributes: attributesOf(json, FIELD_RESERVED),
    };
  }

  /** Parses the properties that all named types share: name, doc, aliases and attributes. */
  #head(json: Fields, outer: string) {
    const name = json["name"];
    if (typeof name !== "string") throw new SchemaError(`No name in schema: ${shown(json)}`);
    const namespace = typeof json["namespace"] === "string" ? json["namespace"] : outer;
    const fullName = fullNameOf(name, namespace);
    // Validates only the simple name and not the namespace, as Avro's Java library does.
    checkName(simpleNameOf(fullName));
    if (isPrimitive(fullName)) {
      throw new SchemaError(`Schemas may not be named after primitives: ${fullName}`);
    }
    const own = namespaceOf(fullName);
    const aliases = aliasesOf(json).map((alias) => fullNameOf(alias, own));
    const reserved = json["type"] === "enum" ? new Set([...RESERVED, "default"]) : RESERVED;
    return { fullName, doc: docOf(json), aliases, attributes: attributesOf(json, reserved) };
  }

  /** Registers a named type. Allows an identical redefinition, because two referenced schemas may define one type. */
  #define(type: NamedType): NamedType {
    const known = this.#names.get(type.fullName);
    if (known === undefined) this.#names.set(type.fullName, type);
    else if (this.#open.has(known) || definitionOf(known) !== definitionOf(type)) {
      throw new SchemaError(`Can't redefine: ${type.fullName}`);
    }
    return known ?? type;
  }
}

/** Parses the JSON of a schema. Comments are allowed, as in Avro's Java library. */
function jsonOf(text: string): unknown {
  try {
    return parseExact(text);
  } catch (error) {
    const bare = text.replace(
      COMMENT_OR_STRING,
      (part, comment) => comment === undefined ? part : part.replace(/./g, " "),
    );
    if (bare !== text) return jsonOf(bare);
    throw new SchemaError(`The schema is not JSON${placeOfError(text)}: ${messageOf(error)}`);
  }
}

/** Formats a part of the schema for an error message, truncated if it is long. */
function shown(json: unknown): string {
  return shortened(printJson(json), MAX_SHOWN);
}

/** Returns the full name of `name`. A name with a dot is already a full name; ".Name" has no namespace. */
function fullNameOf(name: string, namespace: string): string {
  if (name.startsWith(".") && !name.includes(".", 1)) return name.slice(1);
  return name.includes(".") || namespace === "" ? name : `${namespace}.${name}`;
}

function checkName(name: string): void {
  if (name === "") throw new SchemaError("Empty name");
  if (!NAME.test(name)) throw new SchemaError(`Illegal character in: ${name}`);
}

function checkUnique(names: readonly string[], problemOf: (name: string) => string): void {
  const seen = new Set<string>();
  const duplicate = names.find((name) => seen.size === seen.add(name).size);
  if (duplicate !== undefined) throw new SchemaError(problemOf(duplicate));
}

function docOf(json: Fields): string | null {
  return typeof json["doc"] === "string" ? json["doc"] : null;
}

function aliasesOf(json: Fields): string[] {
  const aliases = json["aliases"] ?? [];
  if (!Array.isArray(aliases)) throw new SchemaError(`aliases not an array: ${shown(json)}`);
  if (!aliases.every((alias) => typeof alias === "string")) {
    throw new SchemaError(`alias not a string: ${shown(aliases)}`);
  }
  return [...new Set<string>(aliases)];
}

function attributesOf(json: Fields, reserved: ReadonlySet<string>): ReadonlyMap<string, unknown> {
  return new Map(Object.entries(json).filter(([name]) => !reserved.has(name)));
}

function symbolsOf(json: Fields): { readonly symbols: readonly string[]; readonly default: string | null } {
  const symbols = json["symbols"];
  if (!Array.isArray(symbols)) throw new SchemaError(`Enum has no symbols: ${shown(json)}`);
  for (const symbol of symbols) {
    if (typeof symbol !== "string") {
      throw new SchemaError(`Enum symbol is not a string: ${shown(symbol)}`);
    }
    checkName(symbol);
  }
  checkUnique(symbols, (symbol) => `Duplicate enum symbol: ${symbol}`);
  const fallback = typeof json["default"] === "string" ? json["default"] : null;
  if (fallback !== null && !symbols.includes(fallback)) {
    throw new SchemaError(
      `The Enum Default: ${fallback} is not in the enum symbol set: [${symbols.join(", ")}]`,
    );
  }
  return { symbols, default: fallback };
}

function sizeOf(json: Fields): number {
  const size = json["size"];
  if (typeof size !== "number" || !Number.isInteger(size) || size < 0 || size > 0x7fffffff) {
    throw new SchemaError(`Invalid or no size: ${shown(json)}`);
  }
  return size;
}

/**
 * Returns an error message if the field's default value is invalid, otherwise null. It does not throw, because Avro's
 * library accepts invalid defaults unless configured otherwise.
 */
function flawOf(field: Field): string | null {
  if (field.default === undefined || isValidDefault(field.type, field.default)) return null;
  const wanted = shortened(printType(field.type, []), MAX_SHOWN);
  return `Invalid default for field ${field.name}: ${shown(field.default)} not a ${wanted}`;
}
