/**
 * Detects custom fields and subclass methods on an Array, Set, Map, Date or Uint8Array. Serialization keeps only the
 * content of these types, so callers use this to reject such a value or to warn of the loss.
 */

const TYPES = new Set(["Array", "Set", "Map", "Date", "Uint8Array"]);
/** The fields of the result of `match` that only repeat its arguments and their position. */
const OF_MATCH = ["index", "input"];

/** Whether a class between `value` and its built-in `type` has methods. Names also identify those of another realm. */
function hasMethods(value: object, type: string): boolean {
  for (let of = Object.getPrototypeOf(value); of !== null; of = Object.getPrototypeOf(of)) {
    const name = Object.hasOwn(of, "constructor") ? of.constructor.name : "";
    if (name === type || name === "Buffer") return false;
    if (Reflect.ownKeys(of).length > 1) return true;
  }
  return false;
}

export function extraFieldOf(value: object, type: string): string | undefined {
  if (!TYPES.has(type)) return undefined;
  // Listing the keys of bytes would make a text for each byte.
  if (type === "Uint8Array" && [type, "Buffer"].includes(value.constructor?.name)) return undefined;
  const names = Object.keys(value);
  const { length = 0 } = type === "Array" || type === "Uint8Array" ? value as ArrayLike<unknown> : {};
  // The indexes come first.
  const extra = names.slice(names.findLastIndex((name) => Number(name) < length) + 1);
  const isMatch = type === "Array" && OF_MATCH.every((name) => extra.includes(name));
  return extra.find((name) =>
    Reflect.get(value, name) !== undefined && !(isMatch && OF_MATCH.includes(name))
  );
}

/**
 * Returns, in words, what a copy of the content of `value` would lack; null if nothing, or if `type` is another one.
 */
export function extrasOf(value: object, type: string): string | null {
  if (!TYPES.has(type)) return null;
  if (hasMethods(value, type)) return "methods";
  const field = extraFieldOf(value, type);
  return field === undefined ? null : `field "${field}"`;
}
