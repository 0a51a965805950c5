/** Repeated arguments and options, whose parsing time grows only with their number. */

import { multiple as oneAtATime } from "@optique/core/modifiers";
import type { Parser } from "@optique/core/parser";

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
