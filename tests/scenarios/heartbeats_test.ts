/** Brokers and their controller after a network that was cut: who is well again is soon heard. */

import assert from "node:assert/strict";
import type { NodeId } from "../../src/common/core/ids.ts";
import { SmallCluster } from "./small_cluster.ts";

/** Half of a session in the small cluster. */
const SOON_US = 1_000_000;

Deno.test("a fenced broker is unfenced soon after its link to the controller is restored (seed 7310148)", async () => {
  // The attempt to connect that was under way lasted longer than a session, and sent its packets ever more seldom.
  for (let cutMs = 3_200; cutMs < 4_600; cutMs += 400) {
    const small = new SmallCluster();
    await small.start();
    const [controller, broker] = small.cluster.nodes;
    const isFenced = () =>
      controller!.parts?.quorum.image.brokers.get(broker!.plan.id as NodeId)?.fenced === true;
    small.setLinkCut(controller!.machine.host, broker!.machine.host, true);
    // With its process ends the last connection, over which something might arrive late.
    controller!.crash("process");
    controller!.start();
    await small.world.runFor(cutMs * 1000);
    assert(isFenced(), "its session has ended");
    small.setLinkCut(controller!.machine.host, broker!.machine.host, false);
    assert(await small.world.runFor(SOON_US, () => !isFenced()), `after ${cutMs} ms without the controller`);
  }
});
