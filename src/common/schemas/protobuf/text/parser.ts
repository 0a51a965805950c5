/** Parses a .proto file (proto2, proto3 or editions), without resolving type names or interpreting options. */

import { create, createRegistry, type Message, ScalarType } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProto_ExtensionRangeSchema,
  DescriptorProto_ReservedRangeSchema,
  DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProto,
  EnumDescriptorProto_EnumReservedRangeSchema as EnumRangeSchema,
  EnumDescriptorProtoSchema,
  EnumValueDescriptorProtoSchema,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  FieldDescriptorProtoSchema,
  file_google_protobuf_descriptor,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  MessageOptionsSchema,
  type MethodDescriptorProto,
  MethodDescriptorProtoSchema,
  OneofDescriptorProtoSchema,
  type ServiceDescriptorProto,
  ServiceDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { escapeBytes, Tokens, unescapeBytes, unescapeString } from "./tokens.ts";

type FieldContainer = Pick<FieldPlace, "fields" | "messages" | "oneofIndex">;

/** Parses the text of a .proto file. Throws {@link SchemaError} for a syntax error. */
export function parseFile(text: string): FileDescriptorProto {
  return new Parser(new Tokens(text)).file();
}

class Parser {
  readonly #tokens: Tokens;
  readonly #file = create(FileDescriptorProtoSchema);

  constructor(tokens: Tokens) {
    this.#tokens = tokens;
  }

