/** Stores and positions that no longer belong together are refused or named: counts are never wrong in silence. */

import assert from "node:assert/strict";
import { createTopics, deleteTopics, trimPartitions } from "../../../src/client/admin/topics.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { type Logger, silentLogger } from "../../../src/common/core/logger.ts";
import { stream } from "../../../src/stream/index.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { freshTopic } from "../../harness/requests.ts";
import { committedRecords, createStreamTopics, startInstance, store } from "../../harness/stream_world.ts";

const shared = sharedBroker({ args: ["--set", "group.initial.rebalance.delay.ms=0"] });

/** An application that counts the records of one key. */
async function counting(cluster: Cluster, id: string, storeName = "n") {
  const [input, output] = [`${id}-in`, `${id}-out`];
  await createStreamTopics(cluster, { [input]: 1, [output]: 1 });
  const warnings: string[] = [];
  const logger: Logger = { ...silentLogger, warn: (text) => void warnings.push(text), with: () => logger };
  const declare = () =>
    stream(input).groupBy((_, key) => key, { name: "by" }).count({ store: storeName }).to(output);
  const start = (acceptsStateChanges = false) =>
    startInstance([shared.address], id, declare, { logger, acceptsStateChanges });
  return {
    warnings,
    async refuses(message: RegExp) {
      await using instance = await start();
      let hasEnded = false;
      instance.ended.catch(() => hasEnded = true);
      await until(() => hasEnded, "the refusal");
      await assert.rejects(instance.ended, message);
    },
    /** Adds a record, and runs until the output has these counts. */
    async counts(expected: readonly number[], { isAccepted = false } = {}) {
      await store(cluster, input, [["a", "1"]]);
      await using _ = await start(isAccepted);
      await eventually(async () => {
        const written = await committedRecords(cluster, output);
        assert.deepEqual(written.map(([, value]) => Number(value)), expected);
      });
    },
  };
}

async function remove(cluster: Cluster, topic: string): Promise<void> {
  await deleteTopics(cluster, [topic]);
  await eventually(async () => {
    await cluster.refresh([topic]);
    assert.equal(cluster.known(topic), undefined);
  });
}

Deno.test("an application whose changelog topic was deleted refuses to start without --accept-state-changes", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("lost");
  const app = await counting(cluster, id);
  await app.counts([1]);
  await remove(cluster, `${id}-n-changelog`);
  await app.refuses(/n-changelog" is missing, so store "n" begins empty/);
  await app.refuses(/--accept-state-changes/);
  await app.counts([1, 1], { isAccepted: true });
  assert.match(app.warnings.join(), /n-changelog" is missing/);
  await app.counts([1, 1, 2]);
});

Deno.test("an application whose repartition topic was deleted warns, and continues with its stores intact", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("lost");
  const app = await counting(cluster, id);
  await app.counts([1]);
  await remove(cluster, `${id}-by-repartition`);
  await app.counts([1, 2]);
  assert.match(app.warnings.join(), /by-repartition" is missing/);
});

Deno.test("an application whose group was deleted but whose stores remain refuses to start, to avoid counting input twice", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("lost");
  const app = await counting(cluster, id);
  await app.counts([1]);
  await eventually(async () => assert.equal((await new GroupAdmin(cluster, id).delete()).errorCode, 0));
  await app.refuses(/was deleted or its offsets have expired/);
  assert.equal((await committedRecords(cluster, `${id}-out`)).length, 1);
});

Deno.test("an application refuses to start if its store's changelog topic belongs to another application", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("shop");
  const owner = await counting(cluster, `${id}-eu`);
  await owner.counts([1]);
  const other = await counting(cluster, id, "eu-n");
  await other.refuses(/eu-n-changelog" belongs to application ".*-eu"/);
  await owner.counts([1, 2]);
  assert.deepEqual(owner.warnings, []);
});

Deno.test("a pre-created empty changelog topic is refused if its retention may delete store rows", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("made");
  const name = `${id}-n-changelog`;
  await createTopics(cluster, [{ name, partitions: 1, replicationFactor: -1, configs: [] }]);
  await cluster.topic(name, { allowAutoCreate: true });
  const app = await counting(cluster, id);
  await app.refuses(/retention deletes records from its changelog .* set that to compact/);
  await app.counts([1], { isAccepted: true });
});

Deno.test("an application whose changelog lost records to DeleteRecords refuses to start until the loss is accepted", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("trimmed");
  const topic = `${id}-n-changelog`;
  await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: -1, configs: [] }]);
  await cluster.topic(topic, { allowAutoCreate: true });
  const app = await counting(cluster, id);
  await app.counts([1], { isAccepted: true });
  await trimPartitions(cluster, [{ topic, partition: 0, offset: -1 }]);
  await commands(shared).succeed(`topic alter ${topic} -c cleanup.policy=compact`);
  await app.refuses(/records were deleted from changelog .*-n-changelog-0 before offset/);
  await app.counts([1, 1], { isAccepted: true });
  assert.match(app.warnings.join(), /store "n" may be missing rows/);
  await app.counts([1, 1, 2]);
});

Deno.test("dropped null-key records cause one warning for the first record, and one with the total at shutdown", async () => {
  using cluster = clientOf([shared.address]);
  const id = freshTopic("keyless");
  await createStreamTopics(cluster, { [`${id}-in`]: 1, [`${id}-out`]: 1 });
  await store(cluster, `${id}-in`, [...Array(12).fill([null, "1"]), ["a", "1"]]);
  const counts: unknown[] = [];
  const warn: Logger["warn"] = (text, fields) =>
    void (/null key/.test(text) && counts.push(fields?.["count"]));
  const logger: Logger = { ...silentLogger, warn, with: () => logger };
  const declare = () => stream(`${id}-in`).groupByKey().count().to(`${id}-out`);
  {
    await using _ = await startInstance([shared.address], id, declare, { logger });
    await eventually(async () =>
      assert.deepEqual(await committedRecords(cluster, `${id}-out`), [["a", "1"]])
    );
  }
  assert.deepEqual(counts, [1, 12]);
});
