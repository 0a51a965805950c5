/** Asynchronous steps: several records wait at a time, and go on in their order. */

import assert from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { stream } from "../../../src/stream/index.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";
import type { Failure } from "../../../src/stream/task/attempts.ts";
import { Task } from "../../../src/stream/task/task.ts";

/** A service that answers when it is told to. */
class Service {
  readonly asked = new Map<string, PromiseWithResolvers<string>>();

  readonly ask = (question: string): Promise<string> => {
    const answer = Promise.withResolvers<string>();
    this.asked.set(question, answer);
    return answer.promise;
  };
}

async function taskWith(service: Service, failed: (failure: Failure) => void) {
  const application = await declared(() => {
    stream("in", { value: "text" }).mapValuesAsync(service.ask, { concurrency: 2 }).to("out", {
      value: "text",
    });
  });
  const topology = topologyOf(application, "app");
  const sent: string[] = [];
  const task = new Task(topology, {
    subtopology: topology.subtopologies[0]!,
    partition: 0,
    wallMs: 0,
    host: {
      failed,
      send: (_, { value, timestamp }) =>
        void sent.push(`${decodeUtf8(value!, 0, value!.length)} ${timestamp}`),
    },
  });
  let offset = 0;
  const give = (value: string) =>
    task.process("in", { offset, timestamp: offset++, key: null, value: encodeUtf8(value), headers: [] });
  return { task, sent, give };
}

Deno.test("an asynchronous step processes two records concurrently, makes a third wait, and emits results in input order", async () => {
  const service = new Service();
  const { task, sent, give } = await taskWith(service, () => assert.fail());
  assert.equal(give("a"), undefined);
  const ready = give("b");
  assert.ok(ready !== undefined, "a third record must wait");
  service.asked.get("b")!.resolve("B");
  service.asked.get("a")!.resolve("A");
  await ready;
  assert.deepEqual(sent, ["A 0", "B 1"]);
  assert.equal(give("c"), undefined);
  let isFlushed = false;
  const flushed = task.flush().then(() => isFlushed = true);
  await Promise.resolve();
  assert.equal(isFlushed, false);
  service.asked.get("c")!.resolve("C");
  await flushed;
  assert.deepEqual(sent, ["A 0", "B 1", "C 2"]);
});

Deno.test("a rejected asynchronous step fails only its own record, and the next record's result is emitted", async () => {
  const service = new Service();
  const failures: string[] = [];
  const { task, sent, give } = await taskWith(service, ({ record, error }) => {
    failures.push(`${record.offset} ${decodeUtf8(record.value!, 0, record.value!.length)} ${error}`);
  });
  void give("a");
  void give("b");
  service.asked.get("a")!.reject(new Error("no answer"));
  service.asked.get("b")!.resolve("B");
  await task.flush();
  assert.deepEqual(failures, ["0 a Error: no answer"]);
  assert.deepEqual(sent, ["B 1"]);
});

Deno.test("after the failure handler throws, flush() and the next record fail with the original error", async () => {
  const service = new Service();
  const { task, give } = await taskWith(service, ({ error }) => {
    throw error;
  });
  void give("a");
  const flushed = assert.rejects(task.flush(), /no answer/);
  service.asked.get("a")!.reject(new Error("no answer"));
  await flushed;
  assert.throws(() => give("b"), /no answer/);
});

Deno.test("pending asynchronous steps are reported as stuck if none completes between two consecutive checks", async () => {
  const service = new Service();
  const { task, give } = await taskWith(service, () => assert.fail());
  const isStuck = () => task.work.isStuck();
  assert.deepEqual([isStuck(), isStuck()], [false, false]);
  void give("a");
  const ready = give("b");
  assert.deepEqual([isStuck(), isStuck()], [false, true]);
  service.asked.get("a")!.resolve("A");
  await ready;
  assert.deepEqual([isStuck(), isStuck()], [false, true]);
  service.asked.get("b")!.resolve("B");
  await task.flush();
  assert.deepEqual([isStuck(), isStuck()], [false, false]);
});
