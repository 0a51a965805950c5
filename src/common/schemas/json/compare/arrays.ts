/** Compares array schemas. In a list, all items share one schema. In a tuple, each leading item has its own schema. */

import type { Fields, Subschema } from "../unify.ts";
import {
  below,
  type Compare,
  compareLimits,
  compareRest,
  finding,
  type Findings,
  NOTHING,
} from "./finding.ts";
import { compareMembers, type Members } from "./members.ts";

export function compareArrays(writer: Fields, reader: Fields, compare: Compare): Findings {
  const before = partsOf(writer);
  const after = partsOf(reader);
  const isAdded = before.items === true && after.items !== true;
  return [
    ...below("items", isAdded ? finding("SCHEMA_ADDED") : compare(before.items, after.items)),
    ...below("items", compareMembers(before.tuple, after.tuple, { noun: "ITEM", compare })),
    ...compareRest(before, after, "additionalItems", compare),
    ...compareRest(writer, reader, "unevaluatedItems", compare),
    ...compareLimits(writer, reader, ["maxItems", "minItems", "maxContains", "minContains"]),
    ...reader["uniqueItems"] === true && writer["uniqueItems"] !== true
      ? finding("UNIQUE_ITEMS_ADDED", "uniqueItems")
      : NOTHING,
  ];
}

interface Parts {
  /** The schema for all items of a list. It is `true` (allows anything) for a tuple. */
  readonly items: Subschema;
  readonly tuple: Members;
  /** The schema for the items that follow the leading items of a tuple. */
  readonly additionalItems: Subschema;
}

function partsOf(schema: Fields): Parts {
  const first = schema["prefixItems"] as readonly Subschema[] | undefined;
  const items = schema["items"] as Subschema | undefined ?? true;
  // `additionalItems` has no effect if all items share one schema. It is still compared, as in other registries.
  const additionalItems = first === undefined ? schema["additionalItems"] as Subschema ?? true : items;
  const named = new Map((first ?? []).map((item, index) => [`${index}`, item]));
  return {
    items: first === undefined ? items : true,
    tuple: {
      named,
      other: () =>
        "items" in schema ? additionalItems : schema["unevaluatedItems"] as Subschema ?? additionalItems,
    },
    additionalItems,
  };
}
