/** The state that a node has of the registry's topic while the topic is read. */

import assert from "node:assert/strict";
import { UnreachableError } from "../../../../src/client/errors.ts";
import { fetch } from "../../../../src/common/protocol/messages/01_fetch.ts";
import { encodeRecord } from "../../../../src/tools/registry/records.ts";
import { SCHEMAS_TOPIC } from "../../../../src/common/core/topic_names.ts";
import { SchemasTopic } from "../../../../src/tools/registry/topic.ts";
import { batch } from "../../../harness/batches.ts";
import { runningTime } from "../../../harness/running_time.ts";
import { endOffsetOf, FakeCluster } from "../../client/fake_cluster.ts";

/** Adds the first version of a subject. */
function store(fake: FakeCluster, subject: string): void {
  const partition = fake.partition(SCHEMAS_TOPIC);
  const value = { subject, version: 1, id: 1, schemaType: "AVRO", schema: '"int"', deleted: false } as const;
  const stored = { ...value, references: [], metadata: null, ruleSet: null };
  const records = encodeRecord({ type: "SCHEMA", subject, version: 1, value: stored });
  partition.batches.push(batch(records, { baseOffset: endOffsetOf(partition) }));
}

Deno.test("registry: while the schemas topic is only partly read, reads fail instead of returning an incomplete subject list", async () => {
  const fake = new FakeCluster();
  fake.createTopic(SCHEMAS_TOPIC);
  for (const subject of ["a", "b", "c"]) store(fake, subject);
  const cluster = fake.client({ connectTimeoutMs: 5 });
  const client = () => cluster;
  const topic = new SchemasTopic({
    loop: { clock: runningTime.clock, timers: runningTime },
    reading: client,
    writing: client,
    replicationFactor: () => 1,
  });
  let fetches = 0;
  // The first answer has two of the three batches.
  fake.onRequest = (api) => api === fetch && ++fetches > 1 ? "close" : undefined;
  await assert.rejects(topic.read(), UnreachableError);
  assert.deepEqual(topic.state.subjects("with"), []);
  fake.onRequest = () => undefined;
  await topic.read();
  assert.deepEqual(topic.state.subjects("with"), ["a", "b", "c"]);
  cluster.close();
  fake.close();
});
