/**
 * Finds the incompatibilities between two Protobuf schemas. Applies the rules of "Updating a message type" in
 * Protobuf's language guide, and reports them under the rule names of Confluent's registry. Messages are matched by
 * name, and fields by number. Names of fields and enums may change.
 */

import type { DescField, DescFile, DescMessage, ScalarType } from "@bufbuild/protobuf";
import {
  Edition,
  FeatureSet_FieldPresence as Presence,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";

import type { Incompatibility } from "../schema.ts";

const RULES = {
  PACKAGE_CHANGED: "the reader schema has a different package than the writer schema",
  MESSAGE_REMOVED: "the reader schema is missing a message of the writer schema",
  FIELD_KIND_CHANGED:
    "only one of the reader schema and the writer schema has a message or map for the field",
  FIELD_SCALAR_KIND_CHANGED:
    "the field has incompatible wire types in the reader schema and the writer schema",
  FIELD_NAMED_TYPE_CHANGED:
    "the field has a different message type in the reader schema than in the writer schema",
  FIELD_NUMERIC_LABEL_CHANGED:
    "the field has a different label in the reader schema than in the writer schema",
  REQUIRED_FIELD_ADDED: "the reader schema requires a field that the writer schema does not have",
  REQUIRED_FIELD_REMOVED: "the reader schema is missing a field that the writer schema requires",
  ONEOF_FIELD_REMOVED: "the reader schema is missing a field in a oneof of the writer schema",
  MULTIPLE_FIELDS_MOVED_TO_ONEOF:
    "the reader schema has fields in one oneof that the writer schema has outside of it",
  FIELD_MOVED_TO_EXISTING_ONEOF:
    "the reader schema has a field in a oneof that the writer schema has outside of it",
} as const;
type Rule = keyof typeof RULES;

/** Types with the same wire format. */
const ENCODINGS: readonly (readonly Type[])[] = [
  [Type.INT32, Type.INT64, Type.UINT32, Type.UINT64, Type.BOOL, Type.ENUM],
  [Type.SINT32, Type.SINT64],
  [Type.STRING, Type.BYTES],
  [Type.FIXED32, Type.SFIXED32],
  [Type.FIXED64, Type.SFIXED64],
];

export function incompatibilities(reader: DescFile, writer: DescFile): readonly Incompatibility[] {
  return new Comparison(reader, writer).found;
}

class Comparison {
  readonly #reader: DescFile;
  readonly #writer: DescFile;
  /** Imported messages that were already compared. This ends the recursion of messages that refer to each other. */
  readonly #compared = new Map<DescMessage, DescMessage>();
  readonly found: Incompatibility[] = [];

  constructor(reader: DescFile, writer: DescFile) {
    this.#reader = reader;
    this.#writer = writer;
    // A changed package is incompatible, because it changes the names in generated code, and subject names that are
    // based on the record name. The packages of imported files may change.
    if (reader.proto.package !== writer.proto.package) this.#add("PACKAGE_CHANGED", "#/");
    this.#messages("#", reader.messages, writer.messages);
  }

  #messages(path: string, readers: readonly DescMessage[], writers: readonly DescMessage[]): void {
    const byName = new Map(readers.map((message) => [message.name, message]));
    for (const writer of writers) {
      const reader = byName.get(writer.name);
      if (reader === undefined) this.#add("MESSAGE_REMOVED", `${path}/${writer.name}`);
      else this.#message(`${path}/${writer.name}`, reader, writer);
    }
  }

  #message(path: string, reader: DescMessage, writer: DescMessage): void {
    const readers = byNumber(reader);
    const writers = byNumber(writer);
    this.#oneofs(path, reader, writer);
    for (const [number, field] of writers) {
      const read = readers.get(number);
      if (read !== undefined) this.#field(pathOf(path, read), read, field);
      else if (isRequired(field)) this.#add("REQUIRED_FIELD_REMOVED", pathOf(path, field));
    }
    for (const [number, field] of readers) {
      if (isRequired(field) && !writers.has(number)) this.#add("REQUIRED_FIELD_ADDED", pathOf(path, field));
    }
    this.#messages(path, reader.nestedMessages, writer.nestedMessages);
  }

  /** Reports fields that the writer may set together but the reader has in one oneof. The reader would lose data. */
  #oneofs(path: string, reader: DescMessage, writer: DescMessage): void {
    const writers = byNumber(writer);
    for (const oneof of reader.oneofs) {
      const written = oneof.fields.flatMap(({ number }) => writers.get(number) ?? []);
      if (new Set(written.map((field) => field.oneof ?? field)).size < 2) continue;
      const moved = written.filter((field) => field.oneof === undefined).length;
      this.#add(
        moved > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
        `${path}/${oneof.name}`,
      );
    }
    const kept = byNumber(reader);
    for (const { name, fields } of writer.oneofs) {
      const removed = fields.filter(({ number }) => !kept.has(number));
      // A oneof may be removed as a whole, as in Confluent's registry.
      if (removed.length === fields.length && !reader.oneofs.some((one) => one.name === name)) continue;
      for (const field of removed) this.#add("ONEOF_FIELD_REMOVED", pathOf(path, field));
    }
  }

  #field(path: string, reader: DescField, writer: DescField): void {
    if (reader.fieldKind === "map" && writer.fieldKind === "map") {
      this.#value(path, { type: reader.mapKey }, { type: writer.mapKey });
      this.#value(path, valueOf(reader), valueOf(writer));
    } else if (reader.fieldKind === "map" || writer.fieldKind === "map") {
      this.#add("FIELD_KIND_CHANGED", path);
    } else {
      const found = this.found.length;
      const { type } = reader.proto;
      this.#value(path, valueOf(reader), valueOf(writer));
      const labels = [labelOf(reader), labelOf(writer)];
      const isNumber = reader.message === undefined && type !== Type.STRING && type !== Type.BYTES;
      if (isNumber && found === this.found.length && !labels.includes(null) && labels[0] !== labels[1]) {
        this.#add("FIELD_NUMERIC_LABEL_CHANGED", path);
      }
    }
  }

  #value(path: string, reader: Value, writer: Value): void {
    if (reader.message !== undefined && writer.message !== undefined) {
      this.#namedType(path, reader.message, writer.message);
    } else if (reader.message !== undefined || writer.message !== undefined) {
      this.#add("FIELD_KIND_CHANGED", path);
    } else if (encodingOf(reader.type) !== encodingOf(writer.type)) {
      this.#add("FIELD_SCALAR_KIND_CHANGED", path);
    }
  }

  #namedType(path: string, reader: DescMessage, writer: DescMessage): void {
    const name = localName(reader);
    if (name !== localName(writer)) {
      this.#add("FIELD_NAMED_TYPE_CHANGED", path);
      return;
    }
    // Compares only imported messages here. `#messages` compares the messages that the two schemas define themselves.
    const isOwn = reader.file === this.#reader && writer.file === this.#writer;
    if (isOwn || reader === writer || this.#compared.get(reader) === writer) return;
    this.#compared.set(reader, writer);
    const found = this.found.length;
    this.#message(`#/${name.replaceAll(".", "/")}`, reader, writer);
    if (this.found.length > found) this.#add("FIELD_NAMED_TYPE_CHANGED", path);
  }

  #add(rule: Rule, path: string): void {
    this.found.push({ rule, path, description: `At path '${path}' ${RULES[rule]}` });
  }
}

