/** The id and the epochs of an incremental fetch session (KIP-227), for brokers, followers and consumers. */

/** The epoch of a full fetch that has no session or closes its session. */
export const FINAL_EPOCH = -1;
/** The epoch that starts a new session. */
export const INITIAL_EPOCH = 0;

export function epochAfter(epoch: number): number {
  return epoch === 0x7fffffff ? 1 : epoch + 1;
}

/** Numbers the requests of a follower or a consumer to one broker. */
export class SessionSequence {
  #id = 0;
  #epoch = INITIAL_EPOCH;

  /** The id of the session on the broker; 0 if the next request must list all partitions. */
  get id(): number {
    return this.#epoch === INITIAL_EPOCH ? 0 : this.#id;
  }

  /** Makes the next request replace the session with a new one. */
  restart(): void {
    this.#epoch = INITIAL_EPOCH;
  }

  /** Returns the session fields of the next request. */
  next(): { readonly sessionId: number; readonly sessionEpoch: number } {
    const sessionEpoch = this.#epoch;
    if (sessionEpoch !== INITIAL_EPOCH) this.#epoch = epochAfter(sessionEpoch);
    return { sessionId: this.#id, sessionEpoch };
  }

  /** Takes the session id of a response. An id of 0 means that the broker keeps no session. */
  onResponse(id: number): void {
    if (id === 0) this.restart();
    else if (id !== this.#id) this.#epoch = 1;
    this.#id = id;
  }
}
