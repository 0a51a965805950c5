/** The README's table and the charts of the benchmark show the same verdict for the same pairs. */

import assert from "node:assert/strict";
import { ratioPlots } from "../../../scripts/bench/peers/plots.ts";
import { publishedPage, withResultsTable } from "../../../scripts/bench/peers/published.ts";
import {
  ratioWithRange,
  rowsOf,
  verdictOf,
  type WorkloadResult,
} from "../../../scripts/bench/peers/results.ts";
import { HEADLINE } from "../../../scripts/bench/peers/workloads/all.ts";

/** A workload in which every figure of Kafka is 100. */
function resultOf(name: string, ours: readonly number[]): WorkloadResult {
  const figures = (value: number) => ({
    produceMBps: value,
    consumeMBps: value,
    p99Ms: value,
    startMs: value,
    idleRssMiB: value,
    idleAnonymousMiB: value,
  });
  return {
    name,
    title: name,
    against: "Kafka",
    pairs: ours.map((value) => ({ ours: figures(value), theirs: figures(100) })),
    problems: [],
    conditions: { date: "", machine: "", versions: [], load: "", scale: 1 },
  };
}

Deno.test("a benchmark is rated as a tie if its range of ratios includes 1, and otherwise as ahead or behind according to the metric", () => {
  const verdicts = (ours: readonly number[]) =>
    rowsOf(resultOf("1k", ours)).filter(({ figure }) => figure === "produceMBps" || figure === "p99Ms")
      .map((row) => `${verdictOf(row)}: ${ratioWithRange(row)}`);
  assert.deepEqual(verdicts([84, 80, 110]), ["level: level (0.8 to 1.1)", "level: level (0.8 to 1.1)"]);
  assert.deepEqual(verdicts([150, 190, 200]), ["ahead: 1.9x (1.5 to 2)", "behind: 1.9x (1.5 to 2)"]);
});

Deno.test("the README's benchmark table and the throughput chart are generated with the same ratio text", async () => {
  const readme = await Deno.readTextFile(new URL("../../../README.md", import.meta.url));
  const results = HEADLINE.map((name) =>
    resultOf(name, ["100-partitions", "start-and-idle"].includes(name) ? [84, 80, 110] : [150, 190, 200])
  );
  assert.match(
    withResultsTable(readme, results)!,
    /first record, ms \| 84.0 \| 100 \| level \(0.8 to 1.1\) \|/,
  );
  assert.match(ratioPlots(results)[0]!.svg, />level \(0.8 to 1.1\)</);
  assert.equal(withResultsTable(readme, results.slice(1)), null);
});

Deno.test("the published pages compare no throughput or latency, even if they were measured", () => {
  const results = [...HEADLINE, "10x-partitions"].map((name) => resultOf(name, [150, 190, 200]));
  const [comparison] = publishedPage(results)!.split("### 10x-partitions");
  for (const page of [comparison!, withResultsTable("| workload | Sluice | Kafka |\n| - |\n", results)!]) {
    assert.match(page, /cold start/);
    assert.doesNotMatch(page, /MB\/s|p99/);
  }
  assert.equal(publishedPage(results.slice(1)), null);
});
