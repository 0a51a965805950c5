/** Requests made from their declarations: with values that make sense, and with each value at and past its limits. */

import { InvariantError } from "../../src/common/core/assert.ts";
import { MAX_STRING_BYTES } from "../../src/common/core/bytes/bytes.ts";
import { MAX_LONG, MIN_LONG } from "../../src/common/core/bytes/long.ts";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import type { Api, Field, Fields, Message } from "../../src/common/protocol/schema.ts";
import { inRange } from "../../src/common/protocol/versions.ts";
import { encodeRequest, framed } from "./wire.ts";

/** Stands for a byte that is no UTF-8, in the strings that {@link frameOf} encodes. */
const NO_TEXT = "~";

/** The frame of a request; null when no frame can hold it, as an int16 that is the length of a long string. */
export function frameOf(
  api: Api,
  version: number,
  request: Record<string, unknown>,
  clientId = "limits",
): Uint8Array | null {
  try {
    const frame = framed(encodeRequest(api, version, request as never, { correlationId: 1, clientId }));
    for (let at = frame.indexOf(0x7e); at >= 0; at = frame.indexOf(0x7e, at)) frame[at] = 0xff;
    return frame;
  } catch (error) {
    if (error instanceof InvariantError) return null;
    throw error;
  }
}

/** Gives a value of a field, or undefined for the usual one. `path` is as in `topics.partitions.offset`. */
export type Choose = (field: Field, path: string) => unknown;

/** A request of a version: each array has one element, and `choose` may say what any value is. */
export function requestOf(message: Message, version: number, choose: Choose): Record<string, unknown> {
  const struct = (fields: Fields, path: string): Record<string, unknown> =>
    Object.fromEntries(
      Object.entries(fields).filter(([, field]) => inRange(version, field.versions)).map((
        [name, field],
      ) => [name, value(field, path === "" ? name : `${path}.${name}`)]),
    );
  const value = (field: Field, path: string): unknown => {
    const chosen = choose(field, path);
    if (typeof chosen === "function") return chosen(() => value(field.element!, `${path}[]`));
    if (chosen !== undefined) return chosen;
    if (field.type === "struct") return struct(field.fields!, path);
    return field.type === "array" ? [value(field.element!, `${path}[]`)] : usual[field.type];
  };
  return struct(message.fields, "");
}

/** The paths of all that a request of a version has, with their fields. */
export function pathsOf(message: Message, version: number): Map<string, Field> {
  const paths = new Map<string, Field>();
  requestOf(message, version, (field, path) => void paths.set(path, field));
  return paths;
}

const usual = {
  bool: false,
  int8: 0,
  int16: 0,
  uint16: 0,
  int32: 0,
  uint32: 0,
  int64: 0,
  long: 0,
  float64: 1,
  string: "limits",
  bytes: new Uint8Array(8),
  records: new Uint8Array(0),
  uuid: ZERO_UUID,
} as const;

/** So many elements take a request out of the usual, and the test no time. */
const MANY = 1_000;

const integers = (bits: number) => [-(2 ** (bits - 1)), -1, 1, 2 ** (bits - 1) - 1];
const texts = [
  "",
  "x".repeat(MAX_STRING_BYTES),
  "x".repeat(MAX_STRING_BYTES + 1),
  "x".repeat(100_000),
  NO_TEXT.repeat(MAX_STRING_BYTES),
];
const blobs = [new Uint8Array(0), new Uint8Array(40_000).fill(1)];

/** Gives several elements where a field is an array. */
type Elements = (element: () => unknown) => unknown[];

const extremes: Readonly<Record<Field["type"], readonly unknown[]>> = {
  bool: [true],
  int8: integers(8),
  int16: integers(16),
  uint16: [1, 65_535],
  int32: integers(32),
  uint32: [1, 2 ** 32 - 1],
  int64: [-(2 ** 53) + 1, -1, 1, 2 ** 31, 2 ** 53 - 1],
  long: [MIN_LONG, -1, 1, 2 ** 31, MAX_LONG],
  float64: [-1, NaN, Infinity, Number.MIN_VALUE],
  string: texts,
  bytes: blobs,
  records: blobs,
  uuid: ["AAAAAAAAAAAAAAAAAAAAAQ", "_____________________w"],
  array: [
    (() => []) satisfies Elements,
    ((element) => [element(), element()]) satisfies Elements,
    ((element) => Array.from({ length: MANY }, element)) satisfies Elements,
  ],
  struct: [],
};

/** Values of a field at and past its limits. */
export function extremesOf(field: Field, version: number): readonly unknown[] {
  const values = extremes[field.type];
  return inRange(version, field.nullable) ? [...values, null] : values;
}
