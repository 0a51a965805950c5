/**
 * Encodes text that the user has entered, when a key or value without a schema is edited and sent again. Numbers are
 * big-endian, as Kafka's Java serializers write them. A UUID becomes its 16 raw bytes.
 */

import type { PlainType } from "../../../../registry/reading/plain_types.ts";

/** The plain types whose bytes are no text. */
export type BinaryType = Exclude<PlainType, "string">;

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
const INTEGER_BYTES = { long: 8, int: 4, short: 2 } as const;

/** Throws if `typed` is no value of the type. */
export function plainBytes(type: BinaryType, typed: string): Uint8Array {
  const text = typed.trim();
  const invalid = (wanted: string) => new Error(`invalid ${type} "${text}"; expected ${wanted}`);
  if (type === "uuid" || type === "hex") {
    if (type === "uuid" && !UUID.test(text)) throw invalid("hex digits in groups of 8-4-4-4-12");
    if (type === "hex" && !/^(?:[\da-f]{2})*$/i.test(text)) throw invalid("pairs of hex digits");
    return Uint8Array.from(text.match(/\w\w/g) ?? [], (pair) => parseInt(pair, 16));
  }
  const view = new DataView(new ArrayBuffer(8));
  if (type === "double") {
    const isFinite = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(text) && Number.isFinite(Number(text));
    if (!isFinite && !/^(NaN|-?Infinity)$/.test(text)) throw invalid("a number");
    view.setFloat64(0, Number(text));
    return new Uint8Array(view.buffer);
  }
  const limit = 1n << BigInt(8 * INTEGER_BYTES[type] - 1);
  if (!/^-?\d+$/.test(text) || BigInt(text) < -limit || BigInt(text) >= limit) {
    throw invalid(`an integer from ${-limit} to ${limit - 1n}`);
  }
  view.setBigInt64(0, BigInt(text));
  return new Uint8Array(view.buffer, 8 - INTEGER_BYTES[type]);
}
