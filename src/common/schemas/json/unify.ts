/**
 * Converts schemas of all drafts to one form, for validation and comparison. This form uses the keywords of draft
 * 2020-12. Unknown and inapplicable keywords are dropped, the values of the others are validated, and each reference
 * points to a definition in the same schema.
 */

import { unescape } from "node:querystring";
import { isFields } from "../../core/text/exact_json.ts";
import { SchemaError } from "../schema.ts";
import { type Form, type Group, type Keyword, KEYWORDS, metaSchema, TYPES } from "./keywords.ts";
import { finderOf } from "./pattern.ts";
import { pointerSteps, quoted } from "./text.ts";

export type Fields = Readonly<Record<string, unknown>>;

/** A schema in the unified form, in which every `$ref` has the form `#/$defs/N`. */
export type Subschema = boolean | Fields;

/** The definitions that a schema consists of; the first one is the schema itself. */
export type Definitions = readonly Subschema[];

/** The maximum length of a chain of references. A longer chain is treated as a cycle. */
const MAX_HOPS = 100;

/** Converts a schema of any draft to the unified form. Throws {@link SchemaError} if the schema is invalid. */
export function unify(schema: unknown, references: ReadonlyMap<string, unknown>): Definitions {
  const documents = new Documents(schema, references);
  return unifyAt(documents, documents.root);
}

/** Converts the subschema at `place` to the unified form. */
export function unifyAt(documents: Documents, place: ScopedSchema): Definitions {
  return new Unifier(documents, place).definitions;
}

class Unifier {
  readonly definitions: Subschema[] = [];
  readonly #documents: Documents;
  /** The index in `definitions` of each subschema seen so far, keyed by subschema and dynamic scope. */
  readonly #numbers = new Map<unknown, Map<string, number>>();
  readonly #waiting: { readonly place: ScopedSchema; readonly path: string }[] = [];

  constructor(documents: Documents, root: ScopedSchema) {
    this.#documents = documents;
    this.#define(root, "#");
    // The list grows during the loop, because definitions refer to further definitions.
    for (const { place, path } of this.#waiting) {
      this.definitions.push(this.#subschema(place.schema, place, path));
    }
  }

  /** Returns the index of a subschema in `definitions`. A new subschema is queued for conversion. */
  #define(place: ScopedSchema, path: string): number {
    // A subschema gets a separate definition for each dynamic scope, because the target of a dynamic reference depends
    // on that scope.
    const byScope = this.#numbers.get(place.schema) ?? new Map<string, number>();
    const scope = String(place.scope);
    const known = byScope.get(scope);
    if (known !== undefined) return known;
    const number = this.#waiting.push({ place, path }) - 1;
    this.#numbers.set(place.schema, byScope.set(scope, number));
    return number;
  }

