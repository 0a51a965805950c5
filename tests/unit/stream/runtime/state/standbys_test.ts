/** Standby copies follow their changelogs, and give way to tasks. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { stream, table } from "../../../../../src/stream/index.ts";
import { declared } from "../../../../../src/stream/graph/application.ts";
import { Standbys } from "../../../../../src/stream/runtime/state/standbys.ts";
import { StateMemory, StateMemoryError } from "../../../../../src/stream/stores/rows/memory.ts";
import { topologyOf } from "../../../../../src/stream/graph/subtopologies.ts";
import { until } from "../../../../harness/eventually.ts";
import { endOffsetOf, FakeCluster, type FakePartition } from "../../../client/fake_cluster.ts";
import { stateParts } from "../state_parts.ts";

const LIMIT_BYTES = 10_000;

interface World {
  readonly standbys: Standbys;
  readonly memory: StateMemory;
  readonly partition: FakePartition;
  readonly partitions: readonly FakePartition[];
  /** How often the group was asked to rebalance. */
  asked: number;
}

const pricing = () =>
  stream<number>("orders").join(table<number>("prices"), (count, price) => count * price).to("costs");

const counting = () => stream("orders").groupByKey().count().to("counts");

/**
 * Follows the only changelog of an application, whose first partition has three rows.
 */
async function following(
  run: (world: World) => Promise<void> | void,
  declare: () => void = pricing,
  leaders: readonly number[] = [0],
): Promise<void> {
  const topology = topologyOf(await declared(declare), "app");
  const fake = new FakeCluster();
  const { changelog } = topology.subtopologies[0]!.stores[0]!;
  const { partitions } = fake.createTopic(changelog.topic, leaders);
  const partition = partitions[0]!;
  for (const key of ["a", "b", "c"]) {
    const builder = new BatchBuilder({ baseOffset: endOffsetOf(partition) });
    builder.append({ timestamp: 1000, key: encodeUtf8(key), value: encodeUtf8("1") });
    partition.batches.push(builder.build());
  }
  const cluster = fake.client();
  const memory = new StateMemory(LIMIT_BYTES);
  const standbys: Standbys = new Standbys({
    ...stateParts(cluster, topology, memory),
    committed: () => Promise.resolve([]),
    onReady: () => world.asked++,
  });
  const world: World = { standbys, memory, partition, partitions, asked: 0 };
  try {
    standbys.follow({ copies: leaders.map((_, index) => `0_${index}`), moving: [] });
    await until(() => standbys.lags()["0_0"] === 0 && memory.usedBytes > 0, "a copy");
    await run(world);
  } finally {
    standbys.close();
    cluster.close();
    fake.close();
  }
  assert.equal(memory.usedBytes, 0);
}

Deno.test("a standby replica reads its changelog to the end, and passes its state and changelog position to the promoted task", async () => {
  await following(({ standbys }) => {
    const copy = standbys.take("0_0")!;
    assert.deepEqual([...copy.positions], [["app-prices-table-changelog", 3]]);
    assert.deepEqual(standbys.lags(), {});
    copy.state.close();
  });
});

Deno.test("a standby replica is dropped and not recreated when an active task needs its state memory", async () => {
  await following(({ standbys, memory }) => {
    memory.take(LIMIT_BYTES, "orders");
    standbys.follow({ copies: ["0_0"], moving: [] });
    assert.deepEqual(standbys.lags(), {});
    assert.throws(() => memory.take(1, "orders"), StateMemoryError);
    memory.take(-LIMIT_BYTES, "orders");
  });
});

Deno.test("a standby replica discards its state and starts over when unread changelog records are deleted", async () => {
  await following(async (world) => {
    const builder = new BatchBuilder({ baseOffset: 4 });
    builder.append({ timestamp: 1000, key: encodeUtf8("d"), value: null });
    world.partition.logStartOffset = 4;
    world.partition.batches.splice(0, 3, builder.build());
    await until(() => world.memory.usedBytes === 0, "an empty copy");
    await until(() => world.standbys.lags()["0_0"] === 0, "a copy");
  });
});

Deno.test("a standby replica discards its state and starts over when the changelog is truncated below its position", async () => {
  await following(async ({ standbys, memory, partition }) => {
    const usedBytes = memory.usedBytes;
    partition.batches.splice(1);
    await until(() => memory.usedBytes < usedBytes && standbys.lags()["0_0"] === 0, "a smaller copy");
    assert.deepEqual([...standbys.take("0_0")!.positions.values()], [1]);
    memory.usedBytes = 0;
  }, counting);
});

Deno.test("a leaderless changelog blocks no other standby replica, and is read once it has a leader", async () => {
  await following(
    async ({ standbys, partitions }) => {
      assert.deepEqual(standbys.lags(), { "0_0": 0, "0_1": null });
      partitions[1]!.leader = 0;
      await until(() => standbys.lags()["0_1"] === 0, "the other copy");
    },
    counting,
    [0, -1],
  );
});

Deno.test("an instance with a caught-up standby replica requests rebalances until the group leader knows of that replica", async () => {
  await following(async (world) => {
    const { standbys } = world;
    const plan = { copies: ["0_0"], moving: ["0_0"] };
    standbys.follow({ copies: [], moving: [] });
    standbys.lags();
    standbys.follow(plan);
    await until(() => world.asked > 0, "a request");
    // The group was rebalancing already, with what this instance had said before.
    const { asked } = world;
    standbys.follow(plan);
    assert.equal(world.asked, asked + 1);
    standbys.lags();
    standbys.follow(plan);
    assert.equal(world.asked, asked + 1);
  });
});
