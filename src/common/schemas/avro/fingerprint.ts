/** The fingerprint by which Avro's single-object encoding names a schema (Avro specification 1.12). */

import { encodeUtf8 } from "../../core/bytes/utf8.ts";
import { type AvroType, isNamed } from "./types.ts";

const POLYNOMIAL = 0xc15d213aa4d7a795n;

/** Returns the CRC-64-AVRO of the Parsing Canonical Form in hexadecimal, with the lowest byte first, as in a record. */
export function fingerprintOf(type: AvroType): string {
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
