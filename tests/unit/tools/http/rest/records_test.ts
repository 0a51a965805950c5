/** Records in JSON, both ways, and the search through them. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8, textOf } from "../../../../../src/common/core/bytes/bytes.ts";
import { concatenate } from "../../../../../src/common/core/bytes/byte_writer.ts";
import { chunksOf, PieceWriter } from "../../../../../src/tools/http/json.ts";
import { JsonPrinter, type ValueFormat } from "../../../../../src/tools/admin/records/json_printer.ts";
import type { ReadableRecord } from "../../../../../src/tools/registry/reading/readable_records.ts";
import { parseExact, printExact } from "../../../../../src/common/core/text/exact_json.ts";
import { JsonScanner } from "../../../../../src/common/core/text/json_scanner.ts";
import { draftOf } from "../../../../../src/tools/admin/records/input/draft.ts";
import { parseRecord } from "../../../../../src/tools/admin/records/input/record_parser.ts";
import { type InputRecord, NO_SCHEMAS } from "../../../../../src/tools/admin/records/input_record.ts";
import { OPTION_NAMES } from "../../../../../src/tools/http/rest/records/write/topic_writers.ts";
import { indexOfBytes } from "../../../../../src/common/core/collections/lists.ts";
import { recordFilter, type SearchTerms } from "../../../../../src/tools/admin/records/search_terms.ts";
import { InvalidValue, type Json } from "../../../../../src/tools/admin/schema.ts";

/** Returns a record as a client reads it from the chunks of a response. */
function responded(record: ReadableRecord, format: ValueFormat): Record<string, unknown> {
  const output = new PieceWriter();
  const printer = new JsonPrinter(format, { defer: (text) => output.add(text), schemaJsonOf: () => null });
  printer.print(output.bytes, record, { topic: "t", partition: 4 });
  output.cutIfFull();
  return parseExact(textOf(concatenate([...chunksOf(output.takePieces())]))!) as Record<string, unknown>;
}

function shown(value: Uint8Array | null, format: ValueFormat): Record<string, unknown> {
  const fields = Object.entries(responded({ ...record(null, null), value }, format));
  return Object.fromEntries(fields.filter(([name]) => name.startsWith("value")));
}

const binary = (valueBase64: string) => ({ value: "<binary: see valueBase64>", valueBase64 });

/** Reads a record from its JSON text, or from a value that is printed first. */
function recordOf(given: string | object, nowMs: number): InputRecord {
  const scanner = new JsonScanner();
  scanner.restart(encodeUtf8(typeof given === "string" ? given : JSON.stringify(given)));
  const reading = { names: OPTION_NAMES, schemas: NO_SCHEMAS, hasRegistry: true, nowMs };
  return draftOf(parseRecord(scanner), reading) as InputRecord;
}

const bytesOf = (_: "value", value: Json | undefined, valueBase64: string | undefined) =>
  recordOf({ value, valueBase64 }, 0).value;

Deno.test("a string is stored as its bytes, null as null, and any other value as its JSON text", () => {
  assert.deepEqual(bytesOf("value", "é", undefined), encodeUtf8("é"));
  assert.equal(bytesOf("value", null, undefined), null);
  assert.throws(() => bytesOf("value", undefined, undefined), /is missing/);
  assert.deepEqual(bytesOf("value", { a: [1, null] }, undefined), encodeUtf8(`{"a":[1,null]}`));
  assert.deepEqual(bytesOf("value", 1.5, undefined), encodeUtf8("1.5"));
  assert.deepEqual(bytesOf("value", "", undefined), new Uint8Array(0));
  assert.deepEqual(bytesOf("value", undefined, "/wA="), Uint8Array.of(255, 0));
  assert.throws(() => recordOf({ value: "b", valueBase64: "YQ==" }, 0), /conflicts with another form/);
  assert.throws(() => bytesOf("value", undefined, "*"), InvalidValue);
});