  file(): FileDescriptorProto {
    const tokens = this.#tokens;
    const file = this.#file;
    if (tokens.accept("syntax")) {
      tokens.expect("=");
      file.syntax = tokens.string('"proto2" or "proto3"');
      if (file.syntax !== "proto2" && file.syntax !== "proto3") tokens.fail('"proto2" or "proto3" before it');
      tokens.expect(";");
    } else if (tokens.accept("edition")) {
      tokens.expect("=");
      file.syntax = "editions";
      file.edition = Edition[`EDITION_${tokens.string("an edition")}` as keyof typeof Edition] ??
        tokens.fail('an edition such as "2023" before it');
      tokens.expect(";");
    }
    const scope = { types: file.messageType, enums: file.enumType, fields: file.extension };
    const options = this.#statements(() => tokens.isNextKind("end"), () => {
      if (tokens.accept("import")) this.#import();
      else if (tokens.accept("package")) file.package = this.#endOf(tokens.path("the name of a package"));
      else if (tokens.accept("service")) file.service.push(this.#service());
      else if (!this.#declaration({ ...scope, messages: file.messageType }, -1)) {
        tokens.fail("a message, an enum or another declaration");
      }
    });
    setOptions(file, options);
    return file;
  }

  #endOf<T>(statement: T): T {
    this.#tokens.expect(";");
    return statement;
  }

  /** Parses statements until `isEnd`, and returns the `option` statements. Calls `parse` for all other statements. */
  #statements(isEnd: () => boolean, parse: () => void): WrittenOption[] {
    const options: WrittenOption[] = [];
    while (!isEnd()) {
      if (this.#tokens.accept("option")) options.push(this.#endOf(parseOption(this.#tokens)));
      else if (!this.#tokens.accept(";")) parse();
    }
    return options;
  }

  /** Parses statements between braces. */
  #block(parse: () => void): WrittenOption[] {
    this.#tokens.expect("{");
    return this.#statements(() => this.#tokens.accept("}"), parse);
  }

  /** Parses a message, an enum or an `extend` block. Returns false if the next token starts none of them. */
  #declaration(
    scope: FieldContainer & { types: DescriptorProto[]; enums: EnumDescriptorProto[] },
    depth: number,
  ) {
    const tokens = this.#tokens;
    const visibility = tokens.visibility();
    const visible = visibility === 0 ? {} : { visibility };
    if (tokens.accept("message")) {
      const message = create(DescriptorProtoSchema, { name: tokens.take("name", "the name of a message") });
      this.#messageBody(message, depth + 1);
      scope.types.push(Object.assign(message, visible));
    } else if (tokens.accept("enum")) scope.enums.push(Object.assign(this.#enum(), visible));
    else if (tokens.accept("extend")) this.#extend(scope, Math.max(0, depth));
    else return false;
    return true;
  }

  #import(): void {
    const { dependency, publicDependency, weakDependency, optionDependency } = this.#file;
    const list = this.#tokens.accept("option") ? optionDependency : dependency;
    if (this.#tokens.accept("public")) publicDependency.push(dependency.length);
    else if (this.#tokens.accept("weak")) weakDependency.push(dependency.length);
    list.push(this.#endOf(unescapeString(this.#tokens.string("the name of a file"))));
  }

  #messageBody(message: DescriptorProto, depth: number): void {
    const tokens = this.#tokens;
    if (depth > MAX_DEPTH) tokens.fail(`at most ${MAX_DEPTH} levels of messages`);
    // The nested messages that map fields and groups generate must come after the declared messages. The order matters,
    // because clients identify a message by its index.
    const place: FieldContainer = { fields: message.field, messages: [] };
    const scope = { ...place, types: message.nestedType, enums: message.enumType, fields: message.extension };
    const options = this.#block(() => {
      if (tokens.accept("extensions")) this.#extensions(message);
      else if (tokens.accept("reserved")) this.#reserved(message);
      else if (tokens.accept("oneof")) this.#oneof(message, place, depth);
      else if (!this.#declaration(scope, depth)) this.#field(place, depth);
    });
    message.nestedType.push(...place.messages);
    addPresence(message);
    const others = options.filter(({ name }) => name[0]!.namePart !== "map_entry");
    if (others.length < options.length) message.options = create(MessageOptionsSchema, { mapEntry: true });
    setOptions(message, others);
  }

  #field(place: FieldContainer, depth: number): void {
    parseField(this.#tokens, {
      ...place,
      syntax: this.#file.syntax,
      group: (message) => this.#messageBody(message, depth + 1),
    });
  }

  #oneof(message: DescriptorProto, place: FieldContainer, depth: number): void {
    const name = this.#tokens.take("name", "the name of a oneof");
    const oneof = create(OneofDescriptorProtoSchema, { name });
    const oneofIndex = message.oneofDecl.push(oneof) - 1;
    setOptions(oneof, this.#block(() => this.#field({ ...place, oneofIndex }, depth)));
  }

  #extend(place: FieldContainer, depth: number): void {
    const extendee = this.#tokens.path("the name of a message");
    const from = place.fields.length;
    this.#tokens.expect("{");
    while (!this.#tokens.accept("}")) if (!this.#tokens.accept(";")) this.#field(place, depth);
    for (const field of place.fields.slice(from)) field.extendee = extendee;
  }

  #extensions(message: DescriptorProto): void {
    const ranges = this.#ranges(MAX_FIELD_END).map(({ start, end }) =>
      create(DescriptorProto_ExtensionRangeSchema, { start, end: end + 1 })
    );
    const options = this.#endOf(parseOptions(this.#tokens));
    for (const range of ranges) setOptions(range, options);
    message.extensionRange.push(...ranges);
  }

  /** Parses inclusive ranges such as `1, 4 to 9, 20 to max`. All numbers must be below `limit`. */
  #ranges(limit: number): { readonly start: number; readonly end: number }[] {
    const tokens = this.#tokens;
    const ranges: { start: number; end: number }[] = [];
    do {
      const start = tokens.integer("a number");
      let end = start;
      if (tokens.accept("to")) end = tokens.accept("max") ? limit - 1 : tokens.integer('a number or "max"');
      if (end < start || end >= limit) tokens.fail(`a range below ${limit} before it`);
      ranges.push({ start, end });
    } while (tokens.accept(","));
    return ranges;
  }

  #reserved(type: DescriptorProto | EnumDescriptorProto): void {
    const tokens = this.#tokens;
    if (tokens.isNextKind("number") || tokens.isNext("-")) {
      for (const { start, end } of this.#ranges("value" in type ? MAX_ENUM_END : MAX_FIELD_END)) {
        // The end of an enum's range is inclusive; the end of a message's range is exclusive.
        if ("value" in type) type.reservedRange.push(create(EnumRangeSchema, { start, end }));
        else type.reservedRange.push(create(DescriptorProto_ReservedRangeSchema, { start, end: end + 1 }));
      }
    } else {
      const kind = tokens.isNextKind("name") ? "name" : "string";
      do {
        const name = tokens.take(kind, "a number or a name");
        type.reservedName.push(kind === "name" ? name : unescapeString(name));
      } while (tokens.accept(","));
    }
    tokens.expect(";");
  }

  #enum(): EnumDescriptorProto {
    const tokens = this.#tokens;
    const type = create(EnumDescriptorProtoSchema, { name: tokens.take("name", "the name of an enum") });
    const options = this.#block(() => {
      if (tokens.accept("reserved")) return this.#reserved(type);
      const name = tokens.take("name", "the name of a value");
      tokens.expect("=");
      const value = create(EnumValueDescriptorProtoSchema, { name, number: tokens.integer("a number") });
      setOptions(value, this.#endOf(parseOptions(tokens)));
      type.value.push(value);
    });
    setOptions(type, options);
    return type;
  }

  #service(): ServiceDescriptorProto {
    const tokens = this.#tokens;
    const service = create(ServiceDescriptorProtoSchema, {
      name: tokens.take("name", "the name of a service"),
    });
    const options = this.#block(() => {
      if (!tokens.accept("rpc")) tokens.fail('"rpc" or "option"');
      service.method.push(this.#method());
    });
    setOptions(service, options);
    return service;
  }

  #method(): MethodDescriptorProto {
    const tokens = this.#tokens;
    const method = create(MethodDescriptorProtoSchema, { name: tokens.take("name", "the name of a method") });
    tokens.expect("(");
    method.clientStreaming = tokens.accept("stream");
    method.inputType = tokens.path("the type of a request");
    tokens.expect(")");
    tokens.expect("returns");
    tokens.expect("(");
    method.serverStreaming = tokens.accept("stream");
    method.outputType = tokens.path("the type of a response");
    tokens.expect(")");
    if (!tokens.isNext("{")) return this.#endOf(method);
    setOptions(method, this.#block(() => tokens.fail('"option"')));
    return method;
  }
}

