/**
 * Where the processor time of a request goes, the kernel's part and other threads included:
 *
 *     deno run -A scripts/bench/profile/processor.ts [--replicas] [--services N] [--only WORD] [--seconds S] [--rows N] [--samples FILE]
 *
 * perf takes samples of an executable that serves ready-made requests. Each is counted for the function of ours that
 * was running, or had called what was running. JavaScriptCore's JITDump says which function a piece of compiled code
 * is. `--replicas` samples three nodes under replicated loads. `--partitions N` samples them while Kafka's Java tools
 * produce to N partitions and consume them, and `--services N` under the load of many small services, with a `--rate` and a `--variant`.
 * `--samples` keeps the stacks. Needs Linux and perf.
 */

import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { consumerPerformance, prepareClients, producerPerformance } from "../peers/clients.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { produceFrame, run } from "../shared/load.ts";
import { buildLoad, startLoad, type Variant } from "../services/load.ts";
import { startSluice } from "../services/servers.ts";
import { compileNamed } from "./named_executable.ts";
import { numberOption, option } from "../shared/options.ts";
import { runClient, sleep } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import {
  type ReplicatedLoad,
  replicatedLoads,
  startNodes,
  withLoadTopic,
} from "../shared/replicated_loads.ts";
import { createTopic, TOPIC, type Workload, workloads } from "../shared/workloads.ts";

const SAMPLES_PER_SECOND = 2999;
const PERF_START_MS = 500;
/** Of a record of JITDump: its kind (0 is new code), its size, and for new code what its name comes after. */
const RECORD_HEADER_BYTES = 16;
const CODE_HEADER_BYTES = 56;

type Kind = "ours" | "runtime" | "kernel";

/** The lines that perf looks for in /tmp/perf-PID.map: address, size and name of each piece of compiled code. */
function symbolsOf(dump: Uint8Array<ArrayBuffer>): string {
  const view = new DataView(dump.buffer);
  const symbols = new Map<bigint, string>();
  for (let at = view.getUint32(8, true); at + CODE_HEADER_BYTES <= dump.length;) {
    const size = view.getUint32(at + 4, true);
    if (size < RECORD_HEADER_BYTES) break;
    if (view.getUint32(at, true) === 0) {
      const address = view.getBigUint64(at + 32, true);
      const codeBytes = view.getBigUint64(at + 40, true);
      const nameAt = at + CODE_HEADER_BYTES;
      const name = new TextDecoder().decode(dump.subarray(nameAt, dump.indexOf(0, nameAt)));
      // What is compiled later may take the place of code that was given up.
      symbols.set(
        address,
        `${address.toString(16)} ${codeBytes.toString(16)} ${name.replaceAll("\n", " ")}\n`,
      );
    }
    at += size;
  }
  return [...symbols.values()].join("");
}

