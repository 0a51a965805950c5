/**
 * The only interface between Sluice and the outside world, with three implementations: the Deno adapter, the Node/Bun
 * adapter and the simulator. Nothing else uses a runtime's functions, so the same node runs under virtual time.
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
  /** Milliseconds since the Unix epoch; may jump. For timestamps in records only. */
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
   * Resolves in a later turn of the event loop, after pending I/O. Long work calls it between its steps. With
   * `isShort`, the caller may resume before long work does.
   */
  yield(isShort?: boolean): Promise<void>;
  /** Records how long the turns of the event loop take. */
  readonly turns?: Turns;
  /** Only in simulations, where computing takes no time: reports an amount of work, and returns its duration in ms. */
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

/** All services that a node needs from its machine. */
export interface Platform {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  /** The address of the host with that name; null when it has none. Absent where hosts have no names. */
  lookUp?(name: string): Promise<string | null>;
  /** Absent where there are no datagrams. */
  readonly datagrams?: Datagrams;
  /** Absent where the network speaks no TLS. */
  readonly tls?: Tls;
  /** Absent in the simulator. */
  readonly http?: Http;
  /**
   * Starts the command `sluice` with these arguments, also when a node runs inside another program. Absent in the
   * simulator, and where this process may not start others.
   */
  readonly startHelper?: (args: readonly string[]) => ChildProcess;
  /** Absent in the simulator. */
  readonly aws?: AwsProviders;
  /** Loads the embedded database of the runtime; null or absent where there is none. */
  databases?(): Promise<OpenDatabase | null>;
}