/** Gives each `optional` proto3 field its own oneof, as in descriptors. These oneofs follow all other oneofs. */
function addPresence(message: DescriptorProto): void {
  const taken = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
  for (const field of message.field) {
    if (!field.proto3Optional) continue;
    let name = `_${field.name}`;
    while (taken.has(name)) name = `X${name}`;
    taken.add(name);
    field.oneofIndex = message.oneofDecl.push(create(OneofDescriptorProtoSchema, { name })) - 1;
  }
}

// Parses the fields of a message.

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

function parseField(tokens: Tokens, place: FieldPlace): void {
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

// Parses options. Each value is kept as canonical text in `identifierValue`. `options.ts` interprets it later.

/** How deeply messages may be nested, in a schema and in the value of an option. */
const MAX_DEPTH = 64;

/** A registry of the types in Protobuf's descriptor.proto, including the option messages. */
export const DESCRIPTORS = createRegistry(file_google_protobuf_descriptor);

export interface WrittenOption {
  readonly name: readonly NamePart[];
  readonly identifierValue: string;
}

interface NamePart {
  readonly namePart: string;
  readonly isExtension: boolean;
}

/** Parses one option assignment, such as `(my.option).part = VALUE`. */
function parseOption(tokens: Tokens): WrittenOption {
  const name: NamePart[] = [];
  do {
    const isExtension = tokens.accept("(");
    const namePart = isExtension
      ? tokens.path("the name of an option")
      : tokens.take("name", "the name of an option");
    if (isExtension) tokens.expect(")");
    name.push({ namePart, isExtension });
  } while (tokens.accept("."));
  tokens.expect("=");
  return { name, identifierValue: parseValue(tokens, 0) };
}

/** Parses an option list such as `[a = 1, b = 2]`, if present. */
function parseOptions(tokens: Tokens): WrittenOption[] {
  const options: WrittenOption[] = [];
  if (!tokens.accept("[")) return options;
  do options.push(parseOption(tokens)); while (tokens.accept(","));
  tokens.expect("]");
  return options;
}

/** Replaces the options of an element, but keeps its `mapEntry` flag. */
export function setOptions(
  element: Message & { options?: Message | undefined },
  uninterpretedOption: readonly WrittenOption[],
): void {
  if (uninterpretedOption.length === 0 && element.options === undefined) return;
  const type = DESCRIPTORS.getMessage(element.$typeName)!.field["options"]!.message!;
  const { mapEntry } = { mapEntry: false, ...element.options };
  element.options = create(type, { uninterpretedOption, ...mapEntry && { mapEntry } });
}

/** Parses a number or an identifier, such as an enum value, with an optional sign. */
function parseWord(tokens: Tokens): string {
  const sign = tokens.accept("-") ? "-" : (tokens.accept("+"), "");
  return sign +
    (tokens.isNextKind("name") ? tokens.take("name", "a value") : tokens.take("number", "a value"));
}

/** Parses a value in Protobuf's text format and returns it in the canonical layout. */
function parseValue(tokens: Tokens, depth: number): string {
  if (depth > MAX_DEPTH) tokens.fail(`at most ${MAX_DEPTH} levels of messages`);
  if (tokens.isNextKind("string")) return `"${tokens.string("a value")}"`;
  if (tokens.accept("[")) return listText(parseItems(tokens, depth));
  const end = tokens.accept("{") ? "}" : tokens.accept("<") ? ">" : null;
  if (end === null) return parseWord(tokens);
  return `{\n${indent(parseFields(tokens, end, depth))}}`;
}

/** Parses the items of a list, after its opening bracket. */
function parseItems(tokens: Tokens, depth: number): string[] {
  const values: string[] = [];
  while (!tokens.accept("]")) {
    values.push(parseValue(tokens, depth + 1));
    if (!tokens.isNext("]")) tokens.expect(",");
  }
  return values;
}

const listText = (values: readonly string[]) => `[\n${indent(values.join(",\n"))}]`;

/** Parses the fields of a message in text format, up to the closing symbol `end`. A repeated name means a list. */
function parseFields(tokens: Tokens, end: string, depth: number): string {
  const fields = new Map<string, { isList: boolean; readonly values: string[] }>();
  while (!tokens.accept(end)) {
    const { namePart, isExtension } = parseFieldName(tokens);
    const name = isExtension ? `[${namePart}]` : namePart;
    const field = fields.get(name) ?? { isList: false, values: [] };
    const isList = tokens.accept("[");
    field.isList = isList || fields.has(name);
    for (const value of isList ? parseItems(tokens, depth + 1) : [parseValue(tokens, depth + 1)]) {
      field.values.push(value);
    }
    fields.set(name, field);
    if (!tokens.accept(",")) tokens.accept(";");
  }
  return Array.from(
    fields,
    ([name, { isList, values }]) => `${name}: ${isList ? listText(values) : values[0]}`,
  ).join(",\n");
}

/** Parses a field name and the colon after it. The colon is optional before a message value. */
function parseFieldName(tokens: Tokens): NamePart {
  const isExtension = tokens.accept("[");
  let name = isExtension ? tokens.path("the name of a field") : tokens.take("name", "the name of a field");
  if (isExtension) {
    if (tokens.accept("/")) name += `/${tokens.path("the name of a type")}`;
    tokens.expect("]");
  }
  if (!tokens.accept(":") && !tokens.isNext("{") && !tokens.isNext("<")) tokens.fail('":"');
  return { namePart: name, isExtension };
}

/** Parses an options message in Protobuf's text format into a list of options. */
export function parseTextOptions(tokens: Tokens): WrittenOption[] {
  const options: WrittenOption[] = [];
  while (!tokens.isNextKind("end")) {
    options.push({ name: [parseFieldName(tokens)], identifierValue: parseValue(tokens, 0) });
  }
  return options;
}

/** Indents each line by two spaces, including blank lines, as in the canonical text. */
export function indent(text: string): string {
  return text === "" ? "" : `${text.replace(/\n$/, "").replace(/^/gm, "  ")}\n`;
}