/** What JITDump calls compiled code, of which thunks and the like are none of ours. */
const COMPILED = /JSC-(?:FTL|DFG|Baseline|WasmOMG|WasmBBQ): ([^+]*?)(?:#\w+)?(?:\+0x\w+)? \(/;

/** The function of ours that a frame is in; null for the runtime's and the kernel's. */
function functionOf(frame: string): string | null {
  const name = COMPILED.exec(frame)?.[1];
  return name === undefined ? null : name || "(anonymous)";
}

/** Samples by function and by what was running. `text` is what `perf script` prints. */
function countSamples(text: string): Map<string, Record<Kind, number>> {
  const counts = new Map<string, Record<Kind, number>>();
  for (const sample of text.split("\n\n")) {
    const [thread, ...frames] = sample.trim().split("\n");
    if (frames.length === 0) continue;
    const name = frames.map(functionOf).find((found) => found !== null) ?? `(${thread!.trim()})`;
    const count = counts.get(name) ?? { ours: 0, runtime: 0, kernel: 0 };
    const isOurs = functionOf(frames[0]!) !== null;
    count[frames[0]!.includes("[kernel") ? "kernel" : isOurs ? "ours" : "runtime"]++;
    counts.set(name, count);
  }
  return counts;
}

/** Samples the processes while `task` runs, and prints their time for each of the requests that `task` returns. */
async function sample(name: string, pids: readonly number[], task: () => Promise<number>): Promise<void> {
  const data = `${directory}/perf.data`;
  const options = ["-k", "mono", "-g", "-F", `${SAMPLES_PER_SECOND}`, "-p", pids.join(","), "-o", data];
  // perf records until the input of cat ends.
  const args = ["record", "--quiet", ...options, "--", "cat"];
  const recording = new Deno.Command("perf", { args, stdin: "piped" }).spawn();
  await sleep(PERF_START_MS);
  const requests = await task().finally(() => recording.stdin.close());
  await recording.status;
  for (const pid of pids) {
    const dump = [...Deno.readDirSync(directory)].find((file) => file.name.endsWith(`-${pid}.dump`))!.name;
    Deno.writeTextFileSync(`/tmp/perf-${pid}.map`, symbolsOf(Deno.readFileSync(`${directory}/${dump}`)));
  }
  const stdout = await runClient("perf", ["script", "-i", data, "-F", "comm,ip,sym,dso"], {
    timeoutMs: 120_000,
  });
  for (const pid of pids) Deno.removeSync(`/tmp/perf-${pid}.map`);
  if (option("samples") !== undefined) Deno.writeTextFileSync(option("samples")!, stdout, { append: true });
  print(name, countSamples(stdout), 1e6 / SAMPLES_PER_SECOND / requests);
}

async function profileCluster(executable: string, load: ReplicatedLoad): Promise<void> {
  await using nodes = await startNodes(await sluicePeer({ form: "executable", executable }), 3);
  await withLoadTopic(nodes, load, async (topic) => {
    await load.send(topic, 5 * load.batches);
    const pids = nodes.processes.map(({ pid }) => pid);
    await sample(`three replicas, ${load.name}`, pids, () => load.send(topic, 2 * load.batches));
  });
}

/** Kafka's performance tools on three replicas of many partitions. The figures are per MB. */
async function profileManyPartitions(executable: string): Promise<void> {
  const tools = await kafkaTools();
  if (tools === null) throw new Error("--partitions needs a JDK, and Maven with access to Kafka's jars");
  const clients = await prepareClients(tools);
  await using nodes = await startNodes(await sluicePeer({ form: "executable", executable }), 3);
  const pids = nodes.processes.map(({ pid }) => pid);
  const records = 240_000;
  for (let runsLeft = numberOption("runs", 6); runsLeft > 0; runsLeft--) {
    await withLoadTopic(
      nodes,
      { partitions: numberOption("partitions", 200) },
      async ({ bootstrap, name }) => {
        const load = {
          bootstrap,
          topic: name,
          records,
          recordBytes: 1000,
          acks: "all",
          configs: {},
        } as const;
        for (
          const [phase, send] of [["produce", producerPerformance], ["consume", consumerPerformance]] as const
        ) {
          const task = () => send(clients, load).then(() => records / 1000);
          await (runsLeft === 1 ? sample(`three replicas, ${phase} 1 MB`, pids, task) : task());
        }
      },
    );
  }
  await clients.java.stop();
}

async function profileServices(executable: string, services: number): Promise<void> {
  const [rate, variant] = [numberOption("rate", 1_000), (option("variant") ?? "plain") as Variant];
  await using servers = await startSluice([executable], { services, isSecure: variant === "secure" });
  await using load = startLoad(await buildLoad(directory), { servers, services, rate, variant });
  await sleep(numberOption("warm-up", 90) * 1000);
  await sample(`${services} services, one record`, servers.pids, async () => {
    const before = await load.totals();
    await sleep(numberOption("seconds", 10) * 1000);
    return (await load.totals()).acknowledged - before.acknowledged;
  });
}

async function profile(executable: string, workload: Workload): Promise<void> {
  const { name, load } = workload;
  const seconds = numberOption("seconds", 5);
  const broker = await startBroker(undefined, executable);
  const { port, pid } = broker;
  try {
    await createTopic(port, workload);
    const frame = produceFrame(TOPIC, { count: 980, size: 1010 });
    await run({ connections: 2, pipelined: 2, frame, seconds: 0.3, port });
    // By then JavaScriptCore has compiled nearly everything that it will.
    await run({ ...load, port, seconds: 8 });
    await sample(name, [pid], async () => (await run({ ...load, port, seconds })).requests);
  } finally {
    await broker.stop();
  }
}

function print(name: string, counts: Map<string, Record<Kind, number>>, usPerSample: number): void {
  const rows = [...counts].map(([of, { ours, runtime, kernel }]) => ({
    of,
    times: [ours + runtime + kernel, ours, runtime, kernel].map((samples) => samples * usPerSample),
  })).sort((a, b) => b.times[0]! - a.times[0]!);
  const sums = [0, 1, 2, 3].map((column) => rows.reduce((sum, { times }) => sum + times[column]!, 0));
  console.log(`\n${name}: µs a request, in all, of ours, of the runtime, of the kernel`);
  for (
    const { of, times } of [{ of: "everything", times: sums }, ...rows.slice(0, numberOption("rows", 30))]
  ) {
    console.log(`${times.map((us) => us.toFixed(2).padStart(9)).join("")}  ${of}`);
  }
}

const directory = await Deno.makeTempDir({ prefix: "sluice-processor-" });
try {
  const executable = await compileNamed(`${directory}/sluice`);
  Deno.env.set("BUN_JSC_useJITDump", "1");
  Deno.env.set("BUN_JSC_jitDumpDirectory", directory);
  const isChosen = ({ name }: { readonly name: string }) => name.includes(option("only") ?? "");
  if (option("partitions") !== undefined) await profileManyPartitions(executable);
  else if (option("services") !== undefined) await profileServices(executable, numberOption("services", 50));
  else if (Deno.args.includes("--replicas")) {
    for (const load of replicatedLoads.filter(isChosen)) await profileCluster(executable, load);
  } else for (const workload of workloads.filter(isChosen)) await profile(executable, workload);
} finally {
  Deno.removeSync(directory, { recursive: true });
}
