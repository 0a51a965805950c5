/**
 * From Protobuf's binary encoding to its JSON mapping. The library gives up a whole message for one field that it
 * cannot show, and takes several times as long (scripts/bench/schemas.ts). It is left the rare types.
 */

import {
  type DescEnum,
  type DescField,
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType as Scalar,
  toJson,
} from "@bufbuild/protobuf";
import { AnySchema, FeatureSet_FieldPresence as Presence, isWrapperDesc } from "@bufbuild/protobuf/wkt";

import { toBase64 } from "../../core/base64.ts";
import type { ByteReader } from "../../core/byte_reader.ts";
import { concatenate } from "../../core/byte_writer.ts";
import { messageOf } from "../../core/errors.ts";
import type { JsonOutput } from "../json_output.ts";
import { numberOf, type Span, spansOf, type WireField } from "./wire.ts";

/** Well-known types with a JSON form of their own. */
const SPECIAL = /^google\.protobuf\.(?:Timestamp|Duration|FieldMask|Struct|Value|ListValue)$/;
const LONGS = [Scalar.INT64, Scalar.UINT64, Scalar.SINT64, Scalar.FIXED64, Scalar.SFIXED64];
const VALID = { isBreach: false };

/** A field, or the key or value of a map. */
interface Field extends WireField {
  readonly declared: DescField;
  readonly message: DescMessage | undefined;
  readonly enum: DescEnum | undefined;
  /** A comma, its name and a colon. */
  readonly label: string;
  /** For a map: the key and the value, by their numbers. */
  readonly entry: ReadonlyMap<number, Field> | null;
}

type Spans = readonly Span<Field>[];

interface Plan {
  readonly form: "fields" | "wrapper" | "any" | "library";
  /** In the order of their numbers. */
  readonly fields: readonly Field[];
  readonly byNumber: ReadonlyMap<number, Field>;
}

function planOf(type: DescMessage): Plan {
  const fields = type.fields.map(fieldOf).sort((a, b) => a.number - b.number);
  const isRare = SPECIAL.test(type.typeName) || type.proto.extensionRange.length > 0;
  const form = type.typeName === AnySchema.typeName
    ? "any"
    : isRare
    ? "library"
    : isWrapperDesc(type)
    ? "wrapper"
    : "fields";
  return { form, fields, byNumber: new Map(fields.map((field) => [field.number, field])) };
}

function fieldOf(declared: DescField): Field {
  const { number, oneof, message, fieldKind } = declared;
  const field: Field = {
    ...{
      declared,
      number,
      oneof,
      message,
      enum: declared.enum,
      isRepeated: fieldKind === "list",
      entry: null,
    },
    scalar: declared.enum === undefined ? declared.scalar : Scalar.INT32,
    label: `,${JSON.stringify(declared.jsonName)}:`,
  };
  if (fieldKind !== "map") return field;
  const key = { ...field, number: 1, scalar: declared.mapKey, message: undefined, enum: undefined };
  return { ...field, scalar: undefined, entry: new Map([[1, key], [2, { ...field, number: 2 }]]) };
}

export class Decoder {
  readonly #types: Registry;
  readonly #plans = new Map<DescMessage, Plan>();
  #output!: JsonOutput;

  /** `types` has what an Any may hold. */
  constructor(types: Registry) {
    this.#types = types;
  }

  decode(type: DescMessage, { bytes, position, end }: ByteReader, output: JsonOutput): void {
    this.#output = output;
    this.#message(type, bytes, position, end);
  }

  #message(type: DescMessage, data: Uint8Array, from: number, to: number): void {
    let plan = this.#plans.get(type);
    if (plan === undefined) this.#plans.set(type, plan = planOf(type));
    if (plan.form === "any") return this.#any(data.subarray(from, to));
    if (plan.form === "library" && this.#byLibrary(type, data.subarray(from, to))) return;
    const spans = spansOf(plan.byNumber, { data, from, to }, this.#output);
    if (plan.form === "wrapper") this.#single(plan.fields[0]!, data, spans, 0, spans.length);
    else this.#fields(plan.fields, data, spans);
  }

  #fields(fields: readonly Field[], data: Uint8Array, spans: Spans): void {
    const output = this.#output;
    const start = output.position;
    let at = 0;
    for (const field of fields) {
      const first = at;
      const { presence, jsonName } = field.declared;
      while (at < spans.length && spans[at]!.field === field) at++;
      if (at === first && (presence !== Presence.IMPLICIT || output.purpose === "check")) {
        if (presence === Presence.LEGACY_REQUIRED) output.remark(`the required field ${jsonName} is missing`);
        continue;
      }
      output.json(field.label);
      output.enter(jsonName);
      if (field.isRepeated) this.#list(data, spans.slice(first, at));
      else if (field.entry !== null) this.#map(field.entry, data, spans.slice(first, at));
      else this.#single(field, data, spans, first, at);
      output.path.leave();
    }
    if (output.position === start) output.json(",");
    // The first comma becomes the opening brace.
    output.buffer[start] = 0x7b;
    output.json("}");
  }

