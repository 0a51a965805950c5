/** Runs the unmodified clients, and reads what they report. All rates are of values only, in 10^6 bytes. */

import { fileURLToPath } from "node:url";
import type { JavaTools } from "../../golden/java.ts";
import { mavenClassPath } from "../../testing/java.ts";
import { JavaProcess } from "./java_process.ts";
import { ClientFailure, runClient } from "./process.ts";

/** What to produce. */
export interface ProduceLoad {
  readonly bootstrap: string;
  readonly topic: string;
  readonly records: number;
  readonly recordBytes: number;
  readonly acks: "0" | "1" | "all";
  /** Producer configs beyond acks, by Kafka's names. */
  readonly configs?: Readonly<Record<string, string | number>>;
  /** In transactions that are committed after so long. */
  readonly commitEveryMs?: number;
}

/** What a producer says of itself. */
export interface ProduceReport {
  readonly recordsPerSecond: number;
  /** From send to acknowledgement. */
  readonly ackP50Ms?: number;
  readonly ackP99Ms?: number;
  readonly ackP999Ms?: number;
}

/** Where the clients are. */
export interface Clients {
  /** Runs Kafka's tools, our own Load, and NatsLoad where {@link Clients.hasNats}. */
  readonly java: JavaProcess;
  readonly hasNats: boolean;
}

const TIMEOUT_MS = 180_000;

const source = (file: string) => fileURLToPath(new URL(`./java/${file}`, import.meta.url));

/** Compiles the Java programs. */
export async function prepareClients(tools: JavaTools, wanted: { readonly nats: boolean }): Promise<Clients> {
  const classes = `${tools.workDir}/bench-classes`;
  await Deno.mkdir(classes, { recursive: true });
  const nats = wanted.nats ? await mavenClassPath(source("pom.xml")) : null;
  const classPath = [classes, tools.classPath, ...nats === null ? [] : [nats]].join(":");
  const sources = ["Driver.java", "Load.java", "Transactions.java", ...nats === null ? [] : ["NatsLoad.java"]]
    .map(source);
  await runClient("javac", ["-nowarn", "-d", classes, "-cp", classPath, ...sources], {
    timeoutMs: TIMEOUT_MS,
  });
  return { java: new JavaProcess(classPath), hasNats: nats !== null };
}

function java(clients: Clients, main: string, args: readonly string[]): Promise<string> {
  return clients.java.run(main, args, { timeoutMs: TIMEOUT_MS });
}

function numbersOf(pattern: RegExp, text: string): number[] {
  const found = [...text.matchAll(pattern)].at(-1);
  if (found === undefined) {
    throw new ClientFailure(`a client's report was not understood:\n${text.slice(-1000)}`);
  }
  return found.slice(1).map(Number);
}

/** kafka-producer-perf-test; the first fifth of the records warms it up and is in no figure of it. */
export async function producerPerformance(clients: Clients, load: ProduceLoad): Promise<ProduceReport> {
  const configs = {
    acks: load.acks,
    "bootstrap.servers": load.bootstrap,
    "enable.idempotence": load.acks === "all" ? "true" : "false",
    ...load.configs,
  };
  const { commitEveryMs } = load;
  const printed = await java(clients, "org.apache.kafka.tools.ProducerPerformance", [
    ...["--topic", load.topic, "--num-records", `${load.records}`, "--record-size", `${load.recordBytes}`],
    ...["--throughput", "-1", "--warmup-records", `${Math.floor(load.records / 5)}`],
    ...commitEveryMs === undefined ? [] : ["--transaction-duration-ms", `${commitEveryMs}`],
    "--command-property",
    ...Object.entries(configs).map(([name, value]) => `${name}=${value}`),
  ]);
  const pattern =
    /([\d.]+) records\/sec \([\d.]+ MB\/sec\), [\d.]+ ms avg latency, [\d.]+ ms max latency, (\d+) ms 50th, \d+ ms 95th, (\d+) ms 99th, (\d+) ms 99.9th/g;
  const [recordsPerSecond, ackP50Ms, ackP99Ms, ackP999Ms] = numbersOf(pattern, printed) as [
    number,
    number,
    number,
    number,
  ];
  return { recordsPerSecond, ackP50Ms, ackP99Ms, ackP999Ms };
}

/** What to read, from the start. */
export interface ConsumeLoad {
  readonly bootstrap: string;
  readonly topic: string;
  readonly records: number;
  /** Whether it reads only what is committed. */
  readonly committed?: boolean;
  /** Further configs of the consumer, by Kafka's names. */
  readonly configs?: Readonly<Record<string, string | number>>;
}

/** kafka-consumer-perf-test: records a second while fetching, without joining the group. */
export async function consumerPerformance(clients: Clients, load: ConsumeLoad): Promise<number> {
  const printed = await java(clients, "org.apache.kafka.tools.ConsumerPerformance", [
    ...["--bootstrap-server", load.bootstrap, "--topic", load.topic, "--num-records", `${load.records}`],
    ...["--hide-header", "--timeout", "20000"],
    ...["--command-property", `isolation.level=read_${load.committed === true ? "" : "un"}committed`],
    ...Object.entries(load.configs ?? {}).flatMap((pair) => ["--command-property", pair.join("=")]),
  ]);
  // start, end, MB, MB/s, records, records/s, rebalance ms, fetch ms, fetch MB/s, fetch records/s
  const fields = printed.trim().split("\n").at(-1)!.split(",").map((field) => field.trim());
  const [seen, perSecond] = [Number(fields[4]), Number(fields[9])];
  if (!(seen >= load.records)) throw new ClientFailure(`the consumer saw ${seen} of ${load.records} records`);
  return perSecond;
}

