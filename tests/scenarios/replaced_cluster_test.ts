/** A developer deletes the data directory, and restarts the broker under a running application. */

import assert from "node:assert/strict";
import { Prng } from "../simulator/prng.ts";
import type { Client, ConsumeOptions, Subscribed } from "../../src/package/client/index.d.cts";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { seeds } from "../harness/sample.ts";
import { startApplication } from "./application.ts";

const CONSUMERS: Record<string, [Subscribed, ConsumeOptions]> = {
  group: ["orders", { group: "new" }],
  classic: ["orders", { group: "old", protocol: "classic" }],
  manual: ["orders", { group: "manual", autoCommit: false }],
  alone: ["orders", {}],
  fromEnd: ["orders", { from: "end" }],
  pattern: [/^ord/, {}],
  chosen: [{ topic: "orders", partition: 0, offset: 0 }, {}],
};

/** Starts a worker and a consumer of each kind. Returns the values that each gets, and any error. */
function startReaders(kafka: Client): Map<string, unknown[]> {
  const jobs: unknown[] = [];
  const seen = new Map([["worker", jobs]]);
  kafka.work("orders", {}, ({ value }) => jobs.push(value)).done.catch((error) => jobs.push(error));
  for (const [name, [topic, options]] of Object.entries(CONSUMERS)) {
    const values: unknown[] = [];
    seen.set(name, values);
    const consumer = kafka.consume(topic, options);
    consumer.each(async ({ value }) => {
      values.push(value);
      if (options.autoCommit === false) await consumer.commit();
    }).catch((error) => values.push(error));
  }
  return seen;
}

Deno.test("when a new cluster replaces the old one, producers, consumers and workers continue and cluster.replaced is emitted once", async () => {
  for (const seed of seeds({ gate: 3, long: 30 })) {
    const prng = new Prng(seed);
    const { small, admin, kafka, node, events, wait, stopNode, startNode } = await startApplication();
    await small.until(admin.send(metadata, { topics: [{ name: "orders" }], allowAutoTopicCreation: true }));
    const seen = startReaders(kafka);
    await wait(2_000);
    const sent: number[] = [];
    const send = () => kafka.send("orders", { value: sent.push(sent.length + 1) });
    const sendAndRead = async () => {
      await small.until(send());
      await small.world.runFor(30e6, () => [...seen.values()].every(({ length }) => length >= sent.length));
      for (const [name, values] of seen) assert.deepEqual(values, sent, `seed ${seed}: ${name}`);
    };
    await sendAndRead();
    for (const replacements of [1, 2, 3]) {
      if (prng.chance(0.5)) node.crash("process");
      else await stopNode();
      node.wipe();
      const meanwhile = prng.chance(0.5) ? send() : null;
      await wait(prng.pick([10, 1_000, 8_000]));
      await startNode();
      await wait(prng.pick([0, 3_000]));
      await sendAndRead();
      await meanwhile;
      assert.equal(events.filter(({ type }) => type === "cluster.replaced").length, replacements);
    }
    assert.deepEqual(kafka.health(), { ok: true, stalled: [] });
    await small.until(kafka.close());
  }
});

Deno.test("when a new cluster replaces the old one, the open transaction fails, but later sends and transactions succeed", async () => {
  const { small, kafka, node, stopNode, startNode } = await startApplication();
  const replace = async () => {
    await stopNode();
    node.wipe();
    await startNode();
  };
  const commitOne = () => small.until(kafka.transaction("tx", ({ send }) => send("orders", { value: 1 })));
  await small.until(kafka.send("plain", { value: 1 }));
  await commitOne();
  await replace();
  assert.equal((await commitOne()).offset, 0);
  await replace();
  assert.equal((await small.until(kafka.send("plain", { value: 2 }))).offset, 0);

  const [begun, replaced] = [Promise.withResolvers<unknown>(), Promise.withResolvers<void>()];
  const failure = assert.rejects(
    kafka.transaction("tx", async ({ send }) => {
      begun.resolve(await send("orders", { value: "before" }));
      await replaced.promise;
      await send("orders", { value: "after" });
    }),
    { code: "INCONSISTENT_CLUSTER_ID", retriable: true },
  );
  await small.until(begun.promise);
  await replace();
  replaced.resolve();
  await small.until(failure);
  assert.equal((await commitOne()).offset, 0);
});

Deno.test("when a new cluster replaces the old one, a producer gets a new producer id, so its records are not dropped as duplicates", async () => {
  const { small, kafka, node, stopNode, startNode } = await startApplication();
  await small.until(kafka.send("orders", { value: 1 }));
  await stopNode();
  node.wipe();
  await startNode();
  await small.until(kafka.transaction("tx", ({ send }) => send("orders", { value: 2 })));
  assert((await small.until(kafka.send("orders", { value: 3 }))).offset > 0);
});

Deno.test("when a new cluster replaces the old one, a worker's running job is aborted and a consumer loses its partitions", async () => {
  const { small, kafka, node, startNode } = await startApplication();
  await small.until(kafka.send("orders", { value: 1 }));
  const log: string[] = [];
  kafka.work("orders", {}, ({ signal }) => {
    log.push("started");
    return new Promise((resolve) => signal.addEventListener("abort", () => resolve(log.push("aborted"))));
  });
  const onRevoked = (_: unknown, { lost }: { lost: boolean }) => log.push(`lost: ${lost}`);
  void kafka.consume("orders", { group: "billing", onRevoked }).each(() => log.push("read"));
  await small.reach(() => log.length === 2);
  node.crash("process");
  node.wipe();
  await startNode();
  await small.reach(() => log.length === 4);
  assert.deepEqual(log.slice(2), ["aborted", "lost: true"]);
});
