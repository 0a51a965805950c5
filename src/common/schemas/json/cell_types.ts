/** Finds the cell types of a JSON Schema. A value that the schema does not restrict to other types is text. */

import { reachable } from "../../core/collections/reachable.ts";
import { type CellType, type CellTypes, TEXT_CELL } from "../cell_types.ts";
import type { Definitions, Fields, Subschema } from "./unify.ts";

export function cellTypesOf(definitions: Definitions): CellTypes {
  const [root = true] = definitions;
  const properties = partsOf([root], definitions).flatMap((part) =>
    Object.entries(part["properties"] as Record<string, Subschema> | undefined ?? {})
  );
  const cellTypeOf = (schemas: readonly Subschema[]) =>
    cellTypeFor(partsOf(schemas, definitions).flatMap(typesIn));
  return {
    whole: cellTypeOf([root]),
    fields: Array.from(
      Map.groupBy(properties, ([name]) => name),
      ([name, all]) => [name, cellTypeOf(all.map(([, schema]) => schema))],
    ),
  };
}

/** The schemas that may apply to the same value, through references and combinations. */
function partsOf(schemas: readonly Subschema[], definitions: Definitions): Fields[] {
  const next = (schema: Subschema): Subschema[] => {
    if (typeof schema === "boolean") return [];
    const reference = schema["$ref"] as string | undefined;
    return [
      ...reference === undefined ? [] : [definitions[Number(reference.split("/").at(-1))]!],
      ...["allOf", "anyOf", "oneOf"].flatMap((name) => schema[name] as Subschema[] | undefined ?? []),
    ];
  };
  return [...reachable(schemas, next)].filter((one) => typeof one !== "boolean");
}

function typesIn(schema: Fields): string[] {
  const values = "const" in schema ? [schema["const"]] : schema["enum"] as unknown[] | undefined;
  return values?.map((one) => one === null ? "null" : typeof one) ??
    [schema["type"] as string[] | undefined ?? []].flat();
}

function cellTypeFor(types: readonly string[]): CellType {
  if (types.length === 0 || types.includes("string")) return TEXT_CELL;
  return { isText: false, empty: types.includes("null") ? "null" : "missing" };
}
