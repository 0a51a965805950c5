/** The result as text and as Markdown. */

import { figureKinds, type FigureName } from "./figures.ts";
import type { Plot } from "./plots.ts";
import {
  type BenchResult,
  type Conditions,
  type Row,
  rowsOf,
  verdictOf,
  type WorkloadResult,
} from "./results.ts";
import { ONE_BROKER, TENTH } from "./workload.ts";
import { isWarm } from "./warm_up.ts";
import { allWorkloads, HEADLINE } from "./workloads/all.ts";

const OURS = "Sluice";

export function number(value: number): string {
  if (!Number.isFinite(value)) return "-";
  if (value === 0) return "0";
  const size = Math.abs(value);
  const digits = size >= 100 ? 0 : size >= 10 ? 1 : size >= 0.1 ? 2 : 3;
  const [whole = "", rest] = value.toFixed(digits).split(".");
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, ",");
  return rest === undefined ? grouped : `${grouped}.${rest}`;
}

/** The ratio that is expected with ten times as many, and the share above it that counts as noise. */
const growth = { atMost: 10, noise: 0.1 };
/** With ten times as many, a figure may be so many times as large. */
const MOST_GROWTH = growth.atMost * (1 + growth.noise);

function ratioCell(row: Row, even = 1): string {
  const verdict = verdictOf(row, even);
  if (verdict === "level" && even === 1) return "level";
  return `${verdict === "behind" ? "(!) " : ""}${number(row.ratio.median)}x`;
}

function cellsOf(workload: WorkloadResult): string[][] {
  const atMost = workload.against === TENTH ? MOST_GROWTH : 1;
  return rowsOf(workload).map((row) => cells(row, atMost));
}

function cells(row: Row, atMost: number): string[] {
  const { label, unit } = figureKinds[row.figure];
  const { min, median, max } = row.ratio;
  return [
    `${label}, ${unit}`,
    number(row.ours),
    number(row.theirs),
    Number.isNaN(median) ? "-" : ratioCell(row, atMost),
    `${number(min)} to ${number(max)}`,
    `${row.pairs}`,
  ];
}

/** One workload for a terminal. */
export function printed(workload: WorkloadResult, ours: string): string {
  const lines = [workload.title];
  for (const [label, left, right, ratio, range] of cellsOf(workload)) {
    lines.push(
      `  ${label!.padEnd(46)} ${ours} ${left!.padStart(9)}  ${workload.against} ${right!.padStart(9)}  ${
        ratio!.padStart(10)
      }  (${range})`,
    );
  }
  return [...lines, ...workload.problems.map((problem) => `  ${problem}`)].join("\n");
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const line = (row: readonly string[]) => `| ${row.join(" | ")} |`;
  return [line(head), line(head.map((_, index) => index === 0 ? "---" : "---:")), ...rows.map(line), ""];
}

/** The columns of the overview; a workload has the first figure of each that it was measured for. */
const COLUMNS: readonly { readonly head: string; readonly figures: readonly FigureName[] }[] = [
  { head: "produce", figures: ["produceMBps", "requestsPerSecond"] },
  { head: "consume", figures: ["consumeMBps"] },
  { head: "CPU, produce", figures: ["produceCpuPerGB", "requestCpuMicros", "brokerCpuShare"] },
  { head: "CPU, consume", figures: ["consumeCpuPerGB"] },
  { head: "p50", figures: ["p50Ms", "endToEndMeanMs"] },
  { head: "p99", figures: ["p99Ms", "ackP99Ms"] },
  { head: "p99.9", figures: ["p999Ms"] },
  { head: "peak RSS", figures: ["peakRssMiB"] },
];

function overviewRow(workload: WorkloadResult): string[] {
  const rows = new Map(rowsOf(workload).map((row) => [row.figure, row]));
  const ratios = COLUMNS.map(({ figures }) => {
    const row = figures.map((figure) => rows.get(figure)).find((found) => found !== undefined);
    if (row === undefined || Number.isNaN(row.ratio.median)) return "";
    return ratioCell(row);
  });
  return [`[${workload.title}](#${workload.name})`, ...ratios];
}

