/** Links a schema with the schemas that it imports. */

import * as wellKnown from "@bufbuild/protobuf/wkt";
import {
  createFileRegistry,
  createRegistry,
  type DescFile,
  fromBinary,
  type Registry,
} from "@bufbuild/protobuf";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
} from "@bufbuild/protobuf/wkt";
import { fromBase64 } from "../../core/bytes/base64.ts";
import { messageOf } from "../../core/errors.ts";
import { SchemaError } from "../schema.ts";
import { resolveNames, visibleIn } from "./names.ts";
import { interpretOptions, writeOptions } from "./text/options.ts";
import { parseFile } from "./text/parser.ts";
import { printFile } from "./text/print.ts";

/** The .proto declarations of each file in google/type, keyed by file name. */
const GOOGLE_TYPES: Readonly<Record<string, string>> = {
  calendar_period:
    `enum CalendarPeriod { CALENDAR_PERIOD_UNSPECIFIED = 0; DAY = 1; WEEK = 2; FORTNIGHT = 3; MONTH = 4;
QUARTER = 5; HALF = 6; YEAR = 7; }`,
  color: `import "google/protobuf/wrappers.proto";
message Color { float red = 1; float green = 2; float blue = 3; google.protobuf.FloatValue alpha = 4; }`,
  date: `message Date { int32 year = 1; int32 month = 2; int32 day = 3; }`,
  datetime: `import "google/protobuf/duration.proto";
message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4; int32 minutes = 5;
int32 seconds = 6; int32 nanos = 7; oneof time_offset { google.protobuf.Duration utc_offset = 8;
TimeZone time_zone = 9; } }
message TimeZone { string id = 1; string version = 2; }`,
  dayofweek:
    `enum DayOfWeek { DAY_OF_WEEK_UNSPECIFIED = 0; MONDAY = 1; TUESDAY = 2; WEDNESDAY = 3; THURSDAY = 4;
FRIDAY = 5; SATURDAY = 6; SUNDAY = 7; }`,
  decimal: `message Decimal { string value = 1; }`,
  expr:
    `message Expr { string expression = 1; string title = 2; string description = 3; string location = 4; }`,
  fraction: `message Fraction { int64 numerator = 1; int64 denominator = 2; }`,
  interval: `import "google/protobuf/timestamp.proto";
message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }`,
  latlng: `message LatLng { double latitude = 1; double longitude = 2; }`,
  localized_text: `message LocalizedText { string text = 1; string language_code = 2; }`,
  money: `message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }`,
  month:
    `enum Month { MONTH_UNSPECIFIED = 0; JANUARY = 1; FEBRUARY = 2; MARCH = 3; APRIL = 4; MAY = 5; JUNE = 6;
JULY = 7; AUGUST = 8; SEPTEMBER = 9; OCTOBER = 10; NOVEMBER = 11; DECEMBER = 12; }`,
  phone_number:
    `message PhoneNumber { message ShortCode { string region_code = 1; string number = 2; } string extension
= 3; oneof kind { string e164_number = 1; PhoneNumber.ShortCode short_code = 2; } }`,
  postal_address:
    `message PostalAddress { int32 revision = 1; string region_code = 2; string language_code = 3; string
postal_code = 4; string sorting_code = 5; string administrative_area = 6; string locality = 7; string
sublocality = 8; repeated string address_lines = 9; repeated string recipients = 10; string
organization = 11; }`,
  quaternion: `message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }`,
  timeofday: `message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }`,
};

// Google's and Confluent's .proto files, which a schema can import without registering a reference.

const NAMES = "any api descriptor duration empty field_mask source_context struct timestamp type wrappers";

/** The descriptors of Google's well-known types, keyed by import path. */
export const builtInFiles: ReadonlyMap<string, DescFile> = new Map(
  NAMES.split(" ").map((name) => [
    `google/protobuf/${name}.proto`,
    wellKnown[`file_google_protobuf_${name}` as "file_google_protobuf_any"],
  ]),
);

const DECIMAL = `syntax = "proto3";
package confluent.type;
message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }`;

