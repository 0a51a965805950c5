/** The lifetime of a process on a simulated machine. */

/**
 * All resources of a process (files, connections, timers) know its life. After its end nothing that the process does
 * has an effect, and nothing that it waits for resolves.
 */
export class Life {
  readonly name: string;
  alive = true;
  /** Until when the whole process is paused, in virtual microseconds. */
  pausedUntilUs = 0;
  /** Whether it cannot create the directories of new partitions. */
  lacksInodes = false;
  /** How many files it holds open. */
  openFiles = 0;

  constructor(name: string) {
    this.name = name;
  }

  /** Pauses the process; an existing pause is never shortened. */
  pauseUntil(us: number): void {
    this.pausedUntilUs = Math.max(this.pausedUntilUs, us);
  }
}

/**
 * A killed process leaves its files in the page cache, and its peers see a closed connection. A power cut does neither.
 */
export type Death = "process" | "power";

/** A promise that never settles, for ended processes. */
export function never(): Promise<never> {
  return new Promise(() => {});
}
