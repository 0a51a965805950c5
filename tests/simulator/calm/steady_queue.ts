/** A service that sends jobs at a steady rate, and its workers. On a calm day each job runs exactly once. */

import type { Prng } from "../prng.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import type { ClientAccess } from "../../../src/package/client/access.ts";
import { connectWith } from "../../../src/package/client/client.ts";
import type { Client } from "../../../src/package/client/index.d.cts";
import type { Timers } from "../../../src/common/platform/platform.ts";
import type { ClientContext } from "../clients/client_context.ts";
import { clusterOptions } from "../clients/streams/client_cluster.ts";

export const JOBS_TOPIC = "jobs";
const INTERVAL_MS = 150;
/** The slots of each worker. The one with few is often too busy to hear of a new leader. */
const WORKERS = [2, 20];
/** Most jobs are quick. The longest outlast a renewal of their lock. */
const DURATIONS_MS = [0, 0, 0, 0, 20, 20, 200, 200, 3000, 12_000];
const LOST_WORK = /lock|acknowledge|session/;

export class SteadyQueue {
  /** Set once failovers are possible. They lose locks, so jobs may run again. */
  mayRepeat = false;
  readonly #context: ClientContext;
  readonly #prng: Prng;
  readonly #workers: Client[] = [];
  readonly #started = new Set<number>();
  #sent = 0;
  #isStopped = false;
  #finished = Promise.resolve();

  constructor(context: ClientContext, prng: Prng) {
    this.#context = context;
    this.#prng = prng;
  }

  /** Resolves when the first job has begun. */
  async start(): Promise<void> {
    const { findings } = this.#context.world;
    const first = Promise.withResolvers<void>();
    for (const [index, parallel] of WORKERS.entries()) {
      const { kafka, timers } = await this.#connect(`10.0.3.${index + 1}`);
      this.#workers.push(kafka);
      kafka.work<number>(JOBS_TOPIC, { parallel }, async ({ value, deliveryCount }) => {
        findings.require(
          this.mayRepeat || !this.#started.has(value),
          "no job runs twice",
          () => `job ${value}`,
        );
        findings.require(
          this.mayRepeat || deliveryCount === 1,
          "no job loses an attempt",
          () => `job ${value}`,
        );
        this.#started.add(value);
        first.resolve();
        await timers.sleep(this.#prng.pick(DURATIONS_MS));
      });
    }
    const { kafka, timers } = await this.#connect("10.0.2.1");
    this.#finished = this.#sendAll(kafka, timers);
    await first.promise;
  }

  /** Resolves when all jobs have run, and the workers have closed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#finished;
    await Promise.all(this.#workers.map((kafka) => kafka.close()));
  }

  async #sendAll(kafka: Client, timers: Timers): Promise<void> {
    while (!this.#isStopped) {
      await kafka.send(JOBS_TOPIC, { value: this.#sent++ });
      await timers.sleep(INTERVAL_MS);
    }
    await kafka.close();
    while (this.#started.size < this.#sent) await timers.sleep(INTERVAL_MS);
  }

  async #connect(host: string): Promise<{ readonly kafka: Client; readonly timers: Timers }> {
    const { world } = this.#context;
    const boot = world.addMachine(host).boot();
    const warn: typeof silentLogger.warn = (message, fields) =>
      world.findings.require(
        this.mayRepeat || !LOST_WORK.test(message),
        "no worker loses a lock",
        () => `${host}: ${message}: ${fields?.["reason"]}`,
      );
    const cluster = {
      ...clusterOptions(this.#context, host, boot),
      logger: { ...silentLogger, warn },
      requestTimeoutMs: 30_000,
    };
    const kafka = await connectWith({ cluster, settings: {} as ClientAccess["settings"] }, {});
    return { kafka, timers: boot.platform.timers };
  }
}
