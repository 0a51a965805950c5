/** Converts JSON and typed values to Avro's binary encoding (specification 1.12, "Binary Encoding"). */

import { ByteWriter } from "../../../core/bytes/byte_writer.ts";
import type { Long } from "../../../core/bytes/long.ts";
import { encodeUtf8 } from "../../../core/bytes/utf8.ts";
import { WrittenNumber } from "../../../core/text/exact_json.ts";
import { roundingOf } from "../../floats.ts";
import { quoted } from "../../json/text.ts";
import { Path } from "../../path.ts";
import type { OnRounding } from "../../schema.ts";
import { entriesOf, isRecord, TYPE_HINT, typeOf } from "../../typed.ts";
import { type AvroType, nameOf, type PrimitiveType, type RecordType, type UnionType } from "../types.ts";
import { ambiguousDecimal, conversionOf, describe, type ScalarType, storedOf } from "./scalars.ts";
import { choicesOf, closestChoice, defaultChoice, givenFields, typedChoice } from "./unions.ts";

/** The maximum length of a list of names in an error message, in characters. */
const MAX_SHOWN = 100;

type Form = "json" | "mixed" | "typed" | "default";

/**
 * Encodes a value. `form` is "json" for parsed JSON text, "mixed" for an application's value in the shape of JSON,
 * "typed" for a value whose JavaScript class also selects its union branch, and "default" for the default of a field.
 * Any form may contain bytes, dates and decimals. `onRounding` receives warnings about values that are accepted but
 * changed or suspicious.
 */
export function encodeValue(
  type: AvroType,
  value: unknown,
  form: Form,
  onRounding?: OnRounding,
): Uint8Array {
  const encoder = new Encoder(form, onRounding);
  encoder.value(type, value, form === "default");
  return encoder.writer.toBytes();
}

class Encoder {
  readonly writer = new ByteWriter();
  readonly #path = new Path();
  readonly #isTyped: boolean;
  /** Whether numbers are an application's doubles. In parsed JSON, they stand for the digits that were written. */
  readonly #hasDoubles: boolean;
  readonly #onRounding: OnRounding | undefined;

  constructor(form: Form, onRounding: OnRounding | undefined) {
    this.#onRounding = onRounding;
    this.#isTyped = form === "typed";
    this.#hasDoubles = form === "typed" || form === "mixed";
  }

  /**
   * Encodes one value. `isDefault` is true for a default value from the schema. Defaults have a simpler syntax: no type
   * name around a union value, and no readable form of a logical type, such as a date string.
   */
  value(type: AvroType, value: unknown, isDefault: boolean): void {
    if (type.kind === "record") return this.#record(type, value, isDefault);
    if (type.kind === "union") return this.#union(type, value, isDefault);
    if (type.kind !== "array" && type.kind !== "map") return this.#scalar(type, value, isDefault);
    const entries = type.kind === "map"
      ? entriesOf(value)
      : Array.isArray(value)
      ? [...value.entries()]
      : null;
    if (entries === null) return this.#refuse(type, value);
    if (entries.length > 0) this.writer.writeVarlong(entries.length);
    for (const [key, item] of entries) {
      this.#path.enter(type.kind === "map" ? String(key) : key as number);
      if (type.kind === "map") this.#mapKey(key);
      this.value(type.kind === "array" ? type.items : type.values, item, isDefault);
      this.#path.leave();
    }
    this.writer.writeVarlong(0);
  }

