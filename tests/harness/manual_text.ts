/** Takes commands and configs from the pages of the manual. */

import assert from "node:assert/strict";
import { root } from "../../scripts/checks/check.ts";
import { commandsIn } from "./manual_script.ts";

/** The text of a page from a heading on. */
export function section(page: string, heading: string): string {
  const text = Deno.readTextFileSync(`${root}src/manual/${page}.md`);
  const at = text.indexOf(`# ${heading}`);
  assert(at >= 0, `${page} has the heading ${heading}`);
  return text.slice(at);
}

export function found(text: string, pattern: RegExp): string {
  const match = pattern.exec(text);
  assert(match !== null, `the manual has ${pattern}`);
  return match[1] ?? match[0];
}

export const firstCommands = (text: string) =>
  commandsIn(found(text, /```sh[^]*?```/)).map(({ text }) => text);
