/**
 * Runs the simulator: `deno run -A scripts/simulate.ts --seeds N [--from S] [--nodes N | --nodes N..M]
 * [--minutes M | --seconds S] [--kinds kill,reset] [--exactly kill,reset] [--replay SEED] [--lines N] [--no-shrink]
 * [--clients transactions|consumers|streams|shares|library] [--tiered] [--rules] [--calm] [--operator] [--stop] [--jobs N]`. A line for each seed that fails, with the
 * command that replays it.
 * `--replay` shows the transcript up to where it fails. A range of nodes lets each seed draw how many there are.
 * `--tiered` gives every cluster an object store, which fails, too; without it some have one.
 * `--rules` adds random fault rules, as `sluice fault add` does.
 * `--calm` runs days without faults, with planned operations only.
 * `--operator` has an operator perform the procedures of the manual, with mistakes.
 * `--jobs` shares the seeds among so many processes, 0 among as many as there are cores; a seed that hangs fails.
 */

import { availableParallelism } from "node:os";
import process from "node:process";
import { type FaultKind, faultKinds, isFaultKind } from "../tests/simulator/faults/fault_kinds.ts";
import { Prng } from "../tests/simulator/prng.ts";
import { shrink } from "../tests/simulator/shrink.ts";
import { simulate } from "../tests/simulator/simulation.ts";
import type { RunOptions, RunResult } from "../tests/simulator/simulation.ts";
import { type ClientChoice, clientChoices } from "../tests/simulator/workload.ts";
import { countArgument, FLAG, numberArgument, refuse, taskArguments, TEXT } from "./arguments.ts";
import { currentCommit, realHost } from "./simulation/simulation_host.ts";
import { runHandedSeeds, type SeedOutcome, shareSeeds } from "./simulation/simulation_jobs.ts";

/** How often whoever waits is told how far it is. */
const PROGRESS_SEEDS = 50;

/** The real time that a shared seed may take for each virtual second of faults, shrinking included. */
const TIMEOUT_MS_PER_SECOND = 30_000;

/** The words of the command line. */
interface Settings {
  readonly seeds: number;
  readonly from: number;
  readonly seconds: number;
  readonly lines: number;
  readonly replay: number | null;
  /** The least and the most nodes. */
  readonly nodes: readonly [number, number];
  readonly kinds: readonly FaultKind[] | null;
  readonly exactly: readonly FaultKind[] | null;
  readonly clients: ClientChoice;
  readonly tiered: boolean;
  readonly rules: boolean;
  readonly calm: boolean;
  readonly operator: boolean;
  readonly shrink: boolean;
  /** Whether the first seed that fails is the last. */
  readonly stop: boolean;
  /** How many processes share the seeds. */
  readonly jobs: number;
  /** Whether this process is one of those, and is handed its seeds. */
  readonly isWorker: boolean;
}

function parseSettings(): Settings {
  const { values } = taskArguments(import.meta, {
    seeds: TEXT,
    from: TEXT,
    minutes: TEXT,
    seconds: TEXT,
    lines: TEXT,
    replay: TEXT,
    nodes: TEXT,
    kinds: TEXT,
    exactly: TEXT,
    clients: TEXT,
    jobs: TEXT,
    tiered: FLAG,
    rules: FLAG,
    calm: FLAG,
    operator: FLAG,
    "no-shrink": FLAG,
    stop: FLAG,
    worker: FLAG,
  });
  const kinds = (name: "kinds" | "exactly"): FaultKind[] | null =>
    values[name]?.split(",").filter((word) => word !== "").map((word) =>
      isFaultKind(word) ? word : refuse(`--${name}: "${word}" is none of ${faultKinds.join(", ")}`)
    ) ?? null;
  return {
    seeds: countArgument("seeds", values.seeds, 10),
    from: numberArgument("from", values.from, 1),
    seconds: values.minutes !== undefined
      ? numberArgument("minutes", values.minutes, 1) * 60
      : numberArgument("seconds", values.seconds, 20),
    lines: numberArgument("lines", values.lines, 300),
    replay: values.replay !== undefined ? numberArgument("replay", values.replay, 0) : null,
    nodes: parseRange(values.nodes ?? "3..7"),
    kinds: kinds("kinds"),
    exactly: kinds("exactly"),
    clients: clientsOf(values.clients ?? "all"),
    tiered: values.tiered,
    rules: values.rules,
    calm: values.calm,
    operator: values.operator,
    shrink: !values["no-shrink"] && !values.calm && !values.operator,
    stop: values.stop,
    jobs: numberArgument("jobs", values.jobs, 1) || availableParallelism(),
    isWorker: values.worker,
  };
}

function clientsOf(text: string): ClientChoice {
  return clientChoices.find((each) => each === text) ??
    refuse(`--clients "${text}" is none of ${clientChoices.join(", ")}`);
}

function parseRange(text: string): [number, number] {
  const match = /^(\d)(?:\.\.(\d))?$/.exec(text);
  if (match === null) refuse(`--nodes "${text}" is neither a number nor a range such as 3..7`);
  return [Number(match[1]), Number(match[2] ?? match[1])];
}

/** How many nodes a seed has, in the range that was asked for. */
function nodesOf(seed: number, [from, to]: readonly [number, number]): number {
  return from + new Prng(seed).below(to - from + 1);
}