function byNumber({ fields }: DescMessage): ReadonlyMap<number, DescField> {
  return new Map(fields.map((field) => [field.number, field]));
}

/** The type of a field, or of the key or value of a map. */
interface Value {
  readonly type: Type | ScalarType;
  readonly message?: DescMessage | undefined;
}

function valueOf({ fieldKind, scalar, proto, message }: DescField): Value {
  return { type: fieldKind === "map" ? scalar ?? Type.ENUM : proto.type, message };
}

function encodingOf(type: Type | ScalarType): Type | ScalarType {
  return ENCODINGS.find((types) => types.includes(type as Type))?.[0] ?? type;
}

/** The name of a message without its package. */
function localName({ typeName, file }: DescMessage): string {
  const { package: name } = file.proto;
  return name === "" ? typeName : typeName.slice(name.length + 1);
}

function isRequired({ presence }: DescField): boolean {
  return presence === Presence.LEGACY_REQUIRED;
}

/** The label of a field as written in the schema; null if it has no label. */
function labelOf({ proto, oneof, parent }: DescField): Label | null {
  const isWritten = proto.label !== Label.OPTIONAL || proto.proto3Optional ||
    (oneof === undefined && parent.file.edition === Edition.EDITION_PROTO2);
  return isWritten ? proto.label : null;
}

function pathOf(message: string, { oneof, number }: DescField): string {
  return oneof === undefined ? `${message}/${number}` : `${message}/${oneof.name}/${number}`;
}
