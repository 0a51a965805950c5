/** `group describe` and `doctor` find the mistakes of producers in the newest records of a topic. */

import assert from "node:assert/strict";
import { PARTITIONERS } from "../../../src/client/partitioner.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { batch } from "../../harness/batches.ts";
import { createTopic, produceTo } from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { loggedBroker } from "./logged_broker.ts";

const { test, run, sluice, describe } = loggedBroker({ "log.retention.ms": -1 });

interface Sent {
  readonly partition: number;
  readonly key?: string;
  readonly value?: string | null;
  readonly timestamp?: number;
}

const PARTITIONS = 3;
const KEYS = Array.from({ length: 20 }, (_, index) => `customer-${index}`);
const placedBy = (name: keyof typeof PARTITIONERS): Sent[] =>
  KEYS.map((key) => ({ key, partition: PARTITIONERS[name](encodeUtf8(key), PARTITIONS) }));
const healthy = placedBy("java");

async function fill(
  client: WireClient,
  topic: string,
  records: readonly Sent[],
  configs = {},
): Promise<void> {
  await createTopic(client, topic, { partitions: PARTITIONS, configs });
  for (const [partition, some] of Map.groupBy(records, (one) => one.partition)) {
    await produceTo(
      client,
      { topic, partition },
      batch(some.map((one) => ({ value: '{"secret":1}', timestamp: Date.now(), ...one }))),
    );
  }
  await sluice(`group reset of-${topic} --topic ${topic} --to end`);
}

const MISTAKES: Readonly<Record<string, readonly [records: readonly Sent[], text: RegExp]>> = {
  "constant-key": [KEYS.map(() => ({ key: "k", partition: 1 })), /same key, so only partition 1 of 3/],
  "split-keys": [
    [...healthy, ...placedBy("librdkafka")],
    /different partitioners, such as java and librdkafka/,
  ],
  "one-partition": [KEYS.map((key) => ({ key, partition: 0 })), /all 20 sampled keys are in partition 0/],
  "null-values": [healthy.map((one) => ({ ...one, value: null })), /not compacted/],
  "timestamps-in-seconds": [[{ partition: 2, timestamp: 1_700_000_000 }], /seconds .*-2 at offset 0$/],
  "unserialized-values": [[{ partition: 0, value: "[object Object]" }], /converted to text/],
  "mixed-formats": [
    [{ partition: 0 }, { partition: 0, value: "{secret" }, { partition: 0 }],
    /2 sampled values are JSON, .*-0 at offset 1$/,
  ],
};

for (const [kind, [records, text]] of Object.entries(MISTAKES)) {
  test(`group describe and doctor report a finding of kind ${kind} for a topic, without printing record keys or values`, async (client) => {
    await fill(client, kind, records);
    const [finding, ...others] = (await describe(`of-${kind}`)).findings;
    assert.deepEqual([finding.kind, others], [kind, []]);
    assert.match(finding.text, text);
    const { stdout } = await run("doctor");
    assert.match(stdout, new RegExp(`^note +topic ${kind}: `, "m"));
    assert.doesNotMatch(stdout, /secret|customer/);
  });
}

test("healthy keyed, keyless, tombstone-only and custom-partitioned topics get no finding in group describe", async (client) => {
  await fill(client, "keyed", [...healthy, ...healthy]);
  await fill(client, "keyless", KEYS.map((value) => ({ partition: 0, value })));
  await fill(client, "tombstones", healthy.map((one) => ({ ...one, value: null })), {
    "cleanup.policy": "compact",
  });
  await fill(client, "custom", KEYS.map((key) => ({ key, partition: 0 })), { "key.partitioner": "custom" });
  for (const topic of ["keyed", "keyless", "tombstones", "custom"]) {
    assert.deepEqual((await describe(`of-${topic}`)).findings, [], topic);
  }
});
