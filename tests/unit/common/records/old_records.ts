/** Records as Kafka stored them in earlier releases, with what its own reader says they hold. */

import { readFileSync } from "node:fs";
import { fromHex } from "./golden.ts";

const text = readFileSync(new URL("../../../golden/old_records.jsonl", import.meta.url), "utf8");

export interface OldRecord {
  readonly offset: number;
  readonly timestamp: bigint;
  readonly key: string | null;
  readonly value: string | null;
}

export interface OldRecords {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly records: readonly OldRecord[];
}

export const oldRecords: readonly OldRecords[] = text.trim().split("\n").map((line) => {
  const { name, hex, records } = JSON.parse(line) as {
    name: string;
    hex: string;
    records: (Omit<OldRecord, "timestamp"> & { timestamp: string })[];
  };
  return {
    name,
    bytes: fromHex(hex),
    records: records.map((record) => ({ ...record, timestamp: BigInt(record.timestamp) })),
  };
});

/** The bytes and records called `name`; the bytes are a copy. */
export function oldRecordsOf(name: string): OldRecords {
  const found = oldRecords.find((each) => each.name === name);
  if (found === undefined) throw new Error(`no golden records "${name}"`);
  return { ...found, bytes: found.bytes.slice() };
}

/** Those in messages of magic 0 and 1 whose timestamps are milliseconds. */
export const oldFormats = oldRecords.filter(({ name }) => /^magic [01]/.test(name) && !name.includes("nano"));
