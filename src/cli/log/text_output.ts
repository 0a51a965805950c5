/** Buffers text and writes it in large pieces. */

import { ByteWriter, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { type CliContext, printable } from "../context.ts";

const PIECE_BYTES = 64 * 1024;

export class TextOutput {
  readonly #context: CliContext;
  readonly #waiting = new ByteWriter(2 * PIECE_BYTES);

  constructor(context: CliContext) {
    this.#context = context;
  }

  /** Adds text to the buffer; check {@link isFull} between lines. */
  add(text: string): void {
    this.#waiting.writeRaw(encodeUtf8(printable(text, this.#context.process.stdout)));
  }

  /** Whether it is time to flush. */
  get isFull(): boolean {
    return this.#waiting.position >= PIECE_BYTES;
  }

  /** Writes the buffered text. Fails with BrokenPipeError when the reader has gone. */
  async flush(): Promise<void> {
    if (this.#waiting.position === 0) return;
    const bytes = this.#waiting.toBytes();
    this.#waiting.reset();
    await this.#context.process.stdout.write(bytes);
  }
}
