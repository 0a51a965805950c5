/** Reads and writes the Java .properties format, which Kafka's config files use. */

import { getProperties } from "properties-file";
import { UsageError } from "../../core/errors.ts";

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
  let found: Map<string, string>;
  try {
    found = new Map(Object.entries(getProperties(text)));
  } catch {
    // The library's message quotes the value, which may be a password.
    throw new UsageError(
      "\\u must be followed by four hexadecimal digits; write each backslash of a value as \\\\",
    );
  }
  for (const [name, value] of found) {
    const line = `${name} ${value}`;
    if (line.lastIndexOf("-----BEGIN ") > line.lastIndexOf("-----END ")) {
      throw new UsageError(
        `${name}: the PEM text is incomplete; end each of its lines but the last with a backslash`,
      );
    }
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
