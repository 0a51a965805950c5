/** Compiles a JSON Schema in the unified form into a function that tells whether a value is valid. */

import { deepCompareStrict } from "@cfworker/json-schema";

import { finderOf } from "./pattern.ts";
import type { Definitions, Fields, Subschema } from "./unify.ts";

export type Test = (value: unknown) => boolean;

/** The tests that are left to the validation library. */
export interface LibraryTests {
  /** Tests one keyword that has no subschemas, such as `format`. */
  ofKeyword(schema: Fields): Test;
  /** Tests a whole subschema of the definitions. */
  ofSubschema(schema: Fields): Test;
}

const isObject = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const TYPE_TESTS: Readonly<Record<string, Test>> = {
  null: (value) => value === null,
  boolean: (value) => typeof value === "boolean",
  string: (value) => typeof value === "string",
  number: (value) => typeof value === "number",
  // A number that is too large for a double is Infinity, and has no fraction.
  integer: (value) => typeof value === "number" && Math.trunc(value) === value,
  array: Array.isArray,
  object: isObject,
};

function allOf(tests: readonly Test[]): Test {
  if (tests.length === 1) return tests[0]!;
  return (value) => {
    for (let at = 0; at < tests.length; at++) if (!tests[at]!(value)) return false;
    return true;
  };
}

function anyOf(tests: readonly Test[]): Test {
  return tests.length === 1 ? tests[0]! : (value) => tests.some((test) => test(value));
}

const equalTo = (wanted: unknown): Test =>
  typeof wanted === "object" ? (value) => deepCompareStrict(value, wanted) : (value) => value === wanted;

/** JSON Schema counts the code points of a string. */
function lengthOf(text: string): number {
  let { length } = text;
  for (let at = 0; at < text.length; at++) if (text.codePointAt(at)! > 0xffff) length--;
  return length;
}

export function compileSchema(definitions: Definitions, library: LibraryTests): Test {
  return new Compiler(definitions, library).definition(0);
}

class Compiler {
  readonly #definitions: Definitions;
  readonly #library: LibraryTests;
  readonly #compiled: Test[] = [];

  constructor(definitions: Definitions, library: LibraryTests) {
    this.#definitions = definitions;
    this.#library = library;
  }

  definition(index: number): Test {
    return this.#compiled[index] ??= this.#subschema(this.#definitions[index]!);
  }

  #subschema(schema: Subschema): Test {
    if (typeof schema === "boolean") return () => schema;
    // These keywords depend on what all the others have evaluated, which the compiled tests do not record.
    if ("unevaluatedProperties" in schema || "unevaluatedItems" in schema) {
      return this.#library.ofSubschema(schema);
    }
    return allOf(Object.keys(schema).flatMap((keyword) => this.#keyword(keyword, schema) ?? []));
  }

  #all(schemas: unknown): Test[] {
    return (schemas as readonly Subschema[]).map((schema) => this.#subschema(schema));
  }

  /** `schema` is undefined for an absent keyword, which allows everything. */
  #one(schema: unknown): Test {
    return this.#subschema(schema as Subschema | undefined ?? true);
  }

  /** Returns null for a keyword that restricts nothing, or that the test of another keyword includes. */
  #keyword(keyword: string, schema: Fields): Test | null {
    const given = schema[keyword];
    switch (keyword) {
      case "$ref": {
        // The target is compiled on first use, because it can contain this reference.
        const index = Number((given as string).split("/").at(-1));
        return (value) => this.definition(index)(value);
      }
      case "type":
        return anyOf((given as string[]).map((type) => TYPE_TESTS[type]!));
      case "const":
        return equalTo(given);
      case "enum":
        return anyOf((given as unknown[]).map(equalTo));
      case "allOf":
        return allOf(this.#all(given));
      case "anyOf":
        return anyOf(this.#all(given));
      case "oneOf": {
        const tests = this.#all(given);
        return (value) => tests.filter((test) => test(value)).length === 1;
      }
      case "not": {
        const test = this.#one(given);
        return (value) => !test(value);
      }
      case "if": {
        const [test, then, otherwise] = this.#all([given, schema["then"] ?? true, schema["else"] ?? true]);
        return (value) => test!(value) ? then!(value) : otherwise!(value);
      }
      case "format":
      case "multipleOf":
      case "uniqueItems":
        return this.#library.ofKeyword({ [keyword]: given });
      default:
        return scalarTest(keyword, given) ?? this.#objectTest(keyword, schema) ??
          this.#arrayTest(keyword, schema);
    }
  }

  #objectTest(keyword: string, schema: Fields): Test | null {
    const given = schema[keyword];
    switch (keyword) {
      case "required":
        return hasAll(given as string[]);
      case "minProperties":
        return (value) => !isObject(value) || Object.keys(value).length >= (given as number);
      case "maxProperties":
        return (value) => !isObject(value) || Object.keys(value).length <= (given as number);
      case "propertyNames": {
        const test = this.#one(given);
        return (value) => !isObject(value) || Object.keys(value).every((name) => test(name));
      }
      case "dependentRequired":
      case "dependentSchemas":
        return allOf(
          Object.entries(given as Fields).map(([name, one]) => {
            const test = keyword === "dependentRequired" ? hasAll(one as string[]) : this.#one(one);
            return (value) => !isObject(value) || !Object.hasOwn(value, name) || test(value);
          }),
        );
      default:
        // One test covers these three keywords.
        return keyword === MEMBER_KEYWORDS.find((one) => one in schema) ? this.#members(schema) : null;
    }
  }

