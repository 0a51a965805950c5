/**
 * Builds snapshots of a node's current activity on demand, for `GET /live` and the dashboard. Rates are computed from
 * the difference between two samples of the counters.
 */

import { sum } from "../../../common/core/collections/lists.ts";
import { getOrCreate } from "../../../common/core/collections/maps.ts";
import { totalLag } from "../../../common/core/lag.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { mapSteps, type PlainSteps } from "../../../common/core/work/steps.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { maxLagSeconds } from "../../../common/metrics/catalog.ts";
import { collect } from "./collect.ts";
import type { HttpContext } from "../context.ts";
import type {
  LatencyPercentiles,
  LiveApi,
  LiveBroker,
  LiveGroup,
  LivePartition,
  LiveProcess,
  LiveQuorum,
  LiveSnapshot,
  LiveTopic,
  NodeTraffic,
  TrafficRates,
} from "./live.ts";
import { PartitionTotals } from "../../../common/metrics/partition_totals.ts";
import type { Traffic } from "../../../common/metrics/traffic.ts";
import type {
  ApiSample,
  GroupSample,
  HistogramSample,
  PartitionSample,
  ProcessSample,
  QuorumSample,
} from "../../../common/metrics/samples.ts";

/** How long a snapshot is cached and shared between requests, in milliseconds. */
const SHARED_FOR_MS = 900;
/**
 * The approximate period over which rates are measured, in milliseconds. If the previous sample is older, the period
 * reaches back to that sample.
 */
const WINDOW_MS = 4_000;
/** Rates over a longer period than this are not current. */
const MAX_WINDOW_MS = 20_000;
const MEASURE_MS = 1_000;

type Counted = Pick<Traffic, "bytesIn" | "bytesOut" | "recordsIn" | "recordsOut">;

/** The counters that rates are computed from. */
interface CounterSample {
  readonly atMs: number;
  readonly traffic: Counted;
  readonly partitions: ReadonlyMap<string, Counted>;
  readonly apis: ReadonlyMap<string, CountedApi>;
  readonly cpuSeconds: number;
}

interface CountedApi {
  readonly requests: number;
  readonly errors: number;
  readonly boundsMs: HistogramSample["boundsMs"];
  readonly counts: readonly number[];
}

/**
 * The dependencies of the recorder. `takeMaxLoopDelayMs` returns the longest event loop delay since its previous call.
 */
export interface LiveParts {
  readonly context: Omit<HttpContext, "live" | "past">;
  readonly takeMaxLoopDelayMs: () => number;
}

export class LiveRecorder {
  readonly #parts: LiveParts;
  #samples: CounterSample[] = [];
  #last: LiveSnapshot | null = null;
  #making: Promise<LiveSnapshot> | null = null;

  constructor(parts: LiveParts) {
    this.#parts = parts;
  }

  /** Like {@link snapshot}, but first measures for a second if no recent snapshot gives a baseline for the rates. */
  async currentSnapshot(): Promise<LiveSnapshot> {
    const first = await this.snapshot();
    if ((first.windowMs || first.uptimeMs) <= MAX_WINDOW_MS) return first;
    await this.#parts.context.timers.sleep(MEASURE_MS);
    return await this.snapshot();
  }

