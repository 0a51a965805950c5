/** The package on the oldest Node that it is for: a newer language hides in code that only some requests reach. */

import assert from "node:assert/strict";
import kafkajs from "kafkajs";
import { oldestNodeCommand } from "../../scripts/runtimes.ts";
import npm from "../../package.json" with { type: "json" };
import { bootstrapOf, startBroker } from "../harness/broker.ts";
import { patientKafkaJs } from "../harness/patient_clients.ts";

const sluice = new URL(`../../${npm.bin["npm/sluice"]}`, import.meta.url).pathname;

Deno.test("the oldest Node serves a login, a transaction and a consumer group", async () => {
  await using broker = await startBroker({
    program: [...oldestNodeCommand(), sluice],
    http: "127.0.0.1:0",
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT",
      "http.login": true,
      "cluster.first.users": "alice:secret",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:alice;User:ANONYMOUS",
      // What others do with the disk is no reason for a warning.
      "log.dir.slow.ms": 0,
    },
  });
  const kafka = new kafkajs.Kafka({
    brokers: [bootstrapOf(broker.address)],
    sasl: { mechanism: "scram-sha-512", username: "alice", password: "secret" },
    logLevel: kafkajs.logLevel.NOTHING,
    ...patientKafkaJs,
  });
  const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
  const producer = kafka.producer({ transactionalId: "t", maxInFlightRequests: 1, createPartitioner });
  await producer.connect();
  const transaction = await producer.transaction();
  // Large enough for what it is decompressed to to be freed at once.
  const value = "x".repeat(5_000_000);
  await transaction.send({
    topic: "orders",
    compression: kafkajs.CompressionTypes.GZIP,
    messages: [{ value }],
  });
  await transaction.commit();
  await producer.disconnect();

  const consumer = kafka.consumer({ groupId: "billing" });
  await consumer.connect();
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const read = Promise.withResolvers<string | undefined>();
  await consumer.run({
    eachMessage: ({ message }) => Promise.resolve(read.resolve(message.value?.toString())),
  });
  assert.equal(await read.promise, value);
  await consumer.disconnect();

  const headers = { authorization: `Basic ${btoa("alice:secret")}` };
  const topics = await fetch(`${broker.httpUrl}/topics`, { headers });
  assert.equal(topics.status, 200);
  assert.match(await topics.text(), /"orders"/);
  assert.doesNotMatch(broker.stderr, /"level":"(warn|error)"/);
});
