/**
 * Sends and reads records with one client, idempotently and with acks from all replicas:
 * `node records.mjs CLIENT ADDRESS RECORDS TOPIC...`. Prints the processor time for a record in each topic, as JSON.
 */

import { Buffer } from "node:buffer";
import process from "node:process";
import { connect, fill, processorUs, requirePackage, VALUE } from "./common.mjs";

/** Each connects a client for one topic. `read` joins a new group, and reads until `onValue` returns false. */
const CLIENTS = {
  async "sluice/client"(address, topic) {
    const kafka = await connect(address);
    return {
      send: (records) => kafka.send(topic, records),
      async read(onValue) {
        for await (const { value } of kafka.consume(topic, { group: topic, value: "text" })) {
          if (!onValue(value)) break;
        }
      },
      close: kafka.close,
    };
  },
  kafkajs(address, topic) {
    const { Kafka, logLevel } = requirePackage("kafkajs");
    const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
    return likeKafkaJs(kafka.producer({ idempotent: true }), consumer, { topic, fromBeginning: true });
  },
  "@confluentinc/kafka-javascript"(address, topic) {
    const { Kafka, logLevel } = requirePackage("@confluentinc/kafka-javascript").KafkaJS;
    const kafka = new Kafka({ kafkaJS: { brokers: [address], logLevel: logLevel.NOTHING } });
    const consumer = kafka.consumer({
      kafkaJS: { groupId: topic, maxWaitTimeInMs: 100, fromBeginning: true },
    });
    return likeKafkaJs(kafka.producer({ kafkaJS: { idempotent: true } }), consumer, { topic });
  },
  async "@platformatic/kafka"(address, topic) {
    const { Consumer, Producer, stringDeserializers } = await import("@platformatic/kafka");
    const options = { clientId: "bench", bootstrapBrokers: [address] };
    const producer = new Producer({ ...options, idempotent: true });
    const consumer = new Consumer({ ...options, groupId: topic, deserializers: stringDeserializers });
    return {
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
    };
  },
};

async function likeKafkaJs(producer, consumer, subscription) {
  await producer.connect();
  return {
    send: (messages) => producer.send({ topic: subscription.topic, messages }),
    async read(onValue) {
      await consumer.connect();
      await consumer.subscribe(subscription);
      await new Promise((resolve, reject) => {
        const eachMessage = ({ message }) =>
          Promise.resolve(void (onValue(String(message.value)) || resolve()));
        consumer.run({ eachMessage }).catch(reject);
      });
    },
    close: () => Promise.all([producer.disconnect(), consumer.disconnect()]),
  };
}

const [name, address, records, ...topics] = process.argv.slice(2);
const count = Number(records);
const rounds = [];
for (const topic of topics) {
  const client = await CLIENTS[name](address, topic);
  let left = count;
  rounds.push({
    sendUs: await processorUs(count, () => fill(count, client.send)),
    readUs: await processorUs(count, () => client.read((value) => value === VALUE ? --left > 0 : true)),
  });
  await client.close();
}
console.log(JSON.stringify(rounds));
