/** Data against JSON schemas: the answers of ajv, which follows the official test suite, and messages that tell what is wrong. */

import { Ajv2020 } from "ajv/dist/2020.js";
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Decimal, decimalText } from "../../../../../src/common/schemas/decimal.ts";
import { decodeText } from "../../../../../src/common/schemas/json_output.ts";
import { parseJsonSchema } from "../../../../../src/common/schemas/json/json_schema.ts";
import { SchemaError } from "../../../../../src/common/schemas/schema.ts";
import { bun } from "../../../../conformance/surroundings.ts";
import { TEST_SEED } from "../../../../harness/sample.ts";

const DRAFT_2020 = "https://json-schema.org/draft/2020-12/schema";
const NO_REFERENCES = new Map<string, string>();

/** What is wrong with data; nothing for what fits. */
function problemOf(schema: object, text: string): string {
  try {
    parseJsonSchema(JSON.stringify(schema), NO_REFERENCES).encode(text);
  } catch (error) {
    if (error instanceof SchemaError) return error.message;
    throw error;
  }
  return "nothing";
}

/** Few names and small numbers, so that schemas and values often meet. */
const names = fc.constantFrom("a", "b", "ab");
const small = fc.nat(4);

const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom<unknown>(null, true, "", "a", "b", "ab", "\u{1f600}", -1, 0, 1, 1.5, 2, 3, 4),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.dictionary(names, tie("value"), { maxKeys: 3, noNullPrototype: true }),
  ),
}));

const { schema: schemas } = fc.letrec((tie) => {
  const schema = tie("schema");
  const list = fc.array(schema, { minLength: 1, maxLength: 3 });
  const byName = fc.dictionary(names, schema, { maxKeys: 2, noNullPrototype: true });
  const some = fc.uniqueArray(names, { maxLength: 2 });
  const keywords: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
    type: fc.constantFrom("string", "number", "integer", "object", "array", "null", ["string", "object"]),
    enum: fc.uniqueArray(values, { minLength: 1, maxLength: 3, selector: (value) => JSON.stringify(value) }),
    const: values,
    minimum: small,
    maximum: small,
    exclusiveMinimum: small,
    exclusiveMaximum: small,
    multipleOf: fc.constantFrom(0.5, 2),
    minLength: small,
    maxLength: small,
    pattern: fc.constantFrom("a", "^b", "^$"),
    minItems: small,
    maxItems: small,
    uniqueItems: fc.boolean(),
    prefixItems: list,
    items: schema,
    minProperties: small,
    maxProperties: small,
    required: some,
    properties: byName,
    propertyNames: schema,
    patternProperties: byName,
    additionalProperties: schema,
    dependentRequired: fc.dictionary(names, some, { noNullPrototype: true }),
    dependentSchemas: byName,
    allOf: list,
    anyOf: list,
    oneOf: list,
    not: schema,
    if: schema,
    then: schema,
    else: schema,
    $ref: fc.constant("#/$defs/a"),
  };
  // With more keywords nothing would fit.
  const one = Object.entries(keywords).map(([name, value]) => value.map((value) => ({ [name]: value })));
  const few = fc.array(fc.oneof(...one), { minLength: 1, maxLength: 3 }).map((parts) =>
    Object.assign({}, ...parts)
  );
  return { schema: fc.oneof({ maxDepth: 3 }, fc.boolean(), few) };
});

Deno.test("JSON Schema validation of random schemas and values gives the same verdict as ajv", async () => {
  const ajv = new Ajv2020({ strict: false, validateSchema: false, logger: false });
  const seen = { good: 0, bad: 0 };
  await fc.assert(
    fc.property(schemas, fc.array(values, { minLength: 5, maxLength: 5 }), (schema, samples) => {
      if (typeof schema === "boolean") return;
      const whole = {
        $schema: DRAFT_2020,
        ...schema as object,
        $defs: { a: { type: ["string", "object"], minLength: 1 } },
      };
      const isValid = ajv.compile(whole);
      for (const sample of samples) {
        const expected = isValid(sample);
        seen[expected ? "good" : "bad"]++;
        const problem = problemOf(whole, JSON.stringify(sample));
        assert.equal(problem === "nothing", expected, `${JSON.stringify(sample)}: ${problem}`);
      }
    }),
    { numRuns: 200, endOnFailure: true },
  );
  assert.ok(seen.good > 100 && seen.bad > 100, JSON.stringify(seen));
});

