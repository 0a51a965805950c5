/** What a program here is told on its command line. */

import { parseArgs } from "node:util";
import { numberArgument, refuse, TEXT } from "../../arguments.ts";

/** The word behind `--name`. */
export function option(name: string): string | undefined {
  const value = parseArgs({ options: { [name]: TEXT }, strict: false }).values[name];
  return typeof value === "boolean" ? refuse(`--${name} needs a value`) : value;
}

/** The number behind `--name`. */
export function numberOption(name: string, fallback: number): number {
  return numberArgument(name, option(name), fallback);
}
