/** The end-to-end test of the basic suite: a broker process, and a third-party client that comes from npm. */

import assert from "node:assert/strict";
import { bootstrapOf, startBroker } from "../harness/broker.ts";
import { createTopic } from "../harness/requests.ts";
import { WireClient } from "../harness/wire.ts";
import { kafkaJs } from "./clients/kafkajs.ts";

Deno.test({
  name: "kafkajs consumes the records that it produced before the broker was killed and restarted",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    const target = { topic: "orders", partition: 0 };
    const values = ["tea", "milk", "bread"];
    // In a fresh clone, this start transpiles all sources while the static checks occupy the CPUs.
    await using broker = await startBroker({ readyTimeoutMs: 240_000 });
    {
      using wire = await WireClient.connect(broker.address);
      await createTopic(wire, target.topic);
      await using producer = await kafkaJs.start(bootstrapOf(broker.address));
      const records = values.map((value) => ({
        key: null,
        value: new TextEncoder().encode(value),
        headers: [],
        timestamp: Date.now(),
      }));
      await producer.produce({ ...target, codec: "gzip", idempotent: true }, records);
    }
    await broker.kill();
    await broker.start();
    await using consumer = await kafkaJs.start(bootstrapOf(broker.address));
    const consumed = await consumer.consume({ ...target, offset: 0, count: values.length });
    assert.deepEqual(consumed.map(({ value }) => new TextDecoder().decode(value!)), values);
  },
});
