/** The comparison behind `sluice mirror verify`, and the patterns of a mirror. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  type ComparedLog,
  compareLogs,
  TooManyKeysError,
} from "../../../../src/tools/admin/mirrors/comparison.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/utf8.ts";
import { Prng } from "../../../simulator/prng.ts";
import { matchesWildcard } from "../../../../src/common/core/text/wildcards.ts";
import { runSteps } from "../../../../src/common/core/work/runner.ts";
import { BatchView } from "../../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../../src/common/records/batch_builder.ts";
import { testPlatform } from "../../../harness/platform.ts";

/** Builds a log from text such as `0:a=1 1:b | 2:a=2`, where `|` separates batches and `1:b` is a tombstone. */
function logOf(text: string): ComparedLog {
  const batches = text.split(" | ").map((batch) => {
    const builder = new BatchBuilder({ baseOffset: parseInt(batch) });
    for (const [offset, key, value] of batch.split(" ").map((record) => record.split(/[:=]/))) {
      builder.appendAt(Number(offset), {
        timestamp: 1,
        key: encodeUtf8(key!),
        value: value ? encodeUtf8(value) : null,
      });
    }
    return new BatchView(builder.build());
  });
  const read = (offset: number) => {
    const batch = batches.find(({ nextOffset }) => nextOffset > offset)!;
    return Promise.resolve({ batches: [batch], nextOffset: batch.nextOffset });
  };
  return {
    startOffset: 0,
    endOffset: batches.at(-1)!.nextOffset,
    read,
    reopen: () => Promise.resolve(logOf(text)),
  };
}

const CASES = [
  ["0:a=1 1:b=1 | 2:c=1", "0:a=1 1:b=1", false, null],
  ["0:a=1 1:b=1", "0:a=1 | 1:b=1", false, null],
  ["0:a=1 1:b=1", "0:a=1 1:b=2", false, "the records at offset 1 differ"],
  ["0:a=1 | 1:a=2", "1:a=2", false, "only the source has the record at offset 0"],
  ["0:a=1 | 1:a=2", "1:a=2", true, null],
  ["1:b=1 | 2:a=2", "0:a=1 1:b=1", true, null],
  ["2:b=1", "0:a=1 1:a | 2:b=1", true, null],
  ["2:b=1", "0:a=1 | 2:b=1", true, "only the mirror has the record at offset 0"],
  ["0:a=1 | 1:a | 2:b=1", "0:a=1 | 2:b=1", true, "only the source has the tombstone at offset 1"],
  ["1:a | 2:b=1", "0:a=1 | 2:b=1", true, "only the source has the tombstone at offset 1"],
] as const;

Deno.test("comparing a mirror with its source tolerates lag and compaction, but reports changed records and missing tombstones", async () => {
  const work = { loop: testPlatform(), what: "test" };
  for (const [source, mirror, isCompacted, expected] of CASES) {
    const steps = compareLogs({ source: logOf(source), mirror: logOf(mirror) }, { isCompacted, work });
    assert.equal((await runSteps(steps, work)).difference, expected, `${source} against ${mirror}`);
  }
});

Deno.test("a key that the source rewrites and compacts during the comparison is no difference", async () => {
  const work = { loop: testPlatform(), what: "test" };
  const logs = { source: { ...logOf("1:b=1 | 2:a=2"), endOffset: 2 }, mirror: logOf("0:a=1 | 1:b=1") };
  assert.equal((await runSteps(compareLogs(logs, { isCompacted: true, work }), work)).difference, null);
});

Deno.test("a comparison stops when the keys that only one side has exceed its memory", async () => {
  const work = { loop: testPlatform(), what: "test" };
  const logs = { source: logOf("0:a=1 1:b=1 | 2:c=1 | 3:a=2 4:b=2"), mirror: logOf("2:c=1 | 3:a=2 4:b=2") };
  const compare = async (maxKeyBytes: number) =>
    await runSteps(compareLogs(logs, { isCompacted: true, work, maxKeyBytes }), work);
  await assert.rejects(compare(150), TooManyKeysError);
  assert.equal((await compare(300)).difference, null);
});

interface ModelRecord {
  readonly offset: number;
  readonly key: number;
  readonly isTombstone: boolean;
}

/** Compacts a log up to a random offset, and lets the tombstones below an earlier one expire. */
function compacted(records: readonly ModelRecord[], random: Prng): ModelRecord[] {
  const cleanedTo = random.below(records.length + 1);
  const expiredTo = random.below(cleanedTo + 1);
  return records.filter(({ offset, key, isTombstone }) =>
    !(isTombstone && offset < expiredTo) &&
    !records.slice(offset + 1, cleanedTo).some((later) => later.key === key)
  );
}

function finalState(records: readonly ModelRecord[]): string {
  const last = new Map(records.map((record) => [record.key, record]));
  return [...last.values()].flatMap(({ offset, isTombstone }) => isTombstone ? [] : offset).sort().join();
}

Deno.test("two independently compacted logs differ exactly if the final state of a key does", async () => {
  const work = { loop: testPlatform(), what: "test" };
  const outcomes = new Set<boolean>();
  for (let seed = 1; seed <= 3_000; seed++) {
    const random = new Prng(seed);
    const history = Array.from(
      { length: 12 },
      (_, offset) => ({ offset, key: random.below(4), isTombstone: random.below(3) === 0 }),
    );
    const sides = [0, 1].map(() => compacted(history, random).filter(() => random.below(12) > 0));
    const [source, mirror] = sides.map((records) =>
      records.map(({ offset, key, isTombstone }) =>
        `${offset}:${key}${isTombstone ? "" : "=v"} ${random.below(2) === 0 ? "| " : ""}`
      ).join("") + "12:end=v"
    );
    const steps = compareLogs(
      { source: logOf(source!), mirror: logOf(mirror!) },
      { isCompacted: true, work },
    );
    const isEqual = (await runSteps(steps, work)).difference === null;
    assert.equal(isEqual, finalState(sides[0]!) === finalState(sides[1]!), `${source} against ${mirror}`);
    outcomes.add(isEqual);
  }
  assert.equal(outcomes.size, 2);
});

Deno.test("a wildcard pattern matches what the equivalent regular expression does", async () => {
  await fc.assert(
    fc.property(
      fc.stringMatching(/^[ab*]{0,5}$/),
      fc.stringMatching(/^[ab]{0,5}$/),
      (pattern, name) =>
        matchesWildcard(pattern, name) === new RegExp(`^${pattern.replaceAll("*", ".*")}$`).test(name),
    ),
    { numRuns: 2_000 },
  );
});
