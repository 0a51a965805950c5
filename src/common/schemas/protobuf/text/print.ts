/** Prints a Protobuf schema exactly as Confluent's registry does: same order, same white space, no comments. */

import { clone, isFieldSet, isMessage } from "@bufbuild/protobuf";
import { protoCamelCase } from "@bufbuild/protobuf/reflect";
import {
  type DescriptorProto,
  DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProto,
  EnumDescriptorProtoSchema,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  type MethodDescriptorProto,
  type ServiceDescriptorProto,
  type UninterpretedOption,
} from "@bufbuild/protobuf/wkt";
import { compareTexts } from "../../../core/collections/lists.ts";
import { holdersIn } from "./options.ts";
import { entryName, indent, MAX_ENUM_END, MAX_FIELD_END, parseFile, SCALARS, setOptions } from "./parser.ts";
import { escapeString } from "./tokens.ts";

const SCALAR_NAMES: ReadonlyMap<Type, string> = new Map([...SCALARS].map(([name, type]) => [type, name]));

/** A schema element with options in the textual form that `parser.ts` produces. */
interface WithOptions {
  readonly options?: { readonly uninterpretedOption: readonly UninterpretedOption[] } | undefined;
}

export function printFile(file: FileDescriptorProto): string {
  return new Printer(file).file();
}

class Printer {
  readonly #file: FileDescriptorProto;

  constructor(file: FileDescriptorProto) {
    this.#file = file;
  }

  file(): string {
    const { syntax, edition, dependency, publicDependency, weakDependency } = this.#file;
    const imports = (kind: string, isWanted: (index: number) => boolean) =>
      dependency.filter((_, index) => isWanted(index)).map((name) =>
        `import ${kind}"${escapeString(name)}";\n`
      );
    const { messageType, extension } = this.#file;
    const inline = inlineMessages(messageType, extension);
    const others = [...publicDependency, ...weakDependency];
    return (syntax === "editions" ? `edition = "${Edition[edition]?.replace("EDITION_", "")}";\n` : "") +
      (syntax === "proto2" || syntax === "proto3" ? `syntax = "${syntax}";\n` : "") +
      (this.#file.package === "" ? "" : `package ${this.#file.package};\n`) +
      [
        [
          ...imports("", (index) => !others.includes(index)),
          ...imports("weak ", (index) => weakDependency.includes(index)),
          ...imports("public ", (index) => publicDependency.includes(index)),
          ...this.#file.optionDependency.map((name) => `import option "${escapeString(name)}";\n`),
        ],
        optionLines(this.#file),
        [...this.#messages(messageType, inline), ...this.#file.enumType.map(enumeration)],
        this.#extensions(extension, inline),
        this.#file.service.map(service),
      ].filter((lines) => lines.length > 0).map((lines) => `\n${lines.join("")}`).join("");
  }

  #messages(messages: readonly DescriptorProto[], inline: Inline): string[] {
    return messages.filter((message) => inline.get(message.name) !== message).map((message) =>
      `${VISIBILITIES[message.visibility]}message ${message.name} ${this.#body(message)}`
    );
  }

  #body(message: DescriptorProto): string {
    const { field: fields, nestedType, enumType, extension, extensionRange, oneofDecl } = message;
    const inline = inlineMessages(nestedType, [...fields, ...extension]);
    const print = (field: FieldDescriptorProto) => this.#field(field, inline);
    const members = new Map(oneofDecl.map((_, index) => [index, [] as FieldDescriptorProto[]]));
    for (const field of fields) if (isInOneof(field)) members.get(field.oneofIndex)?.push(field);
    return block([
      reservedLines(message),
      [...(message.options?.mapEntry ? ["option map_entry = true;\n"] : []), ...optionLines(message)],
      fields.filter((field) => !isInOneof(field)).map(print),
      [...members].filter(([, list]) => list.length > 0).map(([index, list]) =>
        `oneof ${oneofDecl[index]!.name} ${block([optionLines(oneofDecl[index]!), list.map(print)])}`
      ),
      extensionRange.map((range) =>
        `extensions ${rangeText(range.start, range.end - 1, MAX_FIELD_END)}${
          optionList(optionTexts(range))
        };\n`
      ),
      this.#extensions(extension, inline),
      [...this.#messages(nestedType, inline), ...enumType.map(enumeration)],
    ]);
  }

  #field(field: FieldDescriptorProto, inline: Inline): string {
    const { name, number, type, typeName } = field;
    const options = optionList(fieldOptions(field));
    const message = inline.get(lastName(typeName));
    if (type === Type.GROUP) {
      const body = message === undefined ? "{}\n" : this.#body(message);
      return `${this.#label(field)}group ${lastName(typeName)} = ${number}${options} ${body}`;
    }
    const isMap = message?.options?.mapEntry && message.name === entryName(name);
    const typeOrMap = isMap
      ? `map<${message.field.map(typeText).join(", ")}>`
      : `${this.#label(field)}${typeText(field)}`;
    return `${typeOrMap} ${name} = ${number}${options};\n`;
  }

  #label(field: FieldDescriptorProto): string {
    if (field.label === Label.REPEATED) return "repeated ";
    if (field.label === Label.REQUIRED) return "required ";
    const isProto2 = this.#file.syntax === "" || this.#file.syntax === "proto2";
    return field.proto3Optional || (isProto2 && !isInOneof(field)) ? "optional " : "";
  }

