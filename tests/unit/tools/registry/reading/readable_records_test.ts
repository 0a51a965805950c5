/** Finding the schemas of records, also where bytes only look as if they had one. */

import assert from "node:assert/strict";
import { FetchedRecords } from "../../../../../src/client/consumer/fetched.ts";
import { encodeUtf8, textOf } from "../../../../../src/common/core/bytes/bytes.ts";
import { systemTimers } from "../../../../../src/common/platform/adapters/system_time.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import type { KafkaRecord } from "../../../../../src/common/records/record.ts";
import { SandboxedSchema } from "../../../../../src/tools/registry/sandbox/sandboxed_schema.ts";
import { refusals, RegistryError } from "../../../../../src/tools/registry/errors.ts";
import { ReadableRecords } from "../../../../../src/tools/registry/reading/readable_records.ts";
import type { SchemaType } from "../../../../../src/common/schemas/schema.ts";
import { sandboxInProcess } from "../sandbox_in_process.ts";

const sandbox = sandboxInProcess();
const schemaOf = (text: string, type: SchemaType = "AVRO") =>
  new SandboxedSchema({ type, text, references: [] }, sandbox);
const withId = (id: number, ...data: number[]) =>
  Uint8Array.of(0, id >>> 24, id >>> 16, id >>> 8, id, ...data.length === 0 ? [2] : data);
const UNKNOWN = "the registry has no such schema, or this user is not authorized to see it";

function fetched(records: readonly (Uint8Array | Partial<KafkaRecord>)[]): FetchedRecords {
  const builder = new BatchBuilder({ baseOffset: 0 });
  for (const one of records) {
    builder.append({
      key: null,
      value: null,
      ...one instanceof Uint8Array ? { value: one } : one,
      timestamp: 1000,
    });
  }
  const options = { records: builder.build(), fromOffset: 0, highWatermark: records.length };
  return new FetchedRecords({ topic: "t", partition: 0 }, { ...options, abortedTransactions: null });
}

/** A registry that has one schema under the ids up to 9, and a clock that the test moves. */
function world({ failure = (): Error | null => null, schema = schemaOf(`"int"`), subject = "t-value" } = {}) {
  const asked: (number | string)[] = [];
  const time = { nowMs: 0 };
  const readable = new ReadableRecords({
    clock: { monotonicMs: () => time.nowMs },
    timers: systemTimers,
    timeoutMs: 60_000,
    maxJsonBytes: 1_000,
    find(name) {
      asked.push(name);
      const error = failure();
      if (error !== null) return Promise.reject(error);
      const isKnown = name === GUID || Number(name) < 10;
      return Promise.resolve(isKnown ? { id: Number(name), schema, subjects: () => [subject] } : null);
    },
  });
  /** For each record the JSON of its value or else its key, and the problem behind a "!". */
  const show = async (records: Parameters<typeof fetched>[0], { limit = Infinity, readAs = {} } = {}) => {
    const shown: string[] = [];
    await readable.forEach(fetched(records), ({ decodedKey, decodedValue }) => {
      const { json = null, problem = null } = decodedValue ?? decodedKey ?? {};
      return shown.push((json === null ? "" : textOf(json)) + (problem === null ? "" : `!${problem}`)) <
        limit;
    }, { readAs });
    return shown;
  };
  return { asked, time, show };
}

const GUID = "01010101-0101-0101-0101-010101010101";

Deno.test("decoding a mix of plain and schema-encoded records returns each record once and in order, with one lookup per schema id", async () => {
  const { asked, show } = world();
  const values = [encodeUtf8("a"), withId(1), withId(2), withId(1), encodeUtf8("b")];
  assert.deepEqual(await show(values), ["", "1", "1", "1", ""]);
  assert.deepEqual(await show(values, { limit: 2 }), ["", "1"]);
  assert.deepEqual(asked, [1, 2]);
  const many = Array.from(
    { length: 10_000 },
    (_, index) => index % 7 === 0 ? encodeUtf8("a") : withId(1, index % 64 * 2),
  );
  assert.deepEqual(await show(many), many.map((_, index) => index % 7 === 0 ? "" : `${index % 64}`));
});

Deno.test("records with an unknown schema id are shown as bytes, and the failed lookup is cached for one second", async () => {
  const { asked, time, show } = world();
  const junk = Array.from({ length: 250 }, (_, index) => withId(1_000 + index));
  const bytes = junk.map((_, index) => `!schema ${1_000 + index}: ${UNKNOWN}`);
  assert.deepEqual(await show([...junk, withId(1)]), [...bytes, "1"]);
  assert.deepEqual(await show(junk), bytes);
  assert.equal(asked.length, 251);
  // A schema that is imported is found within a second.
  time.nowMs = 1_000;
  await show(junk.slice(0, 1));
  assert.equal(asked.length, 252);
});

