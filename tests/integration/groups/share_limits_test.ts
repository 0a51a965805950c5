/** Share groups over restarts, and with the configs of the broker. */

import assert from "node:assert/strict";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { describeConfigs } from "../../../src/common/protocol/messages/32_describe_configs.ts";
import { updateFeatures } from "../../../src/common/protocol/messages/57_update_features.ts";
import { startBroker } from "../../harness/broker.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { createTopic, offsetOf, readAll, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  nameOf,
  newQueue,
  progressOf,
  REJECT,
  RELEASE,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { startNode } from "../../harness/node.ts";
import { fill, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const STATE = "__share_group_state";
const ONE_SHARD = { ...SHARE_CONFIGS, "share.coordinator.state.topic.num.partitions": 1 };

Deno.test("after a broker crash, a share group keeps its members and acknowledgements, and redelivers the records that were locked", async () => {
  await using broker = await startBroker({
    configs: {
      ...ONE_SHARD,
      "share.coordinator.snapshot.update.records.per.snapshot": 2,
      "share.coordinator.cold.partition.snapshot.interval.ms": 50,
      "share.coordinator.state.topic.prune.interval.ms": 50,
      "share.coordinator.state.topic.segment.bytes": 2_000_000,
      "share.coordinator.state.topic.min.isr": 1,
    },
  });
  using before = await WireClient.connect(broker.address);
  const cold = await newQueue(before, { "share.auto.offset.reset": "latest" });
  await send(before, cold, 2);
  const idle = new ShareMember(before, cold, "idle");
  await idle.poll();
  await becomes(async () => (await progressOf(before, cold))[0], 2);
  await send(before, cold, 1);
  const queue = await newQueue(before);
  const member = new ShareMember(before, queue);
  await member.join();
  await send(before, queue, 10);
  await member.take();
  const end = await offsetOf(before, { topic: STATE }, -1);
  for (const offset of [1, 2, 3, 8, 9]) await member.acknowledge([[offset, offset, ACCEPT]]);
  await member.acknowledge([[5, 5, RELEASE]]);
  await until(
    async () => await offsetOf(before, { topic: STATE }, -2) >= end,
    "new snapshots of both states",
  );
  const configurationKeys = ["cleanup.policy", "min.insync.replicas", "retention.ms", "segment.bytes"];
  const resources = [{ resourceType: 2, resourceName: STATE, configurationKeys }];
  const { configs } = (await before.send(describeConfigs, 4, { resources })).results[0]!;
  assert.deepEqual(configurationKeys.map((key) => configs.find(({ name }) => name === key)!.value), [
    "delete",
    "1",
    "-1",
    "2000000",
  ]);

  await broker.kill();
  await broker.start();
  using client = await WireClient.connect(broker.address);
  const again = new ShareMember(client, queue);
  await becomes(async () => nameOf((await again.heartbeat(member.memberEpoch)).errorCode), "NONE");
  assert.deepEqual(await again.take(), ["0-0#1", "4-4#1", "5-5#2", "6-7#1"]);
  assert.deepEqual(
    await new ShareMember(client, cold).take(),
    ["2-2#1"],
    "a group does not skip to the new end",
  );

  await client.send(deleteTopics, 6, {
    topics: [queue, cold].map(({ topicId }) => ({ name: null, topicId })),
    timeoutMs: 10_000,
  });
  await becomes(
    async () => await offsetOf(client, { topic: STATE }, -1) - await offsetOf(client, { topic: STATE }, -2),
    0,
  );
});

Deno.test("the group.share.* broker configs set the defaults and limits of share groups", async () => {
  await using broker = await startBroker({
    configs: {
      ...ONE_SHARD,
      "group.share.max.size": 1,
      "group.share.max.share.sessions": 1,
      "group.share.heartbeat.interval.ms": 6000,
      "group.share.session.timeout.ms": 50_000,
      "group.share.record.lock.duration.ms": 40_000,
      "group.share.delivery.count.limit": 3,
      "group.share.partition.max.record.locks": 200,
      "errors.deadletterqueue.auto.create.topics.enable": true,
      "errors.deadletterqueue.topic.name.prefix": "dead-",
      "group.share.max.heartbeat.interval.ms": 7000,
      "group.share.max.session.timeout.ms": 55_000,
      "group.share.min.assignment.interval.ms": 0,
      "group.share.max.assignment.interval.ms": 10,
      "group.share.min.record.lock.duration.ms": 2000,
      "group.share.max.record.lock.duration.ms": 45_000,
      "group.share.min.heartbeat.interval.ms": 60,
      "group.share.min.session.timeout.ms": 7000,
      "group.share.assignment.interval.ms": 5,
      "group.share.min.delivery.count.limit": 3,
      "group.share.max.delivery.count.limit": 6,
      "group.share.min.partition.max.record.locks": 150,
      "group.share.max.partition.max.record.locks": 2500,
    },
  });
  using client = await WireClient.connect(broker.address);
  const queue = await newQueue(client, { "errors.deadletterqueue.topic.name": "dead-jobs" });
  const beyond = [
    ["share.heartbeat.interval.ms", 7001],
    ["share.heartbeat.interval.ms", 59],
    ["share.session.timeout.ms", 6999],
    ["share.record.lock.duration.ms", 1999],
    ["share.session.timeout.ms", 55_001],
    ["share.assignment.interval.ms", 11],
    ["share.record.lock.duration.ms", 45_001],
    ...[2, 7].map((limit) => ["share.delivery.count.limit", limit] as const),
    ...[149, 2501].map((locks) => ["share.partition.max.record.locks", locks] as const),
  ] as const;
  for (const [name, value] of beyond) {
    assert.match(
      await setConfigs(client, { group: "any" }, { [name]: value }) ?? "",
      /must be/,
      `${name}=${value}`,
    );
  }
  const [one, two] = [new ShareMember(client, queue), new ShareMember(client, queue, "two")];
  assert.equal((await one.heartbeat()).heartbeatIntervalMs, 6000);
  assert.equal(nameOf((await two.heartbeat()).errorCode), "GROUP_MAX_SIZE_REACHED");
  assert.equal((await one.fetchOnce()).acquisitionLockTimeoutMs, 40_000);
  assert.equal(nameOf((await two.fetchOnce()).errorCode), "SHARE_SESSION_LIMIT_REACHED");
  for (let batch = 0; batch < 3; batch++) await send(client, queue, 100);
  assert.deepEqual(await one.take(), ["0-199#1"]);
  await one.acknowledge([[0, 0, REJECT]]);
  await eventually(async () => assert.equal((await readAll(client, { topic: "dead-jobs" })).length, 1));

  const topics = [{ name: queue.topic, partitions: [{ partitionIndex: 0, offset: 250 }] }];
  await client.send(deleteRecords, 2, { topics, timeoutMs: 10_000 });
  assert.deepEqual(await one.take(), ["250-299#1"]);
  await until(
    () => /deleted before a share group had finished processing them.*"offsets":2(49|50)/.test(broker.stderr),
    "the warning",
  );

  const setLevel = async (maxVersionLevel: number, upgradeType: number) => {
    const featureUpdates = [{ feature: "share.version", maxVersionLevel, upgradeType }];
    assert.equal((await client.send(updateFeatures, 2, { featureUpdates, timeoutMs: 10_000 })).errorCode, 0);
  };
  await setLevel(0, 2);
  await becomes(async () => nameOf((await one.heartbeat()).errorCode), "UNSUPPORTED_VERSION");
  assert.equal(nameOf((await one.fetchOnce()).errorCode), "UNSUPPORTED_VERSION");
  await setLevel(1, 1);
  await becomes(async () => nameOf((await one.heartbeat()).errorCode), "NONE");
  assert.deepEqual(await new ShareMember(client, queue).take(), ["250-299#1"]);
});

Deno.test("a share group delivers, redelivers and dead-letters records that are in remote storage", async () => {
  await using node = await startNode({ ...tieredNode(), ...ONE_SHARD });
  using client = await WireClient.connect(node.address);
  await createTopic(client, "dlq.old", { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const queue = await newQueue(client, {
    "errors.deadletterqueue.topic.name": "dlq.old",
    "errors.deadletterqueue.copy.record.enable": true,
  }, {
    configs: {
      "remote.storage.enable": "true",
      "internal.segment.bytes": "1000",
      "local.retention.bytes": "1",
    },
  });
  await fill(client, queue, 3);
  const EARLIEST_LOCAL = -4;
  await until(
    async () => await offsetOf(client, queue, EARLIEST_LOCAL) >= 20,
    "two segments to leave the disk",
  );
  const member = new ShareMember(client, queue);
  const taken: string[] = [];
  while (taken.length < 3) taken.push(...await member.take({ maxRecords: 10 }));
  assert.deepEqual(taken, ["0-9#1", "10-19#1", "20-29#1"]);
  await member.acknowledge([[0, 0, RELEASE], [1, 1, REJECT], [2, 29, ACCEPT]]);
  assert.deepEqual(await member.take(), ["0-0#2"]);
  await becomes(async () => (await progressOf(client, queue))[1], 1);
  const [letter] = await readAll(client, { topic: "dlq.old" });
  assert.match(new TextDecoder().decode(letter!.value!), /^1\.+$/);
});
