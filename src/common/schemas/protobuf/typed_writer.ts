/**
 * Converts typed values to Protobuf's binary encoding, with the fields in the order of their numbers. A typed value is
 * the lossless JavaScript form that applications use, with the field names of the .proto file, and with bigint, Map and
 * Uint8Array values.
 */

import { type DescMessage, ScalarType as Scalar } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { FeatureSet_FieldPresence as Presence, isWrapperDesc } from "@bufbuild/protobuf/wkt";

import { messageOf } from "../../core/errors.ts";
import { WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, isDecimal } from "../decimal.ts";
import { roundingOf } from "../floats.ts";
import { Path } from "../path.ts";
import type { OnRounding } from "../schema.ts";
import { entriesOf, isRecord, typeOf } from "../typed.ts";
import { UNKNOWN } from "./typed_reader.ts";
import { type Field, layoutOfMessage } from "./wire.ts";

/** The classes that a scalar takes, by the name of its type. All others take a number. */
const CLASSES: Readonly<Record<string, string>> = { string: "String", bytes: "Uint8Array", bool: "Boolean" };

export class TypedWriter {
  readonly writer = new BinaryWriter();
  readonly #path: Path;
  readonly #onRounding: OnRounding | undefined;

  constructor(onRounding?: OnRounding, path = new Path()) {
    this.#onRounding = onRounding;
    this.#path = path;
  }

  static bytesOf(type: DescMessage, value: unknown, onRounding?: OnRounding, path?: Path): Uint8Array {
    const typed = new TypedWriter(onRounding, path);
    typed.#message(type, value);
    return typed.writer.finish();
  }

  #message(type: DescMessage, value: unknown): void {
    if (!isRecord(value)) return this.#path.refuse(type.typeName, value);
    const { fields } = layoutOfMessage(type);
    const valueOf = (name: string) => Object.hasOwn(value, name) ? value[name] : null;
    const unknown = Object.keys(value).find((name) =>
      name !== UNKNOWN && !fields.some((one) => one.name === name)
    );
    if (unknown !== undefined) this.#path.fail(`${type.typeName} has no field ${unknown.slice(0, 100)}`);
    for (const oneof of type.oneofs) {
      const names = oneof.fields.map(({ name }) => name).filter((name) => valueOf(name) !== null);
      if (names.length > 1) {
        this.#path.fail(`${names.join(" and ")} are set, but ${oneof.name} takes only one`);
      }
    }
    // The JSON of a wrapper has no field "value", so messages do not name one.
    if (isWrapperDesc(type) && valueOf("value") !== null) this.field(fields[0]!, value["value"]);
    for (const one of isWrapperDesc(type) ? [] : fields) {
      const { name, presence } = one;
      this.#path.enter(name);
      if (valueOf(name) !== null) this.field(one, value[name]);
      else if (presence === Presence.LEGACY_REQUIRED) this.#path.fail("the required field is missing");
      this.#path.leave();
    }
    const rest = valueOf(UNKNOWN);
    if (rest === null) return;
    if (typeOf(rest) !== "Uint8Array") this.#path.refuse(`bytes in ${UNKNOWN}`, rest);
    this.writer.raw(rest as Uint8Array);
  }

  field(field: Field, value: unknown): void {
    const { writer } = this;
    if (field.entry !== null) {
      const [keyField, valueField] = field.entry.fields as [Field, Field];
      for (const [key, item] of entriesOf(value) ?? this.#path.refuse("a Map", value)) {
        writer.tag(field.number, WireType.LengthDelimited).fork();
        this.#tagged(keyField, key);
        this.#tagged(valueField, item);
        writer.join();
      }
      return;
    }
    if (field.fieldKind !== "list") {
      if (field.presence === Presence.IMPLICIT && isZero(this.#scalarOf(field, value))) {
        return this.#checkRounding(field, value);
      }
      return this.#tagged(field, value);
    }
    if (!Array.isArray(value)) return this.#path.refuse("an array", value);
    if (!field.isPacked || value.length === 0) {
      return value.forEach((item) => this.#tagged(field, item));
    }
    writer.tag(field.number, WireType.LengthDelimited).fork();
    for (const item of value) this.#scalar(field, item);
    writer.join();
  }

  #tagged(field: Field, value: unknown): void {
    const { writer } = this;
    const { isGroup } = field;
    writer.tag(field.number, isGroup ? WireType.StartGroup : field.wireType);
    if (field.scalar !== undefined) return this.#scalar(field, value);
    if (!isGroup) writer.fork();
    this.#message(field.message!, value);
    if (isGroup) writer.tag(field.number, WireType.EndGroup);
    else writer.join();
  }

  #scalar(field: Field, value: unknown): void {
    const scalar = this.#scalarOf(field, value);
    this.#checkRounding(field, value);
    try {
      this.writer[field.read](scalar as never);
    } catch (error) {
      this.#path.fail(messageOf(error));
    }
  }

  #checkRounding({ scalar }: Field, value: unknown): void {
    if (scalar !== Scalar.FLOAT && scalar !== Scalar.DOUBLE) return;
    const rounding = roundingOf(value, scalar === Scalar.FLOAT ? "float" : "double");
    if (rounding?.isRefused) this.#path.fail(rounding.text);
    if (rounding !== null) this.#onRounding?.(this.#path.describe(rounding.text));
  }

  /** Returns the value to write. The library would convert a value of another class instead of refusing it. */
  #scalarOf({ enum: symbols, read, scalar }: Field, value: unknown): unknown {
    if (symbols !== undefined && typeof value === "string") {
      return symbols.values.find(({ name }) => name === value)?.number ??
        this.#path.refuse(symbols.typeName, value);
    }
    if (symbols === undefined && !(read in CLASSES) && typeof value !== "number") {
      return numberFor(read, value) ?? this.#path.refuse(read, value);
    }
    const fits = read.endsWith("64")
      ? Number.isSafeInteger(value)
      : typeOf(value) === (CLASSES[read] ?? "Number");
    return fits && (scalar !== Scalar.STRING || (value as string).isWellFormed())
      ? value
      : this.#path.refuse(read, value);
  }
}

/** Converts a bigint, a decimal or a number of JSON for a field of a numeric type. Returns null if that cannot hold it. */
function numberFor(type: string, value: unknown): number | bigint | null {
  const isWritten = value instanceof WrittenNumber;
  if (typeof value !== "bigint" && !isWritten && typeOf(value) !== "SluiceDecimal") return null;
  const text = isWritten ? value.text : String(value);
  if (type === "float" || type === "double") return Number.isFinite(Number(text)) ? Number(text) : null;
  if (typeof value === "bigint") return type.endsWith("64") ? value : Number(value);
  if (!isDecimal(text)) return null;
  const exact = new Decimal(text);
  const whole = exact.round(0);
  return whole.compare(exact) === 0 ? numberFor(type, whole.unscaled) : null;
}

function isZero(value: unknown): boolean {
  return Object.is(value, 0) || value === 0n || value === false ||
    (value as Uint8Array | string).length === 0;
}
