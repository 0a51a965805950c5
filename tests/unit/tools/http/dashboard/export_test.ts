/** Exported records: CSV in which a formula stays text, and JSON lines with all digits. */

import assert from "node:assert/strict";
import { columnsIn } from "../../../../../src/tools/http/dashboard/client/records/columns.ts";
import { exportFormats } from "../../../../../src/tools/http/dashboard/client/records/export_text.ts";

const record = (value: string) => ({
  topic: "t",
  partition: 0,
  offset: 7,
  timestamp: -1,
  key: null,
  value,
  headers: [],
});

Deno.test("CSV: text that looks like a spreadsheet formula is prefixed with an apostrophe, but a negative number is not", () => {
  const cells = {
    "=1+1": `"'=1+1"`,
    " @SUM(A1)": `"' @SUM(A1)"`,
    "-1-1": `"'-1-1"`,
    "\t+1": `"'\t+1"`,
    "-1.5": "-1.5",
    'a";=1\n': '"a"";=1\n"',
  };
  for (const [value, cell] of Object.entries(cells)) {
    assert.equal(exportFormats["csv"]!.line(record(value), []), `0,7,-1,,${cell},,"null","text",\r\n`);
  }
});

Deno.test("CSV: a column for a JSON field keeps every digit of a large number, and is empty if the field is missing", () => {
  const columns = ["value.id", "items[1].sku", "value.constructor", "headers.none", "key.id"];
  const line = exportFormats["csv"]!.line(
    record('{"id":12345678901234567891,"items":[1,{"sku":"=x"}]}'),
    columns,
  );
  assert(line.startsWith(`0,7,-1,,12345678901234567891,"'=x",,,,"{""id""`), line);
});

Deno.test("CSV: null, empty text, bytes, decoded JSON and aborted records are distinguishable", () => {
  const { value: _, ...bare } = record("");
  const lines = [
    { value: null },
    { value: "" },
    { valueBase64: "/w==" },
    { value: "/w==" },
    { valueBase64: "AA==", decodedValue: null },
    { value: "null", transaction: "aborted" as const },
  ].map((fields) =>
    exportFormats["csv"]!.line({ ...bare, ...fields }, []).slice("0,7,-1,,".length).trimEnd()
  );
  assert.deepEqual(lines, [
    `,,"null","null",`,
    `,,"null","text",`,
    `"/w==",,"null","base64",`,
    `"/w==",,"null","text",`,
    `"null",,"null","decoded",`,
    `"null",,"null","text","aborted"`,
  ]);
  assert.match(exportFormats["csv"]!.head([]), /"value","headers","keyFormat","valueFormat","transaction"/);
});

Deno.test("CSV: a column path may use bracket notation for fields and headers, as in a filter", () => {
  const headers = [{ key: "trace-id", value: "1" }, { key: "a.b", value: "2" }];
  const json = { ...record('{"n":3,"a.b":4,"x,\\"y":[5],"first name":"abcdef"}'), key: "[7]", headers };
  const text = String
    .raw`headers["trace-id"], headers.a.b, value["n"], value['a.b'], value["x,\"y"][0], first name.length, key[0]`;
  const { paths, problems } = columnsIn(text);
  assert.deepEqual(problems, []);
  assert.match(exportFormats["csv"]!.line(json, paths), /^0,7,-1,"\[7\]",1,2,3,4,5,6,7,/);
});

Deno.test("a column that is not a field path, or duplicates a built-in column, is refused with an error that includes its name", () => {
  const fixed = exportFormats["csv"]!.head([]).match(/\w+/g)!;
  for (
    const column of [...fixed, "value.a + 1", "value.a - 1", "value[n]", 'value["n', "a..b", "key.trim()"]
  ) {
    const { paths, problems } = columnsIn(`total, ${column}`);
    assert.deepEqual([paths, problems.length], [["total"], 1], column);
    assert(problems[0]!.includes(column));
  }
});

Deno.test("CSV: the columns key.length and value.length give the length of a text key or value", () => {
  const text = { ...record("hello world"), key: "12345" };
  assert.match(exportFormats["csv"]!.line(text, ["key.length", "value.length"]), /^0,7,-1,12345,5,11,/);
});
