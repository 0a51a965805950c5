/**
 * What a record costs under the load of many small services, on three nodes of each contender:
 *
 *     deno run -A scripts/bench/services/main.ts CONTENDER... [--services N,...] [--rates N,...] [--variants NAME,...] [--warm-up S] [--max-warm-up S] [--seconds S] [--pairs N] [--together]
 *
 * A contender is `kafka`, `deno`, `node`, or the path of an executable. All stay up, so that they stay
 * warm, and get the load in turn. Each number of services has its own cluster of each contender. The ratios are to the
 * first cluster. With `--together`, all get their load at the same time, so that the machine's noise hits all alike;
 * that resolves differences of a few percent. It needs Go.
 */

import { BUNDLE_ENTRY, bundleForDeno } from "../../build/deno_bundle.ts";
import { root } from "../../checks/check.ts";
import { denoPath } from "../../runtimes.ts";
import { numberOption, option } from "../shared/options.ts";
import { median, spread } from "../shared/statistics.ts";
import {
  COMPILERS,
  cpuSeconds,
  residentBytes,
  sleep,
  wakeUps,
  WARM_COMPILER_SHARE,
  watchCompilerShare,
} from "../peers/process.ts";
import { buildLoad, GROUPS_PER_SERVICE, startLoad, type Variant, VARIANTS } from "./load.ts";
import { type Servers, startKafka, startSluice } from "./servers.ts";

const SIZES = (option("services") ?? "50").split(",").map(Number);
/** Records per second. The first rate is also that of the warm-up. */
const RATES = (option("rates") ?? "1000").split(",").map(Number);
const CHOSEN_VARIANTS = (option("variants") ?? "plain").split(",") as Variant[];
/** The time in which the groups of a new load form. */
const SETTLE_SECONDS = numberOption("settle", 10);
const WARM_UP_SECONDS = numberOption("warm-up", 90);
/** At a low rate, a JVM compiles for a very long time. */
const MAX_WARM_UP_SECONDS = numberOption("max-warm-up", 600);
const SECONDS = numberOption("seconds", 30);
const PAIRS = numberOption("pairs", 3);
const IS_TOGETHER = Deno.args.includes("--together");
/** A run counts only if the stored and the received records are this close to the offered load. */
const TOLERANCE = 0.1;
const COMPARED = ["CPU time, µs", "median latency, ms", "p99 latency, ms"] as const;

type Load = ReturnType<typeof startLoad>;
/** The figures of one run, by their labels. */
type Counts = ReadonlyMap<string, number>;

interface Cluster {
  readonly name: string;
  readonly services: number;
  readonly servers: Servers;
}

/** A JVM gets more time, until its JIT compiler has settled. */
async function warmUp({ pids }: Servers): Promise<void> {
  const endMs = performance.now() + MAX_WARM_UP_SECONDS * 1000;
  await sleep(WARM_UP_SECONDS * 1000);
  if (!Deno.readTextFileSync(`/proc/${pids[0]}/comm`).startsWith("java")) return;
  for (let share = 1; share >= WARM_COMPILER_SHARE && performance.now() < endMs;) {
    const compilerShare = watchCompilerShare(pids);
    await sleep(15_000);
    share = compilerShare();
  }
}

/** Returns null if the load was not steady, for example because a contender was still catching up. */
async function measure(servers: Servers, load: Load, rate: number): Promise<Counts | null> {
  const sample = async () => ({
    ...await load.totals(),
    cpu: cpuSeconds(servers.pids),
    wakeUps: wakeUps(servers.pids),
  });
  const before = await sample();
  const compilerShare = watchCompilerShare(servers.pids, COMPILERS);
  await sleep(SECONDS * 1000);
  const after = await sample();
  const records = after.acknowledged - before.acknowledged;
  const received = after.received - before.received;
  // A low rate has few records, whose number varies more.
  const expected = SECONDS * rate;
  const slack = Math.max(TOLERANCE * expected, 4 * Math.sqrt(expected));
  if ([records, received / GROUPS_PER_SERVICE].some((count) => Math.abs(count - expected) > slack)) {
    console.error(`the load is not steady: ${records} records were stored and ${received} received`);
    return null;
  }
  return new Map([
    [COMPARED[0], (after.cpu - before.cpu) * 1e6 / records],
    [COMPARED[1], after.medianMs],
    [COMPARED[2], after.p99Ms],
    ["wake-ups of the main threads", (after.wakeUps - before.wakeUps) / records],
    ["share of the JIT compilers", compilerShare()],
    ["cores in total", (after.cpu - before.cpu) / SECONDS],
    ["resident memory in total, MiB", residentBytes(servers.pids) / 2 ** 20],
  ]);
}

