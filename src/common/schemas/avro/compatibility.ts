/**
 * Checks whether data written with one schema can be read with another. Follows the specification's "Schema
 * Resolution", and reports violations with the names and paths of Avro's Java library. Logical types are not compared.
 */

import { Pairs } from "../pairs.ts";
import { type Incompatibility, SchemaError } from "../schema.ts";
import { encodeValue } from "./data/encode.ts";
import { isValidDefault } from "./defaults.ts";
import {
  type AvroType,
  type EnumType,
  type Field,
  type NamedType,
  type RecordType,
  simpleNameOf,
} from "./types.ts";

/** Avro's type promotions: for each reader type, the other writer types that it can read. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  long: ["int"],
  float: ["int", "long"],
  double: ["int", "long", "float"],
  bytes: ["string"],
  string: ["bytes"],
};

export function isPromoted(reader: AvroType, writer: AvroType): boolean {
  return PROMOTIONS[reader.kind]?.includes(writer.kind) ?? false;
}

/** Whether the simple names are equal, or the reader has the writer's full name as an alias. */
export function hasName(reader: NamedType, writer: NamedType): boolean {
  return simpleNameOf(reader.fullName) === simpleNameOf(writer.fullName) ||
    reader.aliases.includes(writer.fullName);
}

/** The reasons why `reader` cannot read data of `writer`. */
export function findIncompatibilities(reader: AvroType, writer: AvroType): readonly Incompatibility[] {
  const comparison = new Comparison();
  comparison.canRead(reader, writer, "");
  return comparison.found;
}

const SENTENCES = {
  NAME_MISMATCH: (path) => `The name of the schema has changed (path '${path}')`,
  FIXED_SIZE_MISMATCH: (path) =>
    `The size of FIXED type field at path '${path}' in the reader schema does not match with the writer schema`,
  MISSING_ENUM_SYMBOLS: (path, info) =>
    `The reader schema is missing enum symbols '${info}' at path '${path}' in the writer schema`,
  READER_FIELD_MISSING_DEFAULT_VALUE: (path, info) =>
    `The field '${info}' at path '${path}' in the reader schema has no default value and is missing in the writer schema`,
  TYPE_MISMATCH: (path) =>
    `The type (path '${path}') of a field in the reader schema does not match with the writer schema`,
  MISSING_UNION_BRANCH: (path) =>
    `The reader schema is missing a type inside a union field at path '${path}' in the writer schema`,
} satisfies Record<string, (path: string, info: string) => string>;

class Comparison {
  readonly found: Incompatibility[] = [];
  /** The names of the reader's fields that enclose the types being compared. */
  readonly #fields: string[] = [];
  /**
   * Caches the result for each pair of reader type and writer type. A pair that is still being checked counts as
   * compatible, which stops endless recursion in recursive types.
   */
  readonly #known = new Pairs<{ canRead: boolean; readonly isReported: boolean }>();

  /** Whether `reader` can read data of `writer`. With a null `path`, no incompatibility is reported. */
  canRead(reader: AvroType, writer: AvroType, path: string | null): boolean {
    const known = this.#known.get(reader, writer);
    if (known !== undefined && (known.canRead || known.isReported || path === null)) return known.canRead;
    const result = this.#known.set(reader, writer, { canRead: true, isReported: path !== null });
    return result.canRead = this.#compare(reader, writer, path);
  }

