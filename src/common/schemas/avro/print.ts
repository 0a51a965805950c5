/** Prints a schema as JSON in the same form as Avro's Java library, because a registry stores and returns that text. */

import { isFields, plainNumber, printExact, WrittenNumber } from "../../core/text/exact_json.ts";
import { shortestFloat } from "../floats.ts";
import { printTree } from "../json/text.ts";
import {
  type Attributes,
  type AvroType,
  type Field,
  isNamed,
  isPrimitive,
  type NamedType,
  namespaceOf,
  simpleNameOf,
} from "./types.ts";

/** The text of a schema. Types whose full names are in `known` are written as names. */
export function printType(type: AvroType, known: Iterable<string>): string {
  return new Printer(new Set(known), "as written").type(type, "");
}

/**
 * Prints the same text for all equivalent schemas. Attributes, aliases and the keys of defaults are sorted, and numeric
 * defaults are formatted for their types.
 */
export function printNormalized(type: AvroType, known: Iterable<string>): string {
  return new Printer(new Set(known), "sorted").type(type, "");
}

/** Prints a type without its documentation and aliases. The types that it refers to are printed as names. */
export function definitionOf(type: NamedType): string {
  return new Printer(null, "sorted").definition(type, "");
}

/** Prints a value as JSON, with numbers formatted as in Java. */
export function printJson(value: unknown, order: Order = "as written"): string {
  return printTree(
    value,
    order === "sorted",
    (leaf) =>
      typeof plainNumber(leaf) === "number" ? printNumber(printExact(leaf)) : JSON.stringify(leaf) ?? "null",
  );
}

type Order = "as written" | "sorted";

class Printer {
  /** The full names of the types that were already printed. If null, all named types are printed by name only. */
  readonly #known: Set<string> | null;
  readonly #order: Order;

  constructor(known: Set<string> | null, order: Order) {
    this.#known = known;
    this.#order = order;
  }

  /** Prints a type as JSON. `namespace` is the namespace of the enclosing type. */
  type(type: AvroType, namespace: string): string {
    if (type.kind === "union") {
      return `[${type.branches.map((branch) => this.type(branch, namespace)).join(",")}]`;
    }
    if (isNamed(type)) {
      if (this.#known === null || this.#known.has(type.fullName)) {
        return JSON.stringify(shortName(type.fullName, namespace));
      }
      this.#known.add(type.fullName);
      return this.definition(type, namespace);
    }
    const attributes = this.#attributes(type.attributes);
    const object = (inner: string) => `{"type":"${type.kind}"${inner}${attributes}}`;
    if (type.kind === "array") return object(`,"items":${this.type(type.items, namespace)}`);
    if (type.kind === "map") return object(`,"values":${this.type(type.values, namespace)}`);
    return attributes === "" ? `"${type.kind}"` : object("");
  }

  definition(type: NamedType, outer: string): string {
    const namespace = namespaceOf(type.fullName);
    let text = `{"type":"${type.kind === "record" && type.isError ? "error" : type.kind}"`;
    text += `,"name":${JSON.stringify(simpleNameOf(type.fullName))}`;
    if (namespace !== outer) text += `,"namespace":${JSON.stringify(namespace)}`;
    if (this.#known !== null && type.doc !== null && (type.doc !== "" || this.#order === "as written")) {
      text += `,"doc":${JSON.stringify(type.doc)}`;
    }
    if (type.kind === "record") {
      text += `,"fields":[${type.fields.map((field) => this.#field(field, namespace)).join(",")}]`;
    } else if (type.kind === "fixed") text += `,"size":${type.size}`;
    else text += `,"symbols":${JSON.stringify(type.symbols)}`;
    if (type.kind === "enum" && type.default !== null) text += `,"default":${JSON.stringify(type.default)}`;
    text += this.#attributes(type.attributes);
    return `${text}${this.#aliases(type.aliases.map((alias) => shortName(alias, namespace)))}}`;
  }

  #field(field: Field, namespace: string): string {
    let text = `{"name":${JSON.stringify(field.name)},"type":${this.type(field.type, namespace)}`;
    if (this.#known !== null && field.doc !== null) text += `,"doc":${JSON.stringify(field.doc)}`;
    if (field.default !== undefined) {
      const value = this.#order === "sorted" ? typedDefault(field.type, field.default) : field.default;
      text += `,"default":${printJson(value, this.#order)}`;
    }
    if (field.order !== "ascending") text += `,"order":"${field.order}"`;
    return `${text}${this.#aliases(field.aliases)}${this.#attributes(field.attributes, false)}}`;
  }

  #aliases(aliases: readonly string[]): string {
    if (this.#known === null || aliases.length === 0) return "";
    return `,"aliases":${JSON.stringify(this.#order === "sorted" ? [...aliases].sort() : aliases)}`;
  }

  #attributes(attributes: Attributes, isLogical = attributes.has("logicalType")): string {
    const names = [...attributes.keys()];
    const first = isLogical ? LOGICAL_ATTRIBUTES.filter((name) => attributes.has(name)) : [];
    const ordered = this.#order === "sorted" ? [...new Set([...first, ...names.sort()])] : names;
    return ordered.map((name) => `,${JSON.stringify(name)}:${printJson(attributes.get(name), this.#order)}`)
      .join("");
  }
}

/** In a normalized schema, these attributes of a logical type are printed first, before the sorted attributes. */
const LOGICAL_ATTRIBUTES = ["logicalType", "precision", "scale"];

/** Returns the simple name if the type is in the enclosing `namespace`; otherwise returns the full name. */
function shortName(fullName: string, namespace: string): string {
  const name = simpleNameOf(fullName);
  return namespaceOf(fullName) === namespace && !isPrimitive(name) ? name : fullName;
}

/** Formats a JSON number. An integer stays unchanged; others are formatted like Java's `Double.toString`. */
function printNumber(text: string): string {
  const number = Number(text);
  if (!/[.eE]/.test(text) || !Number.isFinite(number)) return text;
  const size = Math.abs(number);
  if (number === 0) return Object.is(number, -0) ? "-0.0" : "0.0";
  if (size >= 1e-3 && size < 1e7) return Number.isInteger(number) ? `${number}.0` : String(number);
  const [digits, exponent] = number.toExponential().split("e");
  return `${digits!.includes(".") ? digits : `${digits}.0`}E${Number(exponent)}`;
}

/** Converts the floats and doubles of a default value to floating-point notation, as Avro's Java library prints them. */
function typedDefault(type: AvroType, value: unknown): unknown {
  switch (type.kind) {
    case "float":
    case "double": {
      const number = plainNumber(value);
      if (typeof number !== "number") return value;
      const stored = type.kind === "float" ? shortestFloat(Math.fround(number)) : number;
      return Number.isFinite(stored) ? new WrittenNumber(stored.toExponential()) : value;
    }
    case "array":
      return Array.isArray(value) ? value.map((item) => typedDefault(type.items, item)) : value;
    case "map":
      return mapFields(value, (one) => typedDefault(type.values, one));
    case "record":
      return mapFields(value, (one, name) => {
        const field = type.fields.find((field) => field.name === name);
        return field === undefined ? one : typedDefault(field.type, one);
      });
    case "union":
      // The default of a union belongs to its first branch.
      return type.branches.length === 0 ? value : typedDefault(type.branches[0]!, value);
    default:
      return value;
  }
}

function mapFields(value: unknown, map: (one: unknown, name: string) => unknown): unknown {
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, map(one, name)]));
}
