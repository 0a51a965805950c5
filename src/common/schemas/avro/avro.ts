/** Implements the `Schema` interface of src/common/schemas/schema.ts for Avro. */

import { reachable } from "../../core/collections/reachable.ts";
import { type Schema, totalLength } from "../schema.ts";
import { cellTypesOf } from "./cell_types.ts";
import { findIncompatibilities } from "./compatibility.ts";
import { maxCheapBytes } from "./data/cost.ts";
import { decoderOf } from "./data/decode.ts";
import { encode, encodeValue } from "./data/encode.ts";
import { readableBytes } from "./data/logical.ts";
import { resolve } from "./data/resolve.ts";
import { readTyped, TypedReader } from "./data/typed.ts";
import { Parser } from "./parse.ts";
import { printNormalized, printType } from "./print.ts";
import { editTags } from "./tags.ts";
import { type AvroType, isNamed, nameOf, partsOf } from "./types.ts";

/** The longest text that is cheap to parse. */
const MAX_CHEAP_LENGTH = 16_384;

export function parseAvro(text: string, references: ReadonlyMap<string, string>): Schema<AvroType> {
  const parser = new Parser();
  // The names of the types from referenced schemas. The canonical text names these types without defining them.
  const referred = [...references.values()].map((one) => parser.parse(one)).filter(isNamed).map(nameOf);
  parser.flaw = null;
  const root = parser.parse(text);
  const canonical = printType(root, referred);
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
    withTags: (edit) => editTags(canonical, edit),
    isSameInFull: (other) => printNormalized(root, []) === printNormalized(other.model, []),
    incompatibilitiesWith: (writer) => findIncompatibilities(root, writer.model),
    writeJson: decoderOf(root),
    encode: (json, onRounding) => encode(root, json, onRounding),
    encodeMixed: (value, onRounding) => encodeValue(root, value, "mixed", onRounding),
    readTyped: (data) => readTyped(root, data),
    typedEncoderOf: () => (value, onRounding) => encodeValue(root, value, "typed", onRounding),
    converterFrom: (writer) => (data) => resolve(root, writer.model, new TypedReader(data)),
    get maxCheapBytes() {
      return totalLength(text, references) > MAX_CHEAP_LENGTH ? -1 : maxCheapBytes(root);
    },
    get jsonSurprise() {
      const hasBytes = [...reachable([root], partsOf)]
        .some((type) => (type.kind === "bytes" || type.kind === "fixed") && readableBytes(type) === null);
      return hasBytes ? "Avro's bytes are read as text with one character for each byte" : null;
    },
  };
}
