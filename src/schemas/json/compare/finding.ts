/** The findings of a comparison, by the rules that Confluent documents for its registry. */

import type { Fields, Subschema } from "../unify.ts";

export interface Finding {
  /** The rule, by the name that clients know. */
  readonly rule: string;
  /** The location relative to the two compared schemas: steps separated by `/`. */
  readonly path: string;
}

export type Findings = readonly Finding[];

export const NOTHING: Findings = [];

/** The incompatibilities that keep a reader from reading data of `writer`; empty when there are none. */
export type Compare = (writer: Subschema, reader: Subschema) => Findings;

export function finding(rule: string, path = ""): Findings {
  return [{ rule, path }];
}

/** The same findings, relative to a parent schema that has the compared schemas at `path`. */
export function below(path: string, findings: Findings): Findings {
  return findings.map((found) => ({ ...found, path: found.path === "" ? path : `${path}/${found.path}` }));
}

/**
 * Compares limits. For example, `maxLength` has the rules MAX_LENGTH_ADDED and MAX_LENGTH_DECREASED. For keywords with
 * `min` in their name, the rule ends in INCREASED instead.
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

/** `maxLength` is MAX_LENGTH in the names of rules. */
function ruleName(keyword: string): string {
  return keyword.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
}
