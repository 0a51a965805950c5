/** The cost of a node without load: startup time and idle memory. */

import type { Figures } from "../figures.ts";
import type { Peer } from "../peer.ts";
import { untilProduced } from "../probe.ts";
import { anonymousBytes, residentBytes, sleep } from "../process.ts";
import type { Side } from "../results.ts";
import type { Timing } from "../steady_load.ts";

const START_TIMEOUT_MS = 120_000;

export const KAFKA_SIDES = { ours: "Sluice", theirs: "Kafka" };

/** A workload that starts its own node for each run. */
export interface LifeWorkload {
  readonly name: string;
  readonly title: string;
  /** The column headings of the two sides. */
  readonly sides: Readonly<Record<Side, string>>;
  /** The approximate duration of a pair. */
  readonly pairSeconds: number;
  run(side: Side, peers: Readonly<Record<Side, Peer>>, timing: Timing): Promise<Figures>;
}

/** Runs `task` with a directory for one node, which does not exist yet. It is on disk, because startup syncs files. */
export async function inDirectory<T>(task: (directory: string) => Promise<T>): Promise<T> {
  const directory = await Deno.makeTempDir({ prefix: "sluice-bench-" });
  try {
    return await task(`${directory}/data`);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

/** From the process's start on an empty, formatted directory until it has taken a record; then it does nothing. */
function runStart(peer: Peer): Promise<Figures> {
  return inDirectory(async (directory) => {
    await peer.prepare(directory);
    const startedMs = performance.now();
    const broker = peer.spawn(directory);
    try {
      await untilProduced(broker.port, "first", START_TIMEOUT_MS);
      const startMs = performance.now() - startedMs;
      await sleep(5000);
      return {
        startMs,
        idleRssMiB: residentBytes([broker.pid]) / 2 ** 20,
        idleAnonymousMiB: anonymousBytes([broker.pid]) / 2 ** 20,
      };
    } finally {
      await broker.kill();
    }
  });
}

export const startAndIdle: LifeWorkload = {
  name: "start-and-idle",
  title: "a new node that starts, takes a record, and does nothing",
  sides: KAFKA_SIDES,
  pairSeconds: 20,
  run: (side, peers) => runStart(peers[side]),
};
