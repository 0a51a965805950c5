/**
 * Compares the members (object properties or array items) of a writer's schema and a reader's schema.
 * A schema lists members by name or index; unlisted members use a fallback, such as `additionalProperties`.
 * An incompatibility is reported under a different rule if only one of the two schemas lists the member.
 */

import type { Subschema } from "../unify.ts";
import { below, type Compare, finding, type Findings } from "./finding.ts";

export interface Members {
  readonly named: ReadonlyMap<string, Subschema>;
  /** Returns the schema that applies to a property or array item that is not listed in `named`. */
  readonly other: (name: string) => Subschema;
}

/** Compares each member that either schema lists. `noun` begins the reported rule names, as in `ITEM_ADDED_...`. */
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