/** The .proto texts of Google's common types and of Confluent's types, keyed by import path. */
const builtInTexts: ReadonlyMap<string, string> = new Map([
  ...Object.entries(GOOGLE_TYPES).map(([name, types]) =>
    [`google/type/${name}.proto`, `syntax = "proto3"; package google.type; ${types}`] as const
  ),
  [
    "confluent/meta.proto",
    `syntax = "proto3";
package confluent;
import "google/protobuf/descriptor.proto";
message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
extend google.protobuf.FileOptions { Meta file_meta = 1088; }
extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }`,
  ],
  ["confluent/type/decimal.proto", DECIMAL],
  // An alternative import path for decimal.proto, which older clients use.
  ["confluent/types/decimal.proto", `syntax = "proto3"; import public "confluent/type/decimal.proto";`],
  [
    "confluent/type/variant.proto",
    `syntax = "proto3"; package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }`,
  ],
]);

/** The file name given to the main schema, which has no import path. */
const MAIN = "default";
/** Matches a schema that is sent as a base64 descriptor. A .proto text always contains non-base64 characters. */
const BASE64 = /^[A-Za-z\d+/]{4}[A-Za-z\d+/\s]*(?:=+\s*)?$/;

export interface LinkedFile {
  readonly canonical: string;
  /** The descriptor, with fully qualified type names. Each option is stored twice: as text, and as a parsed value. */
  readonly descriptor: DescFile;
  /** Describes the first import that has no schema reference; null if there is none. */
  readonly flaw: string | null;
}

/** Parses a schema (text or a base64 descriptor) and all its imports. Throws {@link SchemaError}. */
export function linkFile(text: string, references: ReadonlyMap<string, string>): LinkedFile {
  return new Files(references).link(MAIN, text);
}

/** The paths that a .proto text imports, apart from the built-in files. Throws {@link SchemaError}. */
export function importedNames(text: string): string[] {
  const names = BASE64.test(text) ? [] : parseFile(text).dependency;
  return [...new Set(names)].filter((name) => !builtInFiles.has(name) && !builtInTexts.has(name));
}

class Files {
  readonly #references: ReadonlyMap<string, string>;
  readonly #files = new Map<string, DescFile>();
  /** The stack of files that are being linked, used to detect import cycles. */
  readonly #open: string[] = [];
  /** The imports that have no matching schema reference. Registries allow this if only options use the import. */
  readonly #missing: string[] = [];

  constructor(references: ReadonlyMap<string, string>) {
    this.#references = references;
  }

  link(name: string, text: string): LinkedFile {
    this.#open.push(name);
    const file = parseFile(BASE64.test(text) ? this.#textOf(text) : text);
    file.name = name;
    const canonical = printFile(file);
    const imports = this.#imports(file);
    try {
      resolveNames(file, imports);
    } catch (error) {
      throw this.#flaw === null ? error : new SchemaError(`${this.#flaw}; ${messageOf(error)}`);
    }
    checkFile(file);
    interpretOptions(file, registryOf(...imports));
    const descriptor = linked(file, imports);
    this.#open.pop();
    this.#files.set(name, descriptor);
    return { canonical, descriptor, flaw: this.#flaw };
  }

  get #flaw(): string | null {
    const [name] = this.#missing;
    return name === undefined ? null : `it imports "${name}", which is not among its references`;
  }

  #imports({ dependency }: FileDescriptorProto): DescFile[] {
    return dependency.map((name) => this.#files.get(name) ?? builtInFiles.get(name) ?? this.#import(name));
  }

  #import(name: string): DescFile {
    const text = this.#references.get(name) ?? builtInTexts.get(name);
    if (text === undefined) this.#missing.push(name);
    if (this.#open.includes(name)) throw new SchemaError(`"${name}" imports itself`);
    return this.link(name, text ?? "").descriptor;
  }

  /** Converts a base64-encoded file descriptor to .proto text. */
  #textOf(base64: string): string {
    const bytes = fromBase64(base64);
    if (bytes === null) throw new SchemaError("the schema is neither .proto text nor base64");
    try {
      const file = fromBinary(FileDescriptorProtoSchema, bytes);
      const imports = this.#imports(file);
      writeOptions(file, registryOf(...imports, linked(file, imports)));
      return printFile(file);
    } catch (error) {
      if (error instanceof SchemaError) throw error;
      throw new SchemaError(`the schema is not a FileDescriptorProto in base64: ${messageOf(error)}`);
    }
  }
}