Deno.test("a value shown as text or base64 round-trips to the same bytes", async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array(), fc.string({ unit: "binary" }).map(encodeUtf8)), (bytes) => {
      for (const format of ["text", "base64"] as const) {
        const { value, valueBase64 } = shown(bytes, format);
        const back = bytesOf("value", value as Json | undefined, valueBase64 as string | undefined);
        assert.deepEqual([...back!], [...bytes]);
      }
    }),
  );
});

Deno.test("JSON numbers in a record's key, value and headers keep their exact text, such as 10.50, in requests and responses", () => {
  const text =
    `{"id":12345678901234567890,"small":-7,"amount":1234567890.123456789,"total":10.50,"huge":1E400}`;
  const whole = `{"key":2.0,"value":${text},"headers":{"h":-0.0,"i":[1.0]}}`;
  const { key, value, headers } = recordOf(whole, 0);
  assert.deepEqual([key, value, ...headers!.map((one) => one.value)].map((bytes) => textOf(bytes!)), [
    ...["2.0", text],
    ...["-0.0", "[1.0]"],
  ]);
  assert.equal(printExact(shown(value!, "json")["value"]), text);
  assert.equal(printExact(shown(key!, "json")["value"]), "2.0");
});

Deno.test("a record's partition and timestamp accept whole numbers written as 3.0 or 1.7e12, and reject fractions and int64 overflow", () => {
  const { partition, timestamp } = recordOf(
    `{"value":1,"partition":3.0,"timestamp":1.7e12}`,
    0,
  );
  assert.deepEqual([partition, timestamp], [3, 1_700_000_000_000]);
  const nanoseconds = `{"value":1,"timestamp":1700000000123456789}`;
  assert.equal(recordOf(nanoseconds, 0).timestamp, 1700000000123456789n);
  for (
    const wrong of [
      `{"value":1,"partition":0.50}`,
      `{"value":1,"timestamp":9223372036854775808}`,
      `{"value":1,"headers":1.50}`,
      "1.50",
    ]
  ) {
    assert.throws(() => recordOf(wrong, 0), InvalidValue, wrong);
  }
});

Deno.test("an unpaired surrogate in a key is refused, because UTF-8 cannot encode it", () => {
  assert.throws(() => recordOf({ key: JSON.parse(`"\\ud800"`), value: null }, 0).key, InvalidValue);
  assert.deepEqual(bytesOf("value", JSON.parse(`"\\ud83d\\ude00"`), undefined), encodeUtf8("😀"));
});

Deno.test("a large binary or text record value is unchanged when the JSON response is written in chunks", () => {
  const bytes = new Uint8Array(1_000_000).fill(255);
  assert.deepEqual(shown(bytes, "text"), binary(bytes.toBase64()));
  const text = `\ufeff${'a"\0\u{1f600}\u00e9'.repeat(100_000)}`;
  assert.deepEqual(shown(encodeUtf8(text), "text"), { value: text });
  const escaped = "\u00e9\x1b".repeat(20_000);
  assert.deepEqual(shown(encodeUtf8(escaped), "text"), { value: escaped }, "a chunk ends inside a character");
});

Deno.test("in the json format, a record value that is not valid JSON is returned as a string, or as base64 if it is not UTF-8", () => {
  assert.deepEqual(shown(encodeUtf8(`{"a":1}`), "json"), { value: { a: 1 } });
  assert.deepEqual(shown(encodeUtf8("12"), "json"), { value: 12 });
  assert.deepEqual(shown(encodeUtf8("12 apples"), "json"), { value: "12 apples" });
  assert.deepEqual(shown(encodeUtf8("{"), "json"), { value: "{" });
  assert.deepEqual(shown(Uint8Array.of(255), "json"), binary("/w=="));
  assert.deepEqual(shown(encodeUtf8("null"), "json"), { value: "null" });
  assert.deepEqual(shown(null, "json"), { value: null });
});

