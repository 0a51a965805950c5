/**
 * Converts JSON data that was written with one schema to the shape of another: fills in missing properties, at any
 * depth, with the defaults of the reader's schema, and removes those that it does not declare.
 */

import { isFields, parseExact, printExact } from "../../core/text/exact_json.ts";
import { type Check, checkerOf } from "./check.ts";
import { Documents, type Fields, type ScopedSchema, unifyAt } from "./unify.ts";
import { KEYWORDS } from "./keywords.ts";
import { finderOf } from "./pattern.ts";
import { pointerSteps } from "./text.ts";

// Fills in the missing properties of a JSON value, at any depth, with the defaults of a JSON Schema. It is used when
// data written with one schema is converted to the reader's schema.

/** A schema object that applies to a value. */
interface Part extends ScopedSchema {
  readonly schema: Fields;
}

const listOf = (value: unknown): readonly unknown[] => Array.isArray(value) ? value : [];
const fieldsOf = (value: unknown): Fields => isFields(value) ? value : {};

export class Defaults {
  readonly #documents: Documents;
  /** The default of each schema that has one, with the digits of its numbers. */
  readonly #values = new Map<unknown, unknown>();
  readonly #checks = new Map<unknown, Check>();
  readonly #finders = new Map<string, ReturnType<typeof finderOf>>();

