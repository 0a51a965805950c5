/**
 * A plaintext Bun connection with two fast paths that call Linux directly: `readNow` receives into the caller's buffer,
 * and `writeFile` uses sendfile. Neither is possible with TLS. All other reads and writes go through Bun.
 */

import { readSync } from "node:fs";
import { assert } from "../../../core/assert.ts";
import type { FileRange, NetworkError } from "../../network/network.ts";
import { BunConnection } from "./bun_connection.ts";
import { onDisk } from "../disk/disk_errors.ts";
import { FsFile } from "../disk/fs_file.ts";
import { cork, receive, sendBefore, sendFile, sendUnpaced } from "../linux_calls.ts";
import { networkError, systemError } from "../network/network_errors.ts";

/**
 * The number of bytes to send with Bun's `write` after sendfile has filled the socket.
 *
 * This extra write is needed to learn when the socket has space again: Bun emits `drain` only after an incomplete
 * `write`, and does not know about sendfile.
 */
const PROBE_BYTES = 16384;

const probe = new Uint8Array(PROBE_BYTES);

const PAGE_BYTES = 4096;

export class BunTcpConnection extends BunConnection {
  /** Whether the peer is on this machine. */
  #isLocal = false;
  /**
   * True if the peer is on this machine and TCP pacing has not been turned off yet. On a local connection, pacing only
   * slows sending.
   */
  #isPaced = false;

  /**
   * Pauses a newly accepted socket until {@link take} is called.
   *
   * Bun may accept hundreds of connections in one iteration of the event loop. Without the pause, it would read from
   * all of them in the next iteration, and delay other work.
   */
  wait(): void {
    this.socket.pause();
  }

  /** Starts to read from the connection. */
  take(): void {
    this.settle();
    this.#isLocal = this.#isPaced = this.local.host === this.remote.host;
    if (!this.writeEnded) this.socket.resume();
  }

  readNow(target: Uint8Array): number {
    return this.isReadUp ? receive(this.socket.fd, target) : 0;
  }

  writeFile(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void> {
    const { file } = range;
    assert(file instanceof FsFile, "a file that is sent is one of this machine");
    if (this.#isPaced && !this.writeEnded) {
      this.#isPaced = false;
      sendUnpaced(this.socket.fd);
    }
    return file.withDescriptor(async (descriptor) => {
      const prefix = this.#isLocal ? withFirstBytes(descriptor, range, before) : before;
      if (prefix === null) throw this.#fileChangedError();
      // Corks the socket, so that the end of the file and the bytes after it arrive together.
      if (!this.writeEnded && behind.length > 0) cork(this.socket.fd, true);
      const sent = this.writeEnded || prefix.length === 0 ? 0 : sendBefore(this.socket.fd, prefix);
      if (sent < prefix.length) {
        if (!this.writeEnded) cork(this.socket.fd, false);
        await this.write(prefix.subarray(sent));
      }
      for (let done = prefix.length - before.length; done < range.byteLength;) {
        done += await this.#sendSome(descriptor, range, done);
      }
      if (behind.length === 0) return;
      const wrote = this.writeEnded ? -1 : this.socket.write(behind, 0, behind.length);
      if (!this.writeEnded) cork(this.socket.fd, false);
      if (wrote < behind.length) await this.write(behind.subarray(Math.max(0, wrote)));
    });
  }

  /**
   * Sends as much of the file range as the socket accepts, skipping the first `done` bytes. Returns the number of bytes
   * sent.
   *
   * If sendfile fills the socket, this method waits for Bun's `drain` event. Bun emits that event only after its own
   * `write` was incomplete. So before it waits, the method sends a few more bytes with `write`.
   */
  async #sendSome(descriptor: number, range: FileRange, done: number): Promise<number> {
    if (!range.isIntact()) throw this.#fileChangedError();
    const position = range.position + done;
    const length = range.byteLength - done;
    const sent = this.writeEnded ? 0 : sendFile(this.socket.fd, descriptor, position, length);
    if (sent === length) return sent;
    const wanted = Math.min(PROBE_BYTES, length - sent);
    const read = readPart(descriptor, range, { from: position + sent, into: probe.subarray(0, wanted) });
    if (read < wanted) throw this.#fileChangedError();
    const wrote = this.writeEnded ? -1 : this.socket.write(probe, 0, read);
    if (wrote < 0) throw this.error("write to");
    if (wrote < read) {
      cork(this.socket.fd, false);
      await this.drained();
    }
    return sent + wrote;
  }

  /**
   * The error for a file that changed while it was being sent. The response length was already sent, so the response
   * cannot be completed correctly.
   */
  #fileChangedError(): NetworkError {
    return networkError("write to", this.remote, systemError("ECONNRESET"));
  }
}

function readPart(
  descriptor: number,
  { file }: FileRange,
  { from, into }: { readonly from: number; readonly into: Uint8Array },
): number {
  return onDisk("read", file.path, () => readSync(descriptor, into, 0, into.length, from));
}

/**
 * Returns `before`, followed by the first bytes of the file range up to the next page boundary. Returns null if these
 * bytes cannot be read. The caller sends the result first, so that sendfile starts at a page boundary.
 *
 * Without this alignment, a loopback connection can stall for 40 ms:
 *
 * - Linux puts at most 16 pages of a file into one TCP segment. If the first page is partial, the TCP segment is short.
 * - A Kafka consumer's receive buffer holds only two TCP segments. After a short one, the next one does not fit.
 * - Linux is then slow to tell the sender that the buffer has space again.
 */
function withFirstBytes(descriptor: number, range: FileRange, before: Uint8Array): Uint8Array | null {
  const missing = Math.min((PAGE_BYTES - range.position % PAGE_BYTES) % PAGE_BYTES, range.byteLength);
  if (missing === 0) return before;
  if (!range.isIntact()) return null;
  const both = new Uint8Array(before.length + missing);
  both.set(before);
  const read = readPart(descriptor, range, { from: range.position, into: both.subarray(before.length) });
  return read < missing ? null : both;
}
