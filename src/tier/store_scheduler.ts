/**
 * Decides when a broker's work on remote storage may run. Each kind of work has its own slots, so that no kind waits for
 * another. A slot is held for one segment or request, and free slots go to the waiting parties in rotation. A party is
 * a partition, or the connection of a client that reads.
 */

import { addTo } from "../core/collections/lists.ts";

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
  /**
   * Called when a slot is free and it is the party's turn. Returns false if the job cannot start yet. Its party is then
   * passed over, until a job ends or {@link StoreScheduler.startWaiting} is called.
   */
  readonly tryAdmit?: () => boolean;
  readonly run: () => Promise<void>;
}

interface Pool {
  running: number;
  /** The waiting jobs by party. The party whose turn is next comes first. */
  readonly waiting: Map<unknown, StoreJob[]>;
}

export class StoreScheduler {
  readonly #config: SlotConfig;
  readonly #pools = new Map<StoreWork, Pool>();

  constructor(config: SlotConfig) {
    this.#config = config;
  }

  /** Runs `task` in the party's next turn, and returns its result. The task must not wait for a turn of the same kind. */
  run<T>(work: StoreWork, party: unknown, task: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) =>
      this.add(work, { party, run: () => task().then(resolve, reject) })
    );
  }

  add(work: StoreWork, job: StoreJob): void {
    const { waiting } = this.#poolOf(work);
    addTo(waiting, job.party, job);
    this.startWaiting(work);
  }

  /** Takes back a job that has not started. */
  cancel(work: StoreWork, job: StoreJob): void {
    const { waiting } = this.#poolOf(work);
    const others = waiting.get(job.party)?.filter((one) => one !== job) ?? [];
    if (others.length === 0) waiting.delete(job.party);
    else waiting.set(job.party, others);
  }

  /** Fills the free slots. */
  startWaiting(work: StoreWork): void {
    const pool = this.#poolOf(work);
    // A party that is moved to the end is visited again by this loop.
    for (const [party, jobs] of pool.waiting) {
      if (pool.running >= this.#config.get(SLOTS[work])) return;
      const job = jobs[0]!;
      if (job.tryAdmit?.() === false) continue;
      jobs.shift();
      pool.waiting.delete(party);
      if (jobs.length > 0) pool.waiting.set(party, jobs);
      pool.running++;
      // The job starts after this loop, because it may add other jobs.
      void Promise.resolve().then(job.run).finally(() => {
        pool.running--;
        this.startWaiting(work);
      });
    }
  }

  #poolOf(work: StoreWork): Pool {
    if (!this.#pools.has(work)) this.#pools.set(work, { running: 0, waiting: new Map() });
    return this.#pools.get(work)!;
  }
}