  /** Returns a snapshot of the node's current activity. A recent snapshot is reused. */
  snapshot(): Promise<LiveSnapshot> {
    const { clock } = this.#parts.context;
    const newest = this.#samples.at(-1);
    if (this.#last !== null && newest !== undefined && clock.monotonicMs() - newest.atMs < SHARED_FOR_MS) {
      return Promise.resolve(this.#last);
    }
    this.#making ??= this.#run().finally(() => this.#making = null);
    return this.#making;
  }

  async #run(): Promise<LiveSnapshot> {
    return await runSteps(this.#make(), { loop: this.#parts.context, what: "GET /live" });
  }

  *#make(): PlainSteps<LiveSnapshot> {
    const { context, takeMaxLoopDelayMs } = this.#parts;
    const { metrics, clock, node } = context;
    const totals = new PartitionTotals();
    const partitions = yield* collect(metrics.partitions(), (one) => totals.add(one));
    const groups = yield* collect(metrics.groups());
    const counted = yield* mapSteps(partitions, (one) => [keyOf(one), countedOf(one.traffic)] as const);
    const apis = [...metrics.apis()];
    const process = metrics.process();
    const now = sampleOf(clock.monotonicMs(), metrics.counters().traffic, new Map(counted), {
      apis,
      cpuSeconds: process.cpuUserSeconds + process.cpuSystemSeconds,
    });
    const before = this.#addSampleAndFindBaseline(now);
    const seconds = before === null ? 0 : (now.atMs - before.atMs) / 1000;
    const image = context.image();
    const rates = new Rates(now, before, seconds);
    const liveApis = apis.map(({ name }) => rates.api(name));
    const livePartitions = yield* mapSteps(partitions, (one) => livePartition(one, rates));
    const placed = yield* placedReplicas(image);
    const liveGroups = yield* mapSteps(groups, groupOf);
    this.#last = {
      atMs: clock.wallMs(),
      windowMs: Math.round(seconds * 1000),
      nodeId: node.id,
      clusterId: node.clusterId,
      version: node.version,
      uptimeMs: Math.max(0, clock.wallMs() - node.startedMs),
      totals: {
        ...rates.total(),
        requestsPerSecond: sum(liveApis.map((api) => api.requestsPerSecond)),
        errorsPerSecond: sum(liveApis.map((api) => api.errorsPerSecond)),
        connections: metrics.connections().open,
        partitions: totals.partitions,
        leaders: totals.leaders,
        underReplicated: totals.underReplicated,
        underMinIsr: totals.underMinIsr,
        topics: image.topics.byId.size,
        offline: placed.offline,
      },
      produce: rates.latency("Produce"),
      fetch: rates.latency("Fetch"),
      apis: liveApis.filter((api) => api.requestsPerSecond > 0),
      topics: topicsOf(partitions, livePartitions),
      groups: liveGroups,
      brokers: brokersOf(image, { nodeId: node.id, placed }),
      quorum: quorumOf(metrics.quorum()),
      disks: metrics.disks(totals).map(({ path, totalBytes, freeBytes, logBytes, isFull }) => ({
        path,
        totalBytes,
        freeBytes,
        logBytes,
        isFull,
      })),
      process: processOf(process, { now, before }, takeMaxLoopDelayMs()),
    };
    return this.#last;
  }

  /** Adds `now` to the list of samples, and returns the earlier sample from which rates are measured. */
  #addSampleAndFindBaseline(now: CounterSample): CounterSample | null {
    this.#samples = this.#samples.filter((one, index, all) =>
      index === all.length - 1 || now.atMs - one.atMs <= WINDOW_MS
    );
    const before = this.#samples[0] ?? null;
    this.#samples.push(now);
    return before;
  }
}

/** Returns a function that measures the node's traffic since its last call, without visiting any partition. */
export function trafficMeter({ metrics, clock }: Pick<HttpContext, "metrics" | "clock">): () => NodeTraffic {
  let before: CounterSample | null = null;
  return () => {
    const more = { apis: [...metrics.apis()], cpuSeconds: 0 };
    const now = sampleOf(clock.monotonicMs(), metrics.counters().traffic, new Map(), more);
    const windowMs = now.atMs - (before ?? now).atMs;
    const rates = new Rates(now, before, windowMs / 1000);
    before = now;
    return {
      windowMs,
      totals: rates.total(),
      produce: rates.latency("Produce"),
      fetch: rates.latency("Fetch"),
    };
  };
}

function keyOf({ topic, partition }: PartitionSample): string {
  return `${topic}/${partition}`;
}

function sampleOf(
  atMs: number,
  traffic: Counted,
  partitions: ReadonlyMap<string, Counted>,
  more: { readonly apis: readonly ApiSample[]; readonly cpuSeconds: number },
): CounterSample {
  return {
    atMs,
    traffic: countedOf(traffic),
    partitions,
    apis: new Map(more.apis.map((api) => [api.name, {
      requests: api.requests,
      errors: sum([...api.errors.values()]),
      boundsMs: api.total.boundsMs,
      counts: Array.from(api.total.counts),
    }])),
    cpuSeconds: more.cpuSeconds,
  };
}