  #subschema(schema: unknown, parent: ScopedSchema, path: string): Subschema {
    if (typeof schema === "boolean") return schema;
    if (!isFields(schema)) throw invalidValueError(path, schema, "a schema: an object, true or false");
    const place = this.#documents.placeOf(schema, parent);
    const keyword = ["$ref", "$dynamicRef", "$recursiveRef"].find((name) => schema[name] !== undefined);
    const unified: Record<string, unknown> = {};
    if (keyword !== undefined) {
      const index = this.#refer(schema[keyword], place, { path, isDynamic: keyword !== "$ref" });
      unified["$ref"] = `#/$defs/${index}`;
      // Drafts before 2019 ignore all other keywords in a schema that has `$ref`.
      if (place.draft < 2019) {
        return "default" in schema ? { ...unified, default: schema["default"] } : unified;
      }
    }
    const types = typesOf(schema, path);
    if (types !== null) unified["type"] = types;
    const groups = types?.map((type) => TYPES[type]);
    for (const [name, value] of Object.entries(modernized(schema, place.draft))) {
      const keyword = Object.hasOwn(KEYWORDS, name) ? KEYWORDS[name]! : null;
      if (keyword === null || !applies(keyword, place.draft, groups)) continue;
      unified[name] = this.#value(value, keyword.form, { place, path: `${path}/${name}` });
    }
    return Object.keys(unified).length === 0 || unified;
  }

  /** Follows a chain of references, and returns the index of its final target in `definitions`. */
  #refer(
    reference: unknown,
    from: ScopedSchema,
    { path, isDynamic }: { path: string; isDynamic: boolean },
  ): number {
    let next = reference;
    let place = from;
    for (let hops = 0; hops < MAX_HOPS; hops++) {
      if (typeof next !== "string") throw invalidValueError(`${path}/$ref`, next, "the URI of a schema");
      try {
        place = this.#documents.find(next, place, { isDynamic: isDynamic && hops === 0 });
      } catch (error) {
        throw error instanceof SchemaError ? new SchemaError(`${path}/$ref: ${error.message}`) : error;
      }
      const { schema, draft } = place;
      if (!isFields(schema) || !("$ref" in schema) || draft >= 2019 && Object.keys(schema).length > 1) {
        return this.#define(place, next);
      }
      next = schema["$ref"];
    }
    throw new SchemaError(`${path}/$ref: "${reference}" starts a chain of more than ${MAX_HOPS} references`);
  }

  /** Validates and converts the value of a keyword. `at` is the keyword's location. */
  #value(value: unknown, form: Form, at: { readonly place: ScopedSchema; readonly path: string }): unknown {
    const { place, path } = at;
    switch (form) {
      case "schema":
        return this.#subschema(value, place, path);
      case "schemas":
        if (!Array.isArray(value) || value.length === 0) {
          throw invalidValueError(path, value, "a list of schemas");
        }
        return value.map((schema, index) => this.#subschema(schema, place, `${path}/${index}`));
      case "schemasByPattern":
      case "schemasByName":
        return mapFields(value, path, (schema, name) => {
          if (form === "schemasByPattern") checkPattern(name, path);
          return this.#subschema(schema, place, `${path}/${name}`);
        });
      case "namesByName":
        return mapFields(value, path, (names, name) => plainValue(names, "names", `${path}/${name}`));
      default:
        return plainValue(value, form, path);
    }
  }
}

/** Validates and returns a keyword value that contains no subschemas. */
function plainValue(value: unknown, form: Form, path: string): unknown {
  const [isRight, wanted] = PLAIN_FORMS[form]!;
  if (!isRight(value)) throw invalidValueError(path, value, wanted);
  if (form === "pattern") checkPattern(value as string, path);
  return value;
}

const isText = (value: unknown) => typeof value === "string";

const PLAIN_FORMS: { readonly [form in Form]?: readonly [(value: unknown) => boolean, string] } = {
  count: [(value) => Number.isInteger(value) && value as number >= 0, "a non-negative integer"],
  number: [(value) => typeof value === "number", "a number"],
  flag: [(value) => typeof value === "boolean", "true or false"],
  text: [isText, "a string"],
  pattern: [isText, "a regular expression"],
  names: [(value) => Array.isArray(value) && value.every(isText), "a list of names"],
  list: [Array.isArray, "a list of values"],
  anything: [() => true, "any value"],
};

function invalidValueError(path: string, value: unknown, wanted: string): SchemaError {
  return new SchemaError(`${path} is ${quoted(value)}, but must be ${wanted}`);
}

function checkPattern(pattern: string, path: string): void {
  if (finderOf(pattern) === null) throw invalidValueError(path, pattern, "a regular expression");
}

function mapFields(value: unknown, path: string, map: (value: unknown, name: string) => unknown): Fields {
  if (!isFields(value)) throw invalidValueError(path, value, "an object");
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, map(field, name)]));
}

/** Returns the types that the `type` keyword allows, or null if the keyword is absent. */
function typesOf(schema: Fields, path: string): readonly string[] | null {
  const { type } = schema;
  if (type === undefined) return null;
  const types: readonly unknown[] = Array.isArray(type) ? type : [type];
  if (types.length === 0 || !types.every((one) => typeof one === "string" && Object.hasOwn(TYPES, one))) {
    throw invalidValueError(`${path}/type`, type, `one or more of ${Object.keys(TYPES).join(", ")}`);
  }
  return types as readonly string[];
}

/**
 * Whether a keyword applies to this draft and to the schema's types. For example, `minLength` does not apply to a
 * number. Such a keyword is not even validated, because schemas often give it an invalid value.
 */
