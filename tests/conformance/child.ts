/** A small program over the adapter of whatever runtime starts it: what the tests of processes and locks talk to. */

import assert from "node:assert/strict";
import { closeSync, openSync } from "node:fs";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { currentPlatform, currentProcess } from "../../src/common/platform/adapters/current.ts";
import { DiskError } from "../../src/common/platform/disk.ts";
import { BrokenPipeError, type Process } from "../../src/common/platform/process.ts";

/** What the program does, by its first argument. The result is its exit code. */
const modes: Readonly<Record<string, (process: Process) => Promise<number>>> = {
  /** Copies stdin to stdout. */
  async echo({ stdin, stdout }) {
    const target = new Uint8Array(10_000);
    for (let got = await stdin.read(target); got > 0; got = await stdin.read(target)) {
      await stdout.write(target.subarray(0, got));
    }
    return 7;
  },

  /** Says what it knows about itself. */
  async describe(process) {
    const { args, pid, stdin, stdout, stderr, outlivesTerminal } = process;
    const directory = process.makeTemporaryDirectory("sluice-child-");
    const { disk } = await currentPlatform();
    const made = { name: directory, empty: disk.list(directory).length === 0 };
    disk.remove(directory);
    const terminals = [stdin.isTerminal, stdout.isTerminal, stderr.isTerminal];
    const variables = [
      process.env("SLUICE_TEST"),
      process.env("SLUICE_NOT_SET"),
      process.environment()["SLUICE_TEST"],
    ];
    const [memory, cpu, columns] = [process.memory(), process.cpu(), stdout.columns()];
    const facts = { args, pid, terminals, variables, made, memory, cpu, columns, outlivesTerminal };
    await stdout.write(encodeUtf8(JSON.stringify(facts)));
    return 0;
  },

  /** Writes without end to a reader that goes away. */
  async flood({ stdout, stderr }) {
    try {
      while (true) await stdout.write(new Uint8Array(65536).fill(120));
    } catch (error) {
      if (!(error instanceof BrokenPipeError)) throw error;
      stderr.writeNow(encodeUtf8("broken pipe"));
      return 5;
    }
  },

  /** Prints 500,000 numbers in one write, and reports SIGUSR2. */
  async count({ stdout, stderr, onSignal }) {
    onSignal("SIGUSR2", () => void stderr.write(encodeUtf8("signalled\n")));
    await stdout.write(encodeUtf8(Array.from({ length: 500_000 }, (_, index) => `${index}\n`).join("")));
    return 0;
  },

  /** Uses up its descriptors while a client waits to be accepted, frees them, and sends itself an HTTP request. */
  async exhaust(process) {
    const { network, http, timers } = await currentPlatform();
    const server = await http!.serve(
      { host: "127.0.0.1", port: 0 },
      () => new Response(null, { status: 204 }),
    );
    const files = useUpDescriptors(process);
    const refusal = await network.connect(server.address).then(() => "connected", (error) => error.name);
    closeSync(files.pop()!);
    const waiting = await network.connect(server.address).catch(() => null);
    await timers.sleep(300);
    waiting?.close();
    for (const file of files) closeSync(file);
    const { status } = await http!.fetch(new Request(`http://127.0.0.1:${server.address.port}/`));
    await process.stdout.write(encodeUtf8(`${refusal}, then ${status}`));
    return 0;
  },

  /** Starts itself again without descriptors, and prints the exit code. */
  async "again-exhausted"(process) {
    const { timers } = await currentPlatform();
    const warm = process.startAgain(["copy-once"], {});
    await warm.write(encodeUtf8("x"));
    await warm.ended;
    const files = useUpDescriptors(process);
    const start = async () => await process.startAgain(["copy-once"], {}).ended;
    const code = await start().catch(() => 127);
    await timers.sleep(100);
    for (const file of files) closeSync(file);
    await process.stdout.write(encodeUtf8(String(code)));
    return 0;
  },

  /** Writes without end, reads the named pipe in the second argument if there is one, and exits at SIGTERM. */
  async stuck({ args: [, pipe], stdout, onSignal, exit }) {
    onSignal("SIGTERM", () => exit(130));
    const { disk } = await currentPlatform();
    const reading = pipe && disk.open(pipe, { readOnly: true }).read(new Uint8Array(1), 0);
    await keepAlive(Promise.all([reading, stdout.write(new Uint8Array(pipe ? 1 : 10_000_000).fill(120))]));
    return 0;
  },

  /** Tells how reading and writing fail. */
  async failures({ stdin, stdout, stderr }) {
    const byte = new Uint8Array(1);
    for (const use of [() => stdin.read(byte), () => stdout.write(byte)]) {
      const error = await use().then(() => null, (error: Error) => error);
      stderr.writeNow(encodeUtf8(`${error?.name}: ${error?.message}\n`));
    }
    return 0;
  },

  /** Waits for two SIGTERM and ends with 3. */
  async signal({ stdout, onSignal }) {
    let wake = () => {};
    const stop = onSignal("SIGTERM", () => wake());
    for (const word of ["ready", "once"]) {
      const signalled = new Promise<void>((resolve) => wake = resolve);
      await stdout.write(encodeUtf8(`${word}\n`));
      await keepAlive(signalled);
    }
    stop();
    return 3;
  },

  /** Lets an error escape and ends with 4 when it is told. */
  async uncaught(process) {
    const caught = new Promise<number>((resolve) => {
      process.onUncaught((error) => resolve((error as Error).message === "escaped" ? 4 : 1));
    });
    const { timers } = await currentPlatform();
    if (process.args[1] === "throw") timers.after(0, () => fail());
    else void Promise.reject(new Error("escaped"));
    return await keepAlive(caught);
  },

  /** Starts itself again: once to copy what it is sent, once to be killed. Says what came of it. */
  async again(process) {
    const copier = process.startAgain(["copy-once"], { SLUICE_TEST: "again" });
    await copier.write(encodeUtf8("through"));
    const target = new Uint8Array(100);
    const length = await copier.stdout.read(target);
    const copied = new TextDecoder().decode(target.subarray(0, length));
    const codes = [await copier.ended];
    const waiter = process.startAgain(["signal"], {});
    await waiter.stdout.read(target);
    waiter.signal("SIGSTOP");
    waiter.signal("SIGCONT");
    waiter.signal("SIGKILL");
    codes.push(await waiter.ended);
    waiter.signal("SIGTERM");
    await waiter.write(target);
    await process.stdout.write(encodeUtf8(JSON.stringify({ copied, codes })));
    return 0;
  },

  /** Starts itself again without its variables. */
  async "again-cleared"(process) {
    const child = process.startAgain(["copy-once"], {}, { clearsEnvironment: true, inheritsStdout: true });
    await child.write(encodeUtf8("x"));
    return await child.ended;
  },

  /** Like "again", when it is told. */
  async "again-later"(process) {
    await process.stdout.write(encodeUtf8("ready"));
    await process.stdin.read(new Uint8Array(1));
    return await modes["again"]!(process);
  },

  /** Copies one piece of stdin to stdout, with a variable before it. */
  async "copy-once"({ stdin, stdout, env }) {
    const target = new Uint8Array(100);
    const length = await stdin.read(target);
    await stdout.write(encodeUtf8(`${env("SLUICE_TEST")}: `));
    await stdout.write(target.subarray(0, length));
    return 9;
  },

  /** Holds the lock of the directory in the second argument until stdin ends. */
  async lock({ args, stdin, stdout }) {
    const { disk } = await currentPlatform();
    try {
      const lock = disk.lockDirectory(args[1]!);
      await stdout.write(encodeUtf8("held\n"));
      await stdin.read(new Uint8Array(1));
      lock.release();
      return 0;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      await stdout.write(encodeUtf8(`${error.code}: ${error.message}\n`));
      return 1;
    }
  },
};

function fail(): never {
  throw new Error("escaped");
}

/**
 * Opens files until no descriptor is left. Like a node, the program handles a signal first: otherwise Deno sets up
 * its signal handling some time after the start, and panics if it has no descriptor for that.
 */
function useUpDescriptors(process: Process): number[] {
  process.onSignal("SIGTERM", () => process.exit(130));
  const files: number[] = [];
  assert.throws(() => {
    while (true) files.push(openSync("/dev/null", "r"));
  });
  return files;
}

/** A promise alone does not keep a process running. */
async function keepAlive<T>(promise: Promise<T>): Promise<T> {
  const { timers } = await currentPlatform();
  const timer = timers.after(60_000, () => {});
  try {
    return await promise;
  } finally {
    timer.cancel();
  }
}

const process = await currentProcess();
process.exit(await modes[process.args[0]!]!(process));
