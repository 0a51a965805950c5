/** Finds the cell types of a Protobuf message. */

import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { type CellType, type CellTypes, TEXT_CELL } from "../cell_types.ts";

const JSON_CELL: CellType = { isText: false, empty: "missing" };

export function cellTypesOf({ fields }: DescMessage): CellTypes {
  return {
    whole: JSON_CELL,
    fields: fields.flatMap((field) =>
      [field.name, field.jsonName].map((name) => [name, cellTypeOf(field)] as const)
    ),
  };
}

function cellTypeOf(field: DescField): CellType {
  if (field.fieldKind === "list" || field.fieldKind === "map") return JSON_CELL;
  const isWrapper = field.message?.file.proto.name === "google/protobuf/wrappers.proto";
  const { scalar } = isWrapper ? field.message!.fields[0]! : field;
  if (scalar !== ScalarType.STRING && scalar !== ScalarType.BYTES) return JSON_CELL;
  // Only one field of a oneof can be set.
  return field.oneof === undefined ? TEXT_CELL : { isText: true, empty: "missing" };
}
