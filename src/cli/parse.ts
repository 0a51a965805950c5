/** Parses the words after a command's name into its options. */

import { formatMessage } from "@optique/core/message";
import { parseSync } from "@optique/core/parser";
import { UsageError } from "../common/core/errors.ts";
import type { Command } from "./command.ts";
import { OTHER_SHORT_OPTIONS, splitOption, translated } from "./other_tools.ts";
import { type Syntax, syntaxOf } from "./shared/parser_docs.ts";

/** Whether help is requested; words after `--` do not count. */
export function wantsHelp(words: readonly string[]): boolean {
  const end = words.indexOf("--");
  const options = end < 0 ? words : words.slice(0, end);
  return options.includes("--help") || options.includes("-h");
}

/**
 * Parses the options of a command. If that fails, tries again with the options of other Kafka tools translated. Throws
 * {@link UsageError} with the first attempt's error if both fail.
 */
export function parseOptions(command: Pick<Command, "parser">, typed: readonly string[]): unknown {
  const syntax = syntaxOf(command);
  const words = withSeparateValues(typed, syntax);
  const parse = (given: readonly string[]) => {
    mustHaveValues(given, syntax);
    return parseSync(command.parser as never, given);
  };
  const result = parse(words);
  if (result.success) return result.value;
  const others = translated(words, syntax);
  const again = others === null ? null : parse(others);
  if (again?.success) return again.value;
  const text = formatMessage(result.error, { quotes: true, colors: false }).replace(/\n+/g, " ");
  throw new UsageError(text.replace(/("--[\w-]*(?:password|secret)=).*"/, '$1[hidden]"'));
}

/** Splits a short option from its attached value, as in `-n1`, `-k:` and `-en1`. */
function withSeparateValues(words: readonly string[], { options }: Syntax): string[] {
  const takesValue = (name: string) =>
    options.has(name) ? options.get(name) !== undefined : OTHER_SHORT_OPTIONS.has(name);
  const split = (word: string): string[] => {
    if (!/^-[a-z]./is.test(word)) return [word];
    // A long option that lacks a dash is a mistake. The library would read -group as -g with the value "roup".
    const [long] = splitOption(`-${word}`);
    if (options.has(long)) throw new UsageError(`unknown option ${long.slice(1)}; did you mean ${long}?`);
    let at = 1;
    while (options.has(`-${word[at]}`) && !takesValue(`-${word[at]}`)) at++;
    if (!takesValue(`-${word[at]}`)) return [word];
    const value = word.slice(at + 1);
    return [...Array.from(word.slice(1, at + 1), (letter) => `-${letter}`), ...value === "" ? [] : [value]];
  };
  const found: string[] = [];
  const rest = [...words];
  while (rest.length > 0 && rest[0] !== "--") {
    const parts = split(rest.shift()!);
    const lacksValue = parts.findIndex(takesValue) === parts.length - 1;
    found.push(...parts, ...lacksValue ? rest.splice(0, 1) : []);
  }
  return [...found, ...rest];
}

/** The placeholders of values that may be any text. */
const FREE_TEXT: ReadonlySet<string> = new Set(["TEXT", "TEMPLATE"]);

/** An empty value means a client without an id, no file of client configs, or no patterns for a mirror. */
const MAY_BE_EMPTY: ReadonlySet<string> = new Set([
  "--client-id",
  "-c",
  "--config",
  "--command-config",
  "--groups",
  "--follow-trims",
]);

/**
 * Rejects an option whose value is missing, as after an unset shell variable. Without quotes, the option would take the
 * next one as its value, such as --dry-run. With quotes, the value is empty, and could select a default; that is
 * rejected only in commands that make changes, which are those with --dry-run. Free text is not checked.
 */
function mustHaveValues(words: readonly string[], { options }: Syntax): void {
  for (let at = 0; at < words.length && words[at] !== "--"; at++) {
    const [name, attached] = splitOption(words[at]!);
    const metavar = options.get(name);
    if (metavar === undefined) continue;
    const value = attached ?? words[++at];
    if (value === undefined || FREE_TEXT.has(metavar)) continue;
    if (attached === undefined && (value === "--" || options.has(splitOption(value)[0]))) {
      throw new UsageError(`missing value of ${name}; expected ${metavar}, but got ${value}`);
    }
    if (value === "" && options.has("--dry-run") && !MAY_BE_EMPTY.has(name)) {
      throw new UsageError(`empty value of ${name}; expected ${metavar}`);
    }
  }
}
