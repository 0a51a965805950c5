/**
 * A pool of transactional ids for `POST /transactions`. Each running request takes its own id, so that requests do not
 * fence each other. Ids are reused, because brokers keep the state of each id for a week.
 */
export class TransactionalIds {
  readonly #prefix: string;
  readonly #free: string[] = [];
  #made = 0;

  /** `prefix` starts every transactional id, and must be unique to this process. */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  take(): string {
    return this.#free.pop() ?? `${this.#prefix}-${++this.#made}`;
  }

  giveBack(id: string): void {
    this.#free.push(id);
  }
}
