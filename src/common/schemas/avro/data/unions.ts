/**
 * Selects the branch of an Avro union for a value. Avro's JSON encoding wraps each non-null value in its branch name,
 * as in `{"string":"x"}`. People often omit the name, so the input may have either form. The output omits the name if
 * the value identifies the branch.
 *
 * For typed values (the lossless JavaScript form, with bigint, Date, Map and so on), the class selects the branch.
 */

import { memoized } from "../../../core/collections/maps.ts";
import { isRecord, typeOf } from "../../typed.ts";
import { isValidDefault } from "../defaults.ts";
import { dateUnitOf, readableBytes } from "./logical.ts";
import { storeOf } from "./scalars.ts";
import { type AvroType, nameOf, type UnionType } from "../types.ts";

export interface Choice {
  /** The index of the branch in the union. */
  readonly index: number;
  /** The branch's value, unwrapped: for `{"int": 5}` it is 5. */
  readonly value: unknown;
}

/** Compiles the function that returns the branches that a JSON value matches: one, several, or none. */
export const chooserOf = memoized(({ branches }: UnionType) => {
  const matchers = branches.map(matcherOf);
  const names = branches.map(nameOf);
  return (value: unknown): readonly Choice[] => {
    const keys = isRecord(value) ? Object.keys(value) : null;
    if (keys?.length === 1) {
      const index = names.indexOf(keys[0]!);
      const inner = (value as Record<string, unknown>)[keys[0]!];
      if (index >= 0 && matchers[index]!(inner)) return [{ index, value: inner }];
    }
    let choices = NO_CHOICES;
    for (let index = 0; index < matchers.length; index++) {
      if (!matchers[index]!(value)) continue;
      choices = choices === NO_CHOICES ? [{ index, value }] : [...choices, { index, value }];
    }
    return choices;
  };
});

const NO_CHOICES: readonly Choice[] = [];

/** Guesses the intended branch of a value that matches no branch, so that the error can name the invalid field. */
export function closestChoice(union: UnionType, value: unknown): Choice | undefined {
  if (!isRecord(value)) return undefined;
  const names = Object.keys(value);
  const named = names.length === 1 ? union.branches.findIndex((branch) => nameOf(branch) === names[0]) : -1;
  if (named >= 0) return { index: named, value: value[names[0]!] };
  const known = union.branches.map((branch) =>
    branch.kind === "record" ? branch.fields.filter(({ name }) => Object.hasOwn(value, name)).length : -1
  );
  const most = known.reduce((a, b) => Math.max(a, b), -1);
  return most < 0 ? undefined : { index: known.indexOf(most), value };
}

/** Whether `value` can be written without its branch name, and still be read back as the union branch at `index`. */
export function isPlain(union: UnionType, index: number, value: unknown): boolean {
  const [first, second] = chooserOf(union)(value);
  return first !== undefined && second === undefined && first.index === index && first.value === value;
}

/** Whether {@link isPlain} is true for every value of a branch. False if the result depends on the value. */
export function isAlwaysPlain(union: UnionType, index: number): boolean {
  const branch = union.branches[index]!;
  if (branch.kind === "map") return false;
  if (branch.kind === "record") {
    const { fields } = branch;
    const looksNamed = fields.length === 1 && union.branches.some((one) => nameOf(one) === fields[0]!.name);
    return !looksNamed && isPlain(union, index, Object.fromEntries(fields.map(({ name }) => [name, null])));
  }
  // `isShared` is true for types written as a JSON number or string. Only such values can match several branches.
  const isShared = (type: AvroType) => !["null", "boolean", "array", "map", "record"].includes(type.kind);
  return !isShared(branch) || union.branches.filter(isShared).length === 1;
}

/** Chooses the first union branch that matches a default value, because a default does not name its branch. */
export function defaultChoice(union: UnionType, value: unknown): Choice {
  return { index: union.branches.findIndex((branch) => isValidDefault(branch, value)), value };
}

/** Compiles the test of whether the top level of a value matches `type`. Nested values are checked during encoding. */
const matcherOf = memoized((type: AvroType): (value: unknown) => boolean => {
  switch (type.kind) {
    case "array":
      return Array.isArray;
    case "map":
      return (value) => isRecord(value) || typeOf(value) === "Map";
    case "record":
      return (value) => {
        if (!isRecord(value)) return false;
        let given = 0;
        for (const field of type.fields) {
          if (Object.hasOwn(value, field.name)) given++;
          else if (field.default === undefined) return false;
        }
        return given === Object.keys(value).length;
      };
    case "union":
      return () => false;
    default: {
      const store = storeOf(type);
      return (value) => store(value) !== undefined;
    }
  }
});

/** The class of the typed values of a branch, as {@link typeOf} names it. */
function classOf(type: AvroType): string {
  switch (type.kind) {
    case "int":
    case "long":
      return dateUnitOf(type) !== null ? "Date" : type.kind === "int" ? "Number" : "BigInt";
    case "bytes":
    case "fixed":
      if (readableBytes(type) === null) return "Uint8Array";
      return type.attributes.get("logicalType") === "uuid" ? "String" : "SluiceDecimal";
    default:
      return CLASSES[type.kind];
  }
}

const CLASSES = {
  null: "Null",
  boolean: "Boolean",
  float: "Number",
  double: "Number",
  string: "String",
  enum: "String",
  array: "Array",
  map: "Map",
  record: "Object",
  union: "",
};

/**
 * Returns for each branch the class by which its typed values are recognized. It is null if several branches have the
 * class, so that a value is wrapped in the name of its branch. A record is then wrapped, too: it could look like a
 * wrapper.
 */
export const bareClassesOf = memoized((union: UnionType): readonly (string | null)[] => {
  const all = union.branches.map(classOf);
  const isShared = (name: string) => all.indexOf(name) !== all.lastIndexOf(name);
  const isWrapped = (name: string) => isShared(name) || (name === "Object" && all.some(isShared));
  return all.map((name) => isWrapped(name) ? null : name);
});

/** Chooses the branch that the class of a typed value identifies. */
export function typedChoice(union: UnionType, value: unknown): Choice | undefined {
  const index = bareClassesOf(union).indexOf(typeOf(value));
  return index >= 0 && matcherOf(union.branches[index]!)(value) ? { index, value } : undefined;
}
