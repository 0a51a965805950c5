/**
 * Copies a backlog with `sluice mirror` and with MirrorMaker 2, and prints wall time, CPU time and peak memory:
 * `deno run -A scripts/bench/mirror/backlog.ts [--megabytes N] [--batch-kib N] [--executable PATH]`.
 *
 * MirrorMaker runs in dedicated mode with a 1 GB heap and one task per core, without heartbeats or ACL sync.
 * `--batch-kib` is its producer's `batch.size`. The time runs from the first copied record to the last, so it excludes
 * JVM startup but includes JIT compilation. CPU time and memory cover the target broker and MirrorMaker.
 */

import assert from "node:assert/strict";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { root } from "../../checks/check.ts";
import { decodeAnswer, exchange } from "../peers/probe.ts";
import { cpuSeconds, peakBytes, sleep } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import { withTopic } from "../peers/topics.ts";
import { produceFrame, requestFrame } from "../shared/load.ts";
import { numberOption, option } from "../shared/options.ts";
import { startNodes } from "../shared/replicated_loads.ts";
import { type Copier, mirrorMaker, sluiceMirror } from "./copiers.ts";

const HOST = "127.0.0.1";
const PARTITIONS = [0, 1, 2, 3];
const BATCH = { count: 16, size: 1000 };
const LIST_OFFSETS_VERSION = 1;
const LATEST_TIMESTAMP = -1;
const POLL_MS = 20;
const TIMEOUT_MS = 600_000;

interface Backlog {
  readonly source: string;
  readonly topic: string;
  readonly records: number;
}

interface Cost {
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
}

const executable = option("executable") ?? `${root}dist/sluice`;
const sluice = await sluicePeer({ form: "executable", executable });

/** Returns the sum of a topic's end offsets. A partition that does not exist yet counts as empty. */
async function countRecords(connection: Deno.Conn, topic: string): Promise<number> {
  const partitions = PARTITIONS.map((partitionIndex) => ({ partitionIndex, timestamp: LATEST_TIMESTAMP }));
  const request = { replicaId: -1, topics: [{ name: topic, partitions }] };
  const response = await exchange(connection, requestFrame(listOffsets, LIST_OFFSETS_VERSION, request));
  const { topics } = decodeAnswer(listOffsets, response, LIST_OFFSETS_VERSION);
  return topics[0]!.partitions.reduce((sum, { offset }) => sum + Math.max(0, offset), 0);
}

/** Waits until a topic has at least `wanted` records, and returns how many it has. */
async function untilRecords(connection: Deno.Conn, topic: string, wanted: number): Promise<number> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  while (true) {
    const records = await countRecords(connection, topic);
    if (records >= wanted) return records;
    assert(performance.now() < deadlineMs, `timed out with ${records} copied records; expected ${wanted}`);
    await sleep(POLL_MS);
  }
}

/** Appends records until their values add up to `megabytes`. */
async function fill(port: number, topic: string, megabytes: number): Promise<Backlog> {
  using connection = await Deno.connect({ hostname: HOST, port });
  const frame = produceFrame(topic, BATCH, { partitions: PARTITIONS, acks: -1 });
  let records = await countRecords(connection, topic);
  while (records * BATCH.size < megabytes * 1e6) {
    const { responses } = decodeAnswer(produce, await exchange(connection, frame));
    for (const { errorCode } of responses[0]!.partitionResponses) assert.equal(errorCode, 0);
    records += BATCH.count * PARTITIONS.length;
  }
  return { source: `${HOST}:${port}`, topic, records };
}

/** Copies the backlog into a new broker, and prints the cost from the first to the last copied record. */
async function measure(copier: Copier, { source, topic, records }: Backlog): Promise<Cost> {
  await using target = await startNodes(sluice, 1);
  const broker = target.processes[0]!;
  using connection = await Deno.connect({ hostname: HOST, port: broker.port });
  const job = { topic, source, target: `${HOST}:${broker.port}`, directory: target.directory };
  const pids = [broker.pid];
  const sampleAt = async (wanted: number) => {
    const copied = await untilRecords(connection, topic, wanted);
    return { copied, seconds: performance.now() / 1000, cpu: cpuSeconds(pids) };
  };
  const start = async () => {
    const workers = await copier.start(job);
    pids.push(...workers.map(({ pid }) => pid));
    return workers;
  };
  const watch = async () => ({ first: await sampleAt(1), last: await sampleAt(records) });
  // The mirror begins to copy before its command returns.
  const [workers, { first, last }] = await Promise.all([start(), watch()]);
  const peak = peakBytes(pids);
  await Promise.all(workers.map((worker) => worker.kill()));
  assert.equal(last.copied, records, "the target has more records than the source");
  assert(first.copied < records / 10, "over 10% was copied before the first sample; raise --megabytes");

  const cost = { wallSeconds: last.seconds - first.seconds, cpuSeconds: last.cpu - first.cpu };
  console.log(
    `${copier.name}, ${Math.round(records * BATCH.size / 1e6)} MB: ${cost.wallSeconds.toFixed(2)} s, ` +
      `CPU ${cost.cpuSeconds.toFixed(2)} s, peak RSS ${Math.round(peak / 1e6)} MB, ` +
      `load average ${Deno.loadavg()[0]!.toFixed(1)}`,
  );
  return cost;
}

const megabytes = numberOption("megabytes", 1000);
const mirror = sluiceMirror(executable);
const rival = await mirrorMaker(numberOption("batch-kib", 16));
await using source = await startNodes(sluice, 1);
const { port } = source.processes[0]!;
await withTopic(`${HOST}:${port}`, { partitions: PARTITIONS.length }, async (topic) => {
  await measure(mirror, await fill(port, topic, megabytes / 4));
  const backlog = await fill(port, topic, megabytes);
  const ours = await measure(mirror, backlog);
  const theirs = await measure(rival, backlog);
  const speed = (theirs.wallSeconds / ours.wallSeconds).toFixed(1);
  const cpuPercent = Math.round(100 * ours.cpuSeconds / theirs.cpuSeconds);
  console.log(`${mirror.name} is ${speed}x as fast, with ${cpuPercent}% of the CPU time`);
});
