/**
 * The processor time of `sluice/client` for a record beside kafkajs and @platformatic/kafka, and the speed of its workers:
 * `deno run -A scripts/bench/clients.ts [--bootstrap HOST:PORT] [--records N] [--rounds N]`. Without an address it
 * starts a broker. All clients run in this process in turn, and send idempotently with acks from all replicas.
 */

import { Buffer } from "node:buffer";
import process from "node:process";
import { Consumer, Producer, stringDeserializers } from "@platformatic/kafka";
import kafkajs from "kafkajs";
import { connect } from "../../src/package/client/client.ts";
import { startBroker } from "../testing/start_broker.ts";
import { numberOption, option } from "./options.ts";
import { median } from "./statistics.ts";

const RECORDS = numberOption("records", 100_000);
const ROUNDS = numberOption("rounds", 3);
const PER_CALL = 500;
const VALUE = "v".repeat(100);

/** A connected client for one topic. Records have a key and a value, both text. */
interface Contender {
  send(records: { key: string; value: string }[]): Promise<unknown>;
  /** Reads as a member of a new group until `onValue` returns false. */
  read(onValue: (value: string) => boolean): Promise<void>;
  close(): Promise<unknown>;
}

const CONTENDERS: Record<string, (address: string, topic: string) => Promise<Contender>> = {
  async "sluice/client"(address, topic) {
    const kafka = await connect(address);
    return {
      send: (records) => kafka.send(topic, records),
      async read(onValue) {
        for await (const { value } of kafka.consume<string>(topic, { group: topic, value: "text" })) {
          if (!onValue(value)) break;
        }
      },
      close: kafka.close,
    };
  },
  async kafkajs(address, topic) {
    const kafka = new kafkajs.Kafka({ brokers: [address], logLevel: kafkajs.logLevel.NOTHING });
    const producer = kafka.producer({ idempotent: true });
    const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
    await producer.connect();
    return {
      send: (messages) => producer.send({ topic, messages }),
      async read(onValue) {
        await consumer.subscribe({ topic, fromBeginning: true });
        const { promise, resolve } = Promise.withResolvers<void>();
        await consumer.run({
          eachMessage: ({ message }) => Promise.resolve(void (onValue(String(message.value)) || resolve())),
        });
        await promise;
      },
      close: () => Promise.all([producer.disconnect(), consumer.disconnect()]),
    };
  },
  "@platformatic/kafka"(address, topic) {
    const options = { clientId: "bench", bootstrapBrokers: [address] };
    const producer = new Producer({ ...options, idempotent: true });
    const consumer = new Consumer({ ...options, groupId: topic, deserializers: stringDeserializers });
    return Promise.resolve({
      send: (records) =>
        producer.send({
          messages: records.map(({ key, value }) => ({
            topic,
            key: Buffer.from(key),
            value: Buffer.from(value),
          })),
        }),
      async read(onValue) {
        const stream = await consumer.consume({
          topics: [topic],
          mode: "earliest",
          maxWaitTime: 100,
          autocommit: 5_000,
        });
        for await (const { value } of stream) if (!onValue(value)) break;
      },
      close: () => Promise.all([producer.close(), consumer.close(true)]),
    });
  },
};

/** Microseconds of this process for each of `count` records. */
async function processorUs(count: number, run: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await run();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / count;
}

async function fill({ send }: Pick<Contender, "send">, count: number): Promise<void> {
  for (let sent = 0; sent < count; sent += PER_CALL) {
    await send(Array.from({ length: PER_CALL }, (_, index) => ({ key: `k${sent + index}`, value: VALUE })));
  }
}

async function compare(address: string, newTopic: () => Promise<string>): Promise<void> {
  const figures = new Map(Object.keys(CONTENDERS).map((name) => [name, [] as [number, number][]]));
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, open] of Object.entries(CONTENDERS)) {
      const client = await open(address, await newTopic());
      let left = RECORDS;
      figures.get(name)!.push([
        await processorUs(RECORDS, () => fill(client, RECORDS)),
        await processorUs(RECORDS, () => client.read((value) => value === VALUE ? --left > 0 : true)),
      ]);
      await client.close();
    }
  }
  for (const [name, pairs] of figures) {
    const [sending, reading] = [0, 1].map((index) => median(pairs.map((pair) => pair[index]!)).toFixed(1));
    console.log(`${name.padEnd(20)} ${sending} µs to send a record, ${reading} µs to read one`);
  }
}

const broker = option("bootstrap") === undefined ? await startBroker() : null;
try {
  const address = option("bootstrap") ?? `127.0.0.1:${broker!.port}`;
  await using kafka = await connect(address);
  const newTopic = async () =>
    (await kafka.admin.createTopic({ topic: `bench-${crypto.randomUUID()}`, partitions: 3 })).name;
  await compare(address, newTopic);
  for (const parallel of [8, 100]) {
    const [topic, count] = [await newTopic(), Math.min(RECORDS, parallel * PER_CALL)];
    await fill({ send: (records) => kafka.send(topic, records) }, count);
    const { promise, resolve } = Promise.withResolvers<void>();
    let [done, startMs] = [0, 0];
    await using worker = kafka.work(topic, { parallel }, () => {
      if (done === 0) startMs = performance.now();
      if (++done === count) resolve();
    });
    const us = await processorUs(count, () => Promise.race([promise, worker.done]));
    const rate = Math.round(count / (performance.now() - startMs) * 1000);
    console.log(`a worker with ${parallel} slots: ${rate} empty jobs a second, ${us.toFixed(1)} µs each`);
  }
} finally {
  await broker?.stop();
}
