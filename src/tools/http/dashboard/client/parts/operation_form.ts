/** Derives the form of an admin operation from the OpenAPI document, and the request from what the user has entered. */

import { parseLimit } from "../../../../admin/access/quota_rows.ts";
import { parseRate } from "../../../../../common/config/units.ts";
import { messageOf } from "../../../../../common/core/errors.ts";
import { type ChangeRequest, path } from "../api.ts";

/** The part of JSON Schema that decides how a value is entered. */
export interface InputSchema {
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly description?: string | undefined;
  readonly default?: unknown;
  readonly examples?: readonly unknown[];
  readonly enum?: readonly string[];
  readonly anyOf?: readonly InputSchema[];
  readonly items?: InputSchema;
  readonly properties?: Readonly<Record<string, InputSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: InputSchema | false;
}

interface Parameter {
  readonly name: string;
  readonly required: boolean;
  readonly description?: string;
  readonly schema: InputSchema;
}

interface Route {
  readonly operationId: string;
  readonly summary: string;
  readonly description?: string;
  readonly parameters: readonly Parameter[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: InputSchema }>> };
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Route>>>>;
}

export interface Form {
  readonly method: ChangeRequest["method"];
  readonly pattern: string;
  readonly summary: string;
  readonly description: string | undefined;
  readonly fields: Readonly<Record<string, InputSchema>>;
  readonly required: readonly string[];
}

/** The entries of a form by field: text, a tick, or the rows of a list of objects. */
export type Draft = { readonly [field: string]: string | boolean | readonly Draft[] };

/** Every dialog previews its change, so it has no use for these inputs. */
const PREVIEW_FIELDS = ["plan", "ifPlan", "dryRun", "validateOnly"];

export function formOf({ paths }: OpenApi, operation: string): Form {
  const routes = Object.entries(paths).flatMap(([pattern, methods]) =>
    Object.entries(methods).map(([method, route]) => ({ ...route, pattern, method }))
  );
  const { parameters, requestBody, method, pattern, summary, description } = routes
    .find(({ operationId }) => operationId === operation)!;
  const body = requestBody?.content["application/json"]?.schema;
  const fields = [
    ...parameters.map(({ name, description, schema }) => [name, { ...schema, description }] as const),
    ...Object.entries(body?.properties ?? {}),
  ];
  return {
    method: method.toUpperCase() as Form["method"],
    pattern,
    summary,
    description,
    fields: Object.fromEntries(fields.filter(([name]) => !PREVIEW_FIELDS.includes(name))),
    required: [...parameters.flatMap(({ name, required }) => required ? name : []), ...body?.required ?? []],
  };
}

/** `replicationFactor` is labelled "Replication factor". */
export function labelOf(name: string): string {
  return name === "ip"
    ? "IP address"
    : name[0]!.toUpperCase() + name.slice(1).replace(/[A-Z]/g, " $&").toLowerCase();
}

/** Rewrites the advice to pass a command-line flag, if the form has a field for that flag. */
export function inFormTerms(text: string, fields: readonly string[]): string {
  const advice = /(pass|with) --([a-z-]+)(?: to the command, or \w+=true to the operation)?/g;
  return text.replaceAll(advice, (all, verb: string, flag: string) => {
    const field = flag.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    return fields.includes(field) ? `${verb === "pass" ? "select" : verb} "${labelOf(field)}"` : all;
  });
}

export const hasType = (schema: InputSchema | undefined, type: string) => [schema?.type].flat()[0] === type;

/** Whether commas separate the items of a list, because no item can contain one. */
export const takesCommas = (items: InputSchema) =>
  hasType(items, "integer") || items.enum !== undefined || items.format === "keyword";

export const isEntered = (entry: Draft[string] | undefined) =>
  entry === true || Boolean(entry && entry.length > 0);

const linesOf = (text: string) => text.split("\n").filter((line) => line.trim() !== "");

const meansNull = (schema: InputSchema, text: string) =>
  text.trim() === "null" && (schema.anyOf ?? [schema]).some(({ type }) => type?.includes("null"));

/** Converts an entry to the value of its field. Throws a message for the user. */
function valueOf(schema: InputSchema, entry: Draft[string]): unknown {
  const { items, additionalProperties: element } = schema;
  if (typeof entry === "boolean") return entry;
  if (typeof entry !== "string") {
    return entry.map((row) =>
      Object.fromEntries(
        Object.entries(row).filter(([, one]) => isEntered(one))
          .map(([name, one]) => [name, valueOf(items!.properties![name]!, one)]),
      )
    );
  }
  if (meansNull(schema, entry)) return null;
  if (items !== undefined) {
    const parts = linesOf(takesCommas(items) ? entry.replaceAll(",", "\n") : entry);
    return parts.map((part) => valueOf(items, part));
  }
  if (element) return Object.fromEntries(linesOf(entry).map((line) => pairOf(line, element)));
  if (schema.format === "byte-rate") return parseRate(entry.trim());
  if (hasType(schema, "integer")) {
    if (!/^[+-]?\d{1,15}$/.test(entry.trim())) throw new Error(`"${entry}" is not a whole number`);
    return Number(entry);
  }
  return schema.format === "password" ? entry : entry.trim();
}

/** Parses a line of a map. The only map of numbers is that of quotas. */
function pairOf(line: string, element: InputSchema): [string, unknown] {
  const [, name, text] = /^\s*([^=\s]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
  if (name === undefined) throw new Error(`"${line}" is not of the form name=value`);
  if (meansNull(element, text!)) return [name, null];
  return [name, hasType(element, "number") ? parseLimit(name, text!) : text];
}

/**
 * Builds the request from the values that the page gives and the entries of the user. `change` is null while a required
 * field is empty, or while `faults` has a message for a field.
 */
export function requestOf(
  { method, pattern, fields, required }: Form,
  given: Readonly<Record<string, unknown>>,
  draft: Draft,
): { readonly change: ChangeRequest | null; readonly faults: Readonly<Record<string, string>> } {
  const values = new Map(Object.entries(given).filter(([, value]) => value !== undefined));
  const faults: Record<string, string> = {};
  for (const [name, entry] of Object.entries(draft).filter(([, entry]) => isEntered(entry))) {
    try {
      values.set(name, valueOf(fields[name]!, entry));
    } catch (error) {
      faults[name] = messageOf(error);
    }
  }
  if (Object.keys(faults).length > 0 || !required.every((name) => values.has(name))) {
    return { change: null, faults };
  }
  const address = pattern.replaceAll(/\/\{(\w+)\}/g, (_, name: string) => path(values.get(name) as string));
  const others = [...values].filter(([name]) => !pattern.includes(`{${name}}`));
  if (method !== "DELETE") return { change: { method, address, body: Object.fromEntries(others) }, faults };
  const query = new URLSearchParams(
    others.flatMap(([name, all]) => [all].flat().map((one) => [name, `${one}`])),
  );
  return { change: { method, address: others.length === 0 ? address : `${address}?${query}` }, faults };
}
