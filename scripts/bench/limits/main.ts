/**
 * `deno task limits`: what others wait for while one client asks for too much. Beside a steady producer and consumer it
 * runs each of the {@link offenders}, and compares the longest waits with those of the same load alone.
 *
 *     deno task limits [--topics 1000] [--only TEXT] [--config NAME=VALUE]
 *
 * It starts a broker of its own, or the executable that SLUICE_BINARY names. On a busy machine the column "at work"
 * counts: the p99.9 of the same waits without the time in which a thread stood ready and had no processor.
 */

import { fileURLToPath } from "node:url";
import { numberArgument, taskArguments, TEXT } from "../../arguments.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { fetchFrame, produceFrame, run } from "../shared/load.ts";
import { offenders, prepare } from "./offenders.ts";
import type { Target } from "./offending_client.ts";
import { peakBytes, resetPeak, residentBytes, sleep, withChildren } from "../peers/process.ts";
import { quantile } from "../shared/statistics.ts";

const STEADY_TOPIC = "steady";
const RECORDS = { count: 10, size: 1000 };
const PAUSE_MS = 5;

/** How long a thread has stood ready without a processor, in milliseconds. */
const withoutProcessorMs = (thread: string) => {
  return Number(Deno.readTextFileSync(`/proc/${thread}/schedstat`).split(" ")[1]) / 1e6;
};

/** How long an answer took, and how much of that neither the broker's thread nor this one lacked a processor. */
interface Wait {
  readonly ms: number;
  readonly workMs: number;
}

/** Asks again and again, with a short pause, and takes down how long each answer took. */
async function askSteadily(
  { port, pid }: { readonly port: number; readonly pid: number },
  frame: Uint8Array,
  signal: AbortSignal,
): Promise<Wait[]> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port });
  const waits: Wait[] = [];
  const buffer = new Uint8Array(256 * 1024);
  const lackedMs = () => withoutProcessorMs("thread-self") + withoutProcessorMs(`${pid}/task/${pid}`);
  while (!signal.aborted) {
    const lackedBeforeMs = lackedMs();
    const sentMs = performance.now();
    await connection.write(frame);
    let received = 0;
    for (let wanted = Infinity; received < wanted;) {
      const count = await connection.read(buffer);
      if (count === null) throw new Error("the steady client lost its connection");
      if (received === 0) wanted = 4 + new DataView(buffer.buffer).getInt32(0);
      received += count;
    }
    const ms = performance.now() - sentMs;
    waits.push({ ms, workMs: Math.max(0, ms - (lackedMs() - lackedBeforeMs)) });
    await sleep(PAUSE_MS);
  }
  connection.close();
  return waits;
}

/** What kept everybody waiting for this long or longer is named, in seconds. */
const LONG_TURN_S = 0.02;

/** The longest turns of the last five minutes, as the broker tells them: what took how many seconds. */
async function longTurns({ httpPort }: Target): Promise<Map<string, number>> {
  const page = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
  const lines = page.matchAll(/^sluice_longest_turn_seconds\{of="(.*)"\} (.*)$/gm);
  return new Map(Array.from(lines, ([, of, seconds]) => [of!, Number(seconds)]));
}

/** One offender beside the steady load. */
async function measure(name: string, target: Target, pid: number) {
  const steady = new AbortController();
  const turnsBefore = await longTurns(target);
  resetPeak([pid]);
  const frames = [produceFrame(STEADY_TOPIC, RECORDS), fetchFrame(STEADY_TOPIC, 10_000)];
  const waiting = frames.map((frame) => askSteadily({ port: target.port, pid }, frame, steady.signal));
  await sleep(500);
  // The helpers of schemas come and go, and count as memory of the node.
  let withHelpers = 0;
  const sample = () => {
    try {
      withHelpers = Math.max(withHelpers, residentBytes(withChildren(pid)));
    } catch {
      // One has just ended.
    }
  };
  const sampling = name.startsWith("schemas") ? setInterval(sample, 50) : undefined;
  const startedMs = performance.now();
  const words = [name, target.port, target.httpPort, target.topics].map(String);
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", fileURLToPath(new URL("offenders.ts", import.meta.url)), ...words],
  }).output();
  const tookMs = performance.now() - startedMs;
  await sleep(500);
  steady.abort();
  clearInterval(sampling);
  const waits = (await Promise.all(waiting)).flat();
  const answer = new TextDecoder().decode(stdout).trim() || new TextDecoder().decode(stderr).split("\n")[0]!;
  const all = waits.map(({ ms }) => ms);
  return {
    p999Ms: quantile(all, 0.999),
    maxMs: quantile(all, 1),
    workMs: quantile(waits.map(({ workMs }) => workMs), 0.999),
    tookMs,
    answer,
    peak: Math.max(withHelpers, peakBytes([pid])),
    turns: [...await longTurns(target)].filter(([of, seconds]) =>
      seconds >= LONG_TURN_S && seconds > (turnsBefore.get(of) ?? 0)
    ),
  };
}

const { values } = taskArguments(import.meta, {
  topics: TEXT,
  only: TEXT,
  config: { ...TEXT, multiple: true },
});
const topicCount = numberArgument("topics", values.topics, 1000);
const config = (values.config ?? []).flatMap((setting) => ["--set", setting]);
// Whoever writes thousands of transactions here has no coordinator that knows of them.
const unverified = ["--set", "transaction.partition.verification.enable=false"];
const broker = await startBroker(["--ephemeral", "--http", "127.0.0.1:0", ...unverified, ...config]);
try {
  const target = { port: broker.port, httpPort: broker.httpPort!, topics: topicCount };
  await prepare(target);
  const frame = produceFrame(STEADY_TOPIC, RECORDS);
  await run({ port: broker.port, connections: 1, pipelined: 1, frame, seconds: 1 }).catch(() => {});
  let aloneMs = 0;
  console.log("p99.9 ms   ratio   max ms  at work   memory MB   took ms   offender: answer");
  for (const name of Object.keys(offenders)) {
    if (name !== "nothing" && !name.includes(values.only ?? "")) continue;
    const { p999Ms, maxMs, workMs, tookMs, answer, peak, turns } = await measure(name, target, broker.pid);
    if (name === "nothing") aloneMs = p999Ms;
    const cells = [p999Ms.toFixed(1), (p999Ms / aloneMs).toFixed(1), maxMs.toFixed(1), workMs.toFixed(1)];
    const [wait, ratio, most, work] = cells.map((cell) => cell.padStart(8));
    const memory = (peak / 1e6).toFixed(0).padStart(10);
    console.log(
      `${wait}${ratio}${most} ${work}  ${memory}${tookMs.toFixed(0).padStart(10)}   ${name}: ${answer}`,
    );
    for (const [of, seconds] of turns) {
      console.log(`${(seconds * 1000).toFixed(0).padStart(8)} ms at once: ${of}`);
    }
  }
} finally {
  await broker.stop();
}
