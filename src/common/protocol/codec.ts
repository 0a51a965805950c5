/**
 * Compiles a message declaration into a decoder and an encoder for one version. For each structure, it generates the
 * source code of specialized functions. These functions contain no version checks, so that frequent messages are fast.
 * Each version is compiled at its first use.
 */

import { assert } from "../core/assert.ts";
import { type ByteReader, type ByteWriter, MAX_STRING_BYTES } from "../core/bytes/bytes.ts";
import { debugging } from "../core/debugging.ts";
import { DecodeError } from "../core/errors.ts";
import { getInt64, getLong } from "../core/bytes/byte_reader.ts";
import { setInt64 } from "../core/bytes/byte_writer.ts";
import { uuidFromBytes, writeUuid, ZERO_UUID } from "../core/bytes/uuid.ts";
import type { Decoded, Encodable, Field, Fields, Message } from "./schema.ts";
import { inRange } from "./versions.ts";

/** Reads and writes one message at one version. */
export interface Codec<M extends Message> {
  /**
   * Decodes a message. Throws `DecodeError` if the bytes are invalid. Decoded record batches are views of the reader's
   * buffer, which may be reused. The caller may keep all other fields. Requests share their empty arrays and default
   * structures. Other messages do not, because they can reach the code of users.
   */
  decode(reader: ByteReader): Decoded<M>;
  encode(writer: ByteWriter, value: Encodable<M>): void;
}

const compiled = new WeakMap<Message, Codec<Message>[]>();

/**
 * Returns the codec of `message` at `version`. An unsupported version is a bug in the caller and fails an assertion.
 */
export function codecOf<M extends Message>(message: M, version: number): Codec<M> {
  let codecs = compiled.get(message);
  if (codecs === undefined) {
    codecs = [];
    compiled.set(message, codecs);
  }
  const known = codecs[version];
  if (known !== undefined) return known as unknown as Codec<M>;
  assert(inRange(version, message.versions), () => `${message.name} has no version ${version}`);
  const codec = new Compiler(message, version).compile<Codec<Message>>();
  codecs[version] = codec;
  return codec as unknown as Codec<M>;
}

/** Reads and writes one message at one version in steps, so that other work can run in between. */
export interface StepwiseCodec<M extends Message> {
  /** Like {@link Codec.decode}, but yields after each structure in an array, and after every few plain values. */
  decode(reader: ByteReader): Generator<void, Decoded<M>>;
  /**
   * Like {@link Codec.encode}, but yields after each element of a top-level array, and after each structure in a nested
   * array.
   */
  encode(writer: ByteWriter, value: Encodable<M>): Generator<void>;
}

const compiledStepwise = new WeakMap<Message, StepwiseCodec<Message>[]>();

/** Like {@link codecOf}, but returns a codec that works in steps, for long messages. */
export function stepwiseCodecOf<M extends Message>(message: M, version: number): StepwiseCodec<M> {
  let codecs = compiledStepwise.get(message);
  if (codecs === undefined) {
    codecs = [];
    compiledStepwise.set(message, codecs);
  }
  const codec = codecs[version] ??= new Compiler(message, version, true).compile<StepwiseCodec<Message>>();
  return codec as unknown as StepwiseCodec<M>;
}

/** Whether `version` of `message` uses compact types and tagged fields (KIP-482). */
export function isFlexible(message: Message, version: number): boolean {
  return inRange(version, message.flexible);
}

/** A type of fixed size. Its code runs after `view` is set to the view of the reader `r` or the writer `w`. */
interface FixedType {
  readonly bytes: number;
  get(at: string): string;
  set(at: string, value: string): string;
}

function viewType(name: string, bytes: number): FixedType {
  return {
    bytes,
    get: (at) => `view.get${name}(${at})`,
    set: (at, value) => `view.set${name}(${at}, ${value});`,
  };
}

function wideType(getter: string): FixedType {
  return {
    bytes: 8,
    get: (at) => `${getter}(view, ${at})`,
    set: (at, value) => `setInt64(view, ${at}, ${value});`,
  };
}

