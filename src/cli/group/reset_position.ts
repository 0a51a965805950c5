/** The target position of `sluice group reset`. */

import { UsageError } from "../../core/errors.ts";
import { valueOf } from "../shared/values/options.ts";
import { parsePosition, type RelativePosition } from "../shared/values/position.ts";

/** A position, or a number of records from the committed offset. */
export type ResetPosition = RelativePosition | { readonly at: "shift"; readonly by: number };

/** `shift:N`, `shift:-N`, or any position. */
export function parseResetPosition(text: string): ResetPosition {
  if (!text.startsWith("shift:")) return parsePosition(text);
  const by = /^shift:([+-]?\d{1,19})$/.exec(text)?.[1];
  if (by === undefined) {
    throw new UsageError(`invalid shift "${text}"; expected shift:N or shift:-N with a number of records`);
  }
  return { at: "shift", by: Number(by) };
}

export const resetPosition = valueOf("POSITION", parseResetPosition);
