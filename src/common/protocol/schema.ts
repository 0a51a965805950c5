/**
 * The notation for declaring protocol messages. Each message is declared once, for all its versions. This file infers
 * the message's TypeScript type from the declaration. codec.ts compiles a codec for each version from the same
 * declaration.
 *
 *     export const heartbeatRequest = message("HeartbeatRequest", {
 *       versions: "0-4",
 *       flexible: "4+",
 *       fields: { groupId: string("0+"), groupInstanceId: string("3+", { nullable: "3+", default: null }) },
 *     });
 *     export type HeartbeatRequest = Decoded<typeof heartbeatRequest>;
 *
 * Field names are the same as in Kafka, but start with a lower-case letter. When encoding, a field may be omitted if it
 * has a `default`, a `tag` or the option `optional`. All other fields are required, even for a version that does not
 * contain them.
 */

import type { BytesSource } from "../core/bytes/bytes.ts";
import type { Uuid } from "../core/ids.ts";
import type { Long } from "../core/bytes/long.ts";
import { parseVersions, type VersionRange, type Versions } from "./versions.ts";

/** Kafka's primitive types. */
export type PrimitiveType =
  | "bool"
  | "int8"
  | "int16"
  | "uint16"
  | "int32"
  | "uint32"
  | "int64"
  | "long"
  | "float64"
  | "string"
  | "bytes"
  | "records"
  | "uuid";

/**
 * The first tag number of the tagged fields that Sluice adds to Kafka's messages. Other Kafka implementations skip
 * these unknown tags (KIP-482).
 */
export const OWN_TAGS = 10_000;

/** Options of all kinds of fields. */
export interface FieldOptions {
  /** Versions in which null is allowed. */
  readonly nullable?: Versions;
  /** The value of an absent field. Kafka's implicit default is zero, empty, false, or a struct of defaults. */
  readonly default?: number | string | boolean | null;
  /** The tag number of a tagged field (KIP-482). */
  readonly tag?: number;
  /** The versions in which the field is tagged. Needed only if it is not tagged in all of its versions. */
  readonly tagged?: Versions;
  /** Whether the field may be omitted when encoding. Arrays and structures set this option instead of `default`. */
  readonly optional?: true;
  /**
   * The versions in which the field uses the flexible encoding, if they differ from the message's flexible versions. An
   * example is `clientId` in the request header.
   */
  readonly flexible?: Versions;
}

/**
 * A declared field. `Out` is the type that decoding returns, and `In` is the type that encoding accepts. `Optional`
 * says whether the field may be omitted.
 */
export interface Field<Out = unknown, In = unknown, Optional extends boolean = boolean> {
  readonly type: PrimitiveType | "array" | "struct";
  readonly versions: VersionRange;
  readonly nullable: VersionRange;
  readonly tagged: VersionRange;
  readonly tag: number | undefined;
  readonly flexible: VersionRange | undefined;
  readonly default: number | string | boolean | null | undefined;
  /** The element of an array. */
  readonly element: Field | undefined;
  /** The fields of a struct. */
  readonly fields: Fields | undefined;
  /** Carries the field's types for the type checker. It is never set at run time. */
  readonly phantom?: { readonly out: Out; readonly in: In; readonly optional: Optional };
}

export type Fields = { readonly [name: string]: Field };

type OutOf<F> = F extends Field<infer Out, infer _In, infer _Optional> ? Out : never;
type InOf<F> = F extends Field<infer _Out, infer In, infer _Optional> ? In : never;
type OptionalKeys<S extends Fields> = {
  [K in keyof S]: S[K] extends Field<infer _O, infer _I, infer Optional> ? Optional extends true ? K : never
    : never;
}[keyof S];

/** The decoded form of a set of fields. */
export type StructOut<S extends Fields> = { -readonly [K in keyof S]: OutOf<S[K]> };
/** The type of the object that the encoder accepts for the fields `S`. */
export type StructIn<S extends Fields> =
  & { readonly [K in Exclude<keyof S, OptionalKeys<S>>]: InOf<S[K]> }
  & { readonly [K in OptionalKeys<S>]?: InOf<S[K]> | undefined };

type OrNull<O extends FieldOptions> = O extends { nullable: Versions } ? null : never;
type IsOptional<O extends FieldOptions> = O extends { tag: number } ? true
  : O extends { optional: true } ? true
  : O extends { default: number | string | boolean | null } ? true
  : false;

/** A message: a request, a response, a header, or the key or value of a record. */
export interface Message<S extends Fields = Fields> {
  readonly name: string;
  readonly versions: VersionRange;
  readonly flexible: VersionRange;
  readonly fields: S;
}

/** The type that decoding a message gives. */
export type Decoded<M> = M extends Message<infer S> ? StructOut<S> : never;
/** The input type for encoding a message. A decoded message is valid input, and fields with defaults may be omitted. */
export type Encodable<M> = M extends Message<infer S> ? StructIn<S> : never;

