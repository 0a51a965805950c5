/** Whoever waits for Deno to look at the network does not go on before it has. */

import assert from "node:assert/strict";
import { NetworkPoll } from "../../../../../../src/common/platform/adapters/deno/network_poll.ts";

const TURN_MS = 0.1;

/** Gives the loop something to do in every turn, as thousands of small writes do, until `signal` ends it. */
function keepAwake(signal: AbortSignal): void {
  const endMs = performance.now() + TURN_MS;
  while (performance.now() < endMs) { /* Busy. */ }
  if (!signal.aborted) setImmediate(() => keepAwake(signal));
}

Deno.test("data waiting on a socket is read before a long task resumes after a network poll, even on a busy event loop", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const [sender, receiver] = await Promise.all([
    Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port }),
    listener.accept(),
  ]);
  const busy = new AbortController();
  const poll = new NetworkPoll();
  try {
    keepAwake(busy.signal);
    for (let round = 0; round < 20; round++) {
      let isRead = false;
      const reading = receiver.read(new Uint8Array(1)).then(() => isRead = true);
      await new Promise((resolve) => setImmediate(resolve));
      await sender.write(new Uint8Array(1));
      await new Promise<void>(poll.after);
      assert.ok(isRead, `round ${round}: the byte was there before the look`);
      await reading;
    }
  } finally {
    busy.abort();
    for (const each of [sender, receiver, listener]) each.close();
  }
});

Deno.test("tasks waiting for the same network poll resume in order, each running its microtasks before the next resumes", async () => {
  const poll = new NetworkPoll();
  const steps: string[] = [];
  await Promise.all(["a", "b", "c"].map(async (name) => {
    await new Promise<void>(poll.after);
    steps.push(`${name}1`);
    await Promise.resolve();
    steps.push(`${name}2`);
  }));
  assert.deepEqual(steps, ["a1", "a2", "b1", "b2", "c1", "c2"]);
});