/** What {@link latency} offers. */
export interface LatencyLoad {
  readonly bootstrap: string;
  readonly topic: string;
  readonly recordsPerSecond: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly recordBytes: number;
  readonly acks: "1" | "all";
  readonly groups: number;
}

/** End-to-end times, from when a record was due to be sent to when a consumer has it. */
export interface LatencyReport {
  readonly complete: boolean;
  /** What was really sent. */
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
}

export async function latency(clients: Clients, load: LatencyLoad): Promise<LatencyReport> {
  const { bootstrap, topic, recordsPerSecond, seconds, warmUpSeconds, recordBytes, acks, groups } = load;
  const numbers = [recordsPerSecond, seconds, warmUpSeconds, recordBytes].map((value) =>
    `${Math.round(value)}`
  );
  return JSON.parse(
    await java(clients, "Load", ["latency", bootstrap, topic, ...numbers, acks, `${groups}`]),
  );
}

/** Like {@link latency}, but from when a record was due until the bare server has responded to it. */
export async function bareLatency(
  clients: Clients,
  load: Pick<LatencyLoad, "recordsPerSecond" | "seconds" | "warmUpSeconds" | "recordBytes"> & {
    readonly port: number;
  },
): Promise<LatencyReport> {
  const { port, recordsPerSecond, seconds, warmUpSeconds, recordBytes } = load;
  const numbers = [port, recordsPerSecond, seconds, warmUpSeconds, recordBytes].map(String);
  return JSON.parse(await java(clients, "Load", ["bare", ...numbers]));
}

/** Many producers in one process; records a second of all of them. */
export async function manyProducers(clients: Clients, load: ProduceLoad, producers: number): Promise<number> {
  const { bootstrap, topic, records, recordBytes, acks } = load;
  const numbers = [producers, records, recordBytes].map((value) => `${value}`);
  const report = JSON.parse(await java(clients, "Load", ["producers", bootstrap, topic, ...numbers, acks]));
  if (report.failed > 0) throw new ClientFailure(`${report.failed} records were not acknowledged`);
  return report.recordsPerSecond;
}

/** Many groups that each read everything; records a second of all of them. */
export async function manyGroups(clients: Clients, load: ConsumeLoad, groups: number): Promise<number> {
  const args = ["groups", load.bootstrap, load.topic, `${groups}`, `${load.records}`];
  return JSON.parse(await java(clients, "Load", args)).recordsPerSecond;
}

/** What {@link commits} does. */
export interface CommitLoad {
  readonly bootstrap: string;
  readonly topic: string;
  readonly producers: number;
  /** How many each of them commits, one every `everyMs`, or one after the other for 0. */
  readonly transactions: number;
  readonly everyMs: number;
  readonly recordsEach: number;
  readonly recordBytes: number;
}

/** How long commits took, from when all records were acknowledged, and transactions as a whole. */
export interface CommitReport {
  readonly transactionsPerSecond: number;
  readonly commitP50Ms: number;
  readonly commitP99Ms: number;
  readonly wholeP50Ms: number;
  readonly wholeP99Ms: number;
}

/** Transactional producers that commit at the same time. */
export async function commits(clients: Clients, load: CommitLoad): Promise<CommitReport> {
  const { bootstrap, topic, producers, transactions, recordsEach, recordBytes, everyMs } = load;
  const numbers = [producers, transactions, recordsEach, recordBytes, everyMs].map((value) => `${value}`);
  const report = JSON.parse(await java(clients, "Transactions", [bootstrap, topic, ...numbers]));
  if (report.failed > 0) throw new ClientFailure(`${report.failed} transactions were not committed`);
  return report;
}

/** kafka-e2e-latency: one record at a time there and back; the mean, because the tool rounds percentiles to 1 ms. */
export async function endToEndLatency(clients: Clients, load: ConsumeLoad): Promise<number> {
  const printed = await java(clients, "org.apache.kafka.tools.EndToEndLatency", [
    ...["--bootstrap-server", load.bootstrap, "--topic", load.topic, "--num-records", `${load.records}`],
    ...["--producer-acks", "1", "--record-size", "100"],
  ]);
  return numbersOf(/Avg latency: ([\d.]+) ms/g, printed)[0]!;
}

/** What NATS's client does; `args` as NatsLoad says. */
export async function natsLoad(
  clients: Clients,
  what: "create" | "delete" | "produce" | "consume" | "latency",
  args: readonly (string | number)[],
): Promise<LatencyReport & { readonly leaderPort: number }> {
  const printed = await java(clients, "NatsLoad", [what, ...args.map(String)]);
  return JSON.parse(printed || "{}");
}
