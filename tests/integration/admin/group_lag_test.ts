/** Commands, REST, metrics and the dashboard give one lag, also for a member that commits nothing. */

import assert from "node:assert/strict";
import { totalLag } from "../../../src/common/core/lag.ts";
import { batch } from "../../harness/batches.ts";
import { startBroker, startCluster } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventsOf, eventWhere } from "../../harness/events.ts";
import { eventually } from "../../harness/eventually.ts";
import { GroupMember } from "../../harness/group_member.ts";
import { Scrape } from "../../harness/metrics.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, tryProduce } from "../../harness/requests.ts";
import { Rest } from "../../harness/rest.ts";
import { WireClient } from "../../harness/wire.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";

const HOUR_MS = 3_600_000;

Deno.test("the CLI, REST and metrics report the same lag for a partition without a committed offset", async (t) => {
  await using broker = await startBroker({
    http: "127.0.0.1:0",
    configs: { "group.max.session.timeout.ms": HOUR_MS },
  });
  const rest = new Rest(broker.httpUrl);
  const sluice = commands(broker).run;
  const json = async (line: string) => JSON.parse((await sluice(`${line} -o json`)).stdout)[0];
  await rest.done("POST", "/topics/t", { partitions: 1 });
  // One batch, so that no index knows the first timestamp.
  const firstMs = Date.now() - 2 * HOUR_MS;
  const records = Array.from(
    { length: 500 },
    (_, n) => ({ value: "v".repeat(100), timestamp: firstMs + n * 10_000 }),
  );
  await rest.done("POST", "/topics/t/produce", { records });
  using member = await GroupMember.connect(broker.address, "g");
  await member.enter({ sessionTimeoutMs: HOUR_MS });

  await t.step(
    "without a committed offset, the CLI, REST and metrics count all records as lag, with isLagComplete false",
    async () => {
      for (
        const group of [
          await json("group describe g"),
          await json("group list"),
          await rest.done("GET", "/consumer-groups/g"),
        ]
      ) {
        assert.deepEqual([group.lag, group.isLagComplete], [500, false]);
      }
      const scrape = await Scrape.of(broker.httpUrl);
      assert.deepEqual(scrape.find("sluice_group_lag_records", { group: "g" }).map(({ value }) => value), [
        500,
      ]);
      assert.equal(scrape.value("sluice_group_unknown_lag_partitions", { group: "g" }), 1);
      assert.deepEqual(scrape.find("sluice_group_committed_offset", { group: "g" }), []);
      for await (const { data } of eventsOf(`${broker.httpUrl}/dashboard/events`)) {
        if (!data.groups?.[0]?.members.length) continue;
        assert.deepEqual(data.groups[0].lags, [500]);
        break;
      }
    },
  );

  await t.step(
    "the time lag in group describe and in the metrics is the age of the first unread record",
    () =>
      eventually(async () => {
        const leastMs = Date.now() - firstMs - 1;
        const [metric] = (await Scrape.of(broker.httpUrl)).find("sluice_group_max_lag_seconds", {
          group: "g",
        });
        const { lagMs } = (await json("group describe g --times")).partitions[0];
        for (const ageMs of [metric!.value * 1_000, lagMs]) {
          assert.ok(ageMs >= leastMs && ageMs <= Date.now() - firstMs + 1, `${ageMs}, not ${leastMs}`);
        }
      }),
  );

  await t.step(
    "a dry run that lowers retention.ms warns of a group's unread records that share a batch with newer ones",
    async () => {
      const { stderr } = await sluice("topic alter t -c retention.ms=1h --dry-run");
      assert.match(stderr, /unread records of group "g" are beyond the limit, but do not go yet/);
    },
  );

  await t.step(
    "group describe gives no quota warning when only a producer with the member's client id is throttled",
    async () => {
      const [{ clientId }] = (await json("group describe g")).members;
      await rest.done("PATCH", "/quotas", { clientId, limits: { producer_byte_rate: 10 } });
      await eventually(async () => {
        using producer = await WireClient.connect(broker.address);
        await tryProduce(producer, { topic: "t" }, batch(["v".repeat(10_000)]));
        const connections = JSON.parse((await sluice("cluster connections -o json")).stdout);
        assert.ok(connections.some((one: { isThrottled: boolean }) => one.isThrottled));
        assert.doesNotMatch((await sluice("group describe g")).stderr, /warning|quota/);
      });
    },
  );

  await t.step(
    "group describe warns when a consumer_byte_rate quota throttles a member of the group",
    async () => {
      assert.doesNotMatch((await sluice("group describe g")).stderr, /warning|quota/);
      const [{ clientId }] = (await json("group describe g")).members;
      await rest.done("PATCH", "/quotas", { clientId, limits: { consumer_byte_rate: 10 } });
      await eventually(async () => {
        const topics = [{
          topic: "t",
          partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100_000 }],
        }];
        const response = await member.wire.send(fetch, 12, { maxWaitMs: 0, minBytes: 0, topics });
        assert.ok(response.throttleTimeMs > 0);
      });
      assert.match((await sluice("group describe g")).stderr, /a quota throttles group "g"/);
      assert.deepEqual((await rest.done("GET", "/consumer-groups/g")).throttledMembers, [member.memberId]);
    },
  );

  await t.step("a group's lag is 0 after its subscribed topic is deleted", async () => {
    await rest.done("DELETE", "/topics/t");
    await eventually(async () => {
      for (const line of ["group describe g", "group list"]) {
        const { lag, isLagComplete } = await json(line);
        const note = line === "group list"
          ? ""
          : 'note: group "g": it subscribes to a topic that does not exist: t\n';
        assert.deepEqual([lag, isLagComplete, (await sluice(line)).stderr], [0, true, note]);
      }
      const scrape = await Scrape.of(broker.httpUrl);
      for (const name of ["lag_records", "unknown_lag_partitions", "max_lag_seconds"]) {
        assert.equal(scrape.value(`sluice_group_${name}`, { group: "g" }), 0, name);
      }
    });
  });

  await t.step(
    "after a topic is recreated, a group's time lag is the age of the new topic's records",
    async () => {
      await rest.done("POST", "/topics/t", { partitions: 1 });
      await rest.done("POST", "/topics/t/produce", { value: "v", timestamp: Date.now() - HOUR_MS });
      await eventually(async () => {
        const seconds = (await Scrape.of(broker.httpUrl)).value("sluice_group_max_lag_seconds", {
          group: "g",
        });
        assert.equal(Math.round(seconds! / 3_600), 1);
      });
    },
  );
});

