/** Which data can be read with which schema (Avro specification 1.12, "Schema Resolution"). */

import assert from "node:assert/strict";
import { parseAvro } from "../../../../../src/common/schemas/avro/avro.ts";

const found = (reader: string, writer: string) =>
  parseAvro(reader, new Map()).incompatibilitiesWith(parseAvro(writer, new Map()));
const record = (fields: string, rest = "") => `{"type":"record","name":"R",${rest}"fields":[${fields}]}`;
const field = (type: string, rest = "") => `{"name":"a","type":${type}${rest}}`;
const symbols = (list: string, rest = "") => `{"type":"enum","name":"E","symbols":[${list}]${rest}}`;
const fixed = (size: number) => `{"type":"fixed","name":"F","size":${size}}`;

Deno.test("Avro reader and writer schemas are compatible exactly as the specification's schema resolution rules define", () => {
  const A = field(`"int"`);
  for (
    const [reader, writer, ...wanted] of [
      [`"int"`, `"int"`],
      [`"long"`, `"int"`],
      [`"float"`, `"long"`],
      [`"double"`, `"float"`],
      [`"string"`, `"bytes"`],
      [`"bytes"`, `"string"`],
      [`"int"`, `"long"`, "TYPE_MISMATCH /"],
      [`"long"`, `"float"`, "TYPE_MISMATCH /"],
      [`"float"`, `"double"`, "TYPE_MISMATCH /"],
      [`"string"`, `"int"`, "TYPE_MISMATCH /"],
      [`"string"`, symbols(`"A"`), "TYPE_MISMATCH /"],
      // Records
      [record(""), record(A)],
      [record(A), record(""), "READER_FIELD_MISSING_DEFAULT_VALUE /fields/0"],
      [record(field(`"int"`, `,"default":1`)), record("")],
      [record(field(`["null","int"]`, `,"default":null`)), record("")],
      ...[[`"string"`, "null"], [symbols(`"A"`), `"B"`], [fixed(2), `"x"`]].map(([type, value]) =>
        [
          record(field(type!, `,"default":${value}`)),
          record(""),
          "READER_FIELD_MISSING_DEFAULT_VALUE /fields/0",
        ] as const
      ),
      [record(field(`"int"`, `,"aliases":["b"]`)), record(A.replace(`"a"`, `"b"`))],
      [record(A), record(A.replace(`"a"`, `"b"`)), "READER_FIELD_MISSING_DEFAULT_VALUE /fields/0"],
      [record(field(`"int"`)), record(field(`"string"`)), "TYPE_MISMATCH /fields/0/type"],
      [record(A).replace(`"R"`, `"S"`), record(A), "NAME_MISMATCH /name"],
      [record(A, `"aliases":["S"],`), record(A).replace(`"R"`, `"S"`)],
      [record(A, `"namespace":"x",`), record(A, `"namespace":"y",`)],
      // Enums and fixed types
      [symbols(`"A","B"`), symbols(`"A"`)],
      [symbols(`"A"`), symbols(`"C","B","A"`), "MISSING_ENUM_SYMBOLS /symbols"],
      [symbols(`"A"`, `,"default":"A"`), symbols(`"A","B"`)],
      [symbols(`"A"`), symbols(`"A","B"`, `,"default":"A"`), "MISSING_ENUM_SYMBOLS /symbols"],
      [fixed(2), fixed(2)],
      [fixed(1), fixed(2), "FIXED_SIZE_MISMATCH /size"],
      // Arrays and maps
      [`{"type":"array","items":"long"}`, `{"type":"array","items":"int"}`],
      [`{"type":"array","items":"int"}`, `{"type":"array","items":"long"}`, "TYPE_MISMATCH /items"],
      [`{"type":"map","values":"int"}`, `{"type":"map","values":"long"}`, "TYPE_MISMATCH /values"],
      [`{"type":"map","values":"int"}`, `{"type":"array","items":"int"}`, "TYPE_MISMATCH /"],
      // Unions
      [`["null","double"]`, `"int"`],
      [`["null","int"]`, `"string"`, "MISSING_UNION_BRANCH /"],
      [`"int"`, `["int"]`],
      [`"int"`, `["int","string"]`, "TYPE_MISMATCH /"],
      [`["int"]`, `["int","string","null"]`, "MISSING_UNION_BRANCH /1", "MISSING_UNION_BRANCH /2"],
      [`["null","long","string"]`, `["null","int"]`],
      [
        record(field(`["null","int"]`)),
        record(field(`["null","string"]`)),
        "MISSING_UNION_BRANCH /fields/0/type/1",
      ],
      // Types that contain themselves
      [record(field(`["null","R"]`)), record(field(`["null","R"]`))],
      [
        record(`${field(`["null","R"]`)},{"name":"b","type":"int"}`),
        record(field(`["null","R"]`)),
        "READER_FIELD_MISSING_DEFAULT_VALUE /fields/1",
      ],
    ] as const
  ) {
    assert.deepEqual(
      found(reader, writer).map(({ rule, path }) => `${rule} ${path}`),
      wanted,
      `${reader} of ${writer}`,
    );
  }
});

Deno.test("an incompatibility names the affected field or type", () => {
  const [missing, ...others] = found(record(field(`"int"`)), record(""));
  assert.deepEqual(
    [missing, others],
    [{
      rule: "READER_FIELD_MISSING_DEFAULT_VALUE",
      path: "/fields/0",
      field: "a",
      description:
        "The field 'a' at path '/fields/0' in the reader schema has no default value and is missing in the " +
        "writer schema",
      info: "a",
    }, []],
  );
  assert.deepEqual(found(symbols(`"A"`), symbols(`"C","B","A"`)).map(({ info }) => info), ["[B, C]"]);
});

Deno.test("a compatibility check of 200 doubly nested record types finishes with the right result, without exponential work", () => {
  // Each record has the one before twice, so that there are 2^200 ways to the first.
  const types = (first: string) =>
    Array.from({ length: 200 }, (_, at) => {
      const inner = at === 0 ? first : `"R${at - 1}"`;
      return `{"type":"record","name":"R${at}","fields":[${field(inner)},{"name":"b","type":${inner}}]}`;
    });
  assert.equal(found(`[${types(`"int"`)}]`, `[${types(`"int"`)}]`).length, 0);
  const inner = (first: string) =>
    record(`{"name":"all","type":[${types(first)}]},{"name":"last","type":"R199"}`);
  assert.equal(found(inner(`"int"`), inner(`"string"`)).length > 0, true);
});
