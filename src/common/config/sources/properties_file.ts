/** Reads and writes the Java .properties format, which Kafka's config files use. */

import { UsageError } from "../../core/errors.ts";

const escapes: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

function unescape(text: string): string {
  return text.replace(/\\(u([0-9a-fA-F]{4})|.)/g, (_, whole: string, hex: string | undefined) => {
    if (hex !== undefined) return String.fromCharCode(parseInt(hex, 16));
    return escapes[whole] ?? whole;
  });
}

/** Whether a line continues on the next line: it ends with an odd number of backslashes. */
function continues(line: string): boolean {
  const tail = /\\+$/.exec(line);
  return tail !== null && tail[0].length % 2 === 1;
}

function* logicalLines(text: string): Generator<string> {
  let line = "";
  for (const physical of text.split(/\r\n|\r|\n/)) {
    const part = physical.replace(/^[ \t\f]+/, "");
    if (line === "" && (part === "" || part.startsWith("#") || part.startsWith("!"))) continue;
    if (continues(part)) {
      line += part.slice(0, -1);
      continue;
    }
    yield line + part;
    line = "";
  }
  if (line !== "") yield line;
}

/** Formats settings as a .properties text that {@link parseProperties} reads back unchanged. */
export function formatProperties(settings: Iterable<readonly [string, string]>): string {
  const escaped = (text: string) =>
    text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n").replaceAll("\r", "\\r");
  const lines = [...settings].map(([name, value]) => {
    const left = escaped(name).replace(/[=: \t\f]|^[#!]/g, "\\$&");
    return `${left}=${escaped(value).replace(/^[ \t\f]/, "\\$&")}\n`;
  });
  return lines.join("");
}

/**
 * Parses a .properties file. If a name occurs twice, its last value wins, as in Java. Throws {@link UsageError} for
 * unfinished PEM text, because its remaining lines would become names, which messages quote.
 */
export function parseProperties(text: string): Map<string, string> {
  const found = new Map<string, string>();
  for (const line of logicalLines(text)) {
    const match = /^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s.exec(line);
    if (match === null) continue;
    const name = unescape(match[1] ?? "");
    if (line.lastIndexOf("-----BEGIN ") > line.lastIndexOf("-----END ")) {
      throw new UsageError(
        `${name}: the PEM text is incomplete; end each of its lines but the last with a backslash`,
      );
    }
    found.set(name, unescape(match[2] ?? ""));
  }
  return found;
}

/**
 * Removes the quotes around config values, as in `name="value"`. Java would keep the quotes as part of the value.
 *
 * The quotes may be intended in some values, such as passwords. If `mayHaveQuotes` returns true for a value, the value
 * keeps its quotes and a warning is returned.
 */
export function withoutQuotes(
  entries: ReadonlyMap<string, string>,
  mayHaveQuotes: (name: string, value: string) => boolean,
): { readonly entries: Map<string, string>; readonly warnings: string[] } {
  const result = { entries: new Map(entries), warnings: [] as string[] };
  for (const [name, value] of entries) {
    const [, quote, inner] = /^(["'])(.*)\1\s*$/s.exec(value) ?? [];
    // Always removes the outer quotes of a JAAS value, even if it has inner quotes, because a valid JAAS value never
    // begins with a quote.
    const isJaas = name.endsWith("sasl.jaas.config");
    if (inner === undefined || (inner.includes(quote!) && !isJaas)) continue;
    if (isJaas || !mayHaveQuotes(name, value.trim())) result.entries.set(name, inner);
    else {
      result.warnings.push(
        `${name}: the quotes are part of the value, as in Java; remove them if that is not intended`,
      );
    }
  }
  return result;
}