  /** The texts must be valid schemas. */
  constructor(text: string, references: ReadonlyMap<string, string>) {
    const read = (json: string) => {
      const document = JSON.parse(json);
      this.#collect(document, parseExact(json));
      return document;
    };
    this.#documents = new Documents(
      read(text),
      new Map([...references].map(([name, one]) => [name, read(one)])),
    );
  }

  /** Returns `value`, which `parseExact` has made, with the defaults of the properties that it lacks. */
  addTo(value: unknown): unknown {
    return this.#values.size === 0 ? value : this.#filled(value, [this.#documents.root]);
  }

  #collect(plain: unknown, exact: unknown): void {
    if (typeof plain !== "object" || plain === null) return;
    if (Object.hasOwn(plain, "default")) this.#values.set(plain, (exact as Fields)["default"]);
    for (const [name, one] of Object.entries(plain)) this.#collect(one, (exact as Fields)[name]);
  }

  #filled(value: unknown, places: readonly ScopedSchema[]): unknown {
    if (places.length === 0 || (!isFields(value) && !Array.isArray(value))) return value;
    const parts = this.#partsOf(places, value);
    const inner = (of: (schema: Fields) => readonly unknown[]) =>
      parts.flatMap((part) => this.#placesOf(of(part.schema), part));
    if (!isFields(value)) {
      return value.map((one, index) => this.#filled(one, inner((schema) => [itemOf(schema, index)])));
    }
    const ofField = (name: string) => inner((schema) => this.#schemasOfField(schema, name));
    const names = new Set(parts.flatMap(({ schema }) => Object.keys(fieldsOf(schema["properties"]))));
    const added = [...names].filter((name) => !Object.hasOwn(value, name)).flatMap((name) => {
      const found = this.#partsOf(ofField(name)).find(({ schema }) => this.#values.has(schema));
      return found === undefined ? [] : [[name, this.#values.get(found.schema)]];
    });
    const own = Object.entries(value).map(([name, one]) => [name, this.#filled(one, ofField(name))]);
    return Object.fromEntries([...own, ...added]);
  }

  #schemasOfField({ properties, patternProperties, additionalProperties }: Fields, name: string): unknown[] {
    const declared = Object.entries(fieldsOf(patternProperties)).filter(([pattern]) => {
      if (!this.#finders.has(pattern)) this.#finders.set(pattern, finderOf(pattern));
      return this.#finders.get(pattern)?.(name);
    }).map(([, schema]) => schema);
    if (isFields(properties) && Object.hasOwn(properties, name)) declared.unshift(properties[name]);
    return declared.length > 0 ? declared : [additionalProperties];
  }

  #placesOf(schemas: readonly unknown[], parent: ScopedSchema): ScopedSchema[] {
    return schemas.filter(isFields).map((schema) => this.#documents.placeOf(schema, parent));
  }

  /**
   * Returns `places` and the schemas that apply along with them, nearest first. If `value` is undefined (a missing
   * property), all `anyOf` and `oneOf` alternatives apply, and no conditional schema does.
   */
  #partsOf(places: readonly ScopedSchema[], value?: unknown): Part[] {
    const parts = new Map<unknown, Part>();
    const waiting = [...places];
    for (const place of waiting) {
      const { schema } = place;
      if (!isFields(schema) || parts.has(schema)) continue;
      parts.set(schema, { ...place, schema });
      for (const keyword of ["$ref", "$dynamicRef", "$recursiveRef"]) {
        const reference = schema[keyword];
        if (typeof reference !== "string") continue;
        waiting.push(this.#documents.find(reference, place, { isDynamic: keyword !== "$ref" }));
      }
      waiting.push(...this.#placesOf(listOf(schema["allOf"]), place));
      for (const keyword of ["anyOf", "oneOf"]) {
        const all = this.#placesOf(listOf(schema[keyword]), place);
        waiting.push(...value === undefined ? all : this.#chosen(all, value));
      }
      if (value !== undefined) {
        waiting.push(...this.#placesOf(this.#conditional(schema, place, value), place));
      }
    }
    return [...parts.values()];
  }

  /** The alternatives that `value` fits; without one, the first that it fits once it has its defaults. */
  #chosen(alternatives: readonly ScopedSchema[], value: unknown): ScopedSchema[] {
    const fitting = alternatives.filter((one) => this.#fits(value, one));
    if (fitting.length > 0) return fitting;
    const first = alternatives.find((one) => this.#fits(this.#filled(value, [one]), one));
    return first === undefined ? [] : [first];
  }

  #conditional(schema: Fields, place: ScopedSchema, value: unknown): unknown[] {
    const dependent = Object.entries(fieldsOf(schema["dependentSchemas"] ?? schema["dependencies"]))
      .filter(([name]) => Object.hasOwn(fieldsOf(value), name)).map(([, one]) => one);
    if (schema["if"] === undefined) return dependent;
    const holds = this.#fits(value, this.#documents.placeOf(schema["if"], place));
    return [schema[holds ? "then" : "else"], ...dependent];
  }

  #fits(value: unknown, place: ScopedSchema): boolean {
    const check = this.#checks.get(place.schema) ?? checkerOf(unifyAt(this.#documents, place));
    this.#checks.set(place.schema, check);
    return check(JSON.parse(printExact(value))) === null;
  }
}

function itemOf({ items, prefixItems, additionalItems }: Fields, index: number): unknown {
  return Array.isArray(items) ? items[index] ?? additionalItems : listOf(prefixItems)[index] ?? items;
}

// Removes the properties that the reader's JSON Schema does not declare, when data of another schema is converted to
// it. A missing `additionalProperties` counts as false here. Only simple keywords and local references are interpreted.
// Where a schema has others that could declare properties, such as `allOf`, nothing is removed at that level or below.

/** How many references may follow each other. */
const MAX_HOPS = 32;

/** The keywords that can declare fields, and that are followed. */
const FOLLOWED = ["properties", "additionalProperties", "required", "items", "prefixItems"];

/** The other keywords that can declare fields, at any depth. */
const UNFOLLOWED = [
  ...Object.keys(KEYWORDS).filter((name) => /^(schema|names)/.test(KEYWORDS[name]!.form)),
  "dependencies",
  "enum",
  "const",
  "$dynamicRef",
  "$recursiveRef",
].filter((name) => !FOLLOWED.includes(name));

/** A schema that applies to a value. */
interface ShapePart {
  readonly schema: unknown;
  /** The document that its references point into; null below a nested `$id`, which gives them another meaning. */
  readonly root: unknown;
}

/** Returns `schema` as a part of `root`. */
function partOf(root: unknown, schema: unknown): ShapePart {
  const id = schema !== root && isFields(schema) ? schema["$id"] ?? schema["id"] : null;
  return { schema, root: typeof id === "string" && !id.startsWith("#") ? null : root };
}

/**
 * Returns the schemas along the `$ref` chain from `first`. `isWhole` is false if the chain cannot be resolved fully.
 */
function chainOf(first: ShapePart) {
  const chain: { readonly schema: Readonly<Record<string, unknown>>; readonly root: unknown }[] = [];
  for (let part = first; chain.length < MAX_HOPS;) {
    const { schema, root } = part;
    if (!isFields(schema)) return { chain, isWhole: schema !== undefined };
    chain.push({ schema, root });
    const reference = schema["$ref"];
    if (typeof reference !== "string") return { chain, isWhole: true };
    if (root === null || !/^#(\/|$)/.test(reference)) break;
    part = pointerSteps(reference, decodeURIComponent).reduce<ShapePart>(
      (at, step) => partOf(at.root, (at.schema as Record<string, unknown> | undefined)?.[step]),
      { schema: root, root },
    );
  }
  return { chain, isWhole: false };
}

/** `mayDrop` is false if a schema further out may declare more fields of `value`. */
function shaped(value: unknown, part: ShapePart, mayDrop: boolean): unknown {
  if (!isFields(value) && !Array.isArray(value)) return value;
  const { chain, isWhole } = chainOf(part);
  const shaping = chain.filter(({ schema }) => FOLLOWED.some((name) => name in schema));
  const drops = mayDrop && isWhole && shaping.length === 1 &&
    chain.every(({ schema }) => UNFOLLOWED.every((name) => (schema[name] ?? false) === false));
  return shaping.reduce((current: unknown, { schema, root }) => {
    const inner = (one: unknown, of: unknown) => shaped(one, partOf(root, of), drops);
    const { items, prefixItems, properties, required, additionalProperties = false } = schema;
    if (Array.isArray(current)) {
      const first = Array.isArray(prefixItems) ? prefixItems.length : 0;
      return current.map((one, index) => index < first ? one : inner(one, items));
    }
    if (!isFields(current) || !isFields(properties)) return current;
    const listed = Object.entries(properties).filter(([name]) => Object.hasOwn(current, name))
      .map(([name, one]) => [name, inner(current[name], one)]);
    const isKept = (name: string) =>
      !drops || additionalProperties !== false ||
      (Array.isArray(required) && required.includes(name) && !Object.hasOwn(properties, name));
    return Object.fromEntries([...Object.entries(current).filter(([name]) => isKept(name)), ...listed]);
  }, value);
}

/** Returns `value` without the properties that `root` cannot declare. */
export const inShapeOf = (root: unknown, value: unknown): unknown =>
  shaped(value, { schema: root, root }, true);
