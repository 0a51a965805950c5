/**
 * The building blocks of options and arguments: re-exports from the command-line library, and Sluice's own value
 * parsers.
 */

import { type Message, message, text as textTerm } from "@optique/core/message";
import { multiple as oneAtATime, withDefault } from "@optique/core/modifiers";
import type { NonEmptyString } from "@optique/core/nonempty";
import type { Parser } from "@optique/core/parser";
import { argument, flag, option as plainOption } from "@optique/core/primitives";
import type { OptionName } from "@optique/core/usage";
import type { ValueParser } from "@optique/core/valueparser";
import { parseDuration } from "../../../common/config/units.ts";
import { assert } from "../../../common/core/assert.ts";
import { messageOf, UsageError } from "../../../common/core/errors.ts";
import { parseAddress } from "../../../common/platform/network/address.ts";

export { type Message, message } from "@optique/core/message";
export { optional, withDefault } from "@optique/core/modifiers";
export { argument };
export { choice, integer, string } from "@optique/core/valueparser";

/**
 * The parser offers each word to all options. Without a fixed message, every option that declines it would search for
 * similar names, which takes milliseconds. The user sees only the message of the whole command.
 */
const errors = { noMatch: message`another option` };

/** The library's `option`. Its last argument must be the settings, which hold the description. */
export const option = ((...args: unknown[]) => {
  const settings = args.at(-1) as object;
  assert("description" in settings, "every option has a description");
  return Reflect.apply(plainOption, undefined, args.with(-1, { ...settings, errors }));
}) as typeof plainOption;

/**
 * Wraps the function `parse` as a value parser for an option or argument. `parse` must throw {@link UsageError} for
 * invalid text.
 */
export function valueOf<T>(metavar: NonEmptyString, parse: (text: string) => T): ValueParser<"sync", T> {
  return {
    mode: "sync",
    metavar,
    // The command-line library requires this field, but reads it only for interactive prompts.
    placeholder: undefined as T,
    format: String,
    parse(input) {
      try {
        return { success: true, value: parse(input) };
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        return { success: false, error: message`${textTerm(messageOf(error))}` };
      }
    },
  };
}

/** Parses `KEY=VALUE`. The value may be empty and may contain further equals signs. */
export function parsePair(text: string): readonly [string, string] {
  const at = text.indexOf("=");
  if (at < 1) throw new UsageError(`invalid setting "${text}"; expected KEY=VALUE`);
  return [text.slice(0, at), text.slice(at + 1)];
}

/** Parses a duration into milliseconds: `500ms`, `3s`, `1m`, or a plain number of milliseconds. */
export function parseMs(text: string): number {
  const ms = /^\d{1,12}$/.test(text) ? Number(text) : parseDuration(text);
  if (ms === null) {
    throw new UsageError(`invalid duration "${text}"; expected a duration such as 500ms, 3s or 1m`);
  }
  return ms;
}

export const duration = valueOf("DURATION", parseMs);
/** A unit is required where the user may mean seconds rather than milliseconds by a bare number. */
export const durationWithUnit = valueOf("DURATION", (text) => {
  const ms = parseDuration(text);
  if (ms !== null) return ms;
  throw new UsageError(`invalid duration "${text}"; expected a number with a unit, such as 500ms, 5s or 2h`);
});
export const address = valueOf("HOST:PORT", parseAddress);
export const pair = valueOf("KEY=VALUE", parsePair);

/** Declares one or more positional arguments. `tooFew` is the error message if none is given. */
export function someArguments<T>(parser: ValueParser<"sync", T>, tooFew: Message) {
  return multiple(argument(parser), { min: 1, errors: { tooFew } });
}

/** A boolean flag: true if it is given. */
export function toggle(names: OptionName | readonly [OptionName, OptionName], description: Message) {
  const [name, ...others] = [names].flat();
  return withDefault(flag(name!, ...others, { description, errors }), false);
}

// Repeated arguments and options, whose parsing time grows only with their number.

/**
 * Like the library's `multiple`, but takes a whole run of values in one step. For each step, the library tries all
 * options, computes spelling suggestions and copies the values so far, which takes seconds for thousands of names.
 */
export function multiple<Value, State>(
  item: Parser<"sync", Value, State>,
  options?: Parameters<typeof oneAtATime>[1],
): Parser<"sync", readonly Value[], readonly State[]> {
  const parser = oneAtATime(item, options);
  const parseOne = parser.parse.bind(parser);
  const isArgument = item.usage[0]?.type === "argument";
  parser.parse = (context) => {
    const first = parseOne(context);
    if (!first.success || first.next.state.length === context.state.length) return first;
    const { buffer, optionsTerminated } = first.next;
    const state = [...first.next.state];
    const continuesRun = (word: string) =>
      isArgument ? optionsTerminated || !word.startsWith("-") : item.leadingNames.has(word.split("=")[0]!);
    let at = 0;
    while (at < buffer.length && state.length < (options?.max ?? Infinity) && continuesRun(buffer[at]!)) {
      const one = parseOne({ ...first.next, state: [], buffer: buffer.slice(at, at + 2) });
      // The library's next step reports the error.
      if (!one.success || one.consumed.length === 0) break;
      state.push(...one.next.state);
      at += one.consumed.length;
    }
    const next = { ...first.next, state, buffer: buffer.slice(at) };
    return { ...first, next, consumed: first.consumed.concat(buffer.slice(0, at)) };
  };
  return parser;
}
