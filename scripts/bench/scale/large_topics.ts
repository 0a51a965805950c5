/**
 * Runs the workloads with large topics on one Sluice node, and then on one Kafka node with the same configs.
 *
 * The configs have no delays before compaction and deletion. Kafka repeats a workload until
 * its JIT compiler uses under 5% of its CPU time, and the last run counts. The other client sends a request every 10
 * ms, also while the topic is filled.
 */

import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { createTopic, freshTopic } from "../../../tests/harness/requests.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { prepareJava } from "../../golden/java.ts";
import { kafkaPeer } from "../peers/kafka_peer.ts";
import type { Peer, PeerProcess } from "../peers/peer.ts";
import { untilBrokers } from "../peers/probe.ts";
import { sleep, WARM_COMPILER_SHARE, watchCompilerShare } from "../peers/process.ts";
import { sluicePeer } from "../peers/sluice_peer.ts";
import { fullRate, type LargeTopicLoad, largeTopicLoads } from "./large_topic_loads.ts";

/** Background work starts as soon as it is due, so that the figures show the work and not its timers. */
const CONFIGS = {
  "log.cleaner.backoff.ms": "100",
  "log.retention.check.interval.ms": "500",
  "log.segment.delete.delay.ms": "0",
  "log.initial.task.delay.ms": "0",
};

const MAX_RUNS = 5;

interface Options {
  readonly program: string;
  readonly only: RegExp;
  readonly withKafka: boolean;
  /** Replaces the workloads with one run of Sluice at the highest rate. */
  readonly minutes: number | undefined;
}

export async function measureLargeTopics({ program, only, withKafka, minutes }: Options): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "sluice-large-topics-" });
  try {
    const sluice = await sluicePeer({ form: "executable", executable: program });
    const loads = minutes === undefined
      ? largeTopicLoads.filter(({ name }) => only.test(name))
      : [fullRate(minutes)];
    await measurePeer(sluice, loads, `${directory}/sluice`);
    if (withKafka && minutes === undefined) {
      await measurePeer(kafkaPeer(await prepareJava(directory)), loads, `${directory}/kafka`);
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

async function measurePeer(peer: Peer, loads: readonly LargeTopicLoad[], directory: string): Promise<void> {
  await peer.prepare(directory, { configs: CONFIGS });
  const broker = peer.spawn(directory, { configs: CONFIGS });
  try {
    await untilBrokers(broker.port, 1, 120_000);
    for (const load of loads) {
      const { figure, waitMs, compilerShare } = await measureWarm(load, broker, directory);
      const remarks = [`another client waited up to ${Math.round(waitMs)} ms`];
      if (compilerShare >= WARM_COMPILER_SHARE) {
        remarks.push(`not warm: the JIT compiler used ${Math.round(100 * compilerShare)}% of the CPU time`);
      }
      console.log(`${peer.name}: ${load.name}: ${figure.toFixed(2)}; ${remarks.join("; ")}`);
    }
  } finally {
    await broker.kill();
  }
}

/** Runs a short workload at least twice, and any workload until a JVM is warm. The last run counts. */
async function measureWarm(load: LargeTopicLoad, broker: PeerProcess, directory: string) {
  for (let runs = 1;; runs++) {
    const watched = watchCompilerShare([broker.pid]);
    const result = await measureLoad(load, broker, directory);
    const compilerShare = watched();
    const isWarm = compilerShare < WARM_COMPILER_SHARE && (runs > 1 || !load.isRepeated);
    if (isWarm || runs === MAX_RUNS) return { ...result, compilerShare };
  }
}

async function measureLoad(load: LargeTopicLoad, { pid, port }: PeerProcess, directory: string) {
  using client = await WireClient.connect({ host: "127.0.0.1", port });
  const topicNames: string[] = [];
  const newTopic = async (configs: Record<string, string>) => {
    topicNames.push(freshTopic("large"));
    await createTopic(client, topicNames.at(-1)!, { configs });
    // Kafka responds before its broker leads the partition.
    await sleep(500);
    return topicNames.at(-1)!;
  };
  // The other client has its own thread, so that it does not wait while this one builds batches.
  const other = new Worker(import.meta.resolve("./other_client.ts"), { type: "module" });
  let waitMs = 0;
  other.onmessage = ({ data }) => waitMs = data;
  other.postMessage(port);
  const figure = await load.run({ client, pid, directory, newTopic }).finally(() => other.terminate());
  await client.send(deleteTopics, 5, { topicNames, timeoutMs: 30_000 });
  return { figure, waitMs };
}
