/** From JSON to Avro's binary encoding (specification 1.12, "Binary Encoding"). */

import { ByteWriter } from "../../core/byte_writer.ts";
import { isFields, printExact } from "../../core/exact_json.ts";
import type { Long } from "../../core/long.ts";
import { encodeUtf8 } from "../../core/utf8.ts";
import { Path } from "../path.ts";
import { ownOf } from "./defaults.ts";
import { bothReadings, describe, type ScalarType, storedOf } from "./scalars.ts";
import { type AvroType, nameOf, type RecordType, type UnionType } from "./types.ts";
import { choicesOf, closestChoice, defaultChoice } from "./unions.ts";

/** How much of a value a message quotes, in characters. */
const MAX_SHOWN = 100;

/** The bytes for a value of JSON. Throws {@link SchemaError} where it is none of the type. */
export function encode(type: AvroType, value: unknown): Uint8Array {
  const encoder = new Encoder();
  encoder.value(type, value, false);
  return encoder.writer.toBytes();
}

class Encoder {
  readonly writer = new ByteWriter();
  readonly #path = new Path();

  /** `isDefault` for a default value in the schema, which has neither union branches nor readable forms. */
  value(type: AvroType, value: unknown, isDefault: boolean): void {
    switch (type.kind) {
      case "array":
        if (!Array.isArray(value)) return this.#refuse(type, value);
        return this.#items(
          value.map((item, index) => [index, item]),
          (item) => this.value(type.items, item, isDefault),
        );
      case "map":
        if (!isFields(value)) return this.#refuse(type, value);
        return this.#items(Object.entries(value), (item, key) => {
          this.#bytes(encodeUtf8(String(key)));
          this.value(type.values, item, isDefault);
        });
      case "record":
        return this.#record(type, value, isDefault);
      case "union":
        return this.#union(type, value, isDefault);
      default:
        return this.#scalar(type, value, isDefault);
    }
  }

  #items(
    entries: readonly (readonly [string | number, unknown])[],
    write: (item: unknown, key: string | number) => void,
  ): void {
    if (entries.length > 0) this.writer.writeVarlong(entries.length);
    for (const [key, item] of entries) this.#into(key, () => write(item, key));
    this.writer.writeVarlong(0);
  }

  #record(type: RecordType, value: unknown, isDefault: boolean): void {
    if (!isFields(value)) return this.#refuse(type, value);
    let given = 0;
    for (const field of type.fields) {
      const own = ownOf(value, field.name);
      if (own !== undefined) given++;
      this.#into(field.name, () => {
        if (own !== undefined) this.value(field.type, own, isDefault);
        else if (field.default !== undefined) this.value(field.type, field.default, true);
        else this.#path.fail("the field is missing and has no default");
      });
    }
    if (given === Object.keys(value).length) return;
    const names = new Set(type.fields.map((field) => field.name));
    const unknown = Object.keys(value).filter((name) => !names.has(name));
    this.#path.fail(`${type.fullName} has no field ${unknown.join(", ").slice(0, MAX_SHOWN)}`);
  }

  #union(type: UnionType, value: unknown, isDefault: boolean): void {
    const [choice = closestChoice(type, value), second] = isDefault
      ? [defaultChoice(type, value)]
      : choicesOf(type, value);
    if (choice === undefined) return this.#refuse(type, value);
    if (second !== undefined) {
      const names = [choice, second].map(({ index }) => `{"${nameOf(type.branches[index]!)}": ...}`);
      this.#path.fail(`${shown(value)} matches more than one union branch: write ${names.join(" or ")}`);
    }
    this.writer.writeVarlong(choice.index);
    this.value(type.branches[choice.index]!, choice.value, isDefault);
  }

  #scalar(type: ScalarType, value: unknown, isDefault: boolean): void {
    const stored = storedOf(type, value, isDefault);
    if (stored === undefined) return this.#refuse(type, value);
    const both = isDefault ? null : bothReadings(type, value);
    if (both !== null) {
      this.#path.fail(
        `${shown(value)} is ambiguous: it is ${both[0]} as digits, and ${both[1]} as bytes in Avro's JSON ` +
          "encoding; write the number without quotes",
      );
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
        return this.#float(4, (view) => view.setFloat32(0, stored as number, true));
      case "double":
        return this.#float(8, (view) => view.setFloat64(0, stored as number, true));
      case "enum":
        return this.writer.writeVarlong(type.symbols.indexOf(stored as string));
      case "string":
        return this.#bytes(encodeUtf8(stored as string));
      case "bytes":
        return this.#bytes(stored as Uint8Array);
      case "fixed":
        return this.writer.writeRaw(stored as Uint8Array);
    }
  }

  #into(step: string | number, write: () => void): void {
    this.#path.enter(step);
    write();
    this.#path.leave();
  }

  #float(size: number, write: (view: DataView) => void): void {
    const bytes = new Uint8Array(size);
    write(new DataView(bytes.buffer));
    this.writer.writeRaw(bytes);
  }

  #bytes(bytes: Uint8Array): void {
    this.writer.writeVarlong(bytes.length);
    this.writer.writeRaw(bytes);
  }

  #refuse(type: AvroType, value: unknown): never {
    const wanted = describe(type);
    return this.#path.fail(`expected ${wanted.slice(0, MAX_SHOWN)}, not ${shown(value)}`);
  }
}

function shown(value: unknown): string {
  const text = printExact(value);
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}...` : text;
}
