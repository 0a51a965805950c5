/**
 * Writes far more than a node keeps on its disk, and reads all of it from the beginning with Kafka's own consumer:
 *
 *     SLUICE_BINARY=dist/sluice SLUICE_S3_SERVER=VERSITYGW deno run -A scripts/bench/tier/endless.ts [--gigabytes 100]
 *
 * The topic has 1 GB of local retention. Another one of `--disk-gigabytes` stays on the disk: its consumer says how fast
 * the disk is. The bucket is in the temporary directory, the node's data in `--data-dir`.
 */

import { bucketConfigs, startS3Server } from "../../../tests/harness/s3_server.ts";
import { createTopic, offsetOf } from "../../../tests/harness/requests.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { type JavaTools, prepareJava, runMain } from "../../golden/java.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { produceFrame, run } from "../shared/load.ts";
import { numberOption, option } from "../shared/options.ts";
import { cpuSeconds, peakBytes, sleep } from "../peers/process.ts";

const RECORD_BYTES = 1010;
const BATCH_RECORDS = 64;
/** The producer waits while more than this is not in the bucket yet. */
const MAX_LAG_BYTES = 10e9;
const gigabytes = numberOption("gigabytes", 100);
const directory = Deno.makeTempDirSync({ prefix: "sluice-endless-" });
const dataDir = option("data-dir") ?? `${directory}/data`;

const secondsSince = (startMs: number) => (performance.now() - startMs) / 1000;

/** An offset of partition 0 by Kafka's special timestamps, such as -4 for the first one on the disk. */
async function askOffset(port: number, topic: string, timestamp: number): Promise<number> {
  using client = await WireClient.connect({ host: "127.0.0.1", port });
  return await offsetOf(client, { topic }, timestamp);
}

/** Writes so much into partition 0 of a topic; returns its end offset. */
async function fill(port: number, topic: string, bytes: number): Promise<number> {
  const frame = produceFrame(topic, { count: BATCH_RECORDS, size: RECORD_BYTES });
  for (;;) {
    const endOffset = await askOffset(port, topic, -1);
    if (endOffset * RECORD_BYTES >= bytes) return endOffset;
    const copiedOffset = topic === "disk" ? endOffset : await askOffset(port, topic, -5);
    if ((endOffset - copiedOffset) * RECORD_BYTES > MAX_LAG_BYTES) await sleep(1000);
    else await run({ port, frame, connections: 2, pipelined: 5, seconds: 5 });
  }
}

/** Reads a topic from the beginning with kafka-consumer-perf-test; returns MB a second. */
async function consume(tools: JavaTools, port: number, topic: string, records: number): Promise<number> {
  const startMs = performance.now();
  const printed = await runMain(tools, "org.apache.kafka.tools.ConsumerPerformance", [
    ...["--bootstrap-server", `127.0.0.1:${port}`, "--topic", topic, "--num-records", `${records}`],
    ...["--hide-header", "--timeout", "60000"],
  ]);
  const seen = Number(printed.trim().split("\n").at(-1)!.split(",")[4]);
  if (!(seen >= records)) throw new Error(`${topic}: the consumer saw ${seen} of ${records} records`);
  return records * RECORD_BYTES / 1e6 / secondsSince(startMs);
}

const tools = await prepareJava(directory);
const server = await startS3Server();
const configs = {
  ...bucketConfigs(server),
  "remote.log.manager.task.interval.ms": 1000,
  "log.retention.check.interval.ms": 1000,
  "log.initial.task.delay.ms": 0,
};
const broker = await startBroker([
  ...["--data-dir", dataDir],
  ...Object.entries(configs).flatMap(([name, value]) => ["--set", `${name}=${value}`]),
]);
const say = (text: string) =>
  console.log(
    `${text}; the broker took ${
      cpuSeconds([broker.pid]).toFixed(0)
    } s of processor time so far and at most ` +
      `${(peakBytes([broker.pid]) / 1e6).toFixed(0)} MB`,
  );
try {
  const { port } = broker;
  using admin = await WireClient.connect({ host: "127.0.0.1", port });
  await createTopic(admin, "disk", { configs: { "segment.bytes": "268435456" } });
  await createTopic(admin, "endless", {
    configs: {
      "segment.bytes": "268435456",
      "remote.storage.enable": "true",
      "local.retention.bytes": "1000000000",
    },
  });
  const records = {
    disk: await fill(port, "disk", numberOption("disk-gigabytes", 10) * 1e9),
    endless: 0,
  };
  const startMs = performance.now();
  records.endless = await fill(port, "endless", gigabytes * 1e9);
  say(`written at ${(gigabytes * 1000 / secondsSince(startMs)).toFixed(0)} MB/s`);
  while ((records.endless - await askOffset(port, "endless", -4)) * RECORD_BYTES > 1.5e9) {
    await sleep(1000);
  }
  say(`all but the local retention is only in the bucket after ${secondsSince(startMs).toFixed(0)} s`);
  for (const topic of ["disk", "endless", "disk"] as const) {
    say(`${topic}: ${(await consume(tools, port, topic, records[topic])).toFixed(0)} MB/s`);
  }
} finally {
  await broker.stop();
  await server[Symbol.asyncDispose]();
  Deno.removeSync(directory, { recursive: true });
}
