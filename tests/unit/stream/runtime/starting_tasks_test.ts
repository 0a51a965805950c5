/** How tasks begin: with what was committed for them, and only as long as they belong to the instance. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { DroppingJoins, RecordWarnings } from "../../../../src/stream/runtime/record_warnings.ts";
import type { GroupConsumer } from "../../../../src/client/group/member/group_consumer.ts";
import type { CommittedOffset } from "../../../../src/client/group/group_offsets.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { BatchBuilder } from "../../../../src/common/records/batch_builder.ts";
import { FetchedRecords } from "../../../../src/client/consumer/fetched.ts";
import { GlobalTables } from "../../../../src/stream/task/global_tables.ts";
import { stream } from "../../../../src/stream/index.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import { OrderPlan } from "../../../../src/stream/graph/order_plan.ts";
import { Input } from "../../../../src/stream/runtime/input.ts";
import { defaultStreamOptions } from "../../../../src/stream/runtime/options.ts";
import { Outbox } from "../../../../src/stream/runtime/output/outbox.ts";
import { Tasks } from "../../../../src/stream/runtime/tasks.ts";
import { atLeastOnceWriter } from "../../../../src/stream/runtime/output/writer.ts";
import { StateMemory } from "../../../../src/stream/stores/rows/memory.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";
import { until } from "../../../harness/eventually.ts";
import { FakeCluster } from "../../client/fake_cluster.ts";
import { stateParts } from "./state_parts.ts";

interface World {
  readonly tasks: Tasks;
  readonly fake: FakeCluster;
  readonly errors: unknown[];
}

async function withTasks(
  declare: () => void,
  committed: readonly CommittedOffset[],
  run: (world: World) => Promise<void>,
): Promise<void> {
  const topology = topologyOf(await declared(declare), "app");
  const fake = new FakeCluster();
  const cluster = fake.client();
  const consumer = {
    committed: () => Promise.resolve([...committed]),
    position: () => 0,
    topicIdOf: () => "id",
    pause: () => {},
    resume: () => {},
  } as Partial<GroupConsumer> as GroupConsumer;
  const memory = new StateMemory();
  const errors: unknown[] = [];
  const tasks = new Tasks({
    joins: new DroppingJoins(silentLogger),
    clusters: { reads: cluster, writes: cluster },
    options: { ...defaultStreamOptions, topology },
    outbox: new Outbox(cluster, atLeastOnceWriter(cluster, consumer, { changelogs: new Map() })),
    consumer,
    globals: new GlobalTables(topology, memory),
    state: stateParts(cluster, topology, memory),
    warnings: new RecordWarnings(cluster.options),
    stepTimeoutMs: Infinity,
    standbys: null,
    plan: new OrderPlan(topology),
    onError: (error) => errors.push(error),
  });
  try {
    await run({ tasks, fake, errors });
  } finally {
    tasks.close();
    cluster.close();
    fake.close();
  }
}

Deno.test("a task restores its stream time from committed offset metadata although one of its topics has no committed offset", async () => {
  const marks = { topic: "old", partition: 0, offset: 9, leaderEpoch: -1, metadata: '{"time":500}' };
  await withTasks(() => stream("new").merge(stream("old")).to("out"), [marks], async ({ tasks, fake }) => {
    for (const topic of ["new", "old"]) fake.createTopic(topic);
    await tasks.add(new Map([["new", [0]], ["old", [0]]]));
    assert.equal(tasks.of({ topic: "new", partition: 0 })!.task.streamTimeMs, 500);
  });
});

Deno.test("a task without new records commits the leader epoch of its previously committed offset", async () => {
  const committed = { topic: "in", partition: 0, offset: 9, leaderEpoch: 3, metadata: "" };
  await withTasks(() => stream("in").to("out"), [committed], async ({ tasks, fake }) => {
    fake.createTopic("in");
    await tasks.add(new Map([["in", [0]]]));
    assert.equal(tasks.of(committed)!.offsets()[0]!.leaderEpoch, 3);
  });
});

Deno.test("a failed state restore reports no error if its task has already been revoked", async () => {
  await withTasks(() => stream("in").groupByKey().count().to("out"), [], async ({ tasks, fake, errors }) => {
    fake.createTopic("in", [0, 0, 0]);
    // The second and the third task have none.
    fake.createTopic("app-in-count-changelog");
    await tasks.add(new Map([["in", [1]]]));
    await tasks.remove(new Map([["in", [1]]]), { isCommitted: true });
    await tasks.add(new Map([["in", [2]]]));
    await until(() => errors.length > 0, "an error");
    assert.match(String(errors[0]), /changelog-2: /);
  });
});

Deno.test("removing only one of a task's input topics fails with an error, and removing both closes the task", async () => {
  await withTasks(() => stream("one").merge(stream("two")).to("out"), [], async ({ tasks, fake }) => {
    for (const topic of ["one", "two"]) fake.createTopic(topic);
    await tasks.add(new Map([["one", [0]], ["two", [0]]]));
    await assert.rejects(
      tasks.remove(new Map([["one", [0]]]), { isCommitted: true }),
      /task 0_0: one of its topics was deleted/,
    );
    await tasks.remove(new Map([["one", [0]], ["two", [0]]]), { isCommitted: true });
    assert.equal(tasks.of({ topic: "two", partition: 0 }), undefined);
  });
});

Deno.test("an input's expected end offset drops to the fetched high watermark after its topic is recreated", () => {
  const place = { topic: "in", partition: 0 };
  const input = new Input(place, 1000);
  const builder = new BatchBuilder({ baseOffset: 0 });
  builder.append({ timestamp: 1000, key: null, value: encodeUtf8("1") });
  const records = builder.build();
  input.add(
    new FetchedRecords(place, { records, fromOffset: 0, highWatermark: 1, abortedTransactions: null }),
  );
  input.advance();
  assert.equal(input.offset, 1);
  assert.equal(input.endOffset, 1);
});
