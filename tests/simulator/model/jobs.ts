/**
 * What is known of the records of a share group. A stale leader may still deliver records, and a new one knows no locks,
 * so most rules compare leader epochs.
 */

import { addTo } from "../../../src/common/core/collections/lists.ts";
import type { Findings } from "../findings.ts";

/** The value of a record. */
export interface Job {
  readonly name: string;
  readonly key: string | null;
  /** -1 without a due time. */
  readonly dueMs: number;
}

/** A job as a worker got it. The broker acquired it between the two times. */
export interface Delivery {
  readonly job: Job;
  readonly partition: number;
  readonly offset: number;
  /** -1 when it changed during the fetch. */
  readonly leaderEpoch: number;
  readonly askedUs: number;
  readonly receivedUs: number;
}

/** A delivery whose lock certainly lasted until `untilUs`. */
interface Hold extends Delivery {
  readonly untilUs: number;
}

/** A connection attempt and a request from the time of the faults may still have to time out. */
const MAX_READY_US = 15e6;

export class Jobs {
  readonly ordersKeys: boolean;
  /** The names of jobs that were acknowledged to their producer, and have not ended. */
  readonly open = new Set<string>();
  /** The names of the jobs in which a worker hangs. No other job may wait for them. */
  readonly hanging = new Set<string>();
  /** The jobs that wait for nothing but a worker, with the time of their acknowledgement. */
  readonly #ready = new Map<string, number>();
  readonly #delivered = new Set<string>();
  readonly #findings: Findings;
  readonly #ended = new Set<string>();
  /** When the broker confirmed that a job is accepted, and in which epoch. */
  readonly #accepted = new Map<string, { readonly atUs: number; readonly leaderEpoch: number }>();
  /** Keyed by the thing that only one worker may hold at a time: a record, or a key. */
  readonly #holds = new Map<string, Hold[]>();
  /** The deliveries of jobs without a due time, by key. */
  readonly #ordered = new Map<string, Delivery[]>();

  constructor(findings: Findings, ordersKeys: boolean) {
    this.#findings = findings;
    this.ordersKeys = ordersKeys;
  }

  onProduced(name: string): void {
    if (!this.#ended.has(name)) this.open.add(name);
  }

  /** Notes a job that was acknowledged at `nowUs`, if neither a due time nor its key can hold it back. */
  noteIfReady({ name, key, dueMs }: Job, nowUs: number): void {
    const mayWait = dueMs >= 0 || (this.ordersKeys && key !== null);
    if (!mayWait && !this.#delivered.has(name) && !this.#ended.has(name)) this.#ready.set(name, nowUs);
  }

  onStarted(name: string): void {
    this.#delivered.add(name);
    this.#ready.delete(name);
  }

  /** `worker` has had a free slot since `freeUs`, and the cluster has been whole since `healedUs`. */
  checkNoneReady(worker: string, times: { freeUs: number; healedUs: number; nowUs: number }): void {
    for (const [name, readyUs] of this.#ready) {
      const waitedUs = times.nowUs - Math.max(readyUs, times.freeUs, times.healedUs);
      this.#findings.require(
        waitedUs <= MAX_READY_US,
        "no job is ready while a worker has a free slot",
        () => `${name} has waited ${waitedUs} µs for ${worker}`,
      );
    }
  }

  /** A job has a dead letter, or was accepted by a request that the broker did not refuse. */
  onEnded(name: string): void {
    this.#ended.add(name);
    this.open.delete(name);
    this.#ready.delete(name);
  }

  /** `leaderWallMs` is the latest time that the leader's clock has shown. */
  onDelivered(delivery: Delivery, leaderWallMs: number): void {
    const { job, offset, leaderEpoch, askedUs } = delivery;
    this.onStarted(job.name);
    this.#findings.require(
      job.dueMs <= leaderWallMs,
      "no record is early",
      () => `${job.name} at ${leaderWallMs}`,
    );
    const accepted = this.#accepted.get(job.name);
    this.#findings.require(
      accepted === undefined || askedUs < accepted.atUs || leaderEpoch < accepted.leaderEpoch,
      "an accepted record is not delivered again",
      () => `${job.name} in epoch ${leaderEpoch}`,
    );
    if (!this.ordersKeys || job.key === null || job.dueMs >= 0 || leaderEpoch < 0) return;
    const key = this.#lockOf(delivery);
    const passed = this.#ordered.get(key)?.find((other) =>
      other.offset > offset && other.receivedUs <= askedUs && other.leaderEpoch <= leaderEpoch
    );
    this.#findings.require(
      passed === undefined,
      "a key's order holds",
      () => `${job.name} after ${passed!.job.name}`,
    );
    addTo(this.#ordered, key, delivery);
  }

  /** The broker has accepted an acknowledgement that was sent at `untilUs`, before the lock could expire. */
  onHeld(hold: Hold, acceptedUs: number | null): void {
    const { job, leaderEpoch, receivedUs, untilUs } = hold;
    if (leaderEpoch < 0) return;
    if (acceptedUs !== null) this.#accepted.set(job.name, { atUs: acceptedUs, leaderEpoch });
    const lock = this.#lockOf(hold);
    const other = this.#holds.get(lock)?.find((one) =>
      one.leaderEpoch === leaderEpoch && one.receivedUs < untilUs && receivedUs < one.untilUs
    );
    this.#findings.require(
      other === undefined,
      "a record, or an ordered key, has one holder",
      () => `${job.name} and ${other!.job.name} in epoch ${leaderEpoch}`,
    );
    addTo(this.#holds, lock, hold);
  }

  #lockOf({ job, partition }: Delivery): string {
    return this.ordersKeys && job.key !== null ? `${job.key} in ${partition}` : job.name;
  }
}
