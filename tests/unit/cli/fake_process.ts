/** A process for the tests of commands: streams in memory and signals that a test sends. */

import { resolve } from "node:path";
import { main } from "../../../src/cli/main.ts";
import { systemRandom } from "../../../src/common/platform/adapters/system_random.ts";
import type { Disk } from "../../../src/common/platform/disk.ts";
import { MemoryNetwork } from "../../../src/common/platform/network/memory_network.ts";
import type { Network } from "../../../src/common/platform/network/network.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import {
  BrokenPipeError,
  type OutputStream,
  type Process,
  type Signal,
} from "../../../src/common/platform/process.ts";
import { runningTime } from "../../harness/running_time.ts";
import type { FakeCluster } from "../client/fake_cluster.ts";

/** The process was told to end at once. */
class Exited extends Error {
  readonly code: number;

  constructor(code: number) {
    super(`exit ${code}`);
    this.code = code;
  }
}

class MemoryOutput implements OutputStream {
  readonly isTerminal: boolean;
  text = "";
  /** After so many bytes nobody reads any more. */
  breaksAfter = Infinity;

  constructor(isTerminal: boolean) {
    this.isTerminal = isTerminal;
  }

  columns(): number | null {
    return this.isTerminal ? 80 : null;
  }

  write(bytes: Uint8Array): Promise<void> {
    if (this.text.length >= this.breaksAfter) return Promise.reject(new BrokenPipeError("nobody reads"));
    this.writeNow(bytes);
    return Promise.resolve();
  }

  writeNow(bytes: Uint8Array): void {
    this.text += new TextDecoder().decode(bytes);
  }
}

export interface FakeProcessOptions {
  readonly args: readonly string[];
  /** What standard input holds, at once or in parts; left out, it never ends and gives nothing. */
  readonly input?: string | Uint8Array | AsyncIterator<string, void>;
  readonly isTerminal?: boolean;
  readonly environment?: Readonly<Record<string, string>>;
  readonly outlivesTerminal?: boolean;
  /** Whether the input ends because its terminal is closed. */
  readonly isLost?: boolean;
}

export class FakeProcess implements Process {
  readonly args: readonly string[];
  readonly pid = 4711;
  readonly outlivesTerminal: boolean;
  readonly stdout: MemoryOutput;
  readonly stderr: MemoryOutput;
  readonly stdin: Process["stdin"];
  readonly #environment: Readonly<Record<string, string>>;
  readonly #handlers = new Map<Signal, Set<() => void>>();

  constructor(options: FakeProcessOptions) {
    this.args = options.args;
    this.outlivesTerminal = options.outlivesTerminal ?? false;
    const isTerminal = options.isTerminal ?? false;
    this.stdout = new MemoryOutput(isTerminal);
    this.stderr = new MemoryOutput(isTerminal);
    this.#environment = options.environment ?? {};
    const { input } = options;
    const encoder = new TextEncoder();
    const given = typeof input === "string" ? encoder.encode(input) : input;
    let unread: Uint8Array = given instanceof Uint8Array ? given : new Uint8Array();
    this.stdin = {
      isTerminal,
      isLost: () => options.isLost ?? false,
      async read(target) {
        if (given === undefined) return await new Promise(() => {});
        if (unread.length === 0 && "next" in given) unread = encoder.encode((await given.next()).value ?? "");
        const part = unread.subarray(0, target.length);
        target.set(part);
        unread = unread.subarray(part.length);
        return part.length;
      },
    };
  }

  env(name: string): string | undefined {
    return this.#environment[name];
  }

  environment(): Readonly<Record<string, string>> {
    return this.#environment;
  }

  tellReady(): void {}

  writeOwnFile(): void {}

  exit(code: number): never {
    throw new Exited(code);
  }

  onSignal(signal: Signal, handler: () => void): () => void {
    const handlers = this.#handlers.get(signal) ?? new Set();
    this.#handlers.set(signal, handlers.add(handler));
    return () => handlers.delete(handler);
  }

  /** Sends a signal; false when nobody listens to it. */
  signal(signal: Signal): boolean {
    const handlers = [...this.#handlers.get(signal) ?? []];
    for (const handler of handlers) handler();
    return handlers.length > 0;
  }

  onUncaught(): void {}

  makeTemporaryDirectory(prefix: string): string {
    return `/tmp/${prefix}test`;
  }

  startAgain(): never {
    throw new Error("not in these tests");
  }

  processors(): number {
    return 2;
  }

  readonly runtime = "Fake 1.0 on test";

  /** What was shown page by page. */
  paged = "";

  showInPager(text: string): Promise<boolean> {
    this.paged += text;
    return Promise.resolve(true);
  }

  hostName(): string {
    return "test.invalid";
  }

  absolutePath(path: string): string {
    return resolve("/home/test", path);
  }

  memory(): never {
    throw new Error("not in these tests");
  }

  cpu(): never {
    throw new Error("not in these tests");
  }
}

/** Refuses everything: the commands under test need no disk. */
const noDisk = new Proxy(
  {},
  {
    get: () => () => {
      throw new Error("a disk was used");
    },
  },
) as Disk;

export function platformWith(network: Network = new MemoryNetwork()): Platform {
  return { clock: runningTime.clock, timers: runningTime, random: systemRandom, disk: noDisk, network };
}

export interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the program with some words until it ends. */
export async function runProgram(
  options: FakeProcessOptions,
  network?: Network,
): Promise<Ran> {
  const process = new FakeProcess(options);
  const code = await main(process, () => Promise.resolve(platformWith(network)));
  return { code, stdout: process.stdout.text, stderr: process.stderr.text };
}

/** Runs `sluice LINE` against fake brokers. */
export function runAgainst(fake: FakeCluster, line: string): Promise<Ran> {
  const { host, port } = fake.addresses[0]!;
  return runProgram({ args: [...line.split(" "), "-b", `${host}:${port}`] }, fake.network);
}