function countedOf({ bytesIn, bytesOut, recordsIn, recordsOut }: Counted): Counted {
  return { bytesIn, bytesOut, recordsIn, recordsOut };
}

const ZERO_COUNTS: Counted = { bytesIn: 0, bytesOut: 0, recordsIn: 0, recordsOut: 0 };
const NO_PERCENTILES: LatencyPercentiles = { p50Ms: null, p95Ms: null, p99Ms: null };

/** Computes per-second rates from two samples of the counters. */
class Rates {
  readonly #now: CounterSample;
  readonly #before: CounterSample | null;
  readonly #seconds: number;

  constructor(now: CounterSample, before: CounterSample | null, seconds: number) {
    this.#now = now;
    this.#before = before;
    this.#seconds = seconds;
  }

  total(): TrafficRates {
    return this.#rates(this.#now.traffic, this.#before?.traffic);
  }

  partition(sample: PartitionSample): TrafficRates {
    const key = keyOf(sample);
    return this.#rates(
      this.#now.partitions.get(key) ?? ZERO_COUNTS,
      this.#before?.partitions.get(key),
    );
  }

  api(name: string): LiveApi {
    const now = this.#now.apis.get(name);
    const before = this.#before?.apis.get(name);
    const perSecond = (count: (api: CountedApi) => number) =>
      this.#perSecond(now === undefined ? 0 : count(now) - (before === undefined ? 0 : count(before)));
    return {
      name,
      requestsPerSecond: perSecond((api) => api.requests),
      errorsPerSecond: perSecond((api) => api.errors),
      ...this.latency(name),
    };
  }

  latency(name: string): LatencyPercentiles {
    const now = this.#now.apis.get(name);
    if (now === undefined || this.#before === null) return NO_PERCENTILES;
    const before = this.#before.apis.get(name)?.counts;
    const counts = now.counts.map((count, index) => count - (before?.[index] ?? 0));
    return percentilesOf(counts, now.boundsMs);
  }

  /**
   * Computes traffic rates from two counter samples. If `before` is missing, as for a new partition, its counters are
   * taken as 0.
   */
  #rates(now: Counted, before: Counted | undefined): TrafficRates {
    const perSecond = (kind: keyof Counted) => this.#perSecond(now[kind] - (before?.[kind] ?? 0));
    return {
      bytesInPerSecond: perSecond("bytesIn"),
      bytesOutPerSecond: perSecond("bytesOut"),
      recordsInPerSecond: perSecond("recordsIn"),
      recordsOutPerSecond: perSecond("recordsOut"),
    };
  }

  #perSecond(count: number): number {
    return this.#seconds === 0 ? 0 : Math.max(0, count) / this.#seconds;
  }
}

function percentilesOf(
  counts: readonly number[],
  boundsMs: HistogramSample["boundsMs"],
): LatencyPercentiles {
  const total = sum(counts);
  if (total === 0) return NO_PERCENTILES;
  const at = (share: number) => {
    let left = total * share;
    for (const [index, count] of counts.entries()) {
      if (count >= left && count > 0) {
        const low = index === 0 ? 0 : boundsMs[index - 1]!;
        const high = boundsMs[index] ?? low;
        return low + (high - low) * left / count;
      }
      left -= count;
    }
    return boundsMs[boundsMs.length - 1]!;
  };
  return { p50Ms: at(0.5), p95Ms: at(0.95), p99Ms: at(0.99) };
}

function livePartition(one: PartitionSample, rates: Rates): LivePartition {
  return {
    index: one.partition,
    isLeader: one.isLeader,
    logStartOffset: one.logStartOffset,
    highWatermark: one.highWatermark,
    logEndOffset: one.logEndOffset,
    sizeBytes: one.sizeBytes,
    ...rates.partition(one),
  };
}

