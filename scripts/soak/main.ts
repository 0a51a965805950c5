/**
 * `deno task soak [--samples 20] [--rounds 60] [--round-ms 5000] [--leak-mib 0] [EXECUTABLE]`: runs three nodes and
 * `sluice/client` under churn, by default for 100 minutes. It takes a sample after every `--rounds` rounds, and fails
 * if a resource keeps growing. `--leak-mib` plants a leak of that size for each sample. The executable must be the Bun
 * build.
 */

import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { connect } from "../../src/package/client/client.ts";
import { bootstrapOf, startBroker, startCluster, temporaryDirectory } from "../../tests/harness/broker.ts";
import { taskArguments } from "../arguments.ts";
import { churn, prepare } from "./churn.ts";
import { growingFigures, type Sample, takeSample } from "./samples.ts";

/** The expiries are short, so that the live state stays constant. */
const CONFIGS = {
  "group.initial.rebalance.delay.ms": 0,
  "log.initial.task.delay.ms": 0,
  "log.retention.check.interval.ms": 5_000,
  "log.segment.delete.delay.ms": 1_000,
  "offsets.topic.num.partitions": 3,
  "producer.id.expiration.check.interval.ms": 10_000,
  "producer.id.expiration.ms": 60_000,
  "share.coordinator.state.topic.num.partitions": 3,
  "transaction.remove.expired.transaction.cleanup.interval.ms": 10_000,
  "transaction.state.log.num.partitions": 3,
  "transactional.id.expiration.ms": 60_000,
};

const { values, positionals: [executable = "dist/sluice"] } = taskArguments(
  import.meta,
  {
    "samples": { type: "string", default: "20" },
    "rounds": { type: "string", default: "60" },
    "round-ms": { type: "string", default: "5000" },
    "leak-mib": { type: "string", default: "0" },
  },
  { maxPositionals: 1 },
);

function numberOf(name: keyof typeof values, least: number): number {
  const value = Number(values[name]);
  if (Number.isInteger(value) && value >= least) return value;
  throw new Error(`invalid --${name} "${values[name]}"; expected a whole number of at least ${least}`);
}

async function soak(): Promise<Sample[]> {
  const [count, rounds, roundMs] = [numberOf("samples", 3), numberOf("rounds", 1), numberOf("round-ms", 0)];
  const program = [resolve(executable)];
  const probeDirectory = temporaryDirectory();
  // BUN_OPTIONS is split at spaces, which the path of the checkout may have.
  Deno.copyFileSync(new URL("heap_probe.cjs", import.meta.url), `${probeDirectory}/probe.cjs`);
  const prefix = [
    "env",
    `BUN_OPTIONS=--preload ${probeDirectory}/probe.cjs`,
    `SOAK_DIRECTORY=${probeDirectory}`,
    `SOAK_LEAK_BYTES=${numberOf("leak-mib", 0) * 1024 * 1024}`,
  ];
  await using origin = await startBroker({ program, configs: CONFIGS });
  await using cluster = await startCluster({
    configs: {
      ...CONFIGS,
      "default.replication.factor": 3,
      "remote.storage.url": pathToFileURL(temporaryDirectory()).href,
    },
    node: () => ({ program, prefix, http: "127.0.0.1:0" }),
  });
  await using client = await connect(cluster.bootstrap);
  await using source = await connect(bootstrapOf(origin.address));
  const nodes = cluster.ids.map((id) => cluster.node(id));
  const target = { bootstrap: cluster.bootstrap, httpUrl: nodes[0]!.httpUrl, client, source };
  await prepare(target, bootstrapOf(origin.address));
  const samples: Sample[] = [];
  for (let round = 1; samples.length < count; round++) {
    await Promise.all([churn(target, round), sleep(roundMs)]);
    if (round % rounds !== 0) continue;
    // The logs that the test harness keeps would look like a leak of the client.
    for (const node of [origin, ...nodes]) node.stderr = "";
    const sample = await takeSample(nodes, probeDirectory);
    if (samples.push(sample) === 1) console.log(["round", "minute", ...Object.keys(sample)].join(" | "));
    console.log(
      [round, performance.now() / 60_000, ...Object.values(sample)].map((value) => Number(value.toFixed(1)))
        .join(" | "),
    );
  }
  return samples;
}

const growing = growingFigures(await soak());
console.log(growing.length === 0 ? "no growth" : `growth: ${growing.join("; ")}`);
Deno.exit(growing.length === 0 ? 0 : 1);
