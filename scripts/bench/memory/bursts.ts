/**
 * Memory of a broker after bursts: many large batches, many connections, a consumer that catches up.
 * `deno run -A scripts/bench/memory/bursts.ts`. SLUICE_BINARY names an executable to measure.
 */

import { metadata } from "../../../src/protocol/messages/03_metadata.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { fetchFrame, type Load, produceFrame, requestFrame, run } from "../shared/load.ts";
import { residentBytes, sleep } from "../peers/process.ts";

const TOPIC = "bursts";
/** When it is looked, in seconds after a burst. */
const LOOKS = [0, 10, 30, 60];

const directory = Deno.makeTempDirSync({ prefix: "sluice-bursts-" });
// What a fast disk takes in 10 seconds should not fill it.
const retention = [
  "retention.bytes=1500000000",
  "segment.bytes=200000000",
  "retention.check.interval.ms=2000",
];
const broker = await startBroker([
  ...["--data-dir", directory],
  ...retention.flatMap((config) => ["--set", `log.${config}`]),
]);
const { port, pid } = broker;
const residentMiB = () => Math.round(residentBytes([pid]) / 2 ** 20);

const bursts: Readonly<Record<string, Omit<Load, "port">>> = {
  "200 connections, 1 MB batches": {
    connections: 200,
    pipelined: 1,
    seconds: 10,
    frame: produceFrame(TOPIC, { count: 980, size: 1000 }),
  },
  "1,000 connections, 100 B records": {
    connections: 1000,
    pipelined: 1,
    seconds: 3,
    frame: produceFrame(TOPIC, { count: 1, size: 100 }),
  },
  "a consumer, fetches of 1 MB": {
    connections: 1,
    pipelined: 2,
    seconds: 3,
    frame: fetchFrame(TOPIC, 1024 * 1024),
  },
};

try {
  await sleep(10_000);
  console.log(`idle: ${residentMiB()} MiB`);
  const create = requestFrame(metadata, 9, { topics: [{ name: TOPIC }], allowAutoTopicCreation: true });
  await run({ port, connections: 1, pipelined: 1, frame: create, seconds: 0 });
  for (const [name, load] of Object.entries(bursts)) {
    await run({ port, ...load });
    const endMs = performance.now();
    const seen: string[] = [];
    for (const seconds of LOOKS) {
      await sleep(Math.max(0, endMs + seconds * 1000 - performance.now()));
      seen.push(`${residentMiB()} after ${seconds} s`);
    }
    console.log(`${name}: ${seen.join(", ")}`);
  }
} finally {
  await broker.stop();
  Deno.removeSync(directory, { recursive: true });
}
