/**
 * Compares the properties of objects and the items of arrays. A schema lists some members by name or index, and has a
 * fallback schema for all others. So every member has a schema for both reader and writer. The rule that applies
 * depends on which of the two lists the member.
 */

import type { Subschema } from "../unify.ts";
import { below, type Compare, finding, type Findings } from "./finding.ts";

export interface Members {
  readonly named: ReadonlyMap<string, Subschema>;
  /** Returns the fallback schema for a member that is not in `named`. */
  readonly other: (name: string) => Subschema;
}

/** Compares each member that the writer or the reader lists. `noun` is the first word of the reported rule names. */
export function compareMembers(
  writer: Members,
  reader: Members,
  { noun, compare }: { readonly noun: "PROPERTY" | "ITEM"; readonly compare: Compare },
): Findings {
  const names = new Set([...writer.named.keys(), ...reader.named.keys()]);
  return Array.from(names).flatMap((name) => {
    const before = writer.named.get(name) ?? writer.other(name);
    const after = reader.named.get(name) ?? reader.other(name);
    const found = compare(before, after);
    const isKept = writer.named.has(name) && reader.named.has(name);
    if (isKept || found.length === 0) return below(name, found);
    const isAdded = reader.named.has(name);
    // The side that does not name this member has a fallback for it: allow anything, allow nothing, or a certain
    // schema.
    const inItsPlace = isAdded ? before : after;
    if (typeof inItsPlace === "boolean") {
      return finding(`${noun}_${isAdded ? "ADDED_TO_OPEN" : "REMOVED_FROM_CLOSED"}_CONTENT_MODEL`, name);
    }
    const rule = `${noun}_${isAdded ? "ADDED" : "REMOVED"}_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`;
    return below(name, [...found, ...finding(rule)]);
  });
}
