/**
 * Compares the members of two schemas: object properties or array items. A schema lists some members by name or index.
 * All other members use a fallback schema, such as `additionalProperties`. The reported rule depends on whether a
 * member is listed by the reader, by the writer, or by both.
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
    // Only one schema lists this member. The other schema applies its fallback, such as `additionalProperties`.
    const inItsPlace = isAdded ? before : after;
    if (typeof inItsPlace === "boolean") {
      return finding(`${noun}_${isAdded ? "ADDED_TO_OPEN" : "REMOVED_FROM_CLOSED"}_CONTENT_MODEL`, name);
    }
    const rule = `${noun}_${isAdded ? "ADDED" : "REMOVED"}_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`;
    return below(name, [...found, ...finding(rule)]);
  });
}
