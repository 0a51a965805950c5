/**
 * Removes the properties that the reader's JSON Schema does not declare, when data of another schema is converted to
 * it. A missing `additionalProperties` counts as false here. Only simple keywords and local references are interpreted.
 * Where a schema has others that could declare properties, such as `allOf`, nothing is removed at that level or below.
 */

import { isFields } from "../../core/text/exact_json.ts";
import { KEYWORDS } from "./keywords.ts";
import { pointerSteps } from "./text.ts";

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
interface Part {
  readonly schema: unknown;
  /** The document that its references point into; null below a nested `$id`, which gives them another meaning. */
  readonly root: unknown;
}

/** Returns `schema` as a part of `root`. */
function partOf(root: unknown, schema: unknown): Part {
  const id = schema !== root && isFields(schema) ? schema["$id"] ?? schema["id"] : null;
  return { schema, root: typeof id === "string" && !id.startsWith("#") ? null : root };
}

/**
 * Returns the schemas along the `$ref` chain from `first`. `isWhole` is false if the chain cannot be resolved fully.
 */
function chainOf(first: Part) {
  const chain: { readonly schema: Readonly<Record<string, unknown>>; readonly root: unknown }[] = [];
  for (let part = first; chain.length < MAX_HOPS;) {
    const { schema, root } = part;
    if (!isFields(schema)) return { chain, isWhole: schema !== undefined };
    chain.push({ schema, root });
    const reference = schema["$ref"];
    if (typeof reference !== "string") return { chain, isWhole: true };
    if (root === null || !/^#(\/|$)/.test(reference)) break;
    part = pointerSteps(reference, decodeURIComponent).reduce<Part>(
      (at, step) => partOf(at.root, (at.schema as Record<string, unknown> | undefined)?.[step]),
      { schema: root, root },
    );
  }
  return { chain, isWhole: false };
}

/** `mayDrop` is false if a schema further out may declare more fields of `value`. */
function shaped(value: unknown, part: Part, mayDrop: boolean): unknown {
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