function optionsOf(settings: Settings, seed: number): RunOptions {
  const { seconds, kinds, exactly, clients, tiered, rules, calm, operator } = settings;
  return {
    seed,
    seconds,
    clients,
    tiered,
    rules,
    calm,
    operator,
    backlogs: true,
    nodes: nodesOf(seed, settings.nodes),
    ...(kinds === null ? {} : { kinds }),
    ...(exactly === null ? {} : { exactly }),
  };
}

/** The command that does the same again. */
function replayCommand(options: RunOptions): string {
  const { seed, seconds, nodes, exactly, clients = "all", tiered = false, rules = false } = options;
  const whose = `${clients === "all" ? "" : ` --clients ${clients}`}${tiered ? " --tiered" : ""}` +
    (rules ? " --rules" : "");
  const exact = options.operator === true
    ? " --operator"
    : options.calm === true
    ? " --calm"
    : exactly === undefined
    ? ""
    : ` --exactly "${exactly.join(",")}"`;
  return `deno run -A scripts/simulate.ts --replay ${seed} --nodes ${nodes} --seconds ${seconds}${whose}${exact}`;
}

function describe({ finding, seed }: RunResult): string {
  if (finding === null) return `seed ${seed}: nothing is wrong`;
  return `seed ${seed} at ${(finding.atUs / 1e6).toFixed(3)} s: ${finding.rule}: ${finding.detail}`;
}

async function replay(settings: Settings, seed: number): Promise<void> {
  const result = await simulate(realHost, { ...optionsOf(settings, seed), keepLines: settings.lines });
  for (const line of result.lines) console.log(line);
  console.log(`${result.shape}; faults: ${result.kinds.join(", ")}; hash ${result.hash}`);
  console.log(describe(result));
  process.exit(result.finding === null ? 0 : 1);
}

async function report(options: RunOptions, result: RunResult, tries: number): Promise<string[]> {
  const all = { ...options, exactly: result.kinds };
  const least = tries === 0 ? { options: all, result } : await shrink(realHost, all, result, tries);
  return [
    `FAILED ${describe(least.result)}`,
    ...options.operator === true ? [`  ${result.shape}`] : [],
    `  commit ${currentCommit()}; replay: ${replayCommand(least.options)}`,
  ];
}

async function runSeed(settings: Settings, seed: number): Promise<SeedOutcome> {
  const options = optionsOf(settings, seed);
  const result = await simulate(realHost, options);
  const failed = result.finding !== null;
  const { virtualUs, events } = result;
  const lines = failed ? await report(options, result, settings.shrink ? 12 : 0) : [];
  return { seed, failed, virtualUs, events, report: lines };
}

/** What all seeds have come to so far. */
class Tally {
  failed = 0;
  #done = 0;
  #virtualUs = 0;
  #events = 0;
  readonly #startMs = performance.now();
  readonly #settings: Settings;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Counts a seed in and says what is to say; whether to go on. */
  onOutcome({ failed, virtualUs, events, report }: SeedOutcome): boolean {
    this.#done++;
    this.#virtualUs += virtualUs;
    this.#events += events;
    if (failed) this.failed++;
    if (this.#done % PROGRESS_SEEDS === 0) {
      console.error(`${this.#done} of ${this.#settings.seeds} seeds, ${this.failed} failed`);
    }
    for (const line of report) console.log(line);
    return !failed || !this.#settings.stop;
  }

  print(): void {
    const ms = performance.now() - this.#startMs;
    const { jobs, seeds } = this.#settings;
    console.log(
      `${this.#done === seeds ? seeds : `${this.#done} of ${seeds}`} seeds, ${this.failed} failed; ` +
        `${(this.#virtualUs / 1e6).toFixed(0)} virtual seconds in ` +
        `${(ms / 1000).toFixed(1)} s (${(this.#virtualUs / 1000 / ms).toFixed(0)} times real time` +
        `${jobs > 1 ? `, ${jobs} jobs` : ""}), ${(this.#events / ms).toFixed(0)} events a millisecond`,
    );
  }
}

async function runAll(settings: Settings, tally: Tally): Promise<void> {
  let seed = settings.from;
  const next = () => seed < settings.from + settings.seeds ? seed++ : null;
  const onOutcome = (outcome: SeedOutcome) => tally.onOutcome(outcome);
  const timeoutMs = Math.max(settings.seconds, 20) * TIMEOUT_MS_PER_SECOND;
  // Even a single job gets a process of its own, because engine flags can be set only at the start.
  await shareSeeds({ jobs: settings.jobs, args: process.argv.slice(2), timeoutMs, next, onOutcome });
}

async function main(): Promise<void> {
  const settings = parseSettings();
  if (settings.replay !== null) return await replay(settings, settings.replay);
  // Nodes that find each other gone make many errors, and their stacks take a tenth of the time; a replay has them.
  Error.stackTraceLimit = 0;
  if (settings.isWorker) return await runHandedSeeds((seed) => runSeed(settings, seed));
  const tally = new Tally(settings);
  process.on("SIGINT", () => {
    tally.print();
    process.exit(130);
  });
  await runAll(settings, tally);
  tally.print();
  process.exit(tally.failed === 0 ? 0 : 1);
}

await main();
