import assert from "node:assert/strict";
import { decodeText } from "../../../../../src/common/schemas/json_output.ts";
import { parseProtobuf } from "../../../../../src/common/schemas/protobuf/protobuf.ts";
import { SchemaError } from "../../../../../src/common/schemas/schema.ts";

const NONE: ReadonlyMap<string, string> = new Map();
const canonicalOf = (text: string, references = NONE) => parseProtobuf(text, references).canonical;

const WRITTEN = `// Comments go.
syntax = 'proto3'; package shop.v1;
option java_package = "com.shop";
import "google/protobuf/timestamp.proto"; import public "confluent/type/decimal.proto";
enum State { option allow_alias = true; STATE_UNKNOWN = 0; STATE_NEW = 1 [deprecated = true]; STATE_FRESH = 1; reserved 5, 7 to max; }
message Order {
  enum Kind { KIND_UNKNOWN = 0; }
  message Line { string sku = 1; oneof price { int64 cents = 2; confluent.type.Decimal exact = 3; } }
  oneof buyer { string email = 8; int64 account = 9; }
  string id = 1 [json_name = "orderId", deprecated = true]; /* and
  these, too */ repeated Line lines = 2;
  optional google.protobuf.Timestamp at = 3;
  map<string, Line> by_sku = 4;
  reserved 20, 30 to 40; reserved "old", 'older';
  State state = 5; message Empty {}
}
service Orders { rpc Get (Order) returns (stream Order); rpc Put (stream Order) returns (Order.Empty) { option deprecated = true; } }
`;

const CANONICAL = `syntax = "proto3";
package shop.v1;

import "google/protobuf/timestamp.proto";
import public "confluent/type/decimal.proto";

option java_package = "com.shop";

message Order {
  reserved 20, 30 to 40;
  reserved "old", "older";

  string id = 1 [
    deprecated = true,
    json_name = "orderId"
  ];
  repeated Line lines = 2;
  optional google.protobuf.Timestamp at = 3;
  map<string, Line> by_sku = 4;
  State state = 5;

  oneof buyer {
    string email = 8;
    int64 account = 9;
  }

  message Line {
    string sku = 1;
__
    oneof price {
      int64 cents = 2;
      confluent.type.Decimal exact = 3;
    }
  }
  message Empty {}
  enum Kind {
    KIND_UNKNOWN = 0;
  }
}
enum State {
  reserved 5, 7 to max;
  option allow_alias = true;
  STATE_UNKNOWN = 0;
  STATE_NEW = 1 [deprecated = true];
  STATE_FRESH = 1;
}

service Orders {
  rpc Get (Order) returns (stream Order);
  rpc Put (stream Order) returns (Order.Empty) {
    option deprecated = true;
  };
}
`.replaceAll("__", "  ");

Deno.test("the canonical text has the order and white space of Confluent's registry", () => {
  assert.equal(canonicalOf(WRITTEN), CANONICAL);
  assert.equal(canonicalOf(CANONICAL), CANONICAL);
});

Deno.test("Protobuf schemas that differ only in field order and type name qualification have the same normalized text", () => {
  const { normalized } = parseProtobuf(WRITTEN, NONE);
  assert.match(normalized, /repeated \.shop\.v1\.Order\.Line lines = 2;/);
  assert.equal(parseProtobuf(normalized, NONE).normalized, normalized);
  const reordered = WRITTEN.replace("repeated Line lines = 2;", "")
    .replace("State state = 5;", ".shop.v1.State state = 5; repeated Order.Line lines = 2;");
  assert.notEqual(canonicalOf(reordered), CANONICAL);
  assert.equal(parseProtobuf(reordered, NONE).normalized, normalized);
});

Deno.test("proto2: a schema with labels, defaults, groups and extensions has a stable canonical text, and its data round-trips", () => {
  const text = `syntax = "proto2";

message Old {
  required string name = 1 [default = "a\\"b\\n"];
  optional bytes raw = 2 [default = "\\001\\xff"];
  optional double ratio = 3 [default = -inf];
  repeated group Part = 4 {
    optional int32 size = 1 [default = 7];
  }

  extensions 100 to 199, 1000 to max;
}

extend Old {
  optional int32 extra = 100;
}
`;
  const canonical = canonicalOf(text);
  assert.equal(canonicalOf(canonical), canonical);
  const schema = parseProtobuf(text, NONE);
  const json = `{"name":"n","raw":"AQI=","part":[{"size":3}],"[extra]":5}`;
  assert.deepEqual(JSON.parse(decodeText(schema, schema.encode(json))), JSON.parse(json));
});

Deno.test("imports are resolved by name among the references, including public imports", () => {
  const references = new Map([
    ["base.proto", `syntax = "proto3"; package base; message Id { string id = 1; }`],
    ["all.proto", `syntax = "proto3"; import public "base.proto";`],
  ]);
  const text = `syntax = "proto3"; import "all.proto"; message M { base.Id id = 1; }`;
  assert.equal(parseProtobuf(text, references).recordName, "M");
  const hidden = new Map(references).set("all.proto", `syntax = "proto3"; import "base.proto";`);
  assert.throws(() => parseProtobuf(text, hidden), /base\.Id in M is not a known type in this schema/);
  assert.throws(() => parseProtobuf(text, NONE), /imports "all\.proto", which is not among its references/);
  const circle = new Map([["all.proto", `syntax = "proto3"; import "all.proto";`]]);
  assert.throws(() => parseProtobuf(text, circle), /"all\.proto" imports itself/);
});