Deno.test("an array is valid only if its number of items matching contains is between minContains and maxContains", () => {
  // ajv 8 is wrong about some of these beside other keywords, and so it is about what is unevaluated.
  for (const list of [[], [2], [1], [2, 1], [1, 1], [1, 1, 1]]) {
    const count = list.filter((one) => one === 1).length;
    for (const [minContains, maxContains] of [[0, 1], [1, 1], [1, 2], [2, 3]] as const) {
      const schema = { $schema: DRAFT_2020, contains: { const: 1 }, minContains, maxContains };
      const problem = problemOf(schema, JSON.stringify(list));
      const isRight = minContains <= count && count <= maxContains;
      assert.equal(problem === "nothing", isRight, `${minContains} to ${maxContains}: ${problem}`);
    }
  }
});

Deno.test("unevaluatedProperties and unevaluatedItems apply only to properties and items that no matching subschema evaluated", () => {
  const first = { prefixItems: [{ type: "number" }] };
  const cases: readonly (readonly [schema: object, fitting: string, other: string])[] = [
    [{ anyOf: [first, true], unevaluatedItems: false }, `[1]`, `["a"]`],
    [{ oneOf: [{ items: true, maxItems: 1 }, { minItems: 2 }], unevaluatedItems: false }, `[1]`, `[1, 2]`],
    [{ if: { unevaluatedItems: true }, unevaluatedItems: { enum: ["b"] } }, `[[3], ""]`, ""],
    [{ contains: { const: 1 }, unevaluatedItems: { const: 2 } }, `[1, 2, 1]`, `[1, 3]`],
    [{ not: { not: { properties: { a: true } } }, unevaluatedProperties: false }, `{}`, `{"a": 1}`],
    [
      { dependentSchemas: { a: { properties: { b: true } } }, unevaluatedProperties: { const: 0 } },
      `{"a": 0, "b": 1}`,
      `{"b": 1}`,
    ],
  ];
  for (const [schema, fitting, other] of cases) {
    const whole = { $schema: DRAFT_2020, ...schema };
    assert.equal(problemOf(whole, fitting), "nothing", JSON.stringify(schema));
    if (other !== "") assert.notEqual(problemOf(whole, other), "nothing", JSON.stringify(schema));
  }
});

Deno.test("error messages name the path, the value and what was expected", () => {
  const order = {
    type: "object",
    properties: {
      id: { type: "integer", minimum: 1 },
      state: { enum: ["open", "closed"] },
      "a/b": { type: ["string", "null"], maxLength: 3 },
      lines: {
        type: "array",
        items: { oneOf: [{ type: "null" }, { type: "object", properties: { count: { type: "number" } } }] },
      },
    },
    required: ["id"],
    additionalProperties: false,
  };
  const cases: readonly (readonly [data: string, problem: string])[] = [
    [`{"id": 5, "state": "open", "lines": [null, {"count": 1.50}]}`, "nothing"],
    [`[]`, `the value is [], but must be of type object`],
    [`{}`, `the value is {}, but must have the field "id"`],
    [`{"id": "5"}`, `"/id" is "5", but must be of type integer`],
    [`{"id": 0}`, `"/id" is 0, but must be at least 1`],
    [`{"id": 5, "state": "gone"}`, `"/state" is "gone", but must be one of "open", "closed"`],
    [`{"id": 5, "a/b": "long"}`, `"/a~1b" is "long", but must have at most 3 characters`],
    [`{"id": 5, "other": true}`, '"/other" is true, but must be absent'],
    [`{"id": 5, "lines": [{"count": "1"}]}`, `"/lines/0/count" is "1", but must be of type number`],
  ];
  for (const [data, problem] of cases) assert.equal(problemOf(order, data), problem);
  assert.match(problemOf(order, "{"), /^the data is not valid JSON/);
});

Deno.test("encoding and decoding JSON data preserves the digits of numbers and removes white space", () => {
  const schema = parseJsonSchema(`{"type":"object"}`, NO_REFERENCES);
  const data = schema.encode(`{ "amount" : 10.50,\n "id": 12345678901234567890, "1": "\u00e9" }`);
  assert.equal(new TextDecoder().decode(data), `{"amount":10.50,"id":12345678901234567890,"1":"\u00e9"}`);
  assert.equal(decodeText(schema, new TextEncoder().encode(`{ "a": 1E5 }`)), `{"a":1E5}`);
  assert.throws(
    () => decodeText(schema, Uint8Array.of(0x22, 0xff, 0x22)),
    /SchemaError: the data is not UTF-8/,
  );
  assert.throws(() => decodeText(schema, new TextEncoder().encode("[]")), /SchemaError: the value is \[\]/);
});

