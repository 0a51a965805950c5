/**
 * The data of records: in front of a message the path to its type, as Confluent's serializers write it, then the message
 * itself.
 */

import { type DescFile, type DescMessage, fromJson, toBinary } from "@bufbuild/protobuf";
import type { Registry } from "@bufbuild/protobuf";
import type { DescriptorProto } from "@bufbuild/protobuf/wkt";

import { ByteReader } from "../../core/byte_reader.ts";
import { ByteWriter } from "../../core/byte_writer.ts";
import { messageOf } from "../../core/errors.ts";
import { parseExact } from "../../core/exact_json.ts";
import type { JsonOutput } from "../json_output.ts";
import { SchemaError } from "../schema.ts";
import type { Decoder } from "./decode.ts";
import { preparedJson } from "./json_input.ts";

/** How many messages an error lists. */
const MAX_NAMED = 20;
const FIRST = [0];

/** Writes the JSON of a record's message. */
export function decodeData(file: DescFile, decoder: Decoder, data: ByteReader, output: JsonOutput): void {
  const path = readPath(data);
  decoder.decode(path === FIRST && file.messages[0] || messageAt(file, path), data, output);
}

/** The full name of the type that a message has. Throws {@link SchemaError}. */
export function typeNameIn(file: DescFile, data: Uint8Array): string {
  try {
    return messageAt(file, readPath(new ByteReader(data))).typeName;
  } catch (error) {
    throw new SchemaError(`Cannot determine the message type: ${messageOf(error)}`);
  }
}

/** A type of message, and the path to it: its index, and before it those of the messages around it. */
export interface PlacedMessage {
  readonly type: DescMessage;
  readonly path: readonly number[];
}

/** Throws {@link SchemaError} for a file without messages. */
export function firstMessage(file: DescFile): PlacedMessage {
  return { type: messageAt(file, [0]), path: [0] };
}

/** Finds a message by its name, with or without the package. Throws {@link SchemaError}. */
export function findMessage(file: DescFile, name: string): PlacedMessage {
  const all = [...placed(file.proto.messageType, file.messages, [])];
  const wanted = [name, `${file.proto.package}.${name}`];
  const found = all.find(({ type }) => wanted.includes(type.typeName));
  if (found !== undefined) return found;
  const names = all.map(({ type }) => type.typeName).slice(0, MAX_NAMED).join(", ");
  throw new SchemaError(`the schema has no message "${name}"; expected one of ${names}`);
}

function* placed(
  protos: readonly DescriptorProto[],
  types: readonly DescMessage[],
  around: readonly number[],
): Generator<PlacedMessage> {
  for (const type of types) {
    const path = [...around, protos.indexOf(type.proto)];
    yield { type, path };
    yield* placed(type.proto.nestedType, type.nestedMessages, path);
  }
}

/** A message in data: the path to its type, and the JSON text. */
export function encodeData({ type, path }: PlacedMessage, types: Registry, json: string): Uint8Array {
  const writer = new ByteWriter();
  writePath(writer, path);
  try {
    const value = preparedJson(parseExact(json), type, types);
    writer.writeRaw(toBinary(type, fromJson(type, value, { registry: types })));
  } catch (error) {
    throw new SchemaError(`Cannot encode the JSON text: ${messageOf(error)}`);
  }
  return writer.toBytes();
}

function writePath(writer: ByteWriter, path: readonly number[]): void {
  if (path.length === 1 && path[0] === 0) return writer.writeVarint(0);
  writer.writeVarint(path.length);
  for (const index of path) writer.writeVarint(index);
}

/** The indexes of a message and of those around it, outermost first. A single 0 means the first message. */
function readPath(reader: ByteReader): readonly number[] {
  const count = reader.readVarint();
  if (count === 0) return FIRST;
  if (count < 0 || count > reader.remaining) throw new SchemaError(`invalid message index count ${count}`);
  return Array.from({ length: count }, () => reader.readVarint());
}

function messageAt(file: DescFile, path: readonly number[]): DescMessage {
  let around: readonly DescriptorProto[] = file.proto.messageType;
  let messages = file.messages;
  let found: DescMessage | undefined;
  for (const index of path) {
    const wanted = messageFor(index, around);
    found = messages.find(({ proto }) => proto === wanted);
    if (found === undefined) throw new SchemaError(`the schema has no message at ${path.join(", ")}`);
    around = found.proto.nestedType;
    messages = found.nestedMessages;
  }
  return found!;
}

/**
 * The message that a client refers to. Map entries are never sent, so a path that leads to one comes from a client
 * that counts entries differently.
 */
function messageFor(index: number, messages: readonly DescriptorProto[]): DescriptorProto | undefined {
  if (messages[index]?.options?.mapEntry !== true) return messages[index];
  const others = messages.filter(({ options }) => options?.mapEntry !== true);
  return others[index] ?? others[index - (messages.length - others.length)];
}
