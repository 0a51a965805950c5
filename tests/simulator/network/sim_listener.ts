/** A listening socket of a simulated process. */

import { AcceptQueue } from "../../../src/common/platform/network/accept_queue.ts";
import type { Address, Connection, Listener } from "../../../src/common/platform/network/network.ts";
import { type Life, never } from "../life.ts";
import type { Scheduler } from "../scheduler.ts";

/** Connections that wait to be accepted; more are refused. */
const BACKLOG = 511;

export class SimListener implements Listener {
  readonly address: Address;
  readonly life: Life;
  readonly #queue = new AcceptQueue();
  readonly #scheduler: Scheduler;
  readonly #onClose: () => void;

  constructor(scheduler: Scheduler, address: Address, life: Life, onClose: () => void) {
    this.#scheduler = scheduler;
    this.address = address;
    this.life = life;
    this.#onClose = onClose;
  }

  get isFull(): boolean {
    return this.#queue.size >= BACKLOG;
  }

  offer(connection: Connection): void {
    this.#queue.offer(connection);
  }

  async accept(): Promise<Connection | null> {
    if (!this.life.alive) return await never();
    const connection = await this.#queue.accept();
    await this.#scheduler.whenRunning(this.life);
    return connection;
  }

  close(): void {
    if (!this.life.alive) return;
    this.#onClose();
    this.#queue.close();
  }
}
