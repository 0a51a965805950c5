/**
 * Plans the scan for a range query of a store. Rows are sorted by id, which is the serialized key, so 10 may come
 * before 9, and -1 may come last. For numbers, dates and JSON strings, the scan may therefore cover more ids, up to the
 * whole store, and `has` filters the keys by value.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { Decimal } from "../../../common/schemas/decimal.ts";
import { typeOf } from "../../../common/schemas/typed.ts";
import { TYPED } from "../../serdes/values.ts";
import { idOfBytes, type KeyCodec } from "./key_codec.ts";

export interface KeyRange<K> {
  /** The first id to read. */
  readonly first: string;
  /** The id before which reading stops; null to read to the end. */
  readonly end: string | null;
  /** Later ids to read as well. */
  readonly also?: readonly { readonly first: string; readonly end: string }[];
  /** Whether the key of an id that was read is in the range. */
  readonly has: (key: K) => boolean;
}

type Numeric = number | bigint | Decimal;

const isNumber = (value: unknown): value is Numeric =>
  typeof value === "number" || typeof value === "bigint" || typeOf(value) === "SluiceDecimal";

function isAtMost(one: Numeric, other: Numeric): boolean {
  const isExact = [one, other].some((number) => typeof number === "object") &&
    [one, other].every((number) => typeof number !== "number" || Number.isFinite(number));
  return isExact ? new Decimal(one).compare(other) <= 0 : one <= other;
}

/** The ids of decimals and bigints in a store of JSON. They come after those of all plain numbers. */
const TYPED_NUMBERS = ["Decimal", "bigint"].map((type) => ({
  first: `${TYPED}["${type}"`,
  end: `${TYPED}["${type}"\xff`,
}));

const isDate = (value: unknown): value is Date => typeOf(value) === "Date";

/** The range from one key to another, both included. Null leaves that side open. */
export function keyRange<K>(keys: KeyCodec<K>, from: K | null, to: K | null): KeyRange<K> {
  const first = from === null ? "" : keys.idOf(from);
  const last = to === null ? null : keys.idOf(to);
  const end = last === null ? null : `${last}\0`;
  if (keys.isJson && first !== last && [from ?? to, to ?? from].every((one) => typeof one === "string")) {
    return quotedRange(from as string | null, to as string | null);
  }
  if (keys.isJson && first !== last && [from ?? to, to ?? from].every(isDate)) {
    const since = Number(from ?? -Infinity);
    const until = Number(to ?? Infinity);
    return { first: "", end: null, has: (key) => isDate(key) && since <= +key && +key <= until };
  }
  const low = from ?? -Infinity;
  const high = to ?? Infinity;
  const isByValue = (keys.isJson || keys.isBinaryNumber) && (from ?? to) !== null && first !== last;
  if (!isByValue || !isNumber(low) || !isNumber(high)) return { first, end, has: () => true };
  const has = (key: K) => isNumber(key) && isAtMost(low, key) && isAtMost(key, high);
  // Between such bounds, all numbers of the range have their ids between those of the bounds.
  const isInOrder = keys.isBinaryNumber
    ? Number(low) >= 0
    : Number(low) >= 1 && first.length === last?.length && [low, high].every(Number.isSafeInteger);
  return isInOrder
    ? { first, end, also: keys.isJson ? TYPED_NUMBERS : [], has }
    : { first: "", end: null, has };
}

/** The texts between two others, in a store of JSON. Its quotes and escapes sort "a b" before "a". */
function quotedRange<K>(from: string | null, to: string | null): KeyRange<K> {
  const idOf = (text: string) => idOfBytes(encodeUtf8(text));
  const low = idOf(from ?? "");
  const high = to === null ? null : idOf(to);
  // All of them begin as both bounds do, and JSON writes these characters as they are.
  let length = 0;
  while (low[length] === high?.[length] && /[ !#-[\]-~]/.test(low.charAt(length))) length++;
  const first = `"${low.slice(0, length)}`;
  const isBetween = (id: string) => low <= id && (high === null || id <= high);
  return { first, end: `${first}\xff`, has: (key) => typeof key === "string" && isBetween(idOf(key)) };
}
