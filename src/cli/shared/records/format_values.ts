/** The values of `--format` and `-o`. `-o` means a format here, and the start position in kcat and rpk. */

import { UsageError } from "../../../core/errors.ts";
import { valueOf } from "../values/options.ts";
import { parsePosition, positionOf, type RelativePosition } from "../values/position.ts";

/** Formats of other commands and tools. Any other word is printed for each record, as a template without fields. */
const OTHER_FORMATS = /^(avro|csv|protobuf|table|tsv|xml|ya?ml)$/i;

function parseFormat(text: string): string {
  if (!OTHER_FORMATS.test(text)) return text;
  throw new UsageError(`invalid format "${text}"; expected json, raw, or a template such as %k=%v`);
}

export const template = valueOf("TEMPLATE", parseFormat);

/** The one option that a use of `-o` is short for, with its value. */
export interface Short {
  readonly from?: RelativePosition;
  readonly until?: RelativePosition;
  readonly format?: string;
}

function parseShort(text: string): Short {
  if (text.startsWith("e@")) return { until: parsePosition(text.slice(1)) };
  const from = positionOf(text);
  if (from !== null) return { from };
  // A mistyped position would be printed for each record.
  if (!/^[a-z]{2,}$/i.test(text) || text === "json" || text === "raw") return { format: text };
  throw new UsageError(
    `invalid format or position "${text}"; expected json, raw, a template such as %k=%v, start, end, an ` +
      "offset or -N",
  );
}

export const formatOrPlace = valueOf("FORMAT", parseShort);
