/** From JSON to Avro's bytes and back (Avro specification 1.12, "Data Serialization and Deserialization"). */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { decodeText } from "../../../../../src/common/schemas/json_output.ts";
import { parseAvro } from "../../../../../src/common/schemas/avro/avro.ts";
import { SchemaError } from "../../../../../src/common/schemas/schema.ts";

const schema = (text: string) => parseAvro(text, new Map());
const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
const logical = (type: string, name: string, rest = "") =>
  `{"type":"${type}","logicalType":"${name}"${rest}}`;
const record = (fields: string) => `{"type":"record","name":"n.R","fields":[${fields}]}`;

const DECIMAL = logical("bytes", "decimal", `,"precision":8,"scale":2`);

/** What is written for a value, and how it is read again where that is not the same text. */
const VALUES: readonly (readonly [schema: string, json: string, bytes: string, again?: string])[] = [
  [`"null"`, `null`, ""],
  [DECIMAL, `"8.50"`, "040352", `8.50`],
  [DECIMAL, `"09"`, "040384", `9.00`],
  [`"boolean"`, `true`, "01"],
  [`"int"`, `-64`, "7f"],
  [`"int"`, `64`, "8001"],
  [`"long"`, `9223372036854775807`, "feffffffffffffffff01"],
  [`"long"`, `-9223372036854775808`, "ffffffffffffffffff01"],
  [`"long"`, `1e18`, "8080a0f6f4acdbe01b", `1000000000000000000`],
  [`"long"`, `3.0`, "06", `3`],
  [`"long"`, `1.50e1`, "1e", `15`],
  [`"float"`, `0.1`, "cdcccc3d"],
  [`"double"`, `0.1`, "9a9999999999b93f"],
  [`"double"`, `"NaN"`, "000000000000f87f"],
  [`"double"`, `-0.0`, "0000000000000080"],
  [`"string"`, `"foo"`, "06666f6f"],
  [`"string"`, `"\u{1f600}"`, "08f09f9880"],
  [`"bytes"`, String.raw`"ÿ\u0000"`, "04ff00"],
  [`{"type":"fixed","name":"F","size":2}`, `"ab"`, "6162"],
  [`{"type":"enum","name":"E","symbols":["A","B"]}`, `"B"`, "02"],
  [`{"type":"array","items":"long"}`, `[3,27]`, "04063600"],
  [`{"type":"array","items":"long"}`, `[]`, "00"],
  [`{"type":"map","values":"int"}`, `{"a":1}`, "0202610200"],
  [record(`{"name":"a","type":"long"},{"name":"b","type":"string"}`), `{"a":27,"b":"foo"}`, "3606666f6f"],
  [
    record(`{"name":"a","type":"int"},{"name":"b","type":"int","default":5}`),
    `{"a":1}`,
    "020a",
    `{"a":1,"b":5}`,
  ],
  [record(`{"name":"a","type":["null","n.R"]}`), `{"a":{"a":null}}`, "0200"],
  // Logical types
  [logical("int", "date"), `"2026-12-21"`, "90c502"],
  [logical("int", "date"), `1`, "02", `"1970-01-02"`],
  [logical("int", "date"), `2147483647`, "feffffff0f"],
  [logical("int", "time-millis"), `"12:34:56.789"`, "aab2992b"],
  [logical("long", "time-micros"), `"12:34:56.789012"`, "a898b1bed102"],
  [logical("long", "timestamp-millis"), `"1969-12-31T23:59:59.999Z"`, "01"],
  [logical("long", "timestamp-millis"), `"1970-01-01 01:00:00+01:00"`, "00", `"1970-01-01T00:00:00.000Z"`],
  [logical("long", "timestamp-micros"), `"1970-01-01T00:00:00.000001Z"`, "02"],
  [logical("long", "timestamp-nanos"), `"2262-04-11T23:47:16.854775807Z"`, "feffffffffffffffff01"],
  [logical("long", "local-timestamp-millis"), `"1970-01-01T00:00:00.001"`, "02"],
  [logical("bytes", "decimal", `,"precision":6,"scale":2`), `12.50`, "0404e2"],
  [logical("bytes", "decimal", `,"precision":6,"scale":2`), `-1.28`, "0280"],
  [logical("bytes", "decimal", `,"precision":6,"scale":2`), `"1.28"`, "040080", `1.28`],
  [`{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":4}`, `-5`, "fffb"],
  [
    `{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}`,
    `"550e8400-e29b-41d4-a716-446655440000"`,
    "550e8400e29b41d4a716446655440000",
  ],
  [logical("bytes", "decimal", `,"precision":2,"scale":9`), `"a"`, "0261"],
  // Unions
  [`["null","string"]`, `null`, "00"],
  [`["null","string"]`, `"x"`, "020278"],
  [`["null","string"]`, `{"string":"x"}`, "020278", `"x"`],
  [`["null","long","double"]`, `{"double":5}`, "040000000000001440"],
  [`["null","long","double"]`, `5.5`, "040000000000001640"],
  [`["string","bytes"]`, `{"bytes":"x"}`, "020278"],
  [`["string",{"type":"map","values":"string"}]`, `{"a":"b"}`, "02020261026200"],
  [`["string",{"type":"map","values":"string"}]`, `{"map":{"string":"b"}}`, "02020c737472696e67026200"],
  [`["null",${record(`{"name":"x","type":"int"}`)}]`, `{"n.R":{"x":1}}`, "0202", `{"x":1}`],
];

