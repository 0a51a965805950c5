/** Which history of a cluster writes to its store, and when it may remove objects. */

import assert from "node:assert/strict";
import { silentLogger } from "../../../src/core/logger.ts";
import { Prng } from "../../../src/core/prng.ts";
import { MAX_TERMS, withNewTerm, withRecovery } from "../../../src/core/store_terms.ts";
import { claimKey } from "../../../src/tier/history/claim.ts";
import { History } from "../../../src/tier/history/history.ts";
import { NotWriterError } from "../../../src/tier/history/store_permissions.ts";
import { WriterStore } from "../../../src/tier/history/writer_store.ts";
import { ManualTime } from "../../harness/log_world.ts";
import { MemoryStore } from "../../harness/memory_store.ts";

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
