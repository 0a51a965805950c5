/** When the results of `deno task bench` may be combined and published, and what the pages then show. */

import assert from "node:assert/strict";
import { type Conditions, differences } from "../../../scripts/bench/peers/conditions.ts";
import {
  headlinesOf,
  publicationProblems,
  withCpuTable,
  withPerformanceSection,
  withReasons,
} from "../../../scripts/bench/peers/published.ts";
import { resultsPage } from "../../../scripts/bench/peers/report.ts";
import {
  ratioWithRange,
  type Results,
  rowOf,
  sidesInOrder,
  type WorkloadResult,
} from "../../../scripts/bench/peers/results.ts";
import { allWorkloads } from "../../../scripts/bench/peers/workloads/all.ts";

const conditions: Conditions = {
  machine: "2 cores",
  fileSystem: "tmpfs",
  executable: "ab12",
  kafka: "Apache Kafka 4.4.0",
  jdk: "openjdk 25.0.2 2026-01-20",
  librdkafka: "2.16.0",
  seconds: 60,
};

/** A workload in which every figure of Kafka is 100. */
function resultWith(ours: readonly number[]): WorkloadResult {
  const names = [
    "produceMBps",
    "backlogMBps",
    "p99Ms",
    "cpuPerGB",
    "startMs",
    "idleRssMiB",
    "idleAnonymousMiB",
  ];
  const figures = (value: number) => Object.fromEntries(names.map((name) => [name, value]));
  return {
    pairs: ours.map((value) => ({
      date: "today",
      ours: { figures: figures(value), limit: "client" },
      theirs: { figures: figures(100), limit: "broker" },
    })),
    failures: [],
    threadTrials: [{ network: 3, io: 8, value: 90 }, { network: 2, io: 4, value: 100 }],
  };
}

function resultsWith(workloads: Results["workloads"] = {}, changed: Partial<Conditions> = {}): Results {
  const complete = Object.fromEntries(allWorkloads.map(({ name }) => [name, resultWith([150, 180, 200])]));
  return {
    conditions: { ...conditions, ...changed },
    sluice: "Sluice",
    workloads: { ...complete, ...workloads },
  };
}

const services = {
  machine: "2 cores",
  services: 50,
  rate: 1000,
  oursUs: 400,
  theirsUs: 2000,
  ratio: 0.21,
  least: 0.2,
  most: 0.3,
};

const page = (path: string) => Deno.readTextFile(new URL(`../../../${path}`, import.meta.url));

Deno.test("a benchmark result is level if its range of ratios includes 1", () => {
  const text = (ours: readonly number[]) => ratioWithRange(rowOf(resultWith(ours), "produceMBps"));
  assert.equal(text([84, 80, 110]), "level (0.8 to 1.1)");
  assert.equal(text([150, 190, 200]), "1.9x (1.5 to 2)");
});

Deno.test("results are published only with three full-length pairs of every workload on a current JDK", () => {
  assert.deepEqual(publicationProblems(resultsWith()), []);
  assert.deepEqual(publicationProblems(resultsWith({ tls: resultWith([50, 50]) })), [
    "fewer than 3 valid pairs of tls",
  ]);
  assert.match(publicationProblems(resultsWith({}, { seconds: 59 })).join(), /shorter than 60 s/);
  assert.match(
    publicationProblems(resultsWith({}, { jdk: "openjdk 17.0.15 2025-04-15" })).join(),
    /older than JDK 25/,
  );
});

Deno.test("pairs are combined only under the same conditions, and alternate their order", () => {
  assert.deepEqual(differences(conditions, { ...conditions }), []);
  assert.deepEqual(differences(conditions, { ...conditions, executable: "cd34" }), [
    'executable was "ab12" and is now "cd34"',
  ]);
  assert.deepEqual([0, 1, 2].map((pair) => sidesInOrder(0, pair)[0]), ["ours", "theirs", "ours"]);
});

Deno.test("the generated README keeps a row that Sluice loses, and changes no other section", async () => {
  const before = await page("README.md");
  const headlines = headlinesOf(resultsWith({ tls: resultWith([50, 60, 70]) }));
  const after = withPerformanceSection(before, headlines, services);
  assert.match(after, /TLS, two consumers \| 60.0 MB\/s \| 100 MB\/s \| 0.6x \(0.5 to 0.7\) \|/);
  assert.match(after, /three replicas \| 180 MB\/s \| 100 MB\/s \| 1.8x \(1.5 to 2\) \|/);
  assert.match(after, /50 services, 1,000 records\/s \| 400 µs \| 2,000 µs \| 0.21x \(0.2 to 0.3\) \|/);
  assert.equal(after.match(/^\|.*x \(.* to .*\) \|$/gm)!.length, 3);
  assert.equal(after.split("## Performance")[0], before.split("## Performance")[0]);
  assert.equal(after.split("## Manual")[1], before.split("## Manual")[1]);
  assert.equal(withPerformanceSection(after, headlines, services), after);
});

Deno.test("the README's first screen has the figures of the results and of the benchmark guide", async () => {
  const guide = [
    "| one caller, 300 bytes | 1,111 | 300 µs | 1.0 ms |",
    "| 64 callers, 100 partitions, 300 bytes | 22,222 | 30 µs | 3.3 ms |",
    "| produce lines | kcat | 4.4x (4.3 to 4.5) |",
    "| consume JSON records | kcat | 0.55x (0.5 to 0.6) |",
  ].join("\n");
  const [readme, headlines] = [await page("README.md"), headlinesOf(resultsWith())];
  assert.match(
    withReasons(readme, headlines, guide).split("\n## ")[0]!,
    /after 180 ms and uses 180 MiB. Kafka needs 100 ms and 100 MiB.*\n.*1,111 .*22,222 .*3.3 ms.*\n.*4.4x .*0.55x .*\n.*\n\n/,
  );
  assert.throws(() => withReasons(readme, headlines, ""), /has no row "one caller, 300 bytes"/);
});

Deno.test("RESULTS.md withdraws the p99 ratio if Kafka did far better in a tuning trial", () => {
  assert.doesNotMatch(resultsPage(resultsWith()), /withdrawn/);
  const latency = { ...resultWith([20, 20, 20]), threadTrials: [{ network: 3, io: 8, value: 40 }] };
  assert.match(resultsPage(resultsWith({ latency })), /20.0 \| 100 \| withdrawn \|[^]*is withdrawn, because/);
});

Deno.test("the sizing guide's generated table has the CPU time of one node", async () => {
  const sizing = withCpuTable(await page("src/manual/sizing.md"), resultsWith());
  assert.match(sizing, /\| one node, `acks=1` \| 180.0 \|\n[^]*\| three replicas \| 60.0 \|/);
});

Deno.test("RESULTS.md shows Kafka's threads and the rejected runs", () => {
  const text = resultsPage(
    resultsWith({ tls: { pairs: [], failures: ["Sluice: retention deleted nothing"] } }),
  );
  assert.match(text, /`num.network.threads=2` and `num.io.threads=4`/);
  assert.match(text, /### tls\n\nRejected runs:\n\n- Sluice: retention deleted nothing/);
});