const fixedTypes: Partial<Record<Field["type"], FixedType>> = {
  bool: {
    bytes: 1,
    get: (at) => `view.getInt8(${at}) !== 0`,
    set: (at, value) => `view.setInt8(${at}, ${value} ? 1 : 0);`,
  },
  int8: viewType("Int8", 1),
  int16: viewType("Int16", 2),
  uint16: viewType("Uint16", 2),
  int32: viewType("Int32", 4),
  uint32: viewType("Uint32", 4),
  int64: wideType("getInt64"),
  long: wideType("getLong"),
  float64: viewType("Float64", 8),
  uuid: {
    bytes: 16,
    get: (at) => `uuidFromBytes(r.bytes, ${at})`,
    set: (at, value) => `writeUuid(${value}, w.buffer, ${at});`,
  },
};

/** The statements that read or write a structure. Consecutive fields of fixed size share one check of the bounds. */
class Statements {
  readonly #method: "r.take" | "w.reserve";
  readonly #lines: string[] = [];
  #run: string[] = [];
  #runBytes = 0;

  constructor(method: "r.take" | "w.reserve") {
    this.#method = method;
  }

  addFixed({ bytes }: FixedType, statementAt: (at: string) => string): this {
    this.#run.push(statementAt(`at + ${this.#runBytes}`));
    this.#runBytes += bytes;
    return this;
  }

  add(statement: string): void {
    this.#endRun();
    this.#lines.push(statement);
  }

  #endRun(): void {
    if (this.#runBytes === 0) return;
    const start = `const at = ${this.#method}(${this.#runBytes}), view = ${this.#method[0]}.view;`;
    this.#lines.push(`{ ${start} ${this.#run.join(" ")} }`);
    this.#run = [];
    this.#runBytes = 0;
  }

  text(): string {
    this.#endRun();
    return this.#lines.join("\n");
  }
}

/**
 * The number of primitive array elements that are decoded between two yields. A yield costs much more than decoding one
 * element.
 */
const PLAIN_STEP = 64;

function nullNotAllowed(what: string): never {
  throw new DecodeError(`cannot read ${what}: null is not allowed in this version`);
}

function nullGiven(what: string): never {
  assert(false, `${what} must not be null in this version`);
}

function copyOf(view: Uint8Array | null): Uint8Array | null {
  return view === null ? null : new Uint8Array(view);
}

/**
 * Truncates an error message to the maximum length of a protocol string. A message can exceed that length if it quotes
 * a very long name from the request.
 */
function shortened(text: string | null): string | null {
  return text === null || text.length <= MAX_STRING_BYTES / 3 ? text : text.slice(0, MAX_STRING_BYTES / 3);
}

/** The functions that compiled codecs call. */
const helpers = {
  nullNotAllowed,
  nullGiven,
  copyOf,
  shortened,
  getInt64,
  getLong,
  setInt64,
  uuidFromBytes,
  writeUuid,
};

class Compiler {
  readonly #message: Message;
  readonly #version: number;
  readonly #source: string[] = [];
  readonly #isStepwise: boolean;
  #structs = 0;
  /** The default values that all messages of this version share. */
  readonly #constants: string[] = [];

  constructor(message: Message, version: number, isStepwise = false) {
    this.#message = message;
    this.#version = version;
    this.#isStepwise = isStepwise;
  }

  compile<Compiled>(): Compiled {
    const root = this.#struct(this.#message.fields, this.#message.name);
    const protect = debugging.overwritesRequests ? "Object.freeze" : "";
    const text = [
      `"use strict";`,
      ...this.#constants.map((value, index) => `const c${index} = ${protect}(${value});`),
      ...this.#source,
      `return { decode: d${root}, encode: e${root} };`,
    ].join("\n");
    return new Function(...Object.keys(helpers), text)(...Object.values(helpers)) as Compiled;
  }

