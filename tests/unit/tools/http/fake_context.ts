/** The context of an HTTP server without a node: counts are what a test says, time is what it makes of it. */

import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import type { HttpContext } from "../../../../src/tools/http/context.ts";
import { HttpLoad } from "../../../../src/tools/http/load.ts";
import type {
  ApiSample,
  GroupSample,
  HistogramSample,
  MetricsSource,
  PartitionSample,
} from "../../../../src/common/metrics/samples.ts";
import { BrokerCounters, Traffic } from "../../../../src/common/metrics/traffic.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";

export function histogramOf(...counts: number[]): HistogramSample {
  return { boundsMs: [1, 10, 100].slice(0, counts.length - 1), counts, sumMs: 0 };
}

export function apiOf(name: string, requests: number, total: HistogramSample): ApiSample {
  const nothing = histogramOf(0, 0);
  const phases = { queue: nothing, local: nothing, remote: nothing, response_queue: nothing, send: nothing };
  return { name, requests, requestBytes: 0, responseBytes: 0, total, phases, errors: new Map() };
}

export function partitionOf(
  topic: string,
  partition: number,
  traffic: Partial<Traffic> = {},
): PartitionSample {
  return {
    topic,
    partition,
    isLeader: true,
    isUnderReplicated: false,
    isUnderMinIsr: false,
    isAtMinIsr: false,
    isReassigning: false,
    isOffline: false,
    damage: [],
    logStartOffset: 0,
    highWatermark: 0,
    hasLateTransaction: false,
    isAlerting: false,
    logEndOffset: 0,
    sizeBytes: 0,
    traffic: { ...new Traffic(), ...traffic },
    followerLags: [],
    waitingFetches: 0,
    directory: "/data",
  };
}

export function groupOf(groupId: string, ...lags: number[]): GroupSample {
  const partitions = lags.map((lag, partition) => ({
    topic: "t",
    partition,
    committedOffset: 0,
    lag,
    lagSeconds: lag < 0 ? -1 : lag,
  }));
  return {
    groupId,
    state: "Stable",
    members: 1,
    partitions,
    lags: lags.map((lag) => lag < 0 ? null : lag),
    unknownPartitions: lags.filter((lag) => lag < 0).length,
  };
}

const nobody: MetricsSource = {
  clients: () => [],
  users: () => [],
  apis: () => [],
  connections: () => ({ open: 0, opened: 0, refused: 0, protocolErrors: 0, logins: 0, failedLogins: 0 }),
  counters: () => new BrokerCounters(),
  partitions: () => [],
  offsetsOf: () => undefined,
  rows: { partition: [], group: [] },
  broker: () => [],
  groups: () => [],
  readMissingLags: () => null,
  disks: () => [],
  quorum: () => null,
  gossip: () => null,
  certificates: () => null,
  controller: () => null,
  uncleanElections: () => 0,
  process: () => ({
    cpuUserSeconds: 0,
    cpuSystemSeconds: 0,
    residentBytes: 0,
    heapUsedBytes: 0,
    heapTotalBytes: 0,
    externalBytes: 0,
    loopDelay: histogramOf(0, 0),
    longestTurns: new Map([["Produce", 12]]),
  }),
  schemaHelpers: () => ({ helpers: 0, waiting: 0, jobs: 0, atLimit: 0, atDeadline: 0, failed: 0 }),
  http: () => ({ active: 0, responses: new Float64Array(6) }),
  throttles: () => new Map(),
};

/** A context with these counts; `time.nowMs` is its clock, and `time.yields` counts the turns that others got. */
export function fakeContext(
  metrics: Partial<MetricsSource>,
  settings: Parameters<typeof BrokerConfig.of>[0] = {},
): { readonly context: HttpContext; readonly time: { nowMs: number; yields: number } } {
  const time = { nowMs: 0, yields: 0 };
  const context = {
    node: {
      id: 1,
      clusterId: "c",
      version: "0",
      roles: ["broker"] as const,
      startedMs: 0,
    },
    config: BrokerConfig.of(settings),
    clock: { monotonicMs: () => time.nowMs, wallMs: () => 1_000_000 + time.nowMs },
    timers: {
      yield: () => {
        time.yields++;
        return Promise.resolve();
      },
    } as HttpContext["timers"],
    random: {} as HttpContext["random"],
    logger: silentLogger,
    stopping: new AbortController().signal,
    image: () => emptyImage("c"),
    clientOptions: () => {
      throw new Error("this context has no cluster");
    },
    hasHostAcls: () => false,
    delayStop: () => {},
    cluster: () => {
      throw new Error("these tests need no cluster");
    },
    registry: () => {
      throw new Error("these tests need no schema registry");
    },
    metrics: { ...nobody, ...metrics },
    health: { checks: () => [] },
    load: new HttpLoad(
      { maxRequests: 100, maxQueuedBytes: 1_000_000 },
      { monotonicMs: () => 0, wallMs: () => 0 },
    ),
    past: () => ({ times: [], series: {} }),
    sampler: () => {
      throw new Error("these tests need no sampler");
    },
    takeMaxLoopDelayMs: () => 0,
    demo: null,
  };
  return { context, time };
}
