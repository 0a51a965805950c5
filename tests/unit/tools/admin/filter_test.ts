/** The filter language: it agrees with JavaScript, reaches nothing but the record, and has a bounded cost. */

import assert from "node:assert/strict";
import { parseFilter } from "../../../../src/tools/admin/records/filter.ts";
import { Scope } from "../../../../src/tools/admin/records/filter_values.ts";
import { recordFilter } from "../../../../src/tools/admin/records/search_terms.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { DEFAULT_SERDES, typeHeaderOf } from "../../../../src/common/serdes/default_formats.ts";
import { BatchView } from "../../../../src/common/records/batch.ts";
import { RecordCursor } from "../../../../src/common/records/record.ts";
import { batch } from "../../../harness/batches.ts";
import type { ReadableRecord } from "../../../../src/tools/registry/reading/readable_records.ts";

function recordOf(key: string | null, value: string | null): ReadableRecord {
  const headers = [
    { key: "trace-id", value: encodeUtf8("old") },
    { key: "trace-id", value: encodeUtf8("7") },
  ];
  const bytes = (text: string | null) => text === null ? null : encodeUtf8(text);
  return { offset: 5, timestamp: Date.UTC(2026, 0, 31), key: bytes(key), value: bytes(value), headers };
}

const ORDER = '{"id":12345678901234567891,"total":120.50,"name":"Zoë","note":null,"toString":1,' +
  '"tags":["a",2],"items":[{"price":3},{"price":9}]}';

async function matches(filter: string, record = recordOf("eu-7", ORDER)): Promise<boolean | null> {
  return (await parseFilter(filter)).matches(record, 2);
}

Deno.test("each sample filter expression matches its record, and does not match when negated with !", async () => {
  const filters = [
    'value.total > 100 && key.startsWith("eu-")',
    "value.total * 2 - 1 == 240 && -value.total < 0 && offset % 2 === 1 && partition / 2 == 1",
    "value.id == 12345678901234567891 && value.id !== 12345678901234567890 && value.id % 10 == 1",
    'value.id == "12345678901234567891"',
    'value.name == "Zo\\u00eb" && value.name.toUpperCase().endsWith("Ë") && value.name.length === 3',
    'headers["trace-id"] == 7 && headers["trace-id"] !== 7 && headers.other === undefined',
    'Date.parse("2026-01-31 01:00:00 UTC") > "2026-01-31" && Date.parse("2026-01-31 01:00 GMT+01") == timestamp',
    'timestamp == Date.parse("2026-01-31") && timestamp < Date.parse("2026-01-31T00:00:01Z")',
    'timestamp < "2026-02-01" && "2026-01-30T23:59" < timestamp && timestamp === "2026-01-31"',
    'value.tags.includes(2) && !value.tags.includes("2") && value.tags[0] == "a" && ["eu-7", "x"].includes(key)',
    "value.items.some(item => item.price > 5) && !value.items.every(item => item.price > 5)",
    "value.items.some(a => value.items.some(b => a.price == 3 * b.price))",
    "/^EU-\\d+$/i.test(key) && !/^\\d/.test(key)",
    'value.note === null && value.no.such?.field == null && (value.note ?? "x") == "x"',
    'value.includes("Zoë") && (offset > 9 ? false : true)',
  ];
  for (const filter of filters) {
    assert.deepEqual([await matches(filter), await matches(`!(${filter})`)], [true, false], filter);
  }
});

Deno.test("a filter sees a key or value with the type that its header states", async () => {
  const cases: readonly (readonly [key: unknown, value: unknown, filter: string])[] = [
    [5, "7", 'key === 5 && key + 1 == 6 && key == "5" && value === "7"'],
    [false, '{"a":1}', "!key && value.a === undefined && value.length == 7"],
    [2n ** 60n + 1n, encodeUtf8("[1]"), 'key === 1152921504606846977 && value === "[1]"'],
    [{ id: 1 }, 2 ** 60, "key.id === 1 && value === 1152921504606847000"],
  ];
  for (const [key, value, filter] of cases) {
    const bytes = batch([{
      key: DEFAULT_SERDES.key.serialize(key, "").slice(),
      value: DEFAULT_SERDES.value.serialize(value, "").slice(),
      headers: [typeHeaderOf("key", key)!, typeHeaderOf("value", value)!].map((one) => [one.key, one.value]),
    }]);
    const cursor = new RecordCursor(new BatchView(bytes));
    cursor.next();
    for (const record of [cursor, cursor.record()]) assert.equal(await matches(filter, record), true, filter);
  }
  const edited = { ...recordOf("five", null), headers: [typeHeaderOf("key", 5)!] };
  assert.equal(await matches('key === "five"', edited), true);
});

