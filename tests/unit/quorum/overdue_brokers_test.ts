/** When the quorum leader reports a broker whose metadata fetch is missing. */

import assert from "node:assert/strict";
import { watchOverdueBrokers } from "../../../src/quorum/overdue_brokers.ts";
import { ManualTime } from "../../harness/log_world.ts";

/** Voter 1 leads brokers 2 and 3, whose fetches are overdue after 400 ms. Broker 4 is fenced. */
function startWatch() {
  const time = new ManualTime();
  const startMs = time.nowMs;
  const fetchedMs = new Map<number, number>();
  const quorum = {
    leadership: { isActive: true },
    voters: [{ id: 1 }],
    image: { brokers: new Map([1, 2, 3, 4].map((id) => [id, { fenced: id === 4 }])) },
    lastFetchMs: (id: number) => fetchedMs.get(id) ?? -1,
    onLeadership: () => () => {},
    onImage: () => () => {},
  };
  const reports: string[] = [];
  watchOverdueBrokers(quorum as never, {
    clock: time.clock,
    timers: time,
    fetchMaxWaitMs: 375,
    onOverdue: (ids) => reports.push(`${ids.join()} at ${time.nowMs - startMs}`),
  });
  time.advance(0);
  const runUntil = (ms: number) => {
    while (time.nowMs < startMs + ms) time.advance(1);
  };
  const fetch = (id: number) => fetchedMs.set(id, time.clock.monotonicMs());
  return { time, quorum, reports, runUntil, fetch };
}

Deno.test("an unfenced broker that is not a voter is reported once for each fetch that it misses", () => {
  const { reports, runUntil, fetch } = startWatch();
  runUntil(100);
  fetch(2);
  runUntil(900);
  assert.deepEqual(reports, ["3 at 400", "2 at 500", "3 at 800", "2 at 900"]);
});

Deno.test("a leader that was stalled reads the waiting fetches before it reports a broker", () => {
  const { time, reports, runUntil, fetch } = startWatch();
  time.advance(1_000);
  fetch(2);
  runUntil(1_100);
  assert.deepEqual(reports, ["3 at 1025"]);
});

Deno.test("reports of overdue fetches end when the broker is removed or the leadership is lost", () => {
  const { quorum, reports, runUntil } = startWatch();
  quorum.image.brokers.delete(3);
  runUntil(400);
  quorum.leadership.isActive = false;
  runUntil(2_000);
  assert.deepEqual(reports, ["2 at 400"]);
});
