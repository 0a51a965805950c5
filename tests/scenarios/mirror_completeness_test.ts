/** A mirror passes `verify` and `promote` only if nothing is missing, and a fault of the source affects only its part. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { alterMirror, pauseMirror, resumeMirror } from "../../src/tools/admin/mirrors/change.ts";
import { promoteMirror } from "../../src/tools/admin/mirrors/promote.ts";
import { compareMirror, verifyMirror } from "../../src/tools/admin/mirrors/verify.ts";
import { topicConfigValue } from "../../src/client/admin/configs.ts";
import { deleteTopics, trimPartitions } from "../../src/client/admin/topics.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { storeRecords } from "../../src/client/producer/store_records.ts";
import { TransactionalProducer } from "../../src/client/transactions/transactional_producer.ts";
import { createPartitions } from "../../src/common/protocol/messages/37_create_partitions.ts";
import { uncleanMark } from "../../src/engine/broker/replica/unclean_election.ts";
import { mirrorClientId } from "../../src/common/metadata/mirrors.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { incrementalAlterConfigs } from "../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { NO_TIMESTAMP } from "../../src/common/records/batch.ts";
import {
  MIRROR as mirror,
  type MirrorLab,
  recordOf,
  type Side,
  TRANSACTIONS,
} from "../simulator/mirror/mirror_lab.ts";
import { mirrorTest, untilProblem } from "../harness/mirror_scenario.ts";

const DELETED_HERE = /records that the source still has were deleted here/;

const verify = ({ target }: MirrorLab) => verifyMirror.run(target.client, { mirror });
const promote = ({ target }: MirrorLab, options = {}) =>
  promoteMirror.run(target.client, { mirror, waitMs: 1_000, ...options });
const trim = ({ client }: Side, topic: string, offset: number) =>
  trimPartitions(client, [{ topic, partition: 0, offset }]);
const setConfig = ({ client }: Side, resourceName: string, [name, value]: [string, string]) =>
  client.sendToController(incrementalAlterConfigs, {
    validateOnly: false,
    resources: [{
      resourceType: ConfigResourceType.TOPIC,
      resourceName,
      configs: [{ name, configOperation: 0, value }],
    }],
  });

/** Writes one batch to the source. */
async function store(
  { source }: MirrorLab,
  topic: string,
  records: Parameters<typeof storeRecords>[2],
): Promise<void> {
  const producer = new Producer(source.client, { createsTopics: false });
  await producer.open(topic);
  await storeRecords(producer, topic, records).finally(() => producer.abort());
}

/** Asserts that `status`, `verify` and `promote` all report a gap. */
async function assertIncomplete(lab: MirrorLab, reason: RegExp): Promise<void> {
  const { isComplete, problems } = await lab.status();
  assert.match(problems.join(), reason);
  const verified = await verify(lab);
  assert.match([...verified.missing, ...verified.partitions.map((one) => one.reason)].join(), reason);
  assert.deepEqual([isComplete, verified.isEqual], [false, false]);
  await assert.rejects(promote(lab), reason);
}

async function whilePaused({ target }: MirrorLab, act: () => unknown): Promise<void> {
  await pauseMirror.run(target.client, { mirror });
  await act();
  await resumeMirror.run(target.client, { mirror });
}

mirrorTest(
  "a source topic whose name exists locally makes the mirror incomplete until the local topic is deleted",
  async (lab) => {
    await lab.target.createTopic("orders-eu");
    await lab.source.createTopic("orders-eu");
    await lab.source.produce("orders-eu", ["x"]);
    await assertIncomplete(lab, /"orders-eu": not mirrored, because this cluster already has/);
    await promote(lab, { topics: ["orders"] });
    await deleteTopics(lab.target.client, ["orders-eu"]);
    await promote(lab, { waitMs: 30_000 });
    assert.deepEqual(await lab.target.values("orders-eu"), ["0:x"]);
  },
);

mirrorTest(
  "mirror verify counts newly created source topics and groups as compared, and reports a problem while the mirror is paused",
  async (lab) => {
    assert.deepEqual((await verify(lab)).compared, { topics: 1, groups: 0, schemas: 0 });
    assert.equal((await lab.status()).isComplete, true);
    await lab.source.commit("billing", "orders", 1);
    await lab.source.createTopic("orders-eu");
    const { compared, isEqual } = await verify(lab);
    assert.deepEqual([compared, isEqual], [{ topics: 2, groups: 1, schemas: 0 }, true]);
    await whilePaused(
      lab,
      async () => assert.match((await verify(lab)).missing.join(), /while the mirror is paused/),
    );
  },
);

