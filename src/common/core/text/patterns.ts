/** Regular expressions from clients, in RE2 syntax: matching takes linear time for any pattern. */

import { messageOf } from "../errors.ts";

/** Returns true if the whole text matches the pattern. */
export type Matcher = (text: string) => boolean;

/** Compiles a regular expression. Returns a matcher, or the reason why the pattern is invalid. */
export async function matcherOf(pattern: string): Promise<Matcher | { readonly problem: string }> {
  const { RE2JS } = await import("re2js");
  try {
    const compiled = RE2JS.compile(pattern);
    return (text) => compiled.matches(text);
  } catch (error) {
    return { problem: messageOf(error) };
  }
}
