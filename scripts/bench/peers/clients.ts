/** Runs the unmodified clients, and reads what they report. All rates are of values only, in 10^6 bytes. */

import { fileURLToPath } from "node:url";
import type { JavaTools } from "../../golden/java.ts";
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
  /** Runs Kafka's tools. */
  readonly java: JavaProcess;
}

const TIMEOUT_MS = 180_000;

/** Compiles the program that runs Kafka's tools. */
export async function prepareClients(tools: JavaTools): Promise<Clients> {
  const classes = `${tools.workDir}/bench-classes`;
  await Deno.mkdir(classes, { recursive: true });
  const classPath = `${classes}:${tools.classPath}`;
  const source = fileURLToPath(new URL("./java/Driver.java", import.meta.url));
  await runClient("javac", ["-nowarn", "-d", classes, "-cp", classPath, source], { timeoutMs: TIMEOUT_MS });
  return { java: new JavaProcess(classPath) };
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
  const printed = await java(clients, "org.apache.kafka.tools.ProducerPerformance", [
    ...["--topic", load.topic, "--num-records", `${load.records}`, "--record-size", `${load.recordBytes}`],
    ...["--throughput", "-1", "--warmup-records", `${Math.floor(load.records / 5)}`],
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
}

/** kafka-consumer-perf-test: records a second while fetching, without joining the group. */
export async function consumerPerformance(clients: Clients, load: ConsumeLoad): Promise<number> {
  const printed = await java(clients, "org.apache.kafka.tools.ConsumerPerformance", [
    ...["--bootstrap-server", load.bootstrap, "--topic", load.topic, "--num-records", `${load.records}`],
    ...["--hide-header", "--timeout", "20000"],
  ]);
  // start, end, MB, MB/s, records, records/s, rebalance ms, fetch ms, fetch MB/s, fetch records/s
  const fields = printed.trim().split("\n").at(-1)!.split(",").map((field) => field.trim());
  const [seen, perSecond] = [Number(fields[4]), Number(fields[9])];
  if (!(seen >= load.records)) throw new ClientFailure(`the consumer saw ${seen} of ${load.records} records`);
  return perSecond;
}
