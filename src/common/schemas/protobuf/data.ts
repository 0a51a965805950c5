/**
 * Encodes and parses Protobuf record data in the format of Confluent's serializers: the message indexes, then the
 * message. The indexes are the path to the message type in the schema, starting at the outermost enclosing type. A
 * single 0 means the first type.
 */

import { type DescFile, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import type { DescriptorProto } from "@bufbuild/protobuf/wkt";

import { ByteReader } from "../../core/bytes/byte_reader.ts";
import { ByteWriter } from "../../core/bytes/byte_writer.ts";
import { reachable } from "../../core/collections/reachable.ts";
import { bytesFrom, type Write } from "../encoding.ts";
import type { JsonOutput } from "../json_output.ts";
import { type OnRounding, SchemaError } from "../schema.ts";
import { typedEncoders } from "./encode.ts";
import type { Printers } from "./json.ts";
import { resolve } from "./resolve.ts";
import { TypedReader } from "./typed_reader.ts";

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

/** The message indexes that precede the data of `type`. */
export function indexesOf(type: DescMessage): Uint8Array {
  return writerFor(type).toBytes();
}

/** Returns the function that encodes a typed value as a message of `type`, prefixed with the message indexes. */
export function typedEncoderOf(type: DescMessage): (value: unknown, onRounding?: OnRounding) => Uint8Array {
  const indexes = indexesOf(type);
  const writeMessage = typedEncoders.of(type);
  const write: Write = (value, sink) => {
    sink.writer.writeRaw(indexes);
    writeMessage(value, sink);
  };
  return (value, onRounding) => bytesFrom(write, value, { onRounding });
}

/** The records of a batch share their reader, because creating one costs more than decoding a record. */
let lastReader: TypedReader | undefined;

export function writeJson(file: DescFile, printers: Printers, data: ByteReader, output: JsonOutput): void {
  const type = readType(file, data);
  if (lastReader?.bytes !== data.bytes || lastReader.output !== output) {
    lastReader = new TypedReader(data.bytes, output);
  }
  printers.of(type)([{ from: data.position, to: data.end }], lastReader, output);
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