Deno.test("pattern and patternProperties are enforced for regular expressions in JavaScript, Java or Go syntax", () => {
  for (
    const [pattern, good, bad] of [
      [String.raw`^[\u0020-\u007e]+$`, "Koeln", "K\u00f6ln"],
      ["^(?!tmp)[a-z]+$", "abc", "tmpa"],
      ["^[a-z]{1,2000}$", "abc", "a1"],
      [String.raw`^(a)\1$`, "aa", "ab"],
      [String.raw`^\p{Lu}.$`, "A\u{1f600}", "aa"],
      [String.raw`^\d\-\_[\w-.]$`, "1-_.", "1-_!"],
      [String.raw`(?i)\Aabc\z`, "ABC", "abcd"],
    ] as const
  ) {
    assert.equal(problemOf({ pattern }, JSON.stringify(good)), "nothing", pattern);
    assert.ok(problemOf({ pattern }, JSON.stringify(bad)).endsWith(`must match ${pattern}`), pattern);
  }
  const fields = {
    patternProperties: { [String.raw`^(?!x)\-`]: { type: "null" } },
    additionalProperties: false,
  };
  assert.equal(problemOf(fields, `{"-a": null}`), "nothing");
  assert.match(problemOf(fields, `{"-a": 1}`), /must be of type null/);
  assert.match(problemOf(fields, `{"b": null}`), /must be absent/);
});

Deno.test("$dynamicRef resolves to the outermost schema with the matching $dynamicAnchor", () => {
  const tree = { $id: "tree", $dynamicAnchor: "node", properties: { next: { $dynamicRef: "#node" } } };
  const strict = {
    $schema: DRAFT_2020,
    $id: "http://a/strict",
    $dynamicAnchor: "node",
    $ref: "tree",
    $defs: { tree },
  };
  assert.equal(problemOf({ ...strict, unevaluatedProperties: false }, `{"next": {"next": {}}}`), "nothing");
  assert.match(
    problemOf({ ...strict, unevaluatedProperties: false }, `{"next": {"nxet": {}}}`),
    /"\/next\/nxet" is/,
  );
});

Deno.test("a $ref to the 2020-12 meta-schema accepts valid schemas and rejects invalid ones", () => {
  assert.equal(problemOf({ $ref: DRAFT_2020 }, `{"properties": {"a": {"minLength": 1}}}`), "nothing");
  assert.match(problemOf({ $ref: DRAFT_2020 }, `{"properties": {"a": {"minLength": -1}}}`), /at least 0/);
});

Deno.test("validation against a schema that only references itself fails with an error instead of looping", () => {
  assert.match(problemOf({ allOf: [{ $ref: "#" }] }, "1"), /^cannot validate the data against the schema/);
});

Deno.test("minimum, maximum, const and uniqueItems distinguish large integers that round to the same double", () => {
  for (
    const [text, valid, invalid] of [
      [`{"maximum":9223372036854775807}`, "9223372036854775806", "9223372036854775808"],
      [`{"minimum":-9007199254740992,"maximum":1e30}`, "-9007199254740992", "-9007199254740993"],
      [`{"const":9007199254740993}`, "9007199254740993", "9007199254740992"],
      [`{"uniqueItems":true}`, "[9007199254740993,9007199254740992]", "[9007199254740993,9007199254740993]"],
    ] as const
  ) {
    const schema = parseJsonSchema(text, new Map());
    assert.equal(decodeText(schema, schema.encode(valid)), valid);
    assert.throws(() => schema.encode(invalid), /must/, invalid);
  }
  assert.throws(
    () => parseJsonSchema(`{"maximum":9223372036854775807}`, new Map()).encode("9223372036854775808"),
    /is 9223372036854775808, but must be at most 9223372036854775807/,
  );
});

