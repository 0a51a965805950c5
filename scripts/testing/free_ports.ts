/**
 * Ports for programs that must be told where to listen, or that keep their port while they are down. Linux gives any
 * port from 32768 on to whoever asks for a free one, also one that a program has just left. These are below those, and
 * below the ports of a demo cluster.
 */

import { NODE_PORTS } from "../../src/node/local_cluster/node_settings.ts";

const FIRST_PORT = 10_000;
const END_PORT = NODE_PORTS.first;
/** Tests run in several processes at the same time: each begins at a place of its own. */
const PORTS_PER_PROCESS = 32;

let next = FIRST_PORT + Deno.pid * PORTS_PER_PROCESS % (END_PORT - FIRST_PORT);

/** Returns ports of the loopback interface that nothing listens on now; this process has not been given them before. */
export function freePorts(count: number): number[] {
  const ports: number[] = [];
  while (ports.length < count) {
    if (isFree(next)) ports.push(next);
    next = next + 1 < END_PORT ? next + 1 : FIRST_PORT;
  }
  return ports;
}

/** The same for one port. */
export function freePort(): number {
  return freePorts(1)[0]!;
}

function isFree(port: number): boolean {
  try {
    Deno.listen({ hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}

/** Resolves when something listens on `port`. */
export async function untilListening(port: number, timeoutMs: number): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  while (performance.now() < endMs) {
    try {
      (await Deno.connect({ hostname: "127.0.0.1", port })).close();
      return;
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }
  throw new Error(`nothing listened on port ${port} within ${timeoutMs / 1000} s`);
}