Deno.test("in a filter, a value that is not a JSON object is a string, and a tombstone is null", async () => {
  assert(await matches('key === "007" && key.length == 3 && value > 100', recordOf("007", "150")));
  assert(
    await matches('value.startsWith("{broken") && value.total === undefined', recordOf(null, "{broken")),
  );
  assert(await matches('value === null && key === null && !key.startsWith("")', recordOf(null, null)));
  const decoded = {
    ...recordOf("k", "\0"),
    decodedValue: { json: encodeUtf8("42"), schema: null, problem: null },
  };
  assert(await matches("value === 42", decoded));
});

Deno.test("inherited JavaScript properties such as constructor and __proto__ are undefined in a filter", async () => {
  for (
    const path of [
      "value.constructor",
      "value.__proto__",
      "key.constructor",
      'headers["toString"]',
      "value.tags.map",
    ]
  ) {
    assert(await matches(`${path} === undefined`), path);
  }
  assert(await matches('value != "x" && value + 1 != 1 && value[value] === undefined'));
});

Deno.test("an invalid filter expression is refused with a UsageError that explains the mistake", async () => {
  const refused = {
    "value.total >": /Expected expression after >/,
    'key = "a"': /use == to compare/,
    "total > 1": /unknown name "total"; expected one of key value headers/,
    "key.repeat(9)": /unknown method "repeat"/,
    'key["trim"]()': /only methods can be called/,
    "key.includes()": /includes has 0 arguments; expected 1/,
    "offset & 1": /unknown operator "&"/,
    "key == 1 and offset": /must be exactly one expression/,
    "": /must be exactly one expression/,
    "this.x": /unsupported syntax/,
    "/(a)\\1/.test(key)": /unsupported regular expression/,
    "/a/": /call its test method/,
    "/a{999}b{999}/.test(key)": /too large/,
    'timestamp > Date.parse("soon")': /invalid time "soon"/,
    'timestamp > "2026"': /invalid time "2026"/,
    "value.some(1)": /expects a function/,
    ["!".repeat(2_001)]: /expected at most 2000/,
  };
  for (const [filter, message] of Object.entries(refused)) {
    await assert.rejects(parseFilter(filter), { name: "UsageError", message }, filter);
  }
});

Deno.test("a filter avoids catastrophic regex backtracking, and throws an error if it is too expensive for a record", async () => {
  assert(!await matches("/^(a+)+$/.test(value)", recordOf(null, `${"a".repeat(5_000)}!`)));
  const numbers = recordOf(null, JSON.stringify(Array.from({ length: 10_000 }, (_, index) => index)));
  await assert.rejects(
    matches("value.some(a => value.some(b => value.some(c => c < 0)))", numbers),
    /too expensive to evaluate for the record at offset 5 of partition 2/,
  );
});

Deno.test("a filter's exactKey is set only if the expression requires the key to equal one string", async () => {
  const keys = {
    'key == "a"': "a",
    'offset > 1 && "b" === key': "b",
    'key == "a" || offset > 1': null,
    "key == 1": null,
  };
  for (const [filter, key] of Object.entries(keys)) {
    assert.equal((await parseFilter(filter)).exactKey, key, filter);
  }
});

Deno.test("a search term matches a non-ASCII character that is stored as a JSON Unicode escape, ignoring case", async () => {
  const filter = await recordFilter({ value: "café", ignoreCase: true });
  const values = ['"caf\\u00e9"', '"CAF\\u00C9"', '"caf\\u00e8"', null];
  assert.deepEqual(values.map((one) => filter.matches(recordOf(null, one), 0)), [true, true, false, false]);
});

