/** `ssl.principal.mapping.rules` as in Kafka: maps the subject of a certificate to a principal's name (KIP-371). */

import { messageOf, UsageError } from "../../core/errors.ts";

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

// Translates a regular expression from Java's syntax. JavaScript accepts much of that syntax with another meaning, which
// would give a certificate the wrong principal, so what cannot be translated is refused.

/** The content of Java's character classes that JavaScript lacks or defines otherwise. All are ASCII, except `h`. */
const CLASSES: Readonly<Record<string, string>> = {
  Lower: "a-z",
  Upper: "A-Z",
  Alpha: "a-zA-Z",
  Digit: "0-9",
  Alnum: "a-zA-Z0-9",
  XDigit: "0-9a-fA-F",
  Punct: "\\x21-\\x2f\\x3a-\\x40\\x5b-\\x60\\x7b-\\x7e",
  Graph: "\\x21-\\x7e",
  Print: "\\x20-\\x7e",
  Blank: " \\t",
  Cntrl: "\\x00-\\x1f\\x7f",
  Space: " \\t-\\r",
  ASCII: "\\x00-\\x7f",
  s: " \\t-\\r",
  h: " \\t\\xa0\\u1680\\u180e\\u2000-\\u200a\\u202f\\u205f\\u3000",
};
const ANCHORS: Readonly<Record<string, string>> = { A: "^", z: "$", Z: "$" };
/** The escapes that mean the same in both languages. */
const SAME_ESCAPE = /^\\([dDwWbBtnrf1-9]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|k<\w+>)$/;
const UNICODE_CATEGORY = /^[LMNPSZC][a-z]?$/;
const TOKEN =
  /\\Q[^]*?(?:\\E|$)|\\[pP](?:\{[^}]*\}|\w)|\\x\w\w|\\u\w{4}|\\k<\w+>|\\[^]|\[\^?\]?|\{\d+(?:,\d*)?\}|&&|[^]/gu;

/** Returns the source and flags of an equivalent `RegExp`. Throws an `Error` that quotes an unsupported construct. */
function fromJavaPattern(pattern: string): { readonly source: string; readonly flags: string } {
  // JavaScript takes flags separately. A subject has no line breaks, so `s` and `m` change nothing.
  const [, start = "", inline = "", rest = ""] = /^(\^?)(?:\(\?([ism]+)\))?([^]*)$/.exec(pattern)!;
  let needsUnicode = false;
  let isInClass = false;
  const translate = (token: string): string | null => {
    if (token.startsWith("\\Q")) return literal(token.slice(2).replace(/\\E$/, ""));
    if (token.startsWith("[")) {
      if (isInClass) return null;
      isInClass = true;
      return token.replace("]", "\\]");
    }
    if (token === "]" && isInClass) {
      isInClass = false;
      return token;
    }
    if (token === "&&" && isInClass) return null;
    if (token === "]" || token === "}") return literal(token);
    if (!token.startsWith("\\") || SAME_ESCAPE.test(token)) return token;
    if (/^\\[^a-zA-Z0-9]/.test(token)) return literal(token.slice(1));
    const [, letter = "", property] = /^\\(.)(?:\{?(\w+)\}?)?$/.exec(token) ?? [];
    if (property !== undefined && UNICODE_CATEGORY.test(property)) {
      needsUnicode = true;
      return `\\${letter}{${property}}`;
    }
    const name = property ?? letter.toLowerCase();
    if (!Object.hasOwn(CLASSES, name)) return isInClass ? null : ANCHORS[letter] ?? null;
    const isNegated = letter !== letter.toLowerCase();
    if (isInClass) return isNegated ? null : CLASSES[name]!;
    return `[${isNegated ? "^" : ""}${CLASSES[name]}]`;
  };
  const source = rest.replace(TOKEN, (token) => {
    const translated = translate(token);
    if (translated === null) {
      throw new Error(`Java's "${token}" is not supported here; list the characters instead`);
    }
    return translated;
  });
  return { source: start + source, flags: (inline.includes("i") ? "i" : "") + (needsUnicode ? "u" : "") };
}

function literal(text: string): string {
  return text.replace(/[^\w]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
