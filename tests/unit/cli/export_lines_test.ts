/** Exported lines, compared with a plain model and read back. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { BINARY_PLACEHOLDERS } from "../../../src/tools/admin/records/binary_placeholders.ts";
import type { KeyHasher } from "../../../src/tools/admin/records/key_hash.ts";
import { recordPrinter } from "../../../src/cli/shared/records/format.ts";
import { jsonRecord } from "../../../src/cli/shared/records/json_record.ts";
import { PARTITIONERS } from "../../../src/client/partitioner.ts";
import { ByteWriter, encodeUtf8, textOf } from "../../../src/common/core/bytes/bytes.ts";
import { printExact } from "../../../src/common/core/text/exact_json.ts";
import { crc32c } from "../../../src/common/records/checksums/crc32c.ts";
import { schemaDataOf } from "../../../src/common/schemas/wire_format.ts";
import { visible } from "../../../src/common/core/text/visible.ts";
import type { ReadableRecord } from "../../../src/tools/registry/reading/readable_records.ts";

const text = fc.oneof(
  { arbitrary: fc.string({ unit: fc.constantFrom(...'ab<{ "\\/\n\té😀') }), weight: 10 },
  fc.string({ unit: fc.constantFrom(..."a\0\x1b\x7f\x9b\u2028\u202e\ufeff\ufffd") }),
  fc.constantFrom(...Object.values(BINARY_PLACEHOLDERS).flatMap((one) => [one, `a${one}b`])),
);
const bytes = fc.oneof({ arbitrary: text.map(encodeUtf8), weight: 8 }, fc.uint8Array(), fc.constant(null));
const records = fc.record({
  offset: fc.oneof(fc.nat(20), fc.maxSafeNat()),
  timestamp: fc.constantFrom(0, 7, 1_767_225_600_000, 1_767_225_600_001, -1, 2n ** 62n + 1n),
  key: bytes,
  value: bytes,
  headers: fc.array(fc.tuple(text, bytes).map(([key, value]) => ({ key, value })), { maxLength: 2 }),
});
const keyHashOf: KeyHasher = (key, partition, from, to) =>
  PARTITIONERS.librdkafka(key, 2, from, to) === partition ? { name: "librdkafka", partition } : undefined;
const place = { topic: "t", partition: 1, keyHashOf };
const print = recordPrinter({ format: "json", nullMarker: "" });

function lineOf(record: ReadableRecord): Uint8Array {
  const output = new ByteWriter(1);
  print(output, record, place);
  return output.written.slice(0, -1);
}

function shown(part: "key" | "value", bytes: Uint8Array | null): object {
  const text = bytes && textOf(bytes);
  const isText = text !== null && !Object.values(BINARY_PLACEHOLDERS).some((one) => text.includes(one));
  if (bytes === null || isText) return { [part]: text };
  return { [part]: BINARY_PLACEHOLDERS[part], [`${part}Base64`]: bytes.toBase64() };
}

function fieldsOf(record: ReadableRecord): object {
  const { offset, timestamp, key, headers } = record;
  const stored = (part: "key" | "value") => ({
    ...shown(part, record[part]),
    ...schemaDataOf(part, record[part], headers) &&
      { [`${part}Checksum`]: `${crc32c(record[part]!).toString(16)}-none` },
  });
  return {
    ...{ topic: "t", partition: 1, offset, timestamp, ...stored("key"), ...stored("value") },
    headers: headers.map(({ key, value }) => ({ key, ...shown("value", value) })),
    keyHash: (key && keyHashOf(key, 1)) ?? undefined,
  };
}

Deno.test("an exported line has the fields of its record, and parses back to the same bytes", async () => {
  await fc.assert(
    fc.property(records, (record) => {
      const line = textOf(lineOf(record))!;
      assert.equal(line, visible(printExact(fieldsOf(record))));
      assert.equal((JSON.parse(line).value ?? null) === null, record.value === null);
      const { key, value, headers } = jsonRecord(line);
      assert.deepEqual([key, value, headers], [record.key, record.value, record.headers]);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

Deno.test("an exported line gives the same record after a JSON tool has changed its layout and its escapes", async () => {
  const escaped = (one: string) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`;
  await fc.assert(
    fc.property(records.filter(({ timestamp }) => typeof timestamp === "number"), (record) => {
      const line = textOf(lineOf(record))!;
      const reversed = Object.fromEntries(Object.entries(JSON.parse(line)).reverse());
      const rewritten = JSON.stringify(reversed, null, 1).replace(/[^\n -~]|</g, escaped);
      assert.deepEqual(jsonRecord(rewritten), jsonRecord(line));
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