  #compare(reader: AvroType, writer: AvroType, path: string | null): boolean {
    if (reader.kind === "union" && writer.kind === "union") {
      return every(
        writer.branches,
        (branch, index) => this.canRead(reader, branch, null) || this.#noBranch(branch, below(path, index)),
      );
    }
    if (writer.kind === "union") {
      // Error paths start from the root again in each union branch, as in Avro's Java library.
      return every(writer.branches, (branch) => this.canRead(reader, branch, path === null ? null : ""));
    }
    if (reader.kind === "union") {
      return reader.branches.some((branch) => this.canRead(branch, writer, null)) ||
        this.#noBranch(writer, path);
    }
    if (reader.kind === "array" && writer.kind === "array") {
      return this.canRead(reader.items, writer.items, below(path, "items"));
    }
    if (reader.kind === "map" && writer.kind === "map") {
      return this.canRead(reader.values, writer.values, below(path, "values"));
    }
    if (reader.kind === "record" && writer.kind === "record") {
      const isSame = this.#hasName(reader, writer, path);
      return every(
        reader.fields,
        (field, index) => {
          this.#fields.push(field.name);
          const canFill = this.#canFill(field, writer, below(path, `fields/${index}`));
          this.#fields.pop();
          return canFill;
        },
      ) && isSame;
    }
    if (reader.kind === "enum" && writer.kind === "enum") {
      const isSame = this.#hasName(reader, writer, path);
      return this.#hasSymbols(reader, writer, below(path, "symbols")) && isSame;
    }
    if (reader.kind === "fixed" && writer.kind === "fixed") {
      const isSame = this.#hasName(reader, writer, path);
      if (reader.size === writer.size) return isSame;
      const sizes = `expected: ${writer.size}, found: ${reader.size}`;
      return this.#report("FIXED_SIZE_MISMATCH", below(path, "size"), sizes);
    }
    if (reader.kind === writer.kind || isPromoted(reader, writer)) return true;
    const kinds = [reader.kind, writer.kind].map((kind) => kind.toUpperCase());
    const info = `reader type: ${kinds[0]} not compatible with writer type: ${kinds[1]}`;
    return this.#report("TYPE_MISMATCH", path, info);
  }

  #hasName(reader: NamedType, writer: NamedType, path: string | null): boolean {
    return hasName(reader, writer) ||
      this.#report("NAME_MISMATCH", below(path, "name"), `expected: ${writer.fullName}`);
  }

  #hasSymbols(reader: EnumType, writer: EnumType, path: string | null): boolean {
    if (reader.default !== null) return true;
    const symbols = new Set(reader.symbols);
    const missing = writer.symbols.filter((symbol) => !symbols.has(symbol)).sort();
    return missing.length === 0 || this.#report("MISSING_ENUM_SYMBOLS", path, `[${missing.join(", ")}]`);
  }

  /** Whether the reader's `field` gets a value, either from the data of `writer` or from its own default. */
  #canFill(field: Field, writer: RecordType, path: string | null): boolean {
    const names = new Set([field.name, ...field.aliases]);
    const [source, second] = writer.fields.filter((one) => names.has(one.name));
    if (second !== undefined) {
      const fields = `${source!.name} and ${second.name}`;
      return this.#report("NAME_MISMATCH", path, `${field.name} matches more than one field: ${fields}`);
    }
    if (source !== undefined) return this.canRead(field.type, source.type, below(path, "type"));
    const name = field.default === undefined
      ? field.name
      : `${field.name} (whose default is not of its type)`;
    return hasUsableDefault(field) || this.#report("READER_FIELD_MISSING_DEFAULT_VALUE", path, name);
  }

  #noBranch(writer: AvroType, path: string | null): boolean {
    const info = `reader union lacking writer type: ${writer.kind.toUpperCase()}`;
    return this.#report("MISSING_UNION_BRANCH", path, info);
  }

  /** Records an incompatibility, unless `path` is null. Always returns false, which the caller can pass on. */
  #report(rule: keyof typeof SENTENCES, path: string | null, info: string): false {
    if (path !== null) {
      const place = path === "" ? "/" : path;
      const field = this.#fields.length === 0 ? {} : { field: this.#fields.join(".") };
      this.found.push({ rule, path: place, ...field, description: SENTENCES[rule](place, info), info });
    }
    return false;
  }
}

/** Whether the field has a default that can be encoded as its type. An invalid default counts as missing. */
function hasUsableDefault(field: Field): boolean {
  if (field.default === undefined || !isValidDefault(field.type, field.default)) return false;
  try {
    encodeValue(field.type, field.default, "default");
    return true;
  } catch (error) {
    if (error instanceof SchemaError) return false;
    throw error;
  }
}

function below(path: string | null, name: string | number): string | null {
  return path === null ? null : `${path}/${name}`;
}

/** Returns whether all items pass. Does not stop at the first failure, so that every problem is reported. */
function every<T>(list: readonly T[], passes: (one: T, index: number) => boolean): boolean {
  return list.reduce((all, one, index) => passes(one, index) && all, true);
}
