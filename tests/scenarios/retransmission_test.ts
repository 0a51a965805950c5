/** A run counts as healed only when the network has caught up. */

import assert from "node:assert/strict";
import { metadata } from "../../src/common/protocol/messages/03_metadata.ts";
import { SmallCluster } from "./small_cluster.ts";

Deno.test("the simulated network reports isRetransmitting while a request awaits retransmission over a restored link", async () => {
  // The check of prompt answers took that wait for the broker's (seed 7200630).
  const small = new SmallCluster();
  const { world } = small;
  const client = await small.start();
  assert.equal(world.fabric.isRetransmitting, false);
  small.setLinkCut("10.0.1.1", "10.0.0.3", true);
  let isAnswered = false;
  const asking = client.send(metadata, { topics: [] }).then(() => isAnswered = true);
  await world.runFor(2e6);
  small.setLinkCut("10.0.1.1", "10.0.0.3", false);
  await world.runFor(0.5e6);
  assert.deepEqual([isAnswered, world.fabric.isRetransmitting], [false, true]);
  await small.until(asking);
  assert.equal(world.fabric.isRetransmitting, false);
});
