import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createFileRegistry, fromBinary, toJson } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { ByteReader } from "../../../../../src/common/core/bytes/byte_reader.ts";
import { decodeText, decodeValue, JsonOutput } from "../../../../../src/common/schemas/json_output.ts";
import { builtInFiles } from "../../../../../src/common/schemas/protobuf/files.ts";
import * as fc from "fast-check";
import { parseProtobuf } from "../../../../../src/common/schemas/protobuf/protobuf.ts";
import { SchemaError } from "../../../../../src/common/schemas/schema.ts";

const fromHex = (text: string) => new Uint8Array(Buffer.from(text, "hex"));
const toHex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

/** What confluent-kafka's serializer for Python registers and writes. */
const REGISTERED =
  "CgpzaG9wLnByb3RvEgRzaG9wGh9nb29nbGUvcHJvdG9idWYvdGltZXN0YW1wLnByb3RvIpwCCgVPcmRlchIKCgJpZBgBIAEoAxILCgNyYXcYAiABKAwSDgoGY291bnRzGAMgAygREg0KBXJhdGlvGAQgASgBEhoKBXN0YXRlGAUgASgOMgsuc2hvcC5TdGF0ZRIvCgtsaW5lX2J5X3NrdRgGIAMoCzIaLnNob3AuT3JkZXIuTGluZUJ5U2t1RW50cnkSJgoCYXQYByABKAsyGi5nb29nbGUucHJvdG9idWYuVGltZXN0YW1wGkIKDkxpbmVCeVNrdUVudHJ5EgsKA2tleRgBIAEoCRIfCgV2YWx1ZRgCIAEoCzIQLnNob3AuT3JkZXIuTGluZToCOAEaIgoETGluZRILCgNza3UYASABKAkSDQoFY2VudHMYAiABKAQiBwoFT3RoZXIqKQoFU3RhdGUSEQoNU1RBVEVfVU5LTk9XThAAEg0KCVNUQVRFX05FVxABYgZwcm90bzM=";
const ORDER =
  "0008818080808080801012030001ff1a02010421000000000000f87f280132130a0161120e0a016110ffffffffffffffffff013a0c08c0a4e9f2051080cab5ee01";
const ORDER_JSON = {
  id: "9007199254740993",
  raw: "AAH/",
  counts: [-1, 2],
  ratio: "NaN",
  state: "STATE_NEW",
  lineBySku: { a: { sku: "a", cents: "18446744073709551615" } },
  at: "2020-02-29T12:00:00.500Z",
};

Deno.test("data from confluent-kafka for Python round-trips through Protobuf's JSON mapping", () => {
  const sent = parseProtobuf(REGISTERED, new Map());
  assert.equal(sent.recordName, "shop.Order");
  // The registry keeps the canonical text, and everybody else parses that.
  const stored = parseProtobuf(sent.canonical, new Map());
  assert.equal(stored.canonical, sent.canonical);
  for (const schema of [sent, stored]) {
    assert.deepEqual(JSON.parse(decodeText(schema, fromHex(ORDER))), ORDER_JSON);
    assert.equal(toHex(schema.encode(JSON.stringify(ORDER_JSON))), ORDER);
    // The path in front counts the entries of maps.
    assert.equal(decodeText(schema, fromHex("0400020a01781003")), `{"sku":"x","cents":"3"}`);
    assert.equal(decodeText(schema, fromHex("0202")), "{}");
  }
});

Deno.test("a nested message decodes whether or not its message index counts map entry types", () => {
  const order = "message Order { map<string, int32> counts = 1; message Line { int32 id = 1; } }";
  const schema = parseProtobuf(`syntax = "proto3"; ${order}`, new Map());
  assert.equal(decodeText(schema, fromHex("0400000807")), `{"id":7}`);
  assert.equal(decodeText(schema, fromHex("0400020807")), `{"id":7}`);
});

