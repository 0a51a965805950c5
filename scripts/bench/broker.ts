/**
 * The broker against the bare server (bare_server.ts) under the same load, in turn, in one run:
 * `deno run -A scripts/bench/broker.ts [--rounds N] [--seconds S]`. With SLUICE_BINARY set, that executable is
 * measured instead of the sources. Ratios count; absolute figures depend on the machine and its neighbours.
 */

import { startBroker } from "../testing/start_broker.ts";
import { produceFrame, run } from "./load.ts";
import { createTopic, TOPIC, workloads } from "./workloads.ts";
import { numberOption } from "./options.ts";
import { median, spread } from "./statistics.ts";

const rounds = numberOption("rounds", 5);
const seconds = numberOption("seconds", 2);

async function startBare(): Promise<{ port: number; stop: () => Promise<void> }> {
  const directory = Deno.makeTempDirSync();
  const script = new URL("./bare_server.ts", import.meta.url).pathname;
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", script, `${directory}/file`],
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
  const reader = child.stdout.getReader();
  const { value } = await reader.read();
  reader.releaseLock();
  return {
    port: Number(new TextDecoder().decode(value)),
    async stop() {
      child.kill("SIGTERM");
      await child.stdout.cancel();
      await child.status;
      Deno.removeSync(directory, { recursive: true });
    },
  };
}

console.log(`${rounds} rounds of ${seconds} s each, broker and bare server in turn\n`);
for (const { name, load, figure } of workloads) {
  const figures: { broker: number; bare: number; p99: number }[] = [];
  const broker = await startBroker();
  const bare = await startBare();
  try {
    await createTopic(broker.port);
    // Something to read, and code that is warm.
    const warmUp = {
      connections: 2,
      pipelined: 2,
      frame: produceFrame(TOPIC, { count: 980, size: 1010 }),
      seconds: 0.5,
    };
    await run({ ...warmUp, port: broker.port });
    await run({ ...warmUp, port: bare.port });
    for (let round = 0; round < rounds; round++) {
      const ours = await run({ ...load, port: broker.port, seconds });
      const theirs = await run({ ...load, port: bare.port, seconds });
      figures.push({ broker: ours[figure], bare: theirs[figure], p99: ours.p99Ms });
    }
  } finally {
    await broker.stop();
    await bare.stop();
  }
  const ratios = figures.map((one) => one.broker / one.bare);
  const unit = figure === "megabytesPerSecond" ? "MB/s" : "requests/s";
  console.log(
    `${name.padEnd(32)} broker ${Math.round(median(figures.map((one) => one.broker)))} ${unit}, ` +
      `bare ${Math.round(median(figures.map((one) => one.bare)))} ${unit}, ` +
      `ratio ${spread(ratios)}, p99 ${median(figures.map((one) => one.p99)).toFixed(2)} ms`,
  );
}
