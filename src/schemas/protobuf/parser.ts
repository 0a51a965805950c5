/**
 * Parses a .proto file: proto2, proto3 and editions. Names of types are not resolved yet, and values of options not
 * interpreted.
 */

import { create } from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  DescriptorProto_ExtensionRangeSchema,
  DescriptorProto_ReservedRangeSchema,
  DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProto,
  EnumDescriptorProto_EnumReservedRangeSchema,
  EnumDescriptorProtoSchema,
  EnumOptionsSchema,
  EnumValueDescriptorProtoSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  type FieldDescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  MessageOptionsSchema,
  type MethodDescriptorProto,
  MethodDescriptorProtoSchema,
  MethodOptionsSchema,
  OneofDescriptorProtoSchema,
  OneofOptionsSchema,
  type ServiceDescriptorProto,
  ServiceDescriptorProtoSchema,
  ServiceOptionsSchema,
  type UninterpretedOption,
} from "@bufbuild/protobuf/wkt";

import { type FieldPlace, MAX_ENUM_END, MAX_FIELD_END, parseField } from "./field_parser.ts";
import { MAX_DEPTH, parseOption, parseOptions, setOptions } from "./option_parser.ts";
import { Tokens, unescapeString } from "./tokens.ts";

/**
 * The most types that a schema may declare. Those of a file are linked in one turn, which takes ten milliseconds for a
 * thousand.
 */
const MAX_TYPES = 5_000;

/** Throws {@link SchemaError}. */
export function parseFile(text: string): FileDescriptorProto {
  return new Parser(new Tokens(text)).file();
}

class Parser {
  readonly #tokens: Tokens;
  readonly #file = create(FileDescriptorProtoSchema);
  #types = 0;

  constructor(tokens: Tokens) {
    this.#tokens = tokens;
  }