  /** Prints extension fields, in one `extend` block for each extended message. */
  #extensions(fields: readonly FieldDescriptorProto[], inline: Inline): string[] {
    const groups = new Map<string, string[]>(fields.map(({ extendee }) => [extendee, []]));
    for (const field of fields) groups.get(field.extendee)!.push(this.#field(field, inline));
    return [...groups].map(([extendee, lines]) => `extend ${extendee} ${block([lines])}`);
  }
}

/** The keyword prefix for each `SymbolVisibility` value, indexed by its number. */
const VISIBILITIES = ["", "local ", "export "];

/** The generated messages (groups and map entries) that are printed as part of their field, keyed by name. */
type Inline = ReadonlyMap<string, DescriptorProto>;

/**
 * Finds the groups and map entries to print as part of their field. A map entry that precedes an ordinary message stays
 * a separate message: parsing a `map` field would put the entry last, and change the message indexes that clients use.
 */
function inlineMessages(
  messages: readonly DescriptorProto[],
  fields: readonly FieldDescriptorProto[],
): Inline {
  const groups = new Set(
    fields.filter(({ type }) => type === Type.GROUP).map(({ typeName }) => lastName(typeName)),
  );
  const isOther = ({ name, options }: DescriptorProto) => !options?.mapEntry && !groups.has(name);
  const last = messages.findLastIndex(isOther);
  const inline = messages.filter((message, index) => index > last || groups.has(message.name));
  return new Map(inline.map((message) => [message.name, message]));
}

/** Whether a field is in a declared oneof, and not in the synthetic oneof of an `optional` proto3 field. */
function isInOneof(field: FieldDescriptorProto): boolean {
  return isFieldSet(field, FieldDescriptorProtoSchema.field.oneofIndex) && !field.proto3Optional;
}

function lastName(typeName: string): string {
  return typeName.slice(typeName.lastIndexOf(".") + 1);
}

function typeText({ type, typeName }: FieldDescriptorProto): string {
  return SCALAR_NAMES.get(type) ?? typeName;
}

function enumeration(type: EnumDescriptorProto): string {
  const values = type.value.map((value) =>
    `${value.name} = ${value.number}${optionList(optionTexts(value))};\n`
  );
  const body = block([[...reservedLines(type), ...optionLines(type), ...values]]);
  return `${VISIBILITIES[type.visibility]}enum ${type.name} ${body}`;
}

function service({ name, method: methods, options }: ServiceDescriptorProto): string {
  return `service ${name} ${block([optionLines({ options }), methods.map(method)])}`;
}

function method(method: MethodDescriptorProto): string {
  const { name, clientStreaming, inputType, serverStreaming, outputType } = method;
  const input = (clientStreaming ? "stream " : "") + inputType;
  const output = (serverStreaming ? "stream " : "") + outputType;
  const options = optionLines(method).join("");
  return `rpc ${name} (${input}) returns (${output})${options === "" ? "" : ` {\n${indent(options)}}`};\n`;
}

function reservedLines(type: DescriptorProto | EnumDescriptorProto): string[] {
  const { reservedRange, reservedName } = type;
  // The end of an enum's range is inclusive; the end of a message's range is exclusive.
  const [limit, behind] = "value" in type ? [MAX_ENUM_END, 0] : [MAX_FIELD_END, 1];
  const numbers = reservedRange.map(({ start, end }) => rangeText(start, end - behind, limit));
  const names = reservedName.map((name) => `"${name}"`);
  return [numbers, names].filter((list) => list.length > 0).map((list) => `reserved ${list.join(", ")};\n`);
}

