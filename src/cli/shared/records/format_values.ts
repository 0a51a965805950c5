/** Parses the value of `--format`. */

import { UsageError } from "../../../common/core/errors.ts";
import { valueOf } from "../values/options.ts";

/**
 * Format names that other tools use. Sluice rejects them with an error. Otherwise such a name would count as a
 * template, and the name itself would be printed for each record.
 */
const OTHER_FORMATS = /^(avro|csv|protobuf|table|tsv|xml|ya?ml)$/i;

function parseFormat(text: string): string {
  if (!OTHER_FORMATS.test(text)) return text;
  throw new UsageError(`invalid format "${text}"; expected json, raw, or a template such as %k=%v`);
}

export const FORMAT_NAMES = ["json", "raw"];

export const template = valueOf("TEMPLATE", parseFormat);