  /**
   * Generates the functions of a structure: d<id> decodes it, and e<id> encodes it. A structure that is the value of a
   * field has a default, unlike a message or an element of an array: z<id> returns it, and q<id> tests for it.
   */
  #struct(fields: Fields, path: string, hasDefault = false): number {
    const id = this.#structs++;
    const flexible = isFlexible(this.#message, this.#version);
    const locals: string[] = [];
    const decode = new Statements("r.take");
    const encode = new Statements("w.reserve");
    const taggedDecode: string[] = [];
    const tagged: { tag: number; encode: string; isSet: string }[] = [];
    const literal: string[] = [];
    const defaults: string[] = [];
    const comparisons: string[] = [];
    let index = 0;
    for (const [name, declared] of Object.entries(fields)) {
      const present = inRange(this.#version, declared.versions);
      const local = `f${index++}`;
      const where = `${path}.${name}`;
      const nested = present ? this.#nested(declared, where) : -1;
      const fallback = this.#default(declared, nested);
      literal.push(`${name}: ${local}`);
      if (hasDefault) {
        defaults.push(`${name}: ${fallback}`);
        comparisons.push(this.#isDefault(declared, `v.${name}`, nested));
      }
      locals.push(
        `let ${local}${present && !this.#isTagged(declared) ? "" : ` = ${this.#decodedDefault(fallback)}`};`,
      );
      if (!present) continue;
      if (this.#isTagged(declared)) {
        taggedDecode.push(
          `case ${declared.tag}: ${this.#read(declared, `${local} =`, where, nested)} break;`,
        );
        tagged.push({
          tag: declared.tag ?? 0,
          encode: `{ const x = v.${name}; ${this.#write(declared, "x", where, nested)} }`,
          isSet: `!(${this.#isDefault(declared, `v.${name}`, nested)})`,
        });
        continue;
      }
      const fixed = fixedTypes[declared.type];
      if (fixed === undefined) {
        const write = this.#write(declared, "x", where, nested);
        decode.add(this.#read(declared, `${local} =`, where, nested));
        encode.add(`{ let x = v.${name}; if (x === undefined) x = ${this.#constant(fallback)}; ${write} }`);
      } else {
        decode.addFixed(fixed, (at) => `${local} = ${fixed.get(at)};`);
        encode.addFixed(fixed, (at) => fixed.set(at, `(v.${name} ?? ${fallback})`));
      }
    }
    if (flexible) {
      decode.add(this.#decodeTagged(taggedDecode));
      if (tagged.length > 0) encode.add(this.#encodeTagged(tagged));
      else encode.addFixed(fixedTypes.int8!, (at) => fixedTypes.int8!.set(at, "0"));
    }
    const decoding = `${locals.join(" ")}\n${decode.text()}\nreturn { ${literal.join(", ")} };`;
    if (hasDefault) {
      this.#source.push(
        `function z${id}() { return { ${defaults.join(", ")} }; }`,
        `function q${id}(v) { return ${comparisons.join(" && ") || "true"}; }`,
      );
    }
    this.#source.push(
      `function${this.#isReadInSteps(fields, id) ? "*" : ""} d${id}(r) { ${decoding} }`,
      `function${this.#isWrittenInSteps(fields, id) ? "*" : ""} e${id}(w, v) { ${encode.text()} }`,
    );
    return id;
  }

  /** Returns an expression that creates the object in `value` only once. */
  #constant(value: string): string {
    if (!/^[[{z]|^new /.test(value)) return value;
    if (!this.#constants.includes(value)) this.#constants.push(value);
    return `c${this.#constants.indexOf(value)}`;
  }

  #decodedDefault(value: string): string {
    return this.#message.name.endsWith("Request") ? this.#constant(value) : value;
  }

  /** Whether a structure is decoded in steps, because it contains an array at any depth. */
  #isReadInSteps(fields: Fields, id: number): boolean {
    return this.#isStepwise && (id === 0 || this.#hasArray(fields, () => true));
  }

  /** Whether a structure is encoded in steps, because it contains an array of structures at any depth. */
  #isWrittenInSteps(fields: Fields, id: number): boolean {
    return this.#isStepwise && (id === 0 || this.#hasArray(fields, ({ fields }) => fields !== undefined));
  }

  #hasArray(fields: Fields, isOf: (element: Field) => boolean): boolean {
    return Object.values(fields).some((one) => {
      if (!inRange(this.#version, one.versions)) return false;
      if (one.type === "array") return isOf(one.element!);
      return one.fields !== undefined && this.#hasArray(one.fields, isOf);
    });
  }

  #decodeTagged(cases: string[]): string {
    if (cases.length === 0) return "r.skipTaggedFields();";
    return `for (let n = r.readUvarint(); n > 0; n--) {
      const tag = r.readUvarint(), size = r.readUvarint(), at = r.take(size), after = r.position;
      r.position = at;
      switch (tag) { ${cases.join("\n")} }
      r.endTagged(tag, after);
    }`;
  }

  #encodeTagged(tagged: { tag: number; encode: string; isSet: string }[]): string {
    const inOrder = [...tagged].sort((a, b) => a.tag - b.tag);
    const flags = inOrder.map((one, index) => `const s${index} = ${one.isSet};`).join(" ");
    const count = inOrder.map((_, index) => `(s${index} ? 1 : 0)`).join(" + ");
    const bodies = inOrder.map((one, index) =>
      `if (s${index}) { w.writeUvarint(${one.tag}); const m = w.beginSized(); ${one.encode} w.endSized(m); }`
    );
    return `${flags} w.writeUvarint(${count}); ${bodies.join("\n")}`;
  }

  /**
   * Compiles the structure that a field contains, and returns the structure's id. Returns -1 if the field contains no
   * structure.
   */
  #nested(declared: Field, path: string): number {
    const inner = declared.type === "array" ? declared.element : declared;
    return inner?.fields === undefined ? -1 : this.#struct(inner.fields, path, inner === declared);
  }

  #default(declared: Field, nested: number): string {
    if (declared.default !== undefined && declared.type !== "struct" && declared.type !== "array") {
      return JSON.stringify(declared.default);
    }
    if (declared.default === null) return "null";
    switch (declared.type) {
      case "bool":
        return "false";
      case "string":
        return `""`;
      case "uuid":
        return JSON.stringify(ZERO_UUID);
      case "bytes":
      case "records":
        return "new Uint8Array(0)";
      case "array":
        return "[]";
      case "struct":
        return nested >= 0 ? `z${nested}()` : this.#absentStruct(declared);
      default:
        return "0";
    }
  }

