/**
 * The transactions that one user's requests are running. A stop must end them, because an open transaction hides all
 * later records of its partitions from read_committed consumers until it times out.
 */

import { serverStopping } from "../../../../admin/problem.ts";
import { produceAtomically } from "../../../../admin/records/operations.ts";
import type { Cluster } from "../../../../../client/cluster.ts";
import { messageOf } from "../../../../../common/core/errors.ts";
import { within } from "../../../../../common/platform/time/within.ts";
import type { RouteContext } from "../../../context.ts";
import type { TransactionalIds } from "./transactional_ids.ts";

/** How long a stop waits for a transaction to finish, and then for its abort, in milliseconds. */
const FINISH_MS = 1_000;
const ABORT_MS = 3_000;

interface Running {
  readonly transactionalId: string;
  readonly cluster: Cluster;
  readonly result: Promise<unknown>;
  readonly reject: (error: Error) => void;
}

interface Parts extends Pick<RouteContext, "timers" | "logger"> {
  readonly ids: TransactionalIds;
  /** Opens a client of the same user. Its owner closes it. */
  open(): Cluster;
}

export class RunningTransactions {
  readonly #parts: Parts;
  readonly #running = new Set<Running>();
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Runs `transact` with an unused transactional id. It must be the only user of `cluster`, which a stop may close. */
  async run<T>(cluster: Cluster, transact: (transactionalId: string) => Promise<T>): Promise<T> {
    if (this.#isClosed) throw serverStopping();
    const transactionalId = this.#parts.ids.take();
    const { promise: result, resolve, reject } = Promise.withResolvers<T>();
    const running = { transactionalId, cluster, result, reject };
    this.#running.add(running);
    try {
      transact(transactionalId).then(resolve, reject);
      return await result;
    } finally {
      this.#running.delete(running);
      this.#parts.ids.giveBack(transactionalId);
    }
  }

  /** Refuses new transactions, waits briefly for the running ones, and aborts the rest. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const results = [...this.#running].map(({ result }) => result);
    await within(this.#parts.timers, FINISH_MS, Promise.allSettled(results));
    await Promise.all([...this.#running].map((running) => this.#abort(running)));
  }

  /** The abort needs another client, because a waiting Produce request blocks its connection. */
  async #abort({ transactionalId, cluster, reject }: Running): Promise<void> {
    const { timers, logger, open } = this.#parts;
    reject(serverStopping());
    cluster.close();
    let reason = `no confirmation within ${ABORT_MS} ms`;
    try {
      const aborting = produceAtomically.abort(open(), transactionalId);
      if (await within(timers, ABORT_MS, aborting) !== null) return;
    } catch (error) {
      reason = messageOf(error);
    }
    logger.info("a REST transaction may stay open until it times out", { transactionalId, reason });
  }
}