Deno.test("a group's time lag includes the records of an open transaction until the transaction is aborted", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const rest = new Rest(broker.httpUrl);
  using wire = await WireClient.connect(broker.address);
  await createTopic(wire, "t");
  await rest.done("POST", "/consumer-groups/g/reset", { topics: [{ topic: "t" }], to: "earliest" });
  const isBehindBy = (hours: number) =>
    eventually(async () => {
      const [metric] = (await Scrape.of(broker.httpUrl)).find("sluice_group_max_lag_seconds", { group: "g" });
      const { lagMs } = (await rest.done("GET", "/consumer-groups/g?times=true")).partitions[0];
      assert.notEqual(lagMs, null);
      assert.deepEqual([metric!.value * 1_000, lagMs].map((ms) => Math.round(ms / HOUR_MS)), [hours, hours]);
    });

  const transactionalId = "killed";
  const open = await openTransaction(wire, "t", { transactionalId, timestamp: Date.now() - 3 * HOUR_MS });
  await isBehindBy(3);
  assert.equal((await wire.send(endTxn, 4, { transactionalId, ...open, committed: false })).errorCode, 0);
  await isBehindBy(0);
  await rest.done("POST", "/topics/t/produce", { value: "v", timestamp: Date.now() - HOUR_MS });
  await isBehindBy(1);
});

