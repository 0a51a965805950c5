/** Compiles Avro types into encoders of JSON and typed values (specification 1.12, "Binary Encoding"). */

import type { Long } from "../../../core/bytes/long.ts";
import { memoized } from "../../../core/collections/maps.ts";
import { WrittenNumber } from "../../../core/text/exact_json.ts";
import { bytesFrom, type Sink, type Write } from "../../encoding.ts";
import { quoted } from "../../json/text.ts";
import type { OnRounding } from "../../schema.ts";
import { entriesOf, isRecord, TYPE_HINT, typeOf } from "../../typed.ts";
import {
  type ArrayType,
  type AvroType,
  type MapType,
  nameOf,
  type PrimitiveType,
  type RecordType,
  type UnionType,
} from "../types.ts";
import {
  ambiguousDecimal,
  conversionOf,
  defaultStoreOf,
  describe,
  type ScalarType,
  storeOf,
} from "./scalars.ts";
import { type Choice, chooserOf, closestChoice, defaultChoice, typedChoice } from "./unions.ts";

/** The maximum length of a list of names in an error message, in characters. */
const MAX_SHOWN = 100;

/**
 * The form of the values that an encoder takes. Any form but the last may contain bytes, dates and decimals.
 * - "json" is parsed JSON text, whose numbers stand for the digits that were written.
 * - "mixed" is an application's value in the shape of JSON.
 * - "typed" is a value whose JavaScript class also selects its union branch.
 * - "default" is the default of a field: no type name around a union value, and no readable form of a logical type.
 */
type Form = "json" | "mixed" | "typed" | "default";

/** Each type is compiled once for each form, however many paths lead to it. */
const compiledFor = memoized((_: AvroType): Partial<Record<Form, Write>> => ({}));

export function encoderOf(type: AvroType, form: Form): Write {
  return compiledFor(type)[form] ??= compile(type, form);
}

/** Encodes one value. `onRounding` receives warnings about values that are accepted but changed or suspicious. */
export function encodeValue(type: AvroType, value: unknown, form: Form, onRounding?: OnRounding): Uint8Array {
  return bytesFrom(encoderOf(type, form), value, { onRounding });
}

function compile(type: AvroType, form: Form): Write {
  switch (type.kind) {
    case "record":
      return recordEncoder(type, form);
    case "union":
      return unionEncoder(type, form);
    case "array":
      return arrayEncoder(type, form);
    case "map":
      return mapEncoder(type, form);
    default:
      return scalarEncoder(type, form);
  }
}

function refuse(type: AvroType, value: unknown, { path }: Sink): never {
  const hint = typeof value === "string" && !value.isWellFormed() ? ", which is not valid Unicode" : "";
  return path.fail(`expected ${describe(type).slice(0, MAX_SHOWN)}, not ${quoted(value)}${hint}`);
}

/** The encoders of the fields are created lazily, because a record can be recursive. */
function recordEncoder(type: RecordType, form: Form): Write {
  const compileFields = () =>
    type.fields.map(({ name, type, default: fallback }) => ({
      name,
      write: encoderOf(type, form),
      fallback,
      writeFallback: fallback === undefined ? null : encoderOf(type, "default"),
    }));
  let fields: ReturnType<typeof compileFields> | undefined;
  return (value, sink) => {
    if (!isRecord(value)) return refuse(type, value, sink);
    fields ??= compileFields();
    const { path } = sink;
    const keys = Object.keys(value);
    let given = 0;
    for (let at = 0; at < fields.length; at++) {
      const { name, write, fallback, writeFallback } = fields[at]!;
      path.enter(name);
      if (keys[given] === name || Object.hasOwn(value, name)) {
        given++;
        write(value[name], sink);
      } else if (writeFallback !== null) writeFallback(fallback, sink);
      else path.fail("the field is missing and has no default");
      path.leave();
    }
    if (given === keys.length) return;
    const names = new Set(type.fields.map((field) => field.name));
    const unknown = keys.filter((name) => !names.has(name));
    path.fail(`${type.fullName} has no field ${unknown.join(", ").slice(0, MAX_SHOWN)}`);
  };
}

function arrayEncoder(type: ArrayType, form: Form): Write {
  const write = encoderOf(type.items, form);
  return (items, sink) => {
    if (!Array.isArray(items)) return refuse(type, items, sink);
    if (items.length > 0) sink.writer.writeVarlong(items.length);
    for (let index = 0; index < items.length; index++) {
      sink.path.enter(index);
      write(items[index], sink);
      sink.path.leave();
    }
    sink.writer.writeVarlong(0);
  };
}