mirrorTest(
  "a mirror is reported as incomplete if records that the source still has were deleted from the mirrored topic",
  async (lab) => {
    await trim(lab.target, "orders", 1);
    await assertIncomplete(lab, DELETED_HERE);
  },
);

mirrorTest(
  "mirror verify reports a difference if records were produced to the source after the promotion",
  async (lab) => {
    await promote(lab);
    assert.equal((await verify(lab)).isEqual, true);
    await lab.source.produce("orders", ["too late"]);
    assert.equal((await verify(lab)).partitions[0]!.reason, "only the source has offset 2");
  },
);

mirrorTest(
  "empty fetch responses stall the mirroring of a compacted partition, which then resumes without losing a record",
  async (lab) => {
    lab.sourceFaults.onFetch = () => "empty";
    await lab.source.createTopic("orders-table", 1, { "cleanup.policy": "compact" });
    await lab.source.produce("orders-table", ["x"]);
    await lab.sleep(60_000);
    await assertIncomplete(lab, /the source returns no records from offset 0 on/);
    assert.deepEqual((await verify(lab)).partitions.map(({ result }) => result), ["unknown", "unknown"]);
    lab.sourceFaults.onFetch = () => null;
    await lab.untilValues("orders-table", ["0:x"]);
    await promote(lab);
  },
);

for (const fault of ["throttle", "empty"] as const) {
  mirrorTest(
    `mirror verify retries a fetch after the injected source fault "${fault}", and finds the topics equal`,
    async (lab) => {
      const { hits } = lab.sourceFaults;
      lab.sourceFaults.onFetch = () => hits[fault] < 3 ? fault : null;
      const { isEqual, partitions } = await verify(lab);
      assert.deepEqual([isEqual, partitions[0]!.records, hits[fault]], [true, 2, 3]);
    },
  );
}

mirrorTest(
  "a corrupt source batch stalls mirroring of only its own partition, after the preceding batches are copied",
  async (lab) => {
    lab.sourceFaults.isCorrupt = (batch) => new TextDecoder().decode(batch).includes("poisoned");
    await whilePaused(lab, async () => {
      await lab.source.createTopic("orders-bad");
      for (const value of ["good", "poisoned", "later"]) await lab.source.produce("orders-bad", [value]);
    });
    await untilProblem(lab, /orders-bad-0: the source returns a corrupt batch at offset 1/);
    await lab.source.produce("orders", ["c"]);
    await assertIncomplete(lab, /corrupt batch/);
    assert.deepEqual((await lab.status()).topics.map(({ state }) => state), ["mirroring", "stalled"]);
    assert.deepEqual(await lab.target.values("orders-bad"), ["0:good"]);
    await promote(lab, { topics: ["orders"] });
    lab.sourceFaults.isCorrupt = () => false;
    await lab.untilValues("orders-bad", ["0:good", "1:poisoned", "2:later"]);
  },
);

for (const version of [3, 2]) {
  mirrorTest(
    `a mirror connects to a source that resets the connection for ApiVersions above version ${version}`,
    async (lab) => {
      await whilePaused(lab, () => lab.sourceFaults.maxApiVersions = version);
      await lab.source.produce("orders", ["c"]);
      await lab.untilValues("orders", ["0:a", "1:b", "2:c"]);
      assert(lab.sourceFaults.hits.reset > 0);
    },
  );
}

mirrorTest(
  "a source topic's delete.retention.ms=-1 is mirrored as a retention of 1,000 years, with no problem reported",
  async (lab) => {
    lab.sourceFaults.configs = { "delete.retention.ms": "-1" };
    assert.deepEqual((await lab.status()).problems, []);
    assert.equal(
      await topicConfigValue(lab.target.client, "orders", "delete.retention.ms"),
      "31536000000000",
    );
  },
);

mirrorTest(
  "a mirror reports an offset conflict caused by an unclean election in the target cluster as the target cluster's fault",
  async (lab) => {
    await whilePaused(lab, async () => {
      const replica = lab.target.cluster.nodes[0]!.partitions.find(({ topic }) => topic === "orders")!;
      replica.appendImported(uncleanMark({ baseOffset: 2, partitionLeaderEpoch: 0, timestamp: 1 }));
      await lab.source.produce("orders", ["c"]);
    });
    await untilProblem(lab, /an unclean election in this cluster has used offset 2/);
  },
);

