/**
 * `deno task bench`: compares Sluice with Apache Kafka in steady state. It saves each pair of runs, and a later
 * invocation adds the missing pairs. scripts/bench/README.md explains the method.
 *
 *     --list             lists the workloads
 *     --only NAME,...    runs only these workloads
 *     --pairs N          pairs of runs per workload, including the saved ones (default: 3)
 *     --seconds N        the measured period of a run (default: 60)
 *     --warm-up N        the longest warm-up of a run, in seconds (default: 600)
 *     --executable PATH  the Sluice executable (default: dist/sluice)
 *     --dir DIR          the directory for broker data under load, which needs about 8 GB (default: /dev/shm)
 *     --out DIR          the directory for RESULTS.md and results.json (default: dist/bench)
 *
 * It needs Linux with `ulimit -Hn` of at least 6,000, JDK 25 in `JAVA_HOME` or on the `PATH`, Maven, and
 * `confluent-kafka` for /usr/bin/python3 or for the interpreter in `SLUICE_BENCH_PYTHON`. The workloads that start
 * their own node use `TMPDIR`, which must be on a real disk.
 */

import { existsSync } from "node:fs";
import { messageOf } from "../../../src/common/core/errors.ts";
import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { countArgument, FLAG, numberArgument, refuse, taskArguments, TEXT } from "../../arguments.ts";
import { root, runProgram } from "../../checks/check.ts";
import { startCluster } from "./cluster.ts";
import { conditionProblems, currentConditions, differences, FULL_SECONDS } from "./conditions.ts";
import { kafkaPeer, LARGE_HEAP } from "./kafka_peer.ts";
import { bestThreads, KafkaThreads } from "./kafka_threads.ts";
import { type LoadClients, startLoadClients } from "./load_client.ts";
import { figuresOf, limitOf, problemsOf } from "./measurement.ts";
import {
  HEADLINES_PATH,
  headlinesOf,
  publicationProblems,
  PUBLISHED_PAIRS,
  readmeWithFigures,
  withCpuTable,
} from "./published.ts";
import { resultsPage, runSummary } from "./report.ts";
import { resultOf, type Results, type Run, type Side, sidesInOrder } from "./results.ts";
import { sluicePeer } from "./sluice_peer.ts";
import { measureSteadyState, type Setup, type Timing, withLoad } from "./steady_load.ts";
import { allWorkloads, lifeWorkloads } from "./workloads/all.ts";
import { type LoadWorkload, loadWorkloads } from "./workloads/under_load.ts";

const { values: given } = taskArguments(import.meta, {
  "list": FLAG,
  "only": TEXT,
  "pairs": TEXT,
  "seconds": TEXT,
  "warm-up": TEXT,
  "out": TEXT,
  "executable": TEXT,
  "dir": TEXT,
});
if (given.list) {
  for (const { name, title } of allWorkloads) console.log(`${name.padEnd(22)} ${title}`);
  Deno.exit(0);
}

const names = allWorkloads.map(({ name }) => name);
const only = given.only?.split(",") ?? names;
for (const name of only) {
  if (!names.includes(name)) refuse(`unknown workload "${name}"; --list shows the names`);
}
const pairs = countArgument("pairs", given.pairs, PUBLISHED_PAIRS);
const seconds = countArgument("seconds", given.seconds, FULL_SECONDS);
const timing: Timing = {
  seconds,
  windowSeconds: Math.min(10, seconds / 3),
  maxWarmUpSeconds: numberArgument("warm-up", given["warm-up"], 600),
};
const out = given.out ?? `${root}dist/bench`;
const executable = given.executable ?? `${root}dist/sluice`;
if (!existsSync(executable)) refuse(`${executable} does not exist; run \`deno task compile --with bun\``);

const javaHome = Deno.env.get("JAVA_HOME");
if (javaHome) Deno.env.set("PATH", `${javaHome}/bin:${Deno.env.get("PATH")}`);
const tools = await kafkaTools() ??
  refuse("the benchmark needs a JDK, and Maven with access to Kafka's jars");
const peers = { ours: await sluicePeer({ form: "executable", executable }), theirs: kafkaPeer(tools) };
const directory = await Deno.makeTempDir({ prefix: "sluice-bench-", dir: given.dir ?? "/dev/shm" });
globalThis.addEventListener("unload", () => Deno.removeSync(directory, { recursive: true }));
const results = await savedResults();

async function savedResults(): Promise<Results> {
  const conditions = await currentConditions({ executable, kafka: peers.theirs, directory, seconds });
  const path = `${out}/results.json`;
  if (!existsSync(path)) return { conditions, sluice: peers.ours.version, workloads: {} };
  const saved: Results = JSON.parse(await Deno.readTextFile(path));
  const changed = differences(saved.conditions ?? {}, conditions);
  if (changed.length > 0) refuse(`cannot add to ${path}; remove it or use --out:\n${changed.join("\n")}`);
  return saved;
}

async function save(): Promise<void> {
  await Deno.mkdir(out, { recursive: true });
  await Deno.writeTextFile(`${out}/results.json.new`, `${JSON.stringify(results, null, 1)}\n`);
  await Deno.rename(`${out}/results.json.new`, `${out}/results.json`);
  await Deno.writeTextFile(`${out}/RESULTS.md`, resultsPage(results));
}

function missingPairs({ name }: { readonly name: string }): number {
  return only.includes(name) ? Math.max(0, pairs - resultOf(results, name).pairs.length) : 0;
}

