/** What a mirror does when its source changes, loses records or disappears. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { checkCluster } from "../../src/tools/admin/health/operations.ts";
import { pauseMirror, resumeMirror } from "../../src/tools/admin/mirrors/change.ts";
import { deleteMirror, promoteMirror } from "../../src/tools/admin/mirrors/promote.ts";
import { verifyMirror } from "../../src/tools/admin/mirrors/verify.ts";
import { changesIn } from "../../src/tools/admin/plan.ts";
import { alterConfigs, topicConfigValue } from "../../src/client/admin/configs.ts";
import { deleteTopics, growTopic, trimPartitions } from "../../src/client/admin/topics.ts";
import { TransactionalProducer } from "../../src/client/transactions/transactional_producer.ts";
import { OFFSETS_TOPIC } from "../../src/common/core/topic_names.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import {
  MIRROR as mirror,
  MirrorLab,
  recordOf,
  type Side,
  TRANSACTIONS,
} from "../simulator/mirror/mirror_lab.ts";
import { mirrorTest, untilProblem } from "../harness/mirror_scenario.ts";

const ORDERS = { topic: "orders", partition: 0 };

async function openTransaction(
  lab: MirrorLab,
  { client }: Side,
  value: string,
): Promise<TransactionalProducer> {
  const producer = await TransactionalProducer.init(client, TRANSACTIONS);
  producer.begin();
  await producer.send("orders", recordOf(value));
  await lab.sleep(1_000);
  return producer;
}

mirrorTest(
  "a mirror copies new source topics, partitions and config changes, but keeps a config that was set locally",
  async (lab) => {
    const { source, target } = lab;
    const resource = { type: ConfigResourceType.TOPIC, name: "orders" };
    const valueOf = (name: string) => topicConfigValue(target.client, "orders", name);
    await alterConfigs(source.client, resource, [{ name: "retention.ms", value: "-1" }]);
    await lab.eventually(async () => assert.equal(await valueOf("retention.ms"), "-1"));
    await alterConfigs(target.client, resource, [{ name: "retention.ms", value: "86400000" }]);
    await alterConfigs(source.client, { type: ConfigResourceType.BROKER, name: "" }, [{
      name: "message.max.bytes",
      value: "5000000",
    }]);
    await growTopic(source.client, "orders", 3);
    await target.createTopic("orders-local");
    for (const name of ["orders-eu", "orders-local", "private"]) await source.createTopic(name);
    await lab.sleep(5_000);
    const { topics, problems } = await lab.status();
    assert.deepEqual(topics.map((one) => [one.name, one.partitionCount]), [["orders", 3], ["orders-eu", 1]]);
    assert.match(problems.join(), /"orders-local": not mirrored, because this cluster already has/);
    assert.deepEqual(
      [await valueOf("retention.ms"), await valueOf("max.message.bytes")],
      ["86400000", "5000000"],
    );
    assert.deepEqual(lab.warnings.filter((text) => text.includes("mirror")), []);
  },
);

mirrorTest("a mirror obeys the topic policies of its cluster, and its status names the rule", async (lab) => {
  const { source, target } = lab;
  const setPolicy = (value: string | null) =>
    alterConfigs(target.client, { type: ConfigResourceType.BROKER, name: "" }, [{
      name: "topic.policy.ord",
      value,
    }]);
  await setPolicy("max.topics=1,max.partitions=2,retention.ms=..7d");
  await source.createTopic("orders-eu");
  await untilProblem(lab, /"orders-eu".*max\.topics=1/);
  await growTopic(source.client, "orders", 3);
  await untilProblem(lab, /"orders".*max\.partitions=2/);
  const unlimited = [{ name: "retention.ms", value: "-1" }];
  await alterConfigs(source.client, { type: ConfigResourceType.TOPIC, name: "orders" }, unlimited);
  await untilProblem(lab, /"orders".*retention\.ms=\.\.7d/);
  await setPolicy(null);
  await lab.eventually(async () =>
    assert.deepEqual((await lab.status()).topics.map((one) => one.partitionCount), [3, 1])
  );
});

mirrorTest(
  "a mirrored topic refuses local Produce and CreatePartitions requests, and gets no local transaction markers",
  async (lab) => {
    await assert.rejects(lab.target.produce("orders", ["local"]), { code: ErrorCode.POLICY_VIOLATION });
    await (await openTransaction(lab, lab.target, "local")).abort();
    assert.equal((await growTopic(lab.target.client, "orders", 2)).errorCode, ErrorCode.POLICY_VIOLATION);
    await lab.source.produce("orders", ["c"]);
    await lab.untilValues("orders", ["0:a", "1:b", "2:c"]);
  },
);

for (const written of [[], ["x"], ["x", "y", "z"]]) {
  for (const isPaused of [false, true]) {
    const name = `a source that loses 2 records and gets ${written.length} stops it${
      isPaused ? " after a pause" : ""
    }`;
    mirrorTest(name, async (lab) => {
      for (const value of ["c", "d"]) await lab.source.produce("orders", [value]);
      await lab.untilValues("orders", ["0:a", "1:b", "2:c", "3:d"]);
      if (isPaused) await pauseMirror.run(lab.target.client, { mirror });
      lab.setCut(true);
      const node = lab.source.cluster.nodes[0]!;
      const replica = node.partitions.find(({ topic }) => topic === "orders")!;
      await replica.role.pause(() => replica.log.truncateTo(2));
      await lab.restart(node, "stop");
      for (const value of written) await lab.source.produce("orders", [value]);
      lab.setCut(false);
      await resumeMirror.run(lab.target.client, { mirror });
      await untilProblem(
        lab,
        /orders-0: the source (has lost records|has a different record|ends at offset 3)/,
      );
      await lab.source.produce("orders", ["1", "2", "3"]);
      await lab.restart(lab.target.cluster.nodes[0]!, "process");
      await lab.sleep(10_000);
      assert.equal((await lab.status()).topics[0]!.state, "stopped");
      assert.deepEqual(await lab.target.values("orders"), ["0:a", "1:b", "2:c", "3:d"]);
      assert.equal((await verifyMirror.run(lab.target.client, { mirror })).isEqual, false);
      await assert.rejects(promoteMirror.run(lab.target.client, { mirror }), /orders-0: the source has/);
    });
  }
}

mirrorTest(
  "a topic that is recreated at the source stops mirroring until the local topic is deleted",
  async (lab) => {
    await deleteTopics(lab.source.client, ["orders"]);
    await untilProblem(lab, /cannot find the topic at the source/);
    await lab.source.createTopic("orders");
    await lab.source.produce("orders", ["x", "y", "z"]);
    await lab.source.commit("billing", "orders", 1);
    await lab.sleep(10_000);
    await untilProblem(lab, /deleted and recreated/);
    assert.deepEqual(await lab.target.values("orders"), ["0:a", "1:b"]);
    assert.deepEqual(await lab.target.committed("billing"), []);
    await deleteTopics(lab.target.client, ["orders"]);
    await lab.untilValues("orders", ["0:x", "1:y", "2:z"]);
  },
);

mirrorTest(
  "a mirror reports records deleted at the source before they were copied, and a missed abort marker exposes no aborted record",
  async (lab) => {
    const aborted = await openTransaction(lab, lab.source, "aborted");
    await pauseMirror.run(lab.target.client, { mirror });
    await aborted.abort();
    await (await openTransaction(lab, lab.source, "committed")).commit();
    await trimPartitions(lab.source.client, [{ ...ORDERS, offset: 4 }]);
    await resumeMirror.run(lab.target.client, { mirror });
    await lab.untilValues("orders", ["0:a", "1:b", "4:committed"]);
    await untilProblem(lab, /orders-0: missed offsets 2 to 3/);
  },
);

mirrorTest(
  "a mirrored topic starts at the source's log start offset, even if that exceeds 32 bits or lies inside a batch",
  async (lab) => {
    const start = 2 ** 40;
    await pauseMirror.run(lab.target.client, { mirror });
    await lab.source.createTopic("orders-old");
    const replica = lab.source.cluster.nodes[0]!.partitions.find(({ topic }) => topic === "orders-old")!;
    await replica.role.pause(() => replica.log.truncateFullyAndStartAt(start));
    await lab.source.produce("orders-old", ["deleted", "kept"]);
    await trimPartitions(lab.source.client, [{ topic: "orders-old", partition: 0, offset: start + 1 }]);
    await resumeMirror.run(lab.target.client, { mirror });
    for (const node of lab.target.cluster.nodes) {
      await lab.untilValues("orders-old", [`${start + 1}:kept`]);
      await lab.restart(node, "process", 5_000);
    }
    assert.deepEqual((await lab.status()).problems, []);
    assert.equal((await verifyMirror.run(lab.target.client, { mirror })).isEqual, true);
  },
  { targetNodes: 3 },
);

mirrorTest(
  "mirrored group offsets follow an offset reset at the source, unless they were committed in the target cluster",
  async (lab) => {
    const untilCommitted = (offset: number) =>
      lab.eventually(async () => assert.deepEqual(await lab.target.committed("billing"), [offset]));
    await lab.source.commit("billing", "orders", 100);
    await untilCommitted(2);
    await lab.source.commit("billing", "orders", 1);
    await untilCommitted(1);
    await Promise.all([
      lab.restart(lab.target.cluster.nodes[0]!, "process"),
      lab.source.commit("billing", "orders", 0),
    ]);
    await untilCommitted(0);
    await lab.target.commit("billing", "orders", 1);
    await lab.restart(lab.target.cluster.nodes[0]!, "process");
    await untilProblem(lab, /"billing" on topic "orders": its offsets in this cluster are ahead/);
    await untilCommitted(1);
  },
);

mirrorTest(
  "a promotion is refused while the source has active producers or an open transaction, and succeeds once both have ended",
  async (lab) => {
    const promote = () => promoteMirror.run(lab.target.client, { mirror, waitMs: 1_000 });
    const late = lab.sleep(1_000).then(() => lab.source.produce("orders", ["c"]));
    await assert.rejects(promote(), /producers still write to the source/);
    await late;
    const transaction = await openTransaction(lab, lab.source, "d");
    await assert.rejects(promote(), /a transaction is open/);
    await transaction.commit();
    assert.deepEqual(await promote(), { topics: ["orders"], compared: { topics: 1, groups: 0, schemas: 0 } });
    await lab.target.produce("orders", ["e"]);
    await lab.untilValues("orders", ["0:a", "1:b", "2:c", "3:d", "5:e"]);
    const { topics, compared } = await promote();
    assert.deepEqual([topics, compared], [[], { topics: null, groups: null, schemas: null }]);
  },
);

mirrorTest(
  "a forced promotion aborts open transactions, and warns from which offset records may be missing",
  async (lab) => {
    await openTransaction(lab, lab.source, "open");
    lab.source.cluster.nodes[0]!.crash("power");
    await assert.rejects(
      promoteMirror.run(lab.target.client, { mirror }),
      /cannot reach the source|not responded/,
    );
    assert.equal((await lab.status()).state, "stalled");
    const { warnings } = await promoteMirror.run(lab.target.client, { mirror, force: true });
    assert.match(warnings!.join("\n"), /from offset 3 on may be missing[^]*open transactions are aborted/);
    assert.match(warnings!.join("\n"), /exactly-once applications may duplicate[^]*failback/);
    await lab.target.produce("orders", ["c"]);
    await lab.untilValues("orders", ["0:a", "1:b", "4:c"]);
    await lab.restart(lab.target.cluster.nodes[0]!, "process");
    assert.deepEqual((await lab.status()).topics[0]!.failoverOffsets, [{ partition: 0, offset: 3 }]);
  },
);

mirrorTest("the plan of a forced promotion says that a paused mirror lacks the last offsets", async (lab) => {
  const warningOfPlan = async () =>
    changesIn(await promoteMirror.plan(lab.target.client, { mirror, force: true }))[0]!.warning ?? "";
  assert.equal(await warningOfPlan(), "");
  await pauseMirror.run(lab.target.client, { mirror });
  assert.match(await warningOfPlan(), /a recent offset reset at the source is lost; resume the mirror first/);
});

mirrorTest(
  "a promoted topic that is deleted locally is not mirrored again, while the mirror keeps copying its other topics",
  async (lab) => {
    await lab.source.createTopic("orders-eu");
    await promoteMirror.run(lab.target.client, { mirror, topics: ["orders"] });
    await deleteTopics(lab.target.client, ["orders"]);
    await lab.source.produce("orders-eu", ["a"]);
    await lab.sleep(5_000);
    assert.deepEqual((await lab.status()).topics.map(({ name }) => name), ["orders-eu"]);
    await deleteMirror.run(lab.target.client, { mirror });
    await assert.rejects(lab.status(), /there is no mirror/);
    await lab.target.produce("orders-eu", ["b"]);
    await lab.untilValues("orders-eu", ["0:a", "1:b"]);
  },
);

mirrorTest(
  "doctor reports a mirror as stalled while the source is unreachable, and as ok once the source is reachable again",
  async (lab) => {
    const untilFinding = (pattern: RegExp) =>
      lab.eventually(async () => {
        const { findings } = await checkCluster.run(lab.target.client, {});
        const { status, detail } = findings.find(({ check }) => check === "mirrors")!;
        assert.match(`${status}: ${detail}`, pattern);
      });
    await untilFinding(/^ok: mirror "production" is running$/);
    lab.setCut(true);
    await untilFinding(/^wrong: mirror "production" is stalled: orders-0: cannot reach the source/);
    lab.setCut(false);
    await untilFinding(/^ok/);
  },
);

Deno.test("mirror: copying starts at the first record after the configured start time, and stays within the configured rate limit", () => {
  const lab = new MirrorLab(realHost);
  return lab.run(async () => {
    await lab.source.createTopic("orders");
    await lab.source.produce("orders", ["old"]);
    await lab.sleep(20_000);
    for (let count = 0; count < 100; count++) await lab.source.produce("orders", ["x".repeat(930)]);
    await lab.createMirror({ from: { at: "ago", ms: 10_000 }, rate: 5_000 });
    await lab.sleep(10_000);
    const records = await lab.target.read(ORDERS);
    assert.equal(records[0]!.offset, 1);
    assert(records.length >= 40 && records.length <= 60, `${records.length} records of 1,000 bytes in 10 s`);
    const { state, progress } = await lab.status();
    assert.equal(state, "running");
    const isNear = (value: number | null, expected: number) => Math.abs(value! / expected - 1) < 0.35;
    assert(
      isNear(progress.percent, 50) && isNear(progress.bytesPerSecond, 5_000) &&
        isNear(progress.remainingMs, 10_000),
      JSON.stringify(progress),
    );
  });
});

/** Moves the clock of the mirror's cluster beyond the retention of offsets, and waits for a retention check. */
async function passEightDays(lab: MirrorLab): Promise<void> {
  for (const days of [0, 6, 2]) {
    for (const { machine } of lab.target.cluster.nodes) machine.clock.jump(days * 86_400_000);
    await lab.sleep(60_000);
  }
  // The rest of the default offsets.retention.check.interval.ms.
  await lab.sleep(450_000);
}

