/** Configs that say when the active controller does something: another value is another time. */

import assert from "node:assert/strict";
import { listSnapshots } from "../../../../src/engine/quorum/snapshots/snapshot_files.ts";
import { Brokers } from "./brokers.ts";
import { Cluster } from "../quorum/cluster.ts";
import { DIRECTORY, World } from "./world.ts";

interface Timed {
  readonly config: string;
  readonly milliseconds: number;
  /** Brings about what the config is for; resolves with what tells whether it has happened. */
  readonly begin: (brokers: Brokers) => Promise<() => boolean>;
}

const cases: readonly Timed[] = [
  {
    config: "leader.rebalance.delay.ms",
    milliseconds: 4_000,
    async begin(brokers) {
      const { world, epochs } = brokers;
      await world.createTopic("t", { assignments: [[2, 1]] });
      await world.heartbeat(2, epochs.get(2)!, { wantFence: true });
      await world.heartbeat(2, epochs.get(2)!);
      await brokers.setIsr("t", 0, [1, 2]);
      return () => world.partition("t").leader === 2;
    },
  },
  {
    config: "rebalance.delay.ms",
    milliseconds: 4_000,
    async begin(brokers) {
      await brokers.world.createTopic("t", { partitions: 12 });
      await brokers.add(3);
      return () => brokers.moving.length > 0;
    },
  },
];

for (const { config, milliseconds, begin } of cases) {
  Deno.test(`the controller action governed by ${config} happens shortly after the configured time, and not before`, async () => {
    const brokers = await Brokers.start(2, { [config]: milliseconds });
    const hasHappened = await begin(brokers);
    await brokers.pass(milliseconds - 1_000, false);
    assert.equal(hasHappened(), false, "not before");
    await brokers.pass(2_000, false);
    assert.equal(hasHappened(), true, "soon after");
    await brokers.world.controller.shutdown();
  });
}

Deno.test("metadata.log.max.snapshot.interval.ms triggers a snapshot even after few new records", async () => {
  const world = await World.start({ "metadata.log.max.snapshot.interval.ms": 60_000 });
  await world.addBroker(1);
  const log = `${DIRECTORY}/__cluster_metadata-0`;
  const before = listSnapshots(world.disk, log).length;
  await world.createTopic("early");
  assert.equal(listSnapshots(world.disk, log).length, before);
  world.time.advance(60_000);
  await world.createTopic("late");
  await world.until(() => listSnapshots(world.disk, log).length > before);
  await world.controller.shutdown();
});

Deno.test("metadata.max.idle.interval.ms sets how often an idle controller writes a no-op record", async () => {
  const cluster = await Cluster.start({ "metadata.max.idle.interval.ms": 4_000 });
  const offset = () => cluster.node(cluster.active!).quorum.image.offset;
  const pass = async (durationMs: number) => {
    const endMs = cluster.time.nowMs + durationMs;
    await cluster.until(() => cluster.time.nowMs >= endMs, 60_000, 100);
  };
  await pass(4_000);
  const before = offset();
  await pass(40_000);
  // The default of half a second would have been ten times as many.
  assert.ok(offset() - before >= 4 && offset() - before <= 10, `${offset() - before} records`);
  await cluster.stop();
});
