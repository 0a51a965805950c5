/**
 * `sluice/client` beside other libraries, each in a Node process of its own:
 *
 *     deno run -A scripts/bench/client/main.ts records [--bootstrap HOST:PORT] [--records N] [--rounds N]
 *     deno run -A scripts/bench/client/main.ts jobs [--rounds N]
 *
 * NODE_PATH names a `node_modules` with Confluent's client, BullMQ and ioredis. `jobs` needs `redis-server` on the PATH.
 */

import { connect } from "../../../src/package/client/client.ts";
import { freePort, untilListening } from "../../testing/free_ports.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { numberOption, option } from "../shared/options.ts";
import { cpuSeconds, runClient } from "../peers/process.ts";
import { median, spread } from "../shared/statistics.ts";

const ROUNDS = numberOption("rounds", 3);
const CLIENTS = ["sluice/client", "@platformatic/kafka", "@confluentinc/kafka-javascript", "kafkajs"];
/** The slots of the worker, and the number of jobs for them. */
const WORKLOADS = [[1, 5_000], [8, 20_000], [100, 60_000]] as const;

interface QueueServer extends AsyncDisposable {
  readonly library: string;
  readonly port: number;
  readonly pid: number;
}

interface JobFigures {
  readonly perSecond: number;
  readonly workerUs: number;
  readonly serverUs: number;
}

function runNode(program: string, words: readonly (string | number)[]): Promise<string> {
  return runClient("node", [`${import.meta.dirname}/${program}`, ...words.map(String)], {
    timeoutMs: 300_000,
  });
}

function medianOf<Field extends string>(rounds: readonly Record<Field, number>[], field: Field): string {
  return median(rounds.map((round) => round[field])).toFixed(1).padStart(8);
}

async function compareRecords(): Promise<void> {
  const broker = option("bootstrap") === undefined ? await startBroker() : null;
  await using _ = broker && { [Symbol.asyncDispose]: broker.stop };
  const address = option("bootstrap") ?? `127.0.0.1:${broker!.port}`;
  await using kafka = await connect(address);
  for (const client of CLIENTS) {
    const topics = Array.from({ length: ROUNDS }, () => `bench-${crypto.randomUUID()}`);
    for (const topic of topics) await kafka.admin.createTopic({ topic, partitions: 3 });
    const printed = await runNode("records.mjs", [
      client,
      address,
      numberOption("records", 100_000),
      ...topics,
    ]);
    const rounds = JSON.parse(printed);
    const [send, read] = [medianOf(rounds, "sendUs"), medianOf(rounds, "readUs")];
    console.log(`${client.padEnd(30)} ${send} µs to send a record, ${read} µs to read one`);
  }
}

async function startSluice(directory: string): Promise<QueueServer> {
  const { port, pid, stop } = await startBroker(["--data-dir", `${directory}/sluice`]);
  return { library: "sluice/client", port, pid, [Symbol.asyncDispose]: stop };
}

/** Like Sluice, it writes to its file before it responds, and syncs the file in the background. */
async function startRedis(directory: string): Promise<QueueServer> {
  const port = freePort();
  const args = [
    ...["--bind", "127.0.0.1", "--port", String(port), "--dir", directory],
    ...[
      "--appendonly",
      "yes",
      "--appendfsync",
      "everysec",
      "--save",
      "",
      "--auto-aof-rewrite-percentage",
      "0",
    ],
  ];
  const child = new Deno.Command("redis-server", { args, stdout: "null" }).spawn();
  await untilListening(port, 30_000);
  return {
    library: "bullmq",
    port,
    pid: child.pid,
    [Symbol.asyncDispose]: () => child[Symbol.asyncDispose](),
  };
}

async function workOff(
  { library, port, pid }: QueueServer,
  slots: number,
  jobs: number,
): Promise<JobFigures> {
  const words = [library, port, `bench-${crypto.randomUUID()}`, jobs];
  await runNode("jobs.mjs", words);
  const before = cpuSeconds([pid]);
  const printed = await runNode("jobs.mjs", [...words, slots]);
  return { ...JSON.parse(printed), serverUs: (cpuSeconds([pid]) - before) * 1e6 / jobs };
}

async function compareJobs(): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "sluice-jobs-" });
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }) };
  await using sluice = await startSluice(directory);
  await using redis = await startRedis(directory);
  for (const [slots, jobs] of WORKLOADS) {
    const [ours, theirs]: [JobFigures[], JobFigures[]] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      ours.push(await workOff(sluice, slots, jobs));
      theirs.push(await workOff(redis, slots, jobs));
    }
    const ratios = ours.map(({ perSecond }, round) => perSecond / theirs[round]!.perSecond);
    console.log(`${slots} slots: ${spread(ratios)} times the jobs a second of BullMQ`);
    for (const [{ library }, rounds] of [[sluice, ours], [redis, theirs]] as const) {
      const times = `${medianOf(rounds, "workerUs")} µs of the worker, ${
        medianOf(rounds, "serverUs")
      } of the server`;
      console.log(`  ${library.padEnd(14)} ${medianOf(rounds, "perSecond")} jobs a second, ${times}`);
    }
  }
}

if (Deno.args[0] === "records") await compareRecords();
else if (Deno.args[0] === "jobs") await compareJobs();
else throw new Error(`unknown comparison "${Deno.args[0]}"; expected records or jobs`);
