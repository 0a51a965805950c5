/** Tasks go where copies of their stores are up to date (KIP-441), and groups settle with equal loads. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { Assignor } from "../../../../src/client/group/assignors/assignor.ts";
import type { TopicPartitions } from "../../../../src/client/group/consumer_protocol.ts";
import { stream } from "../../../../src/stream/index.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import {
  type Lags,
  standbyAssignor,
  type StandbyPlan,
} from "../../../../src/stream/runtime/task_assignor.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";
import type { Topology } from "../../../../src/stream/graph/topology.ts";

const REPARTITION = "app-by-word-repartition";

/** Lines are read by tasks without stores (0_N), and words counted by tasks with one (1_N). */
const counting = async () =>
  topologyOf(
    await declared(() => {
      stream("words", { value: "text" }).groupBy((word) => word, { name: "by-word" }).count().to("counts");
    }),
    "app",
  );

/** An instance as its group sees it. */
class Instance {
  readonly id: string;
  readonly assignor: Assignor;
  owned: TopicPartitions = new Map();
  lags: Record<string, number | null> = {};
  plan: StandbyPlan = { copies: [], moving: [] };

  constructor(id: string, topology: Topology, replicas: number) {
    this.id = id;
    this.assignor = standbyAssignor(topology, {
      transactionalId: id,
      onMembers: () => {},
      replicas,
      lags: (): Lags => this.lags,
      onPlan: (plan) => this.plan = plan,
    });
  }

  get tasks(): string[] {
    const named = (topic: string, id: number) => (this.owned.get(topic) ?? []).map((one) => `${id}_${one}`);
    return [...named("words", 0), ...named(REPARTITION, 1)];
  }
}

/** One rebalance, which the first instance leads; whether another one must follow. */
function rebalance(instances: readonly Instance[], partitions: number): boolean {
  const [leader] = instances;
  const topics = new Set(["words", REPARTITION]);
  const counts = new Map([...topics].map((topic) => [topic, partitions]));
  const assigned = leader!.assignor.assign(
    counts,
    instances.map(({ id, owned, assignor }) => ({
      memberId: id,
      groupInstanceId: null,
      subscription: { topics, owned, userData: assignor.userData(1), generationId: 1, rackId: null },
    })),
  );
  let mustFollow = false;
  for (const instance of instances) {
    const before = instance.tasks;
    instance.owned = assigned.get(instance.id)!;
    instance.assignor.onAssignment!(leader!.assignor.dataFor!(instance.id));
    mustFollow ||= before.some((task) => !instance.tasks.includes(task));
  }
  return mustFollow;
}

/** What instances do between two rebalances; whether any of them asks for the next one. */
function copyAll(instances: readonly Instance[]): boolean {
  let asks = false;
  for (const instance of instances) {
    const { copies, moving } = instance.plan;
    asks ||= moving.some((task) => instance.lags[task] !== 0);
    instance.lags = Object.fromEntries(copies.map((task) => [task, 0]));
  }
  return asks;
}

function settle(instances: readonly Instance[], partitions: number): void {
  for (let round = 0; round < 10; round++) {
    const mustFollow = rebalance(instances, partitions);
    if (!copyAll(instances) && !mustFollow) return;
  }
  assert.fail("the group does not settle");
}

Deno.test("a stateful task moves only when the standby replica on its next instance has caught up", async () => {
  const topology = await counting();
  const instances = ["a", "b", "c"].map((id) => new Instance(id, topology, 1));
  settle(instances.slice(0, 1), 4);
  // The second one gets the tasks without stores.
  settle(instances.slice(0, 2), 4);
  assert.deepEqual(instances.map((one) => one.tasks.length), [4, 4, 0]);
  instances[1]!.lags = {};
  while (rebalance(instances, 4));
  const next = instances.find(({ plan }) => plan.moving.length > 0)!;
  const [task] = next.plan.moving;
  for (const [lag, held] of [[10_001, 4], [10_000, 3]] as const) {
    next.lags = { ...next.lags, [task!]: lag };
    rebalance(instances, 4);
    assert.equal(instances[0]!.tasks.length, held);
  }
  rebalance(instances, 4);
  assert.ok(next.tasks.includes(task!));
});

Deno.test("the tasks of a lost instance go to the instances with the least standby lag, even if that unbalances the load", async () => {
  const topology = await counting();
  const [first, second, third] = ["a", "b", "c"].map((id) => new Instance(id, topology, 1));
  third!.lags = { "1_0": 0, "1_1": 10_000, "1_2": 20_000, "1_3": 60_000 };
  second!.lags = { "1_2": 30_000, "1_3": 50_000 };
  rebalance([first!, second!, third!], 4);
  const counting1 = (instance: Instance) => instance.tasks.filter((task) => task.startsWith("1_"));
  assert.deepEqual([first!, second!, third!].map(counting1), [[], ["1_3"], ["1_0", "1_1", "1_2"]]);
});

Deno.test("after random joins and leaves, each task is assigned once, loads differ by at most one, and all standby replicas exist", async () => {
  const topology = await counting();
  const steps = fc.array(fc.record({ joins: fc.boolean(), place: fc.nat(100) }), {
    minLength: 1,
    maxLength: 6,
  });
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 9 }),
      fc.integer({ min: 1, max: 2 }),
      steps,
      (partitions, replicas, changes) => {
        const instances = [new Instance("i0", topology, replicas)];
        settle(instances, partitions);
        for (const [index, { joins, place }] of changes.entries()) {
          if (joins || instances.length === 1) {
            instances.push(
              new Instance(`i${index + 1}`, topology, replicas),
            );
          } else instances.splice(place % instances.length, 1);
          const copied = new Set(instances.flatMap(({ lags }) => Object.keys(lags)));
          const free = new Set(Array.from({ length: partitions }, (_, one) => `1_${one}`));
          for (const { tasks } of instances) for (const task of tasks) free.delete(task);
          const before = new Map(instances.map((one) => [one, new Set(Object.keys(one.lags))]));
          rebalance(instances, partitions);
          for (const instance of instances) {
            for (const task of instance.tasks) {
              // What an instance had that has gone is where a copy was.
              if (free.has(task) && copied.has(task)) assert.ok(before.get(instance)!.has(task));
            }
          }
          copyAll(instances);
          settle(instances, partitions);
          const loads = instances.map(({ tasks }) => tasks.length);
          assert.ok(Math.max(...loads) - Math.min(...loads) <= 1, `${loads}`);
          assert.equal(new Set(instances.flatMap(({ tasks }) => tasks)).size, 2 * partitions);
          assert.equal(loads.reduce((sum, load) => sum + load), 2 * partitions);
          const copies = instances.flatMap(({ plan }) => plan.copies);
          assert.equal(copies.length, partitions * Math.min(replicas, instances.length - 1));
          for (const { tasks, plan } of instances) {
            assert.ok(!plan.copies.some((task) => tasks.includes(task)));
          }
        }
      },
    ),
    { numRuns: 200 },
  );
});
