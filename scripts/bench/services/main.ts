/**
 * What a record costs under the load of many small services, on three nodes of each contender:
 *
 *     deno run -A scripts/bench/services/main.ts CONTENDER... [--services N,...] [--rates N,...] [--warm-up S] [--seconds S] [--pairs N] [--counts]
 *
 * A contender is `bare`, `kafka`, `deno`, `node`, or the path of an executable. All stay up, so that they stay
 * warm, and get the load in turn. Each number of services has its own cluster of each contender. The ratios are to the
 * first cluster. It needs Go. `--counts` needs `perf`, and works for `bare` and for Bun builds.
 */

import { BUNDLE_ENTRY, bundleForDeno } from "../../build/deno_bundle.ts";
import { root } from "../../checks/check.ts";
import { denoPath } from "../../runtimes.ts";
import { numberOption, option } from "../shared/options.ts";
import { median, spread } from "../shared/statistics.ts";
import {
  cpuSeconds,
  residentBytes,
  sleep,
  wakeUps,
  WARM_COMPILER_SHARE,
  watchCompilerShare,
} from "../peers/process.ts";
import {
  allocationRate,
  type Counts,
  installAllocationProbe,
  requestCounts,
  systemCallRates,
} from "./counts.ts";
import { buildLoad, GROUPS_PER_SERVICE, startLoad } from "./load.ts";
import { type Servers, startBare, startKafka, startSluice } from "./servers.ts";

const SIZES = (option("services") ?? "50").split(",").map(Number);
/** Records per second. The first rate is also that of the warm-up. */
const RATES = (option("rates") ?? "1000").split(",").map(Number);
/** The time in which the groups of a new load form. */
const SETTLE_SECONDS = numberOption("settle", 10);
const WARM_UP_SECONDS = numberOption("warm-up", 90);
const SECONDS = numberOption("seconds", 30);
const WITH_COUNTS = Deno.args.includes("--counts");
/** A run counts only if the stored and the received records are this close to the offered load. */
const TOLERANCE = 0.1;
const COMPARED = ["CPU time, µs", "median latency, ms", "p99 latency, ms"] as const;

type Load = ReturnType<typeof startLoad>;

interface Cluster {
  readonly name: string;
  readonly services: number;
  readonly servers: Servers;
}

/** A JVM gets more time, until its JIT compiler has settled. */
async function warmUp({ pids }: Servers): Promise<void> {
  await sleep(WARM_UP_SECONDS * 1000);
  if (!Deno.readTextFileSync(`/proc/${pids[0]}/comm`).startsWith("java")) return;
  for (let share = 1; share >= WARM_COMPILER_SHARE;) {
    const compilerShare = watchCompilerShare(pids);
    await sleep(15_000);
    share = compilerShare();
  }
}

async function measure(servers: Servers, load: Load, rate: number): Promise<Counts> {
  const sample = async () => ({
    ...await load.totals(),
    cpu: cpuSeconds(servers.pids),
    wakeUps: wakeUps(servers.pids),
  });
  const before = await sample();
  await sleep(SECONDS * 1000);
  const after = await sample();
  const records = after.acknowledged - before.acknowledged;
  const received = after.received - before.received;
  // A low rate has few records, whose number varies more.
  const expected = SECONDS * rate;
  const slack = Math.max(TOLERANCE * expected, 4 * Math.sqrt(expected));
  if ([records, received / GROUPS_PER_SERVICE].some((count) => Math.abs(count - expected) > slack)) {
    throw new Error(`the load is not steady: ${records} records were stored and ${received} received`);
  }
  return new Map([
    [COMPARED[0], (after.cpu - before.cpu) * 1e6 / records],
    [COMPARED[1], after.medianMs],
    [COMPARED[2], after.p99Ms],
    ["wake-ups of the main threads", (after.wakeUps - before.wakeUps) / records],
    ["cores in total", (after.cpu - before.cpu) / SECONDS],
    ["resident memory in total, MiB", residentBytes(servers.pids) / 2 ** 20],
  ]);
}

/** These are counted after the measurement, because counting costs CPU time. */
async function count(servers: Servers, load: Load, rate: number): Promise<Counts> {
  const [requestsBefore, before] = [await requestCounts(servers), await load.totals()];
  const systemCalls = await systemCallRates(servers, SECONDS);
  const [requests, after] = [await requestCounts(servers), await load.totals()];
  const records = after.acknowledged - before.acknowledged;
  return new Map([
    ...[...requests].map(([name, count]) => [name, (count - requestsBefore.get(name)!) / records] as const),
    ...[...systemCalls].map(([name, calls]) => [name, calls / rate] as const),
    ["allocated objects", await allocationRate(servers, directory) / rate],
  ]);
}

function report(clusters: readonly Cluster[], runs: readonly (readonly Counts[])[], rate: number): void {
  const names = clusters.map(({ name }) => name);
  const medians = (row: string) =>
    names.map((name, at) => [name, Number(median(runs[at]!.map((one) => one.get(row)!)).toFixed(2))]);
  console.log(`Per record, at ${rate} records per second:`);
  console.table(
    Object.fromEntries([...runs[0]![0]!.keys()].map((row) => [row, Object.fromEntries(medians(row))])),
  );
  for (const [at, name] of [...names.entries()].slice(1)) {
    for (const row of COMPARED) {
      const ratios = runs[at]!.map((one, pair) => one.get(row)! / runs[0]![pair]!.get(row)!);
      console.log(`${row}, ${name} / ${names[0]}: ${spread(ratios)}`);
    }
  }
}

async function start(name: string, services: number): Promise<Servers> {
  if (name === "bare") return await startBare();
  if (name === "kafka") return await startKafka(services);
  if (name === "node") return await startSluice(["node", `${root}src/package/sluice.js`], services);
  if (name !== "deno") return await startSluice([name], services);
  await bundleForDeno(directory);
  return await startSluice(
    [denoPath(), "run", "-A", "--no-config", `${directory}/${BUNDLE_ENTRY}`],
    services,
  );
}

const contenders = Deno.args.filter((word) => /\/|^(bare|kafka|deno|node)$/.test(word));
if (contenders.length === 0) throw new Error("missing contender; expected bare, kafka, deno, node or a path");
const directory = await Deno.makeTempDir({ prefix: "sluice-services-" });
try {
  const program = await buildLoad(directory);
  if (WITH_COUNTS) installAllocationProbe(directory);
  await using stack = new AsyncDisposableStack();
  const clusters: Cluster[] = [];
  for (const services of SIZES) {
    for (const contender of contenders) {
      const servers = stack.use(await start(contender, services));
      await using _load = startLoad(program, { port: servers.port, services, rate: RATES[0]! });
      await warmUp(servers);
      clusters.push({ name: `${contender} (${services})`, services, servers });
    }
  }
  for (const rate of RATES) {
    const runs = clusters.map((): Counts[] => []);
    for (let pair = 0; pair < numberOption("pairs", 3); pair++) {
      for (const [at, { name, services, servers }] of clusters.entries()) {
        await using load = startLoad(program, { port: servers.port, services, rate });
        await sleep(SETTLE_SECONDS * 1000);
        const figures = new Map([
          ...await measure(servers, load, rate),
          ...WITH_COUNTS ? await count(servers, load, rate) : [],
        ]);
        console.error(name, COMPARED.map((row) => `${row}: ${figures.get(row)!.toFixed(1)}`).join("; "));
        runs[at]!.push(figures);
      }
    }
    report(clusters, runs, rate);
  }
} finally {
  await Deno.remove(directory, { recursive: true });
}
Deno.exit(0);