/** Declares a message. */
export function message<const S extends Fields>(
  name: string,
  declaration: { readonly versions: Versions; readonly flexible: Versions; readonly fields: S },
): Message<S> {
  return {
    name,
    versions: parseVersions(declaration.versions),
    flexible: parseVersions(declaration.flexible),
    fields: declaration.fields,
  };
}

/**
 * An API of the wire protocol: its key, its request and its response. The request and the response have the same
 * versions.
 */
export interface Api<Req extends Message = Message, Res extends Message = Message> {
  readonly key: number;
  readonly name: string;
  readonly request: Req;
  readonly response: Res;
}

/** Declares an API. */
export function api<Req extends Message, Res extends Message>(
  key: number,
  name: string,
  request: Req,
  response: Res,
): Api<Req, Res> {
  return { key, name, request, response };
}

const none = parseVersions("none");

function field(
  type: Field["type"],
  versions: Versions,
  options: FieldOptions,
  nested: { element?: Field; fields?: Fields } = {},
): Field {
  const range = parseVersions(versions);
  const tagged = options.tagged !== undefined
    ? parseVersions(options.tagged)
    : options.tag !== undefined
    ? range
    : none;
  return {
    type,
    versions: range,
    nullable: options.nullable === undefined ? none : parseVersions(options.nullable),
    tagged,
    tag: options.tag,
    flexible: options.flexible === undefined ? undefined : parseVersions(options.flexible),
    default: options.default,
    element: nested.element,
    fields: nested.fields,
  };
}

type Declare<Out, In = Out> = <const O extends FieldOptions = Record<never, never>>(
  versions: Versions,
  options?: O,
) => Field<Out | OrNull<O>, In | OrNull<O>, IsOptional<O>>;

function primitive<Out, In = Out>(type: PrimitiveType): Declare<Out, In> {
  return ((versions: Versions, options: FieldOptions = {}) => field(type, versions, options)) as Declare<
    Out,
    In
  >;
}

export const bool = primitive<boolean>("bool");
export const int8 = primitive<number>("int8");
export const int16 = primitive<number>("int16");
export const uint16 = primitive<number>("uint16");
export const int32 = primitive<number>("int32");
export const uint32 = primitive<number>("uint32");
/**
 * Declares an int64 field that is decoded as a JavaScript number. Use it for values up to 2^53-1; larger values are
 * rounded.
 */
export const int64 = primitive<number>("int64");
/**
 * Declares an int64 field that keeps all 64 bits. Use it for values that clients choose freely and read back, such as
 * timestamps.
 */
export const long = primitive<Long>("long");
export const float64 = primitive<number>("float64");
export const string = primitive<string>("string");
export const bytes = primitive<Uint8Array>("bytes");
/** Record batches: decoded as a view of the receive buffer, encoded from bytes or straight from a file. */
export const records = primitive<Uint8Array, Uint8Array | BytesSource>("records");
export const uuid = primitive<Uuid, string>("uuid");

/** A nested structure. */
export function struct<const S extends Fields, const O extends FieldOptions = Record<never, never>>(
  versions: Versions,
  fields: S,
  options?: O,
): Field<Readonly<StructOut<S>> | OrNull<O>, StructIn<S> | OrNull<O>, IsOptional<O>> {
  return field("struct", versions, options ?? {}, { fields }) as Field<
    Readonly<StructOut<S>> | OrNull<O>,
    StructIn<S> | OrNull<O>,
    IsOptional<O>
  >;
}

/** An array of structures. */
export function array<const S extends Fields, const O extends FieldOptions = Record<never, never>>(
  versions: Versions,
  fields: S,
  options?: O,
): Field<readonly StructOut<S>[] | OrNull<O>, readonly StructIn<S>[] | OrNull<O>, IsOptional<O>> {
  const element = field("struct", "0+", {}, { fields });
  return field("array", versions, options ?? {}, { element }) as Field<
    readonly StructOut<S>[] | OrNull<O>,
    readonly StructIn<S>[] | OrNull<O>,
    IsOptional<O>
  >;
}

/** An array of a primitive type. Pass the function that declares the type: `arrayOf(int32, "0+")`. */
export function arrayOf<Out, In, const O extends FieldOptions = Record<never, never>>(
  of: Declare<Out, In>,
  versions: Versions,
  options?: O,
): Field<readonly Out[] | OrNull<O>, readonly In[] | OrNull<O>, IsOptional<O>> {
  const element = of("0+") as Field;
  return field("array", versions, options ?? {}, { element }) as Field<
    readonly Out[] | OrNull<O>,
    readonly In[] | OrNull<O>,
    IsOptional<O>
  >;
}