function applies(
  keyword: Keyword,
  draft: Draft,
  groups: readonly (Group | null | undefined)[] | undefined,
): boolean {
  return draft <= (keyword.until ?? draft) &&
    (keyword.group === undefined || groups === undefined || groups.includes(keyword.group));
}

/** Rewrites the keywords of an older draft to their equivalents in draft 2020-12. */
function modernized(schema: Fields, draft: Draft): Fields {
  const known = Object.entries(schema).filter(([name]) => (KEYWORDS[name]?.since ?? draft) <= draft);
  const modern: Record<string, unknown> = Object.fromEntries(known);
  if (draft < 2020 && Array.isArray(schema["items"])) {
    if (schema["items"].length > 0) modern["prefixItems"] = schema["items"];
    if ("additionalItems" in schema) modern["items"] = schema["additionalItems"];
    else delete modern["items"];
    delete modern["additionalItems"];
  }
  if (draft === 4) {
    for (const exclusive of ["exclusiveMaximum", "exclusiveMinimum"]) {
      const limit = exclusive.replace("exclusiveM", "m");
      if (typeof schema[exclusive] !== "boolean") continue;
      delete modern[exclusive];
      if (!schema[exclusive] || schema[limit] === undefined) continue;
      modern[exclusive] = schema[limit];
      delete modern[limit];
    }
  }
  if (isFields(schema["dependencies"])) {
    const dependencies = Object.entries(schema["dependencies"]);
    const [names, schemas] = [true, false].map((isList) =>
      Object.fromEntries(dependencies.filter(([, value]) => Array.isArray(value) === isList))
    );
    modern["dependentRequired"] = { ...names, ...modern["dependentRequired"] ?? {} };
    modern["dependentSchemas"] = { ...schemas, ...modern["dependentSchemas"] ?? {} };
  }
  return modern;
}

// Indexes the JSON documents that a schema consists of, and resolves the references between them.

/** A draft of JSON Schema, identified by its number or, from 2019 on, by its year. */
export type Draft = 4 | 6 | 7 | 2019 | 2020;

/** A subschema of a document, with the context that is needed to resolve its references. */
export interface ScopedSchema {
  readonly schema: unknown;
  /** The base URI for relative references in this schema. */
  readonly base: string;
  readonly draft: Draft;
  /** The dynamic scope: the URIs of the enclosing resources that have dynamic anchors, outermost first. */
  readonly scope: readonly string[];
}

/** The default base URI, for a schema without an `$id`. */
const NO_URI = "schema:///";

/** Matches the URIs of the official meta-schemas of all drafts. */
const META_SCHEMA = /^https?:\/\/json-schema\.org\/draft/;

/** Keywords whose values are data, where `$id` and similar names have no meaning. */
const DATA = new Set(["const", "default", "enum", "examples"]);

function draftOf(document: unknown): Draft {
  const uri = isFields(document) ? document["$schema"] : undefined;
  const [, draft] = /draft(?:-0|\/)(4|6|2019|2020)/.exec(String(uri)) ?? [];
  return draft === undefined ? 7 : Number(draft) as Draft;
}

function resolve(base: string, reference: string): string {
  // A reference stays unchanged if it cannot be resolved, as when the base is a URN.
  return URL.canParse(reference, base) ? new URL(reference, base).href : reference;
}

export class Documents {
  readonly root: ScopedSchema;
  /** The referenced schemas, keyed by the reference names that were given when this schema was registered. */
  readonly #named = new Map<string, ScopedSchema>();
  /** Subschemas by their URI, including the URIs of anchors. */
  readonly #identified = new Map<string, ScopedSchema>();
  readonly #places = new WeakMap<object, ScopedSchema>();
  /** The dynamic anchors of each resource. A recursive anchor has the empty name. */
  readonly #dynamic = new Map<string, Map<string, ScopedSchema>>();

  #meta: ScopedSchema | null = null;

  constructor(schema: unknown, references: ReadonlyMap<string, unknown>) {
    this.root = this.#add(schema, NO_URI);
    for (const [name, document] of references) {
      this.#named.set(name, this.#add(document, resolve(this.root.base, name)));
    }
  }

