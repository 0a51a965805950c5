/**
 * The interface between a node and the outside world. The Deno, Bun and Node adapters and the simulator implement it. A
 * node does no I/O and reads no clock in any other way, so the simulator can run an unchanged node in virtual time.
 */

import type { Turns } from "../core/work/turns.ts";
import type { AwsProviders } from "./aws.ts";
import type { OpenDatabase } from "./database.ts";
import type { Datagrams } from "./network/datagrams.ts";
import type { Disk } from "./disk.ts";
import type { Http } from "./http.ts";
import type { Network } from "./network/network.ts";
import type { ChildProcess } from "./process.ts";
import type { Tls } from "./network/tls.ts";

/** Reads the time. */
export interface Clock {
  /** Milliseconds since the Unix epoch; may jump. For timestamps and expiry dates, not for durations. */
  wallMs(): number;
  /** Milliseconds, with fractions, since an arbitrary moment; never moves back. For timeouts and durations. */
  monotonicMs(): number;
}

/** A scheduled timer. Cancelling a timer that has already fired or been cancelled does nothing. */
export interface Timer {
  cancel(): void;
}

/** Schedules tasks on the same thread. */
export interface Timers {
  /** Calls `task` once, not before `delayMs` milliseconds have passed. */
  after(delayMs: number, task: () => void): Timer;
  /** Resolves after `delayMs` milliseconds. */
  sleep(delayMs: number): Promise<void>;
  /**
   * Resolves in a later iteration of the event loop, after pending I/O. A long task calls this between its steps, so
   * that other work can run. With `isShort`, the caller may be resumed ahead of long tasks that have also yielded.
   */
  yield(isShort?: boolean): Promise<void>;
  /** Records the duration of each iteration of the event loop. */
  readonly turns?: Turns;
  /**
   * Exists only in simulations, where computing would otherwise take no time. Returns how many simulated milliseconds
   * it takes to process `things` items.
   */
  work?(things: number): number;
}

/** The source of all randomness. */
export interface Random {
  /** A number in [0, 1). */
  next(): number;
  /** An integer in [0, bound). */
  below(bound: number): number;
  /** `length` fresh random bytes. */
  bytes(length: number): Uint8Array<ArrayBuffer>;
}

/** A function that another thread can run. */
export interface ByteFunction {
  /** JavaScript source of the form `(data) => (bytes) => string`. It can use `require`, and nothing else outside it. */
  readonly source: string;
  readonly data?: unknown;
}

/** All services that a node needs from its machine. */
export interface Platform {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  /** Resolves a host name to an address; null if the name has no address. Absent on platforms without host names. */
  lookUp?(name: string): Promise<string | null>;
  /** Datagram sockets. Absent on platforms that do not support them. */
  readonly datagrams?: Datagrams;
  /** TLS support. Absent on platforms whose network does not support TLS. */
  readonly tls?: Tls;
  /** HTTP support. Absent in the simulator. */
  readonly http?: Http;
  /**
   * Starts the `sluice` command as a child process with `args` and additional environment variables. This also works
   * when the node is embedded in another program. Absent in the simulator, and if this process may not start child
   * processes.
   */
  readonly startHelper?: (
    args: readonly string[],
    environment?: Readonly<Record<string, string>>,
  ) => ChildProcess;
  /** Applies a function to `bytes` in another thread. Rejects if the thread fails. Absent in the simulator. */
  readonly applyInThread?: (task: ByteFunction, bytes: Uint8Array<SharedArrayBuffer>) => Promise<string>;
  /** The AWS providers of the platform. Absent in the simulator. */
  readonly aws?: AwsProviders;
  /** Opens an embedded database. Absent in the simulator. */
  readonly openDatabase?: OpenDatabase;
}
