/** Parses the fields of a message. */

import { create, ScalarType } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProtoSchema,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  FieldDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";

import { parseOptions, setOptions } from "./option_parser.ts";
import { escapeBytes, type Tokens, unescapeBytes, unescapeString } from "./tokens.ts";

/** Protobuf's built-in scalar types, by name. */
export const SCALARS: ReadonlyMap<string, Type> = new Map(
  Object.entries(ScalarType).flatMap(([name, type]) =>
    typeof type === "number" ? [[name.toLowerCase(), type as number]] : []
  ),
);
const INVALID_MAP_KEY_TYPES = ["double", "float", "bytes"];
/** Field numbers must be below `MAX_FIELD_END`, and enum values must be below `MAX_ENUM_END`. */
export const MAX_FIELD_END = 0x2000_0000;
export const MAX_ENUM_END = 0x8000_0000;

/** The lists that the parser fills: one for fields, and one for the message types of groups and map entries. */
export interface FieldPlace {
  readonly fields: FieldDescriptorProto[];
  readonly messages: DescriptorProto[];
  readonly oneofIndex?: number;
  readonly syntax: string;
  /** Parses the body of a group. */
  group(message: DescriptorProto): void;
}

export function parseField(tokens: Tokens, place: FieldPlace): void {
  const field = create(FieldDescriptorProtoSchema);
  if (place.oneofIndex !== undefined) field.oneofIndex = place.oneofIndex;
  const hasLabel = parseLabel(tokens, field, place);
  const typeName = tokens.path("the type of a field");
  if (typeName === "map" && tokens.accept("<")) {
    if (hasLabel || place.oneofIndex !== undefined) tokens.fail("no label and no oneof for a map");
    return parseMap(tokens, field, place);
  }
  const needsLabel = place.oneofIndex === undefined && place.syntax !== "proto3" &&
    place.syntax !== "editions";
  if (needsLabel && !hasLabel) tokens.fail(`"required", "optional" or "repeated" before ${typeName}`);
  if (typeName === "group" && place.syntax !== "proto3") return parseGroup(tokens, field, place);
  setType(field, typeName);
  parseRest(tokens, field);
  place.fields.push(field);
}

function parseLabel(tokens: Tokens, field: FieldDescriptorProto, place: FieldPlace): boolean {
  field.label = Label.OPTIONAL;
  if (place.oneofIndex !== undefined) return false;
  if (tokens.accept("repeated")) field.label = Label.REPEATED;
  else if (place.syntax !== "proto3" && tokens.accept("required")) field.label = Label.REQUIRED;
  else if (!tokens.accept("optional")) return false;
  else if (place.syntax === "proto3") field.proto3Optional = true;
  return true;
}

/** Sets the type of a field. A named type counts as a message until name resolution finds that it is an enum. */
function setType(field: FieldDescriptorProto, name: string): void {
  const scalar = SCALARS.get(name);
  field.type = scalar ?? Type.MESSAGE;
  if (scalar === undefined) field.typeName = name;
}

/** Parses the part of a field after its type: the name, the number and the options. */
function parseRest(tokens: Tokens, field: FieldDescriptorProto): void {
  field.name = tokens.take("name", "the name of a field");
  parseNumberAndOptions(tokens, field);
  tokens.expect(";");
}

function parseNumberAndOptions(tokens: Tokens, field: FieldDescriptorProto): void {
  tokens.expect("=");
  field.number = tokens.integer("the number of a field");
  if (field.number < 1 || field.number >= MAX_FIELD_END) {
    tokens.fail(`a number from 1 to ${MAX_FIELD_END - 1} for ${field.name}`);
  }
  const options = parseOptions(tokens).filter(({ name: [first], identifierValue: value }) => {
    if (first!.isExtension || !value) return true;
    const text = value.startsWith('"') ? value.slice(1, -1) : value;
    if (first!.namePart === "json_name") field.jsonName = unescapeString(text);
    else if (first!.namePart !== "default") return true;
    // A descriptor stores the default value of a bytes field in escaped form.
    else if (field.type === Type.BYTES) field.defaultValue = escapeBytes(unescapeBytes(text));
    else field.defaultValue = unescapeString(text);
    return false;
  });
  setOptions(field, options);
}

/** Parses the text after `map<`. A map is a list of messages that have a key and a value. */
function parseMap(tokens: Tokens, field: FieldDescriptorProto, { fields, messages }: FieldPlace): void {
  const key = create(FieldDescriptorProtoSchema, { name: "key", number: 1, label: Label.OPTIONAL });
  const value = create(FieldDescriptorProtoSchema, { name: "value", number: 2, label: Label.OPTIONAL });
  const keyType = tokens.path("the type of a key");
  if (!SCALARS.has(keyType) || INVALID_MAP_KEY_TYPES.includes(keyType)) {
    tokens.fail(`a whole number, bool or string before it`);
  }
  setType(key, keyType);
  tokens.expect(",");
  setType(value, tokens.path("the type of a value"));
  tokens.expect(">");
  field.label = Label.REPEATED;
  field.type = Type.MESSAGE;
  parseRest(tokens, field);
  field.typeName = entryName(field.name);
  fields.push(field);
  const entry = { name: field.typeName, field: [key, value], options: { mapEntry: true } };
  messages.push(create(DescriptorProtoSchema, entry));
}

/** The name of a map's entry message: FooBarEntry for foo_bar. */
export function entryName(field: string): string {
  return `${field.replace(/(?:^|_+)([^_]?)/g, (_, first: string) => first.toUpperCase())}Entry`;
}

function parseGroup(tokens: Tokens, field: FieldDescriptorProto, place: FieldPlace): void {
  const name = tokens.take("name", "the name of a group");
  field.name = name.toLowerCase();
  field.type = Type.GROUP;
  field.typeName = name;
  parseNumberAndOptions(tokens, field);
  const message = create(DescriptorProtoSchema, { name });
  place.group(message);
  place.fields.push(field);
  place.messages.push(message);
}
