/** Which history of a cluster writes to its store, and when it may remove objects. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { Prng } from "../../../simulator/prng.ts";
import { MAX_TERMS, withNewTerm, withRecovery } from "../../../../src/common/core/store_terms.ts";
import { claimKey, encodeClaim, readClaim } from "../../../../src/engine/tier/history/claim.ts";
import { History } from "../../../../src/engine/tier/history/history.ts";
import { NotWriterError } from "../../../../src/engine/tier/history/store_permissions.ts";
import { WriterStore } from "../../../../src/engine/tier/history/writer_store.ts";
import { contentOf } from "../../../../src/engine/tier/store/object_store.ts";
import { ManualTime } from "../../../harness/log_world.ts";
import { MemoryStore } from "../../../harness/memory_store.ts";

const RENEWAL_MS = 1_000;
const random = new Prng(1);
const next = (terms: readonly string[]) => withNewTerm(terms, (length) => random.bytes(length));
const FIRST = next([]);

function world() {
  const [store, time] = [new MemoryStore(), new ManualTime()];
  const start = (terms: readonly string[]) => {
    const node = { history: new History(terms) };
    const writer = new WriterStore({
      store,
      clusterId: "one",
      isCopy: false,
      platform: { clock: time.clock, random },
      logger: silentLogger,
      history: () => node.history,
      hasLease: () => true,
      renewalMs: () => RENEWAL_MS,
      isHeld: () => true,
    });
    return Object.assign(writer, { use: (terms: readonly string[]) => node.history = new History(terms) });
  };
  /** Lets the nodes check for so many intervals. Resolves with the permissions of each. */
  const run = async (intervals: number, ...nodes: WriterStore[]) => {
    for (let count = 0; count < intervals; count++) {
      time.advance(RENEWAL_MS);
      for (const node of nodes) await node.check();
    }
    return await Promise.all(nodes.map(permissionsOf));
  };
  return { store, time, start, run };
}

function permissionsOf(node: WriterStore): Promise<string> {
  return node.confirm().then(() => node.mayRemove("orders/") ? "removes" : "writes", (error) => {
    assert.ok(error instanceof NotWriterError);
    return "reads";
  });
}

Deno.test("writer: a cluster's nodes may still write and delete remote objects after a controller failover", async () => {
  const { start, run } = world();
  const nodes = [start(FIRST), start(FIRST)];
  assert.deepEqual(await run(3, ...nodes), ["removes", "removes"]);
  const terms = next(next(FIRST));
  for (const node of nodes) node.use(terms);
  assert.deepEqual(await run(1, ...nodes), ["removes", "removes"]);
});

Deno.test("writer: a restarted cluster may delete remote objects at once after a clean stop, but after a crash only when the lease expires", async () => {
  const { start, run } = world();
  const first = start(FIRST);
  await run(1, first);
  await first.release();
  const second = start(next(FIRST));
  assert.deepEqual(await run(1, second), ["removes"]);
  const third = start(next(second.history.terms));
  assert.deepEqual([await run(4, third), await run(1, third)], [["writes"], ["removes"]]);
});

Deno.test("writer: a clone or a rebuilt cluster gets only read access to object storage while the original cluster is running", async () => {
  for (const terms of [next(FIRST), next(withRecovery(FIRST))]) {
    const { start, run } = world();
    const live = start(FIRST);
    await run(2, live);
    const other = start(terms);
    for (let count = 0; count < 10; count++) assert.notEqual((await run(1, other, live))[0], "removes");
    assert.deepEqual(await run(100, other, live), ["reads", "removes"]);
    // The live one may only be restarting.
    assert.deepEqual([await run(30, other), await run(40, other)], [["reads"], ["writes"]]);
  }
});

Deno.test("writer: a rebuilt cluster gains write access once the old cluster's lease expires, and the old cluster becomes read-only", async () => {
  const { start, run } = world();
  const old = start(FIRST);
  await run(2, old);
  const rebuilt = start(next(withRecovery(FIRST)));
  assert.deepEqual([await run(4, rebuilt), await run(1, rebuilt)], [["reads"], ["writes"]]);
  await assert.rejects(old.remove("orders/0/a.log"), NotWriterError);
  assert.deepEqual(await run(20, old, rebuilt), ["reads", "writes"]);
});