  #record(type: RecordType, value: unknown, isDefault: boolean): void {
    if (!isRecord(value)) return this.#refuse(type, value);
    for (const field of type.fields) {
      this.#path.enter(field.name);
      if (Object.hasOwn(value, field.name)) this.value(field.type, value[field.name], isDefault);
      else if (field.default !== undefined) this.value(field.type, field.default, true);
      else this.#path.fail("the field is missing and has no default");
      this.#path.leave();
    }
    if (givenFields(type, value).length === Object.keys(value).length) return;
    const names = new Set(type.fields.map((field) => field.name));
    const unknown = Object.keys(value).filter((name) => !names.has(name));
    this.#path.fail(`${type.fullName} has no field ${unknown.join(", ").slice(0, MAX_SHOWN)}`);
  }

  #union(type: UnionType, value: unknown, isDefault: boolean): void {
    const known = isDefault
      ? defaultChoice(type, value)
      : this.#isTyped || value instanceof Date || ArrayBuffer.isView(value)
      ? typedChoice(type, value)
      : undefined;
    const choices = known ? [known] : choicesOf(type, value);
    // A bigint or a decimal has a branch of its own. A number in the shape of JSON may stand for any numeric type.
    const exact = choices.length > 1 && (typeof value === "bigint" || typeOf(value) === "SluiceDecimal")
      ? typedChoice(type, value)
      : undefined;
    const [choice = closestChoice(type, value), second] = exact ? [exact] : choices;
    if (choice === undefined) return this.#refuse(type, value);
    if (second !== undefined) {
      const names = [choice, second].map(({ index }) => `{"${nameOf(type.branches[index]!)}": ...}`);
      this.#path.fail(`${quoted(value)} matches more than one union branch: write ${names.join(" or ")}`);
    }
    const isWrapped = choice.value !== value && !this.#isTyped;
    const ambiguity = isWrapped ? ambiguousDecimal(type.branches[choice.index]!, choice.value) : null;
    if (ambiguity !== null) this.#path.fail(`${quoted(value)} is ambiguous: ${ambiguity}`);
    this.writer.writeVarlong(choice.index);
    this.value(type.branches[choice.index]!, choice.value, isDefault);
  }

  #scalar(type: ScalarType, value: unknown, isDefault: boolean): void {
    const stored = storedOf(type, value, isDefault);
    if (stored === undefined) return this.#refuse(type, value);
    if (this.#onRounding && !isDefault && this.#isTyped) {
      const conversion = conversionOf(type, value);
      if (conversion !== null) this.#onRounding(this.#path.describe(conversion), TYPE_HINT);
    }
    if (!isDefault && (type.kind === "float" || type.kind === "double")) {
      const rounding = roundingOf(value, type.kind);
      if (rounding?.isRefused) this.#path.fail(rounding.text);
      if (rounding !== null) this.#onRounding?.(this.#path.describe(rounding.text));
    }
    if (this.#onRounding && !isDefault && (type.kind === "int" || type.kind === "long")) {
      const mistake = unitMistakeOf(type, value, this.#isTyped);
      if (mistake !== null) this.#onRounding(this.#path.describe(mistake), UNIT_HINT);
      if (
        this.#hasDoubles && typeof value === "number" && typeof stored === "bigint" &&
        BigInt(value) !== stored
      ) {
        const rounding = `the number ${BigInt(value)} is rounded to ${stored} in a long`;
        this.#onRounding(this.#path.describe(rounding), "use a bigint for an integer beyond 2^53");
      }
    }
    switch (type.kind) {
      case "null":
        return;
      case "boolean":
        return this.writer.writeBool(stored === true);
      case "int":
      case "long":
        return this.writer.writeVarlong(stored as Long);
      case "float":
        return this.writer.writeRaw(new Uint8Array(Float32Array.of(stored as number).buffer));
      case "double":
        return this.writer.writeRaw(new Uint8Array(Float64Array.of(stored as number).buffer));
      case "enum":
        return this.writer.writeVarlong(type.symbols.indexOf(stored as string));
      case "string":
      case "bytes":
        return this.#bytes(typeof stored === "string" ? encodeUtf8(stored) : stored as Uint8Array);
      case "fixed":
        return this.writer.writeRaw(stored as Uint8Array);
    }
  }

  #mapKey(given: unknown): void {
    if (typeof given === "object") this.#path.fail(`expected a string as a map key, not ${quoted(given)}`);
    const key = String(given);
    if (key !== given) {
      this.#onRounding?.(this.#path.describe(`the map key ${key} is written as text`), TYPE_HINT);
    }
    if (!key.isWellFormed()) this.#path.fail(`the map key ${quoted(key)} is not valid Unicode`);
    this.#bytes(encodeUtf8(key));
  }

  #bytes(bytes: Uint8Array): void {
    this.writer.writeVarlong(bytes.length);
    this.writer.writeRaw(bytes);
  }

  #refuse(type: AvroType, value: unknown): never {
    const hint = typeof value === "string" && !value.isWellFormed() ? ", which is not valid Unicode" : "";
    return this.#path.fail(`expected ${describe(type).slice(0, MAX_SHOWN)}, not ${quoted(value)}${hint}`);
  }
}

// Finds numbers that are written to a time field in another unit than its own. A number does not carry its unit, so one
// that is copied from `timestamp-micros` to `timestamp-nanos` becomes a time in 1970. This is a heuristic: the encoder
// reports the result as a warning, and does not convert the number.

const UNITS = [["millis", 1], ["micros", 1e3], ["nanos", 1e6]] as const;
/** A number that one unit puts in these years is, in the other units, before April 1970 or after the year 9999. */
const [FIRST_MS, LAST_MS] = [Date.UTC(1980, 0), Date.UTC(2200, 0)];
const DAY_MS = 86_400_000;

const UNIT_HINT =
  "convert it to the field's unit (a bigint for a long, a number for an int), or write the time as text";

/** Returns a sentence if `value` looks like a time in another unit than that of `type`; otherwise null. */
function unitMistakeOf(type: PrimitiveType, given: unknown, isTyped: boolean): string | null {
  const value = given instanceof WrittenNumber ? Number(given.text) : given;
  const logical = type.attributes.get("logicalType");
  if (typeof logical !== "string" || (typeof value !== "bigint" && typeof value !== "number")) return null;
  const unit = /^(local-)?timestamp-/.test(logical)
    ? unitOfTimestamp(Number(value))
    : isTyped && /^time-(millis|micros)$/.test(logical)
    ? unitOfTime(value)
    : undefined;
  if (unit === undefined || logical.endsWith(unit)) return null;
  return `the number ${value} looks like a time in ${unit}, but is written as ${logical}`;
}

const unitOfTimestamp = (count: number) =>
  UNITS.find(([, perMs]) => count >= FIRST_MS * perMs && count < LAST_MS * perMs)?.[0];

/** The size of a time of day says little. But a typed `time-millis` is a number, and a `time-micros` is a bigint. */
function unitOfTime(value: number | bigint): string | undefined {
  return value <= 0 ? undefined : typeof value === "number" && value < DAY_MS ? "millis" : "micros";
}
