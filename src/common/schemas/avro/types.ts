/** A parsed Avro schema: names are resolved, so types refer to each other, possibly in cycles. */

const PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"] as const;

/** The attributes that the specification does not define, in the order in which they were written. */
export type Attributes = ReadonlyMap<string, unknown>;

export interface PrimitiveType {
  readonly kind: (typeof PRIMITIVES)[number];
  readonly attributes: Attributes;
}

export interface ArrayType {
  readonly kind: "array";
  readonly items: AvroType;
  readonly attributes: Attributes;
}

export interface MapType {
  readonly kind: "map";
  readonly values: AvroType;
  readonly attributes: Attributes;
}

export interface UnionType {
  readonly kind: "union";
  readonly branches: readonly AvroType[];
}

/** The properties that records, enums and fixed types share. */
interface Named {
  /** The type's name, prefixed with its namespace if it has one. */
  readonly fullName: string;
  readonly doc: string | null;
  /** The type's aliases, as full names. */
  readonly aliases: readonly string[];
  readonly attributes: Attributes;
}

export interface RecordType extends Named {
  readonly kind: "record";
  /** Whether the record was declared with the type "error", as in Avro protocols. */
  readonly isError: boolean;
  /** Empty until the record is completely parsed, because its fields may refer to the record itself. */
  readonly fields: readonly Field[];
}

export interface Field {
  readonly name: string;
  readonly type: AvroType;
  readonly doc: string | null;
  /** The field's default value as JSON; undefined if it has none. */
  readonly default: unknown;
  readonly order: "ascending" | "descending" | "ignore";
  readonly aliases: readonly string[];
  readonly attributes: Attributes;
}

export interface EnumType extends Named {
  readonly kind: "enum";
  readonly symbols: readonly string[];
  /** The symbol that a reader substitutes for an unknown symbol. */
  readonly default: string | null;
}

export interface FixedType extends Named {
  readonly kind: "fixed";
  /** The size of each value, in bytes. */
  readonly size: number;
}

export type NamedType = RecordType | EnumType | FixedType;
export type AvroType = PrimitiveType | ArrayType | MapType | UnionType | NamedType;

export function isPrimitive(name: string): name is PrimitiveType["kind"] {
  return (PRIMITIVES as readonly string[]).includes(name);
}

export function isNamed(type: AvroType): type is NamedType {
  return type.kind === "record" || type.kind === "enum" || type.kind === "fixed";
}

/** Returns the name that identifies `type` as a union branch in Avro's JSON encoding. */
export function nameOf(type: AvroType): string {
  return isNamed(type) ? type.fullName : type.kind;
}

/** Returns the part of a full name before its last dot, or "" if it has no dot. */
export function namespaceOf(fullName: string): string {
  return fullName.slice(0, Math.max(0, fullName.lastIndexOf(".")));
}

/** Returns the part of a full name after its last dot. */
export function simpleNameOf(fullName: string): string {
  return fullName.slice(fullName.lastIndexOf(".") + 1);
}

/** Returns the types that a value of `type` has as its direct parts. */
export function partsOf(type: AvroType): readonly AvroType[] {
  if (type.kind === "record") return type.fields.map((field) => field.type);
  if (type.kind === "union") return type.branches;
  return type.kind === "array" ? [type.items] : type.kind === "map" ? [type.values] : [];
}