function linked(file: FileDescriptorProto, imports: readonly DescFile[]): DescFile {
  const byName = new Map(imports.map((imported) => [imported.proto.name, imported]));
  try {
    return createFileRegistry(file, (name) => byName.get(name)).getFile(file.name)!;
  } catch (error) {
    throw new SchemaError(messageOf(error));
  }
}

/** All types of a file and its imports, plus the well-known types. */
export function typesOf(file: DescFile): Registry {
  const files = new Set([...builtInFiles.values(), file]);
  // Collects the transitive imports: the loop also visits the files that it adds to the set.
  for (const { dependencies } of files) for (const imported of dependencies) files.add(imported);
  return createRegistry(...files);
}

/** Returns a type registry with the types of `files` and of their public imports. */
function registryOf(...files: readonly DescFile[]): Registry {
  return createRegistry(...visibleIn(files));
}

// Semantic checks of a Protobuf schema, which run after its syntax is parsed.

/** The field numbers that Protobuf reserves for its own implementation. */
const OWN_NUMBERS = { start: 19_000, end: 20_000 };

/** Throws {@link SchemaError} for an invalid enum or message, such as one with a duplicate or reserved number. */
function checkFile(file: FileDescriptorProto): void {
  const isProto3 = file.syntax === "proto3";
  for (const type of file.enumType) checkEnum(type, isProto3);
  for (const message of file.messageType) checkMessage(message, isProto3);
}

function checkMessage(message: DescriptorProto, isProto3: boolean): void {
  const { field: fields, oneofDecl, reservedRange, extensionRange } = message;
  const ranges = [...reservedRange, ...extensionRange, OWN_NUMBERS];
  const isReserved = (number: number) => ranges.some(({ start, end }) => number >= start && number < end);
  checkMembers(message, [...fields, ...oneofDecl], { isReserved, hasAliases: false });
  for (const type of message.enumType) checkEnum(type, isProto3);
  for (const nested of message.nestedType) checkMessage(nested, isProto3);
}

function checkEnum(type: EnumDescriptorProto, isProto3: boolean): void {
  const { name, value: [first], reservedRange, options } = type;
  if (first === undefined) throw new SchemaError(`enum ${name} has no values; add at least one`);
  if (isProto3 && first.number !== 0) {
    throw new SchemaError(`${name}: the first value ${first.name} is ${first.number}; expected 0 in proto3`);
  }
  checkMembers(type, type.value, {
    isReserved: (number) => reservedRange.some(({ start, end }) => number >= start && number <= end),
    hasAliases: options?.uninterpretedOption.some(({ name, identifierValue }) =>
      name[0]!.namePart === "allow_alias" && identifierValue === "true"
    ),
  });
}

function checkMembers(
  { name: where, reservedName }: DescriptorProto | EnumDescriptorProto,
  members: readonly { readonly name: string; readonly number?: number }[],
  { isReserved, hasAliases }: { isReserved(number: number): boolean; hasAliases: boolean | undefined },
): void {
  const seen = new Set<string | number>();
  for (const { name, number } of members) {
    if (seen.has(name)) throw new SchemaError(`${where} has two members named ${name}`);
    if (reservedName.includes(name)) throw new SchemaError(`${where}: the name ${name} is reserved`);
    seen.add(name);
    if (number === undefined) continue;
    if (seen.has(number)) throw new SchemaError(`${where} has two members with the number ${number}`);
    if (isReserved(number)) throw new SchemaError(`${where}: the number ${number} is reserved`);
    if (!hasAliases) seen.add(number);
  }
}
