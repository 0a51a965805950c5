/** Gossip between whole nodes over real sockets. */

import assert from "node:assert/strict";
import { nodeDatagrams } from "../../../src/common/platform/adapters/node/node_datagrams.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode, type TestNode } from "../../harness/node.ts";

/** What a node believes of the others: "2 alive, 1 unheard". */
function beliefs({ gossip }: TestNode): string {
  const members = Object.entries(gossip()?.members ?? { off: 1 });
  return members.filter(([, count]) => count > 0).map(([standing, count]) => `${count} ${standing}`).join();
}

Deno.test("gossip: nodes get the gossip key from the metadata log, and a node with gossip disabled is not fenced", async () => {
  await using first = await startNode({ "node.id": 1 });
  assert.equal(beliefs(first), "", "a node alone opens no socket");
  const join = { "cluster.join": bootstrapOf(first.address) };
  await using second = await startNode({ "node.id": 2, ...join });
  await using silent = await startNode({ "node.id": 3, "gossip.enable": false, ...join });
  await becomes(() => beliefs(first), "1 alive,1 unheard");
  await becomes(() => beliefs(second), "1 alive,1 unheard");
  assert.equal(beliefs(silent), "1 off");
  const stranger = await nodeDatagrams.open({ host: "127.0.0.1", port: 0 }, () => {});
  const bytes = crypto.getRandomValues(new Uint8Array(60));
  for (const length of [0, 1, 16, 17, 41, 60]) stranger.send(bytes.subarray(0, length), first.address);
  await becomes(() => first.gossip()!.dropped >= 6, true);
  stranger.close();
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  assert.equal(beliefs(first), "1 alive,1 unheard");
  assert.ok([...first.image().brokers.values()].every(({ fenced }) => !fenced));
});
