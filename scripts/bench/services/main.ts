/**
 * What a record costs under the load of many small services, on three bare nodes and on three nodes of each executable:
 *
 *     deno run -A scripts/bench/services/main.ts EXECUTABLE... [--services N] [--rate N] [--warm-up S] [--seconds S] [--pairs N]
 *
 * The clusters run one after the other. It needs Go, `perf`, and executables that were built with Bun.
 */

import { numberOption } from "../shared/options.ts";
import { median, spread } from "../shared/statistics.ts";
import { endWithUs } from "../peers/peer.ts";
import { cpuSeconds, runClient, sleep, wakeUps } from "../peers/process.ts";
import {
  allocationRate,
  type Counts,
  installAllocationProbe,
  requestCounts,
  systemCallRates,
} from "./counts.ts";
import { type Servers, startBare, startSluice } from "./servers.ts";

const SERVICES = numberOption("services", 50);
const RATE = numberOption("rate", 1_000);
const WARM_UP_SECONDS = numberOption("warm-up", 90);
const SECONDS = numberOption("seconds", 30);
const GROUPS_PER_SERVICE = 2;
/** A run counts only if the stored and the received records are this close to the offered load. */
const TOLERANCE = 0.1;
const CPU_TIME = "CPU time, µs";

/** Starts the clients. `totals` returns how many records they have stored and received so far. */
function startLoad(program: string, { port }: Servers) {
  const args = [`127.0.0.1:${port}`, String(SERVICES), String(RATE)];
  const child = new Deno.Command(program, { args, stdin: "piped", stdout: "piped" }).spawn();
  endWithUs(child);
  const [input, output] = [
    child.stdin.getWriter(),
    child.stdout.pipeThrough(new TextDecoderStream()).getReader(),
  ];
  return {
    async totals(): Promise<{ readonly acknowledged: number; readonly received: number }> {
      await input.write(Uint8Array.of(0x0a));
      const { value } = await output.read();
      if (value === undefined) throw new Error("the load has exited");
      return JSON.parse(value);
    },
    [Symbol.asyncDispose]: () => child[Symbol.asyncDispose](),
  };
}

/** Returns the counts per record. System calls and allocations are counted afterwards, because that costs CPU time. */
async function measure(servers: Servers, directory: string): Promise<Counts> {
  await using load = startLoad(`${directory}/load`, servers);
  const sample = async () => ({
    ...await load.totals(),
    cpu: cpuSeconds(servers.pids),
    wakeUps: wakeUps(servers.pids),
  });
  // The first scrape loads code, which must not count.
  await requestCounts(servers);
  await sleep(WARM_UP_SECONDS * 1000);
  const requestsBefore = await requestCounts(servers);
  const before = await sample();
  await sleep(SECONDS * 1000);
  const after = await sample();
  const requests = await requestCounts(servers);
  // A scrape takes time, during which the requests go on.
  const scrapedRecords = (await load.totals()).acknowledged - before.acknowledged;
  const records = after.acknowledged - before.acknowledged;
  const received = after.received - before.received;
  if (
    [records, received / GROUPS_PER_SERVICE].some((count) => Math.abs(count / SECONDS / RATE - 1) > TOLERANCE)
  ) {
    throw new Error(`the load is not steady: ${records} records were stored and ${received} received`);
  }
  const systemCalls = await systemCallRates(servers, SECONDS);
  return new Map([
    [CPU_TIME, (after.cpu - before.cpu) * 1e6 / records],
    ...[...requests].map(([name, count]) =>
      [name, (count - requestsBefore.get(name)!) / scrapedRecords] as const
    ),
    ...[...systemCalls].map(([name, rate]) => [name, rate / RATE] as const),
    ["wake-ups", (after.wakeUps - before.wakeUps) / records],
    ["allocated objects", await allocationRate(servers, directory) / RATE],
  ]);
}

function report(names: readonly string[], runs: readonly (readonly Counts[])[]): void {
  const medians = (row: string) =>
    names.map((name, at) => [name, Number(median(runs[at]!.map((one) => one.get(row)!)).toFixed(2))]);
  console.log(`Per record, with ${SERVICES} services and ${RATE} records per second:`);
  console.table(
    Object.fromEntries([...runs[0]![0]!.keys()].map((row) => [row, Object.fromEntries(medians(row))])),
  );
  for (const [at, name] of [...names.entries()].slice(1)) {
    const ratios = runs[at]!.map((one, pair) => one.get(CPU_TIME)! / runs[0]![pair]!.get(CPU_TIME)!);
    console.log(`${name}: ${spread(ratios)} times the CPU time of the bare nodes`);
  }
}

const executables = Deno.args.filter((word) => word.includes("/"));
const directory = await Deno.makeTempDir({ prefix: "sluice-services-" });
try {
  const build = ["build", "-C", `${import.meta.dirname}/load`, "-o", `${directory}/load`, "."];
  await runClient("go", build, { timeoutMs: 600_000 });
  installAllocationProbe(directory);
  const starts = [startBare, ...executables.map((executable) => () => startSluice(executable, SERVICES))];
  const runs = starts.map((): Counts[] => []);
  for (let pair = 0; pair < numberOption("pairs", 3); pair++) {
    for (const [at, start] of starts.entries()) {
      await using servers = await start();
      runs[at]!.push(await measure(servers, directory));
    }
  }
  report(["bare", ...executables], runs);
} finally {
  await Deno.remove(directory, { recursive: true });
}
Deno.exit(0);
