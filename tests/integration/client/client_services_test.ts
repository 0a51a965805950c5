/** Three kinds of services that people write with kafkajs, written with `sluice/client`. A broker is killed under them. */

import assert from "node:assert/strict";
import type { Client, Consumer } from "../../../src/package/client/index.d.cts";
import { startCluster } from "../../harness/broker.ts";
import { until } from "../../harness/eventually.ts";
import { checkOfflinePartition } from "../../harness/library/reading.ts";
import { clientAt, createTopic, numbers, QUICK_GROUPS, sorted } from "../../harness/library/target.ts";

const PARTITIONS = 3;

/** The server of a request-reply transport. Each request names the topic and the partition for its reply. */
async function serveRequests(kafka: Client, signal: AbortSignal): Promise<void> {
  for await (const { value, headers } of kafka.consume<number>(/^rpc\.\w+$/, { group: "server", signal })) {
    const reply = {
      value: value * 2,
      partition: Number(headers["partition"]),
      headers: { id: headers["id"]! },
    };
    await kafka.send(headers["topic"]!, reply);
  }
}

/** The client of that transport. It asks for replies in a partition that its group has assigned to it. */
function requester(kafka: Client, signal: AbortSignal) {
  const topic = "rpc.double.reply";
  const waiting = new Map<string, (value: number) => void>();
  const assigned = Promise.withResolvers<number>();
  const replies = kafka.consume<number>(topic, {
    group: "requester",
    signal,
    onAssigned: ([first]) => assigned.resolve(first!.partition),
  });
  const done = (async () => {
    for await (const { value, headers } of replies) waiting.get(headers["id"]!)?.(value);
  })();
  async function double(value: number): Promise<number> {
    const headers = { id: crypto.randomUUID(), topic, partition: String(await assigned.promise) };
    const reply = new Promise<number>((resolve) => waiting.set(headers.id, resolve));
    await kafka.send("rpc.double", { key: headers.id, value, headers });
    return await reply;
  }
  return { done, double };
}

/** Writes batches to a store that refuses every third one, and pauses the partition after a refusal. */
async function sinkBatches(kafka: Client, store: Set<number>, signal: AbortSignal): Promise<void> {
  const consumer = kafka.consume<number>("events", { group: "sink", signal });
  let attempts = 0;
  for await (const batch of consumer.batches({ size: 8 })) {
    if (++attempts % 3 > 0) {
      for (const { value } of batch.records) store.add(value);
      continue;
    }
    consumer.seek(batch.records[0]!);
    consumer.pause(batch);
    setTimeout(() => consumer.resume(batch));
  }
}

interface Database {
  readonly rows: number[];
  readonly offsets: Map<number, number>;
}

/** Stores each row together with its offset, so that it is stored once without any commit. */
async function keepLedger(kafka: Client, { rows, offsets }: Database, signal: AbortSignal): Promise<void> {
  const consumer: Consumer<number> = kafka.consume("events", {
    group: "ledger",
    autoCommit: false,
    signal,
    onAssigned: (places) =>
      places.forEach((one) => consumer.seek({ ...one, offset: offsets.get(one.partition) ?? 0 })),
  });
  for await (const { value, partition, offset } of consumer) {
    rows.push(value);
    offsets.set(partition, offset + 1);
  }
}

Deno.test("client: a request-reply service, a batch consumer and a database writer lose no records when a broker is killed", async () => {
  await using cluster = await startCluster({
    configs: { ...QUICK_GROUPS, "default.replication.factor": 3, "min.insync.replicas": 2 },
  });
  await using kafka = await clientAt({ bootstrap: cluster.bootstrap });
  for (const topic of ["events", "rpc.double", "rpc.double.reply"]) {
    await createTopic(kafka, topic, PARTITIONS);
  }
  const stop = new AbortController();
  const [store, database] = [new Set<number>(), { rows: [], offsets: new Map() }];
  const { done, double } = requester(kafka, stop.signal);
  const services = [
    done,
    serveRequests(kafka, stop.signal),
    sinkBatches(kafka, store, stop.signal),
    keepLedger(kafka, database, stop.signal),
  ];
  const work = async (values: number[]) => {
    await Promise.all(values.map((value) => kafka.send("events", { partition: value % PARTITIONS, value })));
    assert.deepEqual(await Promise.all(values.map(double)), values.map((value) => value * 2));
    const count = values.at(-1)! + 1;
    await until(() => store.size === count && database.rows.length >= count, "the sink and the ledger");
  };
  await Promise.race([...services, work(numbers(60))]);
  const { groups } = await kafka.admin.listGroups();
  services.push(keepLedger(kafka, database, stop.signal));
  const killed = cluster.kill(groups.find(({ groupId }) => groupId === "ledger")!.coordinator);
  await Promise.race([...services, work(numbers(60, 60)).then(() => work(numbers(60, 120)))]);
  stop.abort();
  await Promise.all([killed, ...services]);
  assert.deepEqual([sorted(store), sorted(database.rows)], [numbers(180), numbers(180)]);
});

Deno.test("client: a partition without a leader does not block producing to and consuming from the other partitions", async () => {
  await using cluster = await startCluster({ configs: QUICK_GROUPS });
  await checkOfflinePartition({ bootstrap: cluster.bootstrap }, { brokers: 3, stop: () => cluster.stop(2) });
});
