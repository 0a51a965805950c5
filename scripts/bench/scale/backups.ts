/**
 * Times a full backup beside `kcat -C`, a restore beside `cp -r`, and a run without new records, on one Sluice node.
 * Each command runs once with a warm page cache, and its time includes syncing what it has written.
 *
 * Also measures the CPU time of `--every 1m --keep 30d` on a backup that has run for those 30 days.
 */

import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { sum } from "../../../src/common/core/collections/lists.ts";
import type { Point } from "../../../src/features/backup/point.ts";
import { checksumOf } from "../../../src/features/backup/repository.ts";
import { UPKEEP_INTERVAL_MS } from "../../../src/features/backup/upkeep.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { createTopic, produceTo } from "../../../tests/harness/requests.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { untilBrokers } from "../peers/probe.ts";
import { peakBytes, sleep, unlessGone } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";

const PARTITIONS = 4;
const IDLE_PARTITIONS = 1_000;
const RECORD_BYTES = 1_000;
const RECORDS_PER_BATCH = 500;
const HISTORY = { points: 43_200, partitions: 12, everyMs: 60_000, ordinaryRuns: 5 };

/** Runs a command, and returns its time and its peak memory. */
async function timed(directory: string, line: string) {
  await new Deno.Command("sync").output();
  const startMs = performance.now();
  const child = new Deno.Command("sh", { args: ["-c", `exec ${line}`], cwd: directory, stdout: "null" })
    .spawn();
  let peak = 0;
  const timer = setInterval(() => peak = unlessGone(() => peakBytes([child.pid])) || peak, 20);
  const { success } = await child.status.finally(() => clearInterval(timer));
  if (!success) throw new Error(`failed: ${line}`);
  await new Deno.Command("sync").output();
  return { seconds: (performance.now() - startMs) / 1000, mib: Math.round(peak / 2 ** 20) };
}

/** Returns the 99th percentile of the time for a small request every 10 ms, until `work` has ended. */
async function p99During(client: WireClient, work: Promise<unknown>): Promise<number> {
  let hasEnded = false;
  const waits: number[] = [];
  for (void work.finally(() => hasEnded = true); !hasEnded; await sleep(10)) {
    const startMs = performance.now();
    await client.send(apiVersions, 0, {});
    waits.push(performance.now() - startMs);
  }
  return waits.sort((a, b) => a - b)[Math.floor(0.99 * waits.length)]!;
}

/** Runs `task` beside a new node, which keeps its data below `directory`. */
async function withBroker(
  program: string,
  directory: string,
  task: (client: WireClient, address: string) => Promise<void>,
): Promise<void> {
  const peer = await sluicePeer({ form: "executable", executable: program });
  await peer.prepare(`${directory}/broker`, { configs: {} });
  const broker = peer.spawn(`${directory}/broker`, { configs: {} });
  try {
    await untilBrokers(broker.port, 1, 120_000);
    using client = await WireClient.connect({ host: "127.0.0.1", port: broker.port });
    await task(client, `127.0.0.1:${broker.port}`);
  } finally {
    await broker.kill();
  }
}

async function measureSize(program: string, gigabytes: number, directory: string): Promise<void> {
  await withBroker(program, directory, async (client, address) => {
    await createTopic(client, "large", { partitions: PARTITIONS });
    const value = new Uint8Array(RECORD_BYTES).fill(0x78);
    const records = batch(
      Array.from({ length: RECORDS_PER_BATCH }, () => ({ value, timestamp: Date.now() })),
    );
    for (let count = 0; count < gigabytes * 1e9 / records.length; count++) {
      await produceTo(client, { topic: "large", partition: count % PARTITIONS }, records);
    }
    const create = `${program} backup create backup -b ${address}`;
    const kcat = await timed(directory, `kcat -C -b ${address} -t large -e -q > copy`);
    await Deno.remove(`${directory}/copy`);
    const quietMs = await p99During(client, sleep(3_000));
    const creating = timed(directory, create);
    const busyMs = await p99During(client, creating);
    const backup = await creating;
    const copy = await timed(directory, "cp -r --reflink=never backup copy");
    await Deno.remove(`${directory}/copy`, { recursive: true });
    const restore = await timed(directory, `${program} backup restore backup --data-dir restored`);

    await createTopic(client, "wide", { partitions: IDLE_PARTITIONS - PARTITIONS });
    for (let partition = 0; partition < IDLE_PARTITIONS - PARTITIONS; partition++) {
      await produceTo(client, { topic: "wide", partition }, batch([{ value, timestamp: Date.now() }]));
    }
    await timed(directory, create);
    const idle = await timed(directory, create);
    const beside = ({ seconds }: typeof copy, other: typeof copy, name: string) =>
      `${seconds.toFixed(2)} s, ${(seconds / other.seconds).toFixed(2)}x of ${name}`;
    console.log(`${gigabytes} GB: backup ${beside(backup, kcat, "kcat -C")}, ${backup.mib} MiB`);
    console.log(`${gigabytes} GB: restore ${beside(restore, copy, "cp -r")}, ${restore.mib} MiB`);
    console.log(
      `${gigabytes} GB: p99 of another client ${busyMs.toFixed(1)} ms, and ${quietMs.toFixed(1)} ms before`,
    );
    console.log(
      `${gigabytes} GB: no new records in ${IDLE_PARTITIONS} partitions ${idle.seconds.toFixed(2)} s`,
    );
  });
}