mirrorTest("copied offsets expire only if the source no longer has them", async (lab) => {
  for (const group of ["billing", "shipping"]) await lab.source.commit(group, "orders", 2);
  await lab.eventually(async () => assert.deepEqual(await lab.target.committed("shipping"), [2]));
  await lab.target.commit("unused", "orders", 1);
  await passEightDays(lab);
  const offsets = ["billing", "shipping", "unused"].map((group) => lab.target.committed(group));
  assert.deepEqual(await Promise.all(offsets), [[2], [2], []]);
});

for (
  const [fault, inject] of Object.entries({
    "is unreachable": (lab: MirrorLab) => lab.setCut(true),
    "has deleted their topic": (lab: MirrorLab) => deleteTopics(lab.source.client, ["orders"]),
  })
) {
  mirrorTest(`copied offsets do not expire while the source ${fault}`, async (lab) => {
    await lab.source.commit("billing", "orders", 1);
    await lab.eventually(async () => assert.deepEqual(await lab.target.committed("billing"), [1]));
    await inject(lab);
    await passEightDays(lab);
    assert.deepEqual(await lab.target.committed("billing"), [1]);
  });

  mirrorTest(`the status shows a failed renewal of offsets while the source ${fault}`, async (lab) => {
    const resource = { type: ConfigResourceType.TOPIC, name: OFFSETS_TOPIC };
    const limitCommits = (value: string) =>
      alterConfigs(lab.target.client, resource, [{ name: "max.message.bytes", value }]);
    const failure = /group "billing": the copied offsets may expire, because they cannot be renewed/;
    await lab.source.commit("billing", "orders", 1);
    await lab.eventually(async () => assert.deepEqual(await lab.target.committed("billing"), [1]));
    await inject(lab);
    await limitCommits("20");
    for (const { machine } of lab.target.cluster.nodes) machine.clock.jump(86_400_000);
    await untilProblem(lab, failure);
    await untilProblem(lab, /the source/);
    await limitCommits("1000000");
    await lab.eventually(async () => assert.doesNotMatch((await lab.status()).problems.join(), failure));
  });
}
