/** What the simulator found, told again step by step, so that it stays found whatever the seeds do. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { Scenario } from "./scenario.ts";

for (const how of ["process", "power"] as const) {
  Deno.test(`a topic that was deleted and recreated keeps its new records (${how})`, async () => {
    // The replay of the metadata log came by the deleted topic first and took the new one's log for what was left of
    // it.
    const scenario = new Scenario(1, { "log.flush.interval.messages": 1 });
    await scenario.start();
    await scenario.createTopic("again");
    await scenario.produce("again", ["of the first"]);
    await scenario.deleteTopic("again");
    await scenario.createTopic("again");
    await scenario.produce("again", ["one", "two"]);
    for (let round = 0; round < 3; round++) {
      scenario.node.crash(how);
      await scenario.start();
      assert.deepEqual(await scenario.values("again"), ["one", "two"]);
    }
    assert.equal(await scenario.produce("again", ["three"]), 2);
  });
}

Deno.test("an idempotent producer's next sequence number is accepted after its records were deleted and the node was killed", async () => {
  // The recovery replayed only what is behind the log start offset on top of an older snapshot of the producers.
  const scenario = new Scenario(1, { "log.index.size.max.bytes": 24, "log.index.interval.bytes": 0 });
  await scenario.start();
  const producer = { producerId: 7, producerEpoch: 0 };
  // Wherever in its segment the producer's last batch is.
  for (let count = 7; count <= 12; count++) {
    const topic = `once-${count}`;
    await scenario.createTopic(topic);
    for (let sequence = 0; sequence < count; sequence++) {
      await scenario.produce(topic, [`record ${sequence}`], { ...producer, baseSequence: sequence });
    }
    await scenario.produce(topic, ["of another"]);
    await scenario.deleteRecords(topic, count);
    await scenario.wait(70_000);
    scenario.node.crash("process");
    await scenario.start();
    assert.equal(await scenario.produce(topic, ["next"], { ...producer, baseSequence: count }), count + 1);
  }
});

Deno.test("DeleteRecords fails if a full disk cannot persist the new start offset", async () => {
  // They came back when the node was killed.
  const scenario = new Scenario(1);
  await scenario.start();
  await scenario.createTopic("full");
  await scenario.produce("full", ["one"]);
  await scenario.produce("full", ["two"]);
  const { medium } = scenario.node.machine;
  const { capacityBytes } = medium;
  medium.capacityBytes = medium.usedBytes;
  await scenario.deleteRecords("full", 1, ErrorCode.KAFKA_STORAGE_ERROR);
  medium.capacityBytes = capacityBytes;
  await scenario.deleteRecords("full", 1);
  scenario.node.crash("process");
  await scenario.start();
  assert.deepEqual(await scenario.values("full", 1), ["two"]);
});

Deno.test("a node exits if its disk is full at startup, and starts again once there is free space", async () => {
  // It told a quorum to hand over that had never begun.
  const scenario = new Scenario(1);
  await scenario.start();
  await scenario.createTopic("kept");
  await scenario.produce("kept", ["one"]);
  const { medium } = scenario.node.machine;
  const { capacityBytes } = medium;
  for (let roomBytes = 0; roomBytes < 2_000; roomBytes += 100) {
    scenario.node.crash("process");
    medium.capacityBytes = medium.usedBytes + roomBytes;
    scenario.node.start();
    await scenario.wait(2_000);
    assert.equal(scenario.world.findings.first, null, `with room for ${roomBytes} bytes`);
    medium.capacityBytes = capacityBytes;
  }
  scenario.node.crash("process");
  await scenario.start();
  assert.deepEqual(await scenario.values("kept"), ["one"]);
});

Deno.test("a node that is stopped during a topic creation shuts down without an error", async () => {
  // Its log was opened when the log manager was closed already.
  const scenario = new Scenario(1);
  await scenario.start();
  const { node, world } = scenario;
  for (let round = 0; round < 20; round++) {
    world.scheduler.after(400 * round, "stop", null, () => node.stop());
    await scenario.createTopic(`late-${round}`).catch(() => {});
    await world.runFor(60e6, () => node.state === "down");
    assert.deepEqual([node.state, world.findings.first], ["down", null], `round ${round}`);
    await scenario.start();
  }
});

Deno.test("partitions added to a topic can be written to immediately (KIP-195)", async () => {
  const scenario = new Scenario(1);
  await scenario.start();
  await scenario.createTopic("grows");
  for (const count of [2, 5]) {
    await scenario.createPartitions("grows", count);
    assert.equal(await scenario.produce("grows", ["first"], { partition: count - 1 }), 0);
  }
});
