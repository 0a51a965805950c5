/** Parses the value of `--format`. */

import { UsageError } from "../../../common/core/errors.ts";
import { valueOf } from "../values/options.ts";

export const FORMAT_NAMES = ["json", "raw"];

/** A template needs a placeholder. Otherwise a mistyped name of a format would be printed in place of each record. */
export function isFormat(text: string): boolean {
  return FORMAT_NAMES.includes(text) || text.replaceAll("%%", "").includes("%");
}

function parseFormat(text: string): string {
  if (isFormat(text)) return text;
  throw new UsageError(`invalid format "${text}"; expected json, raw, or a template such as %k=%v`);
}

export const template = valueOf("TEMPLATE", parseFormat);