Deno.test("JSON values encode to the bytes given by the Avro specification, and decode back to plain JSON", () => {
  for (const [text, json, bytes, again = json] of VALUES) {
    const parsed = schema(text);
    const data = parsed.encode(json);
    assert.equal(hex(data), bytes, `${json} as ${text}`);
    assert.equal(decodeText(parsed, data), again, `${json} as ${text}`);
    assert.deepEqual(parsed.encode(again), data, `${again} as ${text}`);
  }
});

Deno.test("encoding a value that violates the Avro schema throws an error with the path of the value", () => {
  for (
    const [text, json, reason] of [
      [`"int"`, `2147483648`, /expected int, not 2147483648/],
      [`"int"`, `{`, /not JSON/],
      [`"long"`, `1.5`, /expected long/],
      [`"long"`, `1e-400`, /expected long, not 1e-400/],
      [`"int"`, `1.0000000000000000001`, /expected int/],
      [logical("bytes", "decimal", `,"precision":2,"scale":5`), `0.00012`, /not a decimal: .* scale above/],
      [`"float"`, `1e39`, /expected float/],
      [`"float"`, `1e400`, /expected float/],
      [`"double"`, `-1e400`, /expected double, not -1e400/],
      [`"bytes"`, `"\u0100"`, /expected bytes/],
      [`{"type":"enum","name":"E","symbols":["A"]}`, `"B"`, /expected E, not "B"/],
      [logical("int", "date"), `"2026-02-30"`, /expected int \(date\), not "2026-02-30"/],
      [
        logical("bytes", "decimal", `,"precision":3,"scale":2`),
        `10.00`,
        /expected bytes \(decimal of precision 3, scale 2\), not 10.00/,
      ],
      [logical("bytes", "decimal", `,"precision":3,"scale":2`), `0.001`, /scale 2\), not 0.001/],
      [`["null",${record(`{"name":"x","type":"int"}`)}]`, `{"x":1,"y":2}`, /n.R has no field y/],
      [`["null",${record(`{"name":"x","type":"int"}`)}]`, `{"n.R":{}}`, /^x: the field is missing/],
      [`["null","string"]`, `5`, /expected null or string, not 5/],
      [`["string","bytes"]`, `"x"`, /more than one union branch: write {"string": ...} or {"bytes": ...}/],
      [
        record(`{"name":"a","type":{"type":"array","items":"int"}}`),
        `{"a":[1,"x"]}`,
        /^a\[1\]: expected int, not "x"$/,
      ],
      [record(`{"name":"a","type":"int"}`), `{}`, /^a: the field is missing/],
      [record(`{"name":"a","type":"int"}`), `{"a":1,"b":2}`, /n.R has no field b/],
      [record(`{"name":"a","type":"n.R","default":{}}`), `{}`, /nested deeper/],
    ] as const
  ) {
    assert.throws(
      () => schema(text).encode(json),
      (error) => error instanceof SchemaError && reason.test(error.message),
      `${json} as ${text}`,
    );
  }
});

