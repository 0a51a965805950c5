/** Indexes the JSON documents that a schema consists of, and resolves the references between them. */

import { unescape } from "node:querystring";
import { isFields } from "../../core/text/exact_json.ts";
import { SchemaError } from "../schema.ts";
import { metaSchema } from "./keywords.ts";
import { pointerSteps } from "./text.ts";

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