function report(clusters: readonly Cluster[], runs: readonly (readonly Counts[])[], title: string): void {
  const names = clusters.map(({ name }) => name);
  const medians = (row: string) =>
    names.map((name, at) => [name, Number(median(runs[at]!.map((one) => one.get(row)!)).toFixed(2))]);
  console.log(title);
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
  const setup = { services, isSecure: CHOSEN_VARIANTS.includes("secure") };
  if (name === "kafka") return await startKafka(setup);
  if (name === "node") return await startSluice(["node", `${root}src/package/sluice.js`], setup);
  if (name !== "deno") return await startSluice([name], setup);
  await bundleForDeno(directory);
  return await startSluice(
    [denoPath(), "run", "-A", "--no-config", `${directory}/${BUNDLE_ENTRY}`],
    setup,
  );
}

/** Runs `task` for each item: in turn, or at the same time with `--together`. */
async function forEach<T>(items: readonly T[], task: (item: T, at: number) => Promise<void>): Promise<void> {
  if (IS_TOGETHER) await Promise.all(items.map(task));
  else for (const [at, item] of items.entries()) await task(item, at);
}

async function compare(
  clusters: readonly Cluster[],
  { program, variant }: { program: string; variant: Variant },
): Promise<void> {
  const running = new Map<Cluster, { readonly load: Load; readonly rate: number }>();
  const stop = async (cluster: Cluster) => {
    await running.get(cluster)?.load[Symbol.asyncDispose]();
    running.delete(cluster);
  };
  /** With `--together` a load keeps running, because the members of a stopped one stay in their groups for a while. */
  const withLoad = async (cluster: Cluster, rate: number, task: (load: Load) => Promise<void>) => {
    if (running.get(cluster)?.rate !== rate) {
      await stop(cluster);
      running.set(cluster, { load: startLoad(program, { ...cluster, rate, variant }), rate });
      await sleep(SETTLE_SECONDS * 1000);
    }
    await task(running.get(cluster)!.load);
    if (!IS_TOGETHER) await stop(cluster);
  };
  await using stack = new AsyncDisposableStack();
  for (const cluster of clusters) stack.defer(() => stop(cluster));
  await forEach(clusters, (cluster) => withLoad(cluster, RATES[0]!, () => warmUp(cluster.servers)));
  for (const rate of RATES) {
    const runs = clusters.map((): Counts[] => []);
    for (let attempt = 0; runs[0]!.length < PAIRS; attempt++) {
      if (attempt === 3 * PAIRS) {
        throw new Error(`a contender cannot keep up with ${rate} records per second`);
      }
      const pair = new Map<number, Counts>();
      await forEach(clusters, (cluster, at) =>
        withLoad(cluster, rate, async (load) => {
          const { name, servers } = cluster;
          const measured = await measure(servers, load, rate);
          if (measured === null) return;
          console.error(name, COMPARED.map((row) => `${row}: ${measured.get(row)!.toFixed(1)}`).join("; "));
          pair.set(at, measured);
        }));
      if (pair.size === clusters.length) { for (const [at, figures] of pair) runs[at]!.push(figures); }
    }
    report(clusters, runs, `Per record of the variant "${variant}", at ${rate} records per second:`);
  }
}

const unknown = CHOSEN_VARIANTS.find((variant) => !VARIANTS.includes(variant));
if (unknown !== undefined) throw new Error(`invalid variant "${unknown}"; expected ${VARIANTS.join(", ")}`);
const contenders = Deno.args.filter((word) => /\/|^(kafka|deno|node)$/.test(word));
if (contenders.length === 0) throw new Error("missing contender; expected kafka, deno, node or a path");
const directory = await Deno.makeTempDir({ prefix: "sluice-services-" });
try {
  const program = await buildLoad(directory);
  await using stack = new AsyncDisposableStack();
  const clusters: Cluster[] = [];
  for (const services of SIZES) {
    for (const contender of contenders) {
      const servers = stack.use(await start(contender, services));
      clusters.push({ name: `${contender} (${services})`, services, servers });
    }
  }
  for (const variant of CHOSEN_VARIANTS) await compare(clusters, { program, variant });
} finally {
  await Deno.remove(directory, { recursive: true });
}
Deno.exit(0);
