/** Finds the cell types of an Avro schema. */

import type { CellType, CellTypes } from "../cell_types.ts";
import { readableBytes, readableNumber } from "./data/logical.ts";
import type { AvroType } from "./types.ts";

export function cellTypesOf(root: AvroType): CellTypes {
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
