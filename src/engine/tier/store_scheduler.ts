/**
 * Decides when a broker's work on tiered storage may run. Each kind of work has its own slots, so that no kind waits
 * for another. A slot is held for one segment or request, and free slots go to the waiting users in rotation, and to
 * each user's parties in rotation. A party is a partition, or the connection of a client that reads.
 */

import { addTo } from "../../common/core/collections/lists.ts";
import { getOrCreate } from "../../common/core/collections/maps.ts";

const COPIERS = "remote.log.manager.copier.thread.pool.size";

/** The kinds of work, each with the config that sets its number of slots. */
const SLOTS = {
  /** Listings, markers and summaries. */
  upkeep: COPIERS,
  upload: COPIERS,
  /** Reading a stored segment back, before its local copy is deleted or to repair its other objects. */
  verification: COPIERS,
  removal: "remote.log.manager.expiration.thread.pool.size",
  /** Reads and searches for clients. */
  read: "remote.log.reader.threads",
} as const;

export type StoreWork = keyof typeof SLOTS;

/** The part of a broker's config that the scheduler reads. */
interface SlotConfig {
  get(name: (typeof SLOTS)[StoreWork]): number;
}

export interface StoreJob {
  /** Jobs of the same party, compared by identity, start in the order in which they were added. */
  readonly party: unknown;
  /** Absent for the broker's own work. */
  readonly user?: string | undefined;
  /**
   * Called when a slot is free and it is the party's turn. Returns false if the job cannot start yet. Its party is then
   * passed over, until a job ends or {@link StoreScheduler.startWaiting} is called.
   */
  readonly tryAdmit?: () => boolean;
  readonly run: () => Promise<void>;
}

interface Pool {
  running: number;
  /** The waiting jobs by user and party. The user and the party whose turn is next come first. */
  readonly waiting: Map<string | undefined, Map<unknown, StoreJob[]>>;
}

export class StoreScheduler {
  readonly #config: SlotConfig;
  readonly #pools = new Map<StoreWork, Pool>();

  constructor(config: SlotConfig) {
    this.#config = config;
  }

  /** Runs `task` in the party's next turn, and returns its result. The task must not wait for a turn of the same kind. */
  run<T>(work: StoreWork, party: unknown, task: () => Promise<T>, user?: string): Promise<T> {
    return new Promise((resolve, reject) =>
      this.add(work, { party, user, run: () => task().then(resolve, reject) })
    );
  }

  add(work: StoreWork, job: StoreJob): void {
    const { waiting } = this.#poolOf(work);
    addTo(getOrCreate(waiting, job.user, () => new Map()), job.party, job);
    this.startWaiting(work);
  }

  /** Takes back a job that has not started. */
  cancel(work: StoreWork, job: StoreJob): void {
    const { waiting } = this.#poolOf(work);
    const parties = waiting.get(job.user);
    const others = parties?.get(job.party)?.filter((one) => one !== job) ?? [];
    if (others.length > 0) parties!.set(job.party, others);
    else parties?.delete(job.party);
    if (parties?.size === 0) waiting.delete(job.user);
  }

  slotsFor(work: StoreWork): number {
    return this.#config.get(SLOTS[work]);
  }

  /** Fills the free slots. */
  startWaiting(work: StoreWork): void {
    const pool = this.#poolOf(work);
    // A user who is moved to the end is visited again by this loop.
    for (const [user, parties] of pool.waiting) {
      if (pool.running >= this.slotsFor(work)) return;
      const job = takeAdmitted(parties);
      if (job === undefined) continue;
      pool.waiting.delete(user);
      if (parties.size > 0) pool.waiting.set(user, parties);
      pool.running++;
      // The job starts after this loop, because it may add other jobs.
      void Promise.resolve().then(job.run).finally(() => {
        pool.running--;
        this.startWaiting(work);
      });
    }
  }

  #poolOf(work: StoreWork): Pool {
    return getOrCreate(this.#pools, work, () => ({ running: 0, waiting: new Map() }));
  }
}

/** Removes the next job that may start, and moves its party to the end. */
function takeAdmitted(parties: Map<unknown, StoreJob[]>): StoreJob | undefined {
  for (const [party, jobs] of parties) {
    if (jobs[0]!.tryAdmit?.() === false) continue;
    parties.delete(party);
    if (jobs.length > 1) parties.set(party, jobs);
    return jobs.shift();
  }
  return undefined;
}
