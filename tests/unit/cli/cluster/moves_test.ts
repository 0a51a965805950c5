/** Moves of replicas as people and as Kafka's files write them. */

import assert from "node:assert/strict";
import { UsageError } from "../../../../src/common/core/errors.ts";
import { parseRate } from "../../../../src/common/config/units.ts";
import { parsePlan, parseReplicasWanted, summaryOfMoves } from "../../../../src/cli/shared/moves/moves.ts";
import { parsePartition } from "../../../../src/cli/cluster/elect.ts";

Deno.test("reassignments: an argument such as orders:0=1,2,3 is parsed into a partition and its brokers, and malformed ones are refused", () => {
  assert.deepEqual(parseReplicasWanted("orders:0=1,2,3"), {
    topic: "orders",
    partition: 0,
    replicas: [1, 2, 3],
  });
  assert.deepEqual(parseReplicasWanted("a.b-c_d:12"), { topic: "a.b-c_d", partition: 12, replicas: null });
  assert.deepEqual(parsePartition("orders:7"), { topic: "orders", partition: 7 });
  for (
    const wrong of [
      "orders",
      "orders:",
      ":0=1",
      "orders:x=1",
      "orders:0=",
      "orders:0=1,,2",
      "orders:0=a",
      "a b:0=1",
    ]
  ) {
    assert.throws(() => parseReplicasWanted(wrong), UsageError, wrong);
  }
  assert.throws(() => parseReplicasWanted("orders:0=1,2,1"), /duplicate broker in/);
  assert.throws(() => parsePartition("orders:0=1"), UsageError);
});

Deno.test("reassignments: a throttle rate is parsed as bytes per second with an optional size unit, and invalid rates are refused", () => {
  assert.equal(parseRate("1000"), 1000);
  assert.equal(parseRate("50MiB"), 50 * 1024 * 1024);
  assert.equal(parseRate("1MB/s"), 1_000_000);
  for (const wrong of ["0", "-5", "fast", "5m", ""]) assert.throws(() => parseRate(wrong), UsageError, wrong);
});

Deno.test("reassignments: a kafka-reassign-partitions plan is parsed, including its log directories", () => {
  const text = `{"version":1,"partitions":[
    {"topic":"a","partition":0,"replicas":[3,1],"log_dirs":["any","any"]},
    {"topic":"b","partition":4,"replicas":[2]},
    {"topic":"b","partition":5,"replicas":[2,1],"log_dirs":["/disk2","any"]}]}`;
  assert.deepEqual(parsePlan(text, "plan.json"), [
    { topic: "a", partition: 0, replicas: [3, 1], directories: [] },
    { topic: "b", partition: 4, replicas: [2], directories: [] },
    {
      topic: "b",
      partition: 5,
      replicas: [2, 1],
      directories: [{ topic: "b", partition: 5, brokerId: 2, directory: "/disk2" }],
    },
  ]);
});

Deno.test("reassignments: an invalid plan file is refused with an error that includes the file name", () => {
  const cases = [
    ["nonsense", /^plan: not JSON/],
    ["null", /expected \{"version": 1, "partitions"/],
    [`{"version":2,"partitions":[]}`, /unsupported version 2; expected 1/],
    [`{"partitions":[{"topic":"a"}]}`, /invalid partition \{"topic":"a"\}/],
    [`{"partitions":[{"topic":"a","partition":-1,"replicas":[1]}]}`, /invalid partition/],
    [
      `{"partitions":[{"topic":"a","partition":0,"replicas":[]}]}`,
      /replicas of a-0 are \[\]; expected broker ids/,
    ],
    [`{"partitions":[{"topic":"a","partition":0,"replicas":["1"]}]}`, /expected broker ids/],
    [
      `{"partitions":[{"topic":"a","partition":0,"replicas":[1,2],"log_dirs":["/x"]}]}`,
      /log_dirs of a-0 are/,
    ],
    [`{"partitions":[null]}`, /invalid partition null/],
  ] as const;
  for (const [text, wanted] of cases) {
    assert.throws(
      () => parsePlan(text, "plan"),
      (error: Error) => error instanceof UsageError && wanted.test(error.message),
      text,
    );
  }
});

Deno.test("reassignments: the summary totals the bytes to copy to new replicas, and says so if a size is unknown", () => {
  const move = { topic: "orders", partition: 0, from: [1, 2], to: [3, 4, 2], sizeBytes: 2000 };
  const unknown = { ...move, partition: 1, sizeBytes: null };
  assert.equal(summaryOfMoves([move]), "1 partition, 3.9 KiB to copy");
  assert.equal(summaryOfMoves([move, unknown]), "2 partitions, at least 3.9 KiB to copy");
  assert.equal(summaryOfMoves([unknown]), "1 partition, an unknown size to copy");
});
