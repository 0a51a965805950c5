/** However many pieces of long work there are, the network has its turn soon. */

import assert from "node:assert/strict";
import { TurnQueue } from "../../../../src/common/platform/adapters/deno/turn_queue.ts";

/** A loop whose turns a test takes one by one; pieces of work take 1.5 ms each. */
class SlowLoop {
  nowMs = 0;
  tasks: (() => void)[] = [];
  afterNetwork: (() => void)[] = [];
  #done: string[] = [];
  readonly queue = new TurnQueue({
    nextTurn: (task) => this.tasks.push(task),
    afterNetwork: (task) => this.afterNetwork.push(task),
    nowMs: () => this.nowMs,
  });

  async work(name: string, pieces: number): Promise<void> {
    for (let piece = 1; piece <= pieces; piece++) {
      await this.queue.next();
      this.#done.push(`${name}${piece}`);
      this.nowMs += 1.5;
    }
  }

  /** Takes a turn; what is asked for within it comes in the next one. Returns what was done. */
  async turn(): Promise<string> {
    // The loop looks at the network when it has nothing else to do.
    const tasks = this.tasks.length > 0 ? this.tasks : this.afterNetwork;
    if (tasks === this.tasks) this.tasks = [];
    else this.afterNetwork = [];
    this.#done = [];
    for (const task of tasks) {
      task();
      for (let step = 0; step < 5; step++) await Promise.resolve();
    }
    return this.#done.join(" ");
  }
}

Deno.test("the network is polled after every three slices of long work, and the tasks that waited longest then run first", async () => {
  const loop = new SlowLoop();
  for (const name of ["a", "b", "c", "d", "e"]) void loop.work(name, 2);
  const turns: string[] = [];
  while (loop.tasks.length + loop.afterNetwork.length > 0) {
    const isNetwork = loop.tasks.length === 0;
    const done = await loop.turn();
    if (isNetwork) turns.push("network");
    if (done !== "") turns.push(done);
  }
  assert.deepEqual(turns, ["a1 b1 c1", "network", "d1 e1 a2", "network", "b2 c2 d2", "network", "e2"]);
});

Deno.test("a short task runs before the queued slices of long tasks", async () => {
  const loop = new SlowLoop();
  for (const name of ["a", "b"]) void loop.work(name, 1);
  const order: string[] = [];
  void loop.queue.next(true).then(() => order.push("short"));
  void loop.queue.next().then(() => order.push("long"));
  assert.equal(await loop.turn(), "a1 b1");
  assert.deepEqual(order, ["short", "long"]);
});

Deno.test("a single long task pauses for a network poll, and short tasks do not wait for a poll", async () => {
  const loop = new SlowLoop();
  void loop.work("a", 4);
  const done = [await loop.turn(), await loop.turn(), await loop.turn(), await loop.turn()];
  assert.deepEqual(done, ["a1", "a2", "a3", ""]);
  assert.equal(await loop.turn(), "", "nothing asks for another turn any more");
  assert.deepEqual(loop.tasks, []);
  assert.equal(await loop.turn(), "a4");
  await loop.turn();
  for (const name of ["b", "c", "d", "e"]) {
    loop.nowMs += 100;
    void loop.work(name, 1);
    assert.equal(await loop.turn(), `${name}1`);
    await loop.turn();
  }
  assert.deepEqual([loop.tasks, loop.afterNetwork], [[], []]);
});