Deno.test("after a schema registry failure, lookups pause and records are shown as bytes, but cached schemas stay in use", async () => {
  for (const outage of [new Error("down"), new RegistryError(50002, "down")]) {
    let error: Error | null = outage;
    const { asked, time, show } = world({ failure: () => error });
    assert.deepEqual(await show([withId(1), withId(2)]), ["!schema 1: down", "!schema 2: down"]);
    assert.deepEqual(asked, [1]);
    error = null;
    time.nowMs = 30_000;
    assert.deepEqual(await show([withId(1)]), ["1"]);
    error = outage;
    time.nowMs = 60_000;
    assert.deepEqual(await show([withId(1)]), ["1"], "a schema that was found stays in use");
  }
});

Deno.test("an unusable schema does not prevent decoding with other schemas", async () => {
  let calls = 0;
  const { show } = world({ failure: () => ++calls === 1 ? refusals.invalidSchema("it is odd") : null });
  assert.deepEqual(await show([withId(1), withId(2)]), ["!schema 1: it is odd", "1"]);
  const [shown] = await world({ schema: schemaOf(`"nothing"`) }).show([withId(1)]);
  assert.match(shown!, /^!schema 1: the schema cannot be used: .*nothing/);
});

Deno.test("a key that may be a plain number is not decoded with a schema that is not registered for the topic's key subject", async () => {
  const long = withId(1, 0x80, 0x80, 0x01);
  for (const subject of ["other-key", "t-value"]) {
    const [shown] = await world({ subject }).show([{ key: long }]);
    assert.match(shown!, /^!schema 1 is not registered for this topic/);
  }
  assert.deepEqual(await world({ subject: ":.team:t-key" }).show([{ key: long }]), ["8192"]);
  assert.deepEqual(
    await world({ subject: "original-value" }).show([withId(1), long]),
    ["1", "8192"],
    "a copy",
  );
  const schema = schemaOf(`{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}`);
  const counts = await world({ schema, subject: "other-value" }).show([long, withId(1, 1, 2, 3)]);
  assert.deepEqual(counts.map((one) => /^!.*may be a plain number rather than a schema id$/.test(one)), [
    true,
    true,
  ]);
  for (const subject of ["R", "t-R", "original-value"]) {
    assert.deepEqual(await world({ schema, subject }).show([long]), [`{"a":8192}`]);
  }
});

Deno.test("the schema is taken from the last __value_schema_id header, or from a GUID prefix of the value", async () => {
  const header = (id: number) => ({ key: "__value_schema_id", value: withId(id).subarray(0, 5) });
  const records = [
    { value: Uint8Array.of(2), headers: [header(99), header(1)] },
    Uint8Array.of(...new Array(17).fill(1), 4),
  ];
  assert.deepEqual(await world().show(records), ["1", "2"]);
});

Deno.test("a record with invalid UTF-8, trailing bytes or a schema violation is shown with the decodable content and an error", async () => {
  const schema = schemaOf(`{"type":"record","name":"R","fields":[{"name":"a","type":["null","string"]}]}`);
  assert.deepEqual(await world({ schema }).show([withId(1, 2, 2, 0xff), withId(1, 0, 0), withId(1, 2, 8)]), [
    `{"a":"\ufffd"}!schema 1: a: the text is not UTF-8`,
    '{"a":null}!schema 1: 1 unexpected bytes after the value',
    "!schema 1: a: cannot read 4 bytes: only 0 remain",
  ]);
  const json = schemaOf(`{"properties":{"a":{"type":"string"}}}`, "JSON");
  assert.deepEqual(await world({ schema: json }).show([withId(1, ...encodeUtf8(`{"a": 1}`))]), [
    `{"a":1}!schema 1: "/a" is 1, but must be of type string`,
  ]);
});

Deno.test("terminal control and bidirectional characters are escaped in decoded Avro, JSON and Protobuf text", async () => {
  const text = "a\u009b\u202e\u007f\u001b\u00e9";
  const bytes = encodeUtf8(text);
  for (
    const [schema, data] of [
      [schemaOf(`"string"`), [bytes.length * 2, ...bytes]],
      [schemaOf(`true`, "JSON"), [...encodeUtf8(JSON.stringify(text))]],
      [schemaOf(`syntax = "proto3"; message M { string s = 1; }`, "PROTOBUF"), [
        0,
        10,
        bytes.length,
        ...bytes,
      ]],
    ] as const
  ) {
    const [shown] = await world({ schema }).show([withId(1, ...data)]);
    assert.ok(shown!.includes(`"a\\u009b\\u202e\\u007f\\u001b\u00e9"`), shown);
  }
});

