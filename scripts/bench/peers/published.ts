/**
 * The results that the repository publishes: the README's table and RESULTS.md. They compare only startup time and idle
 * memory. The runs are too short for a JVM to finish its JIT compilation, so figures under load understate Kafka.
 */

import type { FigureName, Figures } from "./figures.ts";
import { conditionsText, detail, number, table } from "./report.ts";
import { ratioWithRange, rowsOf, type WorkloadResult } from "./results.ts";

const ROWS: readonly (readonly [label: string, workload: string, figure: FigureName])[] = [
  ["cold start to the first record, ms", "start-and-idle", "startMs"],
  ["resident memory 5 s after that record, MiB", "start-and-idle", "idleRssMiB"],
  ["of which anonymous (not program code), MiB", "start-and-idle", "idleAnonymousMiB"],
];

const TABLE = /^\| workload +\| +Sluice \| +Kafka \|.*\n(\|.*\n)+/m;

/** Replaces the table in the text of the README. Returns null if a result is missing. */
export function withResultsTable(readme: string, workloads: readonly WorkloadResult[]): string | null {
  const rows: string[][] = [];
  for (const [label, name, figure] of ROWS) {
    const workload = workloads.find((result) => result.name === name);
    const row = workload && rowsOf(workload).find((candidate) => candidate.figure === figure);
    if (row === undefined) return null;
    rows.push([label, number(row.ours), number(row.theirs), ratioWithRange(row)]);
  }
  if (!TABLE.test(readme)) {
    throw new Error("the README has no table with the columns workload, Sluice and Kafka");
  }
  return readme.replace(TABLE, table(["workload", "Sluice", "Kafka", "Sluice / Kafka"], rows).join("\n"));
}

/** Returns the text of RESULTS.md, or null if a result is missing. */
export function publishedPage(workloads: readonly WorkloadResult[]): string | null {
  const [start, growth] = ["start-and-idle", "10x-partitions"].map((name) =>
    workloads.find((result) => result.name === name && result.pairs.length > 0)
  );
  if (start === undefined || growth === undefined) return null;
  const published = (figures: Figures): Figures =>
    Object.fromEntries(ROWS.map(([, , figure]) => [figure, figures[figure]]));
  const pairs = start.pairs.map(({ ours, theirs }) => ({ ours: published(ours), theirs: published(theirs) }));
  return [
    "# Startup time and idle memory",
    "",
    "Written by `deno task bench --only start-and-idle,10x-partitions`. " +
    "[The benchmark guide](../README.md#comparison-with-kafka) explains the method.",
    "",
    ...conditionsText([start.conditions, growth.conditions], start.conditions),
    "## Workloads",
    "",
    "Each table shows the median measurements, followed by the median, minimum and maximum ratio of the pairs.",
    "",
    ...detail({ ...start, pairs }, start.conditions),
    ...detail(growth, start.conditions),
  ].join("\n");
}
