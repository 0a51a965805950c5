/** Ranges of offsets. */

/** The offsets from `from` up to, but not including, `to`. */
export interface OffsetRange {
  readonly from: number;
  readonly to: number;
}

export function overlaps(a: OffsetRange, b: OffsetRange): boolean {
  return a.from < b.to && b.from < a.to;
}

/** Formats a range for operators, with an inclusive last offset. */
export function rangeText({ from, to }: OffsetRange): string {
  return to - from === 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`;
}
