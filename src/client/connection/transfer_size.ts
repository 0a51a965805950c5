/**
 * Chooses how many bytes to request at once, so that a response arrives in about a given time on any link. Nothing of a
 * response is usable before its end, and later responses of the connection wait behind it.
 */

export interface TransferSizeOptions {
  readonly firstBytes: number;
  readonly minBytes: number;
  readonly targetMs: number;
}

/** A fast response justifies at most this multiple of its size. */
const MAX_GROWTH = 16;

export class TransferSize {
  bytes: number;
  readonly #options: TransferSizeOptions;

  constructor(options: TransferSizeOptions) {
    this.#options = options;
    this.bytes = options.firstBytes;
  }

  onResponse(bytes: number, tookMs: number): void {
    const { minBytes, targetMs } = this.#options;
    // The time of a small response is that of its round trip, or of a wait for records.
    if (bytes < minBytes / 2) return;
    const fitting = Math.floor(bytes * Math.min(MAX_GROWTH, targetMs / tookMs));
    this.bytes = Math.max(fitting, tookMs > targetMs ? minBytes : this.bytes);
  }
}
