import assert from "node:assert/strict";
import { Producers } from "../../../../src/http/rest/records/write/producers.ts";
import { FakeCluster } from "../../client/fake_cluster.ts";

Deno.test("a producer makes way for a new one after 1,000 topics, and both store records", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  const producers = new Producers(() => cluster, false);
  const store = async (topic: string) => {
    const producer = producers.of("all");
    await producer.send(topic, { key: null, value: new Uint8Array(1), headers: [] });
    await producer.flush();
    return producer;
  };
  fake.createTopic("t0");
  const first = await store("t0");
  for (let index = 1; index <= 1_000; index++) {
    fake.createTopic(`t${index}`);
    await store(`t${index}`);
  }
  assert.equal(first.topicCount, 1_001);
  assert.notEqual(await store("t0"), first);
  assert.equal(fake.topics.get("t0")?.partitions[0]?.batches.length, 2);
  cluster.close();
  fake.close();
});
