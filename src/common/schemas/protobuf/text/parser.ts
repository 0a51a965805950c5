/** Parses a .proto file (proto2, proto3 or editions), without resolving type names or interpreting options. */

import { create } from "@bufbuild/protobuf";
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
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  MessageOptionsSchema,
  type MethodDescriptorProto,
  MethodDescriptorProtoSchema,
  OneofDescriptorProtoSchema,
  type ServiceDescriptorProto,
  ServiceDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";

import { type FieldPlace, MAX_ENUM_END, MAX_FIELD_END, parseField } from "./field_parser.ts";
import { MAX_DEPTH, parseOption, parseOptions, setOptions, type WrittenOption } from "./option_parser.ts";
import { Tokens, unescapeString } from "./tokens.ts";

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
