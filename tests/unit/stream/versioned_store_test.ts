/** What a key was at a time, however late its changes came (KIP-889). */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { jsonSerde, textSerde } from "../../../src/common/serdes/serde.ts";
import { StateMemory } from "../../../src/stream/stores/rows/memory.ts";
import { versionedStore } from "../../../src/stream/stores/versioned_store.ts";
import { openedStore } from "./opened_store.ts";

const HISTORY_MS = 20;

interface Put {
  readonly key: string;
  readonly value: number | null;
  readonly timestamp: number;
}

const states: { close(): void }[] = [];

function opened(memory: StateMemory) {
  const spec = versionedStore<string, number>({
    name: "prices",
    keySerde: textSerde,
    valueSerde: jsonSerde,
    historyMs: HISTORY_MS,
  });
  const made = openedStore(spec, memory);
  states.push(made.state);
  return made;
}

/** What a key was: the change with the largest time up to then, and of those the last. */
function expected(puts: readonly Put[], key: string, asOfMs: number): number | null {
  const observedMs = Math.max(...puts.map(({ timestamp }) => timestamp));
  const ofKey = puts.filter((put) => put.key === key);
  const until = ofKey.filter(({ timestamp }) => timestamp <= asOfMs);
  const isLast = until.length === ofKey.length;
  if (until.length === 0 || (!isLast && asOfMs < observedMs - HISTORY_MS)) return null;
  return until.reduce((last, put) => put.timestamp >= last.timestamp ? put : last).value;
}

Deno.test("a versioned store returns the value that was current at the requested timestamp, also after a changelog restore", async () => {
  const put = fc.record({
    key: fc.constantFrom("tea", "milk"),
    value: fc.option(fc.nat(9)),
    /** How far time goes on, or how late the change is. */
    step: fc.integer({ min: -30, max: 12 }),
  });
  await fc.assert(fc.property(fc.array(put, { minLength: 1, maxLength: 40 }), (steps) => {
    const memory = new StateMemory();
    const { store, changes } = opened(memory);
    const taken: Put[] = [];
    let nowMs = 0;
    for (const { key, value, step } of steps) {
      const timestamp = Math.max(0, nowMs + step);
      const isExpired = timestamp < nowMs - HISTORY_MS;
      nowMs = Math.max(nowMs, timestamp);
      const isLatest = taken.every((one) => one.key !== key || one.timestamp <= timestamp);
      const placed = store.put(key, value, timestamp);
      assert.equal(placed, isExpired ? "expired" : isLatest ? "latest" : "late");
      if (!isExpired) taken.push({ key, value, timestamp });
    }
    const restored = opened(memory).store;
    for (const [key, value, timestamp] of changes) restored.restore(key, value, timestamp);
    // Compaction keeps the last record of each key where it is.
    const lastOf = new Map(changes.map((one) => [String(one[0]), one]));
    const compacted = opened(memory).store;
    for (const [key, value, timestamp] of changes.filter((one) => lastOf.get(String(one[0])) === one)) {
      compacted.restore(key, value, timestamp);
    }
    for (const key of ["tea", "milk"]) {
      assert.deepEqual(compacted.get(key), store.get(key));
      for (const asOfMs of [Infinity, ...Array.from({ length: 50 }, (_, ago) => nowMs - ago)]) {
        const value = taken.length === 0 ? null : expected(taken, key, asOfMs);
        for (const one of [store, restored]) assert.equal(one.get(key, asOfMs)?.value ?? null, value);
      }
    }
    for (const state of states.splice(0)) state.close();
    assert.equal(memory.usedBytes, 0);
  }));
});

Deno.test("versions older than the history retention use no memory", () => {
  const memory = new StateMemory();
  const { store } = opened(memory);
  store.put("tea", 1, 0);
  const usedBytes = [1_000, 2_000].map((endMs) => {
    for (let timestamp = endMs - 1_000; timestamp < endMs; timestamp++) {
      store.put("milk", timestamp % 7 || null, timestamp);
      store.put(`removed at ${timestamp}`, 1, timestamp);
      store.put(`removed at ${timestamp}`, null, timestamp);
    }
    store.put("milk", null, endMs + HISTORY_MS);
    return memory.usedBytes;
  });
  assert.equal(usedBytes[1], usedBytes[0]);
  assert.equal(store.get("tea")!.value, 1);
});