function mapEncoder(type: MapType, form: Form): Write {
  const write = encoderOf(type.values, form);
  return (value, sink) => {
    const { path, writer } = sink;
    const entries = entriesOf(value) ?? refuse(type, value, sink);
    if (entries.length > 0) writer.writeVarlong(entries.length);
    for (const [given, item] of entries) {
      const key = String(given);
      path.enter(key);
      if (typeof given === "object") path.fail(`expected a string as a map key, not ${quoted(given)}`);
      if (key !== given) sink.warn(`the map key ${key} is written as text`, TYPE_HINT);
      if (!key.isWellFormed()) path.fail(`the map key ${quoted(key)} is not valid Unicode`);
      sink.text(key, 2);
      write(item, sink);
      path.leave();
    }
    writer.writeVarlong(0);
  };
}

function unionEncoder(type: UnionType, form: Form): Write {
  const branches = type.branches.map((branch) => encoderOf(branch, form));
  const choicesOf = chooserOf(type);
  const choose = (value: unknown, sink: Sink): Choice => {
    const hasClass = form === "typed" || value instanceof Date || ArrayBuffer.isView(value);
    const known = hasClass ? typedChoice(type, value) : undefined;
    if (known !== undefined) return known;
    const choices = choicesOf(value);
    if (choices.length < 2) return choices[0] ?? closestChoice(type, value) ?? refuse(type, value, sink);
    // A bigint or a decimal has a branch of its own. A number in the shape of JSON may stand for any numeric type.
    const isExact = typeof value === "bigint" || typeOf(value) === "SluiceDecimal";
    const exact = isExact ? typedChoice(type, value) : undefined;
    if (exact !== undefined) return exact;
    const names = choices.slice(0, 2).map(({ index }) => `{"${nameOf(type.branches[index]!)}": ...}`);
    return sink.path.fail(`${quoted(value)} matches more than one union branch: write ${names.join(" or ")}`);
  };
  return (value, sink) => {
    const { index, value: inner } = form === "default" ? defaultChoice(type, value) : choose(value, sink);
    if (index < 0) return refuse(type, value, sink);
    const isWrapped = inner !== value && form !== "typed";
    const ambiguity = isWrapped ? ambiguousDecimal(type.branches[index]!, inner) : null;
    if (ambiguity !== null) sink.path.fail(`${quoted(value)} is ambiguous: ${ambiguity}`);
    sink.writer.writeVarlong(index);
    branches[index]!(inner, sink);
  };
}

/** Each kind has a closure of its own, so that the engine can inline its conversion. */
function scalarEncoder(type: ScalarType, form: Form): Write {
  const store = form === "default" ? defaultStoreOf(type) : storeOf(type);
  const checkConversion = (value: unknown, sink: Sink) => {
    const conversion = form === "typed" && sink.onRounding ? conversionOf(type, value) : null;
    if (conversion !== null) sink.warn(conversion, TYPE_HINT);
  };
  switch (type.kind) {
    case "null":
      return (value, sink) => void (value === null || refuse(type, value, sink));
    case "boolean":
      return (value, sink) => sink.writer.writeBool((store(value) ?? refuse(type, value, sink)) as boolean);
    case "enum":
      return (value, sink) => sink.writer.writeVarlong((store(value) ?? refuse(type, value, sink)) as number);
    case "int":
    case "long":
      return (value, sink) => {
        const stored = (store(value) ?? refuse(type, value, sink)) as Long;
        if (sink.onRounding && form !== "default") checkInteger(type, { value, stored, form }, sink);
        sink.writer.writeVarlong(stored);
      };
    case "float":
    case "double": {
      const { kind } = type;
      return (value, sink) => {
        const stored = (store(value) ?? refuse(type, value, sink)) as number;
        if (form !== "default") sink.checkRounding(value, kind);
        sink.float(stored, kind);
      };
    }
    case "string":
      return (value, sink) => {
        const stored = (store(value) ?? refuse(type, value, sink)) as string;
        checkConversion(value, sink);
        sink.text(stored, 2);
      };
    case "bytes":
    case "fixed": {
      const isSized = type.kind === "bytes";
      return (value, sink) => {
        const stored = (store(value) ?? refuse(type, value, sink)) as Uint8Array;
        checkConversion(value, sink);
        if (isSized) sink.writer.writeVarlong(stored.length);
        sink.writer.writeRaw(stored);
      };
    }
  }
}

/** Warns about a time in another unit, and about an application's double that is not the integer that it prints as. */
function checkInteger(
  type: PrimitiveType,
  { value, stored, form }: { readonly value: unknown; readonly stored: Long; readonly form: Form },
  sink: Sink,
): void {
  const mistake = unitMistakeOf(type, value, form === "typed");
  if (mistake !== null) sink.warn(mistake, UNIT_HINT);
  if (
    form !== "json" && typeof value === "number" && typeof stored === "bigint" && BigInt(value) !== stored
  ) {
    const rounding = `the number ${BigInt(value)} is rounded to ${stored} in a long`;
    sink.warn(rounding, "use a bigint for an integer beyond 2^53");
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
