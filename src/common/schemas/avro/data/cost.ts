/**
 * Estimates the worst-case cost of decoding or encoding Avro data, from the schema alone. Data that cost at most `CHEAP_COST` (a
 * millisecond or two) are "cheap": they need no sandboxed helper process. One unit of cost is about the work of writing
 * one byte of JSON.
 */

import { isFields } from "../../../core/text/exact_json.ts";
import { CHEAP_COST } from "../../schema.ts";
import type { AvroType } from "../types.ts";
import { readableBytes } from "./logical.ts";
import { isAlwaysPlain } from "./unions.ts";

/** A value of n bytes costs at most `fixed + perByte * n`, and has at least `minBytes`. */
interface Cost {
  readonly fixed: number;
  readonly perByte: number;
  readonly minBytes: number;
}

const UNBOUNDED: Cost = { fixed: Infinity, perByte: Infinity, minBytes: 0 };
/** The longest number or time, and the longest escape of a byte. */
const SCALAR: Cost = { fixed: 32, perByte: 6, minBytes: 1 };
const DECIMAL: Cost = { fixed: 1_000, perByte: 50, minBytes: 1 };
/** The JSON of an ambiguous union branch is parsed and written again. */
const AMBIGUOUS = 4;

const sumOf = (costs: readonly Cost[], name: keyof Cost) => costs.reduce((sum, one) => sum + one[name], 0);
const maxOf = (costs: readonly Cost[], name: keyof Cost) =>
  costs.reduce((most, one) => Math.max(most, one[name]), 1);

const hasParts = (value: unknown) =>
  (Array.isArray(value) || isFields(value)) && Object.keys(value).length > 0;

/** The input is Avro's binary encoding for "decode", and JSON for "encode". */
type Direction = "decode" | "encode";

/** Returns the size up to which all input for `root` is cheap; negative if there is none. */
export function maxCheapBytes(root: AvroType, direction: Direction): number {
  const known = new Map<AvroType, Cost>();
  const costOf = (type: AvroType): Cost => {
    if (!known.has(type)) {
      // A recursive type finds this placeholder, so its cost is unbounded.
      known.set(type, UNBOUNDED);
      known.set(type, direction === "decode" ? computed(type, costOf) : ofEncoding(type, costOf));
    }
    return known.get(type)!;
  };
  const { fixed, perByte } = costOf(root);
  return fixed > CHEAP_COST || perByte === Infinity ? -1 : Math.floor((CHEAP_COST - fixed) / perByte);
}

function computed(type: AvroType, costOf: (type: AvroType) => Cost): Cost {
  switch (type.kind) {
    case "null":
      return { ...SCALAR, minBytes: 0 };
    case "bytes":
    case "fixed":
      return { ...readableBytes(type) ? DECIMAL : SCALAR, minBytes: type.kind === "fixed" ? type.size : 1 };
    case "enum":
      return { ...SCALAR, fixed: type.symbols.join().length + SCALAR.fixed };
    case "array":
    case "map": {
      const item = costOf(type.kind === "map" ? type.values : type.items);
      // Items without bytes divide by zero: a few bytes can claim any number of them.
      return {
        ...SCALAR,
        perByte: item.perByte + item.fixed / (item.minBytes + Number(type.kind === "map")),
      };
    }
    case "record": {
      // The parser compares a default that has parts with each branch of each union.
      if (type.fields.some((field) => hasParts(field.default))) return UNBOUNDED;
      const fields = type.fields.map((field) => costOf(field.type));
      const names = type.fields.map(({ name }) => name).join().length + type.fullName.length;
      return {
        fixed: names + sumOf(fields, "fixed"),
        perByte: maxOf(fields, "perByte"),
        minBytes: sumOf(fields, "minBytes"),
      };
    }
    case "union": {
      const branches = type.branches.map(costOf);
      const perByte = maxOf(branches, "perByte");
      return type.branches.every((_, index) => isAlwaysPlain(type, index))
        ? { fixed: maxOf(branches, "fixed"), perByte, minBytes: 1 }
        : {
          fixed: AMBIGUOUS * sumOf(branches, "fixed"),
          perByte: AMBIGUOUS * branches.length * perByte,
          minBytes: 1,
        };
    }
    default:
      return SCALAR;
  }
}

/** JSON can omit the fields that have defaults, so the two bytes of `{}` can stand for a large record. */
function ofEncoding(type: AvroType, costOf: (type: AvroType) => Cost): Cost {
  const cost = computed(type, costOf);
  if (type.kind === "union") {
    // Each branch is tried.
    const branches = type.branches.map(costOf);
    return { fixed: sumOf(branches, "fixed"), perByte: sumOf(branches, "perByte") + 1, minBytes: 1 };
  }
  if (type.kind !== "record") return { ...cost, minBytes: 1 };
  let { fixed } = cost;
  let minBytes = "{}".length;
  for (const field of type.fields) {
    if (field.default === undefined) minBytes += `"${field.name}":`.length + costOf(field.type).minBytes;
    else if (typeof field.default === "string") fixed += field.default.length;
  }
  return { ...cost, fixed, minBytes };
}
