/** The package on Node.js, with code that only some requests reach. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import kafkajs from "kafkajs";
import { bundle } from "../../../scripts/build/bundle.ts";
import { entryOf } from "../../../scripts/build/package.ts";
import { runProgram } from "../../../scripts/checks/check.ts";
import npm from "../../../package.json" with { type: "json" };
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { patientKafkaJs } from "../../harness/patient_clients.ts";

const sluice = fileURLToPath(new URL(`../../../${npm.bin["npm/sluice"]}`, import.meta.url));

Deno.test("a broker on Node.js serves SASL, a transaction and a consumer group without warnings", async () => {
  await using broker = await startBroker({
    program: ["node", sluice],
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

Deno.test("on Node.js, zstd round-trips and rejects bombs and corrupt data", async () => {
  const folder = temporaryDirectory();
  Deno.writeTextFileSync(`${folder}/package.json`, '{ "type": "module" }');
  await bundle({ zstd: entryOf("src/common/records/compression/zstd.ts") }, { folder });
  const script = `
    import { execFileSync } from "node:child_process";
    import { zstdCompress, zstdDecompress } from "${folder}/zstd.js";
    const zstd = (flag, input) => execFileSync("zstd", [flag], { input, maxBuffer: Infinity });
    const refusal = (...args) => { try { zstdDecompress(...args); } catch ({ reason }) { return reason; } };
    const text = Buffer.from(Array.from({ length: 100_000 }, (_, index) => index).join());
    // A frame from a pipe does not say how long its content is.
    const frame = zstd("-c", text);
    console.log(
      Buffer.concat([text, text]).equals(zstdDecompress(Buffer.concat([frame, frame]), 2 * text.length)),
      text.equals(zstd("-dc", zstdCompress(text, 3))),
      zstdDecompress(zstdCompress(new Uint8Array(0), 3), 0).length,
      zstdDecompress(zstd("-c", Buffer.alloc(40_000_000)), 40_000_000).length,
      refusal(frame, text.length - 1),
      refusal(frame.fill(7, 100, 200), text.length),
    );`;
  const { output } = await runProgram("node", ["--input-type=module", "--eval", script]);
  assert.equal(output, "true true 0 40000000 bomb corrupt");
});
