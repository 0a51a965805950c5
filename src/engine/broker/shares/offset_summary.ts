/** Describes any number of offsets in one short log line. */

import { sum } from "../../../common/core/collections/lists.ts";

const MAX_NAMED_RANGES = 10;

/** Both ends are inclusive. */
interface Range {
  readonly first: number;
  readonly last: number;
}

/** Joins adjacent ranges, and names only the first ones and the last offset. */
export function summarizeOffsets(
  ranges: readonly Range[],
): { readonly records: number; readonly offsets: string } {
  const joined: Range[] = [];
  for (const { first, last } of ranges.toSorted((a, b) => a.first - b.first)) {
    const isAdjacent = joined.at(-1)?.last === first - 1;
    joined.push({ first: isAdjacent ? joined.pop()!.first : first, last });
  }
  const named = joined.slice(0, MAX_NAMED_RANGES).map(({ first, last }) =>
    first === last ? first : `${first}-${last}`
  );
  const rest = joined.length > MAX_NAMED_RANGES ? ` and more up to ${joined.at(-1)!.last}` : "";
  return { records: sum(joined.map(({ first, last }) => last - first + 1)), offsets: named.join(",") + rest };
}
