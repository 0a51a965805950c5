/**
 * The worker that ships, with a handler that accepts most jobs, fails, defers or rejects some, and takes longer than the
 * lock for a few. Now and then the worker drains and starts again.
 */

import type { Cluster } from "../../../../src/client/cluster.ts";
import type { Delivery, Outcome } from "../../../../src/client/share/deliveries.ts";
import type { Deferral } from "../../../../src/client/share/job_slots.ts";
import { type JobLock, ShareWorker } from "../../../../src/client/share/worker.ts";
import { textOf } from "../../../../src/common/core/bytes/bytes.ts";
import { SHARE_LOCK_MS } from "../../cluster/node_config.ts";
import type { Boot } from "../../machine.ts";
import type { Job, Jobs } from "../../model/jobs.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "../streams/client_cluster.ts";

interface WorkerPlan {
  readonly groupId: string;
  readonly topic: string;
  readonly jobs: Jobs;
  /** Whether it has one slot, in which a job hangs after the faults until all other jobs have ended. */
  readonly hangs: boolean;
}

const ACCEPTED: Outcome = { type: "accept" };
const FAILURES: readonly (Outcome | Deferral)[] = [
  { type: "release", reason: "failed" },
  { type: "release", reason: "later", retryAfterMs: 300 },
  { type: "reject", reason: "bad" },
  { type: "defer", pauseMs: 50 },
];
const LOOK_MS = 100;

export class ShippedWorker extends Client {
  readonly #plan: WorkerPlan;
  readonly #cluster: Cluster;
  readonly #parallel: number;
  /** The records whose handlers are running. */
  readonly #running = new Set<string>();
  /** Since when the worker has had a free slot and no pause. */
  #freeUs = 0;

  constructor(options: ClientOptions, boot: Boot, plan: WorkerPlan) {
    super({ ...options, platform: boot.platform });
    this.#plan = plan;
    this.#cluster = clientCluster(options.context, options.name, boot);
    this.#parallel = plan.hangs ? 1 : options.prng.pick([1, 4, 20]);
  }

  /** The reader of the dead letters waits for the jobs. */
  get isSettled(): boolean {
    return true;
  }

  protected async act(): Promise<number> {
    const { context, prng, platform: { timers } } = this.options;
    const worker = new ShareWorker(this.#cluster, {
      topic: this.#plan.topic,
      groupId: this.#plan.groupId,
      parallel: this.#parallel,
      stopsWhenEmpty: false,
      handle: (delivery, lock) => this.#handle(delivery, lock),
    });
    const ended = worker.run().then(() => true, (error) => {
      // A worker needs the cluster only for its start.
      if (!isTransient(error)) context.world.findings.report("a worker goes on", String(error));
      return true;
    });
    this.#freeUs = context.world.scheduler.nowUs;
    while (this.isBusy && !(context.phase === "faults" && prng.chance(0.01))) {
      if (await Promise.race([ended, timers.sleep(LOOK_MS)])) break;
      this.#checkNoneReady();
    }
    worker.stop();
    await ended;
    return prng.below(LOOK_MS);
  }

  protected close(): void {
    this.#cluster.close();
  }

  #checkNoneReady(): void {
    const { phase, healedUs, world: { scheduler: { nowUs } } } = this.options.context;
    if (phase === "faults" || this.#running.size >= this.#parallel) return;
    this.#plan.jobs.checkNoneReady(this.name, { freeUs: this.#freeUs, healedUs, nowUs });
  }

  async #handle(
    { value, partition, offset, deliveryCount }: Delivery,
    lock: JobLock,
  ): Promise<Outcome | Deferral> {
    const { context, prng, platform: { timers } } = this.options;
    const { findings } = context.world;
    const { jobs, hangs } = this.#plan;
    const job = JSON.parse(textOf(value!)!) as Job;
    const place = `${job.name} at ${partition}@${offset}`;
    context.note(this.name, "runs", place, deliveryCount);
    findings.require(!this.#running.has(place), "a worker runs no job beside itself", () => place);
    this.#running.add(place);
    jobs.onStarted(job.name);
    findings.require(this.#running.size <= this.#parallel, "a worker keeps to its slots", () => place);
    const latestMs = Math.max(...context.cluster.nodes.map(({ machine }) => machine.clock.latestWallMs()));
    findings.require(job.dueMs <= latestMs, "no record is early", () => `${job.name} at ${latestMs}`);
    if (hangs && context.phase !== "faults" && job.key === null) await this.#hang(job, lock);
    const isSlow = context.phase === "faults" && prng.chance(0.03);
    await timers.sleep(prng.below(isSlow ? 3 * SHARE_LOCK_MS : 10));
    if (this.#running.size === this.#parallel) this.#freeUs = context.world.scheduler.nowUs;
    this.#running.delete(place);
    // A job that obeys its signal has not done its work, whatever it returns.
    if (lock.signal.aborted) return ACCEPTED;
    if (prng.chance(0.3)) {
      const failure = prng.pick(FAILURES);
      if (failure.type === "defer") this.#freeUs = context.world.scheduler.nowUs;
      return failure;
    }
    jobs.onEnded(job.name);
    return ACCEPTED;
  }

  async #hang({ name }: Job, lock: JobLock): Promise<void> {
    const { open, hanging } = this.#plan.jobs;
    const { context, platform: { timers } } = this.options;
    const isLast = () => !context.isProducing && open.isSubsetOf(hanging);
    // It is added again and again, because a worker that has lost the lock on the same job removes it.
    while ((hanging.add(name), this.isBusy && !isLast() && lock.isHeld())) await timers.sleep(LOOK_MS);
    if (!lock.isHeld()) hanging.delete(name);
  }
}
