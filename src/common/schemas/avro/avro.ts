/** Implements the `Schema` interface of src/common/schemas/schema.ts for Avro. */

import { ByteReader } from "../../core/bytes/byte_reader.ts";
import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { reachable } from "../../core/collections/reachable.ts";
import { isFields, parseExact } from "../../core/text/exact_json.ts";
import type { CellType, CellTypes } from "../cell_types.ts";
import { bytesFrom } from "../encoding.ts";
import { fromJsonText } from "../json/input.ts";
import { MAX_ESTIMATED_LENGTH, type Schema, totalLength } from "../schema.ts";
import { editObject, type EditTags } from "../tags.ts";
import { findIncompatibilities } from "./compatibility.ts";
import { maxCheapBytes } from "./data/cost.ts";
import { encoderOf, encodeValue } from "./data/encode.ts";
import { jsonWriterOf } from "./data/json.ts";
import { readTyped, TypedReader } from "./data/typed.ts";
import { readableBytes, readableNumber } from "./data/logical.ts";
import { resolve } from "./data/resolve.ts";
import { Parser } from "./parse.ts";
import { printJson, printNormalized, printType } from "./print.ts";
import { type AvroType, isNamed, nameOf, partsOf } from "./types.ts";

export function parseAvro(text: string, references: ReadonlyMap<string, string>): Schema<AvroType> {
  const parser = new Parser();
  // The names of the types from referenced schemas. The canonical text names these types without defining them.
  const referred = [...references.values()].map((one) => parser.parse(one)).filter(isNamed).map(nameOf);
  parser.flaw = null;
  const root = parser.parse(text);
  const canonical = printType(root, referred);
  const isEstimated = totalLength(text, references) <= MAX_ESTIMATED_LENGTH;
  const jsonEncoderOf = () => fromJsonText(encoderOf(root, "json"));
  let writeJsonText: ReturnType<typeof jsonEncoderOf> | undefined;
  return {
    type: "AVRO",
    model: root,
    canonical,
    flaw: parser.flaw,
    recordName: root.kind === "record" ? root.fullName : null,
    fieldNames: root.kind === "record" ? root.fields.map(({ name }) => name) : [],
    cellTypes: () => cellTypesOf(root),
    get normalized() {
      return printNormalized(root, referred);
    },
    get resolved() {
      return printType(root, []);
    },
    get fingerprint() {
      return fingerprintOf(root);
    },
    withTags: (edit) => editTags(canonical, edit),
    isSameInFull: (other) => printNormalized(root, []) === printNormalized(other.model, []),
    incompatibilitiesWith: (writer) => findIncompatibilities(root, writer.model),
    writeJson: jsonWriterOf(root),
    encode: (json, onRounding) => bytesFrom(writeJsonText ??= jsonEncoderOf(), json, { onRounding }),
    jsonEncoderOf,
    encodeMixed: (value, onRounding) => encodeValue(root, value, "mixed", onRounding),
    readTyped: (data) => readTyped(root, data),
    typedEncoderOf: () => (value, onRounding) => encodeValue(root, value, "typed", onRounding),
    converterFrom: (writer) => (data) => resolve(root, writer.model, new TypedReader(new ByteReader(data))),
    get maxCheapBytes() {
      return isEstimated ? maxCheapBytes(root, "decode") : -1;
    },
    get maxCheapJsonBytes() {
      return isEstimated ? maxCheapBytes(root, "encode") : -1;
    },
    get jsonSurprise() {
      const hasBytes = [...reachable([root], partsOf)]
        .some((type) => (type.kind === "bytes" || type.kind === "fixed") && readableBytes(type) === null);
      return hasBytes ? "Avro's bytes are read as text with one character for each byte" : null;
    },
  };
}

function cellTypesOf(root: AvroType): CellTypes {
  const fields = root.kind === "record" ? root.fields : [];
  return { whole: cellTypeOf(root), fields: fields.map(({ name, type }) => [name, cellTypeOf(type)]) };
}

function cellTypeOf(type: AvroType): CellType {
  const branches = type.kind === "union" ? type.branches : [type];
  const isNullable = branches.some(({ kind }) => kind === "null");
  return {
    isText: branches.some(({ kind }) => ["string", "bytes", "fixed", "enum"].includes(kind)),
    empty: branches.some(mayBeEmpty) ? "text" : isNullable ? "null" : "missing",
    time: branches.map(timeKindOf).find((kind) => kind !== undefined),
  };
}

function timeKindOf(type: AvroType): CellType["time"] {
  if ((type.kind !== "int" && type.kind !== "long") || readableNumber(type) === null) return undefined;
  return `${type.attributes.get("logicalType")}`.includes("timestamp") ? "timestamp" : "dateOrTime";
}

function mayBeEmpty(type: AvroType): boolean {
  if (type.kind === "string") return type.attributes.get("logicalType") !== "uuid";
  return type.kind === "bytes" && readableBytes(type) === null;
}

/** Calls `edit` for each record and field of a schema, and returns the resulting canonical text. */
function editTags(canonical: string, edit: EditTags): string {
  const schema = parseExact(canonical);
  visit(schema, "", edit);
  return printJson(schema);
}

/** Calls `edit` for each record and field within `type`. `outer` is the namespace of the enclosing record. */
function visit(type: unknown, outer: string, edit: EditTags): void {
  if (Array.isArray(type)) { for (const one of type) visit(one, outer, edit); }
  if (!isFields(type)) return;
  if (type["type"] !== "record" && type["type"] !== "error") {
    for (const part of ["type", "items", "values"]) visit(type[part], outer, edit);
    return;
  }
  const namespace = String(type["namespace"] ?? outer);
  const path = namespace === "" ? String(type["name"]) : `${namespace}.${type["name"]}`;
  editObject(type, [{ path, type: "sr_record" }], edit);
  for (const field of type["fields"] as readonly Readonly<Record<string, unknown>>[]) {
    editObject(field, [{ path: `${path}.${field["name"]}`, type: "sr_field" }], edit);
    visit(field["type"], namespace, edit);
  }
}

// The fingerprint by which Avro's single-object encoding names a schema (Avro specification 1.12).

const POLYNOMIAL = 0xc15d213aa4d7a795n;

/** Returns the CRC-64-AVRO of the Parsing Canonical Form in hexadecimal, with the lowest byte first, as in a record. */
function fingerprintOf(type: AvroType): string {
  let crc = POLYNOMIAL;
  for (const byte of encodeUtf8(JSON.stringify(canonicalForm(type, new Set())))) {
    crc ^= BigInt(byte);
    for (let bit = 0; bit < 8; bit++) crc = (crc >> 1n) ^ (POLYNOMIAL * (crc & 1n));
  }
  return Uint8Array.fromHex(crc.toString(16).padStart(16, "0")).reverse().toHex();
}

/** `defined` collects the names of the types that are already written. */
function canonicalForm(type: AvroType, defined: Set<string>): unknown {
  const formOf = (part: AvroType) => canonicalForm(part, defined);
  if (type.kind === "union") return type.branches.map(formOf);
  if (type.kind === "array") return { type: type.kind, items: formOf(type.items) };
  if (type.kind === "map") return { type: type.kind, values: formOf(type.values) };
  if (!isNamed(type)) return type.kind;
  if (defined.has(type.fullName)) return type.fullName;
  defined.add(type.fullName);
  const head = { name: type.fullName, type: type.kind };
  if (type.kind === "enum") return { ...head, symbols: type.symbols };
  if (type.kind === "fixed") return { ...head, size: type.size };
  return { ...head, fields: type.fields.map((field) => ({ name: field.name, type: formOf(field.type) })) };
}