Deno.test("each numeric keyword gives the verdict of exact arithmetic, and its error quotes the real numbers", async () => {
  const SCALE = 22;
  const one = 10n ** BigInt(SCALE);
  const anchors = [0n, 100n, 2n ** 53n, -(2n ** 63n), 1_700_000_000_000_000_000n].map((whole) => whole * one);
  const steps = [1n, one / 1000n, one / 2n, one, 5n * one];
  const number = (anchor: bigint) =>
    fc.tuple(fc.constantFrom(...steps), fc.bigInt(-3n, 3n)).map(([step, times]) => anchor + step * times);
  const textOf = (scaled: bigint) => decimalText(scaled, SCALE).replace(/\.?0+$/, "");
  const rules: Record<string, (value: bigint, limit: bigint) => boolean> = {
    minimum: (value, limit) => value >= limit,
    maximum: (value, limit) => value <= limit,
    exclusiveMinimum: (value, limit) => value > limit,
    exclusiveMaximum: (value, limit) => value < limit,
    const: (value, limit) => value === limit,
    multipleOf: (value, limit) => value % limit === 0n,
  };
  const cases = fc.tuple(fc.constantFrom(...anchors), fc.constantFrom(...Object.keys(rules))).chain((
    [anchor, keyword],
  ) =>
    fc.record({
      keyword: fc.constant(keyword),
      limit: keyword === "multipleOf"
        ? fc.constantFrom(...steps, one / 100n, 2n * one, one + 1n)
        : number(anchor),
      values: fc.array(number(anchor), { minLength: 1, maxLength: 3 }),
      type: fc.constantFrom("number", "integer"),
    })
  );
  await fc.assert(
    fc.property(cases, ({ keyword, limit, values, type }) => {
      const text = `{"uniqueItems":true,"items":{"type":"${type}","${keyword}":${textOf(limit)}}}`;
      const encode = () => parseJsonSchema(text, NO_REFERENCES).encode(`[${values.map(textOf)}]`);
      const wrong = values.filter((value) =>
        !rules[keyword]!(value, limit) || (type === "integer" && value % one !== 0n)
      );
      if (wrong.length === 0 && new Set(values).size === values.length) return void encode();
      assert.throws(
        encode,
        ({ message }: Error) =>
          wrong.length === 0
            ? message.endsWith("must have no duplicate items")
            : wrong.some((value) =>
              new Decimal(textOf(value)).compare(/ is (\S+), but must/.exec(message)![1]!) === 0
            ),
      );
    }),
    { seed: TEST_SEED, numRuns: 2_000 },
  );
});

Deno.test("type integer rejects a number whose fraction would be lost in a double", () => {
  const schema = { properties: { id: { type: "integer" }, price: { type: "number", minimum: 1 } } };
  for (const number of ["9007199254740993.5", "-1.00000000000000000001", "1e-400"]) {
    assert.equal(problemOf(schema, `{"id":${number}}`), `"/id" is ${number}, but must be of type integer`);
  }
  assert.equal(problemOf(schema, `{"id":1.00000000000000000000,"price":1.00000000000000000001}`), "nothing");
});

Deno.test("a string schema with both pattern and format rejects a value that violates either keyword", () => {
  const schema = { pattern: "^1", format: "date" };
  assert.equal(problemOf(schema, `"1999-01-01"`), "nothing");
  assert.match(problemOf(schema, `"2000-01-01"`), /must match \^1/);
  assert.match(problemOf(schema, `"1"`), /must be a date/);
});

Deno.test("a host name may have hyphens anywhere inside a label", () => {
  const problemOfName = (name: string) => problemOf({ format: "hostname" }, JSON.stringify(name));
  for (const name of ["r3---sn.example.com", "xn--bcher-kva.de", "a".repeat(63)]) {
    assert.equal(problemOfName(name), "nothing", name);
  }
  for (
    const name of [
      "",
      ".",
      "-a.com",
      "a-.com",
      "a_b.com",
      "a..b",
      "a.b.",
      "a".repeat(64),
      "a.".repeat(127) + "a",
    ]
  ) {
    assert.match(problemOfName(name), /must be a hostname/, name);
  }
});

Deno.test("on JavaScriptCore, a pattern that hits the backtracking limit fails validation with an error instead of not matching", async () => {
  const script = `
    const { parseJsonSchema } = await import("./src/common/schemas/json/json_schema.ts");
    const [pattern, text] = ["^(?<run>a+)+\\\\k<run>$|secret", "a".repeat(40) + " secret"];
    for (const [schema, data] of [[{ not: { pattern } }, text], [{ patternProperties: { [pattern]: false } }, { [text]: 1 }]]) {
      try {
        parseJsonSchema(JSON.stringify(schema), new Map()).encode(JSON.stringify(data));
        console.log("accepted");
      } catch (error) {
        console.log(error.message);
      }
    }`;
  const cwd = new URL("../../../../..", import.meta.url);
  const { stdout, stderr } = await new Deno.Command(bun.command[0], { args: ["-e", script], cwd }).output();
  const [output, errors] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.match(output!, /^(.*cannot match pattern .*: too much backtracking\n){2}$/, output! + errors);
});
