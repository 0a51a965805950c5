/**
 * Splits a schema into parts that can be compared separately. Each part has only one kind of constraint. A schema with
 * several kinds of constraint becomes an `allOf`, and a list of types becomes an `anyOf`.
 */

import { type Group, KEYWORDS, TYPES } from "../keywords.ts";
import { sortedJson } from "../text.ts";
import type { Definitions, Fields, Subschema } from "../unify.ts";

export type Criterion = "allOf" | "anyOf" | "oneOf";

export type Shape =
  | { readonly kind: "any" | "none" | "boolean" | "null" | "conditional" }
  | { readonly kind: Group; readonly keywords: Fields }
  | { readonly kind: "enum"; readonly keyword: "enum" | "const"; readonly values: ReadonlySet<string> }
  | { readonly kind: "not"; readonly schema: Subschema }
  | { readonly kind: "combined"; readonly criterion: Criterion; readonly parts: readonly Subschema[] };

const ANY: Shape = { kind: "any" };
const NONE: Shape = { kind: "none" };

/** Each of these keywords is split off into a separate subschema for comparison. */
const STANDALONE_KEYWORDS = ["$ref", "enum", "const", "allOf", "anyOf", "oneOf", "not", "if"];

export class Shapes {
  readonly #definitions: Definitions;
  readonly #known = new WeakMap<object, Shape>();

  constructor(definitions: Definitions) {
    this.#definitions = definitions;
  }

  of(schema: Subschema): Shape {
    if (typeof schema === "boolean") return schema ? ANY : NONE;
    const known = this.#known.get(schema);
    if (known !== undefined) return known;
    const parts = partsOf(schema);
    if (parts.length === 0) return ANY;
    const shape = parts.length > 1 ? combined("allOf", parts) : this.#single(parts[0]!);
    this.#known.set(schema, shape);
    return shape;
  }

  /** Converts a schema that has only one kind of constraint, such as `enum` or `allOf`, to a {@link Shape}. */
  #single(part: Fields): Shape {
    const [keyword, value] = Object.entries(part)[0]!;
    switch (keyword) {
      case "$ref":
        return this.of(this.#definitions[Number((value as string).slice("#/$defs/".length))]!);
      case "enum":
      case "const": {
        const values = keyword === "enum" ? value as readonly unknown[] : [value];
        return { kind: "enum", keyword, values: new Set(values.map(sortedJson)) };
      }
      case "allOf":
      case "anyOf":
      case "oneOf":
        return combined(keyword, value as readonly Subschema[]);
      case "not":
        return { kind: "not", schema: value as Subschema };
      case "if":
        return { kind: "conditional" };
    }
    const [type] = value as readonly [string];
    const group = TYPES[type];
    return group ? { kind: group, keywords: { ...part, type } } : { kind: type as "boolean" | "null" };
  }
}

/** Builds an `allOf`, `anyOf` or `oneOf` shape from `parts`, without duplicates. */
function combined(criterion: Criterion, parts: readonly Subschema[]): Shape {
  const byText = new Map(parts.map((part) => [sortedJson(part), part]));
  return { kind: "combined", criterion, parts: [...byText.values()] };
}

function partsOf(schema: Fields): Fields[] {
  const parts: Fields[] = STANDALONE_KEYWORDS.filter((keyword) => keyword in schema)
    .map((keyword) => ({ [keyword]: schema[keyword] }));
  const types = schema["type"] as readonly string[] | undefined;
  if (types !== undefined) {
    const typed = types.map((type) => ofType(schema, type));
    return [...parts, typed.length > 1 ? { anyOf: typed } : typed[0]!];
  }
  // The schema has no `type`, so the types are inferred from its keywords.
  const groups = new Set(
    Object.keys(schema).map((name) => KEYWORDS[name]?.group).filter((group) => group !== undefined),
  );
  return [...parts, ...Array.from(groups, (group) => ofType(schema, group))];
}

/** The constraints of a schema that apply to data of one type. */
function ofType(schema: Fields, type: string): Fields {
  const keywords = Object.entries(schema).filter(([name]) => KEYWORDS[name]?.group === (TYPES[type] ?? type));
  return { type: [type], ...Object.fromEntries(keywords) };
}