  /** The last value of a field counts, and those of a message are merged. Without any it has its zero value. */
  #single(field: Field, data: Uint8Array, spans: Spans, first: number, end: number): void {
    if (field.message !== undefined && end - first > 1) {
      const whole = concatenate(spans.slice(first, end).map(({ from, to }) => data.subarray(from, to)));
      this.#value(field, whole, 0, whole.length);
    } else if (end > first) this.#value(field, data, spans[end - 1]!.from, spans[end - 1]!.to);
    else this.#value(field, data, 0, 0);
  }

  #list(data: Uint8Array, spans: Spans): void {
    const output = this.#output;
    spans.forEach(({ field, from, to }, index) => {
      output.json(index === 0 ? "[" : ",");
      output.enter(index);
      this.#value(field, data, from, to);
      output.path.leave();
    });
    output.json(spans.length === 0 ? "[]" : "]");
  }

  #map(entry: ReadonlyMap<number, Field>, data: Uint8Array, spans: Spans): void {
    const output = this.#output;
    const [key, value] = [entry.get(1)!, entry.get(2)!];
    const values = new Map<string, Spans>();
    const start = output.position;
    for (const { from, to } of spans) {
      const parts = spansOf(entry, { data, from, to }, output);
      const keys = parts.filter(({ field }) => field === key).length;
      this.#single(key, data, parts, 0, keys);
      const text = output.textFrom(start);
      values.set(
        key.scalar === Scalar.STRING ? text : `"${text.replace(/"|\\ud800/g, "")}"`,
        parts.slice(keys),
      );
      output.position = start;
    }
    for (const [name, parts] of values) {
      output.json(`${output.position === start ? "{" : ","}${name}:`);
      output.enter(name.slice(1, -1));
      this.#single(value, data, parts, 0, parts.length);
      output.path.leave();
    }
    output.json(values.size === 0 ? "{}" : "}");
  }

  #value(
    { message, scalar, enum: symbols, declared }: Field,
    data: Uint8Array,
    from: number,
    to: number,
  ): void {
    const output = this.#output;
    if (scalar === undefined) return this.#message(message!, data, from, to);
    if (scalar === Scalar.BYTES) return output.json(`"${toBase64(data.subarray(from, to))}"`);
    if (scalar === Scalar.STRING) {
      if (!output.string(data, from, to)) {
        output.remark("the text is not UTF-8", { isBreach: declared.utf8Validation });
      }
      return;
    }
    const value = numberOf(scalar, data, from, to);
    if (symbols?.typeName === "google.protobuf.NullValue") output.json("null");
    else if (symbols !== undefined) {
      output.json(JSON.stringify(symbols.value[Number(value)]?.jsonName ?? value));
    } else if (scalar === Scalar.BOOL) output.json(value === 0 ? "false" : "true");
    else if (!LONGS.includes(scalar)) output.json(Number.isFinite(value) ? `${value}` : `"${value}"`);
    else if (output.purpose === "value") output.long(value);
    else output.json(`"${value}"`);
  }

  /** A message of a type that the schema does not import is shown as base64. */
  #any(data: Uint8Array): void {
    const output = this.#output;
    const { typeUrl, value } = fromBinary(AnySchema, data);
    if (typeUrl === "" && value.length === 0) return output.json("{}");
    const type = this.#types.getMessage(typeUrl.slice(typeUrl.lastIndexOf("/") + 1));
    const isNested = type === undefined || SPECIAL.test(type.typeName) || isWrapperDesc(type) ||
      type.typeName === AnySchema.typeName;
    output.json(`{"@type":${JSON.stringify(typeUrl)}${isNested ? ',"value":' : ""}`);
    const start = output.position;
    if (type === undefined) {
      output.remark(
        `the schema does not import the type "${typeUrl.slice(0, 200)}"; its value is base64`,
        VALID,
      );
      return output.json(`"${toBase64(value)}"}`);
    }
    output.enter("value");
    this.#message(type, value, 0, value.length);
    output.path.leave();
    if (!isNested && output.position > start + 2) return void (output.buffer[start] = 0x2c);
    if (!isNested) output.position = start;
    output.json("}");
  }

  /** False for a value that the mapping has no form for, such as a time after the year 9999. */
  #byLibrary(type: DescMessage, data: Uint8Array): boolean {
    const message = fromBinary(type, data);
    try {
      this.#output.json(
        JSON.stringify(toJson(type, message, { registry: this.#types, alwaysEmitImplicit: true })),
      );
      return true;
    } catch (error) {
      this.#output.remark(`${messageOf(error)}; its fields are shown`, VALID);
      return false;
    }
  }
}
