/**
 * Converts the scalars and well-known types of Protobuf's JSON mapping for the encoder. The library's `fromJson` reads
 * only the well-known types: it rounds long numbers, reads "0x10" as 16, and takes no `Any` of an unknown type.
 */

import {
  type DescEnum,
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  type Registry,
  ScalarType as Scalar,
  toBinary,
} from "@bufbuild/protobuf";
import { base64Decode } from "@bufbuild/protobuf/wire";
import { EmptySchema, isWrapperDesc } from "@bufbuild/protobuf/wkt";
import { memoized } from "../../core/collections/maps.ts";
import { messageOf } from "../../core/errors.ts";
import { isFields, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import type { Sink } from "../encoding.ts";
import { isNotFinite, roundingOf } from "../floats.ts";
import { quoted } from "../json/text.ts";
import type { Path } from "../path.ts";
import type { Field } from "./wire.ts";

const GOOGLE = "google.protobuf.";
const BASE64 = /^[\w+/-]*={0,2}$/;
const NUMBER = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:(\.\d+)|\.)?(e[+-]?\d+)?$/i;
const DURATION = /^-?\d+(?:\.\d{1,9})?s$/;

/** How a message is written in JSON: as a string, as arbitrary JSON, as its only field, as an `Any`, or as an object. */
export const jsonFormOf = memoized((type: DescMessage) => {
  if (/^google\.protobuf\.(?:Timestamp|Duration|FieldMask)$/.test(type.typeName)) return "text";
  if (/^google\.protobuf\.(?:Struct|Value|ListValue)$/.test(type.typeName)) return "json";
  return isWrapperDesc(type) ? "wrapper" : type.typeName === `${GOOGLE}Any` ? "any" : "fields";
});

/** The type of the content of an `Any`. */
export const packedType = (url: string, types: Registry) =>
  types.getMessage(url.slice(url.lastIndexOf("/") + 1));

/** Returns the key of a map entry. A key of the wrong kind is returned unchanged, and the encoder refuses it. */
export function mapKeyOf(name: string): unknown {
  if (name === "true" || name === "false") return name === "true";
  return /^[+-]?\d{1,99}$/.test(name) ? BigInt(name) : name;
}

/** Whether null is a value of the field's type. For other types, it means that the field is not set. */
export function takesNull({ message, enum: symbols, scalar }: Field): boolean {
  return scalar === undefined
    ? message?.typeName === `${GOOGLE}Value`
    : symbols?.typeName === `${GOOGLE}NullValue`;
}

/**
 * Compiles the conversion of a scalar from `parseExact` to a typed value; null if both are the same. A value of the
 * wrong kind is returned unchanged, and the encoder refuses it.
 */
export function scalarInputOf(field: Field): ((json: unknown, path: Path) => unknown) | null {
  const { enum: symbols, scalar } = field;
  if (scalar === Scalar.STRING || scalar === Scalar.BOOL) return null;
  if (scalar === Scalar.BYTES) {
    return (json, path) => json === null ? null : bytesOf(json) ?? path.refuse("base64", json);
  }
  if (symbols === undefined) return numberOf;
  const numbers = enumNumbersOf(symbols);
  const ofNull = takesNull(field) ? 0 : null;
  return (json, path) => {
    if (json === null) return ofNull;
    const plain = plainNumber(json);
    return numbers.get(plain) ?? (symbols.open ? plain : path.refuse(symbols.typeName, plain));
  };
}

/** Maps the names and numbers of an enum to its numbers. A name takes precedence over another value's JSON name. */
const enumNumbersOf = memoized(({ values }: DescEnum) =>
  new Map<unknown, number>([
    ...values.toReversed().map(({ jsonName, number }) => [jsonName, number] as const),
    ...values.flatMap(({ name, number }) => [[name, number], [number, number]] as const),
  ])
);

function numberOf(json: unknown): unknown {
  // JSON means the digits that were written: 1152921504606847000 is not the double 1152921504606846976.
  if (typeof json === "number") {
    return Number.isInteger(json) && !Number.isSafeInteger(json) ? new WrittenNumber(String(json)) : json;
  }
  if (isNotFinite(json)) return Number(json);
  const [text, sign = "", whole, fraction = "", exponent = ""] =
    typeof json === "string" && NUMBER.exec(json) || [];
  return text === undefined ? json : new WrittenNumber(sign + (whole || "0") + fraction + exponent);
}

/** Returns the content of an `Any` of an unknown type, which is taken as it is shown: `{"@type": URL, "value": BASE64}`. */
export function unknownContentOf(base64: unknown): Uint8Array | null {
  const bytes = bytesOf(base64);
  return bytes !== null && isMessage(bytes) ? bytes : null;
}

/** Encodes a well-known type. The library alone would read February 30 as a day in March, and "1s500ms" as "1s". */
export function wellKnownBytes(type: DescMessage, json: unknown, sink: Sink): Uint8Array {
  const { typeName } = type;
  const { path } = sink;
  if (typeName === `${GOOGLE}Duration` && !DURATION.test(String(json))) {
    path.fail(`invalid ${typeName} ${quoted(json)}; expected seconds such as "1.5s"`);
  }
  const day = String(json).slice(0, 10);
  if (typeName === `${GOOGLE}Timestamp` && new Date(`${day}T00:00:00Z`).toJSON()?.slice(0, 10) !== day) {
    path.fail(`invalid ${typeName} ${quoted(json)}; expected a valid RFC 3339 date`);
  }
  const prepared = withDoubles(json, sink);
  try {
    return toBinary(type, fromJson(type, prepared));
  } catch (error) {
    return path.fail(messageOf(error));
  }
}

/** `google.protobuf.Value` stores all numbers as doubles, and the library would write U+FFFD for invalid text. */
function withDoubles(json: unknown, sink: Sink): JsonValue {
  if (Array.isArray(json)) return json.map((one) => withDoubles(one, sink));
  if (isFields(json)) {
    return Object.fromEntries(withDoubles(Object.entries(json), sink) as [string, JsonValue][]);
  }
  if (typeof json === "string" && !json.isWellFormed()) {
    sink.path.fail(`${quoted(json)} is not valid Unicode`);
  }
  if (!(json instanceof WrittenNumber)) return json as JsonValue;
  const rounding = roundingOf(json, "double");
  if (rounding?.isRefused || !Number.isFinite(Number(json.text))) {
    sink.path.fail(
      `${quoted(json)} does not fit in ${GOOGLE}Value, where it is rounded to a double; put it in quotes`,
    );
  }
  if (rounding !== null) sink.warn(rounding.text);
  return Number(json.text);
}

/** Decodes standard or URL-safe base64; null for anything else. The library alone would skip spaces. */
function bytesOf(json: unknown): Uint8Array | null {
  const isValid = typeof json === "string" && BASE64.test(json) && json.replace(/=+$/, "").length % 4 !== 1;
  return isValid ? base64Decode(json) : null;
}

/** Tells the bytes of a message from the text of a field named `value`, which may look like base64. */
function isMessage(bytes: Uint8Array): boolean {
  try {
    return fromBinary(EmptySchema, bytes) !== undefined;
  } catch {
    return false;
  }
}