Deno.test("an unquoted uint64 in JSON is encoded without losing digits", () => {
  const schema = parseProtobuf(`syntax = "proto3"; message M { uint64 a = 1; double b = 2; }`, new Map());
  const data = schema.encode(`{"a":18446744073709551615,"b":1.50}`);
  assert.equal(decodeText(schema, data), `{"a":"18446744073709551615","b":1.5}`);
});

Deno.test("JSON that does not match the message is refused with the reason", () => {
  const schema = parseProtobuf(`syntax = "proto2"; message M { required int32 a = 1; }`, new Map());
  for (
    const [json, reason] of [
      ["{}", /required/],
      [`{"a":"x"}`, /int32|M\.a/],
      [`{"b":1}`, /"b"/],
      ["{", /JSON/],
    ] as const
  ) {
    assert.throws(
      () => schema.encode(json),
      (error) => error instanceof SchemaError && reason.test(error.message),
    );
  }
});

Deno.test("decoding empty or randomly corrupted Protobuf data terminates, and throws only SchemaError", async () => {
  const schema = parseProtobuf(REGISTERED, new Map());
  const deep = parseProtobuf(`syntax = "proto3"; message M { M m = 1; }`, new Map());
  const refuses = (bytes: Uint8Array, by = schema) => assert.throws(() => decodeText(by, bytes), SchemaError);
  refuses(new Uint8Array());
  refuses(fromHex("0a"));
  refuses(fromHex("feffffff0f00"));
  refuses(fromHex("0208"));
  refuses(fromHex("0201"));
  refuses(fromHex("0012ffffffff0f"));
  refuses(new Uint8Array(100_000).fill(0x0b, 1), deep);
  const valid = fromHex(ORDER);
  const corrupt = fc.record({
    at: fc.nat(valid.length - 1),
    byte: fc.nat(255),
    length: fc.nat(valid.length),
  });
  await fc.assert(fc.property(corrupt, ({ at, byte, length }) => {
    const bytes = valid.slice(0, length);
    if (at < length) bytes[at] = byte;
    try {
      JSON.parse(decodeText(schema, bytes));
    } catch (error) {
      assert.ok(error instanceof SchemaError, `${error}`);
    }
  }));
});

const SCALARS =
  "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes E"
    .split(" ");

