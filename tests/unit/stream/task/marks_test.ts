/** What a task knows of time goes with it, however many operators have something to remember. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { stream } from "../../../../src/stream/index.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import type { SinkRecord } from "../../../../src/stream/records.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";
import { Task } from "../../../../src/stream/task/task.ts";

/** `offset.metadata.max.bytes` of Kafka's brokers. */
const MAX_METADATA_BYTES = 4_096;

type Logged = readonly [topic: string, record: SinkRecord];

/** A task that counts in `count` ways, with the changelogs and marks that another has left. */
async function counting(
  count: number,
  { marks, changelogs }: { marks: string; changelogs: readonly Logged[] },
) {
  const names = Array.from({ length: count }, (_, index) => `count-of-the-orders-${index}`);
  const topology = topologyOf(
    await declared(() => {
      const orders = stream("orders").groupByKey();
      for (const store of names) orders.window(10, { grace: 5 }).count({ store }).to("counts");
    }),
    "app",
  );
  const sent: Logged[] = [];
  const task = new Task(topology, {
    subtopology: topology.subtopologies[0]!,
    partition: 0,
    wallMs: 0,
    marks,
    host: {
      send: (topic, record) => void sent.push([topic, record]),
      failed: ({ error }) => {
        throw error;
      },
    },
  });
  for (const [topic, record] of changelogs) {
    task.state.restore(topic.replace(/^app-(.*)-changelog$/, "$1"), record);
  }
  return {
    task,
    give(timestamp: number) {
      void task.process("orders", {
        offset: 0,
        timestamp,
        key: encodeUtf8("ann"),
        value: encodeUtf8("1"),
        headers: [],
      });
    },
    /** What it has sent since this was last asked. */
    async taken() {
      await task.flush();
      const all = sent.splice(0);
      return {
        changelogs: all.filter(([topic]) => topic !== "counts"),
        results: all.filter(([topic]) => topic === "counts").length,
      };
    },
  };
}

const nothing = { marks: "{}", changelogs: [] };

for (const count of [1, 200]) {
  Deno.test(`a record that is late for ${count} windowed aggregations is still dropped after their task moves to another instance`, async () => {
    const first = await counting(count, nothing);
    first.give(1_700_000_000_000);
    const { changelogs, results } = await first.taken();
    assert.equal(results, count);
    const { marks } = first.task;
    assert.ok(marks.length <= MAX_METADATA_BYTES, `${marks.length}`);
    const second = await counting(count, { marks, changelogs });
    second.give(1_600_000_000_000);
    assert.equal((await second.taken()).results, 0);
    second.give(1_700_000_000_000);
    assert.equal((await second.taken()).results, count);
  });
}

Deno.test("stream times are written to changelogs only if they do not fit into the offset metadata, and only on change", async () => {
  const few = await counting(1, nothing);
  few.give(5);
  assert.equal((await few.taken()).changelogs.length, 1);
  const many = await counting(200, nothing);
  many.give(5);
  assert.equal((await many.taken()).changelogs.length, 400);
  assert.equal((await many.taken()).changelogs.length, 0);
});

Deno.test("stream times in the committed offset metadata take precedence over older ones in a changelog", async () => {
  const many = await counting(200, nothing);
  many.give(1_700_000_000_000);
  const { changelogs } = await many.taken();
  // The operator that was first has fewer beside it now, so its marks were with the offsets again.
  const marks = '{"time":1700000000500,"count-of-the-orders-0.time":1700000000500}';
  const few = await counting(1, {
    marks,
    changelogs: changelogs.filter(([topic]) => topic === "app-count-of-the-orders-0-changelog"),
  });
  few.give(1_700_000_000_400);
  assert.equal((await few.taken()).results, 0);
});

Deno.test("offset metadata committed by other clients is not read as stream time", async () => {
  // Kafka Streams writes Base64 there, and tools write what their users like.
  for (const marks of ["", "AgAAAYzq", "null", "7", '{"time":"noon"}']) {
    const { task, give, taken } = await counting(1, { marks, changelogs: [] });
    assert.equal(task.streamTimeMs, -1, marks);
    give(5);
    assert.equal((await taken()).results, 1, marks);
  }
});
