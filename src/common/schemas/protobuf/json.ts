/**
 * Compiles Protobuf messages into functions that read the binary encoding, and write its JSON mapping. The library's
 * `toJson` rejects a whole message if one field has no JSON form, so it prints only the well-known types and messages
 * with extensions.
 */

import {
  create,
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType as Scalar,
  toJson,
} from "@bufbuild/protobuf";
import { FeatureSet_FieldPresence as Presence } from "@bufbuild/protobuf/wkt";
import { memoized } from "../../core/collections/maps.ts";
import { messageOf } from "../../core/errors.ts";
import { bytesFrom } from "../encoding.ts";
import { type JsonOutput, Label } from "../json_output.ts";
import { typedEncoders } from "./encode.ts";
import { jsonFormOf, packedType, takesNull } from "./json_input.ts";
import { type TypedMessage, TypedReader } from "./typed_reader.ts";
import { eachItem, type Field, layoutOfMessage, type Ranges } from "./wire.ts";

const VALID = { isBreach: false };
const QUOTE = 0x22;
const COMMA = 0x2c;
const ABSENT: Ranges = [];

/** Prints the value whose occurrences are in `ranges`. Without any, it prints the zero value. */
type Print = (ranges: Ranges, source: TypedReader, output: JsonOutput) => void;

/** The printers of one schema. Each message type is compiled once. */
export class Printers {
  /** The types that an `Any` may contain, and the extensions. */
  readonly #types: Registry;
  readonly of: (type: DescMessage) => Print = memoized((type: DescMessage) => this.#compile(type));

  constructor(types: Registry) {
    this.#types = types;
  }

  #compile(type: DescMessage): Print {
    const form = jsonFormOf(type);
    if (form === "any") {
      return (ranges, source, output) => this.#printAny(source.message(type, ranges), source, output);
    }
    if (form === "wrapper") {
      const layout = layoutOfMessage(type);
      const print = this.#value(layout.fields[0]!);
      return (ranges, source, output) => {
        const [found = ABSENT] = source.find(layout, ranges);
        source.remarkUnknown();
        print(found, source, output);
      };
    }
    const printFields = this.#message(type);
    if (form === "fields") return printFields;
    return (ranges, source, output) => {
      if (!this.#printByLibrary(type, source.message(type, ranges), output)) {
        printFields(ranges, source, output);
      }
    };
  }

  /** The printers of the fields are created lazily, because a message can be recursive. */
  #message(type: DescMessage): Print {
    const layout = layoutOfMessage(type);
    const isExtensible = type.proto.extensionRange.length > 0;
    const compileFields = () =>
      layout.fields.map((field) => ({
        name: field.name,
        isRequired: field.isRequired,
        showsZero: field.presence === Presence.IMPLICIT,
        label: new Label(field.jsonName),
        print: this.#field(field),
      }));
    let fields: ReturnType<typeof compileFields> | undefined;
    return (ranges, source, output) => {
      let found = source.find(layout, ranges);
      if (isExtensible && source.hasUnknown) {
        output.lose("number", "the 64-bit integers of a message with extensions are read as text");
        if (this.#printByLibrary(type, source.message(type, ranges), output)) return;
        found = source.find(layout, ranges);
      }
      source.remarkUnknown();
      fields ??= compileFields();
      const start = output.position;
      for (let at = 0; at < fields.length; at++) {
        const { name, isRequired, showsZero, label, print } = fields[at]!;
        if (found[at] === undefined && isRequired) source.onBreach(`the required field ${name} is missing`);
        if (found[at] === undefined && (!showsZero || output.purpose === "check")) continue;
        output.label(label);
        output.enter(name);
        print(found[at] ?? ABSENT, source, output);
        output.path.leave();
      }
      output.enclose(start, "{}");
    };
  }

