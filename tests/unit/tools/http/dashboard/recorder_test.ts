/** A node remembers the last hour for pages that are opened later. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { HistoryRecorder } from "../../../../../src/tools/http/dashboard/history/recorder.ts";
import type { Pulse } from "../../../../../src/tools/http/dashboard/snapshot.ts";
import { ManualTime } from "../../../../harness/log_world.ts";
import { layoutOf } from "./layout_of.ts";

const layout = layoutOf([1]);

/** A recorder of a cluster that takes in 7 records a second; every fifth sample fails. */
function world() {
  const time = new ManualTime();
  const beginMs = time.nowMs;
  const stopping = new AbortController();
  const seen = { samples: 0 };
  const sample = () => {
    if (++seen.samples % 5 === 0) return Promise.reject(new Error("nobody answers"));
    const atMs = time.nowMs;
    const pulse: Pulse = {
      atMs,
      offsetsAtMs: atMs,
      groupsAtMs: atMs,
      version: 1,
      metadataOffset: 0,
      offsets: [{ starts: [0], ends: [(atMs - beginMs) / 1_000 * 7] }],
      groups: null,
      quorum: null,
      storage: null,
      load: null,
      transactions: null,
    };
    return Promise.resolve({ layout, pulse });
  };
  const parts = {
    clock: time.clock,
    timers: time,
    stopping: stopping.signal,
    logger: silentLogger,
  };
  const recorder = new HistoryRecorder(parts, sample);
  recorder.start();
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      time.advance(1_000);
      for (let turn = 0; turn < 5; turn++) await Promise.resolve();
    }
  };
  return { recorder, pass, seen, stopping };
}

Deno.test("the dashboard's history recorder samples every ten seconds and keeps only the last hour of rates", async () => {
  const { recorder, pass, seen } = world();
  await pass(2 * 3_600);
  assert.equal(seen.samples, 720);
  const { times, series } = recorder.past;
  assert.deepEqual([times.at(-1)! - times[0]!, times.length], [3_600, 361 - 72]);
  assert.deepEqual(new Set(series["in"]), new Set([7]));
});

Deno.test("the dashboard's history recorder stops sampling when the node stops", async () => {
  const { pass, seen, stopping } = world();
  await pass(25);
  stopping.abort();
  await pass(60);
  assert.equal(seen.samples, 2);
});
