/**
 * How fast a consumer catches up from remote storage, beside the same from the disk, and what others notice meanwhile:
 *
 *     deno run -A scripts/bench/tier/tier.ts [--store folder|bucket] [--gigabytes N] [--pairs N] [--client raw|consume|kafka]
 *
 * With SLUICE_BINARY set, that executable is measured instead of the sources; a bucket needs SLUICE_S3_SERVER, the path
 * of versitygw. Each pair reads both topics, each as often first as the other. Meanwhile another client produces and
 * fetches a record at a time, as it does before alone. Where the processors are shared with the reader and the store,
 * much of that is waiting for one: "own" leaves out what the broker's main thread and this process waited so (Linux).
 */

import { BatchView } from "../../../src/common/records/batch.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { bucketConfigs, startS3Server } from "../../../tests/harness/s3_server.ts";
import { kafkaTools } from "../../../tests/harness/kafka_tools.ts";
import { createTopic, offsetOf, produceTo, tryFetch } from "../../../tests/harness/requests.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { startBroker, type StartedBroker } from "../../testing/start_broker.ts";
import { produceFrame, run } from "../shared/load.ts";
import { numberOption, option } from "../shared/options.ts";
import { cpuSeconds, waitedMs } from "../peers/process.ts";
import { median, quantile } from "../shared/statistics.ts";

const SEGMENT_BYTES = 32 * 1024 * 1024;
const RECORD_BYTES = 1010;
const totalBytes = numberOption("gigabytes", 2) * 1e9;
const pairs = numberOption("pairs", 5);
const client = option("client") ?? "raw";
const p99 = (values: readonly number[]) => quantile(values, 0.99);

/** Reads a topic to its end, and prints nothing: the process that {@link timeToRead} starts. */
async function readAll(port: number, topic: string): Promise<void> {
  using reader = await WireClient.connect({ host: "127.0.0.1", port });
  for (let offset = 0, end = 1; offset < end;) {
    const read = await tryFetch(reader, { topic }, offset, {
      maxWaitMs: 500,
      partitionMaxBytes: 1024 * 1024,
    });
    if (read.errorCode !== 0) throw new Error(`fetch ${topic} from ${offset}: error ${read.errorCode}`);
    end = read.highWatermark;
    const records = read.records as Uint8Array | null;
    const last = new BatchView(records ?? new Uint8Array(0));
    for (let at = 0; records !== null && at < records.length; at += last.sizeBytes) {
      last.at = at;
      offset = last.nextOffset;
    }
  }
}

/** Milliseconds, for each request. */
class Took {
  readonly produce: number[] = [];
  readonly fetch: number[] = [];
  /** The same without waiting for a processor. */
  readonly ownProduce: number[] = [];
  readonly ownFetch: number[] = [];

  add(other: Took): void {
    for (const what of ["produce", "fetch", "ownProduce", "ownFetch"] as const) {
      this[what].push(...other[what]);
    }
  }

  get p99(): string {
    const [produce, fetch, ownProduce, ownFetch] = [this.produce, this.fetch, this.ownProduce, this.ownFetch]
      .map((values) => p99(values).toFixed(2));
    return `p99 of others: produce ${produce} (own ${ownProduce}), fetch ${fetch} (own ${ownFetch}) ms`;
  }
}

