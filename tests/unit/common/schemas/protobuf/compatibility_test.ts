import assert from "node:assert/strict";
import { parseProtobuf } from "../../../../../src/common/schemas/protobuf/protobuf.ts";

const NONE: ReadonlyMap<string, string> = new Map();

function parse(body: string, { references = NONE, syntax = "proto3" } = {}) {
  const imports = [...references.keys()].map((name) => `import "${name}";`).join("");
  return parseProtobuf(`syntax = "${syntax}"; ${imports} ${body}`, references);
}

/** Rules and places, when a schema was `writer` and is `reader` now. */
function rulesOf(writer: string, reader: string, options?: Parameters<typeof parse>[1]): string[] {
  return parse(reader, options).incompatibilitiesWith(parse(writer, options)).map(({ rule, path }) =>
    `${rule} ${path}`
  );
}

const inMessage = (fields: string) => `message M { ${fields} } message N {} message O {} enum E { Z = 0; }`;

// Protobuf's language guide, "Updating a message type".
const SAME_ENCODING = [
  ["int32", "int64", "uint32", "uint64", "bool", "E"],
  ["sint32", "sint64"],
  ["string", "bytes"],
  ["fixed32", "sfixed32"],
  ["fixed64", "sfixed64"],
  ["float"],
  ["double"],
];

Deno.test("changing a field's scalar type is compatible only if the new type has the same wire encoding", () => {
  for (const group of SAME_ENCODING) {
    for (const from of group) {
      for (const to of SAME_ENCODING.flat()) {
        const found = rulesOf(inMessage(`${from} a = 1;`), inMessage(`${to} a = 1;`));
        assert.deepEqual(
          found,
          group.includes(to) ? [] : ["FIELD_SCALAR_KIND_CHANGED #/M/1"],
          `${from} to ${to}`,
        );
      }
    }
  }
});

Deno.test("renaming, adding or removing a proto3 field is compatible, and changing its kind or named type is not", () => {
  const cases: readonly (readonly [was: string, is: string, ...found: string[]])[] = [
    ["string a = 1;", "string b = 1;"],
    ["string a = 1;", "string a = 1; int32 b = 2;"],
    ["string a = 1; int32 b = 2;", "string a = 1;"],
    ["string a = 1;", "repeated string a = 1;"],
    ["int32 a = 1;", "optional int32 a = 1;"],
    ["optional int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED #/M/1"],
    ["optional string a = 1;", "repeated string a = 1;"],
    ["N a = 1;", "O a = 1;", "FIELD_NAMED_TYPE_CHANGED #/M/1"],
    ["N a = 1;", "int32 a = 1;", "FIELD_KIND_CHANGED #/M/1"],
    ["string a = 1;", "N a = 1;", "FIELD_KIND_CHANGED #/M/1"],
    ["map<string, N> a = 1;", "repeated N a = 1;", "FIELD_KIND_CHANGED #/M/1"],
    ["map<string, N> a = 1;", "map<string, O> a = 1;", "FIELD_NAMED_TYPE_CHANGED #/M/1"],
    ["map<int32, N> a = 1;", "map<sint32, N> a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1"],
    ["map<int32, string> a = 1;", "map<int64, bytes> a = 1;"],
    ["map<int32, string> a = 1;", "map<int32, N> a = 1;", "FIELD_KIND_CHANGED #/M/1"],
  ];
  for (const [was, is, ...found] of cases) {
    assert.deepEqual(rulesOf(inMessage(was), inMessage(is)), found, `${was} becomes ${is}`);
  }
});

