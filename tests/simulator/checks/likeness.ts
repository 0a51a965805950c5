/** Compares data of different nodes, most of which is the same. */

import { PersistentMap } from "../../../src/common/metadata/persistent_map.ts";

/**
 * Whether two values are equal, in the same order: numbers, strings, arrays, maps and plain objects of these. Other
 * values must be identical.
 */
export function isAlike(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return false;
  if (Array.isArray(one)) {
    return Array.isArray(other) && one.length === other.length &&
      one.every((each, index) => isAlike(each, other[index]));
  }
  if (one instanceof Map) return other instanceof Map && isAlike([...one], [...other]);
  if (one instanceof PersistentMap) return other instanceof PersistentMap && isAlike([...one], [...other]);
  return one.constructor === Object && other.constructor === Object && haveSameFields(one, other);
}

function haveSameFields(one: object, other: object): boolean {
  const names = Object.keys(one) as (keyof typeof one)[];
  return names.length === Object.keys(other).length &&
    names.every((name) => Object.hasOwn(other, name) && isAlike(one[name], other[name]));
}
