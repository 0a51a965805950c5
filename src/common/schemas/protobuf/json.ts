/** Converts between Protobuf's JSON mapping and typed values. */

import {
  create,
  type DescEnum,
  type DescField,
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  type Registry,
  ScalarType as Scalar,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { base64Decode } from "@bufbuild/protobuf/wire";
import { EmptySchema, FeatureSet_FieldPresence as Presence, isWrapperDesc } from "@bufbuild/protobuf/wkt";
import { memoized } from "../../core/collections/maps.ts";
import { messageOf } from "../../core/errors.ts";
import { isFields, plainNumber, setField, WrittenNumber } from "../../core/text/exact_json.ts";
import { isNotFinite, roundingOf } from "../floats.ts";
import { quoted } from "../json/text.ts";
import { type JsonOutput, Label } from "../json_output.ts";
import { Path } from "../path.ts";
import type { OnRounding } from "../schema.ts";
import { remarkUnknown, type TypedMessage, TypedReader, UNKNOWN, zeroOf } from "./typed_reader.ts";
import { TypedWriter } from "./typed_writer.ts";
import { type Field, fieldOf, layoutOfMessage } from "./wire.ts";

// Converts Protobuf's JSON mapping to typed values, which `TypedWriter` validates and encodes. The library's `fromJson`
// reads only the well-known types: it rounds long numbers, reads "0x10" as 16, and takes no `Any` of an unknown type.

const GOOGLE = "google.protobuf.";
const BASE64 = /^[\w+/-]*={0,2}$/;
const NUMBER = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:(\.\d+)|\.)?(e[+-]?\d+)?$/i;
const DURATION = /^-?\d+(?:\.\d{1,9})?s$/;

/** How a message is written in JSON: as a string, as arbitrary JSON, as its only field, as an `Any`, or as an object. */
const jsonFormOf = memoized((type: DescMessage) => {
  if (/^google\.protobuf\.(?:Timestamp|Duration|FieldMask)$/.test(type.typeName)) return "text";
  if (/^google\.protobuf\.(?:Struct|Value|ListValue)$/.test(type.typeName)) return "json";
  return isWrapperDesc(type) ? "wrapper" : type.typeName === `${GOOGLE}Any` ? "any" : "fields";
});

/** The type of the content of an `Any`. */
const packedType = (url: string, types: Registry) => types.getMessage(url.slice(url.lastIndexOf("/") + 1));

const fieldsByName = memoized((type: DescMessage) =>
  new Map(layoutOfMessage(type).fields.flatMap((one) => [[one.name, one], [one.jsonName, one]]))
);

export class JsonInput {
  readonly #path = new Path();
  readonly #types: Registry;
  readonly #onRounding: OnRounding | undefined;

  constructor(types: Registry, onRounding?: OnRounding) {
    this.#types = types;
    this.#onRounding = onRounding;
  }

