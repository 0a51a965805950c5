import assert from "node:assert/strict";
import { nodeDatagrams } from "../../../../src/platform/adapters/node/node_datagrams.ts";
import { STALL_ROUND_MS } from "../../../../src/platform/network/datagrams.ts";
import { eventually } from "../../../harness/eventually.ts";

Deno.test("a second thread sends the prepared datagrams in order while the main thread is stalled", async () => {
  const heard: number[] = [];
  const place = { host: "127.0.0.1", port: 0 };
  const receiver = await nodeDatagrams.open(place, (bytes) => heard.push(bytes[0]!));
  const sender = await nodeDatagrams.open(place, () => {});
  try {
    let stalls = 0;
    const datagrams = [Uint8Array.of(1), Uint8Array.of(2)];
    sender.sendInStalls!([{ to: receiver.address, datagrams }], () => stalls++);
    // The thread starts after a delay.
    await eventually(async () => {
      await new Promise((resolve) => setTimeout(resolve, 6 * STALL_ROUND_MS));
      if (heard.includes(2) && stalls > 0) return;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5 * STALL_ROUND_MS);
      assert.fail("nothing was sent yet");
    }, 60_000);
    assert.deepEqual(heard.slice(heard.indexOf(2) - 1, heard.indexOf(2) + 1), [1, 2]);
  } finally {
    for (const socket of [sender, receiver]) socket.close();
  }
});