Deno.test("the first metrics scrape after a commit reports the time lag, also for a partition led by another broker", async () => {
  await using cluster = await startCluster({
    nodes: 2,
    configs: { "rebalance.mode": "off", "offsets.topic.num.partitions": 1 },
    node: () => ({ http: "127.0.0.1:0" }),
  });
  const urls = cluster.ids.map((id) => cluster.node(id).httpUrl);
  const rest = new Rest(urls[0]!);
  // A scrape waits only briefly, so a busy machine may need several attempts. Each has its own topic.
  let attempts = 0;
  await eventually(async () => {
    const topic = `t${attempts++}`;
    await rest.done("POST", `/topics/${topic}`, { partitions: 2, replicationFactor: 1 });
    const records = [0, 1].flatMap((partition) =>
      [5, 3, 1].map((hours) => ({ partition, value: "v", timestamp: Date.now() - hours * HOUR_MS }))
    );
    await rest.done("POST", `/topics/${topic}/produce`, { records });
    await rest.done("POST", "/consumer-groups/g/reset", { topics: [{ topic }], to: "1" });
    const scrapes = await Promise.all(urls.map((url) => Scrape.of(url)));
    const valuesOf = (name: string) =>
      scrapes.flatMap((one) => one.find(name, { topic })).map(({ value }) => value);
    assert.deepEqual(valuesOf("sluice_group_partition_lag_records"), [2, 2]);
    assert.deepEqual(
      valuesOf("sluice_group_partition_lag_seconds").map((seconds) => Math.round(seconds / 3_600)),
      [3, 3],
    );
  });
});

Deno.test("the time lag for a record with timestamp 1000 (1970) is measured from its arrival at the broker", async () => {
  const startMs = Date.now();
  await using broker = await startBroker({ http: "127.0.0.1:0", configs: { "log.retention.ms": -1 } });
  const rest = new Rest(broker.httpUrl);
  await rest.done("POST", "/topics/t", { partitions: 1 });
  await rest.done("POST", "/consumer-groups/g/reset", { topics: [{ topic: "t" }], to: "earliest" });
  await rest.done("POST", "/topics/t/produce", { value: "v", timestamp: 1_000 });
  // The broker reads the record's timestamp once the estimated lag exceeds five seconds.
  let seconds = 0;
  await eventually(async () => {
    seconds = (await Scrape.of(broker.httpUrl)).value("sluice_group_max_lag_seconds", { group: "g" }) ?? 0;
    assert(seconds > 6);
  });
  assert(seconds <= (Date.now() - startMs) / 1_000, `${seconds} s`);
});

Deno.test("no view shows a group as caught up while a partition with records has neither a commit nor a member", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const rest = new Rest(broker.httpUrl);
  await rest.done("POST", "/topics/t", { partitions: 3 });
  await rest.done("POST", "/topics/t/produce", {
    records: [0, 1].map((partition) => ({ value: "v", partition })),
  });
  await rest.done("POST", "/consumer-groups/g/reset", {
    topics: [{ topic: "t", partitions: [0] }],
    to: "latest",
  });
  const { data } = await eventWhere(
    `${broker.httpUrl}/dashboard/events`,
    ({ data }) => data.groups?.[0]?.lags[0] === 0,
  );
  const views = [
    await rest.done("GET", "/consumer-groups/g"),
    totalLag(data.groups[0]),
  ];
  for (const { lag, isLagComplete } of views) assert.deepEqual([lag, isLagComplete], [0, false]);
  const scrape = await Scrape.of(broker.httpUrl);
  assert.deepEqual(
    ["lag_records", "max_lag_seconds", "unknown_lag_partitions"].map((name) =>
      scrape.value(`sluice_group_${name}`)
    ),
    [null, null, 1],
  );
});

Deno.test("the metrics and group describe agree on the time lag at and after a record with a future timestamp", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const rest = new Rest(broker.httpUrl);
  await rest.done("POST", "/topics/t", { partitions: 1 });
  const records = [0.9, -2].map((hours) => ({ value: "v", timestamp: Date.now() + hours * HOUR_MS }));
  await rest.done("POST", "/topics/t/produce", { records });
  for (const [group, to] of [["at", "0"], ["after", "1"]]) {
    await rest.done("POST", `/consumer-groups/${group}/reset`, { topics: [{ topic: "t" }], to });
  }
  // After a restart, the broker knows no arrival times.
  await broker.stop();
  await broker.start();
  const lagsMs = async (group: string): Promise<number[]> => [
    (await Scrape.of(broker.httpUrl)).value("sluice_group_max_lag_seconds", { group })! * 1_000,
    (await new Rest(broker.httpUrl).done("GET", `/consumer-groups/${group}?times=true`)).partitions[0].lagMs,
  ];
  await eventually(async () => {
    assert.deepEqual(await lagsMs("at"), [0, 0]);
    assert.deepEqual((await lagsMs("after")).map((ms) => Math.round(ms / HOUR_MS)), [2, 2]);
  });
});
