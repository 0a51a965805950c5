/**
 * Checks whether one JSON Schema can read data written with another, by Confluent's documented rules. The contents of
 * `if`, `then` and `else` are not compared.
 */

import { Pairs } from "../pairs.ts";
import type { Incompatibility } from "../schema.ts";
import { type Group, KEYWORDS, TYPES } from "./keywords.ts";
import { finderOf } from "./pattern.ts";
import { sortedJson } from "./text.ts";
import type { Definitions, Fields, Subschema } from "./unify.ts";

/** The maximum recursion depth. Deeper comparisons are postponed, to avoid a stack overflow. */
const MAX_DEPTH = 200;

/** Two schemas whose comparison is postponed, and the findings so far. */
interface Postponed {
  readonly writer: Shape;
  readonly reader: Shape;
  found: Findings;
}

export function findIncompatibilities(writer: Definitions, reader: Definitions): readonly Incompatibility[] {
  return new Comparison(new Shapes(writer), new Shapes(reader)).compareAll(writer[0]!, reader[0]!)
    .map(({ rule, path }) => ({ rule, path: `#/${path}`, description: describe(rule, `#/${path}`) }));
}

class Comparison {
  readonly #writer: Shapes;
  readonly #reader: Shapes;
  /** The comparison in the opposite direction, for `not`. */
  #opposite: Comparison | null;
  /** Caches the findings for each pair of schemas. To end recursion, a pair in progress counts as compatible. */
  #known = new Pairs<Findings>();
  readonly #later = new Pairs<Postponed>();
  readonly #postponedQueue: Postponed[] = [];
  #depth = 0;

  constructor(writer: Shapes, reader: Shapes, opposite: Comparison | null = null) {
    this.#writer = writer;
    this.#reader = reader;
    this.#opposite = opposite;
  }

  /**
   * Compares two schemas. To avoid a stack overflow, deeply nested subschemas are first assumed to be compatible, and
   * are checked afterwards. If the assumption was wrong, the whole comparison is repeated.
   */
  compareAll(writer: Subschema, reader: Subschema): Findings {
    for (;;) {
      this.#known = new Pairs();
      const found = this.compare(writer, reader);
      let isSettled = true;
      // The list grows during the loop as more comparisons are postponed.
      for (const later of this.#postponedQueue) {
        if (later.found.length > 0) continue;
        later.found = this.#compare(later.writer, later.reader);
        if (later.found.length > 0) isSettled = false;
      }
      if (isSettled) return found;
    }
  }

  readonly compare = (writer: Subschema, reader: Subschema): Findings =>
    this.#compare(this.#writer.of(writer), this.#reader.of(reader));

  #compare(writer: Shape, reader: Shape): Findings {
    if (writer.kind === "none" || reader.kind === "any") return NOTHING;
    const known = this.#known.get(writer, reader);
    if (known !== undefined) return known;
    if (this.#depth === MAX_DEPTH) return this.#compareLater(writer, reader);
    this.#known.set(writer, reader, NOTHING);
    this.#depth++;
    const found = this.#compareKinds(writer, reader);
    this.#depth--;
    return this.#known.set(writer, reader, found);
  }

  #compareLater(writer: Shape, reader: Shape): Findings {
    const known = this.#later.get(writer, reader);
    if (known !== undefined) return known.found;
    this.#postponedQueue.push(this.#later.set(writer, reader, { writer, reader, found: NOTHING }));
    return NOTHING;
  }

  #compareKinds(writer: Shape, reader: Shape): Findings {
    if (writer.kind === "combined" && reader.kind === "combined") {
      return compareCombined(writer, reader, this.compare);
    }
    if (reader.kind === "combined") {
      const { criterion, parts } = reader;
      const canRead = (criterion !== "allOf" || parts.length === 1) &&
        parts.some((part) => this.#compare(writer, this.#reader.of(part)).length === 0);
      return canRead ? NOTHING : finding("TYPE_CHANGED");
    }
    if (writer.kind === "combined") {
      const { criterion, parts } = writer;
      const canRead = (criterion === "allOf" || parts.length === 1) &&
        parts.some((part) => this.#compare(this.#writer.of(part), reader).length === 0);
      return canRead ? NOTHING : finding("TYPE_CHANGED");
    }
    if (writer.kind === "enum" && reader.kind === "enum") return compareValues(writer, reader);
    if (writer.kind === "not" && reader.kind === "not") {
      // `not` reverses the direction: every value that the reader excludes must also be excluded by the writer. So the
      // two inner schemas are compared with writer and reader swapped.
      this.#opposite ??= new Comparison(this.#reader, this.#writer, this);
      const isCompatible = this.#opposite.compare(reader.schema, writer.schema).length === 0;
      return isCompatible ? NOTHING : finding("NOT_TYPE_EXTENDED", "not");
    }
    if (writer.kind !== reader.kind) return finding("TYPE_CHANGED");
    if (!("keywords" in writer && "keywords" in reader)) return NOTHING;
    switch (reader.kind) {
      case "string":
        return compareStrings(writer.keywords, reader.keywords);
      case "number":
        return compareNumbers(writer.keywords, reader.keywords);
      case "array":
        return compareArrays(writer.keywords, reader.keywords, this.compare);
      case "object":
        return compareObjects(writer.keywords, reader.keywords, this.compare);
    }
  }
}