Deno.test("a literal replacement character does not make a value count as binary", () => {
  assert.equal(textOf(encodeUtf8("\uFFFD")), "\uFFFD");
  assert.equal(textOf(Uint8Array.of(0xc3)), null);
});

Deno.test("a record's headers are accepted as an object or as a list of key-value pairs, and malformed records are rejected", () => {
  const read = (value: object) => recordOf(value, 77);
  assert.deepEqual(read({ key: "k", value: "v", headers: { a: "1", b: null }, partition: 2, timestamp: 5 }), {
    key: encodeUtf8("k"),
    value: encodeUtf8("v"),
    headers: [{ key: "a", value: encodeUtf8("1") }, { key: "b", value: null }],
    partition: 2,
    timestamp: 5,
    origin: undefined,
    keyHash: undefined,
    hash: undefined,
    warnings: undefined,
    rawParts: undefined,
  });
  const twice = read({ value: null, headers: [{ key: "a", value: 1 }, { key: "a", valueBase64: "AA==" }] });
  assert.deepEqual(twice.headers, [
    { key: "a", value: encodeUtf8("1") },
    { key: "a", value: Uint8Array.of(0) },
  ]);
  assert.equal(twice.timestamp, 77);
  for (const wrong of [{}, { key: "a" }, { valueBase64: "*" }, { value: 1, leaderEpoch: 3 }]) {
    assert.throws(() => read(wrong), InvalidValue, JSON.stringify(wrong));
  }
});

function record(key: string | null, value: string | null, headers: Record<string, string | null> = {}) {
  return {
    offset: 3,
    timestamp: 9,
    key: key === null ? null : encodeUtf8(key),
    value: value === null ? null : encodeUtf8(value),
    headers: Object.entries(headers).map(([key, text]) => ({
      key,
      value: text === null ? null : encodeUtf8(text),
    })),
  };
}

Deno.test("a record is converted to its JSON form with all fields", () => {
  assert.deepEqual(responded(record("k", "1", { h: "x" }), "json"), {
    topic: "t",
    partition: 4,
    offset: 3,
    timestamp: 9,
    key: "k",
    value: 1,
    headers: [{ key: "h", value: "x" }],
  });
});

Deno.test("a search by key, value and header matches only records that satisfy all given terms", async () => {
  const testOf = async (terms: SearchTerms) => {
    const { matches } = await recordFilter(terms);
    return (one: ReturnType<typeof record>) => matches(one, 0);
  };
  const test = await testOf({ key: "or", value: "paid", header: "trace=7" });
  assert.ok(test(record("order-1", `{"state":"paid"}`, { trace: "id 7" })));
  assert.ok(!test(record("order-1", `{"state":"paid"}`, { trace: "id 8" })));
  assert.ok(!test(record(null, `{"state":"paid"}`, { trace: "7" })));
  assert.ok(!test(record("order-1", null, { trace: "7" })));
  assert.ok((await testOf({}))(record(null, null)));
  assert.ok((await testOf({ header: "h" }))(record(null, null, { h: null })));
  const text = fc.string({ unit: fc.constantFrom("a", "A", "b", "é", "É"), maxLength: 12 });
  await fc.assert(
    fc.property(
      text,
      text.map((one) => one.slice(0, 3)),
      fc.boolean(),
      async (all, value, ignoreCase) => {
        const expected = ignoreCase ? all.toLowerCase().includes(value.toLowerCase()) : all.includes(value);
        assert.equal((await testOf({ value, ignoreCase }))(record(null, all)), expected);
      },
    ),
    { numRuns: 1_000 },
  );
});

Deno.test("the byte search finds the same matches as a text search", async () => {
  const text = fc.string({ unit: fc.constantFrom("a", "b", "é"), maxLength: 12 });
  await fc.assert(fc.property(text, text, (all, wanted) => {
    const found = indexOfBytes(encodeUtf8(all), encodeUtf8(wanted)) >= 0;
    assert.equal(found, all.includes(wanted));
  }));
});
