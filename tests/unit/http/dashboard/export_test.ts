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
    assert.equal(exportFormats["csv"]!.line(record(value), []), `0,7,-1,,${cell},\r\n`);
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
