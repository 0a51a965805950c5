/**
 * Encodes and parses Protobuf record data in the format of Confluent's serializers: the message indexes, then the
 * message. The indexes are the path to the message type in the schema, starting at the outermost enclosing type. A
 * single 0 means the first type.
 */

import {
  create,
  createFileRegistry,
  type DescFile,
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  type Message,
  type Registry,
  ScalarType,
  toBinary,
} from "@bufbuild/protobuf";
import { isReflectMessage, nestedTypes, reflect, type ReflectMessage } from "@bufbuild/protobuf/reflect";
import {
  type Any,
  BytesValueSchema,
  type DescriptorProto,
  EmptySchema,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";

import { fromBase64 } from "../../core/bytes/base64.ts";
import { ByteReader } from "../../core/bytes/byte_reader.ts";
import { ByteWriter } from "../../core/bytes/byte_writer.ts";
import { reachable } from "../../core/collections/reachable.ts";
import { messageOf } from "../../core/errors.ts";
import { parseExact } from "../../core/text/exact_json.ts";
import { type OnRounding, SchemaError } from "../schema.ts";
import { preparedJson } from "./json_input.ts";
import { resolve } from "./resolve.ts";
import { TypedReader } from "./typed_reader.ts";
import { TypedWriter } from "./typed_writer.ts";

/** The maximum number of message type names listed in an error. */
const MAX_NAMED = 20;

const messagesOf = (file: DescFile) => [...nestedTypes(file)].filter((type) => type.kind === "message");

export const messageNamed = (file: DescFile, name: string): DescMessage | undefined =>
  messagesOf(file).find(({ typeName }) => typeName === name || typeName === `${file.proto.package}.${name}`);

/**
 * Finds a message type by name, with or without the package. Returns the first message type if `name` is omitted.
 * Throws {@link SchemaError} if there is no match.
 */
export function findMessage(file: DescFile, name?: string): DescMessage {
  if (name === undefined) return messageAt(file, [0]);
  const found = messageNamed(file, name);
  if (found !== undefined) return found;
  const names = messagesOf(file).map(({ typeName }) => typeName).slice(0, MAX_NAMED).join(", ");
  throw new SchemaError(`the schema has no message "${name}"; expected one of ${names}`);
}

/** Returns a writer that begins with the message indexes of `type`. */
function writerFor(type: DescMessage): ByteWriter {
  const writer = new ByteWriter();
  const path = pathOf(type);
  for (const number of path.length === 1 && path[0] === 0 ? path : [path.length, ...path]) {
    writer.writeVarint(number);
  }
  return writer;
}

/** Encodes a JSON text as a message of `type`, prefixed with the message indexes. Throws {@link SchemaError}. */
export function encodeData(
  type: DescMessage,
  types: Registry,
  json: string,
  onRounding?: OnRounding,
): Uint8Array {
  const writer = writerFor(type);
  try {
    const value = preparedJson(parseExact(json), type, { types, onRounding });
    writer.writeRaw(toBinary(type, messageOfJson(type, value, types)));
  } catch (error) {
    throw new SchemaError(`Cannot encode the JSON text: ${messageOf(error)}`);
  }
  return writer.toBytes();
}

/**
 * Like `fromJson`, but also takes an `Any` of an unknown type as it is shown: `{"@type": URL, "value": BASE64}`. The
 * library packs only known types, so it packs a stand-in that holds the bytes, which is then replaced.
 */
function messageOfJson(type: DescMessage, json: JsonValue, types: Registry): Message {
  const standIns = new Map<string, DescMessage>();
  const urls = new Map<string, string>();
  let packed: Map<string, string | null> | undefined;
  let open = 0;
  const getMessage = (name: string) => {
    const known = types.getMessage(name);
    const url = known ? null : (packed ??= packedUrls(json)).get(name);
    if (!url) return known;
    if (!standIns.has(name)) standIns.set(name, standInType(standIns.size));
    urls.set(standIns.get(name)!.typeName, url);
    open++;
    return standIns.get(name);
  };
  const message = fromJson(type, json, { registry: { ...types, getMessage } });
  const restore = (one: ReflectMessage): void => {
    if (one.desc.typeName !== "google.protobuf.Any") return childrenOf(one).forEach(restore);
    const any = one.message as Any;
    const url = urls.get(nameIn(any.typeUrl));
    const known = types.getMessage(nameIn(any.typeUrl));
    if (known !== undefined) {
      const inner = fromBinary(known, any.value);
      restore(reflect(known, inner));
      any.value = toBinary(known, inner);
    } else if (url !== undefined) {
      Object.assign(any, { typeUrl: url, value: fromBinary(BytesValueSchema, any.value).value });
      open--;
    }
  };
  if (open > 0) restore(reflect(type, message));
  if (open > 0) throw new SchemaError("an Any of an unknown type is not supported in an extension");
  return message;
}

const nameIn = (url: string) => url.slice(url.lastIndexOf("/") + 1);

/** The type URLs in `json` by type name; null unless each use has the same URL, and a message in base64. */
function packedUrls(json: unknown, found = new Map<string, string | null>()): Map<string, string | null> {
  if (json === null || typeof json !== "object") return found;
  const { "@type": url, value, ...rest } = json as Record<string, unknown>;
  if (typeof url === "string") {
    const isSame = !found.has(nameIn(url)) || found.get(nameIn(url)) === url;
    found.set(
      nameIn(url),
      isSame && Object.keys(rest).length === 0 && typeof value === "string" && isMessage(fromBase64(value))
        ? url
        : null,
    );
  }
  for (const child of Object.values(json)) packedUrls(child, found);
  return found;
}

/** Tells the bytes of a message from the text of a field named `value`, which may look like base64. */
function isMessage(bytes: Uint8Array | null): boolean {
  try {
    return bytes !== null && fromBinary(EmptySchema, bytes) !== undefined;
  } catch {
    return false;
  }
}

/** A type with the one field `bytes value = 1`. */
function standInType(index: number): DescMessage {
  const messageType = [{ ...BytesValueSchema.proto, name: `Packed${index}` }];
  const file = create(FileDescriptorProtoSchema, {
    name: "any",
    package: "sluice.any",
    syntax: "proto3",
    messageType,
  });
  return createFileRegistry(file, () => undefined).getMessage(`sluice.any.Packed${index}`)!;
}

function childrenOf(message: ReflectMessage): ReflectMessage[] {
  return message.fields.filter((field) => field.message && message.isSet(field)).flatMap((field): unknown[] =>
    field.fieldKind === "list"
      ? [...message.get(field)]
      : field.fieldKind === "map"
      ? [...message.get(field).values()]
      : [message.get(field)]
  ).filter((one) => isReflectMessage(one));
}

/** Like {@link encodeData}, for a typed value. */
export function encodeTyped(type: DescMessage, value: unknown, onRounding?: OnRounding): Uint8Array {
  const writer = writerFor(type);
  const typed = new TypedWriter(onRounding);
  typed.message(type, value);
  writer.writeRaw(typed.writer.finish());
  return writer.toBytes();
}

export function readTyped(file: DescFile, data: Uint8Array): unknown {
  const reader = new ByteReader(data);
  const type = readType(file, reader);
  return new TypedReader(data).message(type, [{
    from: reader.position,
    to: data.length,
  }]);
}

/**
 * Returns data of `writer` as the message of the same name in `file`, without the fields that the message in `file`
 * lacks.
 */
export function convertData(file: DescFile, writer: DescFile, data: Uint8Array): Uint8Array {
  const reader = new ByteReader(data);
  const written = readType(writer, reader);
  const type = findMessage(file, written.typeName.slice(writer.proto.package.length).replace(/^\./, ""));
  const converted = writerFor(type);
  converted.writeRaw(resolve(type, written, data.subarray(reader.position)));
  return converted.toBytes();
}

/** Describes a field of the file's messages whose JSON has another name or type than the file says. */
export function jsonSurpriseOf(file: DescFile): string | null {
  const isOwn = ({ typeName }: DescMessage) => !typeName.startsWith("google.protobuf.");
  const all = messagesOf(file);
  const fields = [...reachable(all, (type) => partsOf(type).filter(isOwn))].flatMap(({ fields }) => fields);
  const renamed = fields.filter(({ name, jsonName }) => name !== jsonName).slice(0, MAX_NAMED)
    .map(({ name, jsonName }) => `${name} as ${jsonName}`);
  const bytes = fields.find(({ scalar }) => scalar === ScalarType.BYTES);
  const changes = [...renamed, ...bytes ? [`the bytes of ${bytes.name} as Base64 text`] : []];
  return changes.length === 0 ? null : `Protobuf's fields are read in their JSON form: ${changes.join(", ")}`;
}

/** The message types of the fields of `type`. */
export const partsOf = (type: DescMessage): DescMessage[] =>
  type.fields.flatMap(({ message }) => message ?? []);

function pathOf({ parent, file, proto }: DescMessage): number[] {
  if (parent === undefined) return [file.proto.messageType.indexOf(proto)];
  return [...pathOf(parent), parent.proto.nestedType.indexOf(proto)];
}

/** Reads the message indexes before a message, and returns the message type that they select. */
export function readType(file: DescFile, reader: ByteReader): DescMessage {
  const count = reader.readVarint();
  if (count === 0) return file.messages[0] ?? messageAt(file, [0]);
  if (count < 0 || count > reader.remaining) throw new SchemaError(`invalid message index count ${count}`);
  return messageAt(file, Array.from({ length: count }, () => reader.readVarint()));
}

function messageAt(file: DescFile, path: readonly number[]): DescMessage {
  let found: DescMessage | undefined;
  for (const index of path) {
    const wanted = messageFor(index, found?.proto.nestedType ?? file.proto.messageType);
    found = (found?.nestedMessages ?? file.messages).find(({ proto }) => proto === wanted);
    if (found === undefined) throw new SchemaError(`unknown Protobuf message index ${path.join(", ")}`);
  }
  return found!;
}

/**
 * Finds the message type for an index that a client sent. A record never has a map entry type. If the index selects
 * one, the client has not counted map entry types, so the index is applied again to the list without them.
 */
function messageFor(index: number, messages: readonly DescriptorProto[]): DescriptorProto | undefined {
  if (messages[index]?.options?.mapEntry !== true) return messages[index];
  const others = messages.filter(({ options }) => options?.mapEntry !== true);
  return others[index] ?? others[index - (messages.length - others.length)];
}