Deno.test("a search term matches a character in the stored JSON whichever escape sequence encodes it", async () => {
  const finds = async (value: string, stored: string) =>
    (await recordFilter({ value })).matches(recordOf(null, stored), 0);
  for (const character of '/"\\\n\r\t\b\f`<ä') {
    const code = `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
    for (const form of [code, JSON.stringify(character).slice(1, -1).replace("/", "\\/")]) {
      assert.equal(await finds(`a${character}z`, `"a${form}z"`), true, form);
    }
  }
  assert.equal(await finds("a/z", '"a\\\\/z"'), false);
  assert.equal(await finds("ä", '"\\\\u00e4"'), false);
});

Deno.test("a filter parses a date string as a timestamp when comparing it with a number", async () => {
  const record = recordOf("k", '{"at":"2020-01-05T10:00:00Z","ms":1578218400000,"odd":"10:00 CET","n":"7"}');
  const outcomes = {
    'timestamp + 3600000 > "2020-01-01"': true,
    'value.ms > "2020-01-01" && "2020-01-06" > value.ms': true,
    "timestamp > value.at && value.at == value.ms && value.at >= 1578218400000": true,
    "timestamp > value.n && timestamp > value.ms": true,
    "value.at != value.ms || timestamp < value.at": false,
    "timestamp > value.none || value.odd > 5": false,
    "timestamp > value.odd": null,
    "value.odd < Date.parse(value.at)": null,
  };
  for (const [filter, outcome] of Object.entries(outcomes)) {
    assert.equal(await matches(filter, record), outcome, filter);
  }
});

Deno.test("a filter compares integers beyond 2^53 exactly, even if the expression contains no long literal", async () => {
  const record = recordOf("1234567890123456789", '{"id":1234567890123456789,"parent":1234567890123456788}');
  const filters = [
    "key == value.id",
    "value.id != value.parent",
    'value.includes("456789")',
    "value.parent + 1 == value.id",
  ];
  for (const filter of filters) assert.equal(await matches(filter, record), true, filter);
});

Deno.test("a filter compares decimals exactly, even with more digits than a double holds", async () => {
  const record = recordOf(
    "1234567890123456789.10",
    '{"w":1234567890123456789.10,"whole":1234567890123456800.00,"list":[123456789012.123456789]}',
  );
  const filters = [
    "value.w > 1234567890123456789 && value.w < 1234567890123456789.11 && value.w != 1234567890123456789.11",
    "value.w === 1234567890123456789.1 && value.w >= 1234567890123456789.100 && value.w <= value.w",
    "key == value.w && key !== value.w && key > 1234567890123456789 && value.whole === 1234567890123456800",
    "value.w - 1234567890123456789 == 0.1 && 1234567890123456789 + 0.1 == value.w && -value.w < -1234567890123456789",
    "value.w * 100 == 123456789012345678910 && value.w / 10 == 123456789012345678.91 && value.w % 1 == 0.1",
    "value.list.includes(123456789012.123456789) && !value.list.includes(123456789012.123456788)",
    'value.w.text === undefined && value.w.endsWith(".10") && value.w + "" == key',
    'value.w != null && value.w != "x" && !(value.w < value.none) && value.w < 1 / 0 && value.w / 0 == 1 / 0',
  ];
  for (const filter of filters) assert.equal(await matches(filter, record), true, filter);
  assert.equal(await matches("value[0] > 12345678.12345678", recordOf("", "[12345678.123456780001]")), true);
});

Deno.test("Date.parse in a filter reads ISO 8601, and an unparsable string fails the record's evaluation unless guarded", async () => {
  const at = (text: unknown) => recordOf("k", JSON.stringify({ at: text }));
  const isNoon = 'Date.parse(value.at) == "2026-01-31T12:00"';
  for (
    const text of [
      "2026-01-31 07:00:00-05:00",
      "2026-01-31T13:00:00+01:00[Europe/Berlin]",
    ]
  ) {
    assert.equal(await matches(isNoon, at(text)), true, text);
  }
  for (const none of [undefined, null, ""]) assert.equal(await matches(isNoon, at(none)), false);
  for (
    const text of [
      "Sat Jan 31 13:00:00 CET 2026",
      "01/02/2026",
      "2026-01-31T13:00[Europe/Berlin]",
      "soon",
      1769860800,
    ]
  ) {
    const outcomes = {
      [isNoon]: null,
      [`${isNoon} || key == "k"`]: true,
      [`key == "other" && ${isNoon}`]: false,
      "!Date.parse(value.at)": true,
      'key == "k" && Date.parse(value.at)': false,
      [`Date.parse(value.at) && ${isNoon}`]: false,
      "(Date.parse(value.at) || 0) > 5": false,
    };
    for (const [filter, outcome] of Object.entries(outcomes)) {
      assert.equal(await matches(filter, at(text)), outcome, `${filter} for ${text}`);
    }
  }
});

Deno.test("a number beyond double precision stays exact in a filter's comparisons, includes, some and regular expressions", async () => {
  const value = '{"id":7,"near":7.00000000000000001,"low":-9007199254740993,"in":{"a":[9007199254740993]}}';
  const record = recordOf(null, value);
  for (
    const filter of [
      "value.id == 7 && value.near != 7 && value.near > value.id",
      "value.low == -9007199254740993 && value.low != -9007199254740992",
      "value.in.a.includes(9007199254740993) && !value.in.a.some(one => one == 9007199254740992)",
      "/9007199254740993/.test(value.in)",
    ]
  ) assert.equal(await matches(filter, record), true, filter);
  const scope = new Scope(recordOf(null, '{"id":7,"ratio":0.7952917093142272}'), 0, false);
  assert.deepEqual([scope.fieldOf(scope.value, "id"), scope.needsExact], [7, false]);
});
