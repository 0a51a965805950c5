/**
 * Where the processor time of a request goes, the kernel's part and other threads included:
 *
 *     deno run -A scripts/bench/processor.ts [--only WORD] [--seconds S] [--rows N]
 *
 * perf takes samples of an executable that serves ready-made requests. Each is counted for the function of ours that
 * was running, or had called what was running. JavaScriptCore's JITDump says which function a piece of compiled code
 * is. Needs Linux and perf.
 */

import { startBroker } from "../testing/start_broker.ts";
import { produceFrame, run } from "./load.ts";
import { compileNamed } from "./named_executable.ts";
import { numberOption, option } from "./options.ts";
import { runClient } from "./peers/process.ts";
import { createTopic, TOPIC, type Workload, workloads } from "./workloads.ts";

const SAMPLES_PER_SECOND = 2999;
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

async function profile(executable: string, workload: Workload, directory: string): Promise<void> {
  const { name, load } = workload;
  Deno.env.set("BUN_JSC_useJITDump", "1");
  Deno.env.set("BUN_JSC_jitDumpDirectory", directory);
  const seconds = numberOption("seconds", 5);
  const broker = await startBroker(undefined, executable);
  const { port, pid } = broker;
  const data = `${directory}/perf.data`;
  let requests = 0;
  try {
    await createTopic(port, workload);
    const frame = produceFrame(TOPIC, { count: 980, size: 1010 });
    await run({ connections: 2, pipelined: 2, frame, seconds: 0.3, port });
    // By then JavaScriptCore has compiled nearly everything that it will.
    await run({ ...load, port, seconds: 8 });
    const options = ["-k", "mono", "-g", "-F", `${SAMPLES_PER_SECOND}`, "-p", `${pid}`, "-o", data];
    const recording = runClient("perf", ["record", ...options, "--", "sleep", `${seconds}`], {
      timeoutMs: seconds * 1000 + 60_000,
    });
    requests = (await run({ ...load, port, seconds })).requests;
    await recording;
  } finally {
    await broker.stop();
  }
  const dump = [...Deno.readDirSync(directory)].find((file) => file.name.endsWith(`-${pid}.dump`))!.name;
  const map = `/tmp/perf-${pid}.map`;
  Deno.writeTextFileSync(map, symbolsOf(Deno.readFileSync(`${directory}/${dump}`)));
  const stdout = await runClient("perf", ["script", "-i", data, "-F", "comm,ip,sym,dso"], {
    timeoutMs: 120_000,
  });
  Deno.removeSync(map);
  print(name, countSamples(stdout), 1e6 / SAMPLES_PER_SECOND / requests);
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
  for (const workload of workloads.filter(({ name }) => name.includes(option("only") ?? ""))) {
    await profile(executable, workload, directory);
  }
} finally {
  Deno.removeSync(directory, { recursive: true });
}