Deno.test("decoding Protobuf data gives the same JSON as the reference library", async () => {
  const plain = SCALARS.map((type, at) => `${type} f${at} = ${at + 1}; repeated ${type} r${at} = ${at + 17};`)
    .join(" ");
  const schema = parseProtobuf(
    `syntax = "proto3"; import "google/protobuf/wrappers.proto"; import "google/protobuf/duration.proto";
    message M { ${plain} M inner = 33; oneof o { int32 a = 34; M b = 35; } optional int32 c = 36; map<sint64, M> m = 37;
      map<bool, E> n = 38; google.protobuf.Int64Value w = 39; google.protobuf.Duration d = 40; repeated M list = 41; }
    enum E { ZERO = 0; ONE = 1; }`,
    new Map(),
  );
  const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(schema.serialized!, "base64"));
  const type = createFileRegistry(file, (name) => builtInFiles.get(name)).getMessage("M")!;
  const varint = (value: bigint): number[] =>
    value < 128n ? [Number(value)] : [Number(value & 127n) | 128, ...varint(value >> 7n)];
  const sized = (bytes: readonly number[]) => [...varint(BigInt(bytes.length)), ...bytes];
  const tagged = (number: number, wire: number, body: fc.Arbitrary<readonly number[]>) =>
    body.map((bytes) => [...varint(BigInt(number * 8 + wire)), ...bytes]);
  const some = (part: fc.Arbitrary<readonly number[]>) =>
    fc.array(part, { maxLength: 5 }).map((parts) => parts.flat());
  const number = fc.oneof(fc.bigInt(0n, 2n), fc.bigInt(0n, 2n ** 64n - 1n), fc.bigInt(2n ** 27n, 2n ** 54n))
    .map(varint);
  const fixed = (length: number) => fc.array(fc.nat(255), { minLength: length, maxLength: length });
  const text = fc.string({ unit: "binary" }).map((one) => sized([...Buffer.from(one)]));
  const valueOf = (scalar: string): [number, fc.Arbitrary<number[]>] =>
    /double|fixed64/.test(scalar)
      ? [1, fixed(8)]
      : /float|fixed32/.test(scalar)
      ? [5, fixed(4)]
      : /string|bytes/.test(scalar)
      ? [2, text]
      : [0, number];
  const messages = fc.memo((depth): fc.Arbitrary<number[]> => {
    const inner = (depth <= 1 ? fc.constant([]) : messages()).map(sized);
    return some(fc.oneof(
      ...SCALARS.flatMap((scalar, at) => {
        const [wire, value] = valueOf(scalar);
        const packed = wire === 2 ? [] : [tagged(at + 17, 2, some(value).map(sized))];
        return [tagged(at + 1, wire, value), tagged(at + 17, wire, value), ...packed];
      }),
      ...[33, 35, 41].map((field) => ({ weight: 4, arbitrary: tagged(field, 2, inner) })),
      ...[34, 36, 99].map((field) => ({ weight: 3, arbitrary: tagged(field, 0, number) })),
      {
        weight: 4,
        arbitrary: tagged(
          37,
          2,
          fc.tuple(some(tagged(1, 0, number)), tagged(2, 2, inner)).map((parts) => sized(parts.flat())),
        ),
      },
      tagged(38, 2, some(fc.oneof(tagged(1, 0, number), tagged(2, 0, number))).map(sized)),
      tagged(39, 2, some(tagged(1, 0, number)).map(sized)),
      tagged(40, 2, fc.nat(127).map((seconds) => sized([8, seconds]))),
    ));
  });
  // The library shows a float with the digits of a double.
  const asFloat = (one: unknown) => typeof one === "number" ? Math.fround(one) : one;
  const withFloats = (name: string, one: unknown) =>
    name === "f1" ? asFloat(one) : name === "r1" ? (one as unknown[]).map(asFloat) : one;
  await fc.assert(
    fc.property(messages(3), (bytes) => {
      const wanted = toJson(type, fromBinary(type, Uint8Array.from(bytes)), { alwaysEmitImplicit: true });
      assert.deepEqual(
        JSON.parse(decodeText(schema, Uint8Array.from([0, ...bytes])), withFloats),
        JSON.parse(JSON.stringify(wanted)),
      );
    }),
    { numRuns: 2_000, seed: 1 },
  );
});

Deno.test("a message whose Any or Timestamp field has no JSON form still decodes, with a warning", () => {
  const schema = parseProtobuf(
    `syntax = "proto3"; import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto";
    message M { google.protobuf.Any body = 1; google.protobuf.Timestamp at = 2; } message Paid { int32 cents = 1; }`,
    new Map(),
  );
  for (
    const [data, json, remark] of [
      ["000a0c0a06742f5061696412020807", `{"body":{"@type":"t/Paid","cents":7}}`, /^$/],
      [
        "000a090a03742f5812020807",
        `{"body":{"@type":"t/X","value":"CAc="}}`,
        /^body: .* does not import the type "t\/X"/,
      ],
      [
        "00120808ffffffffffff7f",
        `{"at":{"seconds":"562949953421311","nanos":0}}`,
        /^at: .*its fields are shown/,
      ],
      ["001801", `{}`, /^field 3 is not in the schema/],
    ] as const
  ) {
    assert.equal(decodeText(schema, fromHex(data)), json);
    assert.match(new JsonOutput().append(schema, new ByteReader(fromHex(data)))?.text ?? "", remark);
  }
});

Deno.test("proto2 groups and extensions decode to JSON, and a missing required field is an error", () => {
  const schema = parseProtobuf(
    `message M { required int32 a = 1; optional group G = 2 { optional int32 b = 1; } optional X x = 3; }
    message X { extensions 10 to 20; } extend X { optional int32 e = 10; }`,
    new Map(),
  );
  assert.equal(decodeText(schema, fromHex("000801130802141a025003")), `{"a":1,"g":{"b":2},"x":{"[e]":3}}`);
  assert.throws(() => decodeText(schema, fromHex("00")), /required field a is missing/);
});