  #field(field: Field): Print {
    if (field.entry !== null) return this.#map(field);
    const print = this.#value(field);
    if (field.fieldKind !== "list") return print;
    return (ranges, source, output) => {
      const start = output.position;
      let index = 0;
      eachItem(field, ranges, source, (range) => {
        output.writeUint8(COMMA);
        output.enter(index++);
        print([range], source, output);
        output.path.leave();
      });
      output.enclose(start, "[]");
    };
  }

  #map({ entry }: Field): Print {
    const [keyField, valueField] = entry!.fields as [Field, Field];
    const print = this.#value(valueField);
    return (ranges, source, output) => {
      const entries = new Map<string, Ranges>();
      for (const range of ranges) {
        const [keys = ABSENT, values = ABSENT] = source.find(entry!, [range]);
        source.remarkUnknown();
        const key = String(source.value(keyField, keys));
        // The last value of a key is shown, but the others must be valid too.
        if (entries.has(key)) source.value(valueField, entries.get(key)!);
        entries.set(key, values);
      }
      const start = output.position;
      for (const [key, values] of entries) {
        output.json(`,${JSON.stringify(key)}:`);
        output.enter(key);
        print(values, source, output);
        output.path.leave();
      }
      output.enclose(start, "{}");
    };
  }

  #value(field: Field): Print {
    const { scalar, enum: symbols } = field;
    if (scalar === undefined) return this.of(field.message!);
    if (symbols !== undefined) {
      const jsonNames = new Map<unknown, string>(
        symbols.values.map(({ name, jsonName }) => [name, jsonName]),
      );
      const isNull = takesNull(field);
      return (ranges, source, output) => {
        const value = source.value(field, ranges);
        if (isNull) output.json("null");
        else if (typeof value === "string") output.string(jsonNames.get(value)!);
        else output.long(value as number);
      };
    }
    switch (scalar) {
      case Scalar.STRING: {
        const invalid = { isBreach: field.isStrictText };
        return (ranges, { bytes }, output) => {
          const last = ranges[ranges.length - 1];
          output.utf8(bytes, last?.from ?? 0, last?.to ?? 0, invalid);
        };
      }
      case Scalar.BYTES:
        return (ranges, source, output) =>
          output.json(`"${(source.value(field, ranges) as Uint8Array).toBase64()}"`);
      case Scalar.BOOL:
        return (ranges, source, output) => output.json(source.value(field, ranges) ? "true" : "false");
      case Scalar.FLOAT:
      case Scalar.DOUBLE:
        return (ranges, source, output) => output.float(source.value(field, ranges) as number);
      default: {
        const isWide = field.read.endsWith("64");
        return (ranges, source, output) => {
          const isQuoted = isWide && output.purpose !== "value";
          if (isQuoted) output.writeUint8(QUOTE);
          output.long(source.value(field, ranges) as number | bigint);
          if (isQuoted) output.writeUint8(QUOTE);
        };
      }
    }
  }

  /** The content of an `Any` is printed as base64 if the schema lacks its type. */
  #printAny(any: TypedMessage, source: TypedReader, output: JsonOutput): void {
    const { type_url: url = "", value: bytes = new Uint8Array(0) } = any as {
      type_url?: string;
      value?: Uint8Array;
    };
    source.remarkUnknown();
    if (url === "" && bytes.length === 0) return output.json("{}");
    const type = packedType(url, this.#types);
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
    this.of(type)([{ from: 0, to: bytes.length }], new TypedReader(bytes, output), output);
    output.path.leave();
    // The fields of an ordinary message belong in the same object as "@type", so its opening brace becomes a comma.
    if (!isNested && output.position > start + 2) return void (output.buffer[start] = COMMA);
    if (!isNested) output.position = start;
    output.json("}");
  }

  /** Returns false if the JSON mapping cannot represent the value, such as a time after the year 9999. */
  #printByLibrary(type: DescMessage, value: TypedMessage, output: JsonOutput): boolean {
    try {
      const message = jsonFormOf(type) === "text"
        ? create(type, value)
        : fromBinary(type, bytesFrom(typedEncoders.of(type), value));
      output.json(JSON.stringify(toJson(type, message, { registry: this.#types, alwaysEmitImplicit: true })));
      return true;
    } catch (error) {
      output.remark(`${messageOf(error)}; its fields are shown`, VALID);
      return false;
    }
  }
}
