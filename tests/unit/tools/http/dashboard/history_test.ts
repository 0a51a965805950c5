/** What the page remembers: rates from how far offsets moved, lags, gaps where it was not told. */

import assert from "node:assert/strict";
import { History } from "../../../../../src/tools/http/dashboard/history/history.ts";
import type { GroupSnapshot, Pulse } from "../../../../../src/tools/http/dashboard/snapshot.ts";
import { layoutOf } from "./layout_of.ts";

const layout = layoutOf([1, 1]);

function pulseAt(
  seconds: number,
  ends: readonly number[],
  { version = 1, groups = null }: { readonly version?: number; readonly groups?: Pulse["groups"] } = {},
): Pulse {
  const offsets = [{ starts: [0, 0], ends }];
  const atMs = 1_000_000 + seconds * 1_000;
  return {
    atMs,
    offsetsAtMs: atMs,
    groupsAtMs: atMs,
    version,
    metadataOffset: 0,
    offsets,
    groups,
    quorum: null,
    storage: null,
    load: null,
    transactions: null,
  };
}

function groupAt(offsets: readonly number[], lags: readonly (number | null)[] = [0, 0]): GroupSnapshot[] {
  const committed = offsets.map((offset, partition) => ({ topic: "a", partition, offset }));
  return [{
    groupId: "g/1",
    state: "Stable",
    type: "classic",
    coordinator: 1,
    members: [{ assigned: [] }],
    committed,
    lags,
  }];
}

Deno.test("rates are the change of end offsets per second, for partition, topic and cluster", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [100, 0]));
  history.add(layout, pulseAt(2, [120, 60]));
  assert.deepEqual([history.latest("in:a/0"), history.latest("in:a/1")], [10, 30]);
  assert.deepEqual([history.latest("in:a"), history.latest("in")], [40, 40]);
});

Deno.test("a group's lag is summed over its partitions, and its consume rate is computed from its committed offsets", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [100, 100], { groups: groupAt([40, 90], [60, 10]) }));
  assert.equal(history.latest("lag:g/1"), 70);
  history.add(layout, pulseAt(1, [100, 100], { groups: groupAt([70, 90], [30, 10]) }));
  assert.deepEqual(
    [history.latest("lag:g/1"), history.latest("out:g/1"), history.latest("out:a>g/1")],
    [40, 30, 30],
  );
});

Deno.test("produce rates ignore partitions with an unknown end offset, and samples taken for another version of the cluster metadata", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [100, -1]));
  history.add(layout, pulseAt(1, [110, 500]));
  assert.equal(history.latest("in"), 10);
  history.add(layout, pulseAt(2, [900, 900], { version: 7 }));
  assert.equal(history.latest("in"), null);
});

Deno.test("with a smoothing window of one sample, the displayed rate is the most recent rate", () => {
  const history = new History({ gapMs: 3_500, smoothing: { ends: 1, groups: 1 } });
  for (const [second, end] of [0, 1_000, 2_000, 2_000, 2_010].entries()) {
    history.add(layout, pulseAt(second, [end, 0]));
  }
  assert.equal(history.latest("in:a/0"), 10);
});

Deno.test("a decreasing end offset gives no negative rate", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [100, 0]));
  history.add(layout, pulseAt(1, [40, 0]));
  assert.equal(history.latest("in"), 0);
});

Deno.test("a period without updates is a gap, and no rate is computed across it", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [0, 0]));
  history.add(layout, pulseAt(1, [10, 0]));
  history.add(layout, pulseAt(60, [5_000, 0]));
  assert.deepEqual(history.times.map((time) => time - 1_000), [0, 1, 2, 60]);
  assert.deepEqual(history.series("in"), [null, 10, null, null]);
});

Deno.test("the metrics history keeps one hour of samples, with one-second resolution for the last five minutes", () => {
  const history = new History({ gapMs: 3_500 });
  for (let second = 0; second < 2 * 3_600; second++) {
    history.add(layout, pulseAt(second, [second, 0], { groups: groupAt([second, 0]) }));
  }
  const agesS = history.times.map((time) => 8_199 - time);
  assert.deepEqual([agesS.at(0), agesS.at(-300), agesS.at(-1)], [3_599, 299, 0]);
  assert.equal(agesS.length, 300 + 330);
  for (const name of ["in", "in:a/1", "lag:g/1", "out:g/1"]) {
    assert.equal(history.series(name).length, agesS.length, name);
  }
});