  /** Converts a value from `parseExact`. Throws `SchemaError`. */
  message(type: DescMessage, json: unknown): TypedMessage {
    const form = jsonFormOf(type);
    if (form === "text" || form === "json") return { [UNKNOWN]: this.#wellKnown(type, json) };
    if (form === "wrapper") return { value: this.#value(layoutOfMessage(type).fields[0]!, json) };
    if (!isFields(json)) return this.#path.refuse(type.typeName, json);
    if (form === "any") return Object.keys(json).length === 0 ? {} : this.#any(json);
    const message: TypedMessage = {};
    let extensions: TypedWriter | undefined;
    for (const [name, value] of Object.entries(json)) {
      const field = fieldsByName(type).get(name);
      const known = field ?? this.#extension(type, name);
      if (field && Object.hasOwn(message, field.name)) this.#path.fail(`${field.name} is set twice`);
      this.#path.enter(name);
      const typed = this.#field(known, value);
      if (field) setField(message, field.name, typed);
      else if (typed !== null) {
        (extensions ??= new TypedWriter(this.#onRounding, this.#path)).field(known, typed);
      }
      this.#path.leave();
    }
    return extensions ? { ...message, [UNKNOWN]: extensions.writer.finish() } : message;
  }

  #extension(type: DescMessage, name: string): Field {
    const found = /^\[.*\]$/.test(name) ? this.#types.getExtension(name.slice(1, -1)) : undefined;
    if (found?.extendee.typeName === type.typeName) return fieldOf(found as unknown as DescField);
    return this.#path.fail(`${type.typeName} has no field ${quoted(name)}`);
  }

  #field(field: Field, json: unknown): unknown {
    if (field.entry === null && field.fieldKind !== "list") return this.#value(field, json);
    if (json === null) return null;
    if (field.entry === null) return Array.isArray(json) ? json.map((one) => this.#value(field, one)) : json;
    if (!isFields(json)) return this.#path.refuse("an object", json);
    const [keyField, valueField] = field.entry.fields as [Field, Field];
    const entries = new Map<unknown, unknown>();
    for (const [name, value] of Object.entries(json)) {
      const key = keyField.scalar === Scalar.STRING ? name : this.#mapKey(name);
      if (entries.has(key)) this.#path.fail(`the key ${name} is set twice`);
      entries.set(key, this.#value(valueField, value));
    }
    return entries;
  }

  #mapKey(name: string): unknown {
    return name === "true" || name === "false"
      ? name === "true"
      : /^[+-]?\d{1,99}$/.test(name)
      ? BigInt(name)
      : name;
  }

  /** A value of the wrong kind is returned unchanged, and the writer refuses it. */
  #value({ message, enum: symbols, scalar }: Field, json: unknown): unknown {
    if (json === null && message?.typeName !== `${GOOGLE}Value`) {
      return symbols?.typeName === `${GOOGLE}NullValue` ? 0 : null;
    }
    if (scalar === undefined) return this.message(message!, json);
    if (symbols !== undefined) return this.#symbol(symbols, plainNumber(json));
    if (scalar === Scalar.STRING || scalar === Scalar.BOOL) return json;
    if (scalar === Scalar.BYTES) return bytesOf(json) ?? this.#path.refuse("base64", json);
    if (isNotFinite(json)) return Number(json);
    // JSON means the digits that were written: 1152921504606847000 is not the double 1152921504606846976.
    if (Number.isInteger(json) && !Number.isSafeInteger(json)) return new WrittenNumber(String(json));
    const [text, sign = "", whole, fraction = "", exponent = ""] =
      typeof json === "string" && NUMBER.exec(json) || [];
    return text === undefined ? json : new WrittenNumber(sign + (whole || "0") + fraction + exponent);
  }

  #symbol({ values, open, typeName }: DescEnum, json: unknown): unknown {
    const found = values.find(({ name, number }) => name === json || number === json) ??
      values.find(({ jsonName }) => jsonName === json);
    return found?.number ?? (open ? json : this.#path.refuse(typeName, json));
  }

  /** The content of an unknown type is taken as it is shown: `{"@type": URL, "value": BASE64}`. */
  #any({ "@type": url, ...rest }: Readonly<Record<string, unknown>>): TypedMessage {
    if (typeof url !== "string" || url === "") return this.#path.fail('an Any needs the field "@type"');
    const type = packedType(url, this.#types);
    const isNested = Object.keys(rest).join() === "value";
    if (type !== undefined) {
      const content = this.message(type, isNested && jsonFormOf(type) !== "fields" ? rest["value"] : rest);
      return { type_url: url, value: TypedWriter.bytesOf(type, content, this.#onRounding, this.#path) };
    }
    const value = isNested ? bytesOf(rest["value"]) : null;
    if (value !== null && isMessage(value)) return { type_url: url, value };
    return this.#path.fail(
      `the schema does not import the type ${quoted(url)}; expected its message in base64 as "value"`,
    );
  }

  /** The library would read February 30 as a day in March, and "1s500ms" as "1s". */
  #wellKnown(type: DescMessage, json: unknown): Uint8Array {
    const { typeName } = type;
    if (typeName === `${GOOGLE}Duration` && !DURATION.test(String(json))) {
      this.#path.fail(`invalid ${typeName} ${quoted(json)}; expected seconds such as "1.5s"`);
    }
    const day = String(json).slice(0, 10);
    if (typeName === `${GOOGLE}Timestamp` && new Date(`${day}T00:00:00Z`).toJSON()?.slice(0, 10) !== day) {
      this.#path.fail(`invalid ${typeName} ${quoted(json)}; expected a valid RFC 3339 date`);
    }
    const prepared = this.#withDoubles(json);
    try {
      return toBinary(type, fromJson(type, prepared));
    } catch (error) {
      return this.#path.fail(messageOf(error));
    }
  }

  /** `google.protobuf.Value` stores all numbers as doubles, and the library would write U+FFFD for invalid text. */
  #withDoubles(json: unknown): JsonValue {
    if (Array.isArray(json)) return json.map((one) => this.#withDoubles(one));
    if (isFields(json)) {
      return Object.fromEntries(this.#withDoubles(Object.entries(json)) as [string, JsonValue][]);
    }
    if (typeof json === "string" && !json.isWellFormed()) {
      this.#path.fail(`${quoted(json)} is not valid Unicode`);
    }
    if (!(json instanceof WrittenNumber)) return json as JsonValue;
    const rounding = roundingOf(json, "double");
    if (rounding?.isRefused || !Number.isFinite(Number(json.text))) {
      this.#path.fail(
        `${quoted(json)} does not fit in ${GOOGLE}Value, where it is rounded to a double; put it in quotes`,
      );
    }
    if (rounding !== null) this.#onRounding?.(this.#path.describe(rounding.text));
    return Number(json.text);
  }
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

// Prints the typed values of Protobuf in its JSON mapping. The library's `toJson` rejects a whole message if one field
// has no JSON form, so it prints only the well-known types and messages with extensions.

const VALID = { isBreach: false };

const labeledFields = memoized((type: DescMessage) =>
  layoutOfMessage(type).fields.map((field) => ({ field, label: new Label(field.jsonName) }))
);
const jsonNames = memoized(({ values }: DescEnum) => new Map(values.map((one) => [one.name, one.jsonName])));

/** `types` has the types that an `Any` may contain, and the extensions. */
export function printMessage(
  type: DescMessage,
  value: TypedMessage,
  types: Registry,
  output: JsonOutput,
): void {
  const form = jsonFormOf(type);
  const unknown = value[UNKNOWN] as Uint8Array | undefined;
  const isExtended = unknown !== undefined && type.proto.extensionRange.length > 0;
  if (isExtended) output.lose("number", "the 64-bit integers of a message with extensions are read as text");
  if ((form === "text" || form === "json" || isExtended) && printByLibrary(type, value, types, output)) {
    return;
  }
  if (unknown !== undefined) remarkUnknown(unknown, output);
  if (form === "any") return printAny(value, types, output);
  const fields = labeledFields(type);
  if (form === "wrapper") {
    return printValue(fields[0]!.field, value["value"] ?? zeroOf(fields[0]!.field), types, output);
  }
  const start = output.position;
  for (const { field, label } of fields) {
    const isSet = Object.hasOwn(value, field.name);
    if (!isSet && (field.presence !== Presence.IMPLICIT || output.purpose === "check")) continue;
    output.member(label);
    printField(field, isSet ? value[field.name] : zeroOf(field), types, output);
    output.path.leave();
  }
  output.enclose(start, "{}");
}

function printField(field: Field, value: unknown, types: Registry, output: JsonOutput): void {
  if (field.entry === null && field.fieldKind !== "list") return printValue(field, value, types, output);
  const printItem = (item: unknown) => printValue(field.entry?.fields[1] ?? field, item, types, output);
  if (field.entry === null) output.array(value as unknown[], printItem);
  else output.object(value as Map<unknown, unknown>, printItem);
}

function printValue(field: Field, value: unknown, types: Registry, output: JsonOutput): void {
  if (field.scalar === undefined) printMessage(field.message!, value as TypedMessage, types, output);
  else if (field.enum?.typeName === "google.protobuf.NullValue") output.json("null");
  else if (typeof value === "string") output.string(field.enum ? jsonNames(field.enum).get(value)! : value);
  else if (typeof value === "number") output.float(value);
  else if (field.scalar === Scalar.BYTES) output.json(`"${(value as Uint8Array).toBase64()}"`);
  else output.json(typeof value === "bigint" && output.purpose !== "value" ? `"${value}"` : `${value}`);
}

/** The content of an `Any` is printed as base64 if the schema lacks its type. */
function printAny(any: TypedMessage, types: Registry, output: JsonOutput): void {
  const { type_url: url = "", value: bytes = new Uint8Array(0) } = any as {
    type_url?: string;
    value?: Uint8Array;
  };
  if (url === "" && bytes.length === 0) return output.json("{}");
  const type = packedType(url, types);
  output.json('{"@type":');
  output.string(url);
  if (type === undefined) {
    output.remark(
      `the schema does not import the type "${url.slice(0, 200)}", so its value is shown as base64`,
      VALID,
    );
    return output.json(`,"value":"${bytes.toBase64()}"}`);
  }
  const isNested = jsonFormOf(type) !== "fields";
  if (isNested) output.json(',"value":');
  const start = output.position;
  output.enter("value");
  printMessage(
    type,
    new TypedReader(bytes, output).message(type, [{ from: 0, to: bytes.length }]),
    types,
    output,
  );
  output.path.leave();
  // The fields of an ordinary message belong in the same object as "@type", so its opening brace becomes a comma.
  if (!isNested && output.position > start + 2) return void (output.buffer[start] = 0x2c);
  if (!isNested) output.position = start;
  output.json("}");
}

/** Returns false if the JSON mapping cannot represent the value, such as a time after the year 9999. */
function printByLibrary(
  type: DescMessage,
  value: TypedMessage,
  types: Registry,
  output: JsonOutput,
): boolean {
  try {
    const message = jsonFormOf(type) === "text"
      ? create(type, value)
      : fromBinary(type, TypedWriter.bytesOf(type, value));
    output.json(JSON.stringify(toJson(type, message, { registry: types, alwaysEmitImplicit: true })));
    return true;
  } catch (error) {
    output.remark(`${messageOf(error)}; its fields are shown`, VALID);
    return false;
  }
}
