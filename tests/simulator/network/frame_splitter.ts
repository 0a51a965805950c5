/** Finds the length-prefixed frames in the data written to a connection. */

const LENGTH_BYTES = 4;
const nothing = new Uint8Array(0);

export class FrameSplitter {
  readonly #onFrame: (frame: Uint8Array) => void;
  #rest: Uint8Array = nothing;
  /** The rest of a skipped frame. */
  #skipBytes = 0;

  constructor(onFrame: (frame: Uint8Array) => void) {
    this.#onFrame = onFrame;
  }

  add(bytes: Uint8Array): void {
    this.#take(bytes, true);
  }

  /** Consumes `bytes`, but skips the frames that begin in them. */
  skip(bytes: Uint8Array): void {
    this.#take(bytes, false);
  }

  #take(bytes: Uint8Array, isWanted: boolean): void {
    const skipped = Math.min(this.#skipBytes, bytes.length);
    this.#skipBytes -= skipped;
    let left = bytes.subarray(skipped);
    if (this.#rest.length > 0) {
      const both = new Uint8Array(this.#rest.length + left.length);
      both.set(this.#rest);
      both.set(left, this.#rest.length);
      left = both;
    }
    while (left.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + new DataView(left.buffer, left.byteOffset).getInt32(0);
      if (!isWanted) {
        this.#skipBytes = Math.max(0, end - left.length);
      } else if (left.length < end) break;
      else this.#onFrame(left.subarray(LENGTH_BYTES, end));
      left = left.subarray(Math.min(end, left.length));
    }
    this.#rest = left.length === 0 ? nothing : left.slice();
  }
}
