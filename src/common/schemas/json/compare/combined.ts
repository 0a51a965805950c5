/** Compares `allOf`, `anyOf` and `oneOf`. Subschemas are matched in any order, and each is used only once. */

import type { Subschema } from "../unify.ts";
import { type Compare, finding, type Findings, NOTHING } from "./finding.ts";
import type { Shape } from "./shapes.ts";

type Combined = Shape & { readonly kind: "combined" };

export function compareCombined(writer: Combined, reader: Combined, compare: Compare): Findings {
  if (!isSameOrWider(writer, reader)) return finding("COMBINED_TYPE_CHANGED");
  const before = writer.parts;
  const after = reader.parts;
  const pairs = pairUp(before, after, (part, other) => compare(part, other).length === 0);
  const isExtended = before.length < after.length && reader.criterion === "allOf";
  const isNarrowed = before.length > after.length && writer.criterion !== "allOf";
  const counted = isExtended
    ? finding("PRODUCT_TYPE_EXTENDED")
    : isNarrowed
    ? finding("SUM_TYPE_NARROWED")
    : NOTHING;
  if (pairs === Math.min(before.length, after.length)) return counted;
  return [
    ...counted,
    ...finding("COMBINED_TYPE_SUBSCHEMAS_CHANGED"),
    ...compareInOrder(writer, reader, compare),
  ];
}

/** Compares two `allOf` schemas part by part. A schema with both `type` and `enum` also counts as an `allOf`. */
function compareInOrder(writer: Combined, reader: Combined, compare: Compare): Findings {
  if (writer.criterion !== "allOf" || writer.parts.length !== reader.parts.length) return NOTHING;
  return writer.parts.flatMap((part, index) => compare(part, reader.parts[index]!));
}

/**
 * Whether the change from the writer's keyword (`allOf`, `anyOf` or `oneOf`) to the reader's keyword is compatible.
 * With a single subschema, all three keywords mean the same.
 */
function isSameOrWider(writer: Combined, reader: Combined): boolean {
  const isSingle = writer.parts.length === 1;
  const willBeSingle = reader.parts.length === 1;
  return writer.criterion === reader.criterion || reader.criterion === "anyOf" ||
    isSingle && (willBeSingle || reader.criterion === "oneOf") ||
    willBeSingle && writer.criterion === "allOf";
}

/**
 * Pairs the subschemas in `before` with compatible subschemas in `after`, using each only once. Returns the maximum
 * number of pairs, found with Kuhn's algorithm.
 */
function pairUp(
  before: readonly Subschema[],
  after: readonly Subschema[],
  fits: (part: Subschema, other: Subschema) => boolean,
): number {
  /** Maps the index of each reader subschema to the index of the writer subschema paired with it. */
  const taken = new Map<number, number>();
  const findFor = (index: number, seen: Set<number>): boolean => {
    // Starts the search at the subschema's own index, because its counterpart is usually in the same position.
    for (let offset = 0; offset < after.length; offset++) {
      const place = (index + offset) % after.length;
      if (seen.has(place) || !fits(before[index]!, after[place]!)) continue;
      seen.add(place);
      const holder = taken.get(place);
      if (holder !== undefined && !findFor(holder, seen)) continue;
      taken.set(place, index);
      return true;
    }
    return false;
  };
  return before.filter((_, index) => findFor(index, new Set())).length;
}