/** What has a place in the overview has at least one of its figures. */
function isInOverview(workload: WorkloadResult): boolean {
  return overviewRow(workload).slice(1).some((ratio) => ratio !== "");
}

export function detail(workload: WorkloadResult, usual: Conditions): string[] {
  const { date, machine, versions, load, scale, stolenShare = 0 } = workload.conditions;
  const other = [...new Set(versions)].filter((version) => !usual.versions.includes(version));
  if (machine !== usual.machine) other.push(machine);
  const stolen = `the host took ${(stolenShare * 100).toFixed(1)}% of the CPU time`;
  const under = [`${date}, load average ${load}`, stolen, ...scale === 1 ? [] : [`scale ${scale}`], ...other];
  const { sides = [OURS, workload.against] } = allWorkloads.find(({ name }) => name === workload.name) ?? {};
  return [
    `### ${workload.name}`,
    "",
    `${workload.title}. ${under.join("; ")}.`,
    "",
    ...table(
      ["figure", ...sides, "ratio, median", "min to max", "pairs"],
      cellsOf(workload),
    ),
    ...(workload.warmUps ?? []).flatMap((costs, side) =>
      costs.length === 0
        ? []
        : [`${sides[side]}'s CPU time while warming up: ${costs.map(number).join("; ")}.`, ""]
    ),
    ...workload.problems.flatMap((problem) => [problem.split("\n")[0]!, ""]),
  ];
}

/** The figures that the headline shows of a workload. */
const HEADLINE_FIGURES: readonly FigureName[] = [
  ...["produceMBps", "produceCpuPerGB", "p99Ms", "brokerCpuShare", "startMs", "idleRssMiB"] as const,
];

/** One row for each workload. Its ratios are followed by the two figures that they compare. */
function headline(measured: readonly WorkloadResult[]): string[] {
  const chosen = measured.filter(({ name }) => HEADLINE.includes(name));
  const rows = chosen.map((workload) => {
    const cells = rowsOf(workload).filter(({ figure }) => HEADLINE_FIGURES.includes(figure)).map((row) => {
      const { label, unit } = figureKinds[row.figure];
      return `${label} **${ratioCell(row)}** (${number(row.ours)} and ${number(row.theirs)} ${unit})`;
    });
    const theirs = workload.warmUps?.[1];
    const warm = theirs === undefined ? "" : isWarm(theirs) ? `after ${theirs.length} runs` : "no";
    return [`[${workload.title}](#${workload.name})`, cells[0] ?? "", cells[1] ?? "", warm];
  });
  const versions = new Set(chosen.map(({ conditions }) => conditions.versions[0]));
  return [
    "## The headline",
    "",
    `\`deno task bench --headline\`: ${
      [...versions].join(", ")
    }. In parentheses are Sluice's figure and the other's.`,
    "",
    ...table(["workload", "speed", "cost", "the other's warm-up ended"], rows),
  ];
}

/** The results in the order of the workloads. */
export function sorted(workloads: readonly WorkloadResult[]): WorkloadResult[] {
  const place = (name: string) => allWorkloads.findIndex((workload) => workload.name === name);
  return workloads.toSorted((a, b) => place(a.name) - place(b.name));
}

export function conditionsText(all: readonly Conditions[], usual: Conditions): string[] {
  const dates = all.map(({ date }) => date).toSorted();
  const [first, last] = [dates[0]!, dates.at(-1)!];
  return [
    `Measured ${first === last ? `on ${first}` : `from ${first} to ${last}`}.`,
    "",
    `- Machine: ${usual.machine}, which runs brokers and clients`,
    ...usual.versions.map((version) => `- ${version}`),
    "",
  ];
}

const image = ({ title, file }: Plot) => [`![${title}](${file})`, ""];