Deno.test("writer: a missing or corrupt .writer object is written again", async () => {
  const { store, start, run } = world();
  const node = start(FIRST);
  await run(1, node);
  store.objects.delete(claimKey("one"));
  assert.deepEqual(await run(1, node), ["removes"]);
  store.objects.set(claimKey("one"), new Uint8Array(3));
  for (let count = 0; count < 4; count++) await assert.rejects(run(1, node), /one\.writer is corrupt/);
  assert.deepEqual(await run(1, node), ["writes"]);
});

Deno.test("writer: a controller term history capped at MAX_TERMS still recognizes the cluster's older terms, but not a cloned cluster's", () => {
  let terms = FIRST;
  for (let count = 0; count < MAX_TERMS + 5; count++) terms = next(terms);
  const history = new History(next(terms));
  assert.equal(history.terms.length, MAX_TERMS);
  assert.deepEqual([history.has(FIRST[0]!), history.has(next(terms).at(-1)!)], [true, false]);
});

Deno.test("writer: a lease from an unknown controller term blocks writes at once, and is blamed on another cluster only if it persists", async () => {
  const { start, run } = world();
  const [paused, other] = [start(FIRST), start(FIRST)];
  await run(2, paused, other);
  other.use(next(FIRST));
  await run(5, other);
  await assert.rejects(paused.confirm(), { isLocal: true });
  await run(4, other, paused);
  await assert.rejects(paused.confirm(), { isLocal: false, message: /another cluster/ });
});

/** Runs the periodic work of nodes that have nothing to store. Resolves with the permissions of each. */
async function rest(time: ManualTime, intervals: number, ...nodes: WriterStore[]): Promise<string[]> {
  for (let count = 0; count < intervals; count++) {
    time.advance(RENEWAL_MS);
    for (const node of nodes) await node.renew().then(() => permissionsOf(node));
  }
  return await Promise.all(nodes.map(permissionsOf));
}

Deno.test("writer: an idle node makes two requests in 15 renewal intervals", async () => {
  const { store, time, start } = world();
  const node = start(FIRST);
  await rest(time, 30, node);
  let requests = 0;
  const [get, put] = [store.get.bind(store), store.put.bind(store)];
  store.get = (...args) => (requests++, get(...args));
  store.put = (...args) => (requests++, put(...args));
  assert.deepEqual(await rest(time, 150, node), ["removes"]);
  assert.equal(requests, 20);
});

Deno.test("writer: a clone or a rebuilt cluster never removes objects while the original is idle, whenever it starts", async () => {
  for (const terms of [next(FIRST), next(withRecovery(FIRST))]) {
    for (let delay = 0; delay < 15; delay++) {
      const { time, start } = world();
      const live = start(FIRST);
      await rest(time, 30 + delay, live);
      // The second node finds only the lease that the first one has written.
      const others = [start(terms), start(terms)];
      for (let count = 0; count < 100; count++) {
        assert.ok(!(await rest(time, 1, ...others, live)).slice(0, 2).includes("removes"));
      }
      assert.deepEqual(await rest(time, 100, ...others, live), ["reads", "reads", "removes"]);
    }
  }
});

Deno.test("writer: the lease of an idle cluster lasts 60 renewal intervals, and 4 again after a write", async () => {
  for (const [isBusy, intervals] of [[false, 60], [true, 4]] as const) {
    const { time, start } = world();
    const old = start(FIRST);
    await rest(time, 40, old);
    if (isBusy) await old.put("orders/0/a.log", contentOf(new Uint8Array(1)));
    await rest(time, 1, old);
    const rebuilt = start(next(withRecovery(FIRST)));
    assert.deepEqual(
      [await rest(time, intervals, rebuilt), await rest(time, 1, rebuilt)],
      [["reads"], ["writes"]],
    );
  }
});

Deno.test("writer: an idle node reads the lease before it removes an object", async () => {
  const { store, time, start } = world();
  const node = start(FIRST);
  await rest(time, 25, node);
  const claim = (await readClaim(store, "one"))!;
  store.objects.set(claimKey("one"), encodeClaim({ ...claim, terms: next(FIRST), renewal: "other" }));
  await assert.rejects(node.remove("orders/0/a.log"), /may still need the object/);
});
