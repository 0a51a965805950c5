/** Runs an application as with a dead-letter topic: it goes on after records that fail. */

import { encodeUtf8, textOf } from "../../../src/common/core/bytes/bytes.ts";
import { LocalRun } from "../../../src/stream/local_run.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import type { SinkRecord } from "../../../src/stream/records.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import type { Failure } from "../../../src/stream/task/attempts.ts";

export interface TolerantRun {
  /** Gives the application a record of JSON with a key of text. */
  give(topic: string, key: string | null, value: unknown, timestamp?: number): Promise<void>;
  /** Gives it a record that it has written once more. */
  again(record: TolerantRun["records"][number]): Promise<void>;
  tick(wallMs: number): Promise<void>;
  /** Key and value of all records of a topic, as text. */
  written(topic: string): string[];
  readonly records: readonly (SinkRecord & { readonly topic: string })[];
  readonly failures: readonly Failure[];
  /** The messages of the failures. */
  reasons(): string[];
}

export async function tolerantRun(declare: () => void): Promise<TolerantRun> {
  const records: (SinkRecord & { readonly topic: string })[] = [];
  const failures: Failure[] = [];
  const run = new LocalRun(topologyOf(await declared(declare), "app"), {
    wallMs: 0,
    written: (topic, record) => void records.push({ topic, ...record }),
    failed: (failure) => void failures.push(failure),
  });
  const text = (bytes: Uint8Array | null) => bytes === null ? "null" : textOf(bytes) ?? `0x${bytes.toHex()}`;
  return {
    records,
    failures,
    reasons: () => failures.map(({ error }) => (error as Error).message),
    again: ({ topic, ...record }) => run.process(topic, record),
    tick: (wallMs) => run.tick(wallMs),
    give: (topic, key, value, timestamp = 0) =>
      run.process(topic, {
        key: key === null ? null : encodeUtf8(key),
        value: value === null ? null : encodeUtf8(JSON.stringify(value)),
        timestamp,
        headers: [],
      }),
    written: (topic) =>
      records.filter((record) => record.topic === topic).map(({ key, value }) =>
        `${text(key)} ${text(value)}`
      ),
  };
}