function rangeText(start: number, last: number, limit: number): string {
  return start === last ? `${start}` : `${start} to ${last === limit - 1 ? "max" : last}`;
}

function optionTexts({ options }: WithOptions): string[] {
  return (options?.uninterpretedOption ?? []).map(({ name, identifierValue }) => {
    const parts = name.map(({ namePart, isExtension }) => isExtension ? `(${namePart})` : namePart);
    return `${parts.join(".")} = ${identifierValue}`;
  });
}

function optionLines(of: WithOptions): string[] {
  return optionTexts(of).map((option) => `option ${option};\n`);
}

/** Formats options as ` [a = 1]`, with a leading space. Returns "" for an empty list. */
function optionList(options: readonly string[]): string {
  if (options.length < 2) return options.length === 0 ? "" : ` [${options[0]}]`;
  return ` [\n${indent(options.join(",\n"))}]`;
}

function fieldOptions(field: FieldDescriptorProto): string[] {
  const { name, type, jsonName, defaultValue } = field;
  const options = optionTexts(field);
  if (isFieldSet(field, FieldDescriptorProtoSchema.field.defaultValue)) {
    const text = type === Type.STRING ? escapeString(defaultValue) : defaultValue;
    options.push(type === Type.STRING || type === Type.BYTES ? `default = "${text}"` : `default = ${text}`);
  }
  if (jsonName !== "" && jsonName !== protoCamelCase(name)) {
    options.push(`json_name = "${escapeString(jsonName)}"`);
  }
  return options;
}

/** Prints groups of lines between braces, with a blank line between the groups. */
function block(kinds: readonly (readonly string[])[]): string {
  const text = kinds.filter((lines) => lines.length > 0).map((lines) => indent(lines.join(""))).join("\n");
  return text === "" ? "{}\n" : `{\n${text}}\n`;
}

// Normalizes Protobuf schemas, so that equivalent schemas print as the same text.

/**
 * Returns a copy of a schema with its fields, enum values and options sorted. Messages keep their order, because
 * clients refer to them by index. The type names in `resolved` must be fully qualified.
 */
export function normalize(resolved: FileDescriptorProto): FileDescriptorProto {
  const file = clone(FileDescriptorProtoSchema, resolved);
  if (file.syntax === "proto2") file.syntax = "";
  sortImports(file);
  for (const { of } of holdersIn(file)) {
    of.options?.uninterpretedOption.sort((a, b) => compareTexts(nameOf(a), nameOf(b)));
    of.extension?.sort(byNumber);
    if (isMessage(of, DescriptorProtoSchema)) of.field.sort(byNumber);
    else if (!isMessage(of, EnumDescriptorProtoSchema)) continue;
    else of.value.sort((a, b) => byNumber(a, b) || compareTexts(a.name, b.name));
    of.reservedRange.sort((a, b) => a.start - b.start);
    of.reservedName.sort();
  }
  return file;
}

/** Returns the canonical text of a schema without its custom options and its extension declarations. */
export function withoutExtensions(canonical: string): string {
  const file = parseFile(canonical);
  for (const { of } of holdersIn(file)) {
    if (of.extension !== undefined) of.extension = [];
    setOptions(of, of.options?.uninterpretedOption.filter(({ name }) => !name[0]!.isExtension) ?? []);
  }
  return printFile(file);
}

function sortImports(file: FileDescriptorProto): void {
  const namesAt = (indexes: readonly number[]) => new Set(indexes.map((index) => file.dependency[index]!));
  const isPublic = namesAt(file.publicDependency);
  const isWeak = namesAt(file.weakDependency);
  file.dependency = [...new Set(file.dependency)].sort();
  const placesOf = (names: ReadonlySet<string>) =>
    file.dependency.flatMap((name, index) => names.has(name) ? [index] : []);
  file.publicDependency = placesOf(isPublic);
  file.weakDependency = placesOf(isWeak);
}

function byNumber(a: { readonly number: number }, b: { readonly number: number }): number {
  return a.number - b.number;
}

function nameOf({ name }: UninterpretedOption): string {
  return name.map(({ namePart }) => namePart).join(".");
}