/** Runs a command, and returns its CPU time in seconds and its output. */
async function cpuTimed(directory: string, line: string) {
  const args = ["-c", `TIMEFORMAT='%U %S'; time ${line}`];
  const { success, stdout, stderr } = await new Deno.Command("bash", { args, cwd: directory }).output();
  const [output, times] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes).trim());
  if (!success) throw new Error(`failed: ${line}: ${times}`);
  return { seconds: sum(times!.split("\n").at(-1)!.split(" ").map(Number)), output: output! };
}

/** Turns the only point of `seed` into a history in which each point has added one record to each partition. */
function writeHistory(seed: string, backup: string): void {
  const only = (path: string) => [...Deno.readDirSync(path)][0]!.name;
  const point: Point = JSON.parse(Deno.readTextFileSync(`${seed}/points/${only(`${seed}/points`)}`));
  const folder = `${backup}/records/${only(`${seed}/records`)}`;
  for (const path of [folder, `${backup}/points`]) Deno.mkdirSync(path, { recursive: true });
  const records = batch(["x"]);
  const topic = point.topics[0]!;
  for (let offset = 0, previous = "first"; offset < HISTORY.points; offset++) {
    const run = offset.toString(16).padStart(12, "0");
    new DataView(records.buffer, records.byteOffset).setBigInt64(0, BigInt(offset));
    const partitions = topic.partitions.map((saved, index) => {
      const name = [index, offset, offset + 1, `${run}0`, previous, checksumOf(records)].join("-");
      Deno.writeFileSync(`${folder}/${name}.log`, records);
      return { ...saved, endOffset: offset + 1, run: `${run}0`, lastBatch: null };
    });
    previous = `${run}0`;
    const timeMs = point.timeMs - (HISTORY.points - offset) * HISTORY.everyMs;
    const text = encodeUtf8(
      JSON.stringify({ ...point, run, timeMs, startedMs: timeMs, topics: [{ ...topic, partitions }] }),
    );
    Deno.writeFileSync(`${backup}/points/${timeMs}-${run}-${checksumOf(text)}.json`, text);
  }
}

async function measureHistory(program: string, directory: string): Promise<void> {
  await withBroker(program, directory, async (client, address) => {
    await createTopic(client, "orders", { partitions: HISTORY.partitions });
    const produce = async (count: number) => {
      const records = batch(Array.from({ length: count }, () => ({ value: "x", timestamp: Date.now() })));
      for (let partition = 0; partition < HISTORY.partitions; partition++) {
        await produceTo(client, { topic: "orders", partition }, records);
      }
    };
    const create = `${program} backup create -b ${address}`;
    await produce(HISTORY.points);
    await cpuTimed(directory, `${create} seed`);
    writeHistory(`${directory}/seed`, `${directory}/backup`);
    const keepMs = HISTORY.points * HISTORY.everyMs - UPKEEP_INTERVAL_MS;
    const seconds: number[] = [];
    for (let run = 1; run <= 1 + HISTORY.ordinaryRuns; run++) {
      await produce(1);
      const result = await cpuTimed(directory, `${create} backup --keep ${keepMs}ms`);
      if (result.output.includes("removed") !== (run === 1)) {
        throw new Error(`unexpected run: ${result.output}`);
      }
      seconds.push(result.seconds);
    }
    const [upkeep = 0, ...others] = seconds;
    const ordinary = sum(others) / others.length;
    const runs = UPKEEP_INTERVAL_MS / HISTORY.everyMs;
    console.log(
      `${HISTORY.points} points: ${ordinary.toFixed(2)} s of CPU time for a run, ${
        upkeep.toFixed(1)
      } s for one in ` +
        `${runs}, ${((upkeep + (runs - 1) * ordinary) / runs).toFixed(2)} s on average`,
    );
  });
}

/** `only` selects among "history" and the sizes, such as "10 GB". */
export async function measureBackups(
  program: string,
  { sizes, only }: { readonly sizes: readonly number[]; readonly only: RegExp },
): Promise<void> {
  const inDirectory = async (measure: (directory: string) => Promise<void>) => {
    const directory = await Deno.makeTempDir({ prefix: "sluice-backups-" });
    await measure(directory).finally(() => Deno.remove(directory, { recursive: true }));
  };
  for (const gigabytes of sizes.filter((size) => only.test(`${size} GB`))) {
    await inDirectory((directory) => measureSize(program, gigabytes, directory));
  }
  if (only.test("history")) await inDirectory((directory) => measureHistory(program, directory));
}
