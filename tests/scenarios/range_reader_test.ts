/** The range reader delivers a whole range, or fails with the cause. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { freshTopic } from "../../src/tools/admin/topics/partitions.ts";
import { deleteTopics, trimPartitions } from "../../src/client/admin/topics.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { type RangeOptions, RangeReader } from "../../src/client/consumer/range_reader.ts";
import { TransactionalProducer } from "../../src/client/transactions/transactional_producer.ts";
import { Prng } from "../simulator/prng.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { MirrorLab, recordOf, TRANSACTIONS } from "../simulator/mirror/mirror_lab.ts";

const topic = "orders";
const place = { topic, partition: 0 };

/** Runs a test with a client that gets the lab's fetch faults. The topic has two batches, at offsets 0 to 2 and 3. */
function rangeTest(
  name: string,
  act: (lab: MirrorLab, client: Cluster) => Promise<void>,
  options = {},
): void {
  Deno.test(`range reader: ${name}`, () => {
    const lab = new MirrorLab(realHost, options);
    return lab.run(async () => {
      await lab.source.createTopic(topic);
      await lab.source.produce(topic, ["a", "b", "c"]);
      await lab.source.produce(topic, ["d"]);
      const { options } = lab.source.client;
      await act(lab, new Cluster({ ...options, network: lab.sourceFaults.networkOver(options) }));
    });
  });
}

function readerOf(client: Cluster, options: Partial<RangeOptions> = {}, where = place): RangeReader {
  return new RangeReader(client, where, { from: 0, maxBytes: 1, isolation: "read_committed", ...options });
}

async function offsetsOf(reader: RangeReader): Promise<number[]> {
  return (await Array.fromAsync(reader)).flatMap((piece) =>
    Array.from(piece.records(), ({ offset }) => offset)
  );
}

for (const seed of [1, 2, 3]) {
  rangeTest(
    `random ranges are exact despite throttling, empty responses and leader changes (seed ${seed})`,
    async (lab, client) => {
      const random = new Prng(seed);
      const committed = [0, 1, 2, 3];
      const producer = await TransactionalProducer.init(lab.source.client, TRANSACTIONS);
      for (let round = 0; round < 6; round++) {
        producer.begin();
        await producer.send(topic, recordOf("in a transaction"));
        await lab.sleep(500);
        if (round % 2 === 0) committed.push(committed.at(-1)! + 1);
        await (round % 2 === 0 ? producer.commit() : producer.abort());
        await lab.sleep(500);
        committed.push(...await lab.source.produce(topic, ["x", "y", "z"]));
      }
      const end = committed.at(-1)! + 1;
      lab.sourceFaults.onFetch = () => (["throttle", "empty", null, null] as const)[random.below(4)]!;
      for (let round = 0; round < 20; round++) {
        const from = random.below(end);
        const to = from + random.below(end - from + 1);
        const { leaderId } = (await freshTopic(client, topic)).partitions[0]!;
        const [offsets] = await Promise.all([
          offsetsOf(readerOf(client, { from, to, maxBytes: 1 + random.below(500) })),
          round % 7 === 0 && lab.restart(lab.source.cluster.nodes[leaderId - 1]!, "process", 5_000),
        ]);
        assert.deepEqual(offsets, committed.filter((offset) => offset >= from && offset < to));
      }
      assert(lab.sourceFaults.hits.throttle > 0 && lab.sourceFaults.hits.empty > 0);
    },
    { seed, sourceNodes: 3 },
  );
}

rangeTest("a range may begin or end in a compaction gap", async (lab, client) => {
  const table = { topic: "table", partition: 0 };
  await lab.source.createTopic("table", 1, {
    "cleanup.policy": "compact",
    "segment.ms": "1000",
    "min.cleanable.dirty.ratio": "0",
  });
  await lab.eventually(async () => {
    await lab.source.produce("table", ["x"]);
    assert((await lab.source.read(table))[0]!.offset > 2);
  });
  await lab.sleep(10_000);
  const first = (await lab.source.read(table))[0]!.offset;
  assert.deepEqual(await offsetsOf(readerOf(client, { to: 2 }, table)), []);
  assert.deepEqual(await offsetsOf(readerOf(client, { to: first + 1 }, table)), [first]);
});

rangeTest("records that stay withheld are an error, and not the end of the log", async (lab, client) => {
  for (const [fault, cause] of [["empty", /returns no records/], ["throttle", /throttled/]] as const) {
    lab.sourceFaults.onFetch = () => fault;
    await assert.rejects(offsetsOf(readerOf(client)), cause);
  }
});

rangeTest(
  "an open transaction ends a read to the end of the log, but not a range that includes it",
  async (lab, client) => {
    const producer = await TransactionalProducer.init(lab.source.client, TRANSACTIONS);
    producer.begin();
    await producer.send(topic, recordOf("open"));
    await lab.sleep(500);
    const range = { from: 3, to: 5, emptyRetryMs: 1_000 };
    assert.deepEqual(await offsetsOf(readerOf(client, { from: 3 })), [3]);
    await assert.rejects(offsetsOf(readerOf(client, range)), /a transaction is still open at offset 4/);
    const waiting = offsetsOf(readerOf(client, { ...range, awaitsTransactions: true }));
    await lab.sleep(3_000);
    await producer.commit();
    assert.deepEqual(await waiting, [3, 4]);
  },
);

rangeTest(
  "it fails if the log is too short, is trimmed, or is replaced during the read",
  async (lab, client) => {
    await assert.rejects(offsetsOf(readerOf(client, { to: 9 })), /ends at offset 4; expected 9/);
    const reader = readerOf(client);
    await reader.next();
    await trimPartitions(client, [{ ...place, offset: 4 }]);
    await assert.rejects(reader.next(), { code: ErrorCode.OFFSET_OUT_OF_RANGE });
    await deleteTopics(lab.source.client, [topic]);
    await lab.source.createTopic(topic);
    await lab.source.produce(topic, [..."vwxyz"]);
    await assert.rejects(reader.next(), /deleted and recreated/);
  },
);

rangeTest(
  "a topic stays known to the client's other users while a read looks for its leader",
  async (lab, client) => {
    await client.topic(topic);
    lab.source.cluster.nodes[0]!.crash("process");
    await assert.rejects(readerOf(client, { errorRetryMs: 0 }).next());
    assert.equal(client.known(topic)?.partitions.length, 1);
  },
);