const OTHERS: readonly { readonly against: string; readonly title: string }[] = [
  { against: "bare server", title: "Beside a server that only appends and reads" },
  { against: "sink", title: "Beside a server that only acknowledges" },
  { against: ONE_BROKER, title: "A broker for each core beside one broker" },
  { against: "NATS", title: "Beside NATS JetStream" },
  { against: "Tansu", title: "Beside Tansu, which keeps records in memory" },
];

/** The whole result as Markdown, with the plots' files beside it. */
export function markdown(
  result: BenchResult,
  plots: { readonly ratios: readonly Plot[]; readonly sweep: readonly Plot[] },
): string {
  const measured = sorted(result.workloads).filter(({ pairs }) => pairs.length > 0);
  const failed = sorted(result.workloads).filter(({ pairs }) => pairs.length === 0);
  const all = [
    ...measured.map(({ conditions }) => conditions),
    ...result.sweep === null ? [] : [result.sweep.conditions],
  ];
  const newest = all.toSorted((a, b) => a.date < b.date ? 1 : -1)[0];
  if (newest === undefined) return `# ${OURS} beside Kafka\n\nNothing has been measured.\n`;
  const versions = [
    ...new Set(
      all.filter(({ date }) => date === newest.date || all.length > 1)
        .toSorted((a, b) => a.date < b.date ? 1 : -1).flatMap((one) => one.versions),
    ),
  ];
  // Of two versions of the same thing the newest is the usual one.
  const kinds = new Map<string, string>();
  for (const version of versions) {
    const kind = version.split(" ")[0]!;
    if (!kinds.has(kind)) kinds.set(kind, version);
  }
  const usual = { ...newest, versions: [...kinds.values()] };
  const beside = (against: string) => measured.filter((workload) => workload.against === against);
  const tenTimes = beside(TENTH);
  const overview = (workloads: readonly WorkloadResult[]) =>
    table(["workload", ...COLUMNS.map(({ head }) => head)], workloads.map(overviewRow));
  return [
    `# ${OURS} beside Kafka`,
    "",
    "Written by `deno task bench`; scripts/bench/README.md explains how each figure is measured. " +
    "The runs are too short for Kafka's JIT compilation to finish, so the figures under load understate Kafka.",
    "",
    ...conditionsText(all, usual),
    `A ratio is ${OURS}'s figure divided by the other's, measured one right after the other with the same client; ` +
    "the tables show the median of the pairs. A result is level if the pairs disagree on which side is better. " +
    "(!) marks a result in which Sluice is worse in every pair.",
    "",
    ...headline(measured),
    "## All ratios beside Kafka",
    "",
    "Throughput: more is better. Everything else: less is better.",
    "",
    ...overview(beside("Kafka").filter(isInOverview)),
    ...plots.ratios.flatMap(image),
    "## Startup, idle and recovery",
    "",
    ...table(
      ["figure", OURS, "Kafka", "ratio, median", "min to max", "pairs"],
      beside("Kafka").filter((workload) => !isInOverview(workload)).flatMap(cellsOf),
    ),
    ...plots.sweep.length === 0 ? [] : ["## Against offered load", ""],
    ...plots.sweep.flatMap(image),
    ...OTHERS.flatMap(({ against, title }) =>
      beside(against).length === 0 ? [] : [`## ${title}`, "", ...overview(beside(against))]
    ),
    ...tenTimes.length === 0 ? [] : [
      "## Ten times as many",
      "",
      `${OURS} alone. (!) marks what takes more than ${growth.atMost} times as much; ` +
      `${growth.noise * 100}% above that count as noise.`,
      "",
    ],
    ...tenTimes.flatMap((workload) => detail(workload, usual)),
    ...failed.length === 0 ? [] : ["## Not measured", ""],
    ...failed.flatMap(({ title, problems }) => [`- ${title}: ${problems[0]?.split("\n")[0]}`]),
    ...failed.length === 0 ? [] : [""],
    "## Each workload",
    "",
    "Each table shows the median measurements, followed by the median, minimum and maximum ratio of the pairs.",
    "",
    ...measured.filter((workload) => !tenTimes.includes(workload)).flatMap((workload) =>
      detail(workload, usual)
    ),
  ].join("\n");
}
