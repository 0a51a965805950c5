/** Busy CPUs: each process runs for a moment, and then waits for the operating system to schedule it again. */

import { sum } from "../../../src/common/core/collections/lists.ts";
import type { Prng } from "../prng.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { Machine } from "../machine.ts";
import type { Scheduler } from "../scheduler.ts";
import type { World } from "../world.ts";

/** A process gets about a ninth of a CPU. */
const RUN_US = 12_000;
const MAX_WAIT_US = 150_000;
/** Now and then one event-loop iteration needs many time slices. */
const STALL_CHANCE = 0.02;
const MAX_STALL_US = 2_500_000;
/** A starved replica may never catch up with a topic whose retention is a few seconds, so the starvation ends. */
const MAX_US = 40e6;
/** Too short for several round trips, like one iteration of the event loop. */
const TURN_US = 300;

/** Starves the processes of these machines. Returns a function that ends the starvation. */
export function starve(
  machines: readonly Machine[],
  { scheduler, prng }: { readonly scheduler: Scheduler; readonly prng: Prng },
): () => void {
  let untilUs = scheduler.nowUs + MAX_US;
  const preempt = (machine: Machine) => {
    if (scheduler.nowUs >= untilUs) return;
    const waitUs = prng.below(prng.chance(STALL_CHANCE) ? MAX_STALL_US : MAX_WAIT_US);
    machine.life?.pauseUntil(scheduler.nowUs + waitUs);
    scheduler.after(waitUs + RUN_US, "preempt", null, () => preempt(machine));
  };
  machines.forEach(preempt);
  return () => untilUs = 0;
}

/**
 * Lets each message that a node sends, and each connection that it opens, accepts or closes, pause it for `costUs`.
 * Returns a function that ends this.
 */
export function chargeForTraffic(
  { machine, plan }: SimNode,
  { scheduler, fabric }: Pick<World, "scheduler" | "fabric">,
  costUs: number,
): () => void {
  const links = fabric.links.filter(({ from }) => from === plan.host);
  const count = () => sum(links.map(({ sent }) => sent.messages + sent.signals));
  let chargedCount = count();
  let isOver = false;
  const charge = () => {
    if (isOver) return;
    const waitUs = Math.round((count() - chargedCount) * costUs);
    chargedCount = count();
    machine.life?.pauseUntil(scheduler.nowUs + waitUs);
    scheduler.after(waitUs + TURN_US, "preempt", null, charge);
  };
  charge();
  return () => isOver = true;
}
