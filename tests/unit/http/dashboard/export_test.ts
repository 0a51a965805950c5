/** Exported records: CSV in which a formula stays text, and JSON lines with all digits. */

import assert from "node:assert/strict";
import { exportFormats } from "../../../../src/http/dashboard/client/records/export_text.ts";

const record = (value: string) => ({
  topic: "t",
  partition: 0,
  offset: 7,
  timestamp: -1,
  key: null,
  value,
  headers: [],
});

Deno.test("CSV: text that begins like a formula gets an apostrophe, and a number does not", () => {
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

Deno.test("CSV: columns have the fields with all their digits, and nothing for missing ones", () => {
  const columns = ["value.id", "items[1].sku", "value.constructor", "headers.none", "key.id"];
  const line = exportFormats["csv"]!.line(
    record('{"id":12345678901234567891,"items":[1,{"sku":"=x"}]}'),
    columns,
  );
  assert(line.startsWith(`0,7,-1,,12345678901234567891,"'=x",,,,"{""id""`), line);
});

Deno.test("CSV: null, empty text, bytes, decoded JSON and aborted records differ", () => {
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