/**
 * Groups partitions by topic and sums their rates. `shown` holds the live data of each entry of `partitions`, in the
 * same order.
 */
function topicsOf(partitions: readonly PartitionSample[], shown: readonly LivePartition[]): LiveTopic[] {
  return [...Map.groupBy(shown, (_, index) => partitions[index]!.topic)].map(([name, live]) => {
    const sum = (kind: keyof TrafficRates) => live.reduce((all, one) => all + one[kind], 0);
    return {
      name,
      isInternal: name.startsWith("__"),
      sizeBytes: live.reduce((all, one) => all + one.sizeBytes, 0),
      bytesInPerSecond: sum("bytesInPerSecond"),
      bytesOutPerSecond: sum("bytesOutPerSecond"),
      recordsInPerSecond: sum("recordsInPerSecond"),
      recordsOutPerSecond: sum("recordsOutPerSecond"),
      partitions: live,
    };
  });
}

function groupOf(group: GroupSample): LiveGroup {
  const { groupId, state, members, partitions } = group;
  const { lag, isLagComplete } = totalLag(group);
  return {
    groupId,
    state,
    members,
    lag: lag ?? 0,
    isLagComplete,
    maxLagSeconds: maxLagSeconds(group),
    partitions: partitions.map(({ topic, partition, committedOffset, lag, lagSeconds }) => ({
      topic,
      partition,
      committedOffset,
      lag: lag < 0 ? null : lag,
      lagSeconds: lagSeconds < 0 ? null : lagSeconds,
    })),
  };
}

/** The replica counts of each broker, and the number of partitions without a leader. */
interface PlacedReplicas {
  readonly byBroker: ReadonlyMap<number, { leaders: number; replicas: number; outOfSync: number }>;
  readonly offline: number;
}

/** Counts the leaders, replicas and out-of-sync replicas of each broker. Yields after each partition. */
function* placedReplicas(image: MetadataImage): Generator<void, PlacedReplicas> {
  const byBroker = new Map<number, { leaders: number; replicas: number; outOfSync: number }>();
  let offline = 0;
  const of = (id: number) => getOrCreate(byBroker, id, () => ({ leaders: 0, replicas: 0, outOfSync: 0 }));
  for (const topic of image.topics.byId.values()) {
    for (const { leader, replicas, isr } of topic.partitions) {
      if (leader >= 0) of(leader).leaders++;
      else offline++;
      for (const id of replicas) {
        of(id).replicas++;
        if (!isr.includes(id)) of(id).outOfSync++;
      }
      yield;
    }
  }
  return { byBroker, offline };
}

const NO_REPLICAS = { leaders: 0, replicas: 0, outOfSync: 0 };

function brokersOf(
  image: MetadataImage,
  { nodeId, placed }: { readonly nodeId: number; readonly placed: PlacedReplicas },
): LiveBroker[] {
  return [...image.brokers.values()].map(({ id, rack, endpoints, fenced }) => ({
    id,
    rack,
    host: endpoints[0]?.host ?? "",
    port: endpoints[0]?.port ?? 0,
    isFenced: fenced,
    isThisNode: id === nodeId,
    ...placed.byBroker.get(id) ?? NO_REPLICAS,
  }));
}

function quorumOf(sample: QuorumSample | null): LiveQuorum | null {
  if (sample === null) return null;
  const { state, leaderId, epoch, highWatermark, logEndOffset, appliedOffset, replicas } = sample;
  return { state, leaderId, epoch, highWatermark, logEndOffset, appliedOffset, replicas };
}

function processOf(
  { residentBytes, heapUsedBytes }: ProcessSample,
  { now, before }: { readonly now: CounterSample; readonly before: CounterSample | null },
  maxLoopDelayMs: number,
): LiveProcess {
  const seconds = before === null ? 0 : (now.atMs - before.atMs) / 1000;
  const cpuPercent = seconds === 0 ? 0 : (now.cpuSeconds - before!.cpuSeconds) / seconds * 100;
  return { cpuPercent, residentBytes, heapUsedBytes, maxLoopDelayMs };
}
