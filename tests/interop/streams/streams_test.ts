/**
 * A word count of Kafka Streams with exactly_once_v2, whose brokers and instances are killed with -9 while it counts:
 * each word must be counted from 1 to its number, without a gap and without a repetition.
 */

import assert from "node:assert/strict";
import { compileJava, mavenClassPath, smallJvm } from "../../../scripts/testing/java.ts";
import { createTopics } from "../../../src/client/admin/topics.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { startCluster, type TestCluster } from "../../harness/cluster.ts";
import { until } from "../../harness/eventually.ts";
import { runSluice } from "../../harness/sluice_command.ts";

const here = new URL(".", import.meta.url).pathname;
const WORDS = ["ant", "bee", "cat", "dog", "eel", "fox", "gnu", "hen"];
const ROUNDS = 2;
/** How long the counts may take to be complete once nothing fails any more. */
const TIMEOUT_MS = 180_000;

/** The class path and the compiled program; null without a JDK or without Maven's jars. */
async function compiled(): Promise<string | null> {
  const jars = await mavenClassPath(`${here}pom.xml`);
  return jars === null ? null : await compileJava(`${here}WordCount.java`, jars);
}

class Instances {
  readonly #classPath: string;
  readonly #bootstrap: string;
  readonly #running: Deno.ChildProcess[] = [];

  constructor(classPath: string, bootstrap: string) {
    this.#classPath = classPath;
    this.#bootstrap = bootstrap;
  }

  start(): void {
    const jvm = smallJvm(this.#classPath, 192);
    const args = [...jvm, "WordCount", this.#bootstrap, temporaryDirectory()];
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
class Writer {
  readonly expected = new Map<string, number>(WORDS.map((word) => [word, 0]));
  readonly #producer: Producer;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(nodes: TestCluster) {
    this.#producer = new Producer(nodes.client());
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

Deno.test({
  name: "streams: exactly_once_v2 counts every word once, whatever is killed",
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    const classPath = await compiled();
    if (classPath === null) return;
    await using nodes = await startCluster({
      configs: {
        "group.min.session.timeout.ms": "1000",
        "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500",
        "offsets.topic.num.partitions": "4",
        "transaction.state.log.num.partitions": "4",
      },
    });
    const configs = [["min.insync.replicas", "2"]] as const;
    await createTopics(
      nodes.client(),
      ["lines", "counts"].map((name) => ({ name, partitions: 2, replicationFactor: 3, configs })),
    );
    const instances = new Instances(classPath, nodes.bootstrap);
    try {
      const writer = new Writer(nodes);
      instances.start();
      instances.start();
      await new Promise((resolve) => setTimeout(resolve, 4_000));
      for (let round = 1; round <= ROUNDS; round++) {
        await nodes.kill(round);
        await new Promise((resolve) => setTimeout(resolve, 700));
        await instances.killOldest();
        instances.start();
        await nodes.start(round);
        await new Promise((resolve) => setTimeout(resolve, 1_500));
      }
      await writer.stop();
      const total = [...writer.expected.values()].reduce((sum, count) => sum + count, 0);
      let counts = new Map<string, number[]>();
      const areAllThere = async () => {
        counts = await committedCounts(nodes.bootstrap);
        return [...counts.values()].flat().length >= total;
      };
      await until(areAllThere, `${total} counts`, TIMEOUT_MS);
      for (const [word, count] of writer.expected) {
        assert.deepEqual(counts.get(word), Array.from({ length: count }, (_, index) => index + 1), word);
      }
    } finally {
      await instances.killAll();
    }
  },
});
