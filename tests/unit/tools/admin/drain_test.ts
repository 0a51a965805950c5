/** What empties a broker, and what to say when nothing can. */

import assert from "node:assert/strict";
import { drainMoves } from "../../../../src/tools/admin/cluster/drain.ts";
import { OperationError } from "../../../../src/tools/admin/errors.ts";

function facts(
  brokers: readonly number[],
  partitions: readonly (readonly number[])[],
  dead: readonly number[] = [],
) {
  return {
    brokers: brokers.map((id) => ({ id, rack: null, host: `h${id}`, isAlive: !dead.includes(id) })),
    partitions: partitions.map((replicas, index) => ({ topic: "t", index, replicas, sizeBytes: 10 })),
  };
}

const options = { fewerReplicas: false };

Deno.test("drain: each replica moves to a broker that has no replica of its partition", () => {
  const moves = drainMoves(facts([1, 2, 3, 4], [[1, 3], [3, 2], [1, 2]]), 3, options);
  assert.deepEqual(moves.map((one) => one.partition), [0, 1]);
  for (const { from, to } of moves) {
    assert.equal(to.length, from.length);
    assert.deepEqual(from.filter((id) => !to.includes(id)), [3]);
    assert.equal(new Set(to).size, to.length);
  }
});

Deno.test("drain: with no broker to move a replica to, the drain is refused unless --fewer-replicas lets it drop the replica", () => {
  const cluster = facts([1, 2, 3], [[1, 2, 3], [3, 1]]);
  assert.throws(
    () => drainMoves(cluster, 3, options),
    (error: Error) =>
      error instanceof OperationError && /replica of t-0 from broker 3$/.test(error.message) &&
      /--fewer-replicas/.test(error.advice!),
  );
  const moves = drainMoves(cluster, 3, { ...options, fewerReplicas: true });
  assert.deepEqual(moves.find((one) => one.partition === 0)?.to, [1, 2]);
  assert.deepEqual(moves.find((one) => one.partition === 1)?.to.toSorted(), [1, 2]);
});

Deno.test("drain: a partition's only replica is not dropped, even with --fewer-replicas, and the error advises adding a broker", () => {
  const cluster = facts([2, 3], [[3]], [2]);
  assert.throws(() => drainMoves(cluster, 3, { ...options, fewerReplicas: true }), {
    advice: "Add a broker first.",
  });
  assert.deepEqual(drainMoves(cluster, 3, { ...options, givenUp: new Set(["t-0"]) }), []);
});

Deno.test("drain: a partition that is already being reassigned gets a target replica set without the drained broker", () => {
  const cluster = facts([1, 2, 3], [[3, 1]]);
  const fixed = { ...cluster, partitions: cluster.partitions.map((one) => ({ ...one, isFixed: true })) };
  assert.deepEqual(drainMoves(fixed, 3, options)[0]?.to.toSorted(), [1, 2]);
});

Deno.test("drain: an unknown broker is refused", () => {
  assert.throws(
    () => drainMoves(facts([1, 2], []), 3, options),
    /unknown broker 3; the brokers of the cluster are 1, 2/,
  );
});