  #members({ properties = {}, patternProperties = {}, additionalProperties }: Fields): Test {
    const named = new Map(Object.entries(properties as Fields).map(([name, one]) => [name, this.#one(one)]));
    const patterns = Object.entries(patternProperties as Fields)
      .map(([pattern, one]) => ({ matches: finderOf(pattern)!, test: this.#one(one) }));
    const additional = this.#one(additionalProperties);
    return (value) => {
      if (!isObject(value)) return true;
      for (const name in value) {
        const member = value[name];
        const own = named.get(name);
        if (own !== undefined && !own(member)) return false;
        let isCovered = own !== undefined;
        for (let at = 0; at < patterns.length; at++) {
          if (!patterns[at]!.matches(name)) continue;
          if (!patterns[at]!.test(member)) return false;
          isCovered = true;
        }
        if (!isCovered && !additional(member)) return false;
      }
      return true;
    };
  }

  #arrayTest(keyword: string, schema: Fields): Test | null {
    const given = schema[keyword];
    switch (keyword) {
      case "minItems":
        return (value) => !Array.isArray(value) || value.length >= (given as number);
      case "maxItems":
        return (value) => !Array.isArray(value) || value.length <= (given as number);
      case "prefixItems": {
        const tests = this.#all(given);
        return (value) =>
          !Array.isArray(value) || tests.every((test, at) => at >= value.length || test(value[at]));
      }
      case "items": {
        const test = this.#one(given);
        const first = (schema["prefixItems"] as unknown[] | undefined)?.length ?? 0;
        return (value) => !Array.isArray(value) || value.every((item, at) => at < first || test(item));
      }
      case "contains": {
        const test = this.#one(given);
        const { minContains = 1, maxContains = Infinity } = schema as Record<string, number | undefined>;
        return (value) => {
          if (!Array.isArray(value)) return true;
          const { length } = value.filter((item) => test(item));
          return length >= minContains && length <= maxContains;
        };
      }
      default:
        return null;
    }
  }
}

const MEMBER_KEYWORDS = ["properties", "patternProperties", "additionalProperties"];

function hasAll(names: readonly string[]): Test {
  return (value) => !isObject(value) || names.every((name) => Object.hasOwn(value, name));
}

function scalarTest(keyword: string, given: unknown): Test | null {
  const limit = given as number;
  switch (keyword) {
    case "minimum":
      return (value) => typeof value !== "number" || value >= limit;
    case "maximum":
      return (value) => typeof value !== "number" || value <= limit;
    case "exclusiveMinimum":
      return (value) => typeof value !== "number" || value > limit;
    case "exclusiveMaximum":
      return (value) => typeof value !== "number" || value < limit;
    // A code point has one or two units, so most strings need not be counted.
    case "minLength":
      return (value) => typeof value !== "string" || value.length >= 2 * limit || lengthOf(value) >= limit;
    case "maxLength":
      return (value) => typeof value !== "string" || value.length <= limit || lengthOf(value) <= limit;
    case "pattern": {
      const matches = finderOf(given as string)!;
      return (value) => typeof value !== "string" || matches(value);
    }
    default:
      return null;
  }
}
