/** Sends file ranges to a plaintext socket with Linux's sendfile, on the runtimes that can call it. */

import { readSync } from "node:fs";
import { assert } from "../../../core/assert.ts";
import type { Address, FileRange } from "../../network/network.ts";
import { onDisk } from "../disk/disk_errors.ts";
import { FsFile } from "../disk/fs_file.ts";
import { cork, sendBefore, sendFile, sendUnpaced } from "../linux_calls.ts";
import { networkError, systemError } from "./network_errors.ts";

/**
 * The number of bytes to send through the runtime after sendfile has filled the socket. The runtime does not know about
 * sendfile, so only a write of its own can wait until the socket has space again.
 */
const PROBE_BYTES = 16384;
const PAGE_BYTES = 4096;

export interface DirectSocket {
  readonly local: Address;
  readonly remote: Address;
  /** The descriptor; -1 once nothing may be written, because its number may belong to another file by then. */
  readonly descriptor: number;
  writeNow(bytes: Uint8Array, length: number): number;
  write(bytes: Uint8Array): Promise<void>;
}

export class DirectFileWriter {
  readonly #socket: DirectSocket;
  /** Whether the peer is on this machine. */
  readonly #isLocal: boolean;

  constructor(socket: DirectSocket) {
    this.#socket = socket;
    this.#isLocal = socket.local.host === socket.remote.host;
    // On a local connection, pacing only slows sending.
    if (this.#isLocal) sendUnpaced(socket.descriptor);
  }

  write(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void> {
    const { file } = range;
    const socket = this.#socket;
    assert(file instanceof FsFile, "a file that is sent is one of this machine");
    return file.withDescriptor(async (descriptor) => {
      const prefix = this.#isLocal ? withFirstBytes(descriptor, range, before) : before;
      if (prefix === null) throw this.#fileChangedError();
      // Corks the socket, so that the end of the file and the bytes after it arrive together.
      if (behind.length > 0) cork(socket.descriptor, true);
      const sent = prefix.length === 0 ? 0 : sendBefore(socket.descriptor, prefix);
      if (sent < prefix.length) await this.#writeUncorked(prefix.subarray(sent));
      for (let done = prefix.length - before.length; done < range.byteLength;) {
        done += await this.#sendSome(descriptor, range, done);
      }
      if (behind.length > 0) {
        await this.#writeUncorked(behind.subarray(socket.writeNow(behind, behind.length)));
      }
    });
  }

  /** Sends as much of the range as the socket accepts, skipping the first `done` bytes. Returns the number sent. */
  async #sendSome(descriptor: number, range: FileRange, done: number): Promise<number> {
    if (!range.isIntact()) throw this.#fileChangedError();
    const position = range.position + done;
    const length = range.byteLength - done;
    const sent = sendFile(this.#socket.descriptor, descriptor, position, length);
    if (sent === length) return sent;
    const probe = new Uint8Array(Math.min(PROBE_BYTES, length - sent));
    if (readPart(descriptor, range, { from: position + sent, into: probe }) < probe.length) {
      throw this.#fileChangedError();
    }
    const wrote = this.#socket.writeNow(probe, probe.length);
    if (wrote < probe.length) await this.#writeUncorked(probe.subarray(wrote));
    return sent + probe.length;
  }

  async #writeUncorked(bytes: Uint8Array): Promise<void> {
    cork(this.#socket.descriptor, false);
    if (bytes.length > 0) await this.#socket.write(bytes);
  }

  /** The length of the response was already sent, so a response whose file has changed cannot be completed. */
  #fileChangedError(): Error {
    return networkError("write to", this.#socket.remote, systemError("ECONNRESET"));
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
