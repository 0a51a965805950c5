/** A task takes records of its sources and sends what the application makes of them. */

import assert from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { stream } from "../../../../src/stream/index.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";
import type { Failure } from "../../../../src/stream/task/attempts.ts";
import { Task } from "../../../../src/stream/task/task.ts";

interface Order {
  readonly total: number;
}

Deno.test("a record passes through filter and map to its sink, and an unparsable record goes to the failure handler", async () => {
  const application = await declared(() => {
    stream<Order>("orders", { value: "json" })
      .filter((order) => order.total > 100)
      .map((order, key) => [key.toUpperCase(), order.total])
      .to("large-orders");
  });
  const topology = topologyOf(application, "app");
  assert.deepEqual(topology.subtopologies.map(({ sources, sinks }) => [sources, sinks]), [
    [["orders"], ["large-orders"]],
  ]);
  const sent: string[] = [];
  const failures: Failure[] = [];
  const text = (bytes: Uint8Array | null) => bytes === null ? "" : decodeUtf8(bytes, 0, bytes.length);
  const task = new Task(topology, {
    subtopology: topology.subtopologies[0]!,
    partition: 0,
    wallMs: 0,
    host: {
      send: (topic, { key, value, timestamp }) =>
        void sent.push(`${topic} ${text(key)} ${text(value)} ${timestamp}`),
      failed: (failure) => void failures.push(failure),
    },
  });
  ['{"total":7}', '{"total":700}', "{", '{"total":101}'].forEach((value, offset) => {
    const record = {
      offset,
      timestamp: offset,
      key: encodeUtf8("ann"),
      value: encodeUtf8(value),
      headers: [],
    };
    assert.equal(task.process("orders", record), undefined);
  });
  await task.flush();
  assert.deepEqual(sent, ["large-orders ANN 700 1", "large-orders ANN 101 3"]);
  assert.deepEqual(failures.map(({ record }) => record.offset), [2]);
});