  /** Returns the `ScopedSchema` (base URI, draft and dynamic scope) of a schema nested in `parent`. */
  placeOf(schema: unknown, parent: ScopedSchema): ScopedSchema {
    const place = isFields(schema) && this.#places.get(schema) || { ...parent, schema };
    const { scope } = parent;
    const isNew = this.#dynamic.has(place.base) && !scope.includes(place.base);
    return { ...place, scope: isNew ? [...scope, place.base] : scope };
  }

  /** Resolves `reference` relative to `from`. Throws {@link SchemaError} if the target does not exist. */
  find(reference: string, from: ScopedSchema, { isDynamic }: { readonly isDynamic: boolean }): ScopedSchema {
    if (META_SCHEMA.test(reference)) {
      const isWhole = /\/schema#?$/.test(reference);
      return isWhole ? this.#meta ??= this.#add(metaSchema(), "schema:///meta") : { ...from, schema: true };
    }
    const hash = reference.indexOf("#");
    const uri = hash < 0 ? reference : reference.slice(0, hash);
    const fragment = hash < 0 ? "" : unescape(reference.slice(hash + 1));
    const document = uri === "" ? this.#identified.get(from.base) : this.#document(uri, from.base);
    if (document === undefined) {
      throw new SchemaError(`"${reference}" refers to an unknown schema; add that schema to the references`);
    }
    const found = fragment === "" || fragment.startsWith("/")
      ? this.#follow(fragment, document)
      : this.#identified.get(`${document.base}#${fragment}`);
    if (found === undefined) {
      throw new SchemaError(`"${reference}" refers to a definition that does not exist`);
    }
    const anchorIn = (base: string) => this.#dynamic.get(base)?.get(fragment);
    const outermost = isDynamic && anchorIn(found.base) !== undefined
      ? from.scope.map(anchorIn).find(Boolean)
      : undefined;
    return { ...outermost ?? found, scope: from.scope };
  }

  #document(uri: string, base: string): ScopedSchema | undefined {
    return this.#named.get(uri.replace(/^\.\//, "")) ?? this.#identified.get(resolve(base, uri));
  }

  /** Follows a JSON Pointer (RFC 6901). */
  #follow(pointer: string, document: ScopedSchema): ScopedSchema | undefined {
    let place = document;
    for (const name of pointerSteps(pointer)) {
      const { schema } = place;
      if (typeof schema !== "object" || schema === null || !Object.hasOwn(schema, name)) return undefined;
      place = this.placeOf((schema as Record<string, unknown>)[name], place);
    }
    return place;
  }

  #add(document: unknown, uri: string): ScopedSchema {
    const draft = draftOf(document);
    const place = this.#index({ schema: document, base: uri, draft, scope: [] }, true);
    for (const known of [uri, place.base]) this.#identified.set(known, place);
    return place;
  }

  /** Indexes the URIs and anchors of a schema and of all its subschemas. */
  #index(given: ScopedSchema, isRoot = false): ScopedSchema {
    const { schema, draft } = given;
    if (Array.isArray(schema)) {
      for (const item of schema) this.#index({ ...given, schema: item });
    }
    if (!isFields(schema)) return given;
    const id = schema[draft === 4 ? "id" : "$id"];
    // Drafts before 2019 ignore an id next to a `$ref`. The id of the root schema is used anyway, because many schemas
    // have both an id and a `$ref` at the root.
    const isIgnored = draft < 2019 && "$ref" in schema && !isRoot;
    const hasUri = typeof id === "string" && !id.startsWith("#") && !isIgnored;
    const place = hasUri ? { ...given, base: resolve(given.base, id).replace(/#.*/, "") } : given;
    this.#places.set(schema, place);
    if (hasUri) this.#identified.set(place.base, place);
    const anchors = [schema["$anchor"], schema["$dynamicAnchor"], hasUri ? undefined : id];
    for (const anchor of anchors) {
      if (typeof anchor === "string") this.#identified.set(`${place.base}#${anchor.replace("#", "")}`, place);
    }
    const dynamic = schema["$recursiveAnchor"] === true ? "" : schema["$dynamicAnchor"];
    if (typeof dynamic === "string") {
      this.#dynamic.set(place.base, (this.#dynamic.get(place.base) ?? new Map()).set(dynamic, place));
    }
    for (const [name, value] of Object.entries(schema)) {
      if (!DATA.has(name)) this.#index({ ...place, schema: value });
    }
    return place;
  }
}
