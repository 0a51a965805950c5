/**
 * Generates the README's figures and the sizing guide's CPU table, from complete results only. `deno task bench` saves
 * the README's rows in headlines.json, so that scripts/generate/docs.ts can combine them with ../services/results.json
 * and the tables of ../README.md.
 */

import { root } from "../../checks/check.ts";
import { conditionProblems } from "./conditions.ts";
import { figureKinds, type FigureName } from "./figures.ts";
import { number, table } from "./report.ts";
import { ratioWithRange, resultOf, type Results, rowOf } from "./results.ts";
import { allWorkloads } from "./workloads/all.ts";
import { startAndIdle } from "./workloads/life.ts";
import { type LoadWorkload, loadWorkloads } from "./workloads/under_load.ts";

export const PUBLISHED_PAIRS = 3;

export const HEADLINES_PATH = "scripts/bench/peers/headlines.json";

/** The cells of one row of the README's table. */
type Headline = Readonly<Record<"label" | "ours" | "theirs" | "ratio", string>>;

export interface Headlines
  extends Readonly<Record<"start" | "memory" | "replicated" | "leastFavourable", Headline>> {
  readonly kafka: string;
  readonly machine: string;
  readonly fileSystem: string;
}

/** The CPU time per record of ../services/main.ts. `rate` is in records per second, and `ratio` is Sluice to Kafka. */
export interface ServicesResult
  extends Readonly<Record<"services" | "rate" | "oursUs" | "theirsUs" | "ratio" | "least" | "most", number>> {
  readonly machine: string;
}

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

export function headlinesOf(results: Results): Headlines {
  const { machine, fileSystem, kafka, jdk } = results.conditions;
  const headline = (label: string, name: string, figure: FigureName): Headline => {
    const row = rowOf(resultOf(results, name), figure);
    const cell = (value: number) => `${number(value)} ${figureKinds[figure].unit}`;
    return { label, ours: cell(row.ours), theirs: cell(row.theirs), ratio: ratioWithRange(row) };
  };
  const advantage = ({ name, figure }: LoadWorkload) => {
    const { ours, theirs } = rowOf(resultOf(results, name), figure);
    return ours / theirs;
  };
  const replicated = loadWorkloads.find(({ name }) => name === "three-replicas")!;
  const worst = loadWorkloads.filter((one) => one !== replicated && one.figure !== "p99Ms")
    .toSorted((a, b) => advantage(a) - advantage(b))[0]!;
  return {
    kafka: `${kafka} on JDK ${/\d+/.exec(jdk)![0]}`,
    machine,
    fileSystem,
    start: headline("cold start to the first record", startAndIdle.name, "startMs"),
    memory: headline("resident memory 5 s after that record", startAndIdle.name, "idleRssMiB"),
    replicated: headline(replicated.title, replicated.name, replicated.figure),
    leastFavourable: headline(worst.title, worst.name, worst.figure),
  };
}

function servicesHeadline(result: ServicesResult): Headline {
  const { services, rate, oursUs: ours, theirsUs: theirs, ratio, least, most } = result;
  return {
    label: `CPU time per record: three nodes, ${services} services, ${number(rate)} records/s`,
    ours: `${number(ours)} µs`,
    theirs: `${number(theirs)} µs`,
    ratio: ratioWithRange({ ours, theirs, ratio: { min: least, median: ratio, max: most } }),
  };
}

/** Returns the cells that follow `label` in a table of the benchmark guide. */
function cellsOf(guide: string, label: string): string[] {
  const row = guide.split("\n").map((line) => line.split("|").slice(1, -1).map((cell) => cell.trim()))
    .find(([first]) => first === label);
  if (row === undefined) throw new Error(`the benchmark guide has no row "${label}"`);
  return row.slice(1);
}

/** Replaces the list of reasons on the README's first screen. `guide` is the text of ../README.md. */
export function withReasons(readme: string, { start, memory }: Headlines, guide: string): string {
  const [oneRate] = cellsOf(guide, "one caller, 300 bytes");
  const [manyRate, , manyP99] = cellsOf(guide, "64 callers, 100 partitions, 300 bytes");
  const ratioOf = (job: string) => cellsOf(guide, job)[1]!.split(" ")[0];
  const reasons = [
    `- **It starts at once.** With no JVM or config file, it stores its first record after ${start.ours} and uses ` +
    `${memory.ours}. Kafka needs ${start.theirs} and ${memory.theirs} ([method](#performance)).`,
    "- **One node is durable.** It syncs to disk before it acknowledges `acks=all`, and stores " +
    `${oneRate} records a second for one caller, or ${manyRate} for 64 callers with a p99 of ${manyP99} ` +
    "([method](scripts/bench/README.md#durable-writes)).",
    `- **It works in pipes.** Producing lines takes ${
      ratioOf("produce lines")
    } the CPU time of kcat, and printing ` +
    `records as JSON ${ratioOf("consume JSON records")} ([method](scripts/bench/README.md#shell-pipelines)).`,
    "- **It replaces Kafka.** Clients, configs and data directories keep working. It is young, so read " +
    "[its limits](#limits).",
  ];
  return replaced(readme, /^- \*\*It starts at once[^]*?(?=\n\n)/m, reasons.join("\n"));
}

export function withPerformanceSection(
  readme: string,
  headlines: Headlines,
  services: ServicesResult,
): string {
  const { kafka, machine, fileSystem, replicated, leastFavourable } = headlines;
  const rows = [servicesHeadline(services), replicated, leastFavourable];
  const section = [
    "## Performance",
    `These figures compare the Sluice executable on Bun with ${kafka}. Brokers and clients share one machine: ` +
    `${machine}. The start time at the top of this page runs from the start of the process to the first acknowledged ` +
    "record, and the memory is the resident memory 5 s later.",
    `For the CPU time per record, the machine is ${services.machine}. Each ratio is the median of the ratios of ` +
    "paired runs, with their range, so it can differ from the quotient of the two medians. A result is level if the " +
    "pairs disagree on which side is better.",
    table(
      ["workload", "Sluice", "Kafka", "Sluice / Kafka"],
      rows.map(({ label, ours, theirs, ratio }) => [label, ours, theirs, ratio]),
    ),
    `Loads are measured in steady state. The throughput rows have one producer, 1 KB records and files on ${fileSystem}. ` +
    "Neither system syncs in them, as with replicas on several machines; [a single node does](scripts/bench/README.md#durable-writes). " +
    "The last row is the least favourable of [the other throughput workloads](scripts/bench/peers/RESULTS.md). See also " +
    "[the method](scripts/bench/README.md) and [the sizing guide](src/manual/sizing.md).",
  ];
  return replaced(readme, /^## Performance\n[^]*?(?=^## )/m, `${section.join("\n\n")}\n\n`);
}

/** Returns the README with the saved figures. */
export function readmeWithFigures(): string {
  const read = (path: string) => Deno.readTextFileSync(root + path);
  const headlines: Headlines = JSON.parse(read(HEADLINES_PATH));
  const services: ServicesResult = JSON.parse(read("scripts/bench/services/results.json"));
  const readme = withReasons(read("README.md"), headlines, read("scripts/bench/README.md"));
  return withPerformanceSection(readme, headlines, services);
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
