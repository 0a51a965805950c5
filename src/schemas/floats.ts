/** The digits of 32-bit floats. */

/** Returns the number with the fewest digits that rounds to the same 32-bit float. */
export function shortestFloat(float: number): number {
  if (float === 0) return float;
  // Trying fewer than 6 digits is normally needless: `Number` drops trailing zeros, so 1.50000 becomes 1.5.
  for (let digits = Math.abs(float) < 2 ** -126 ? 1 : 6; digits < 9; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return short;
  }
  return float;
}