Deno.test("Protobuf 64-bit integers decode to JavaScript numbers, or to bigints if a number would lose precision", () => {
  const schema = parseProtobuf(
    `syntax = "proto3"; message M { repeated int64 a = 1; map<uint64, string> m = 2; }`,
    new Map(),
  );
  const data = schema.encode(`{"a":[250,"-9007199254740993"],"m":{"18446744073709551615":"5"}}`);
  assert.deepEqual(decodeValue(schema, data), {
    a: [250, -9007199254740993n],
    m: { "18446744073709551615": "5" },
  });
});

const WELL_KNOWN = `syntax = "proto3";
  import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
  import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
  import "google/protobuf/wrappers.proto";
  message M {
    optional int64 id = 1; google.protobuf.Int64Value wrapped = 2; google.protobuf.Timestamp paid_at = 3;
    google.protobuf.Duration wait = 4; google.protobuf.Struct extra = 5; google.protobuf.Any any = 6;
    Many many = 7; optional string text = 8; optional bytes raw = 9;
  }
  message Many { repeated uint64 ids = 1; map<string, M> by_name = 2; }`;

Deno.test("the int64 value 1152921504606847000 is encoded without rounding to a double in plain, wrapper, repeated and map fields", () => {
  const schema = parseProtobuf(WELL_KNOWN, new Map());
  const id = "1152921504606847000";
  const json = `{"id":#,"wrapped":#,"many":{"ids":[#],"byName":{"a":{"id":#}}}}`;
  assert.equal(decodeText(schema, schema.encode(json.replaceAll("#", id))), json.replaceAll("#", `"${id}"`));
});

Deno.test("encoding rejects an invalid date or a number that would be stored as a different value, also in nested fields", () => {
  const schema = parseProtobuf(WELL_KNOWN, new Map());
  const day = `"2026-02-30T00:00:00Z"`;
  for (
    const [json, reason] of [
      [`{"paidAt":${day}}`, /2026-02-30.*a valid RFC 3339 date/],
      [`{"many":{"by_name":{"a":{"paid_at":${day}}}}}`, /a valid RFC 3339 date/],
      [`{"any":{"@type":"x/M","paidAt":${day}}}`, /a valid RFC 3339 date/],
      [`{"any":{"@type":"x/google.protobuf.Timestamp","value":${day}}}`, /a valid RFC 3339 date/],
      [`{"raw":12345678901234567890}`, /raw: expected base64/],
      [`{"wait":"1s500ms"}`, /"1s500ms"; expected seconds/],
      [`{"extra":{"a":[9007199254740993]}}`, /9007199254740993 does not fit/],
      [`{"extra":{"a":1e400}}`, /1e400 does not fit/],
    ] as const
  ) assert.throws(() => schema.encode(json), reason, json);
  const valid =
    `{"paidAt":"2024-02-29T00:00:00Z","wait":"-1.500s","extra":{"a":[10000000000000000,${day}]},"text":${day}}`;
  assert.equal(decodeText(schema, schema.encode(valid)), valid);
});

Deno.test("negative zero in a float or double field keeps its sign through encoding and decoding", () => {
  const schema = parseProtobuf(
    `syntax = "proto3"; message M { float a = 1; repeated double b = 2; }`,
    new Map(),
  );
  const json = `{"a":-0.0,"b":[0,-0.0]}`;
  assert.equal(decodeText(schema, schema.encode(json)), json);
});

Deno.test("decoding rejects a field that overruns its enclosing length or has the wrong wire type", () => {
  const schema = parseProtobuf(
    `syntax = "proto3"; message M { M m = 1; repeated int32 a = 2; repeated float b = 3; int32 c = 4; }`,
    new Map(),
  );
  for (
    const [data, reason] of [
      ["000a01202001", /^m: field 4 ends 1 bytes after its message/],
      ["001201802001", /^a: the last packed number is incomplete/],
      ["001a02000020012001", /^b: the last packed number is incomplete/],
      ["00220105", /field 4 has wire type 2; expected 0/],
      ["0024", /wire type 4 is invalid here/],
    ] as const
  ) {
    assert.throws(
      () => decodeText(schema, fromHex(data)),
      (error: Error) => reason.test(error.message),
      data,
    );
  }
});

