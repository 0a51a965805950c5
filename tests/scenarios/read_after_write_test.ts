/** On a single node, the end of a partition includes what was acknowledged, however long the disk takes to sync it. */

import assert from "node:assert/strict";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { listOffsets } from "../../src/common/protocol/messages/02_list_offsets.ts";
import type { ClientAccess } from "../../src/package/client/access.ts";
import { connectWith } from "../../src/package/client/client.ts";
import { soundDisk } from "../simulator/disk/disk_faults.ts";
import { startApplication } from "./application.ts";

const READ_COMMITTED = 1;

async function startWithSlowDisk() {
  const application = await startApplication();
  const { small, admin, kafka, node } = application;
  await small.until(admin.send(metadata, { topics: [{ name: "orders" }], allowAutoTopicCreation: true }));
  await small.until(kafka.send("orders", { value: 0 }));
  node.machine.faults.conduct = { ...soundDisk, syncUs: [20_000, 30_000] };
  async function committedEnd(): Promise<number> {
    const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    const request = { replicaId: -1, isolationLevel: READ_COMMITTED, topics };
    return (await small.until(admin.send(listOffsets, request))).topics[0]!.partitions[0]!.offset;
  }
  return { ...application, committedEnd };
}

Deno.test("the end offset includes a record that was acknowledged with acks=1", async () => {
  const { small, options, committedEnd } = await startWithSlowDisk();
  const access = { cluster: options, settings: {} as ClientAccess["settings"] };
  const kafka = await small.until(connectWith(access, { acks: 1 }));
  for (const end of [2, 3, 4]) {
    await small.until(kafka.send("orders", { value: end }));
    assert.equal(await committedEnd(), end);
  }
});

Deno.test("the last stable offset includes a transaction whose commit was acknowledged", async () => {
  const { small, kafka, committedEnd } = await startWithSlowDisk();
  // Each transaction takes two offsets: its record and its marker.
  for (const end of [3, 5, 7]) {
    await small.until(kafka.transaction("billing", ({ send }) => send("orders", { value: end })));
    assert.equal(await committedEnd(), end);
  }
});
