/** `ssl.principal.mapping.rules` as in Kafka: maps the subject of a certificate to a principal's name (KIP-371). */

import { messageOf, UsageError } from "../../core/errors.ts";
import { fromJavaPattern } from "./java_pattern.ts";

/** A mapping rule. Returns the principal name for a certificate subject, or null if the rule does not match. */
type Rule = (subject: string) => string | null;

const SETTING = "ssl.principal.mapping.rules";
const EXPECTED =
  "expected DEFAULT or RULE:PATTERN/REPLACEMENT/ with an optional L or U after it, separated by commas";
const rulePattern = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,\s*|$)/y;

export class NameRules {
  readonly #rules: readonly Rule[];

  /** Parses a list of mapping rules. Throws {@link UsageError} if `text` is invalid. */
  constructor(text: string) {
    const rules: Rule[] = [];
    for (rulePattern.lastIndex = 0; rulePattern.lastIndex < text.trim().length;) {
      const at = rulePattern.lastIndex;
      const match = rulePattern.exec(text.trim());
      if (match === null) {
        throw new UsageError(`${SETTING}: invalid rule "${text.trim().slice(at)}"; ${EXPECTED}`);
      }
      const [, isDefault, pattern = "", replacement = "", caseFlag] = match;
      rules.push(isDefault === undefined ? ruleOf(pattern, replacement, caseFlag) : (subject) => subject);
    }
    this.#rules = rules;
  }

  /** Returns the name from the first matching rule. Returns null if no rule matches; the client is then rejected. */
  nameOf(subject: string): string | null {
    for (const rule of this.#rules) {
      const name = rule(subject);
      if (name !== null) return name;
    }
    return null;
  }
}

function ruleOf(pattern: string, replacement: string, caseFlag: string | undefined): Rule {
  let whole: RegExp;
  let every: RegExp;
  try {
    const { source, flags } = fromJavaPattern(pattern);
    whole = new RegExp(`^(?:${source})$`, flags);
    every = new RegExp(source, `g${flags}`);
    const missing = [...replacement.matchAll(/(?<!\\)\$\{(\w+)\}/g)].find(([, name]) =>
      !source.includes(`(?<${name}>`)
    );
    if (missing !== undefined) throw new Error(`it has no group for ${missing[0]}`);
  } catch (error) {
    throw new UsageError(`${SETTING}: invalid pattern "${pattern}": ${messageOf(error)}`);
  }
  return (subject) => {
    if (!whole.test(subject)) return null;
    const name = subject.replace(every, (...found) => expandReplacement(replacement, found));
    if (caseFlag === "L") return name.toLowerCase();
    return caseFlag === "U" ? name.toUpperCase() : name;
  };
}

/**
 * Expands the replacement text of a regular expression, in Java's syntax:
 * - `$1` inserts group 1.
 * - `$12` inserts group 12. If there is no such group, it inserts group 1 followed by "2".
 * - `${name}` inserts the group of that name.
 * - `\\` escapes the next character.
 */
function expandReplacement(replacement: string, found: readonly unknown[]): string {
  const groups = found.slice(0, found.findIndex((one) => typeof one === "number")) as (string | undefined)[];
  return replacement.replace(
    /\\(.)|\$(\d+)|\$\{(\w+)\}/gs,
    (text, literal?: string, digits?: string, name?: string) => {
      if (literal !== undefined) return literal;
      if (name !== undefined) return (found.at(-1) as Record<string, string | undefined>)[name] ?? "";
      for (let length = digits!.length; length > 0; length--) {
        const number = Number(digits!.slice(0, length));
        if (number < groups.length) return (groups[number] ?? "") + digits!.slice(length);
      }
      return text;
    },
  );
}
