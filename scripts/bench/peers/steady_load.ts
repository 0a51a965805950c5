/** Runs one continuous load on a cluster, and measures periods of it. */

import type { Cluster } from "./cluster.ts";
import type { LoadClient, LoadClients } from "./load_client.ts";
import { type CpuUse, DELETE_DELAY_MS, type Measurement, warmUpProblems } from "./measurement.ts";
import {
  COMPILERS,
  cpuSeconds,
  machineSeconds,
  peakBytes,
  resetPeak,
  sleep,
  watchThreads,
} from "./process.ts";
import { topicState, withTopic } from "./topics.ts";
import { type LoadWorkload, RECORD_BYTES } from "./workloads/under_load.ts";

/** The threads of HotSpot and of JavaScriptCore. */
const COLLECTORS = /^(GC Thread|G1 |HeapHelper|Heap Helper)/;
const CLEANUP_TIMEOUT_MS = 90_000;
/** What a cluster's metadata and log output may grow by during a run. */
const METADATA_BYTES = 16e6;

export interface Timing {
  /** The measured period. */
  readonly seconds: number;
  /** A period in which the warm-up is judged, or a setting is tried. */
  readonly windowSeconds: number;
  readonly maxWarmUpSeconds: number;
}

/** Measures the running load for the next `seconds`. */
export type Measure = (seconds: number) => Promise<Measurement>;

export interface Setup {
  readonly workload: LoadWorkload;
  readonly cluster: Cluster;
  readonly clients: LoadClients;
  readonly timing: Timing;
}

function watchCpu(pids: readonly number[]): (seconds: number) => CpuUse {
  const [before, threadsSince] = [cpuSeconds(pids), watchThreads(pids)];
  return (seconds) => {
    const threads = threadsSince();
    const coresOf = (names: RegExp) =>
      threads.filter(({ name }) => names.test(name)).reduce((sum, thread) => sum + thread.seconds, 0) /
      seconds;
    return {
      cores: (cpuSeconds(pids) - before) / seconds,
      compilerCores: coresOf(COMPILERS),
      collectorCores: coresOf(COLLECTORS),
      busiestThreadCores: Math.max(...threads.map((thread) => thread.seconds)) / seconds,
    };
  };
}

interface RunningLoad {
  readonly cluster: Cluster;
  readonly client: LoadClient;
  readonly topic: string;
  readonly emptyBytes: number;
}

async function measurePeriod(load: RunningLoad, wantedSeconds: number): Promise<Measurement> {
  const { cluster, client, topic } = load;
  resetPeak(cluster.pids);
  const offsetsBefore = await topicState(cluster.bootstrap, topic);
  const first = await client.sample();
  const [startMs, machineBefore] = [performance.now(), machineSeconds()];
  const [brokerCpu, clientCpu] = [watchCpu(cluster.pids), watchCpu([client.pid])];
  await sleep(wantedSeconds * 1000);
  const last = await client.sample();
  const [seconds, machine] = [(performance.now() - startMs) / 1000, machineSeconds()];
  const cpu = { brokers: brokerCpu(seconds), client: clientCpu(seconds) };
  const offsets = await topicState(cluster.bootstrap, topic);
  return {
    ...last,
    ...cpu,
    seconds,
    machine: {
      cores: machine.cores,
      busyCores: machine.cores - (machine.idle - machineBefore.idle) / seconds,
      ioWaitCores: (machine.ioWait - machineBefore.ioWait) / seconds,
    },
    producedRecords: last.producedRecords - first.producedRecords,
    backlogRecords: last.backlogRecords - first.backlogRecords,
    appendedRecords: offsets.end - offsetsBefore.end,
    deletedRecords: offsets.start - offsetsBefore.start,
    underReplicatedPartitions: offsets.underReplicatedPartitions,
    diskBytes: cluster.diskBytes() - load.emptyBytes,
    peakRssBytes: peakBytes(cluster.pids),
  };
}

/** Runs `task` while the load runs on a new topic. Resolves when the topic's files are gone, so that no work is left. */
export async function withLoad<T>(setup: Setup, task: (measure: Measure) => Promise<T>): Promise<T> {
  const { workload, cluster } = setup;
  const { partitions, segmentBytes, retentionBytes } = workload;
  const client = setup.clients[workload.client];
  const connection = workload.isTls === true
    ? cluster.tlsConnection
    : { "bootstrap.servers": cluster.bootstrap };
  // At a low fixed rate, it would take minutes until retention has something to delete.
  const prefillRecords = workload.recordsPerSecond === undefined
    ? 0
    : Math.round(partitions * (retentionBytes + segmentBytes) / RECORD_BYTES);
  const topicConfigs = {
    "segment.bytes": `${segmentBytes}`,
    "retention.bytes": `${retentionBytes}`,
    "file.delete.delay.ms": `${DELETE_DELAY_MS}`,
  };
  const emptyBytes = cluster.diskBytes();
  const shape = { partitions, replicationFactor: workload.nodes, topicConfigs };
  const result = await withTopic(cluster.bootstrap, shape, async (topic, admin) => {
    // A connected kafkajs client wakes up every millisecond.
    await admin.disconnect();
    await client.send({
      ...workload,
      command: "start",
      connection,
      topic,
      recordBytes: RECORD_BYTES,
      prefillRecords,
    });
    try {
      return await task((seconds) => measurePeriod({ cluster, client, topic, emptyBytes }, seconds));
    } finally {
      await client.send({ command: "stop" });
    }
  });
  const endMs = performance.now() + CLEANUP_TIMEOUT_MS;
  while (cluster.diskBytes() > emptyBytes + METADATA_BYTES) {
    if (performance.now() > endMs) {
      throw new Error(`${cluster.name} did not remove the files of a deleted topic`);
    }
    await sleep(250);
  }
  return result;
}

/** Resolves after the first warm window once retention has begun to delete, or at the time limit. */
export async function warmUp(measure: Measure, timing: Timing): Promise<number> {
  let [seconds, isDeleting] = [0, false];
  while (true) {
    const window = await measure(timing.windowSeconds);
    seconds += window.seconds;
    isDeleting ||= window.deletedRecords > 0;
    if (isDeleting && warmUpProblems(window).length === 0 || seconds >= timing.maxWarmUpSeconds) {
      return seconds;
    }
  }
}

/** Warms up and measures. If compilation resumes during the measured period, that period counts as warm-up too. */
export async function measureSteadyState(measure: Measure, timing: Timing) {
  let warmUpSeconds = await warmUp(measure, timing);
  while (true) {
    const measured = await measure(timing.seconds);
    if (warmUpProblems(measured).length === 0 || warmUpSeconds >= timing.maxWarmUpSeconds) {
      return { measured, warmUpSeconds };
    }
    warmUpSeconds += measured.seconds;
  }
}
