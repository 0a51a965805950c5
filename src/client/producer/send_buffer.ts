/**
 * A limit for the memory of unacknowledged records, for callers that cannot be made to wait.
 *
 * The class holds no records. Its users check `refusal`, and update `usedBytes` themselves.
 */

/** Partitions with a backlog may fill only this share, so that they leave room for the others. */
const BACKLOG_SHARE = 7 / 8;

/** A record was refused because the buffer was full. It was not sent. */
export class BufferFullError extends Error {
  override readonly name = "BufferFullError";
}

export class SendBuffer {
  usedBytes = 0;
  readonly #limitBytes: number;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /**
   * Returns the error for `bytes` that do not fit, or null. `hasBacklog` tells whether their partition or topic already
   * has a long queue.
   */
  refusal(bytes: number, hasBacklog: boolean): BufferFullError | null {
    if (this.usedBytes + bytes <= this.#limitBytes * (hasBacklog ? BACKLOG_SHARE : 1)) return null;
    return new BufferFullError(
      `${bytes} more bytes do not fit into the send buffer, where ${this.usedBytes} of ${this.#limitBytes} ` +
        "bytes wait for the brokers; await earlier sends, or raise sendBuffer",
    );
  }
}
