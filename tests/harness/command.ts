/** Runs commands on the real disk and network, by default in this process, and captures their output. */

import assert from "node:assert/strict";
import { main } from "../../src/cli/main.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import { FakeProcess, type Ran } from "../unit/cli/fake_process.ts";
import { bootstrapOf } from "./broker.ts";
import { testPlatform } from "./platform.ts";
import { patient, runSluice } from "./sluice_command.ts";

export interface CommandOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** What standard input holds, at once or in parts; nothing unless told. */
  readonly input?: string | AsyncIterator<string, void>;
  /** Output goes to a terminal of 80 columns; to a pipe unless told. */
  readonly isTerminal?: boolean;
  /** Whoever reads the output goes away when there are so many characters. */
  readonly readerTakes?: number;
}

export type CommandResult = Ran;

/** Runs `sluice WORDS...` and resolves when it has ended. */
export function runCommand(words: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  return launchCommand(words, options).ended;
}

/** Starts `sluice WORDS...`. Its output so far is in `process`. */
export function launchCommand(words: readonly string[], options: CommandOptions = {}) {
  const { env: environment = {}, isTerminal = false, input = "" } = options;
  const process = new FakeProcess({ args: patient(words, environment), environment, isTerminal, input });
  process.stdout.breaksAfter = options.readerTakes ?? Infinity;
  const ended = main(process, () => Promise.resolve(testPlatform()))
    .then((code): CommandResult => ({ code, stdout: process.stdout.text, stderr: process.stderr.text }));
  return { process, ended };
}

/** Bootstrap brokers, a cluster or a node. A function stands for one that has not started yet. */
type Target = string | { readonly bootstrap: string } | { readonly address: Address } | (() => Target);

function brokersOf(target: Target): string {
  if (typeof target === "function") return brokersOf(target());
  if (typeof target === "string") return target;
  return "address" in target ? bootstrapOf(target.address) : target.bootstrap;
}

interface CommandDefaults extends Pick<CommandOptions, "env"> {
  /** The command group, such as "topic", with which every command begins. */
  readonly group?: string;
  /** Flags that follow every command. */
  readonly flags?: readonly string[];
  /** Whether the target is passed in SLUICE_BOOTSTRAP instead of -b. */
  readonly usesVariable?: boolean;
  /** Whether each command runs in a process of its own. Such a command takes only text input and variables. */
  readonly isProcess?: boolean;
}

/**
 * Returns functions that run commands against `target`, or without an address if it is null. Each takes a line, which
 * is split at spaces, or a list of words, and then standard input or options.
 */
export function commands(target: Target | null, defaults: CommandDefaults = {}) {
  const { group, flags = [], usesVariable = false, isProcess = false } = defaults;
  const run = (
    command: string | readonly string[],
    given: string | CommandOptions = {},
  ): Promise<CommandResult> => {
    const { input = "", env: variables, ...streams }: CommandOptions = typeof given === "string"
      ? { input: given }
      : given;
    const env = { ...defaults.env, ...variables };
    const words = [...typeof command === "string" ? command.split(" ") : command, ...flags];
    if (group !== undefined) words.unshift(group);
    if (target !== null && usesVariable) env["SLUICE_BOOTSTRAP"] = brokersOf(target);
    else if (target !== null) words.push("-b", brokersOf(target));
    if (!isProcess) return runCommand(words, { ...streams, env, input });
    assert.ok(
      typeof input === "string" && Object.keys(streams).length === 0,
      "a process has no simulated streams",
    );
    return runSluice(words, { env, input });
  };
  const succeed: typeof run = async (command, given) => {
    const result = await run(command, given);
    assert.equal(result.code, 0, `${[command].flat().join(" ")}: ${result.stderr}`);
    return result;
  };
  return {
    /** Returns the result, whatever the exit code. */
    run,
    /** Asserts that the exit code is 0, and returns the result. */
    succeed,
    /** Asserts that the exit code is 0, and returns standard output. */
    output: async (...args: Parameters<typeof run>) => (await succeed(...args)).stdout,
  };
}
