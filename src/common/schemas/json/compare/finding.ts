/** The incompatibilities between two JSON Schemas, and helpers that report them under Confluent's rule names. */

import type { Fields, Subschema } from "../unify.ts";

export interface Finding {
  /** The name of the violated rule, as Confluent's registry reports it. */
  readonly rule: string;
  /** The location of the incompatibility within the compared schemas, as a path with `/` separators. */
  readonly path: string;
}

export type Findings = readonly Finding[];

export const NOTHING: Findings = [];

/** Returns the reasons why `reader` cannot read data of `writer`. The list is empty if they are compatible. */
export type Compare = (writer: Subschema, reader: Subschema) => Findings;

export function finding(rule: string, path = ""): Findings {
  return [{ rule, path }];
}

/** Prefixes the path of each finding with `path`, so that the findings are relative to the parent schema. */
export function below(path: string, findings: Findings): Findings {
  return findings.map((found) => ({ ...found, path: found.path === "" ? path : `${path}/${found.path}` }));
}

/**
 * Reports limits that the reader schema adds or tightens. For example, `maxLength` gives MAX_LENGTH_ADDED or
 * MAX_LENGTH_DECREASED, and `minLength` gives MIN_LENGTH_ADDED or MIN_LENGTH_INCREASED.
 */
export function compareLimits(writer: Fields, reader: Fields, keywords: readonly string[]): Findings {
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
export function compareRest<Keyword extends string>(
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
