/**
 * Compiles Protobuf messages into encoders, which write the fields in the order of their numbers. An encoder takes
 * either Protobuf's JSON mapping or typed values: the lossless JavaScript form that applications use, with the field
 * names of the .proto file, and with bigint, Map and Uint8Array values.
 */

import { type DescField, type DescMessage, type Registry, ScalarType as Scalar } from "@bufbuild/protobuf";
import { WireType } from "@bufbuild/protobuf/wire";
import { FeatureSet_FieldPresence as Presence, isWrapperDesc } from "@bufbuild/protobuf/wkt";

import { memoized } from "../../core/collections/maps.ts";
import { isFields } from "../../core/text/exact_json.ts";
import { bytesFrom, type Sink, type Write } from "../encoding.ts";
import { quoted } from "../json/text.ts";
import { entriesOf, isRecord, typeOf } from "../typed.ts";
import {
  jsonFormOf,
  mapKeyOf,
  packedType,
  scalarInputOf,
  takesNull,
  unknownContentOf,
  wellKnownBytes,
} from "./json_input.ts";
import { scalarEncoderOf } from "./scalars.ts";
import { UNKNOWN } from "./typed_reader.ts";
import { type Field, fieldOf, layoutOfMessage } from "./wire.ts";

const tagOf = ({ number }: Field, wireType: WireType) => (number << 3 | wireType) >>> 0;

/** The encoders for one form of values. Each message type is compiled once. */
export class Encoders {
  /** For JSON: the types that an `Any` may contain, and the extensions. Null for typed values. */
  readonly #types: Registry | null;
  /** Returns the encoder of a message's content, without a tag or a size. */
  readonly of: (type: DescMessage) => Write = memoized((type: DescMessage) => this.#compile(type));
  readonly #extension = memoized((declared: DescField) => this.#member(fieldOf(declared)));

  constructor(types: Registry | null) {
    this.#types = types;
  }

  #compile(type: DescMessage): Write {
    if (this.#types === null) return this.#message(type);
    switch (jsonFormOf(type)) {
      case "text":
      case "json":
        return (json, sink) => sink.writer.writeRaw(wellKnownBytes(type, json, sink));
      case "wrapper": {
        const write = this.#field(layoutOfMessage(type).fields[0]!);
        return (json, sink) => void (json === null || write(json, sink));
      }
      case "any":
        return this.#any(type, this.#types);
      case "fields":
        return this.#message(type);
    }
  }

  /** The encoders of the fields are created lazily, because a message can be recursive. */
  #message(type: DescMessage): Write {
    const { fields } = layoutOfMessage(type);
    const isJson = this.#types !== null;
    const indexes = new Map(
      fields.flatMap(({ name, jsonName }, at) => [[name, at], [isJson ? jsonName : name, at]]),
    );
    const oneofs = type.oneofs.map(({ name, fields: parts }) => ({
      name,
      indexes: parts.map((part) => fields.findIndex(({ number }) => number === part.number)),
    }));
    // The JSON of a wrapper has no field "value", so messages do not name one.
    const namesFields = !isWrapperDesc(type);
    let compiled: readonly Member[] | undefined;
    return (value, sink) => {
      const { path } = sink;
      if (!isRecord(value)) return path.refuse(type.typeName, value);
      const members = compiled ??= fields.map((field) => this.#member(field));
      const given = new Array<unknown>(members.length);
      let others: string[] | undefined;
      for (const name of Object.keys(value)) {
        const index = indexes.get(name);
        if (index === undefined) (others ??= []).push(this.#checkOtherName(type, name, sink));
        else if (given[index] !== undefined) path.fail(`${members[index]!.name} is set twice`);
        else given[index] = value[name];
      }
      for (const oneof of oneofs) checkOneof(oneof, { members, given }, sink);
      for (let at = 0; at < members.length; at++) {
        const member = members[at]!;
        const isGiven = isSet(member, given[at]);
        if (!isGiven && !member.isRequired) continue;
        if (namesFields) path.enter(member.name);
        if (!isGiven) path.fail("the required field is missing");
        member.write(given[at], sink);
        if (namesFields) path.leave();
      }
      if (others !== undefined) { for (const name of others) this.#writeOther(name, value[name], sink); }
    };
  }

  /** Besides its fields, a typed value may have the bytes of unknown fields, and JSON may have extensions. */
  #checkOtherName({ typeName }: DescMessage, name: string, { path }: Sink): string {
    if (this.#types === null) {
      return name === UNKNOWN ? name : path.fail(`${typeName} has no field ${name.slice(0, 100)}`);
    }
    const found = /^\[.*\]$/.test(name) ? this.#types.getExtension(name.slice(1, -1)) : undefined;
    return found?.extendee.typeName === typeName
      ? name
      : path.fail(`${typeName} has no field ${quoted(name)}`);
  }

  #writeOther(name: string, value: unknown, sink: Sink): void {
    if (this.#types === null) {
      if (value === null) return;
      if (typeOf(value) !== "Uint8Array") sink.path.refuse(`bytes in ${UNKNOWN}`, value);
      return sink.writer.writeRaw(value as Uint8Array);
    }
    const member = this.#extension(this.#types.getExtension(name.slice(1, -1)) as unknown as DescField);
    sink.path.enter(name);
    if (isSet(member, value)) member.write(value, sink);
    sink.path.leave();
  }

  #any(any: DescMessage, types: Registry): Write {
    return (json, sink) => {
      const { path } = sink;
      if (!isFields(json)) return path.refuse(any.typeName, json);
      if (Object.keys(json).length === 0) return;
      const { "@type": url, ...rest } = json;
      if (typeof url !== "string" || url === "") return path.fail('an Any needs the field "@type"');
      const type = packedType(url, types);
      const isNested = Object.keys(rest).join() === "value";
      const value = type === undefined
        ? unknownContentOf(isNested ? rest["value"] : null)
        : bytesFrom(this.of(type), isNested && jsonFormOf(type) !== "fields" ? rest["value"] : rest, sink);
      if (value !== null) return typedEncoders.of(any)({ type_url: url, value }, sink);
      path.fail(
        `the schema does not import the type ${quoted(url)}; expected its message in base64 as "value"`,
      );
    };
  }