Deno.test("decoding truncated Avro data, or data with oversized length fields, throws an error", () => {
  const bytes = (text: string) => Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));
  const many = "feffffffffffffffff01";
  for (
    const [text, data, reason] of [
      [`"int"`, "", /only 0 remain/],
      [`"int"`, "0000", /1 unexpected bytes after/],
      [`"int"`, many, /out of range for an int/],
      [`"long"`, "ff".repeat(11), /more than 64 bits/],
      [`"boolean"`, "02", /boolean/],
      [`"string"`, many, /remain/],
      [`"string"`, "01", /length/],
      [`"string"`, "02ff", /UTF-8/],
      [`["null"]`, "02", /unknown branch 1/],
      [`{"type":"enum","name":"E","symbols":["A"]}`, "01", /unknown symbol -1/],
      [`{"type":"fixed","name":"F","size":2000000000}`, "00", /remain/],
      [`{"type":"array","items":"null"}`, many, /more than 4000000 parts/],
      [`{"type":"array","items":${record("")}}`, many, /more than 4000000 parts/],
      [
        `{"type":"array","items":${record(`{"name":"${"a".repeat(999)}","type":"null"}`)}}`,
        "80890f00",
        /JSON is larger than/,
      ],
      [`{"type":"array","items":"int"}`, many, /remain/],
      [record(`{"name":"a","type":"n.R"}`), "", /nested deeper/],
      [record(`{"name":"a","type":["null","n.R"]}`), "02".repeat(100_000), /nested deeper/],
      [logical("bytes", "decimal", `,"precision":3`), "00", /decimal of 0 bytes/],
      [
        record(`{"name":"a","type":${logical("bytes", "decimal", `,"precision":2`)}}`),
        "0264",
        /^a: the decimal's precision is 2 digits, but the value has 3/,
      ],
    ] as const
  ) {
    assert.throws(
      () => decodeText(schema(text), bytes(data)),
      (error) => error instanceof SchemaError && reason.test(error.message),
      `${data.slice(0, 40)} as ${text}`,
    );
  }
});

Deno.test("random bytes either throw a SchemaError or decode to an Avro value that survives re-encoding", async () => {
  const texts = [...new Set(VALUES.map(([text]) => text))];
  const all = schema(record(
    texts.map((text, at) =>
      `{"name":"f${at}","type":${
        text.replace(/"name":"(n\.)?(\w)"/g, `"name":"$2${at}"`).replaceAll("n.R", `R${at}`)
      }}`
    )
      .join(","),
  ));
  const schemas = [...texts.map(schema), all];
  await fc.assert(
    fc.property(fc.constantFrom(...schemas), fc.uint8Array({ maxLength: 60 }), (parsed, data) => {
      let json: string;
      try {
        json = decodeText(parsed, data);
      } catch (error) {
        assert.ok(error instanceof SchemaError, String(error));
        return;
      }
      assert.equal(decodeText(parsed, parsed.encode(json)), json);
    }),
    { numRuns: 5000 },
  );
});

Deno.test("the error for an unencodable decimal, string or long names the precision, the invalid Unicode or the expected type", () => {
  assert.throws(() => schema(DECIMAL).encode("1.005"), /decimal of precision 8, scale 2\), not 1.005/);
  assert.throws(() => schema(`["null","string"]`).encode(`"\\ud800"`), /which is not valid Unicode/);
  assert.throws(() => schema(`"long"`).encode("1e19"), /expected long/);
});

Deno.test("a union-wrapped decimal is rejected as ambiguous if it is valid both as decimal text and as Avro JSON bytes", () => {
  const union = schema(`["null",${DECIMAL}]`);
  assert.throws(
    () => union.encode(`{"bytes":"09"}`),
    /ambiguous: it is 09 as text, and 123.45 in Avro's JSON/,
  );
  const fixed = schema(`["null",{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":5}]`);
  assert.throws(() => fixed.encode(`{"F":"09"}`), /ambiguous/);
  for (const json of [`{"bytes":123.45}`, `{"bytes":"123.45"}`, `"123.45"`]) {
    assert.deepEqual([...union.encode(json)], [2, 4, 0x30, 0x39], json);
  }
});