/** Lists each workload once for each of its missing pairs, so that the pairs of a workload are spread over time. */
function schedule<T extends { readonly name: string }>(workloads: readonly T[]): T[] {
  const rounds = Array.from({ length: pairs }, (_, round) => pairs - round);
  return rounds.flatMap((left) => workloads.filter((workload) => missingPairs(workload) >= left));
}

/** The schedule, and then the pairs that were rejected in it, while the clusters are still warm. */
function* withOneRetry(workloads: readonly LoadWorkload[]): Generator<LoadWorkload> {
  yield* schedule(workloads);
  yield* schedule(workloads);
}

/** Assumes two warm-up windows for each load, and two and a half minutes of JIT compilation for each cluster. */
function estimatedSeconds(): number {
  const loads = schedule(loadWorkloads);
  const untuned = new Set(loads.filter(({ name }) => resultOf(results, name).pairs.length === 0));
  const beforeMeasuring = 2 * timing.windowSeconds + 5;
  return new Set(loads.map(({ nodes }) => nodes)).size * (20 + Math.min(150, timing.maxWarmUpSeconds)) +
    untuned.size * (beforeMeasuring + 5 * timing.windowSeconds) +
    loads.length * 2 * (beforeMeasuring + seconds) +
    schedule(lifeWorkloads).reduce((sum, { pairSeconds }) => sum + pairSeconds, 0);
}

/** A pair counts only if both runs are valid. An exception ends the benchmark, because its processes may be unusable. */
async function addPair(name: string, runSide: (side: Side) => Promise<Run>): Promise<void> {
  const result = results.workloads[name] ??= resultOf(results, name);
  const date = `${new Date().toISOString().slice(0, 16).replace("T", " ")} UTC`;
  const runs: Partial<Record<Side, Run>> = {};
  const { sides } = allWorkloads[names.indexOf(name)]!;
  const problems: string[] = [];
  for (const side of sidesInOrder(names.indexOf(name), result.pairs.length)) {
    const run = runs[side] = await runSide(side).catch(async (error) => {
      result.failures.push(`${date}, ${sides[side]}: ${messageOf(error).split("\n")[0]}`);
      await save();
      throw error;
    });
    console.log(`${name}, pair ${result.pairs.length + 1}, ${sides[side]}: ${runSummary(run)}`);
    problems.push(...(run.problems ?? []).map((problem) => `${date}, ${sides[side]}: ${problem}`));
  }
  if (problems.length === 0) result.pairs.push({ date, ours: runs.ours!, theirs: runs.theirs! });
  result.failures.push(...problems);
  await save();
}

async function runUnderLoad(setup: Setup): Promise<Run> {
  const { measured, warmUpSeconds } = await withLoad(setup, (measure) => measureSteadyState(measure, timing));
  return {
    figures: { ...figuresOf(setup.workload, measured), warmUpSeconds },
    limit: limitOf(setup.workload, measured),
    problems: problemsOf(setup.workload, measured),
  };
}

async function compareClusters(nodes: 1 | 3, clients: LoadClients): Promise<void> {
  const workloads = loadWorkloads.filter((workload) => workload.nodes === nodes);
  if (schedule(workloads).length === 0) return;
  await using ours = await startCluster(peers.ours, { nodes, directory });
  await using theirs = await startCluster(kafkaPeer(tools, LARGE_HEAP), { nodes, directory });
  const threads = new KafkaThreads();
  for (const workload of withOneRetry(workloads)) {
    const setups = {
      ours: { workload, clients, timing, cluster: ours },
      theirs: { workload, clients, timing, cluster: theirs },
    };
    const result = results.workloads[workload.name] ??= resultOf(results, workload.name);
    // Without a valid pair, earlier trials may have run on a cold Kafka or a busy machine.
    if (result.pairs.length === 0) result.threadTrials = await threads.tryAll(setups.theirs);
    const best = bestThreads(workload, result.threadTrials!);
    console.log(`${workload.name}: Kafka uses ${best.network} network and ${best.io} I/O threads`);
    await threads.set(setups.theirs, best);
    await addPair(workload.name, (side) => runUnderLoad(setups[side]));
  }
}

async function publish(): Promise<void> {
  const pages: Record<string, (text: string, results: Results) => string> = {
    [HEADLINES_PATH]: () => JSON.stringify(headlinesOf(results), null, 2),
    "README.md": readmeWithFigures,
    "src/manual/sizing.md": withCpuTable,
    "scripts/bench/peers/RESULTS.md": () => resultsPage(results),
  };
  for (const [path, update] of Object.entries(pages)) {
    await Deno.writeTextFile(root + path, update(await Deno.readTextFile(root + path), results));
    const { success, output } = await runProgram(Deno.execPath(), ["fmt", "-q", root + path]);
    if (!success) throw new Error(output);
    console.log(`updated ${path}`);
  }
}

console.log(`estimated duration: ${Math.ceil(estimatedSeconds() / 60)} min`);
for (const problem of conditionProblems(results.conditions)) console.log(`trial only: ${problem}`);
for (const { name, run } of schedule(lifeWorkloads)) {
  await addPair(name, async (side) => ({ figures: await run(side, peers, timing) }));
}
if (schedule(loadWorkloads).length > 0) {
  const clients = startLoadClients(tools.classPath);
  for (const nodes of [1, 3] as const) await compareClusters(nodes, clients);
}
await save();
console.log(`wrote ${out}/RESULTS.md`);
const obstacles = publicationProblems(results);
if (obstacles.length === 0) await publish();
else console.log(`not published: ${obstacles.join("; ")}`);
Deno.exit(schedule(allWorkloads).length > 0 ? 1 : 0);
