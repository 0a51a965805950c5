/** The records of {@link file://./schemas.ts}, and the program that decodes them with a library. */

import type { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import process from "node:process";

export const SCHEMAS = {
  "order.avsc":
    `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"customer","type":"string"},
    {"name":"total","type":"double"},{"name":"paid","type":"boolean"},{"name":"note","type":["null","string"]},
    {"name":"state","type":{"type":"enum","name":"State","symbols":["OPEN","SENT"]}},
    {"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line",
    "fields":[{"name":"sku","type":"string"},{"name":"count","type":"int"}]}}}]}`,
  "order.proto": `syntax = "proto3"; enum State { OPEN = 0; SENT = 1; }
    message Order { int64 id = 1; string customer = 2; double total = 3; bool paid = 4; string note = 5; State state = 6;
    repeated Line lines = 7; } message Line { string sku = 1; int32 count = 2; }`,
};

export function orderOf(id: number): object {
  const lines = [1, 2].map((count) => ({ sku: `sku-${id * count % 9973}`, count }));
  const note = id % 2 === 0 ? null : "leave it at the door";
  return {
    id,
    customer: `customer-${id % 1000}`,
    total: id % 10_000 / 100,
    paid: id % 3 === 0,
    note,
    state: "SENT",
    lines,
  };
}

async function decoderOf(name: string): Promise<(record: Buffer) => unknown> {
  if (name === "order.avsc") {
    const type = (await import("avsc")).default.Type.forSchema(JSON.parse(SCHEMAS[name]));
    return (record) => type.decode(record, 5).value;
  }
  const type = (await import("protobufjs")).default.parse(SCHEMAS["order.proto"]).root.lookupType("Order");
  return (record) =>
    type.toObject(type.decode(record.subarray(6)), { longs: String, enums: String, defaults: true });
}

if (import.meta.main) {
  const [name, file] = process.argv.slice(2);
  const decode = await decoderOf(name!);
  // Each record has its length in one byte before it.
  const records = readFileSync(file!);
  for (let at = 0; at < records.length;) {
    let text = "";
    while (at < records.length && text.length < 65_536) {
      text += `${JSON.stringify(decode(records.subarray(at + 1, at += 1 + records[at]!)))}\n`;
    }
    await new Promise((resolve) => process.stdout.write(text, resolve));
  }
}