Deno.test("oneofs: a change is incompatible if the reader would keep only one of several written fields", () => {
  const cases: readonly (readonly [was: string, is: string, ...found: string[]])[] = [
    ["string a = 1; string b = 2;", "string b = 2; oneof o { string a = 1; }"],
    ["string a = 1;", "oneof o { string a = 1; string b = 2; }"],
    [
      "string a = 1; string b = 2;",
      "oneof o { string a = 1; string b = 2; }",
      "MULTIPLE_FIELDS_MOVED_TO_ONEOF #/M/o",
    ],
    [
      "string a = 1; oneof o { string b = 2; }",
      "oneof o { string a = 1; string b = 2; }",
      "FIELD_MOVED_TO_EXISTING_ONEOF #/M/o",
    ],
    ["oneof o { string a = 1; }", "oneof o { string a = 1; string b = 2; }"],
    ["oneof o { string a = 1; string b = 2; }", "oneof o { string a = 1; }", "ONEOF_FIELD_REMOVED #/M/o/2"],
    [
      "oneof o { string a = 1; string b = 2; }",
      "oneof o { string a = 1; } string b = 2;",
    ],
    ["oneof o { string a = 1; string b = 2; }", "oneof p { string a = 1; }", "ONEOF_FIELD_REMOVED #/M/o/2"],
    ...["o", "new"].map((name) =>
      [
        "oneof o { string a = 1; } oneof p { string b = 2; }",
        `oneof ${name} { string a = 1; string b = 2; }`,
        `FIELD_MOVED_TO_EXISTING_ONEOF #/M/${name}`,
      ] as const
    ),
    ["oneof o { string a = 1; string b = 2; }", "oneof p { string a = 1; string b = 2; }"],
    [
      "oneof o { string a = 1; string b = 2; }",
      "oneof o { int32 a = 1; string b = 2; }",
      "FIELD_SCALAR_KIND_CHANGED #/M/o/1",
    ],
    ["oneof o { string a = 1; }", ""],
  ];
  for (const [was, is, ...found] of cases) {
    assert.deepEqual(rulesOf(inMessage(was), inMessage(is)), found, `${was} becomes ${is}`);
  }
});

Deno.test("proto2: adding or removing a required field is incompatible, and removing an optional field is compatible", () => {
  const rules = (was: string, is: string) =>
    rulesOf(`message M { ${was} }`, `message M { ${is} }`, { syntax: "proto2" });
  assert.deepEqual(rules("", "required string a = 1;"), ["REQUIRED_FIELD_ADDED #/M/1"]);
  assert.deepEqual(rules("required string a = 1;", ""), ["REQUIRED_FIELD_REMOVED #/M/1"]);
  assert.deepEqual(rules("optional string a = 1;", ""), []);
  assert.deepEqual(rules("optional int32 a = 1;", "repeated int32 a = 1;"), [
    "FIELD_NUMERIC_LABEL_CHANGED #/M/1",
  ]);
});

Deno.test("reordering or adding messages is compatible, and removing a top-level or nested message gives MESSAGE_REMOVED", () => {
  assert.deepEqual(rulesOf("message A {} message B {}", "message B {} message A {} message C {}"), []);
  assert.deepEqual(rulesOf("message A {} message B {}", "message A {}"), ["MESSAGE_REMOVED #/B"]);
  assert.deepEqual(rulesOf("message A { message B {} }", "message A {}"), ["MESSAGE_REMOVED #/A/B"]);
  assert.deepEqual(
    rulesOf("message A { message B { int32 a = 1; } }", "message A { message B { string a = 1; } }"),
    [
      "FIELD_SCALAR_KIND_CHANGED #/A/B/1",
    ],
  );
  assert.deepEqual(rulesOf("enum E { A = 0; B = 1; }", "enum F { C = 0; }"), []);
  assert.deepEqual(
    rulesOf(
      "package a; message M { .a.N n = 1; } message N {}",
      "package b; message M { N n = 1; } message N {}",
    ),
    ["PACKAGE_CHANGED #/"],
  );
});

Deno.test("a changed field type in an imported message is reported as an incompatibility", () => {
  const withNode = (field: string) => {
    const references = new Map([["n.proto", `syntax = "proto3"; message Node { Node next = 1; ${field} }`]]);
    return parse("message M { Node node = 1; }", { references });
  };
  const found = withNode("string a = 2;").incompatibilitiesWith(withNode("int32 a = 2;"));
  assert.deepEqual(found.map(({ rule, path }) => `${rule} ${path}`), [
    "FIELD_SCALAR_KIND_CHANGED #/Node/2",
    "FIELD_NAMED_TYPE_CHANGED #/M/1",
  ]);
  assert.deepEqual(withNode("string a = 2;").incompatibilitiesWith(withNode("bytes b = 2;")), []);
});

Deno.test("the description of an incompatibility mentions both the reader schema and the writer schema", () => {
  for (const { description } of parse("").incompatibilitiesWith(parse("message M {}"))) {
    assert.match(description, /the reader schema .* the writer schema/);
  }
});
