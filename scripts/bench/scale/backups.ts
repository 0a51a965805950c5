/**
 * Times a full backup beside `kcat -C`, a restore beside `cp -r`, and a run without new records, on one Sluice node.
 * Each command runs once with a warm page cache, and its time includes syncing what it has written.
 */

import { apiVersions } from "../../../src/common/protocol/messages/18_api_versions.ts";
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

async function measureSize(program: string, gigabytes: number, directory: string): Promise<void> {
  const peer = await sluicePeer({ form: "executable", executable: program });
  await peer.prepare(`${directory}/broker`, { configs: {} });
  const broker = peer.spawn(`${directory}/broker`, { configs: {} });
  try {
    await untilBrokers(broker.port, 1, 120_000);
    using client = await WireClient.connect({ host: "127.0.0.1", port: broker.port });
    await createTopic(client, "large", { partitions: PARTITIONS });
    const value = new Uint8Array(RECORD_BYTES).fill(0x78);
    const records = batch(
      Array.from({ length: RECORDS_PER_BATCH }, () => ({ value, timestamp: Date.now() })),
    );
    for (let count = 0; count < gigabytes * 1e9 / records.length; count++) {
      await produceTo(client, { topic: "large", partition: count % PARTITIONS }, records);
    }
    const address = `127.0.0.1:${broker.port}`;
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
  } finally {
    await broker.kill();
  }
}

export async function measureBackups(program: string, sizes: readonly number[]): Promise<void> {
  for (const gigabytes of sizes) {
    const directory = await Deno.makeTempDir({ prefix: "sluice-backups-" });
    await measureSize(program, gigabytes, directory).finally(() =>
      Deno.remove(directory, { recursive: true })
    );
  }
}
