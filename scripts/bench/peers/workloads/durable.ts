/** One node on a real disk, with callers that wait for `acks=all`. Sluice has its defaults, and therefore syncs. */

import { CONFIGS } from "../cluster.ts";
import type { Figures } from "../figures.ts";
import { PYTHON } from "../load_client.ts";
import type { Peer } from "../peer.ts";
import { untilBrokers } from "../probe.ts";
import { COMPILERS, cpuSeconds, runClient, WARM_COMPILER_SHARE, watchCompilerShare } from "../process.ts";
import type { Timing } from "../steady_load.ts";
import { withTopic } from "../topics.ts";
import { inDirectory, type LifeWorkload } from "./life.ts";

const START_TIMEOUT_MS = 120_000;
const SEGMENT_BYTES = `${32 * 2 ** 20}`;

interface DurableLoad {
  readonly callers: number;
  readonly partitions: number;
  readonly recordBytes: number;
  readonly lingerMs: number;
  /** Whether Kafka has `flush.messages=1`, and so promises what Sluice does. */
  readonly isKafkaSynced: boolean;
}

async function measure(
  node: { readonly pid: number; readonly bootstrap: string; readonly topic: string },
  load: DurableLoad,
  seconds: number,
): Promise<Required<Pick<Figures, "recordsPerSecond" | "cpuPerRecordUs" | "p99Ms" | "compilerPercent">>> {
  const [cpuBefore, compilerShare] = [cpuSeconds([node.pid]), watchCompilerShare([node.pid], COMPILERS)];
  const words = [node.bootstrap, node.topic, load.callers, load.recordBytes, load.lingerMs, seconds];
  const args = ["-B", `${import.meta.dirname}/../clients/callers.py`, ...words.map(String)];
  const result = JSON.parse(await runClient(PYTHON, args, { timeoutMs: seconds * 1000 + START_TIMEOUT_MS }));
  return {
    recordsPerSecond: result.records / result.seconds,
    cpuPerRecordUs: (cpuSeconds([node.pid]) - cpuBefore) / result.records * 1e6,
    p99Ms: result.p99Ms,
    compilerPercent: 100 * compilerShare(),
  };
}

function run(peer: Peer, load: DurableLoad, { timing, isSynced }: { timing: Timing; isSynced: boolean }) {
  return inDirectory(async (directory): Promise<Figures> => {
    await peer.prepare(directory, { configs: CONFIGS });
    const broker = peer.spawn(directory, { configs: CONFIGS });
    try {
      await untilBrokers(broker.port, 1, START_TIMEOUT_MS);
      const bootstrap = `127.0.0.1:${broker.port}`;
      const topicConfigs = {
        "segment.bytes": SEGMENT_BYTES,
        "retention.bytes": SEGMENT_BYTES,
        ...isSynced && { "flush.messages": "1" },
      };
      return await withTopic(
        bootstrap,
        { partitions: load.partitions, topicConfigs },
        async (topic, admin) => {
          // A connected kafkajs client wakes up every millisecond.
          await admin.disconnect();
          const node = { pid: broker.pid, bootstrap, topic };
          let warmUpSeconds = 0;
          for (let isWarm = false; !isWarm && warmUpSeconds < timing.maxWarmUpSeconds;) {
            const { compilerPercent } = await measure(node, load, timing.windowSeconds);
            warmUpSeconds += timing.windowSeconds;
            isWarm = compilerPercent < 100 * WARM_COMPILER_SHARE;
          }
          return { ...await measure(node, load, timing.seconds), warmUpSeconds };
        },
      );
    } finally {
      await broker.kill();
    }
  });
}

function durableWorkload(name: string, title: string, load: DurableLoad): LifeWorkload {
  return {
    name: `durable-${name}`,
    title: `one node on a disk, \`acks=all\`, ${title}`,
    sides: { ours: "Sluice, synced", theirs: load.isKafkaSynced ? "Kafka, synced" : "Kafka, not synced" },
    pairSeconds: 240,
    run: (side, peers, timing) =>
      run(peers[side], load, { timing, isSynced: side === "theirs" && load.isKafkaSynced }),
  };
}

const small = { recordBytes: 300, lingerMs: 0 };

export const durableWorkloads: readonly LifeWorkload[] = [
  durableWorkload("one", "one caller", { ...small, callers: 1, partitions: 1, isKafkaSynced: true }),
  durableWorkload("many", "64 callers, 100 partitions", {
    ...small,
    callers: 64,
    partitions: 100,
    isKafkaSynced: false,
  }),
  durableWorkload("bulk", "2,000 records of 10 KB in flight, 12 partitions", {
    callers: 2000,
    partitions: 12,
    recordBytes: 10_000,
    lingerMs: 5,
    isKafkaSynced: true,
  }),
];
