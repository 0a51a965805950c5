/**
 * A plaintext Bun connection with two fast paths that call Linux directly: `readNow` receives into the caller's buffer,
 * and `writeFile` uses sendfile. Neither is possible with TLS. All other reads and writes go through Bun.
 */

import type { FileRange } from "../../network/network.ts";
import { BunConnection } from "./bun_connection.ts";
import { receive } from "../linux_calls.ts";
import { DirectFileWriter } from "../network/direct_file_writer.ts";

export class BunTcpConnection extends BunConnection {
  #files: DirectFileWriter | undefined;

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
    if (!this.writeEnded) this.socket.resume();
  }

  get descriptor(): number {
    return this.writeEnded ? -1 : this.socket.fd;
  }

  readNow(target: Uint8Array): number {
    return this.isReadUp ? receive(this.socket.fd, target) : 0;
  }

  writeFile(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void> {
    return (this.#files ??= new DirectFileWriter(this)).write(before, range, behind);
  }
}
