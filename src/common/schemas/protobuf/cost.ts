/**
 * Estimates the worst-case cost of decoding Protobuf data, from the schema alone. Data that cost at most `CHEAP_COST`
 * (a millisecond or two) are "cheap": they need no sandboxed helper process. One unit of cost is about the work of
 * writing one byte of JSON.
 */

import type { DescFile, DescMessage } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";

import { reachable } from "../../core/collections/reachable.ts";
import { CHEAP_COST } from "../schema.ts";
import { partsOf } from "./data.ts";

/** The cost of a field besides its name, and of a message that the library converts, such as a time. */
const FIELD_COST = 8;
const LIBRARY_COST = 200;

/** Returns the size up to which all data of `file` are cheap to decode; negative if there is none. */
export function maxCheapBytes(file: DescFile): number {
  const types = [...reachable([...nestedTypes(file)].filter((type) => type.kind === "message"), partsOf)];
  const canNest = (type: DescMessage) =>
    type.typeName === "google.protobuf.Any" || type.proto.extensionRange.length > 0 ||
    reachable(partsOf(type), partsOf).has(type);
  if (types.some(canNest)) return -1;
  const costOf = ({ fields, typeName }: DescMessage) =>
    typeName.startsWith("google.protobuf.")
      ? LIBRARY_COST
      : fields.reduce((sum, one) =>
        sum + one.jsonName.length + FIELD_COST + Math.max(
          0,
          ...one.enum?.values.map(({ name }) => name.length) ?? [],
        ), FIELD_COST);
  // Each byte can begin a message, which shows all its fields. Each enclosing group reads that byte again.
  return Math.floor(CHEAP_COST / (Math.max(1, ...types.map(costOf)) + types.length)) - 1;
}
