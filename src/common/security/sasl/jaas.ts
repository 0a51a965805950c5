/**
 * Parses `sasl.jaas.config`: `org.apache.kafka.common.security.plain.PlainLoginModule required username="alice"
 * password="...";`. Errors never quote the text, because it contains passwords.
 */

import { moduleName } from "../../config/sources/jaas_file.ts";
import { UsageError } from "../../core/errors.ts";

/** One login module with its options. */
export interface JaasEntry {
  /** The class name. Kafka's own modules have no package, as in "PlainLoginModule". */
  readonly module: string;
  readonly options: ReadonlyMap<string, string>;
  /**
   * Returns the password for the next authentication, if it may be renewed. A password command runs again only if its
   * last result is passed as `doubted`.
   */
  readonly currentPassword?: (doubted?: string) => Promise<string>;
}

const FLAGS = ["required", "requisite", "sufficient", "optional"];
/** Matches the next token after any whitespace and comments: a quoted string, a word, `=` or `;`. */
const TOKEN =
  /(?:\s|\/\/[^\n]*|\/\*[\s\S]*?\*\/)*(?:"((?:[^"\\]|\\[\s\S])*)"|'((?:[^'\\]|\\[\s\S])*)'|([^\s=;"']+)|([=;]))/y;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", f: "\f" };

type Token = { readonly text: string; readonly isPunctuation: boolean };

/**
 * Parses a JAAS text with exactly one entry. Throws {@link UsageError} if it is invalid; `config` is the config name
 * for the error message.
 */
export function parseJaas(text: string, config: string): JaasEntry {
  const fail = (wanted: string): never => {
    throw new UsageError(
      `${config}: invalid JAAS entry: ${wanted}; expected MODULE required NAME="VALUE" ...;, such as ` +
        'org.apache.kafka.common.security.plain.PlainLoginModule required username="..." password="...";',
    );
  };
  const tokens = tokensOf(text);
  if (tokens === null) return fail("a quote is not closed");
  const [module, flag, ...rest] = tokens;
  if (module === undefined || module.isPunctuation) return fail("the login module is missing");
  if (flag === undefined || !FLAGS.includes(flag.text.toLowerCase())) {
    return fail(`the login module is not followed by one of ${FLAGS.join(", ")}`);
  }
  const options = new Map<string, string>();
  let at = 0;
  for (; rest[at] !== undefined && !isPunctuation(rest[at], ";"); at += 3) {
    const [name, equals, value] = rest.slice(at, at + 3);
    if (name!.isPunctuation || !isPunctuation(equals, "=") || value === undefined || value.isPunctuation) {
      return fail(`option ${options.size + 1} has no name or no value`);
    }
    options.set(name!.text, value.text);
  }
  if (rest[at] === undefined) return fail("the final semicolon is missing");
  if (rest.length > at + 1) return fail("unexpected text after the first semicolon");
  return { module: moduleName(module.text), options };
}

function isPunctuation(token: Token | undefined, sign: string): boolean {
  return token !== undefined && token.isPunctuation && token.text === sign;
}

/** Splits a JAAS text into tokens. Returns null if a quote is not closed. */
function tokensOf(text: string): Token[] | null {
  const tokens: Token[] = [];
  TOKEN.lastIndex = 0;
  let end = 0;
  for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) {
    const [, double, single, word, sign] = match;
    const quoted = double ?? single;
    if (quoted !== undefined) tokens.push({ text: unescaped(quoted), isPunctuation: false });
    else tokens.push({ text: word ?? sign!, isPunctuation: sign !== undefined });
    end = TOKEN.lastIndex;
  }
  return /["']/.test(text.slice(end).replace(/\/\/[^\n]*|\/\*[\s\S]*?\*\//g, "")) ? null : tokens;
}

/** Replaces the Java escape sequences in a quoted string. */
function unescaped(quoted: string): string {
  return quoted.replace(
    /\\(?:([0-3]?[0-7]{1,2})|([\s\S]))/g,
    (_, octal: string | undefined, sign: string) =>
      octal === undefined ? ESCAPES[sign] ?? sign : String.fromCharCode(parseInt(octal, 8)),
  );
}
