/** The load of a node: rates and latencies over the last seconds. */

import assert from "node:assert/strict";
import { loadMeter } from "../../../../../src/tools/http/dashboard/sampling/node_load.ts";
import { BrokerCounters } from "../../../../../src/common/metrics/traffic.ts";
import { apiOf, fakeContext, histogramOf } from "../fake_context.ts";

/** A meter of counts that the test changes. */
function meterOf(counts: Record<"bytesIn" | "requests" | "slow", number>) {
  const { context, time } = fakeContext({
    counters: () => {
      const counters = new BrokerCounters();
      counters.traffic.bytesIn = counts.bytesIn;
      return counters;
    },
    apis: () => [
      apiOf("Produce", counts.requests, histogramOf(counts.requests - counts.slow, 0, counts.slow, 0)),
    ],
  });
  return { measure: loadMeter(context), time };
}

Deno.test("a node's load is unknown at the first measurement, and then covers the last few seconds", () => {
  const counts = { bytesIn: 1_000, requests: 10, slow: 0 };
  const { measure, time } = meterOf(counts);
  assert.equal(measure(), null);
  time.nowMs = 2_000;
  Object.assign(counts, { bytesIn: 5_000, requests: 30 });
  const second = measure()!;
  assert.equal(second.bytesInPerSecond, 2_000);
  assert.deepEqual(second.apis.map((api) => [api.name, api.requestsPerSecond]), [["Produce", 10]]);
  time.nowMs = 7_000;
  const late = measure()!;
  assert.deepEqual([late.bytesInPerSecond, late.apis], [0, []]);
});

Deno.test("the latency percentiles of a node's load cover only the recent requests", () => {
  const counts = { bytesIn: 0, requests: 1_000_000, slow: 0 };
  const { measure, time } = meterOf(counts);
  measure();
  time.nowMs = 2_000;
  Object.assign(counts, { requests: 1_000_100, slow: 100 });
  const { p50Ms, p95Ms } = measure()!.apis[0]!;
  assert.deepEqual([p50Ms, p95Ms], [55, 95.5], "a hundred between 10 and 100 ms, nothing else");
});