// The incompatibilities between two JSON Schemas, and helpers that report them under Confluent's rule names.

export interface Finding {
  /** The name of the violated rule, as Confluent's registry reports it. */
  readonly rule: string;
  /** The location of the incompatibility within the compared schemas, as a path with `/` separators. */
  readonly path: string;
}

export type Findings = readonly Finding[];

const NOTHING: Findings = [];

/** Returns the reasons why `reader` cannot read data of `writer`. The list is empty if they are compatible. */
export type Compare = (writer: Subschema, reader: Subschema) => Findings;

function finding(rule: string, path = ""): Findings {
  return [{ rule, path }];
}

/** Prefixes the path of each finding with `path`, so that the findings are relative to the parent schema. */
function below(path: string, findings: Findings): Findings {
  return findings.map((found) => ({ ...found, path: found.path === "" ? path : `${path}/${found.path}` }));
}

/**
 * Reports limits that the reader schema adds or tightens. For example, `maxLength` gives MAX_LENGTH_ADDED or
 * MAX_LENGTH_DECREASED, and `minLength` gives MIN_LENGTH_ADDED or MIN_LENGTH_INCREASED.
 */
function compareLimits(writer: Fields, reader: Fields, keywords: readonly string[]): Findings {
  return keywords.flatMap((keyword) => {
    const [before, after] = [writer[keyword], reader[keyword]] as readonly (number | undefined)[];
    const name = ruleName(keyword);
    if (after === undefined || after === before) return NOTHING;
    if (before === undefined) return finding(`${name}_ADDED`, keyword);
    const isLeast = /min/i.test(keyword);
    if (isLeast !== after > before) return NOTHING;
    return finding(`${name}_${isLeast ? "INCREASED" : "DECREASED"}`, keyword);
  });
}

/**
 * Compares a keyword such as `additionalProperties`, which applies to the members that are not named. Its value is a
 * boolean or a schema. A missing keyword allows anything.
 */
function compareRest<Keyword extends string>(
  writer: { readonly [Name in Keyword]?: unknown },
  reader: { readonly [Name in Keyword]?: unknown },
  keyword: Keyword,
  compare: Compare,
): Findings {
  const [before, after] = [writer, reader].map((schema) => schema[keyword] as Subschema | undefined ?? true);
  if (after === true || before === false) return NOTHING;
  if (typeof before === "object" && typeof after === "object") return below(keyword, compare(before, after));
  return finding(`${ruleName(keyword)}_${after === false ? "REMOVED" : "NARROWED"}`, keyword);
}

/** Converts a keyword to its form in rule names, such as `maxLength` to MAX_LENGTH. */
function ruleName(keyword: string): string {
  return keyword.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
}

// Splits a schema into parts that can be compared separately. Each part has only one kind of constraint. A schema with
// several kinds of constraint becomes an `allOf`, and a list of types becomes an `anyOf`.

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

