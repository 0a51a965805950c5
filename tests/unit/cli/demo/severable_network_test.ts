/** The network of a demo node: while it is cut nothing passes to or from other nodes, and clients still get through. */

import assert from "node:assert/strict";
import { SeverableNetwork } from "../../../../src/cli/demo/demo_node.ts";
import { systemTimers } from "../../../../src/common/platform/adapters/system_time.ts";
import { MemoryNetwork } from "../../../../src/common/platform/network/memory_network.ts";
import type { Connection } from "../../../../src/common/platform/network/network.ts";

const HOST = "127.0.0.1";
const PEERS = 1_001;
const CLIENTS = 1_002;
const bytes = (text: string) => new TextEncoder().encode(text);

async function read(connection: Connection): Promise<string> {
  const target = new Uint8Array(100);
  return new TextDecoder().decode(target.subarray(0, await connection.read(target)));
}

/** Whether a promise is settled after everything that can happen now has happened. */
async function isSettled(promise: Promise<unknown>): Promise<boolean> {
  let settled = false;
  void promise.finally(() => settled = true).catch(() => {});
  for (let turn = 0; turn < 20; turn++) await systemTimers.yield();
  return settled;
}

/** A node with a cuttable network, and a connection of another one to it. */
async function pair(port: number) {
  const memory = new MemoryNetwork();
  const network = new SeverableNetwork(memory, systemTimers, [PEERS]);
  const listener = network.listen({ host: HOST, port });
  const [outside, inside] = await Promise.all([memory.connect({ host: HOST, port }), listener.accept()]);
  return { memory, network, listener, outside, inside: inside! };
}

Deno.test("data from another node is buffered during a network partition, and arrives complete once the partition heals", async () => {
  const { network, outside, inside } = await pair(PEERS);
  network.cut();
  await outside.write(bytes("hello"));
  const coming = read(inside);
  assert.equal(await isSettled(coming), false);
  network.heal();
  assert.equal(await coming, "hello");
});

Deno.test("a write to another node blocks during a network partition, and is delivered once the partition heals", async () => {
  const { network, outside, inside } = await pair(PEERS);
  network.cut();
  const sent = inside.write(bytes("hello"));
  assert.equal(await isSettled(sent), false);
  network.heal();
  await sent;
  assert.equal(await read(outside), "hello");
});

Deno.test("clients are still served while the node is partitioned from its peers", async () => {
  const { network, outside, inside } = await pair(CLIENTS);
  network.cut();
  await outside.write(bytes("ping"));
  assert.equal(await read(inside), "ping");
  await inside.write(bytes("pong"));
  assert.equal(await read(outside), "pong");
});

Deno.test("a connection attempt during a network partition times out, or succeeds if the partition heals before the timeout", async () => {
  const { memory, network } = await pair(PEERS);
  const other = memory.listen({ host: HOST, port: 2_000 });
  network.cut();
  await assert.rejects(network.connect(other.address, { timeoutMs: 5 }), { code: "timeout" });
  const patient = network.connect(other.address, { timeoutMs: 60_000 });
  assert.equal(await isSettled(patient), false);
  network.heal();
  const [accepted] = await Promise.all([other.accept(), patient]);
  await (await patient).write(bytes("hi"));
  assert.equal(await read(accepted!), "hi");
});

Deno.test("closing a connection during a network partition settles its blocked write", async () => {
  const { network, inside } = await pair(PEERS);
  network.cut();
  const sent = inside.write(bytes("hello"));
  inside.close();
  assert.equal(await isSettled(sent), true, "nobody waits for a connection that is closed");
  network.heal();
});
