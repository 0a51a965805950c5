/**
 * Words are counted while instances of the application and their broker are killed (SIGKILL) again and again, and
 * instances sleep until others have their work. Their stores on disk are wiped, corrupt and replaced by old copies. In
 * the end each count was written exactly once and in its order. SLUICE_CRASH_ROUNDS and SLUICE_CRASH_SEED choose how
 * often and how.
 */

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Prng } from "../../simulator/prng.ts";
import { startBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { eventually } from "../../harness/eventually.ts";
import { spawnCommand } from "../../harness/sluice_command.ts";
import { committedRecords, createStreamTopics, store, type TextRecord } from "../../harness/stream_world.ts";
import { TEST_SEED } from "../../harness/sample.ts";

const rounds = Number(Deno.env.get("SLUICE_CRASH_ROUNDS") ?? 3);
const seed = Number(Deno.env.get("SLUICE_CRASH_SEED") ?? TEST_SEED);
const application = fileURLToPath(new URL("count_words.ts", import.meta.url));

const SESSION_TIMEOUT_MS = 2_000;
/** Every other seed has copies of stores, which must neither lack a record nor have one twice. */
const STANDBY_REPLICAS = seed % 2;

const words = Array.from({ length: 20 }, (_, index) => `word${index}`);

/** An instance of the application as a process of its own. */
class Instance {
  readonly #bootstrap: string;
  readonly #stateDir = Deno.makeTempDirSync();
  /** What all its processes have said. */
  said = "";
  #child: Deno.ChildProcess;
  #output: Promise<void>;

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap;
    this.#child = this.#start();
    this.#output = this.#listen();
  }

  async #listen(): Promise<void> {
    const { stdout, stderr, status } = this.#child;
    const said = new WritableStream<Uint8Array>({
      write: (bytes) => void (this.said += new TextDecoder().decode(bytes)),
    });
    await Promise.all([stdout.pipeTo(new WritableStream()), stderr.pipeTo(said), status]);
  }

  #start(): Deno.ChildProcess {
    const flags = ["-b", this.#bootstrap, "--session-timeout", `${SESSION_TIMEOUT_MS}ms`, "--timeout", "30s"];
    flags.push("--standby-replicas", `${STANDBY_REPLICAS}`, "--state-dir", this.#stateDir);
    // A cache of a few rows makes it read them from the disk.
    flags.push("--set", "statestore.cache.max.bytes=1000");
    return spawnCommand(["stream", "run", application, ...flags]);
  }

  /** Ends it, and resolves with what it has said. */
  async end(signal: Deno.Signal): Promise<string> {
    this.#child.kill(signal);
    await this.#output;
    return this.said;
  }

  /** Stops it until the others have its tasks; then it wakes and knows nothing of that. */
  async freeze(): Promise<void> {
    this.#child.kill("SIGSTOP");
    await new Promise((resolve) => setTimeout(resolve, 1.5 * SESSION_TIMEOUT_MS));
    this.#child.kill("SIGCONT");
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#stateDir, { recursive: true });
  }

  /** `harm` is called with each file of its stores while it is down. */
  async killAndRestart(
    harm: (path: string) => void = () => {},
    signal: Deno.Signal = "SIGKILL",
  ): Promise<void> {
    await this.end(signal);
    for (const entry of readdirSync(this.#stateDir, { recursive: true, encoding: "utf8" })) {
      if (entry.includes("state.sqlite")) harm(`${this.#stateDir}/${entry}`);
    }
    this.#child = this.#start();
    this.#output = this.#listen();
  }
}

Deno.test({
  name:
    `crash: word counts stay exactly-once after ${rounds} kills of application instances and their broker (seed ${seed})`,
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    const random = new Prng(seed);
    const below = (bound: number) => Math.floor(random.next() * bound);
    const configs = { "group.min.session.timeout.ms": 500, "group.initial.rebalance.delay.ms": 0 };
    await using broker = await startBroker({ configs });
    using cluster = clientOf([broker.address], { connectTimeoutMs: 60_000 });
    await createStreamTopics(cluster, { lines: 3, counts: 1 });
    const bootstrap = `${broker.address.host}:${broker.address.port}`;
    using first = new Instance(bootstrap);
    using second = new Instance(bootstrap);
    const instances = [first, second];
    const totals = new Map<string, number>();
    const write = async () => {
      const lines = Array.from({ length: 200 }, (_, index): TextRecord => {
        const line = Array.from({ length: 3 }, () => words[below(words.length)]!);
        for (const word of line) totals.set(word, (totals.get(word) ?? 0) + 1);
        return [`${index}`, line.join(" ")];
      });
      await store(cluster, "lines", lines);
    };
    const checkAll = async () => {
      const written = Map.groupBy(await committedRecords(cluster, "counts"), ([word]) => word);
      for (const [word, total] of totals) {
        const counts = (written.get(word) ?? []).map(([, count]) => Number(count));
        assert.deepEqual(counts, Array.from({ length: total }, (_, index) => index + 1), word);
      }
    };
    await write();
    await eventually(checkAll, 120_000);
    for (let round = 0; round < rounds; round++) {
      const writing = write();
      await new Promise((resolve) => setTimeout(resolve, below(500)));
      if (round % 3 === 2) {
        await broker.kill();
        await broker.start();
      } else if (round % 3 === 1) await instances[0]!.freeze();
      else await instances[Math.floor(round / 3) % 2]!.killAndRestart();
      await writing;
    }
    await eventually(checkAll, 120_000);
    const old = new Map<string, Uint8Array>();
    const change = (edit: (bytes: Uint8Array) => Uint8Array) => (path: string) =>
      Deno.writeFileSync(path, edit(Deno.readFileSync(path)));
    const harms: readonly (readonly [(path: string) => void, Deno.Signal])[] = [
      [(path) => old.set(path, Deno.readFileSync(path)), "SIGTERM"],
      [(path) => Deno.writeFileSync(path, old.get(path) ?? new Uint8Array(0)), "SIGKILL"],
      [change((bytes) => bytes.subarray(0, below(bytes.length))), "SIGKILL"],
      [(path) => Deno.removeSync(path), "SIGKILL"],
    ];
    const restartAll = async (harm: (path: string) => void, signal: Deno.Signal) => {
      const writing = write();
      await Promise.all(instances.map((instance) => instance.killAndRestart(harm, signal)));
      await writing;
      await write();
      await eventually(checkAll, 120_000);
    };
    // The key of a row changes, so that no look-up would find it.
    const changeKeys = change((bytes) =>
      bytes.map((byte, at) => byte === 0x77 && bytes[at + 1] === 0x6f ? 0x76 : byte)
    );
    const noticed = /restoring the stores of task .* is corrupt: checksum mismatch/;
    // An instance that stops in a rebalance saves no rows, and may get other tasks afterwards. So this is repeated.
    for (let attempt = 0; !noticed.test(first.said + second.said); attempt++) {
      assert.ok(attempt < 10, `no instance noticed a changed key:\n${first.said}${second.said}`);
      await restartAll(changeKeys, "SIGTERM");
    }
    for (const [harm, signal] of harms) await restartAll(harm, signal);
    for (const instance of instances) assert.doesNotMatch(await instance.end("SIGTERM"), /bug in Sluice/);
  },
});