/** Produces and fetches a record at a time until `until` resolves. */
async function probe({ port, pid }: StartedBroker, until: Promise<unknown>): Promise<Took> {
  using other = await WireClient.connect({ host: "127.0.0.1", port });
  const took = new Took();
  const time = async (all: number[], own: number[], request: () => Promise<unknown>) => {
    const [waited, startMs] = [waitedMs(pid), performance.now()];
    await request();
    const tookMs = performance.now() - startMs;
    all.push(tookMs);
    own.push(Math.max(0, tookMs - (waitedMs(pid) - waited)));
  };
  let isOver = false;
  void until.finally(() => isOver = true);
  const place = { topic: "others" };
  while (!isOver) {
    const records = batch([{ value: "x".repeat(100) }]);
    await time(took.produce, took.ownProduce, () => produceTo(other, place, records));
    await time(took.fetch, took.ownFetch, () => tryFetch(other, place, 0, { partitionMaxBytes: 1000 }));
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  return took;
}

/** The command that reads a topic from its beginning; `kafka` is kafka-consumer-perf-test. */
async function readerOf(port: number, topic: string): Promise<readonly [string, ...string[]]> {
  const address = `127.0.0.1:${port}`;
  if (client === "raw") {
    return [Deno.execPath(), "run", "-A", import.meta.filename!, "--read", topic, "--port", String(port)];
  }
  if (client === "consume") {
    const words = ["consume", topic, "--exit", "--format", "raw", "--bootstrap", address];
    return [Deno.env.get("SLUICE_BINARY")!, ...words];
  }
  const { classPath } = (await kafkaTools())!;
  using asking = await WireClient.connect({ host: "127.0.0.1", port });
  const records = String(await offsetOf(asking, { topic }, -1));
  return [
    ...["java", "-cp", classPath, "org.apache.kafka.tools.ConsumerPerformance"] as const,
    ...["--bootstrap-server", address, "--topic", topic, "--num-records", records, "--timeout", "60000"],
  ];
}

async function read(broker: StartedBroker, topic: string) {
  const { port, pid } = broker;
  const [program, ...args] = await readerOf(port, topic);
  const [startMs, startCpu] = [performance.now(), cpuSeconds([pid])];
  const child = new Deno.Command(program, { args, stdout: "null", stderr: "inherit" }).spawn();
  const took = await probe(broker, child.status);
  if (!(await child.status).success) throw new Error(`the reader of ${topic} failed`);
  return {
    rate: totalBytes / 1e6 / ((performance.now() - startMs) / 1000),
    cpu: (cpuSeconds([pid]) - startCpu) / (totalBytes / 1e9),
    took,
  };
}

async function fill(port: number, topic: string): Promise<void> {
  const frame = produceFrame(topic, { count: 16, size: RECORD_BYTES });
  for (let sent = 0; sent < totalBytes;) {
    const load = { port, frame, connections: 2, pipelined: 5, seconds: 0.5 };
    sent += (await run(load)).bytes;
  }
}

async function measure(broker: StartedBroker): Promise<void> {
  const { port } = broker;
  using admin = await WireClient.connect({ host: "127.0.0.1", port });
  await createTopic(admin, "others");
  await createTopic(admin, "disk", { configs: { "segment.bytes": String(SEGMENT_BYTES) } });
  const stored = { "remote.storage.enable": "true", "local.retention.bytes": "1" };
  await createTopic(admin, "stored", { configs: { ...stored, "segment.bytes": String(SEGMENT_BYTES) } });
  for (const topic of ["disk", "stored"]) await fill(port, topic);
  const endOffset = await offsetOf(admin, { topic: "stored" }, -1);
  const isCopied = async () =>
    (endOffset - await offsetOf(admin, { topic: "stored" }, -4)) * RECORD_BYTES < SEGMENT_BYTES;
  while (!await isCopied()) await new Promise((resolve) => setTimeout(resolve, 200));
  const alone = await probe(broker, new Promise((resolve) => setTimeout(resolve, 3000)));
  console.log(`alone   ${alone.p99}`);
  const found: Record<string, Read[]> = { disk: [], stored: [] };
  for (let pair = 0; pair < pairs; pair++) {
    for (const topic of pair % 2 === 0 ? ["disk", "stored"] : ["stored", "disk"]) {
      const figures = await read(broker, topic);
      found[topic]!.push(figures);
      const { rate, cpu, took } = figures;
      console.log(
        `${topic.padEnd(7)} ${rate.toFixed(0)} MB/s, ${cpu.toFixed(2)} s of processor a GB, ${took.p99}`,
      );
    }
  }
  summarize(found, alone);
}

type Read = Awaited<ReturnType<typeof read>>;

function summarize(found: Readonly<Record<string, readonly Read[]>>, alone: Took): void {
  const ratio = (of: (one: Read) => number) =>
    median(found["stored"]!.map((one, index) => of(one) / of(found["disk"]![index]!))).toFixed(2);
  console.log(
    `stored/disk, medians of ${pairs} pairs: speed ${ratio(({ rate }) => rate)}, ` +
      `processor time ${ratio(({ cpu }) => cpu)}`,
  );
  // One read has too few requests for a tail.
  const [disk, stored] = ["disk", "stored"].map((topic) => {
    const all = new Took();
    for (const { took } of found[topic]!) all.add(took);
    console.log(`${topic.padEnd(7)} in all: ${all.p99}`);
    return all;
  }) as [Took, Took];
  for (const [name, base] of [["disk", disk], ["alone", alone]] as const) {
    const of = (what: "produce" | "fetch" | "ownProduce" | "ownFetch") =>
      (p99(stored[what]) / p99(base[what])).toFixed(2);
    console.log(
      `stored/${name}, p99: produce ${of("produce")} (own ${of("ownProduce")}), fetch ${of("fetch")} (own ${
        of("ownFetch")
      })`,
    );
  }
}

const topic = option("read");
if (topic !== undefined) {
  await readAll(numberOption("port", 0), topic);
  Deno.exit();
}
const directory = Deno.makeTempDirSync({ prefix: "sluice-tier-" });
const server = option("store") === "bucket" ? await startS3Server() : null;
const configs = {
  ...(server === null ? { "remote.storage.url": `file://${directory}/store` } : bucketConfigs(server)),
  "remote.log.manager.task.interval.ms": 500,
  "log.retention.check.interval.ms": 500,
  "log.initial.task.delay.ms": 0,
  "log.segment.delete.delay.ms": 0,
};
const broker = await startBroker([
  ...["--data-dir", `${directory}/data`],
  ...Object.entries(configs).flatMap(([name, value]) => ["--set", `${name}=${value}`]),
]);
try {
  await measure(broker);
} finally {
  await broker.stop();
  await server?.[Symbol.asyncDispose]();
  Deno.removeSync(directory, { recursive: true });
}
