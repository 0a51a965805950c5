/** Parses the command line of a task. */

import { readFileSync } from "node:fs";
import process from "node:process";
import { parseArgs, type ParseArgsConfig } from "node:util";
import { messageOf } from "../src/common/core/errors.ts";

export const FLAG = { type: "boolean", default: false } as const;
export const TEXT = { type: "string" } as const;

/** Prints what is wrong with the command line, and exits with code 2. */
export function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

/** The comment at the top of a script is its help text. */
function helpOf(script: ImportMeta): string {
  const [, comment = ""] = /^\/\*\*([^]*?)\*\//.exec(readFileSync(new URL(script.url), "utf8")) ?? [];
  return comment.replaceAll(/^ \* ?/gm, "").trim();
}

/** Returns the arguments of `script`. Exits if one is unknown, or after it has printed the help for `--help`. */
export function taskArguments<const Options extends NonNullable<ParseArgsConfig["options"]>>(
  script: ImportMeta,
  options: Options,
  { maxPositionals = 0, args = process.argv.slice(2) } = {},
) {
  if (args.includes("--help") || args.includes("-h")) {
    console.log(helpOf(script));
    process.exit(0);
  }
  try {
    const parsed = parseArgs({ args, options, allowPositionals: true });
    const surplus = parsed.positionals[maxPositionals];
    if (surplus !== undefined) throw new Error(`Unexpected argument '${surplus}'`);
    return parsed;
  } catch (error) {
    refuse(`${messageOf(error)}\n\n${helpOf(script)}`);
  }
}

/** Parses the value of the option `--name` as a number that is not negative. */
export function numberArgument(name: string, text: string | undefined, fallback: number): number {
  if (text === undefined) return fallback;
  const isValid = text !== "" && Number.isFinite(Number(text)) && Number(text) >= 0;
  return isValid ? Number(text) : refuse(`invalid value "${text}" for --${name}; expected a number`);
}

/** Parses the value of an option that counts runs or processes. With a count of 0, a task would check nothing. */
export function countArgument(name: string, text: string | undefined, fallback: number): number {
  const count = numberArgument(name, text, fallback);
  return Number.isInteger(count) && count > 0
    ? count
    : refuse(`invalid value "${text}" for --${name}; expected a positive integer`);
}
