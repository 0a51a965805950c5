/** However a topic has grown, Sluice places a key as the topic's producers would, or as Java does, with a warning if a sampled key disagrees. */

import assert from "node:assert/strict";
import { adviceFor, TopicWriter } from "../../src/tools/admin/records/input/topic_writer.ts";
import type { InputRecord } from "../../src/tools/admin/records/input_record.ts";
import { createMissingTopics, growTopic } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { partitioningOf } from "../../src/client/key_placement.ts";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../src/client/partitioner.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { Prng } from "../simulator/prng.ts";
import { OPTION_NAMES } from "../../src/tools/http/rest/records/write/topic_writers.ts";
import { sized, TEST_SEED } from "../harness/sample.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const value = encodeUtf8("v");
/** More records than a sample takes from a partition. */
const KEYLESS_RUN = 210;

/** Creates a topic, and alternates between writing to it and adding partitions, as Kafka's own tools do. */
async function writeHistory(cluster: Cluster, topic: string, prng: Prng) {
  const name = prng.pick(PARTITIONER_NAMES);
  const counts = [prng.pick([1, 2, 3, 4, 6])];
  for (let left = prng.below(4); left > 0; left--) counts.push(counts.at(-1)! + 1 + prng.below(6));
  const keyOf = prng.pick([(n: number) => `${n}`, (n: number) => `user-${n}`, () => `${prng.next()}`]);
  const keys: { key: Uint8Array; partition: number }[] = [];
  const steps: string[] = [name];
  await createMissingTopics(cluster, [{
    name: topic,
    partitions: counts[0]!,
    replicationFactor: 1,
    configs: [],
  }]);
  for (const count of counts) {
    if (count > counts[0]!) await growTopic(cluster, topic, count);
    await cluster.refresh([topic]);
    const producer = new Producer(cluster, {});
    const [size, first, hasTail] = [
      prng.pick([0, 0, 2, 60, 400]),
      prng.pick([0, keys.length]),
      prng.chance(0.25),
    ];
    steps.push(`${count} partitions: ${size} keys${hasTail ? ", then none" : ""}`);
    for (let n = first; n < first + size; n++) {
      const key = encodeUtf8(keyOf(n));
      keys.push({ key, partition: PARTITIONERS[name](key, count) });
      await producer.send(topic, { ...keys.at(-1)!, value });
    }
    for (let n = 0; hasTail && n < KEYLESS_RUN * count; n++) {
      await producer.send(topic, { key: null, value, partition: n % count });
    }
    await producer.close();
  }
  return { name, count: counts.at(-1)!, summary: steps.join("; ") };
}

Deno.test("a key goes where the producers put it, or gets a warning, for random histories of a topic", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start(1);
  const prng = new Prng(TEST_SEED);
  let [followed, warned] = [0, 0];
  for (let index = 0; index < sized({ gate: 80, long: 400 }); index++) {
    await staged.withClient(async (cluster) => {
      const topic = `t${index}`;
      const { name, count, summary } = await writeHistory(cluster, topic, prng);
      const target = await TopicWriter.open(cluster, topic, {
        advice: adviceFor(OPTION_NAMES, "?partitioner="),
      });
      await target.examine(new Map([["key.partitioner", "auto"]]));
      const placed = target.placed({ key: value, value } as InputRecord, undefined);
      const { hash = "java", warnings: [warning] = [] } = placed;
      const sample = await partitioningOf(cluster, topic, { part: "keyed" });
      const finds = (one: typeof name, among: typeof sample.keys) =>
        among.every(({ key, partition }) => PARTITIONERS[one](key, count) === partition);
      assert.ok(hash === name || hash === "java", `${summary}: ${hash} is a wrong guess`);
      if (hash === "java") assert.equal(warning === undefined, finds("java", sample.keys), summary);
      const isEvident = count > 1 && sample.isConclusive && finds(name, sample.keys);
      if (isEvident) assert.deepEqual([hash, warning], [name, undefined], summary);
      followed += Number(isEvident && name !== "java");
      warned += Number(warning !== undefined);
    });
  }
  assert.ok(followed > 0 && warned > 0, `${followed} topics were followed, and ${warned} had a warning`);
});