  file(): FileDescriptorProto {
    const tokens = this.#tokens;
    const file = this.#file;
    const options: UninterpretedOption[] = [];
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
    while (!tokens.isNextKind("end")) {
      const visibility = tokens.visibility();
      if (tokens.accept(";")) continue;
      else if (tokens.accept("import")) this.#import();
      else if (tokens.accept("package")) file.package = this.#endOf(tokens.path("the name of a package"));
      else if (tokens.accept("option")) options.push(this.#endOf(parseOption(tokens)));
      else if (tokens.accept("message")) file.messageType.push(visibleAs(visibility, this.#message(0)));
      else if (tokens.accept("enum")) file.enumType.push(visibleAs(visibility, this.#enum()));
      else if (tokens.accept("service")) file.service.push(this.#service());
      else if (tokens.accept("extend")) {
        this.#extend({ fields: file.extension, messages: file.messageType }, 0);
      } else tokens.fail("a message, an enum or another declaration");
    }
    setOptions(file, FileOptionsSchema, options);
    return file;
  }

  #endOf<T>(statement: T): T {
    this.#tokens.expect(";");
    return statement;
  }

  /** Parses what is between braces. Returns the options; `parse` is called for everything else. */
  #block(parse: () => void): UninterpretedOption[] {
    const tokens = this.#tokens;
    const options: UninterpretedOption[] = [];
    tokens.expect("{");
    while (!tokens.accept("}")) {
      if (tokens.accept(";")) continue;
      else if (tokens.accept("option")) options.push(this.#endOf(parseOption(tokens)));
      else parse();
    }
    return options;
  }

  #import(): void {
    const { dependency, publicDependency, weakDependency, optionDependency } = this.#file;
    const list = this.#tokens.accept("option") ? optionDependency : dependency;
    if (this.#tokens.accept("public")) publicDependency.push(dependency.length);
    else if (this.#tokens.accept("weak")) weakDependency.push(dependency.length);
    list.push(this.#endOf(unescapeString(this.#tokens.string("the name of a file"))));
  }

  /** Parses a message, after the word `message`. */
  #message(depth: number): DescriptorProto {
    const message = create(DescriptorProtoSchema, {
      name: this.#tokens.take("name", "the name of a message"),
    });
    this.#messageBody(message, depth);
    return message;
  }

  #messageBody(message: DescriptorProto, depth: number): void {
    const tokens = this.#tokens;
    this.#countType();
    if (depth > MAX_DEPTH) tokens.fail(`at most ${MAX_DEPTH} levels of messages`);
    const options: UninterpretedOption[] = [];
    // Clients refer to nested messages by index; generated ones come last.
    const place = { fields: message.field, messages: [] as DescriptorProto[] };
    tokens.expect("{");
    while (!tokens.accept("}")) {
      const visibility = tokens.visibility();
      if (tokens.accept(";")) continue;
      else if (tokens.accept("option")) options.push(this.#endOf(parseOption(tokens)));
      else if (tokens.accept("message")) {
        message.nestedType.push(visibleAs(visibility, this.#message(depth + 1)));
      } else if (tokens.accept("enum")) message.enumType.push(visibleAs(visibility, this.#enum()));
      else if (tokens.accept("extend")) {
        this.#extend({ fields: message.extension, messages: place.messages }, depth);
      } else if (tokens.accept("extensions")) this.#extensions(message);
      else if (tokens.accept("reserved")) this.#reserved(message, MAX_FIELD_END);
      else if (tokens.accept("oneof")) this.#oneof(message, place, depth);
      else this.#field(place, depth);
    }
    message.nestedType.push(...place.messages);
    addPresence(message);
    const uninterpretedOption = options.filter(({ name }) => name[0]!.namePart !== "map_entry");
    if (options.length > 0) {
      const mapEntry = uninterpretedOption.length < options.length;
      message.options = create(MessageOptionsSchema, {
        uninterpretedOption,
        ...(mapEntry ? { mapEntry } : {}),
      });
    }
  }

  #countType(): void {
    if (++this.#types > MAX_TYPES) this.#tokens.fail(`at most ${MAX_TYPES} messages and enums`);
  }

  #field(place: Pick<FieldPlace, "fields" | "messages" | "oneofIndex">, depth: number): void {
    parseField(this.#tokens, {
      ...place,
      syntax: this.#file.syntax,
      group: (message) => this.#messageBody(message, depth + 1),
    });
  }

  #oneof(message: DescriptorProto, place: Pick<FieldPlace, "fields" | "messages">, depth: number): void {
    const name = this.#tokens.take("name", "the name of a oneof");
    const oneof = create(OneofDescriptorProtoSchema, { name });
    const oneofIndex = message.oneofDecl.push(oneof) - 1;
    setOptions(oneof, OneofOptionsSchema, this.#block(() => this.#field({ ...place, oneofIndex }, depth)));
  }

  #extend(
    place: { readonly fields: FieldDescriptorProto[]; readonly messages: DescriptorProto[] },
    depth: number,
  ) {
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
    for (const range of ranges) setOptions(range, ExtensionRangeOptionsSchema, options);
    message.extensionRange.push(...ranges);
  }

  /** `1, 4 to 9, 20 to max`, with both ends. `limit` is one behind the highest number. */
  #ranges(limit: number): { readonly start: number; readonly end: number }[] {
    const tokens = this.#tokens;
    const ranges: { start: number; end: number }[] = [];
    do {
      const start = tokens.integer("a number");
      const end = !tokens.accept("to")
        ? start
        : tokens.accept("max")
        ? limit - 1
        : tokens.integer('a number or "max"');
      if (end < start || end >= limit) tokens.fail(`a range below ${limit} before it`);
      ranges.push({ start, end });
    } while (tokens.accept(","));
    return ranges;
  }

  #reserved(type: DescriptorProto | EnumDescriptorProto, limit: number): void {
    const tokens = this.#tokens;
    if (tokens.isNextKind("number") || tokens.isNext("-")) {
      const ranges = this.#ranges(limit);
      // The end of an enum's range belongs to it, and that of a message's does not.
      if (type.$typeName === "google.protobuf.EnumDescriptorProto") {
        type.reservedRange.push(
          ...ranges.map((each) => create(EnumDescriptorProto_EnumReservedRangeSchema, each)),
        );
      } else {
        for (const { start, end } of ranges) {
          type.reservedRange.push(create(DescriptorProto_ReservedRangeSchema, { start, end: end + 1 }));
        }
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
    this.#countType();
    const type = create(EnumDescriptorProtoSchema, { name: tokens.take("name", "the name of an enum") });
    const options = this.#block(() => {
      if (tokens.accept("reserved")) return this.#reserved(type, MAX_ENUM_END);
      const name = tokens.take("name", "the name of a value");
      tokens.expect("=");
      const value = create(EnumValueDescriptorProtoSchema, { name, number: tokens.integer("a number") });
      setOptions(value, EnumValueOptionsSchema, this.#endOf(parseOptions(tokens)));
      type.value.push(value);
    });
    setOptions(type, EnumOptionsSchema, options);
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
    setOptions(service, ServiceOptionsSchema, options);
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
    setOptions(method, MethodOptionsSchema, this.#block(() => tokens.fail('"option"')));
    return method;
  }
}

/** Puts each field that is `optional` in proto3 into a oneof of its own, behind all others, as descriptors have it. */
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

function visibleAs<T extends object>(visibility: number, type: T): T {
  return visibility === 0 ? type : Object.assign(type, { visibility });
}
