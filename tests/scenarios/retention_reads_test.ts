/** Leaders and followers do not read records in search of delayed jobs if they know that there are none. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../src/common/core/bytes/utf8.ts";
import { BatchBuilder } from "../../src/common/records/batch_builder.ts";
import { DELIVER_AT_HEADER } from "../../src/common/records/due_time.ts";
import { heldFromCompaction } from "../../src/engine/log/retention/held_jobs.ts";
import { SimFile } from "../simulator/disk/sim_file.ts";
import { StagedCluster } from "./staged_cluster.ts";

const VALUE = new Uint8Array(16 * 1024);
const KEPT = 32;
const DUE_TIME = { key: DELIVER_AT_HEADER, value: encodeUtf8("9".repeat(14)) };
const OTHER_HEADER = { ...DUE_TIME, key: DELIVER_AT_HEADER.toUpperCase() };

/** Broker 1 leads the topic "t", and broker 2 follows. */
async function twoBrokers(configs: Record<string, string>, isForwarding: boolean): Promise<StagedCluster> {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], {
    "log.retention.check.interval.ms": 100,
    "replica.forwarding.enable": isForwarding,
  });
  await staged.start();
  await staged.createTopic("t", [1, 2], configs);
  return staged;
}

/** Appends batches of one record as a client does, with a retention check after every second one. */
async function produce(staged: StagedCluster, batches: number, header = OTHER_HEADER): Promise<void> {
  const leader = await staged.leaderOf("t");
  for (let count = 0; count < batches; count++) {
    const builder = new BatchBuilder({ compression: "none" });
    const timestamp = leader.log.context.clock.wallMs();
    builder.append({ timestamp, key: encodeUtf8("k"), value: VALUE, headers: [header] });
    assert.equal(leader.append(builder.build()).error, null);
    await staged.wait(50);
  }
}

/** Returns the bytes that all nodes read from the segments of "t" while `task` runs. */
async function bytesReadDuring(task: () => Promise<void>): Promise<number> {
  const { read, readNow } = SimFile.prototype;
  let bytes = 0;
  const count = ({ path }: SimFile, length: number) => {
    if (/\/t-0\/\d+\.log$/.test(path)) bytes += length;
    return length;
  };
  SimFile.prototype.read = async function (target, position) {
    return count(this, await read.call(this, target, position));
  };
  SimFile.prototype.readNow = function (target, position) {
    return count(this, readNow.call(this, target, position));
  };
  try {
    await task();
    return bytes;
  } finally {
    Object.assign(SimFile.prototype, { read, readNow });
  }
}

const logsOf = (staged: StagedCluster) => [1, 2].map((id) => staged.replica(id, "t")!.log);
const BY_SIZE = { "retention.bytes": String(KEPT * VALUE.length) };

for (const isForwarding of [true, false]) {
  const replication = isForwarding ? "forwarding" : "fetches";

  Deno.test(`steady retention reads no records on a leader or a follower, with ${replication}`, async () => {
    const staged = await twoBrokers(BY_SIZE, isForwarding);
    // The follower's first fetch reads from the segment.
    await produce(staged, 4);
    const bytes = await bytesReadDuring(() => produce(staged, 5 * KEPT));
    for (const log of logsOf(staged)) assert(log.logStartOffset > 3 * KEPT);
    assert.equal(bytes, 0);
  });

  Deno.test(`a leader and a follower keep a delayed job among other records, with ${replication}`, async () => {
    const staged = await twoBrokers(BY_SIZE, isForwarding);
    await produce(staged, KEPT);
    await produce(staged, 1, DUE_TIME);
    await produce(staged, 2 * KEPT);
    const assertKept = () => {
      for (const { logStartOffset } of logsOf(staged)) assert(logStartOffset > 0 && logStartOffset <= KEPT);
    };
    assertKept();
    await staged.stop(1, 2);
    await staged.start();
    await produce(staged, KEPT);
    assertKept();
  });

  Deno.test(`compaction needs no search for delayed jobs on a leader or a follower, with ${replication}`, async () => {
    const configs = { "cleanup.policy": "compact", "min.compaction.lag.ms": "3600000" };
    const staged = await twoBrokers(configs, isForwarding);
    await produce(staged, KEPT);
    for (const log of logsOf(staged)) {
      log.roll();
      assert.equal(await bytesReadDuring(async () => void await staged.until(heldFromCompaction(log))), 0);
    }
  });
}

Deno.test("a restarted broker searches only the records that it had before", async () => {
  const staged = await twoBrokers(BY_SIZE, true);
  await produce(staged, KEPT);
  await staged.stop(1, 2);
  await staged.start();
  assert(await bytesReadDuring(() => produce(staged, 2 * KEPT)) > 0);
  assert.equal(await bytesReadDuring(() => produce(staged, 2 * KEPT)), 0);
});
