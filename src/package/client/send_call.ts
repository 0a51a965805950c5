/**
 * One call of `send`. It collects the results of its records, and settles when all have one. If its signal is aborted,
 * it rejects at once and cancels the records that were not sent yet.
 */

import type { Sent, Signal } from "./index.d.cts";
import type { RecordCallback } from "../../client/producer/options.ts";
import type { SendBuffer } from "../../client/producer/send_buffer.ts";
import { Withdrawal } from "../../client/producer/withdrawal.ts";
import { onAbort, sendFailure } from "./calls.ts";

const ABORTED = new Error("the send was aborted");
/** What the objects around a record count in the send buffer, in bytes. Tiny records would otherwise have no limit. */
const TRACKING_BYTES = 128;

export class SendCall {
  readonly result: Promise<Sent[]>;
  /** Undefined if the call has no signal. */
  readonly withdrawal: Withdrawal | undefined;
  /** Called by {@link fail}, but not for the errors of individual records. */
  onFailed: () => void = () => {};
  readonly #settle = Promise.withResolvers<Sent[]>();
  readonly #sent: (Sent | null)[];
  readonly #stopListening: () => void = () => {};
  readonly #buffer: SendBuffer;
  readonly #unconfirmed: number[] = [];
  #heldBytes: number;
  #left: number;
  #firstFailure: { readonly index: number; readonly error: Error } | null = null;

  /** Throws `BufferFullError` if the buffer has no room to track `count` records. */
  constructor(count: number, signal: Signal | undefined, buffer: SendBuffer) {
    this.#buffer = buffer;
    this.#heldBytes = count * TRACKING_BYTES;
    const refusal = buffer.refusal(this.#heldBytes, false);
    if (refusal !== null) throw refusal;
    buffer.usedBytes += this.#heldBytes;
    this.result = this.#settle.promise;
    this.#sent = new Array(count);
    this.#left = count;
    this.withdrawal = signal && new Withdrawal();
    this.#stopListening = onAbort(signal, () => this.fail(signal!.reason));
  }

  callbackOf(index: number): RecordCallback {
    return ({ partition, offset, error, mayBeStored }) => {
      if (mayBeStored) this.#unconfirmed.push(index);
      this.#sent[index] = error === null ? { partition, offset } : null;
      if (error !== null && index < (this.#firstFailure?.index ?? Infinity)) {
        this.#firstFailure = { index, error };
      }
      if (--this.#left === 0) this.#end();
    };
  }

  /** Rejects the call. If the call has a signal, the producer also drops those of its records that were never sent. */
  fail(reason: unknown): void {
    this.#release();
    this.#settle.reject(reason);
    this.withdrawal?.withdraw(ABORTED);
    this.onFailed();
  }

  #release(): void {
    this.#stopListening();
    this.#buffer.usedBytes -= this.#heldBytes;
    this.#heldBytes = 0;
  }

  #end(): void {
    this.#release();
    const error = this.#firstFailure?.error;
    if (error === undefined) this.#settle.resolve(this.#sent as Sent[]);
    else this.#settle.reject(sendFailure(error, this.#sent, this.#unconfirmed));
  }
}