Deno.test("layered public imports in which several files import the same file resolve without error", () => {
  const references = new Map([["0a", `syntax = "proto3"; message M {}`], ["0b", ""]]);
  for (let layer = 1; layer < 50; layer++) {
    const imports = `import public "${layer - 1}a"; import public "${layer - 1}b";`;
    for (const side of "ab") references.set(`${layer}${side}`, `syntax = "proto3"; ${imports}`);
  }
  const importing = (name: string) => `syntax = "proto3"; import "${name}"; message N { M m = 1; }`;
  assert.equal(parseProtobuf(importing("9a"), references).recordName, "N");
});

Deno.test("Google and Confluent well-known .proto files can be imported without a schema reference", () => {
  const common =
    "calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text " +
    "money month phone_number postal_address quaternion timeofday";
  const names = [
    ...common.split(" ").map((name) => `google/type/${name}`),
    ..."any api descriptor duration empty field_mask source_context struct timestamp type wrappers".split(" ")
      .map((name) => `google/protobuf/${name}`),
    ..."meta type/decimal types/decimal type/variant".split(" ").map((name) => `confluent/${name}`),
  ];
  const imports = names.map((name) => `import "${name}.proto";`).join("");
  parseProtobuf(`syntax = "proto3"; ${imports} message M { google.type.Money price = 1; }`, NONE);
});

Deno.test("parsing a malformed Protobuf schema throws a SchemaError that states the cause", () => {
  const bad: readonly (readonly [string, RegExp])[] = [
    [`syntax = "proto4";`, /line 1/],
    [`syntax = "proto3";\nmessage M { string a = 1 }`, /line 2: found }, expected ";"/],
    [`syntax = "proto3"; message M { string a = 1;`, /found the end/],
    [`syntax = "proto3"; message M { string a = 0; }`, /expected a number from 1/],
    [`syntax = "proto3"; message M { string a = 1; int32 b = 1; }`, /the number 1/],
    [`syntax = "proto3"; message M { string a = 1; int32 a = 2; }`, /named a/],
    [`syntax = "proto3"; message M { reserved 3 to 9; int32 a = 5; }`, /number 5 is reserved/],
    [`syntax = "proto3"; message M { reserved "a"; int32 a = 5; }`, /name a is reserved/],
    [`syntax = "proto3"; message M { int32 a = 19500; }`, /19500 is reserved/],
    [`syntax = "proto3"; message M { Missing a = 1; }`, /Missing in M is not a known type/],
    [`syntax = "proto3"; message M {} message M {}`, /M is declared twice/],
    [`syntax = "proto3"; message M { required int32 a = 1; }`, /line 1/],
    [`syntax = "proto3"; message M { map<float, int32> a = 1; }`, /whole number/],
    [`syntax = "proto3"; enum E { A = 1; }`, /expected 0/],
    [`syntax = "proto3"; enum E { A = 0; B = 0; }`, /number 0/],
    [`syntax = "proto2"; message M { int32 a = 1; }`, /"required", "optional" or "repeated"/],
    [`syntax = "proto3"; /* message M {}`, /end of a comment/],
    [`syntax = "proto3`, /ends on the same line/],
    [`syntax = "proto3"; ${"message M {".repeat(10_000)}`, /levels of messages/],
    [`syntax = "proto3"; option (a) = ${"{a:".repeat(10_000)}`, /levels of messages/],
    ["/*".padEnd(100_000, "*"), /end of a comment/],
    ["nonsense", /base64|line 1/],
    [`${"a".repeat(1_000_000)};`, /line 1/],
    [`aaaa${" ".repeat(1_000_000)};`, /line 1/],
  ];
  for (const [text, reason] of bad) {
    assert.throws(() => parseProtobuf(text, NONE), (error: Error) => {
      assert.ok(error instanceof SchemaError, `${error}`);
      assert.match(error.message, reason);
      return true;
    }, text.slice(0, 80));
  }
});

Deno.test("custom options round-trip unchanged through the canonical text and the serialized descriptor", () => {
  const text = `syntax = "proto3";
package a.b;

import "google/protobuf/descriptor.proto";
import "confluent/meta.proto";

message Own {
  int32 n = 1;
  repeated bool f = 2;
}
message M {
  option (a.b.own) = {
    n: 5,
    f: [
      true,
      false
    ]
  };

  optional string a = 1 [
    deprecated = true,
    (confluent.field_meta) = {
      tags: "PII"
    }
  ];
  repeated int32 b = 2 [packed = false];
}

extend .google.protobuf.MessageOptions {
  .a.b.Own own = 50002;
}
`;
  const schema = parseProtobuf(text, NONE);
  assert.equal(schema.canonical, text);
  const fromDescriptor = parseProtobuf(schema.serialized!, NONE);
  assert.equal(fromDescriptor.canonical, text);
  assert.equal(fromDescriptor.serialized, schema.serialized);
  const shorter = text.replace(
    /\(confluent\.field_meta\) = \{\s*tags: "PII"\s*\}/,
    '(confluent.field_meta).tags = "PII"',
  );
  assert.equal(parseProtobuf(shorter, NONE).serialized, schema.serialized);
});

Deno.test("the canonical text of an edition 2024 schema keeps import option and the export and local modifiers", () => {
  const text =
    `edition = "2024"; import option "x.proto"; export message M { local x = 1; local enum E { A = 0; } } message local {}`;
  assert.equal(canonicalOf(text).replace(/\s+/g, " ").trim(), text);
});