class Shapes {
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

// Compares `allOf`, `anyOf` and `oneOf`. Subschemas are matched in any order, and each is used only once.

type Combined = Shape & { readonly kind: "combined" };

function compareCombined(writer: Combined, reader: Combined, compare: Compare): Findings {
  if (!isSameOrWider(writer, reader)) return finding("COMBINED_TYPE_CHANGED");
  const before = writer.parts;
  const after = reader.parts;
  const pairs = pairUp(before, after, (part, other) => compare(part, other).length === 0);
  const isExtended = before.length < after.length && reader.criterion === "allOf";
  const isNarrowed = before.length > after.length && writer.criterion !== "allOf";
  const counted = isExtended
    ? finding("PRODUCT_TYPE_EXTENDED")
    : isNarrowed
    ? finding("SUM_TYPE_NARROWED")
    : NOTHING;
  if (pairs === Math.min(before.length, after.length)) return counted;
  return [
    ...counted,
    ...finding("COMBINED_TYPE_SUBSCHEMAS_CHANGED"),
    ...compareInOrder(writer, reader, compare),
  ];
}

/** Compares two `allOf` schemas part by part. A schema with both `type` and `enum` also counts as an `allOf`. */
function compareInOrder(writer: Combined, reader: Combined, compare: Compare): Findings {
  if (writer.criterion !== "allOf" || writer.parts.length !== reader.parts.length) return NOTHING;
  return writer.parts.flatMap((part, index) => compare(part, reader.parts[index]!));
}

/**
 * Whether the change from the writer's keyword (`allOf`, `anyOf` or `oneOf`) to the reader's keyword is compatible.
 * With a single subschema, all three keywords mean the same.
 */
function isSameOrWider(writer: Combined, reader: Combined): boolean {
  const isSingle = writer.parts.length === 1;
  const willBeSingle = reader.parts.length === 1;
  return writer.criterion === reader.criterion || reader.criterion === "anyOf" ||
    isSingle && (willBeSingle || reader.criterion === "oneOf") ||
    willBeSingle && writer.criterion === "allOf";
}

/**
 * Pairs the subschemas in `before` with compatible subschemas in `after`, using each only once. Returns the maximum
 * number of pairs, found with Kuhn's algorithm.
 */
function pairUp(
  before: readonly Subschema[],
  after: readonly Subschema[],
  fits: (part: Subschema, other: Subschema) => boolean,
): number {
  /** Maps the index of each reader subschema to the index of the writer subschema paired with it. */
  const taken = new Map<number, number>();
  const findFor = (index: number, seen: Set<number>): boolean => {
    // Starts the search at the subschema's own index, because its counterpart is usually in the same position.
    for (let offset = 0; offset < after.length; offset++) {
      const place = (index + offset) % after.length;
      if (seen.has(place) || !fits(before[index]!, after[place]!)) continue;
      seen.add(place);
      const holder = taken.get(place);
      if (holder !== undefined && !findFor(holder, seen)) continue;
      taken.set(place, index);
      return true;
    }
    return false;
  };
  return before.filter((_, index) => findFor(index, new Set())).length;
}

// Compares schemas of strings and numbers, and lists of allowed values.

function compareStrings(writer: Fields, reader: Fields): Findings {
  const before = writer["pattern"];
  const after = reader["pattern"];
  return [
    ...compareLimits(writer, reader, ["maxLength", "minLength"]),
    ...after === undefined || after === before
      ? NOTHING
      : finding(before === undefined ? "PATTERN_ADDED" : "PATTERN_CHANGED", "pattern"),
  ];
}

function compareNumbers(writer: Fields, reader: Fields): Findings {
  const [before, after] = [writer, reader].map((schema) => schema["multipleOf"] as number | undefined);
  return [
    ...compareLimits(writer, reader, ["maximum", "minimum", "exclusiveMaximum", "exclusiveMinimum"]),
    ...compareMultiples(before, after),
    ...reader["type"] === "integer" && writer["type"] !== "integer" ? finding("TYPE_NARROWED") : NOTHING,
  ];
}

function compareMultiples(before: number | undefined, after: number | undefined): Findings {
  if (after === undefined) return NOTHING;
  if (before === undefined) return finding("MULTIPLE_OF_ADDED", "multipleOf");
  if (isMultiple(before, after)) return NOTHING;
  return finding(isMultiple(after, before) ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED", "multipleOf");
}

/** Whether `number` is a multiple of `of`, with a tolerance, because floats such as 0.1 are inexact. */
function isMultiple(number: number, of: number): boolean {
  const times = number / of;
  return Math.abs(times - Math.round(times)) <= 1e-9 * Math.max(1, Math.abs(times) * 1e-6);
}

type Values = Shape & { readonly kind: "enum" };

function compareValues(writer: Values, reader: Values): Findings {
  const before = Array.from(writer.values);
  const after = Array.from(reader.values);
  if (before.every((value) => reader.values.has(value))) return NOTHING;
  const isNarrowed = after.every((value) => writer.values.has(value));
  return finding(isNarrowed ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED", reader.keyword);
}

// Compares the members (object properties or array items) of a writer's schema and a reader's schema.
// A schema lists members by name or index; unlisted members use a fallback, such as `additionalProperties`.
// An incompatibility is reported under a different rule if only one of the two schemas lists the member.

export interface Members {
  readonly named: ReadonlyMap<string, Subschema>;
  /** Returns the schema that applies to a property or array item that is not listed in `named`. */
  readonly other: (name: string) => Subschema;
}

/** Compares each member that either schema lists. `noun` begins the reported rule names, as in `ITEM_ADDED_...`. */
function compareMembers(
  writer: Members,
  reader: Members,
  { noun, compare }: { readonly noun: "PROPERTY" | "ITEM"; readonly compare: Compare },
): Findings {
  const names = new Set([...writer.named.keys(), ...reader.named.keys()]);
  return Array.from(names).flatMap((name) => {
    const before = writer.named.get(name) ?? writer.other(name);
    const after = reader.named.get(name) ?? reader.other(name);
    const found = compare(before, after);
    const isKept = writer.named.has(name) && reader.named.has(name);
    if (isKept || found.length === 0) return below(name, found);
    const isAdded = reader.named.has(name);
    // Only one schema lists this member. The other schema applies its fallback, such as `additionalProperties`.
    const inItsPlace = isAdded ? before : after;
    if (typeof inItsPlace === "boolean") {
      return finding(`${noun}_${isAdded ? "ADDED_TO_OPEN" : "REMOVED_FROM_CLOSED"}_CONTENT_MODEL`, name);
    }
    const rule = `${noun}_${isAdded ? "ADDED" : "REMOVED"}_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`;
    return below(name, [...found, ...finding(rule)]);
  });
}

// Compares schemas of objects: their properties, and which of them are required.

type Names = readonly string[];

function compareObjects(writer: Fields, reader: Fields, compare: Compare): Findings {
  const before = propertiesOf(writer);
  const after = propertiesOf(reader);
  return [
    ...below("properties", compareMembers(before, after, { noun: "PROPERTY", compare })),
    ...Array.from(after.needed).flatMap((name) => compareRequired(name, before, after)),
    ...compareRest(writer, reader, "additionalProperties", compare),
    ...compareRest(writer, reader, "unevaluatedProperties", compare),
    ...below("dependencies", compareDependents(writer, reader, compare)),
    ...compareLimits(writer, reader, ["maxProperties", "minProperties"]),
  ];
}

interface Properties extends Members {
  /** The required properties. */
  readonly needed: ReadonlySet<string>;
}

function propertiesOf(schema: Fields): Properties {
  const byPattern = Array.from(
    entriesOf<Subschema>(schema, "patternProperties"),
    ([pattern, subschema]) => [finderOf(pattern)!, subschema] as const,
  );
  return {
    named: entriesOf(schema, "properties"),
    needed: new Set(schema["required"] as Names | undefined),
    other: (name) => {
      const [, found] = byPattern.find(([matches]) => matches(name)) ?? [];
      return found ??
        (schema["additionalProperties"] ?? schema["unevaluatedProperties"] ?? true) as Subschema;
    },
  };
}

/**
 * Reports properties that the reader requires but the writer may omit. A required name that the reader does not list in
 * `properties` is ignored.
 */
function compareRequired(name: string, writer: Properties, reader: Properties): Findings {
  const schema = reader.named.get(name);
  // A required property with a default is compatible, because the reader uses the default if the property is missing.
  if (schema === undefined || (typeof schema === "object" && "default" in schema)) return NOTHING;
  if (writer.named.has(name)) {
    return writer.needed.has(name) ? NOTHING : finding("REQUIRED_ATTRIBUTE_ADDED", `required/${name}`);
  }
  // If the writer schema allows any additional property, `compareMembers` has already reported the incompatibility.
  return writer.other(name) === true
    ? NOTHING
    : finding("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", `properties/${name}`);
}

/** Compares `dependentRequired` and `dependentSchemas`, which apply only if an object has a certain property. */
function compareDependents(writer: Fields, reader: Fields, compare: Compare): Findings {
  const names = entriesOf<Names>(writer, "dependentRequired");
  const schemas = entriesOf<Subschema>(writer, "dependentSchemas");
  return [
    ...Array.from(entriesOf<Names>(reader, "dependentRequired"))
      .flatMap(([name, after]) => below(name, compareNames(names.get(name), after))),
    ...Array.from(entriesOf<Subschema>(reader, "dependentSchemas")).flatMap(([name, after]) => {
      const before = schemas.get(name);
      return below(name, before === undefined ? finding("DEPENDENCY_SCHEMA_ADDED") : compare(before, after));
    }),
  ];
}

function compareNames(before: Names | undefined, after: Names): Findings {
  if (before === undefined) return finding("DEPENDENCY_ARRAY_ADDED");
  if (after.every((name) => before.includes(name))) return NOTHING;
  const isExtended = before.every((name) => after.includes(name));
  return finding(isExtended ? "DEPENDENCY_ARRAY_EXTENDED" : "DEPENDENCY_ARRAY_CHANGED");
}

function entriesOf<T>(schema: Fields, keyword: string): ReadonlyMap<string, T> {
  return new Map(Object.entries(schema[keyword] as Readonly<Record<string, T>> | undefined ?? {}));
}

// Compares array schemas. In a list, all items share one schema. In a tuple, each leading item has its own schema.

function compareArrays(writer: Fields, reader: Fields, compare: Compare): Findings {
  const before = itemsOf(writer);
  const after = itemsOf(reader);
  const isAdded = before.items === true && after.items !== true;
  return [
    ...below("items", isAdded ? finding("SCHEMA_ADDED") : compare(before.items, after.items)),
    ...below("items", compareMembers(before.tuple, after.tuple, { noun: "ITEM", compare })),
    ...compareRest(before, after, "additionalItems", compare),
    ...compareRest(writer, reader, "unevaluatedItems", compare),
    ...compareLimits(writer, reader, ["maxItems", "minItems", "maxContains", "minContains"]),
    ...reader["uniqueItems"] === true && writer["uniqueItems"] !== true
      ? finding("UNIQUE_ITEMS_ADDED", "uniqueItems")
      : NOTHING,
  ];
}

interface Parts {
  /** The schema for all items of a list. It is `true` (allows anything) for a tuple. */
  readonly items: Subschema;
  readonly tuple: Members;
  /** The schema for the items that follow the leading items of a tuple. */
  readonly additionalItems: Subschema;
}

function itemsOf(schema: Fields): Parts {
  const first = schema["prefixItems"] as readonly Subschema[] | undefined;
  const items = schema["items"] as Subschema | undefined ?? true;
  // `additionalItems` has no effect if all items share one schema. It is still compared, as in other registries.
  const additionalItems = first === undefined ? schema["additionalItems"] as Subschema ?? true : items;
  const named = new Map((first ?? []).map((item, index) => [`${index}`, item]));
  return {
    items: first === undefined ? items : true,
    tuple: {
      named,
      other: () =>
        "items" in schema ? additionalItems : schema["unevaluatedItems"] as Subschema ?? additionalItems,
    },
    additionalItems,
  };
}

// Human-readable explanations of the JSON Schema compatibility rules.

/** The description of each rule, keyed by the suffix of the rule's name. The first match wins. */
const DESCRIPTIONS: readonly (readonly [end: string, description: string])[] = [
  ["ADDED_TO_OPEN_CONTENT_MODEL", "the writer schema allows any value, but the reader schema restricts it"],
  [
    "ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    "the reader schema does not allow the additional properties or items that the writer schema allows",
  ],
  [
    "ADDED_TO_UNOPEN_CONTENT_MODEL",
    "the reader schema requires a property without a default, which the writer schema does not have",
  ],
  [
    "REMOVED_FROM_CLOSED_CONTENT_MODEL",
    "the reader schema forbids a property or item that the writer schema allows",
  ],
  [
    "REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    "the writer schema allows properties or items that the reader schema does not allow as additional ones",
  ],
  [
    "REQUIRED_ATTRIBUTE_ADDED",
    "the reader schema requires a property without a default, which the writer schema does not require",
  ],
  ["SUBSCHEMAS_CHANGED", "the reader schema does not allow all that the writer schema allows"],
  ["TYPE_CHANGED", "the reader schema has a different type than the writer schema"],
  ["TYPE_EXTENDED", "the reader schema has more conditions than the writer schema"],
  ["ARRAY_EXTENDED", "the reader schema requires more dependent properties than the writer schema"],
  ["SUM_TYPE_NARROWED", "the reader schema has fewer alternatives than the writer schema"],
  ["TYPE_NARROWED", "the reader schema allows only integers, and the writer schema all numbers"],
  ["_ADDED", "the reader schema has a limit that the writer schema does not have"],
  ["_INCREASED", "the reader schema has a larger value than the writer schema"],
  ["_EXPANDED", "the reader schema has a larger value than the writer schema"],
  ["_DECREASED", "the reader schema has a smaller value than the writer schema"],
  ["_CHANGED", "the reader schema has a different value than the writer schema"],
  ["", "the reader schema allows less than the writer schema"],
];

/** Returns a sentence that explains the violation of `rule` at `path`. */
function describe(rule: string, path: string): string {
  const [, description] = DESCRIPTIONS.find(([end]) => rule.endsWith(end))!;
  return `At '${path}' ${description}`;
}
