/** Real clients read a log with every unusual batch that compaction, repairs and elections write. */

import assert from "node:assert/strict";
import { uncleanMark } from "../../src/engine/broker/replica/unclean_election.ts";
import { concatenate } from "../../src/common/core/bytes/byte_writer.ts";
import { placeholderFor } from "../../src/engine/log/corruption/placeholder.ts";
import { BatchView, setBaseOffset, setPartitionLeaderEpoch } from "../../src/common/records/batch.ts";
import { emptyBatchOf } from "../../src/common/records/batch_builder.ts";
import { txnMarkerBatch } from "../../src/common/records/txn_marker.ts";
import { batch } from "../harness/batches.ts";
import { bootstrapOf, startBroker } from "../harness/broker.ts";
import { createTopic } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { WireClient } from "../harness/wire.ts";
import { clientKinds } from "./clients/all.ts";

const topic = "unusual";
const timestamp = Date.now();

function unusualBatches(): Uint8Array[] {
  const record = (key: string, options = {}) => batch([{ key, value: "v" }], options);
  const emptied = (bytes: Uint8Array) => emptyBatchOf(new BatchView(bytes));
  const producer = (producerId: number) => ({ producerId, producerEpoch: 0, baseSequence: 0 });
  const marker = (producerId: number, committed: boolean) =>
    txnMarkerBatch({ ...producer(producerId), coordinatorEpoch: 0, committed, timestamp });
  const lost = () => placeholderFor({ from: 0, to: 3 }, 0);
  const mark = () => uncleanMark({ baseOffset: 0, partitionLeaderEpoch: 0, timestamp });
  return [
    ...[lost(), record("first")],
    ...[emptied(record("a")), emptied(record("b")), emptied(record("c", producer(1))), record("second")],
    ...[
      mark(),
      mark(),
      lost(),
      lost(),
      batch([{ key: "deleted", value: null }], { deleteHorizonMs: 2 * timestamp }),
    ],
    ...[
      emptied(record("d", { ...producer(2), isTransactional: true })),
      marker(2, false),
      emptied(marker(3, true)),
    ],
    ...[record("third", { ...producer(4), isTransactional: true, compression: "gzip" }), marker(4, true)],
    ...[emptied(record("e", { compression: "gzip" })), record("last"), mark(), emptied(record("f"))],
  ];
}

/** Gives each batch its own leader epoch, and leaves a gap behind it as compaction does. */
function segmentOf(batches: readonly Uint8Array[]): Uint8Array {
  let offset = 0;
  for (const [epoch, bytes] of batches.entries()) {
    setBaseOffset(bytes, 0, offset);
    setPartitionLeaderEpoch(bytes, 0, epoch);
    offset = new BatchView(bytes).nextOffset + 1;
  }
  return concatenate(batches);
}

Deno.test("third-party consumers read all records past empty, placeholder and control batches, starting at any of them", async (t) => {
  await using broker = await startBroker({ configs: { "log.cleaner.enable": false } });
  {
    using wire = await WireClient.connect(broker.address);
    await createTopic(wire, topic, { configs: { "cleanup.policy": "compact" } });
  }
  await broker.stop();
  const batches = unusualBatches();
  const directory = `${broker.dataDir}/${topic}-0`;
  for (const { name } of Deno.readDirSync(directory)) {
    if (/index$|checkpoint$/.test(name)) Deno.removeSync(`${directory}/${name}`);
  }
  Deno.writeFileSync(`${directory}/${"0".repeat(20)}.log`, segmentOf(batches));
  await broker.start();
  const views = batches.map((bytes) => new BatchView(bytes));
  const offsets = views.filter((one) => one.recordsCount > 0 && !one.isControl).map((one) => one.baseOffset);
  const markers = views.filter((one) => one.isControl).map((one) => one.baseOffset);
  for (const kind of clientKinds) {
    await requires(...kind.requirements).step(t, kind.name, async () => {
      await using client = await kind.start(bootstrapOf(broker.address));
      for (const from of [0, offsets[1]! + 1, offsets[2]! + 1]) {
        const expected = offsets.filter((offset) => offset >= from);
        const found: number[] = [];
        for (let offset = from; found.length < expected.length;) {
          const read = await client.consume({
            topic,
            partition: 0,
            offset,
            count: expected.length - found.length,
          });
          offset = read.at(-1)!.offset + 1;
          // Some clients show markers as records, from Kafka too.
          found.push(...read.map((one) => one.offset).filter((one) => !markers.includes(one)));
        }
        assert.deepEqual(found, expected, `from ${from}`);
      }
    });
  }
});