  #member(field: Field): Member {
    const { name, isRequired, fieldKind } = field;
    const isSingle = fieldKind !== "list" && fieldKind !== "map";
    const isNullSet = this.#types !== null && isSingle && takesNull(field);
    return { name, isRequired, isNullSet, write: this.#field(field) };
  }

  /** Compiles the encoder of a field that is set. */
  #field(field: Field): Write {
    if (field.entry !== null) return this.#map(field, field.entry.fields as [Field, Field]);
    if (field.fieldKind !== "list") {
      return this.#tagged(field, { omitsZero: field.presence === Presence.IMPLICIT });
    }
    const { isPacked } = field;
    const write = isPacked ? this.#scalar(field, { tag: null, omitsZero: false }) : this.#tagged(field);
    const tag = tagOf(field, WireType.LengthDelimited);
    return (items, sink) => {
      if (!Array.isArray(items)) return sink.path.refuse("an array", items);
      if (items.length === 0) return;
      const start = isPacked ? beginSized(tag, sink) : -1;
      for (let at = 0; at < items.length; at++) write(items[at], sink);
      if (isPacked) sink.writer.endSized(start);
    };
  }

  #map(field: Field, [keyField, valueField]: readonly [Field, Field]): Write {
    const isJson = this.#types !== null;
    const hasQuotedKeys = isJson && keyField.scalar !== Scalar.STRING;
    const writeKey = typedEncoders.#tagged(keyField);
    const writeValue = this.#tagged(valueField);
    const tag = tagOf(field, WireType.LengthDelimited);
    return (value, sink) => {
      const entries = entriesOf(value) ?? sink.path.refuse(isJson ? "an object" : "a Map", value);
      // Two names, such as "1" and "01", can stand for the same key.
      const seen = hasQuotedKeys ? new Set() : null;
      for (const [name, item] of entries) {
        const key = hasQuotedKeys ? mapKeyOf(name as string) : name;
        if (seen?.has(key)) sink.path.fail(`the key ${name} is set twice`);
        seen?.add(key);
        const start = beginSized(tag, sink);
        writeKey(key, sink);
        writeValue(item, sink);
        sink.writer.endSized(start);
      }
    };
  }

  /** Compiles the encoder of one value with its tag. */
  #tagged(field: Field, { omitsZero } = { omitsZero: false }): Write {
    const { isGroup } = field;
    const tag = tagOf(field, isGroup ? WireType.StartGroup : field.wireType);
    if (field.scalar !== undefined) return this.#scalar(field, { tag, omitsZero });
    const { typeName } = field.message!;
    const write = this.of(field.message!);
    const isNullSet = this.#types !== null && takesNull(field);
    const endTag = tagOf(field, WireType.EndGroup);
    return (value, sink) => {
      if (value === null && !isNullSet) sink.path.refuse(typeName, value);
      sink.writer.writeUvarint(tag);
      const start = isGroup ? -1 : sink.writer.beginSized();
      write(value, sink);
      if (isGroup) sink.writer.writeUvarint(endTag);
      else sink.writer.endSized(start);
    };
  }

  /** The items of a packed field have no `tag`. */
  #scalar(
    field: Field,
    { tag, omitsZero }: { readonly tag: number | null; readonly omitsZero: boolean },
  ): Write {
    const typedOf = this.#types === null ? null : scalarInputOf(field);
    const write = scalarEncoderOf(field);
    return (value, sink) => {
      const { writer } = sink;
      const start = writer.position;
      if (tag !== null) writer.writeUvarint(tag);
      const isZero = write(typedOf === null ? value : typedOf(value, sink.path), sink);
      if (isZero && omitsZero) writer.position = start;
    };
  }
}

export const typedEncoders: Encoders = new Encoders(null);

/** A compiled field of a message. */
interface Member {
  readonly name: string;
  readonly isRequired: boolean;
  /** Whether null is a value, and not the absence of one. */
  readonly isNullSet: boolean;
  readonly write: Write;
}

function isSet({ isNullSet }: Member, value: unknown): boolean {
  return value !== undefined && (value !== null || isNullSet);
}

function checkOneof(
  { name, indexes }: { readonly name: string; readonly indexes: readonly number[] },
  { members, given }: { readonly members: readonly Member[]; readonly given: readonly unknown[] },
  { path }: Sink,
): void {
  const set = indexes.filter((at) => isSet(members[at]!, given[at]));
  if (set.length < 2) return;
  path.fail(`${set.map((at) => members[at]!.name).join(" and ")} are set, but ${name} takes only one`);
}

function beginSized(tag: number, { writer }: Sink): number {
  writer.writeUvarint(tag);
  return writer.beginSized();
}