Deno.test("encoding JSON rejects a bytes field that is not base64 and an integer field in hex or binary notation", () => {
  const schema = parseProtobuf(
    `syntax = "proto3"; import "google/protobuf/wrappers.proto";
    message M { bytes b = 1; repeated int32 i = 2; map<string, int64> m = 3; google.protobuf.BytesValue w = 4; }`,
    new Map(),
  );
  for (const json of [`{"b":"hello world"}`, `{"w":"a b"}`, `{"i":["0x10"]}`, `{"m":{"a":"0b1"}}`]) {
    assert.throws(() => schema.encode(json), /: [bwim]: expected (base64|int32|int64), not "/, json);
  }
  const valid = schema.encode(`{"b":"-_8","i":["-16","1e2"],"w":"AA=="}`);
  assert.equal(decodeText(schema, valid), `{"b":"+/8=","i":[-16,100],"m":{},"w":"AA=="}`);
});

Deno.test("an Any of an unknown type round-trips through JSON as its @type and a base64 value", () => {
  const schema = parseProtobuf(WELL_KNOWN, new Map());
  const any = `{"@type":"x/y.Z","value":"CAE="}`;
  assert.deepEqual(schema.encode(`{"any":${any}}`), fromHex("00320b0a05782f792e5a12020801"));
  for (
    const json of [
      `{"any":{"@type":"x/y.Z","value":""},"text":"new"}`,
      `{"extra":${any},"any":{"@type":"other/Y","value":"CAc="},"many":{"ids":[],"byName":{"a":{"any":${any}}}}}`,
      `{"any":{"@type":"type.googleapis.com/M","any":${any}}}`,
      `{"any":{"@type":"example.org/M","any":${any}}}`,
    ]
  ) assert.deepEqual(JSON.parse(decodeText(schema, schema.encode(json))), JSON.parse(json));
  for (const rest of [`"value":"no base64"`, `"value":"text"`, `"value":"CAE=","id":1`, `"id":1`]) {
    assert.throws(() => schema.encode(`{"any":{"@type":"x/y.Z",${rest}}}`), /x\/y\.Z/, rest);
  }
});

Deno.test("JSON that gives a field or a map key twice, or a number for a string, is refused", () => {
  const schema = parseProtobuf(
    `syntax = "proto3"; message M { string the_text = 1; map<int32, bool> m = 2; oneof o { int32 a = 3; int32 b = 4; } }`,
    new Map(),
  );
  for (
    const [json, reason] of [
      [`{"theText":"a","the_text":"b"}`, /the_text is set twice/],
      [`{"m":{"1":true,"01":false}}`, /m: the key 01 is set twice/],
      [`{"m":{"1":null}}`, /m: expected bool, not null/],
      [`{"a":1,"b":2}`, /o takes only one/],
      [`{"theText":9007199254740993}`, /expected string, not 9007199254740993/],
      [`{"a":1.0000000000000000001}`, /a: expected int32/],
      [`{"$unknown":"CAE="}`, /M has no field "\$unknown"/],
    ] as const
  ) assert.throws(() => schema.encode(json), reason, json);
});

Deno.test("an unknown field in a map entry is reported, and a Timestamp with a wrong wire type is refused", () => {
  const schema = parseProtobuf(WELL_KNOWN, new Map());
  const remark = new JsonOutput().append(schema, new ByteReader(fromHex("003a0412021801")));
  assert.match(remark!.text, /^many.by_name: field 3 is not in the schema/);
  assert.throws(() => decodeText(schema, fromHex("001a040a021007")), /paid_at: field 1 has wire type 2/);
});
