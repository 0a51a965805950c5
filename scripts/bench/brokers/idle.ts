/**
 * `deno run -A scripts/bench/brokers/idle.ts [--brokers 16] [--partitions 480] [--settle-seconds 20] EXECUTABLE...`:
 * starts a cluster with three controllers for each executable in turn, and prints the CPU time and the anonymous memory
 * of an idle broker. With `--brokers 1`, it starts a single node with HTTP.
 *
 * `--records N` then measures the latency of N records with acks=all, each after a quiet period.
 */

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { connect } from "../../../src/package/client/client.ts";
import { bootstrapOf, startCluster } from "../../../tests/harness/broker.ts";
import { countArgument, numberArgument, refuse, taskArguments, TEXT } from "../../arguments.ts";
import { anonymousBytes, cpuSeconds, sleep, wakeUps } from "../peers/process.ts";
import { spread } from "../shared/statistics.ts";

const CONTROLLERS = 3;
const MEASURED_SECONDS = 30;
const QUIET_MS = 12_000;
const START_TIMEOUT_MS = 300_000;

const { values, positionals } = taskArguments(
  import.meta,
  { "brokers": TEXT, "partitions": TEXT, "records": TEXT, "settle-seconds": TEXT },
  { maxPositionals: Infinity },
);
if (positionals.length === 0) refuse("expected the path of an executable");
const count = countArgument("brokers", values.brokers, 16);
const partitions = countArgument("partitions", values.partitions, 480);
const records = numberArgument("records", values.records, 0);
const settleSeconds = numberArgument("settle-seconds", values["settle-seconds"], 20);

function start(program: readonly string[]) {
  if (count === 1) return startCluster({ nodes: 1, node: () => ({ program, http: "127.0.0.1:0" }) });
  return startCluster({
    form: "controllers",
    nodes: CONTROLLERS + count,
    voters: CONTROLLERS,
    node: (id) => ({
      program,
      command: id <= CONTROLLERS ? "controller" : "broker",
      readyTimeoutMs: START_TIMEOUT_MS,
    }),
  });
}

async function latenciesAfterQuiet(bootstrap: string): Promise<number[]> {
  await using client = await connect(bootstrap);
  const send = () => client.send("wide", { partition: 0, value: "v" });
  // The first record also opens the connections.
  await send();
  const latenciesMs: number[] = [];
  while (latenciesMs.length < records) {
    await sleep(QUIET_MS);
    const startMs = performance.now();
    await send();
    latenciesMs.push(performance.now() - startMs);
  }
  return latenciesMs;
}

for (const executable of positionals) {
  await using cluster = await start([resolve(executable)]);
  const nodes = [...cluster.nodes.values()];
  const pids = nodes.slice(-count).map(({ pid }) => pid);
  const bootstrap = bootstrapOf(nodes.at(-1)!.address);
  const client = await connect(bootstrap);
  await client.admin.createTopic({ topic: "wide", partitions, replicationFactor: Math.min(3, count) });
  await client.close();
  await sleep(settleSeconds * 1_000);
  const before = cpuSeconds(pids);
  const wakeUpsBefore = wakeUps(pids);
  await sleep(MEASURED_SECONDS * 1_000);
  const percent = 100 * (cpuSeconds(pids) - before) / MEASURED_SECONDS / count;
  const mib = anonymousBytes(pids) / count / 2 ** 20;
  console.log(`${executable}: ${percent.toFixed(2)}% of a core and ${mib.toFixed(0)} MiB per broker`);
  console.log(
    `  ${((wakeUps(pids) - wakeUpsBefore) / MEASURED_SECONDS / count).toFixed(0)} wake-ups per second`,
  );
  if (records > 0) {
    console.log(`  ms for a record after a quiet period: ${spread(await latenciesAfterQuiet(bootstrap))}`);
  }
  for (const { stderr } of nodes) assert.doesNotMatch(stderr, /fencing a broker/);
}
