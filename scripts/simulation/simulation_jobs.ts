/**
 * Seeds shared among processes, since a simulation runs on one core. The first process hands out a seed at a time to
 * whoever is free, by the standard input of the others, and is told on their standard output how it went.
 */

import { type ChildProcess, spawn } from "node:child_process";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { RUNTIME_ENV, runtimeArgs } from "./simulation_process.ts";

/** What became of a seed. */
export interface SeedOutcome {
  readonly seed: number;
  readonly failed: boolean;
  readonly virtualUs: number;
  readonly events: number;
  /** What there is to say of a seed that failed. */
  readonly report: readonly string[];
}

/** How seeds are shared. */
export interface Sharing {
  /** How many processes there are. */
  readonly jobs: number;
  /** The words of the command line for each of them. */
  readonly args: readonly string[];
  /** How much real time a seed may take before its process counts as hung. */
  readonly timeoutMs: number;
  /** The next seed; null when there is none left. */
  readonly next: () => number | null;
  /** Told of each seed when it has ended; whether to go on. */
  readonly onOutcome: (outcome: SeedOutcome) => boolean;
}

/** The switch that makes a process one of those that are handed seeds. */
const WORKER = "--worker";

/** After so many seeds a process is replaced: its memory is in pieces by then, and takes ever more room. */
const SEEDS_EACH = 100;

/** Runs seeds in several processes until there are none left, or `onOutcome` has had enough. */
export async function shareSeeds({ jobs, args, timeoutMs, next, onOutcome }: Sharing): Promise<void> {
  const workers = new Set<Worker>();
  let over = false;
  const end = () => {
    over = true;
    for (const worker of workers) worker.end();
  };
  process.on("exit", end);
  const work = async () => {
    let worker: Worker | null = null;
    for (let seed = next(); seed !== null && !over; seed = next()) {
      if (worker === null || worker.isSpent) {
        worker?.end();
        workers.add(worker = new Worker(args));
      }
      const outcome = await worker.run(seed, timeoutMs);
      if (!over && !onOutcome(outcome)) end();
    }
    worker?.end();
  };
  await Promise.all(Array.from({ length: jobs }, work));
  process.off("exit", end);
}

/** Another process, which runs a seed at a time. */
class Worker {
  #ended = false;
  #seeds = 0;
  readonly #child: ChildProcess;
  #onOutcome: (outcome: SeedOutcome | string) => void = () => {};

  constructor(args: readonly string[]) {
    const script = fileURLToPath(new URL("../simulate.ts", import.meta.url));
    this.#child = spawn(process.execPath, [...runtimeArgs({ isShort: false }), script, ...args, WORKER], {
      stdio: ["pipe", "pipe", "inherit"],
      env: RUNTIME_ENV,
    });
    createInterface({ input: this.#child.stdout! }).on("line", (line) => this.#onOutcome(JSON.parse(line)));
    this.#child.on("exit", (code, signal) => this.#onExit(signal ?? `exit code ${code}`));
    // Whoever breaks down is found out by its exit.
    this.#child.stdin!.on("error", () => {});
  }

  #onExit(how: string): void {
    this.#ended = true;
    this.#onOutcome(how);
  }

  /** Whether it is time for another one, or this one has broken down. */
  get isSpent(): boolean {
    return this.#ended || this.#seeds >= SEEDS_EACH;
  }

  /** Runs a seed; one in which the process breaks down or hangs has failed. */
  async run(seed: number, timeoutMs: number): Promise<SeedOutcome> {
    this.#seeds++;
    const timer = setTimeout(() => {
      this.end();
      this.#onExit(`it hung for ${timeoutMs / 1000} s`);
    }, timeoutMs);
    const outcome = await new Promise<SeedOutcome | string>((resolve) => {
      this.#onOutcome = resolve;
      this.#child.stdin!.write(`${seed}\n`);
    });
    clearTimeout(timer);
    if (typeof outcome !== "string") return outcome;
    const report = [`FAILED seed ${seed}: the process that ran it has ended: ${outcome}`];
    return { seed, failed: true, virtualUs: 0, events: 0, report };
  }

  end(): void {
    if (!this.#ended) this.#child.kill();
  }
}

/** Runs the seeds that this process is handed, until there are no more. */
export async function runHandedSeeds(run: (seed: number) => Promise<SeedOutcome>): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    process.stdout.write(`${JSON.stringify(await run(Number(line)))}\n`);
  }
}
