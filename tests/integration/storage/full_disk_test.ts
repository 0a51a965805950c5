/**
 * A disk that gets full: produce is refused with an error that clients retry, reads go on, the
 * broker starts again on the full disk, and when there is room it takes records as if nothing had happened.
 */

import assert from "node:assert/strict";
import { ErrorCode, errorInfo } from "../../../src/common/protocol/error_codes.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { startBroker } from "../../harness/broker.ts";
import { batch } from "../../harness/batches.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { commitTransaction, openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, offsetOf, readAll, tryProduce } from "../../harness/requests.ts";
import { requires } from "../../harness/requires.ts";
import { TINY_DISKS, withTinyDisk } from "../../harness/tiny_disk.ts";
import { WireClient } from "../../harness/wire.ts";

const DISK_BYTES = 48 * 1024 * 1024;

/** Produces until the broker refuses; returns how many batches it took and the refusal. */
async function fill(client: WireClient, topic: string): Promise<{ taken: number; errorCode: number }> {
  const records = batch([{ value: new Uint8Array(500_000).fill(7) }]);
  for (let taken = 0; taken < 200; taken++) {
    const { errorCode } = await tryProduce(client, { topic }, records.slice());
    if (errorCode !== ErrorCode.NONE) return { taken, errorCode };
  }
  throw new Error("the disk never became full");
}

requires(TINY_DISKS).test({
  name:
    "full disk: produce gets a retriable error until space is freed, while reads, commits and restarts still work",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: () =>
    withTinyDisk(DISK_BYTES, async (path) => {
      await using broker = await startBroker({
        dataDir: `${path}/data`,
        configs: { "log.segment.bytes": 4 * 1024 * 1024 },
      });
      let client = await WireClient.connect(broker.address);
      await createTopic(client, "filler", { configs: { "file.delete.delay.ms": "0" } });
      await createTopic(client, "small");
      await tryProduce(client, { topic: "small" }, batch(["before"]));
      await createTopic(client, "open");
      const open = await openTransaction(client, "open", { transactionalId: "app" });
      const { taken, errorCode } = await fill(client, "filler");
      assert.ok(errorInfo(errorCode).retriable, errorInfo(errorCode).name);
      assert.ok(taken > 10, `${taken} batches of half a megabyte`);
      assert.equal((await readAll(client, { topic: "filler" })).length, taken, "reads go on");

      // What is open can be committed all the same.
      await commitTransaction(client, "app", open);
      await becomes(() => offsetOf(client, { topic: "open" }, -1, { isolationLevel: 1 }), 2);

      // A clean stop and a kill, each on a full disk.
      client.close();
      await broker.restart();
      client = await WireClient.connect(broker.address);
      assert.equal((await readAll(client, { topic: "filler" })).length, taken, "after a clean stop");
      client.close();
      await broker.kill();
      await broker.start();
      client = await WireClient.connect(broker.address);
      assert.equal((await readAll(client, { topic: "filler" })).length, taken, "after a kill");
      assert.equal((await readAll(client, { topic: "small" })).length, 1);

      const { responses } = await client.send(deleteTopics, 5, {
        topics: [],
        topicNames: ["filler"],
        timeoutMs: 10_000,
      });
      assert.equal(responses[0]!.errorCode, ErrorCode.NONE, "room can be made while the disk is full");
      const produce = () => tryProduce(client, { topic: "small" }, batch(["after"]));
      await eventually(async () => assert.equal((await produce()).errorCode, ErrorCode.NONE));
      client.close();
    }),
});
