/** Generates the README's section on performance and the sizing guide's CPU table, from complete results only. */

import { conditionProblems } from "./conditions.ts";
import { figureKinds, type FigureName } from "./figures.ts";
import { number, table } from "./report.ts";
import { limitsOf, ratioWithRange, resultOf, type Results, rowOf } from "./results.ts";
import { allWorkloads } from "./workloads/all.ts";
import { startAndIdle } from "./workloads/life.ts";
import { loadWorkloads } from "./workloads/under_load.ts";

export const PUBLISHED_PAIRS = 3;

const IDLE_ROWS: readonly (readonly [label: string, figure: FigureName])[] = [
  ["cold start to the first record, ms", "startMs"],
  ["resident memory 5 s after that record, MiB", "idleRssMiB"],
  ["of which anonymous (not program code), MiB", "idleAnonymousMiB"],
];

/** Empty if the results may be published. All workloads are required, so that an unfavourable one cannot be left out. */
export function publicationProblems(results: Results): string[] {
  const incomplete = allWorkloads.map(({ name }) => name)
    .filter((name) => resultOf(results, name).pairs.length < PUBLISHED_PAIRS);
  return [
    ...conditionProblems(results.conditions),
    ...incomplete.length === 0
      ? []
      : [`fewer than ${PUBLISHED_PAIRS} valid pairs of ${incomplete.join(", ")}`],
  ];
}

function replaced(page: string, part: RegExp, text: string): string {
  if (!part.test(page)) throw new Error(`the page has no part that matches ${part}`);
  return page.replace(part, () => text);
}

function loadTable(results: Results): string {
  const rows = loadWorkloads.map(({ name, title, figure }) => {
    const result = resultOf(results, name);
    const row = rowOf(result, figure);
    return [
      title,
      ...[row.ours, row.theirs].map((value) => `${number(value)} ${figureKinds[figure].unit}`),
      ratioWithRange(row),
      ratioWithRange(rowOf(result, "cpuPerGB")),
      [...new Set([limitsOf(result, "ours"), limitsOf(result, "theirs")])].join(" / "),
    ];
  });
  return table(
    ["workload", "Sluice", "Kafka", "Sluice / Kafka", "CPU time per GB, Sluice / Kafka", "limit"],
    rows,
  );
}

export function withPerformanceSection(readme: string, results: Results): string {
  const { machine, fileSystem, kafka, jdk } = results.conditions;
  const idleRows = IDLE_ROWS.map(([label, figure]) => {
    const row = rowOf(resultOf(results, startAndIdle.name), figure);
    return [label, number(row.ours), number(row.theirs), ratioWithRange(row)];
  });
  const section = [
    "## Performance",
    `The tables compare the Sluice executable (the Bun build) with ${kafka} on JDK ${/\d+/.exec(jdk)![0]}. ` +
    `Brokers and clients share one machine: ${machine}. The figures are medians of ` +
    "[paired runs](scripts/bench/peers/RESULTS.md), and each ratio is Sluice's figure divided by Kafka's, with its range.",
    table(["workload", "Sluice", "Kafka", "Sluice / Kafka"], idleRows),
    "Under load, both are measured [in steady state](scripts/bench/README.md#comparison-with-kafka), after JIT " +
    `compilation has settled, with one producer, 1 KB records, small segments and files on ${fileSystem}. A ratio of ` +
    "MB/s is better above 1, and the others below 1. The last column names the bottleneck, " +
    "as Sluice / Kafka where they differ. [Sizing](src/manual/sizing.md) helps with capacity planning.",
    loadTable(results),
  ];
  return replaced(readme, /^## Performance\n[^]*?(?=^## )/m, `${section.join("\n\n")}\n\n`);
}

/** The table has the cost of one node, for the workloads that produce at the highest rate. */
export function withCpuTable(sizing: string, results: Results): string {
  const rows = loadWorkloads.filter(({ figure }) => figure === "produceMBps").map((
    { name, title, nodes },
  ) => [
    title,
    (rowOf(resultOf(results, name), "cpuPerGB").ours / nodes).toFixed(1),
  ]);
  const text = `${table(["load", "CPU seconds per GB"], rows)}\n`;
  return replaced(sizing, /^\| load +\| CPU seconds per GB \|\n(\|.*\n)+/m, text);
}
