/** Transactions: what they cost beside the same work without, how long a commit takes, many producers at once. */

import { commits, consumerPerformance, producerPerformance } from "../clients.ts";
import type { Figures } from "../figures.ts";
import { withTopic } from "../topics.ts";
import { type Bench, costOf, type Target, WARM_UP, type Workload } from "../workload.ts";

const RECORD_BYTES = 1000;
/** So many that a run takes some seconds: a machine's speed changes within one. */
const RECORDS = 1_000_000;
const COMMIT_EVERY_MS = 100;

/**
 * The same producer with transactions, and without them before and after that, because a machine is not as fast all the
 * time; and two readers of what the first has left.
 */
async function produceAndConsume(target: Target, bench: Bench): Promise<Figures> {
  const { bootstrap } = target;
  const { clients } = bench;
  const records = Math.round(RECORDS * bench.scale);
  const gigabytes = records * RECORD_BYTES / 1e9;
  const load = { bootstrap, records, recordBytes: RECORD_BYTES, acks: "all" } as const;
  const plain = () =>
    withTopic(bootstrap, { partitions: 1 }, (topic) => producerPerformance(clients, { ...load, topic }));
  const before = await plain();
  const figures = await withTopic(bootstrap, { partitions: 1 }, async (topic) => {
    const { result, cost } = await costOf(
      target,
      () => producerPerformance(clients, { ...load, topic, commitEveryMs: COMMIT_EVERY_MS }),
    );
    const reading = { bootstrap, topic, records };
    const all = await consumerPerformance(clients, reading);
    const committed = await consumerPerformance(clients, { ...reading, committed: true });
    return {
      produceMBps: result.recordsPerSecond * RECORD_BYTES / 1e6,
      produceCpuPerGB: cost.cpuSeconds / gigabytes,
      consumeMBps: committed * RECORD_BYTES / 1e6,
      ofUncommitted: committed / all,
      peakRssMiB: cost.peakRssMiB,
    };
  });
  const after = await plain();
  const without = (before.recordsPerSecond + after.recordsPerSecond) / 2 * RECORD_BYTES / 1e6;
  return { ...figures, ofIdempotent: figures.produceMBps / without };
}

/** How transactions of some records are committed. */
interface Committing {
  readonly producers: number;
  readonly transactions: number;
  readonly everyMs: number;
  readonly partitions: number;
  readonly replicationFactor: number;
}

async function commit(target: Target, bench: Bench, load: Committing): Promise<Figures> {
  const { bootstrap } = target;
  const transactions = Math.max(1, Math.round(load.transactions * bench.scale));
  return await withTopic(bootstrap, load, async (topic) => {
    const { result, cost } = await costOf(
      target,
      () =>
        commits(bench.clients, {
          ...load,
          bootstrap,
          topic,
          transactions,
          recordsEach: 10,
          recordBytes: RECORD_BYTES,
        }),
    );
    return {
      transactionsPerSecond: result.transactionsPerSecond,
      commitP50Ms: result.commitP50Ms,
      commitP99Ms: result.commitP99Ms,
      transactionP50Ms: result.wholeP50Ms,
      transactionP99Ms: result.wholeP99Ms,
      requestCpuMicros: cost.cpuSeconds / (load.producers * transactions) * 1e6,
      peakRssMiB: cost.peakRssMiB,
    };
  });
}

/** On one broker. */
export const transactionWorkloads: readonly Workload[] = [
  {
    name: "transactions",
    title: "1 KB records in transactions, a commit every 100 ms",
    on: "broker",
    warmUp: WARM_UP / 4,
    share: 4,
    writesMB: 1000,
    runOn: produceAndConsume,
  },
  {
    name: "1000-transactions",
    title: "1,000 transactional producers at once, 10 records of 1 KB a commit",
    on: "broker",
    warmUp: WARM_UP,
    runOn: (target, bench) =>
      commit(target, bench, {
        producers: 1000,
        transactions: 5,
        everyMs: 0,
        partitions: 10,
        replicationFactor: 1,
      }),
  },
  {
    name: "400-commits",
    title: "1,000 transactional producers that commit 400 times a second together, 10 records of 1 KB each",
    on: "broker",
    warmUp: WARM_UP,
    runOn: (target, bench) =>
      commit(target, bench, {
        producers: 1000,
        transactions: 5,
        everyMs: 2500,
        partitions: 10,
        replicationFactor: 1,
      }),
  },
];

/** On three brokers. */
export const replicatedTransactions: Workload = {
  name: "three-brokers-commits",
  title: "three brokers, 3 replicas, a commit every 100 ms, 10 records of 1 KB each",
  on: "cluster",
  warmUp: WARM_UP,
  runOn: (target, bench) =>
    commit(target, bench, {
      producers: 1,
      transactions: 100,
      everyMs: COMMIT_EVERY_MS,
      partitions: 3,
      replicationFactor: 3,
    }),
};