mirrorTest(
  "after the promotion, brokers refuse the mirror client's offset commits and DeleteRecords requests",
  async (lab) => {
    await promote(lab);
    const stale = new Cluster({ ...lab.target.client.options, clientId: mirrorClientId(7) });
    const offsets = [{ topic: "orders", partition: 0, offset: 1 }];
    for (const type of ["consumer", "share"]) {
      const [result] = await new GroupAdmin(stale, type).commit(offsets, type);
      assert.equal(result!.errorCode, ErrorCode.POLICY_VIOLATION, type);
    }
    await assert.rejects(trimPartitions(stale, offsets), { code: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
  },
);

mirrorTest(
  "a promotion fails while a stopped consumer is still in a source group, and succeeds once that consumer's session expires",
  async (lab) => {
    await lab.source.commit("app", "orders", 1);
    await lab.source.join("app");
    assert.equal((await verify(lab)).isEqual, true);
    await assert.rejects(promote(lab), /stays in its group until its session expires/);
    await promote(lab, { waitMs: 60_000 });
  },
);

mirrorTest(
  "records deleted from a repartition topic at the source are also deleted in the mirror, with no problem reported",
  async (lab) => {
    const topic = "orders-app-repartition";
    await lab.source.createTopic(topic, 1, { "retention.ms": "-1" });
    await lab.source.produce(topic, ["a", "b", "c"]);
    await lab.source.commit("app", topic, 1);
    await lab.untilValues(topic, ["0:a", "1:b", "2:c"]);
    await trim(lab.source, topic, 3);
    await lab.sleep(10_000);
    assert.deepEqual(await lab.target.values(topic), ["1:b", "2:c"]);
    await whilePaused(lab, async () => {
      await lab.source.produce(topic, ["d", "e"]);
      await lab.source.commit("app", topic, 4);
      await trim(lab.source, topic, 4);
    });
    await lab.untilValues(topic, ["4:e"]);
    assert.deepEqual((await lab.status()).problems, []);
  },
);

mirrorTest(
  "a mirror keeps and reports records deleted at the source, and deletes them only if followTrims matches the topic",
  async (lab) => {
    await trim(lab.source, "orders", 1);
    await lab.sleep(10_000);
    assert.equal((await lab.status()).topics[0]!.onlyInMirror, 1);
    assert.deepEqual((await verify(lab)).warnings, ["only the mirror still has offset 0 of orders-0"]);
    await alterMirror.run(lab.target.client, { mirror, followTrims: ["ord*"] });
    await lab.untilValues("orders", ["1:b"]);
  },
);

mirrorTest(
  "a promotion lowers a committed offset beyond the source's log end to that end, with a warning",
  async (lab) => {
    await lab.source.commit("billing", "orders", 7);
    await lab.source.commit("shipping", "orders", 2);
    assert.deepEqual((await promote(lab)).warnings, [
      'group "billing" on topic "orders": its offset 7 in partition 0 is lowered to the end of the log, because the source ends at 2',
    ]);
    assert.deepEqual(await lab.target.committed("billing"), [2]);
  },
);

mirrorTest(
  "promoting a mirror again fails if the source has new records or is unreachable, unless forced",
  async (lab) => {
    await promote(lab);
    await lab.target.produce("orders", ["local"]);
    assert.match((await promote(lab)).warnings!.join(), /already promoted/);
    lab.setCut(true);
    await assert.rejects(promote(lab), /orders-0 is no longer copied, and was not compared/);
    lab.setCut(false);
    await lab.source.produce("orders", ["too late"]);
    await assert.rejects(promote(lab), /orders-0 is no longer copied, but only the source has offset 2/);
    await promote(lab, { force: true });
  },
);

mirrorTest(
  "promoting the remaining topics fails if the source has new records in a topic that was promoted earlier",
  async (lab) => {
    await lab.source.createTopic("orders-eu");
    await promote(lab, { topics: ["orders"] });
    await lab.source.produce("orders", ["too late"]);
    await assert.rejects(promote(lab), /orders-0 is no longer copied, but only the source has offset 2/);
    await deleteTopics(lab.source.client, ["orders"]);
    assert.deepEqual((await promote(lab, { waitMs: 30_000 })).topics, ["orders-eu"]);
  },
);

/** Runs a test after the first of two stages: "orders" is promoted, and "orders-eu" is still mirrored. */
function stagedTest(name: string, act: (lab: MirrorLab) => Promise<void>): void {
  mirrorTest(name, async (lab) => {
    await lab.source.createTopic("orders-eu");
    await lab.source.commit("billing", "orders", 1);
    await promote(lab, { topics: ["orders"], waitMs: 30_000 });
    await act(lab);
  });
}

stagedTest(
  "a partition added to the source of a promoted topic makes the mirror incomplete once that partition has records",
  async (lab) => {
    const topics = [{ name: "orders", count: 2, assignments: null }];
    await lab.source.client.sendToAny(createPartitions, { topics, timeoutMs: 10_000, validateOnly: false });
    assert.equal((await lab.status()).isComplete, true);
    lab.source.client.forget("orders");
    const producer = new Producer(lab.source.client, { createsTopics: false });
    await producer.open("orders");
    await storeRecords(producer, "orders", [recordOf("late", { partition: 1 })]).finally(() =>
      producer.abort()
    );
    await assertIncomplete(lab, /only the source has offset 0/);
  },
);

stagedTest(
  "a mirror is reported as incomplete if a promoted topic is recreated at the source and receives records there",
  async (lab) => {
    await deleteTopics(lab.source.client, ["orders"]);
    assert.equal((await verify(lab)).isEqual, true);
    await lab.source.createTopic("orders");
    await lab.source.produce("orders", ["late"]);
    await assertIncomplete(lab, /the source has recreated the topic/);
  },
);

stagedTest(
  "records produced to the source after the promotion make the mirror incomplete, even behind an open transaction",
  async (lab) => {
    const producer = await TransactionalProducer.init(lab.source.client, TRANSACTIONS);
    producer.begin();
    await producer.send("orders", recordOf("open"));
    await lab.sleep(1_000);
    await lab.source.produce("orders", ["late"]);
    await assertIncomplete(lab, /only the source has offsets 2 to 3/);
  },
);

stagedTest(
  "a promoted topic is judged by its stored end offset, even after the target cluster has deleted its records",
  async (lab) => {
    await lab.target.produce("orders", ["x", "y"]);
    await trim(lab.target, "orders", 3);
    await lab.restart(lab.target.cluster.nodes[0]!, "stop");
    await lab.eventually(async () => assert.equal((await lab.status()).isComplete, true));
    await lab.source.produce("orders", ["late"]);
    await assertIncomplete(lab, /only the source has offset 2/);
  },
);

stagedTest(
  "an offset commit at the source after the promotion causes a warning in mirror status, verify and promote",
  async (lab) => {
    await lab.source.commit("billing", "orders", 2);
    const warning = /group "billing" on topic "orders": its offsets at the source are ahead/;
    assert.match((await lab.status()).problems.join(), warning);
    assert.match((await verify(lab)).warnings!.join(), warning);
    assert.match((await promote(lab, { waitMs: 30_000 })).warnings!.join(), warning);
  },
);

stagedTest(
  "mirror status, a promotion of other topics and a forced promotion all report source records written after a promotion",
  async (lab) => {
    await lab.source.produce("orders", ["late"]);
    const loss = /orders-0 is no longer copied, but only the source has offset 2/;
    const { isComplete, progress, problems, state } = await lab.status();
    assert.deepEqual([isComplete, progress.percent, state], [false, null, "running"]);
    assert.match(problems.join(), loss);
    assert.match((await promote(lab, { topics: ["orders-eu"], waitMs: 30_000 })).warnings!.join(), loss);
    assert.match((await promote(lab, { force: true })).warnings!.join(), loss);
  },
);

stagedTest(
  "writes, commits and compaction in the target cluster after a promotion cause no mirror problem or warning",
  async (lab) => {
    const topic = "orders-table";
    await lab.source.createTopic(topic, 1, {
      "cleanup.policy": "compact",
      "segment.ms": "1000",
      "min.cleanable.dirty.ratio": "0",
    });
    await lab.source.produce(topic, ["old"]);
    await lab.untilValues(topic, ["0:old"]);
    await promote(lab, { topics: [topic], waitMs: 30_000 });
    await lab.target.produce("orders", ["local"]);
    await lab.target.commit("billing", "orders", 3);
    await lab.eventually(async () => {
      await lab.target.produce(topic, ["new"]);
      assert(!(await lab.target.values(topic)).includes("0:old"));
    });
    const { isComplete, problems, notCompared } = await lab.status();
    assert.deepEqual([isComplete, problems, notCompared], [true, [], []]);
    assert.equal((await promote(lab, { waitMs: 30_000 })).warnings, undefined);
    lab.setCut(true);
    const later = await lab.status();
    assert.deepEqual([later.state, later.problems], ["promoted", []]);
  },
);

mirrorTest(
  "after the whole mirror is promoted, verify warns that newer source topics and schemas were not compared",
  async (lab) => {
    await promote(lab);
    await lab.source.createTopic("orders-eu");
    assert.match(
      (await verify(lab)).warnings!.join(),
      /newer topics and schemas of the source were not compared/,
    );
  },
);

mirrorTest(
  "a mirror is reported as incomplete while a group has unread records that only the source still has",
  async (lab) => {
    const topic = "orders-short";
    await lab.source.createTopic(topic, 1, { "retention.bytes": "1" });
    await lab.source.produce(topic, ["a", "b", "c"]);
    await lab.source.commit("billing", topic, 1);
    await lab.untilValues(topic, ["0:a", "1:b", "2:c"]);
    await trim(lab.target, topic, 2);
    await assertIncomplete(lab, /group "billing" on topic "orders-short": it has not read records/);
    await lab.source.commit("billing", topic, 2);
    const { isComplete, topics } = await lab.status();
    assert.deepEqual([isComplete, topics[1]!.onlyInSource], [true, 2]);
  },
);

for (const values of [["x", "y"], ["x", "y", "z"]]) {
  mirrorTest(
    `a topic without an id that is recreated with ${values.length} records is neither continued nor promoted`,
    async (lab) => {
      const topic = "orders-old";
      lab.sourceFaults.hasTopicIds = false;
      await lab.source.createTopic(topic);
      for (const value of ["a", "b"]) {
        await lab.source.produce(topic, [value]);
        await lab.sleep(5_000);
      }
      lab.setCut(true);
      await lab.sleep(2_000);
      await deleteTopics(lab.source.client, [topic]);
      await lab.source.createTopic(topic);
      await lab.source.produce(topic, values);
      lab.setCut(false);
      await assert.rejects(
        promote(lab, { waitMs: 60_000 }),
        /different record at offset 1, so its topic was recreated/,
      );
      assert.deepEqual(await lab.target.values(topic), ["0:a", "1:b"]);
    },
  );
}

for (const isRecreated of [true, false]) {
  const outcome = isRecreated ? "is not promoted if it was recreated" : "is promoted if its keys agree";
  mirrorTest(
    `a topic without an id whose last copied batch the source has compacted ${outcome}`,
    async (lab) => {
      const topic = "orders-old";
      const create = () =>
        lab.source.createTopic(topic, 1, {
          "cleanup.policy": "compact",
          "segment.ms": "1000",
          "min.cleanable.dirty.ratio": "0",
        });
      const write = async (...keys: string[]) => {
        for (const key of keys) {
          await store(lab, topic, [recordOf(key, { key })]);
          await lab.sleep(3_000);
        }
      };
      lab.sourceFaults.hasTopicIds = false;
      await create();
      await write("old", "b");
      await lab.untilValues(topic, ["0:old", "1:b"]);
      await whilePaused(lab, async () => {
        await lab.sleep(2_000);
        if (isRecreated) {
          await deleteTopics(lab.source.client, [topic]);
          await create();
          await write("new", "b");
        }
        await write("b", "c");
        await lab.eventually(async () => assert.equal((await lab.source.values(topic))[1], "2:b"));
      });
      await lab.eventually(async () => assert.equal((await lab.target.values(topic)).at(-1), "3:c"));
      if (isRecreated) await assertIncomplete(lab, /the records at offset 0 differ/);
      else await promote(lab, { waitMs: 30_000 });
    },
  );
}

for (
  const { hasTopicIds, policy, doubt } of [
    { hasTopicIds: true, policy: "compact,delete", doubt: /may include deleted keys/ },
    { hasTopicIds: false, policy: "delete", doubt: /may belong to an earlier topic/ },
  ]
) {
  mirrorTest(
    `a mirror is not complete while its records before missed offsets ${doubt.source}`,
    async (lab) => {
      const topic = "orders-old";
      lab.sourceFaults.hasTopicIds = hasTopicIds;
      await lab.source.createTopic(topic, 1, { "cleanup.policy": policy });
      await lab.source.produce(topic, ["a"]);
      await lab.untilValues(topic, ["0:a"]);
      await whilePaused(lab, async () => {
        await lab.sleep(2_000);
        for (const value of ["b", "c"]) await lab.source.produce(topic, [value]);
        await trim(lab.source, topic, 2);
      });
      await lab.untilValues(topic, ["0:a", "2:c"]);
      await assertIncomplete(lab, doubt);
      await deleteTopics(lab.target.client, [topic]);
      await promote(lab, { waitMs: 30_000 });
      assert.deepEqual(await lab.target.values(topic), ["2:c"]);
    },
  );
}

/** Mirrors one key of a compacted topic. While the mirror is cut off, the source gets `value` for it, and compacts. */
async function fallBehind(
  lab: MirrorLab,
  value: string | null,
  { retentionMs = 1_000, policyBefore = "compact", policyAfter = "compact", trimTo = 0 } = {},
): Promise<void> {
  const topic = "orders-table";
  const setPolicy = (value: string) => setConfig(lab.source, topic, ["cleanup.policy", value]);
  await lab.source.createTopic(topic, 1, {
    "cleanup.policy": policyBefore,
    "segment.ms": "1000",
    "min.cleanable.dirty.ratio": "0",
    "delete.retention.ms": String(retentionMs),
  });
  const producer = new Producer(lab.source.client, { createsTopics: false });
  await producer.open(topic);
  await storeRecords(producer, topic, [recordOf("old", { key: "user" })]);
  await lab.untilValues(topic, ["0:old"]);
  lab.setCut(true);
  await setPolicy("compact");
  await lab.sleep(2_000);
  await storeRecords(producer, topic, [recordOf(value, { key: "user" })]).finally(() => producer.abort());
  for (let round = 0; round < 10; round++) {
    await lab.source.produce(topic, ["filler"]);
    await lab.sleep(2_000);
  }
  await setPolicy(policyAfter);
  await lab.sleep(2_000);
  if (trimTo > 0) await trim(lab.source, topic, trimTo);
  lab.setCut(false);
  await lab.eventually(async () => assert.equal((await lab.status()).lag, 0));
}

mirrorTest(
  "a mirror that has missed an expired tombstone is not complete, also after a restart",
  async (lab) => {
    await fallBehind(lab, null);
    await lab.restart(lab.target.cluster.nodes[0]!, "process");
    await untilProblem(lab, /orders-table-0: it may keep deleted keys/);
    assert.equal((await verify(lab)).isEqual, false);
    await assertIncomplete(lab, /only the mirror has the record at offset 0/);
    assert.match((await promote(lab, { force: true })).warnings!.join(), /may keep deleted keys/);
    assert.match((await lab.status()).notCompared.join(), /may keep deleted keys/);
  },
);

mirrorTest(
  "a mirror that fell behind without missing a tombstone compares itself, and stays complete when the source is trimmed later",
  async (lab) => {
    await fallBehind(lab, "new", { policyAfter: "compact,delete" });
    await lab.sleep(10_000);
    await trim(lab.source, "orders-table", 5);
    const { isComplete, problems, notCompared } = await lab.status();
    assert.deepEqual([isComplete, problems, notCompared], [true, [], []]);
    assert.equal((await verify(lab)).isEqual, true);
  },
);

mirrorTest("a mirror that is behind by less than delete.retention.ms stays complete", async (lab) => {
  await fallBehind(lab, null, { retentionMs: 3_600_000 });
  assert.equal((await lab.status()).isComplete, true);
});

mirrorTest("verify reports its progress, and returns the partitions in order", async (lab) => {
  await lab.source.createTopic("orders-eu", 19);
  const steps: string[] = [];
  const { partitions, isEqual } = await compareMirror(
    lab.target.client,
    { mirror },
    (done, total) => steps.push(`${done}/${total}`),
  );
  assert(isEqual);
  assert.deepEqual(partitions.map(({ partition }) => partition), [0, ...Array(19).keys()]);
  assert.deepEqual(steps, Array.from({ length: 21 }, (_, done) => `${done}/20`));
});

mirrorTest("a promotion that times out suggests --wait before --force", async (lab) => {
  lab.sourceFaults.onFetch = () => "throttle";
  await lab.source.produce("orders", ["c"]);
  await assert.rejects(promote(lab), { advice: /--wait.*--force/ });
});

mirrorTest("a mirror makes progress under a quota that one fetch uses up", async (lab) => {
  // As in Kafka, a response of the quota's whole window passes only if no other has passed in that window.
  const { clock } = lab.source.client.options;
  let passedMs = 0;
  lab.sourceFaults.onFetch = (bytes) => {
    if (bytes > 100_000 && clock.monotonicMs() - passedMs < 11_000) return "throttle";
    passedMs = clock.monotonicMs();
    return null;
  };
  await whilePaused(lab, async () => {
    for (let count = 0; count < 40; count++) await lab.source.produce("orders", ["x".repeat(15_000)]);
    passedMs = clock.monotonicMs();
  });
  await lab.sleep(40_000);
  assert.equal((await lab.target.values("orders")).length, 42);
});

for (const policyAfter of ["compact", "delete"]) {
  mirrorTest(
    `a mirror notices a lost tombstone of a topic that became compacted in an outage, and ends as "${policyAfter}"`,
    async (lab) => {
      await fallBehind(lab, null, { policyBefore: "delete", policyAfter });
      await assertIncomplete(lab, /only the mirror has the record at offset 0/);
    },
  );
}

mirrorTest(
  "records before a gap that the source has trimmed prevent a promotion until they are trimmed here too",
  async (lab) => {
    await fallBehind(lab, null, { policyAfter: "compact,delete", trimTo: 1 });
    await assertIncomplete(lab, /records before offset 1 cannot be compared/);
    await trim(lab.target, "orders-table", 1);
    await promote(lab, { waitMs: 30_000 });
  },
);

mirrorTest("the first copy of a topic with compaction gaps is promoted without a warning", async (lab) => {
  await fallBehind(lab, null);
  await deleteTopics(lab.target.client, ["orders-table"]);
  const { topics, warnings } = await promote(lab, { waitMs: 30_000 });
  assert.deepEqual([topics, warnings], [["orders", "orders-table"], undefined]);
});

mirrorTest("records before a gap that have expired at the source do not prevent a promotion", async (lab) => {
  const topic = "orders-windows";
  await lab.source.createTopic(topic, 1, { "cleanup.policy": "compact,delete", "retention.ms": "600000" });
  const producer = new Producer(lab.source.client, { createsTopics: false });
  await producer.open(topic);
  const records = [{ ...recordOf("expired", { key: "a" }), timestamp: 1 }, recordOf("kept", { key: "b" })];
  await storeRecords(producer, topic, records);
  await lab.untilValues(topic, ["0:expired", "1:kept"]);
  await whilePaused(lab, async () => {
    await lab.sleep(2_000);
    await storeRecords(producer, topic, ["old", "new"].map((value) => recordOf(value, { key: "c" })));
    await setConfig(lab.source, topic, ["segment.ms", "1000"]);
    await lab.eventually(async () => assert.equal((await lab.source.values(topic)).includes("2:old"), false));
    await trim(lab.source, topic, 1);
  }).finally(() => producer.abort());
  const { warnings } = await promote(lab, { waitMs: 30_000 });
  assert.match(warnings!.join(), /only the mirror still has offset 0/);
});

for (const policy of ["compact", "compact,delete"]) {
  mirrorTest(
    `a topic with the policy "${policy}" is incomplete only if a current value was deleted here`,
    async (lab) => {
      for (const [topic, offset] of [["orders-replaced", 1], ["orders-live", 2]] as const) {
        await lab.source.createTopic(topic);
        await store(lab, topic, ["a", "b", "a"].map((key) => recordOf(key, { key })));
        await lab.untilValues(topic, ["0:a", "1:b", "2:a"]);
        await trim(lab.target, topic, offset);
        await setConfig(lab.source, topic, ["cleanup.policy", policy]);
        await lab.sleep(10_000);
      }
      await assertIncomplete(lab, /"orders-live": records that the source still has were deleted here/);
      await promote(lab, { topics: ["orders-replaced"], waitMs: 30_000 });
    },
  );
}

/** Mirrors the keys "a" and "b", and then deletes "a" only here. */
async function loseKey(lab: MirrorLab, configs: Record<string, string>, fields = {}): Promise<void> {
  const topic = "orders-table";
  await lab.source.createTopic(topic, 1, configs);
  await store(lab, topic, ["a", "b"].map((key) => ({ ...recordOf(key, { key }), ...fields })));
  await lab.untilValues(topic, ["0:a", "1:b"]);
  await trim(lab.target, topic, 1);
}

for (const policy of ["delete", "compact,delete"]) {
  mirrorTest(
    `a size limit that is not reached explains no deletion under the policy "${policy}"`,
    async (lab) => {
      await loseKey(lab, { "cleanup.policy": policy, "retention.bytes": "1000000" });
      await assertIncomplete(lab, DELETED_HERE);
    },
  );

  mirrorTest(`a deleted record without a timestamp is missing under the policy "${policy}"`, async (lab) => {
    await loseKey(lab, { "cleanup.policy": policy }, { timestamp: NO_TIMESTAMP });
    await assertIncomplete(lab, DELETED_HERE);
  });

  mirrorTest(`a deleted record that has expired is not missing under the policy "${policy}"`, async (lab) => {
    await loseKey(lab, { "cleanup.policy": policy }, { timestamp: 1 });
    assert.deepEqual((await promote(lab)).warnings, ["only the source still has offset 0 of orders-table-0"]);
  });
}

/** Mirrors four keys. Only the mirror has a segment for each, so only its size limit deletes the first two. */
async function exceedSizeLimit(lab: MirrorLab, policy: string): Promise<void> {
  const topic = "orders-sized";
  await lab.source.createTopic(topic, 1, {
    "cleanup.policy": policy,
    "retention.bytes": "2000",
    // Compaction would merge the segments.
    "min.compaction.lag.ms": "3600000",
  });
  await lab.status();
  await setConfig(lab.target, topic, ["segment.ms", "1000"]);
  for (const key of ["a", "b", "c", "d"]) {
    await store(lab, topic, [recordOf("x".repeat(1_000), { key })]);
    await lab.sleep(5_000);
  }
  // Retention runs every five minutes.
  await lab.sleep(300_000);
  assert.equal((await lab.target.values(topic)).length, 2);
}

mirrorTest(
  "a size-limited topic with other segment boundaries here is promoted with a warning",
  async (lab) => {
    await exceedSizeLimit(lab, "delete");
    const expected = ["only the source still has offsets 0 to 1 of orders-sized-0"];
    const { isEqual, partitions, warnings } = await verify(lab);
    assert.deepEqual([isEqual, partitions[1]!.records, warnings], [true, 2, expected]);
    assert.deepEqual((await promote(lab)).warnings, expected);
  },
);

mirrorTest("a compacted topic is incomplete if its size limit has deleted a key only here", async (lab) => {
  await exceedSizeLimit(lab, "compact,delete");
  await assertIncomplete(lab, /deleted here.*raise retention.bytes/);
});

mirrorTest(
  "records without timestamps of a recreated topic without an id prevent a promotion",
  async (lab) => {
    const topic = "orders-old";
    const storeUndated = (value: string) =>
      store(lab, topic, [{ ...recordOf(value), timestamp: NO_TIMESTAMP }]);
    lab.sourceFaults.hasTopicIds = false;
    await lab.source.createTopic(topic);
    await storeUndated("a");
    await lab.untilValues(topic, ["0:a"]);
    await whilePaused(lab, async () => {
      await lab.sleep(2_000);
      await deleteTopics(lab.source.client, [topic]);
      await lab.source.createTopic(topic);
      for (const value of ["x", "y", "z"]) await storeUndated(value);
      await trim(lab.source, topic, 2);
    });
    await lab.untilValues(topic, ["0:a", "2:z"]);
    await assertIncomplete(lab, /may belong to an earlier topic/);
    await trim(lab.target, topic, 2);
    await promote(lab, { waitMs: 30_000 });
  },
);

for (
  const { cause, key, act } of [
    { cause: "a missed tombstone", key: "user", act: (lab: MirrorLab) => fallBehind(lab, null) },
    {
      cause: "a local trim",
      key: "a",
      act: (lab: MirrorLab) => loseKey(lab, { "cleanup.policy": "compact,delete" }),
    },
  ]
) {
  mirrorTest(
    `verify makes a mirror complete once a key that differed after ${cause} is written again`,
    async (lab) => {
      await act(lab);
      await untilProblem(lab, /"sluice mirror verify" repeats the comparison/);
      await store(lab, "orders-table", [recordOf("healed", { key })]);
      await lab.sleep(5_000);
      assert.equal((await verify(lab)).isEqual, true);
      assert.equal((await lab.status()).isComplete, true);
    },
  );
}