Deno.test("readAs decodes a value as long, int, double or uuid, and reports a wrong length", async () => {
  const { asked, show } = world();
  const read = async (value: unknown, ...bytes: number[]) =>
    (await show([Uint8Array.of(...bytes)], {
      readAs: { value: typeof value === "string" ? value : { schema: value } },
    }))[0];
  assert.equal(await read("long", 0, 0, 0, 0, 1, 3, 0x66, 0x40), "17000000");
  assert.equal(await read("long", 0x7f, ...new Array(7).fill(0xff)), "9223372036854775807");
  assert.equal(await read("long", 1), "!invalid long of 1 bytes; expected 8 bytes");
  assert.equal(await read("int", 0xff, 0xff, 0xff, 0xfe), "-2");
  assert.equal(await read("double", 0x3f, 0xf8, 0, 0, 0, 0, 0, 0), "1.5");
  assert.equal(await read("uuid", ...new Array(16).fill(1)), `"${GUID}"`);
  assert.equal(await read("hex", 0, 255), `"00ff"`);
  assert.equal(await read(schemaOf(`"int"`), 6), "3");
  assert.equal(await read(schemaOf(`"double"`), 0, 0, 0, 0, 0, 0, 0xf8, 0x3f), "1.5");
  assert.equal(await read(schemaOf(`"int"`), ...withId(77, 6)), "3");
  assert.equal(
    await read(schemaOf(`syntax = "proto3"; message M { int32 a = 1; }`, "PROTOBUF"), 8, 5),
    `{"a":5}`,
  );
  assert.deepEqual(asked, [0, 77], "only what looks like an id is looked up, to compare the schemas");
});

Deno.test("decoding with a supplied schema that differs from the record's writer schema adds a warning", async () => {
  const record = (...names: string[]) =>
    JSON.stringify(
      { type: "record", name: "R", fields: names.map((name) => ({ name, type: "int" })) },
      null,
      1,
    );
  const { show } = world({ schema: schemaOf(record("a", "b").replace(/\s/g, "")) });
  const read = (...names: string[]) =>
    show([withId(1, 2, 4)], { readAs: { value: { schema: schemaOf(record(...names)) } } });
  assert.deepEqual(await read("a", "b"), [`{"a":1,"b":2}`]);
  assert.match((await read("b", "a"))[0]!, /^{"b":1,"a":2}!it was written with schema 1, which differs/);
  assert.match((await read("a", "b", "c"))[0]!, /^!the given schema: .*; it was written with schema 1/);
});

Deno.test("a record decodes to the same output alone as between other records that use a cached schema", async () => {
  const inHeader = [{ key: "__value_schema_id", value: withId(2).subarray(0, 5) }];
  const kinds: Parameters<typeof fetched>[0] = [
    ...[withId(1, 4), withId(1, 4, 4), withId(1, 0x80), withId(1).subarray(0, 5), withId(2), withId(77)],
    ...[Uint8Array.of(0, 0), Uint8Array.of(...Array(17).fill(1), 6), encodeUtf8("plain"), { value: null }],
    { key: withId(1, 8) },
    { key: withId(77), value: withId(1, 6) },
    { value: withId(1, 6), headers: inHeader },
    { value: withId(1, 6), headers: [{ key: "trace", value: null }] },
  ];
  for (const subject of ["t-value", "t-key", "other-value"]) {
    for (const kind of kinds) {
      const [alone] = await world({ subject }).show([kind]);
      const usual = subject === "t-key" ? { key: withId(1) } : withId(1);
      const shown = await world({ subject }).show([usual, usual, kind, usual]);
      assert.deepEqual(shown, ["1", "1", alone, "1"], `${subject}: ${JSON.stringify(kind)}`);
    }
  }
});

Deno.test("the fingerprint of an Avro schema is that of its Parsing Canonical Form", async () => {
  const fingerprintOf = (text: string) => schemaOf(text).textIn("fingerprint");
  assert.equal(await fingerprintOf(`{"type":"int","logicalType":"date"}`), "8f5c393f1ad57572");
  assert.equal(await fingerprintOf(JSON.stringify(NESTED)), "3a95c09d1e0c7349");
});

/** The expected fingerprint is that of the canonical form which avsc 5.7.9 prints. */
const NESTED = {
  "type": "record",
  "name": "R",
  "namespace": "a.b",
  "doc": "x",
  "fields": [
    { "name": "e", "default": "X", "type": { "type": "enum", "name": "E", "symbols": ["X"] } },
    { "name": "f", "type": { "size": 2, "type": "fixed", "name": "c.F" } },
    { "name": "m", "type": { "type": "map", "values": { "type": "array", "items": ["null", "R", "E"] } } },
  ],
};

Deno.test("a supplied Avro schema reads the single-object encoding only with its own fingerprint", async () => {
  const read = async (text: string, hex: string) => {
    const schema = schemaOf(text);
    const value = { schema, fingerprint: await schema.textIn("fingerprint") };
    return (await world().show([Uint8Array.fromHex(hex)], { readAs: { value } }))[0]!;
  };
  assert.equal(await read(`"int"`, "c3018f5c393f1ad5757206"), "3");
  assert.match(await read(`"int"`, "c3018f5c393f1ad57572"), /^!the given schema: /);
  assert.match(
    await read(`"long"`, "c3018f5c393f1ad5757206"),
    /^!.* another Avro schema, with the fingerprint 8f5c393f1ad57572$/,
  );
  const pair = {
    type: "record",
    name: "R",
    fields: [{ name: "a", type: "int" }, { name: "b", type: "double" }],
  };
  assert.equal(await read(JSON.stringify(pair), "c301000000000000f83f"), `{"a":-98,"b":1.5}`, "no prefix");
});
