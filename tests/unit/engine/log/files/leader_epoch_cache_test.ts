/** Leader epochs (KIP-101, KIP-279). */

import assert from "node:assert/strict";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import { LeaderEpochCache } from "../../../../../src/engine/log/files/leader_epoch_cache.ts";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";

function cacheOf(...entries: readonly (readonly [number, number])[]): LeaderEpochCache {
  const cache = new LeaderEpochCache();
  for (const [epoch, startOffset] of entries) cache.assign(epoch, startOffset);
  return cache;
}

const pairs = (cache: LeaderEpochCache) =>
  cache.entries.map(({ epoch, startOffset }) => [epoch, startOffset]);

Deno.test("the end offset of a leader epoch is the start offset of the next epoch, or the log end offset for the latest epoch", () => {
  const cache = cacheOf([2, 5], [4, 10], [7, 20]);
  const endOf = (epoch: number) => Object.values(cache.endOffsetFor(epoch, 30));
  assert.deepEqual(endOf(7), [7, 30], "the latest ends with the log");
  assert.deepEqual(endOf(2), [2, 10]);
  assert.deepEqual(endOf(3), [2, 10], "one that wrote nothing here: the one before it");
  assert.deepEqual(endOf(6), [4, 20]);
  assert.deepEqual(endOf(1), [1, 5], "older than all: where the oldest begins");
  assert.deepEqual(endOf(8), [-1, -1], "newer than all: unknown");
  assert.deepEqual(endOf(-1), [-1, -1]);
  assert.deepEqual(Object.values(cacheOf().endOffsetFor(0, 5)), [-1, -1]);
});

Deno.test("assigning a leader epoch removes cached epochs that start at or after its start offset", () => {
  assert.deepEqual(
    pairs(cacheOf([1, 0], [2, 10], [2, 12])),
    [[1, 0], [2, 10]],
    "the same epoch began earlier",
  );
  assert.deepEqual(pairs(cacheOf([1, 0], [2, 10], [3, 10])), [[1, 0], [3, 10]], "an epoch without records");
  assert.deepEqual(
    pairs(cacheOf([1, 0], [3, 10], [2, 8])),
    [[1, 0], [2, 8]],
    "a later epoch that was cut off",
  );
});

Deno.test("truncating the epoch cache from the end drops later epochs, and from the start drops or advances earlier epochs", () => {
  const cache = cacheOf([1, 0], [2, 10], [3, 20]);
  cache.truncateFromEnd(20);
  assert.deepEqual(pairs(cache), [[1, 0], [2, 10]]);
  cache.truncateFromStart(5);
  assert.deepEqual(pairs(cache), [[1, 5], [2, 10]]);
  cache.truncateFromStart(10);
  assert.deepEqual(pairs(cache), [[2, 10]]);
  cache.truncateFromStart(15);
  assert.deepEqual(pairs(cache), [[2, 15]]);
  assert.deepEqual(
    [cache.epochAt(14), cache.epochAt(15), cache.latestEpoch, cache.earliestEpoch],
    [-1, 2, 2, 2],
  );
});

Deno.test("older leader epochs can be prepended to the epoch cache, and a prepended newer epoch is ignored", () => {
  const cache = cacheOf([3, 20], [5, 30]);
  cache.prepend([{ epoch: 1, startOffset: 0 }, { epoch: 3, startOffset: 10 }]);
  assert.deepEqual(pairs(cache), [[1, 0], [3, 10], [5, 30]]);
  cache.prepend([{ epoch: 9, startOffset: 0 }]);
  assert.deepEqual(pairs(cache), [[1, 0], [3, 10], [5, 30]]);
});

Deno.test("leader-epoch-checkpoint round-trips in Kafka's text format, and malformed content throws a DecodeError", () => {
  const bytes = cacheOf([0, 0], [5, 117]).encode();
  assert.equal(new TextDecoder().decode(bytes), "0\n2\n0 0\n5 117\n");
  assert.deepEqual(pairs(LeaderEpochCache.decode(bytes)), [[0, 0], [5, 117]]);
  for (
    const text of ["1\n0\n", "0\n2\n0 0\n", "0\n1\n0\n", "0\n1\n0 x\n", "0\n1\n0 99999999999999999\n"]
  ) {
    assert.throws(() => LeaderEpochCache.decode(encodeUtf8(text)), DecodeError, text);
  }
});

Deno.test("a new leader epoch without records does not make the epoch checkpoint dirty, but an epoch with records does", () => {
  const epochs = new LeaderEpochCache([{ epoch: 0, startOffset: 0 }]);
  epochs.assign(3, 7);
  assert.equal(epochs.isUnsaved(7), false);
  assert.equal(epochs.isUnsaved(8), true);
  epochs.noteSaved();
  assert.equal(epochs.isUnsaved(8), false);
  epochs.truncateFromEnd(7);
  assert.equal(epochs.isUnsaved(7), false);
  epochs.truncateFromEnd(0);
  assert.equal(epochs.isUnsaved(7), true);
});
