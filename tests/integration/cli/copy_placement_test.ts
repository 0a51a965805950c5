/** A pipe at any pace, a file and REST put the same lines into the same partitions: those of the manual's table. */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import * as fc from "fast-check";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { Rest } from "../../harness/rest.ts";
import { sized } from "../../harness/sample.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const rest = () => new Rest(shared.broker.httpUrl);

const sluice = commands(shared).output;

const KEYS = Array.from({ length: 30 }, (_, n) => `k${n}`);
/** The producer of the source has chosen the partition of this key. */
const PINNED = "k7";
const SOURCE_COUNT = 4;

const cases = fc.record({
  from: fc.constantFrom(...PARTITIONER_NAMES),
  /** The partitioner of the target, which its config or its keys show. */
  to: fc.constantFrom(null, null, ...PARTITIONER_NAMES),
  isConfigured: fc.boolean(),
  isCompacted: fc.boolean(),
  count: fc.constantFrom(SOURCE_COUNT, 2, 3, 6),
  isSourceGone: fc.boolean(),
  edits: fc.array(fc.constantFrom("none", "none", "key", "partition", "no partition", "key and value only"), {
    minLength: KEYS.length,
    maxLength: KEYS.length,
  }),
  flag: fc.constantFrom(null, null, null, null, "sarama", "keep"),
  /** The lengths of the pipe's first writes, and the pauses after them in milliseconds. */
  writes: fc.array(fc.tuple(fc.integer({ min: 1, max: 600 }), fc.nat(20)), { maxLength: 8 }),
});
type Case = typeof cases extends fc.Arbitrary<infer T> ? T : never;

interface Line {
  readonly key: string;
  readonly value: string;
  readonly offset?: number;
  readonly partition?: number | undefined;
  readonly keyHash?: { readonly name: PartitionerName; readonly partition: number };
}

const partitionBy = (name: PartitionerName, key: string, count: number) =>
  PARTITIONERS[name](encodeUtf8(key), count);

const exportOf = async (topic: string): Promise<Line[]> =>
  (await sluice(`consume ${topic} --exit --format json`)).trim().split("\n").map((line) => JSON.parse(line));

function expectedPartition({ key, partition, keyHash }: Line, { to, count, flag }: Case): number {
  if (flag === "sarama") return partitionBy(flag, key, count);
  const stays = partition !== undefined && partition < count &&
    (flag === "keep" || partition !== keyHash?.partition);
  return stays ? partition : partitionBy(to ?? keyHash?.name ?? "java", key, count);
}

/** Whether a record without `keyHash` would be apart from the target's records with its key. */
function isRefused(
  { key, partition, keyHash, offset }: Line,
  { to, count, flag, isConfigured }: Case,
): boolean {
  return flag === null && to !== null && !isConfigured && offset !== undefined && keyHash === undefined &&
    partition! < count && partition !== partitionBy(to, key, count);
}

function edited(line: Line, edit: Case["edits"][number]): Line {
  if (line.key === PINNED) return line;
  return {
    "none": line,
    "key": { ...line, key: `new-${line.key}` },
    "partition": { ...line, partition: line.partition! + 1 },
    "no partition": { ...line, partition: undefined },
    "key and value only": { key: line.key, value: line.value },
  }[edit];
}

async function* piped(text: string, writes: Case["writes"]) {
  let at = 0;
  for (const [length, pauseMs] of writes) {
    if (at + length >= text.length) break;
    yield text.slice(at, at += length);
    await sleep(pauseMs);
  }
  yield text.slice(at);
}

async function createSource(name: PartitionerName): Promise<Line[]> {
  await rest().done("POST", `/topics/${name}`, { partitions: SOURCE_COUNT });
  const partitionOf = (key: string) =>
    (partitionBy(name, key, SOURCE_COUNT) + Number(key === PINNED)) % SOURCE_COUNT;
  const records = KEYS.map((key) => ({ key, value: "new", partition: partitionOf(key) }));
  await rest().done("POST", `/topics/${name}/produce`, { records });
  const lines = await exportOf(name);
  const { records: fromRest } = await rest().done(
    "GET",
    `/topics/${name}/partitions/${partitionOf(PINNED)}/consume`,
  );
  for (const { key, partition, keyHash } of [...lines, ...fromRest]) {
    assert.deepEqual(keyHash, key === PINNED ? undefined : { name, partition });
  }
  return lines.sort((a, b) => a.partition! - b.partition!);
}

async function createTarget(topic: string, { to, count, isCompacted, isConfigured }: Case): Promise<void> {
  const configs = {
    "cleanup.policy": isCompacted ? "compact" : "delete",
    "key.partitioner": isConfigured && to || "auto",
  };
  await rest().done("POST", `/topics/${topic}`, { partitions: count, configs });
  if (to === null || isConfigured) return;
  const records = KEYS.map((key) => ({ key, value: "old" }));
  await rest().done("POST", `/topics/${topic}/produce?partitioner=${to}`, { records });
}

Deno.test("produce from a fast or slow pipe, produce from a file and REST produce all assign a record to the same partition", async () => {
  const sources = new Map<string, Line[]>();
  for (const name of PARTITIONER_NAMES) sources.set(name, await createSource(name));
  const file = `${temporaryDirectory()}/export.jsonl`;
  const numRuns = sized({ gate: 25, long: 200 });
  for (const [id, given] of (await fc.sample(fc.noBias(cases), { seed: 1, numRuns })).entries()) {
    const { from, flag, edits, writes, isSourceGone } = given;
    const records = sources.get(from)!.map((line, at) =>
      edited({ ...line, ...isSourceGone && { topic: "gone" } }, edits[at]!)
    );
    const text = records.map((one) => `${JSON.stringify(one)}\n`).join("");
    Deno.writeTextFileSync(file, text);
    const flags = `--format json${flag ? ` --partitioner ${flag}` : ""}`;
    const ways: Record<string, (topic: string) => Promise<unknown>> = {
      pipe: (topic) => sluice(`produce ${topic} ${flags}`, { input: piped(text, writes) }),
      file: (topic) => sluice(`produce ${topic} ${flags} --file ${file}`),
      rest: (topic) =>
        rest().done("POST", `/topics/${topic}/produce${flag ? `?partitioner=${flag}` : ""}`, { records }),
    };
    const expected = records.map((line) => `${line.key} ${expectedPartition(line, given)}`).sort();
    for (const [way, send] of Object.entries(ways)) {
      const topic = `${way}-${id}`;
      await createTarget(topic, given);
      if (records.some((line) => isRefused(line, given))) {
        await assert.rejects(send(topic), /is not the partition that the key has/);
        if (way !== "pipe") assert.ok((await exportOf(topic)).every(({ value }) => value === "old"));
        continue;
      }
      await send(topic);
      const stored = (await exportOf(topic)).filter(({ value }) => value === "new");
      assert.deepEqual(
        stored.map(({ key, partition }) => `${key} ${partition}`).sort(),
        expected,
        `${way}: ${JSON.stringify(given)}`,
      );
    }
  }
});
