/** The rebalancer starts no move that deletes records because its topic inherits other defaults on a new broker. */

import assert from "node:assert/strict";
import { ByteReader, ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { codecOf } from "../../../../src/common/protocol/codec.ts";
import { brokerHeartbeatRequest } from "../../../../src/common/protocol/messages/63_broker_heartbeat.ts";
import { Brokers } from "./brokers.ts";
import type { Settings } from "./world.ts";

const SHORT: Settings = { "log.retention.hours": 1 };

/** Broker 1 has the topic "t", and broker 2 has just joined. A broker without a file reports no defaults. */
async function joined(
  files: readonly (Settings | null)[],
  { configs = {}, settings = {} }: { configs?: Record<string, string>; settings?: Settings } = {},
): Promise<Brokers> {
  const brokers = await Brokers.start(0, settings);
  for (const [at, file] of files.entries()) if (file !== null) brokers.world.brokerFiles.set(at + 1, file);
  await brokers.add(1);
  await brokers.world.createTopic("t", { partitions: 4, configs });
  await brokers.add(2);
  return brokers;
}

/** The number of replicas that broker 2 gets, and the warnings about moves. */
async function outcomeOf(brokers: Brokers): Promise<[number, ...string[]]> {
  await brokers.pass(30_000);
  const warnings = brokers.world.warnings.filter(({ message }) => message.includes("delete records"));
  await brokers.world.controller.shutdown();
  return [brokers.counts[1]!, ...warnings.map(({ reason, message }) => String(reason ?? message))];
}

Deno.test("rebalancing moves no partition to a broker whose default retention would delete records, and the controller warns once", async () => {
  const cases: readonly (readonly [Settings, Settings, RegExp])[] = [
    [{}, SHORT, /^on broker 2, retention.ms is lowered from 7d to 1h/],
    [{}, { "log.retention.minutes": 5 }, /retention.ms is lowered from 7d to 5m/],
    [{ "log.retention.hours": -1 }, {}, /retention.ms is lowered from no limit to 7d/],
    [{}, { "log.retention.bytes": 1024 }, /retention.bytes is lowered from no limit/],
    [{}, { "log.cleanup.policy": "compact" }, /cleanup.policy gains compact/],
  ];
  for (const [first, second, loss] of cases) {
    const [count, ...warnings] = await outcomeOf(await joined([first, second]));
    assert.deepEqual([count, warnings.length], [0, 1], String(loss));
    assert.match(warnings[0]!, loss);
  }
});

Deno.test("rebalancing moves partitions to a new broker if that broker's default retention would delete none of their records", async () => {
  assert.deepEqual(await outcomeOf(await joined([{}, {}])), [2]);
  assert.deepEqual(await outcomeOf(await joined([SHORT, {}])), [2]);
  for (
    const configs of [
      { "retention.ms": "432000000" },
      { "retention.ms": "-1" },
      { "cleanup.policy": "compact" },
    ]
  ) {
    assert.deepEqual(await outcomeOf(await joined([{}, SHORT], { configs })), [2]);
  }
});

Deno.test("rebalancing does not make a broker with a shorter default retention the preferred leader, and logs a warning", async () => {
  const brokers = await Brokers.start(0, { "rebalance.mode": "always" });
  brokers.world.brokerFiles.set(1, {}).set(2, SHORT);
  for (const id of [1, 2]) await brokers.add(id);
  await brokers.world.createTopic("t", { assignments: [[1, 2], [1, 2]] });
  const [, warning] = await outcomeOf(brokers);
  assert.deepEqual([0, 1].map((index) => brokers.world.partition("t", index).replicas[0]), [1, 1]);
  assert.match(warning!, /^on broker 2/);
});

Deno.test("rebalancing moves to a broker only the partitions that fit within its retention.disk.percent limit", async () => {
  const ofBroker = { "log.retention.disk.percent": 50 };
  const ofTopic = { "retention.disk.percent": "50" };
  const ways = [[ofBroker, {}], [{}, ofTopic], [ofBroker, { "retention.disk.percent": "-1" }]] as const;
  for (const [file, configs] of ways) {
    for (const [diskBytes, expected] of [[199, 0], [399, 1], [400, 2], [null, 0]] as const) {
      const brokers = await joined([file, file], { configs });
      brokers.world.diskBytes.set(1, 10_000);
      if (diskBytes !== null) brokers.world.diskBytes.set(2, diskBytes);
      const [count, ...warnings] = await outcomeOf(brokers);
      assert.deepEqual([count, warnings.length], [expected, expected < 2 ? 1 : 0], `${diskBytes} bytes`);
      if (expected < 2) assert.match(warnings[0]!, diskBytes ? /disk.percent=50 allows/ : /is unknown/);
    }
  }
  const configs = { "cleanup.policy": "compact" };
  assert.deepEqual(await outcomeOf(await joined([ofBroker, ofBroker], { configs })), [2]);
});

Deno.test("a broker whose retention.disk.percent limit is too small for a partition does not become its preferred leader", async () => {
  for (const [diskBytes, led] of [[399, 0], [400, 1]] as const) {
    const brokers = await Brokers.start(0, { "rebalance.mode": "always" });
    brokers.world.brokerFiles.set(1, {}).set(2, {});
    brokers.world.diskBytes.set(1, 10_000).set(2, diskBytes);
    await brokers.add(1);
    await brokers.add(2);
    const configs = { "retention.disk.percent": "50" };
    await brokers.world.createTopic("t", { assignments: [[1, 2], [1, 2]], configs });
    await outcomeOf(brokers);
    assert.equal([0, 1].filter((index) => brokers.world.partition("t", index).replicas[0] === 2).length, led);
  }
});

Deno.test("a new active controller starts no rebalance until the brokers have reported their default topic configs", async () => {
  const brokers = await joined([{}, SHORT], { settings: { "rebalance.delay.ms": 500 } });
  await brokers.world.restart();
  const epoch = brokers.epochs.get(2)!;
  brokers.epochs.delete(2);
  await brokers.pass(6_000, false);
  assert.deepEqual(brokers.moving, []);
  brokers.epochs.set(2, epoch);
  const [count, warning] = await outcomeOf(brokers);
  assert.equal(count, 0);
  assert.match(warning!, /^on broker 2/);
});

Deno.test("rebalancing proceeds with a warning if a broker does not report its default topic configs", async () => {
  for (const files of [[{}, null], [null, SHORT], [null, null]]) {
    const [count, ...warnings] = await outcomeOf(await joined(files));
    assert.deepEqual([count, warnings.length], [2, 1]);
    assert.match(warnings[0]!, /^not checked/);
  }
});

Deno.test("BrokerHeartbeat requests with and without the topicDefaults field are decoded by both older and newer releases", () => {
  const { topicDefaults: _, ...fields } = brokerHeartbeatRequest.fields;
  const older = { ...brokerHeartbeatRequest, fields };
  const beat = {
    brokerId: 2,
    currentMetadataOffset: 7,
    wantFence: false,
    wantShutDown: true,
    storeTerms: ["a"],
  };
  const topicDefaults = [{ name: "retention.ms", value: "1" }];
  for (const version of [0, 1, 2]) {
    const [now, before] = [codecOf(brokerHeartbeatRequest, version), codecOf(older, version)];
    const [ofNew, ofOld] = [new ByteWriter(), new ByteWriter()];
    now.encode(ofNew, { ...beat, topicDefaults });
    before.encode(ofOld, beat);
    const expected = before.decode(new ByteReader(ofOld.toBytes()));
    const reader = new ByteReader(ofNew.toBytes());
    assert.deepEqual([before.decode(reader), reader.remaining], [expected, 0]);
    assert.deepEqual(now.decode(new ByteReader(ofOld.toBytes())), { ...expected, topicDefaults: null });
    assert.deepEqual(now.decode(new ByteReader(ofNew.toBytes())), { ...expected, topicDefaults });
  }
});