  /**
   * Generates the default value for a structure field that does not exist in this version of the message. The
   * TypeScript type of the decoded message still has the field, so decoding must fill it in.
   */
  #absentStruct(declared: Field): string {
    const members = Object.entries(declared.fields ?? {})
      .map(([name, member]) => `${name}: ${this.#default(member, -1)}`);
    return `{ ${members.join(", ")} }`;
  }

  #isDefault(declared: Field, value: string, nested: number): string {
    if (declared.default === null) return `${value} == null`;
    switch (declared.type) {
      case "array":
      case "bytes":
      case "records":
        return `(${value} === undefined || (${value} !== null && ${value}.${
          declared.type === "array" ? "length" : "byteLength"
        } === 0))`;
      case "struct":
        return nested >= 0
          ? `(${value} === undefined || (${value} !== null && q${nested}(${value})))`
          : "true";
      default:
        return `(${value} === undefined || ${value} === ${this.#default(declared, nested)})`;
    }
  }

  /**
   * Whether a field is tagged in this version. This affects how a null structure is marked: a tagged field uses an
   * unsigned varint, and any other field uses an int8.
   */
  #isTagged(declared: Field): boolean {
    return isFlexible(this.#message, this.#version) && inRange(this.#version, declared.tagged);
  }

  #isFlexibleField(declared: Field): boolean {
    if (declared.flexible !== undefined) return inRange(this.#version, declared.flexible);
    return isFlexible(this.#message, this.#version);
  }

  /** Generates the statement that reads a field. `target` is the left side of the assignment, including the "=". */
  #read(declared: Field, target: string, path: string, nested: number): string {
    const nullable = inRange(this.#version, declared.nullable);
    const compact = this.#isFlexibleField(declared) ? "Compact" : "";
    const fixed = fixedTypes[declared.type];
    if (fixed !== undefined) {
      return new Statements("r.take").addFixed(fixed, (at) => `${target} ${fixed.get(at)};`).text();
    }
    switch (declared.type) {
      case "string":
        return `${target} r.read${compact}${nullable ? "Nullable" : ""}String();`;
      case "bytes":
        return `${target} copyOf(r.read${compact}${nullable ? "Nullable" : ""}Bytes());`;
      case "records":
        return `${target} r.read${compact}${nullable ? "Nullable" : ""}Bytes();`;
      case "struct": {
        const decode = `${this.#isReadInSteps(declared.fields!, nested) ? "yield* " : ""}d${nested}(r)`;
        return nullable
          ? `if (${
            this.#isTagged(declared) ? "r.readUvarint() === 0" : "r.readInt8() < 0"
          }) { ${target} null; } else { ${target} ${decode}; }`
          : `${target} ${decode};`;
      }
      default: {
        // Does not preallocate the array. In JavaScriptCore (Bun), a preallocated array is slow and deoptimizes the
        // JIT-compiled code.
        const element = declared.element!;
        const readElement = this.#read(element, "items[i] =", path, nested);
        const isSmall = element.fields === undefined;
        const step = this.#isStepwise ? `${isSmall ? `if (i % ${PLAIN_STEP} === 0) ` : ""}yield;` : "";
        const onNull = nullable ? `${target} null;` : `nullNotAllowed(${JSON.stringify(path)});`;
        return `{ const length = r.read${compact}ArrayLength(${this.#minBytes(element)});
          if (length < 0) { ${onNull} }
          else if (length === 0) { ${target} ${this.#decodedDefault("[]")}; }
          else { const items = []; for (let i = 0; i < length; i++) { ${readElement} ${step} } ${target} items; } }`;
      }
    }
  }

  /** Generates the statements that encode a field. `value` is the source expression for the field's value. */
  #write(declared: Field, value: string, path: string, nested: number): string {
    const nullable = inRange(this.#version, declared.nullable);
    const compact = this.#isFlexibleField(declared) ? "Compact" : "";
    const fixed = fixedTypes[declared.type];
    if (fixed !== undefined) {
      return new Statements("w.reserve").addFixed(fixed, (at) => fixed.set(at, value)).text();
    }
    const refuseNull = nullable ? "" : `if (${value} === null) nullGiven(${JSON.stringify(path)});`;
    switch (declared.type) {
      case "string": {
        const text = /errorMessage$/i.test(path) ? `shortened(${value})` : value;
        return `${refuseNull} w.write${compact}${nullable ? "Nullable" : ""}String(${text});`;
      }
      case "bytes":
      case "records":
        return `${refuseNull} w.write${compact}${nullable ? "Nullable" : ""}Bytes(${value});`;
      case "struct": {
        const encode = `${this.#isWrittenInSteps(declared.fields!, nested) ? "yield* " : ""}e${nested}`;
        return nullable
          ? `if (${value} === null) { ${this.#isTagged(declared) ? "w.writeUvarint(0)" : "w.writeInt8(-1)"}; }
            else { w.writeInt8(1); ${encode}(w, ${value}); }`
          : `${refuseNull} ${encode}(w, ${value});`;
      }
      default: {
        const writeLength = (length: string) =>
          compact ? `w.writeUvarint(${length} + 1);` : `w.writeInt32(${length});`;
        const writeElement = this.#write(declared.element!, `${value}[i]`, path, nested);
        const isAtTop = path.indexOf(".") === path.lastIndexOf(".");
        const isStep = isAtTop || declared.element!.fields !== undefined;
        const step = this.#isStepwise && isStep ? "yield;" : "";
        const body = `${
          writeLength(`${value}.length`)
        } for (let i = 0; i < ${value}.length; i++) { ${writeElement} ${step} }`;
        return nullable
          ? `if (${value} === null) { ${writeLength("-1")} } else { ${body} }`
          : `${refuseNull} ${body}`;
      }
    }
  }

  #minBytes(declared: Field): number {
    const fixed = fixedTypes[declared.type];
    if (fixed !== undefined) return fixed.bytes;
    const compact = this.#isFlexibleField(declared);
    switch (declared.type) {
      case "string":
        return compact ? 1 : 2;
      case "bytes":
      case "records":
      case "array":
        return compact ? 1 : 4;
      default: {
        if (inRange(this.#version, declared.nullable)) return 1;
        const flexible = isFlexible(this.#message, this.#version);
        let total = flexible ? 1 : 0;
        for (const member of Object.values(declared.fields ?? {})) {
          if (!inRange(this.#version, member.versions)) continue;
          if (flexible && inRange(this.#version, member.tagged)) continue;
          total += this.#minBytes(member);
        }
        return Math.max(1, total);
      }
    }
  }
}