Deno.test("the browser's metrics history is backfilled with the broker's samples and keeps its own newer samples", () => {
  const node = new History({ gapMs: 60_000, smoothing: { ends: 1, groups: 1 } });
  for (const second of [0, 10, 20]) node.add(layout, pulseAt(second, [second * 5, 0]));
  const page = new History({ gapMs: 3_500 });
  for (const second of [19, 24, 25]) page.add(layout, pulseAt(second, [second * 7, 0]));
  page.fill(node.past);
  assert.deepEqual(page.times.map((time) => time - 1_000), [0, 10, 20, 24, 25]);
  assert.deepEqual(page.series("in"), [null, 5, 5, null, 7]);
  assert.deepEqual(Object.keys(node.past.series).filter((name) => name.startsWith("in:a/")), []);
});

Deno.test("after a disconnect, the browser's metrics history is refilled from the broker, and no rate is computed across the gap", () => {
  const node = new History({ gapMs: 60_000, smoothing: { ends: 1, groups: 1 } });
  for (const second of [80, 90]) node.add(layout, pulseAt(second, [second, 0]));
  const page = new History({ gapMs: 3_500 });
  for (const second of [0, 1]) page.add(layout, pulseAt(second, [second, 0]));
  page.fill(node.past);
  page.add(layout, pulseAt(95, [9_000, 0]));
  page.add(layout, pulseAt(96, [9_001, 0]));
  assert.deepEqual(page.times.map((time) => time - 1_000), [80, 90, 95, 96]);
  assert.deepEqual(page.series("in"), [null, 1, 1, 1]);
});

Deno.test("a history limited by maxSeries keeps room for topic and total series, instead of filling up with per-partition series", () => {
  const history = new History({ gapMs: 3_500, maxSeries: 6 });
  for (let second = 0; second < 3; second++) {
    history.add(layout, pulseAt(second, [second, 0], { groups: groupAt([second, 0]) }));
  }
  assert.deepEqual(Object.keys(history.past.series).sort(), [
    "in",
    "in:a",
    "lag:g/1",
    "out",
    "out:a>g/1",
    "out:g/1",
  ]);
  assert.equal(history.latest("in:a/0"), 1);
});

Deno.test("a full history keeps its totals, and makes room for a group that begins to lag", () => {
  const history = new History({ gapMs: 3_500, maxSeries: 6 });
  for (let second = 0; second < 4; second++) {
    const groups = Array.from(
      { length: 20 },
      (_, index) => ({
        ...groupAt([])[0]!,
        groupId: `g${index}`,
        lags: [index === 19 && second === 3 ? 5 : 0],
      }),
    );
    history.add(layout, { ...pulseAt(second, [second, 0]), groups });
  }
  const { series } = history.past;
  assert.deepEqual([series["in"]?.at(-1), series["lag:g19"]?.at(-1), Object.keys(series).length], [1, 5, 6]);
});

Deno.test("a group's displayed lag stays constant until the group is sampled again, even if records are produced meanwhile", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [100, 0], { groups: groupAt([90, 0], [10, 0]) }));
  history.add(layout, pulseAt(1, [150, 0]));
  history.add(layout, pulseAt(2, [200, 0], { groups: groupAt([195, 0], [5, 0]) }));
  assert.deepEqual(history.series("lag:g/1"), [10, 10, 5]);
});

Deno.test("a group's lag series has a gap instead of a lower value while one of the group's partitions is unavailable", () => {
  const history = new History({ gapMs: 3_500 });
  for (const [second, other] of [7, null, 7].entries()) {
    history.add(layout, pulseAt(second, [100, 7], { groups: groupAt([90, 0], [10, other]) }));
  }
  assert.deepEqual(history.series("lag:g/1"), [17, null, 17]);
});

Deno.test("an update that repeats an earlier measurement of the end offsets does not change the produce rate", () => {
  const history = new History({ gapMs: 3_500 });
  history.add(layout, pulseAt(0, [0, 0]));
  history.add(layout, pulseAt(2, [20, 0]));
  history.add(layout, { ...pulseAt(3, [20, 0]), offsetsAtMs: pulseAt(2, []).atMs });
  assert.equal(history.latest("in"), 10);
});

Deno.test("offsets that advance while a group has no members are not shown as consumption, because a reset looks the same", () => {
  const history = new History({ gapMs: 3_500, smoothing: { ends: 1, groups: 1 } });
  const samples = [[0, false], [0, false], [500, false], [900, true], [910, true], [990, false]] as const;
  for (const [second, [offset, hasMembers]] of samples.entries()) {
    const groups = groupAt([offset, 0]).map((one) => hasMembers ? one : { ...one, members: [] });
    history.add(layout, pulseAt(second, [1_000, 0], { groups }));
  }
  for (const name of ["out:g/1", "out:a>g/1"]) {
    assert.deepEqual(history.series(name), [null, 0, null, null, 10, null]);
  }
  assert.deepEqual(history.series("out"), [null, 0, 0, 0, 10, 0]);
});
