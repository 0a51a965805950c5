/** Finds the numbers of network and I/O threads with which Kafka does a workload best on this machine. */

import { figureKinds } from "./figures.ts";
import { figuresOf } from "./measurement.ts";
import { sleep } from "./process.ts";
import { type Setup, warmUp, withLoad } from "./steady_load.ts";
import type { LoadWorkload } from "./workloads/under_load.ts";

export interface Threads {
  readonly network: number;
  readonly io: number;
}

/** The first is Kafka's default. Neighbours differ by at most a factor of two, which is the most that Kafka accepts. */
const CANDIDATES: readonly Threads[] = [
  { network: 3, io: 8 },
  { network: 2, io: 4 },
  { network: 1, io: 2 },
  { network: 1, io: 1 },
];

/** A candidate, with the workload's figure. */
export interface ThreadTrial extends Threads {
  readonly value: number;
}

export function bestThreads(workload: LoadWorkload, trials: readonly ThreadTrial[]): ThreadTrial {
  const ascending = trials.toSorted((a, b) => a.value - b.value);
  return ascending.at(figureKinds[workload.figure].better === "more" ? -1 : 0)!;
}

/** The thread pools of one Kafka cluster. */
export class KafkaThreads {
  #current = 0;

  async set({ cluster, clients }: Setup, wanted: Threads): Promise<void> {
    const target = CANDIDATES.findIndex(({ network, io }) => network === wanted.network && io === wanted.io);
    while (this.#current !== target) {
      const next = this.#current + Math.sign(target - this.#current);
      const { network, io } = CANDIDATES[next]!;
      await clients.java.send({
        command: "configure",
        connection: { "bootstrap.servers": cluster.bootstrap },
        brokerConfigs: { "num.network.threads": `${network}`, "num.io.threads": `${io}` },
      });
      this.#current = next;
    }
  }

  /** Tries them in descending order under one load: an open connection would not move to an added network thread. */
  async tryAll(setup: Setup): Promise<ThreadTrial[]> {
    const { workload, timing } = setup;
    await this.set(setup, CANDIDATES[0]!);
    return await withLoad(setup, async (measure) => {
      await warmUp(measure, timing);
      const trials: ThreadTrial[] = [];
      for (const threads of CANDIDATES) {
        await this.set(setup, threads);
        // The clients of a removed network thread reconnect.
        await sleep(timing.windowSeconds * 200);
        const figures = figuresOf(workload, await measure(timing.windowSeconds));
        trials.push({ ...threads, value: figures[workload.figure]! });
      }
      return trials;
    });
  }
}
