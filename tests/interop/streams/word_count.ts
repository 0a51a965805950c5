/** Runs WordCount.java, writes its input, and checks its counts. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { compileJava, mavenClassPath, smallJvm } from "../../../scripts/testing/java.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { until } from "../../harness/eventually.ts";
import { javaLibraries } from "../../harness/requirements.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const here = fileURLToPath(new URL(".", import.meta.url));
const WORDS = ["ant", "bee", "cat", "dog", "eel", "fox", "gnu", "hen"];
/** How long the counts may take to be complete once nothing fails any more. */
const TIMEOUT_MS = 180_000;

const jars = await mavenClassPath(`${here}pom.xml`);
export const KAFKA_STREAMS = javaLibraries("Kafka Streams", jars);

/** Compiles the application, and returns its class path. */
export function compiled(): Promise<string> {
  if (jars === null) throw new Error("Maven cannot resolve Kafka Streams");
  return compileJava(`${here}WordCount.java`, jars);
}

export class Instances {
  readonly #classPath: string;
  readonly #bootstrap: string;
  readonly #protocol: string;
  readonly #running: Deno.ChildProcess[] = [];

  constructor(classPath: string, bootstrap: string, protocol: "classic" | "streams") {
    this.#protocol = protocol;
    this.#classPath = classPath;
    this.#bootstrap = bootstrap;
  }

  start(): void {
    const jvm = smallJvm(this.#classPath, 192);
    const args = [...jvm, "WordCount", this.#bootstrap, temporaryDirectory(), this.#protocol];
    this.#running.push(new Deno.Command("java", { args, stdout: "null", stderr: "null" }).spawn());
  }

  /** Kills the one that has run longest. */
  async killOldest(): Promise<void> {
    const oldest = this.#running.shift();
    oldest?.kill("SIGKILL");
    await oldest?.status;
  }

  async killAll(): Promise<void> {
    while (this.#running.length > 0) await this.killOldest();
  }
}

/** Sends lines until it is told to stop, and knows how often each word was in them. */
export class Writer {
  readonly expected = new Map<string, number>(WORDS.map((word) => [word, 0]));
  readonly #producer: Producer;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(cluster: Cluster) {
    this.#producer = new Producer(cluster);
    this.#done = this.#run();
  }

  async #run(): Promise<void> {
    for (let line = 0; !this.#isStopped; line++) {
      const words = [0, 3, 5].map((step) => WORDS[(line * (step + 1) + step) % WORDS.length]!);
      for (const word of words) this.expected.set(word, this.expected.get(word)! + 1);
      await this.#producer.send("lines", { key: null, value: new TextEncoder().encode(words.join(" ")) });
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    await this.#producer.close();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }
}

/** Every count that was committed, by its word, in order. */
async function committedCounts(bootstrap: string): Promise<Map<string, number[]>> {
  const words = ["consume", "counts", "--committed", "--from", "start", "--exit", "--format", "json"];
  const { stdout, stderr, code } = await runSluice(words, { env: { SLUICE_BOOTSTRAP: bootstrap } });
  assert.equal(code, 0, stderr);
  const counts = new Map<string, number[]>(WORDS.map((word) => [word, []]));
  for (const line of stdout.trim().split("\n").filter((one) => one !== "")) {
    const { key, value } = JSON.parse(line);
    counts.get(key)!.push(Number(value));
  }
  return counts;
}

/** Waits for all counts. Each word must be counted from 1 to its number, without a gap and without a repetition. */
export async function assertCounts(bootstrap: string, expected: ReadonlyMap<string, number>): Promise<void> {
  const total = [...expected.values()].reduce((sum, count) => sum + count, 0);
  let counts = new Map<string, number[]>();
  const areAllThere = async () => {
    counts = await committedCounts(bootstrap);
    return [...counts.values()].flat().length >= total;
  };
  await until(areAllThere, `${total} counts`, TIMEOUT_MS);
  for (const [word, count] of expected) {
    assert.deepEqual(counts.get(word), Array.from({ length: count }, (_, index) => index + 1), word);
  }
}
