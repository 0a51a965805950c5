/** The due time of a delayed job, which a record header has as text. */

/**
 * The header with a record's earliest delivery time, in Unix milliseconds. Share groups with
 * `share.delayed.delivery.enable` do not deliver the record before that time. Other groups ignore the header.
 */
export const DELIVER_AT_HEADER = "sluice-deliver-at";

/** The maximum number of digits in a delivery time header. A longer number is not a plausible time. */
const MAX_DIGITS = 15;
const DIGIT_ZERO = 0x30;

/** Parses a header value as a time. Returns -1 if the value is missing or not an integer. */
export function dueTimeOf(value: Uint8Array | null): number {
  if (value === null || value.length === 0 || value.length > MAX_DIGITS) return -1;
  let time = 0;
  for (let at = 0; at < value.length; at++) {
    const digit = value[at]! - DIGIT_ZERO;
    if (digit < 0 || digit > 9) return -1;
    time = time * 10 + digit;
  }
  return time;
}
