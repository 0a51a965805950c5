/**
 * Collects all metrics of a node on request, and counts elections as they happen. `serving` is the node's broker; on a
 * controller-only node it is null, and the broker metrics are empty.
 */

import { viewOf } from "../../engine/broker/metrics/catalog.ts";
import { groupMetrics, partitionMetrics } from "../../engine/broker/metrics/partition_catalog.ts";
import { sum } from "../../common/core/collections/lists.ts";
import type { HttpCounters } from "../../tools/http/gate.ts";
import type { MetadataChange } from "../../common/metadata/change.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import type { Metric, Reading } from "../../common/metrics/catalog.ts";
import { Histogram } from "../../common/metrics/histogram.ts";
import type { PartitionTotals } from "../../common/metrics/partition_totals.ts";
import type {
  ApiSample,
  CertificateSample,
  ClientSample,
  ConnectionSample,
  ControllerSample,
  DiskSample,
  GossipSample,
  GroupSample,
  HistogramSample,
  MetricsSource,
  PartitionSample,
  ProcessSample,
  QuorumSample,
  RequestPhase,
} from "../../common/metrics/samples.ts";
import { SERVER_ERRORS, THRESHOLDS } from "../../common/metrics/thresholds.ts";
import { BrokerCounters } from "../../common/metrics/traffic.ts";
import type { Clock, Timer, Timers } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";
import { errorInfo } from "../../common/protocol/error_codes.ts";
import type { Server } from "../../engine/server/server.ts";
import type { ApiStats } from "../../engine/server/stats.ts";
import { BROKER_METRICS } from "../features.ts";
import { countAbove, type EventCounts } from "./findings/trends.ts";
import type { ShownNode } from "./parts.ts";

const RECOVERING = 1;

const NO_COUNTERS = new BrokerCounters();

export class NodeMetrics implements MetricsSource {
  readonly rows = { partition: partitionMetrics, group: groupMetrics };
  readonly readMissingLags: MetricsSource["readMissingLags"];
  readonly #node: ShownNode;
  readonly #clock: Clock;
  readonly #loopDelay: LoopDelay;
  readonly #http: HttpCounters;
  #leader = { id: -1, epoch: -1 };
  #elections = 0;
  /** The unclean elections that this node has seen, and those among them that it has held itself. */
  #uncleanElections = 0;
  #ownUncleanElections = 0;
  /**
   * The time at which the applied metadata fell behind the committed metadata; null if all committed metadata is
   * applied.
   */
  #behindSinceMs: number | null = null;

  constructor(
    node: ShownNode,
    parts: {
      readonly clock: Clock;
      readonly loopDelay: LoopDelay;
      readonly http: HttpCounters;
      readonly readMissingLags: MetricsSource["readMissingLags"];
    },
  ) {
    this.#node = node;
    this.#clock = parts.clock;
    this.#loopDelay = parts.loopDelay;
    this.#http = parts.http;
    this.readMissingLags = parts.readMissingLags;
    const { quorum } = node;
    this.#onLeader();
    quorum.onLeadership(() => this.#onLeader());
    quorum.onImage((_image, change) => this.#onChange(change));
  }

  /** Updates values that must be sampled; must be called about every second. */
  look(): void {
    this.#node.serving?.broker.metrics.look();
    const { highWatermark } = this.#node.quorum;
    if (this.#image().offset >= highWatermark - 1) this.#behindSinceMs = null;
    else this.#behindSinceMs ??= this.#clock.monotonicMs();
  }

  eventCounts(): EventCounts {
    const apis = this.apis();
    const producesAbove = (seconds: number) =>
      sum(apis.filter(({ name }) => name === "Produce").map(({ total }) => countAbove(total, seconds)));
    return {
      isrShrinks: this.counters().isrShrinks,
      elections: this.#elections,
      uncleanElections: this.#uncleanElections,
      rebalances: this.#node.serving?.broker.metrics.broker.groups.counters.rebalances ?? 0,
      serverErrors: sum(apis.flatMap(({ errors }) => SERVER_ERRORS.map((name) => errors.get(name) ?? 0))),
      refusedConnections: this.connections().refused,
      produces: producesAbove(0),
      slowProduces: producesAbove(THRESHOLDS.produceP99Seconds),
      loopSamples: countAbove(this.#loopDelay.histogram, 0),
      lateLoopSamples: countAbove(this.#loopDelay.histogram, THRESHOLDS.loopDelayP99Seconds),
    };
  }

  apis() {
    return apiSamples(this.#servers());
  }

  connections() {
    return connectionSample(this.#servers());
  }

  users(limit: number) {
    return this.#servers()[0]!.stats.users.sample(limit);
  }

  counters(): BrokerCounters {
    return this.#node.serving?.broker.metrics.counters ?? NO_COUNTERS;
  }

  partitions(): Iterable<PartitionSample> {
    return this.#node.serving?.broker.metrics.partitions() ?? [];
  }

  offsetsOf(topic: string, partition: number) {
    return this.#node.serving?.broker.metrics.informedReplica(topic, partition);
  }

  *broker(totals: PartitionTotals): Generator<readonly [Metric, Reading]> {
    const view = viewOf(this.#node.serving?.broker.metrics ?? null, totals);
    for (const metric of BROKER_METRICS) yield [metric, metric.read(view)];
  }

  certificates(): readonly CertificateSample[] | null {
    const all = this.#node.tls.expiries();
    return all.length === 0 ? null : all;
  }

  gossip(): GossipSample | null {
    return this.#node.gossip?.sample ?? null;
  }

  clients(): readonly ClientSample[] {
    return this.#node.serving?.broker.metrics.broker.telemetry.clients() ?? [];
  }

  groups(): Iterable<GroupSample | null> {
    return this.#node.serving?.broker.metrics.groups() ?? [];
  }

  disks(totals: PartitionTotals): readonly DiskSample[] {
    return this.#node.serving?.broker.metrics.disks(totals) ?? [];
  }

  quorum(): QuorumSample {
    const { quorum } = this.#node;
    const { leaderId, leaderEpoch, highWatermark, voters, observers } = quorum.describe();
    const { logEndOffset } = quorum;
    const ofOthers = (isVoter: boolean) => (one: { id: number; logEndOffset: number }) => ({
      id: one.id,
      isVoter,
      lag: one.logEndOffset < 0 ? null : Math.max(0, logEndOffset - one.logEndOffset),
    });
    return {
      state: quorum.role,
      leaderId,
      epoch: leaderEpoch,
      highWatermark,
      logEndOffset,
      appliedOffset: this.#image().offset,
      applyLagMs: this.#behindSinceMs === null ? 0 : this.#clock.monotonicMs() - this.#behindSinceMs,
      elections: this.#elections,
      commitLatency: quorum.commitLatency,
      replicas: [...voters.map(ofOthers(true)), ...observers.map(ofOthers(false))],
    };
  }

  controller(): ControllerSample | null {
    const { controller } = this.#node;
    if (controller?.isActive !== true) return null;
    return countCluster(controller.image);
  }

  uncleanElections(): number {
    return this.#ownUncleanElections;
  }

  process(): ProcessSample {
    const { usage } = this.#node;
    const cpu = usage?.cpu() ?? { userMs: 0, systemMs: 0 };
    const memory = usage?.memory() ??
      { residentBytes: 0, heapUsedBytes: 0, heapTotalBytes: 0, externalBytes: 0 };
    return {
      cpuUserSeconds: cpu.userMs / 1000,
      cpuSystemSeconds: cpu.systemMs / 1000,
      ...memory,
      loopDelay: this.#loopDelay.histogram,
      longestTurns: this.#loopDelay.longestTurns(),
    };
  }

  http() {
    return this.#http;
  }

  schemaHelpers() {
    return this.#node.schemas.helpers;
  }

  throttles(): ReturnType<MetricsSource["throttles"]> {
    const { serving, controller } = this.#node;
    const heldBack = controller?.heldBackMutations ?? 0;
    return new Map([
      ...serving?.broker.metrics.throttles() ?? [],
      ["controller_mutation", { heldBack, bytes: 0 }],
    ]);
  }

  #servers() {
    const { peerServer, serving } = this.#node;
    return serving === null ? [peerServer] : [serving.server, peerServer];
  }

  #image(): MetadataImage {
    return this.#node.serving?.broker.image ?? this.#node.quorum.image;
  }

  /** Counts one election each time the quorum has a new leader or leader epoch. Losing the leader does not count. */
  #onLeader(): void {
    const { leaderId: id, leaderEpoch: epoch } = this.#node.quorum.leadership;
    if (id < 0 || (id === this.#leader.id && epoch === this.#leader.epoch)) return;
    this.#leader = { id, epoch };
    this.#elections++;
  }

  /** Counts unclean elections. A new leader in the RECOVERING state was elected from outside the ISR (KIP-704). */
  #onChange({ topics }: MetadataChange): void {
    for (const { before, after, partitions } of topics.values()) {
      for (const index of partitions) {
        const now = after?.partitions[index];
        const then = before?.partitions[index];
        if (now?.leaderRecoveryState !== RECOVERING || now.leader < 0) continue;
        if (then?.leader === now.leader && then.leaderEpoch === now.leaderEpoch) continue;
        this.#uncleanElections++;
        if (this.#node.controller?.isActive === true) this.#ownUncleanElections++;
      }
    }
  }
}

function countCluster(image: MetadataImage): ControllerSample {
  const counts = {
    activeBrokers: 0,
    fencedBrokers: 0,
    topics: 0,
    partitions: 0,
    offlinePartitions: 0,
    notPreferredLeaders: 0,
  };
  for (const { fenced } of image.brokers.values()) {
    if (fenced) counts.fencedBrokers++;
    else counts.activeBrokers++;
  }
  for (const { partitions } of image.topics.byId.values()) {
    counts.topics++;
    counts.partitions += partitions.length;
    for (const { leader, replicas } of partitions) {
      if (leader < 0) counts.offlinePartitions++;
      else if (leader !== replicas[0]) counts.notPreferredLeaders++;
    }
  }
  return counts;
}

// The request statistics of a node, over all its servers.

/** One sample for each API that was used. */
function apiSamples(servers: readonly Server[]): ApiSample[] {
  const byName = new Map<string, ApiSample>();
  for (const { stats } of servers) {
    for (const api of stats.apis()) {
      const sample = sampleOf(api);
      const known = byName.get(sample.name);
      byName.set(sample.name, known === undefined ? sample : sumOf(known, sample));
    }
  }
  return [...byName.values()];
}

function connectionSample(servers: readonly Server[]): ConnectionSample {
  const sum = { open: 0, opened: 0, refused: 0, protocolErrors: 0, logins: 0, failedLogins: 0 };
  for (const { stats } of servers) {
    sum.open += stats.connectionsOpen;
    sum.opened += stats.connectionsOpened;
    sum.refused += stats.connectionsRefused;
    sum.protocolErrors += stats.protocolErrors;
    sum.logins += stats.loginsAccepted;
    sum.failedLogins += stats.loginsRefused;
  }
  return sum;
}

function sampleOf(stats: ApiStats): ApiSample {
  const { api, requests, requestBytes, responseBytes, total } = stats;
  return {
    name: api.name,
    requests,
    requestBytes,
    responseBytes,
    total,
    phases: {
      queue: stats.queue,
      local: stats.local,
      remote: stats.remote,
      response_queue: stats.responseQueue,
      send: stats.send,
    },
    errors: new Map([...stats.errors].map(([code, count]) => [errorInfo(code).name, count])),
  };
}

function sumOf(a: ApiSample, b: ApiSample): ApiSample {
  const errors = new Map(a.errors);
  for (const [name, count] of b.errors) errors.set(name, (errors.get(name) ?? 0) + count);
  const phase = (name: RequestPhase) => sumOfHistograms(a.phases[name], b.phases[name]);
  return {
    name: a.name,
    requests: a.requests + b.requests,
    requestBytes: a.requestBytes + b.requestBytes,
    responseBytes: a.responseBytes + b.responseBytes,
    total: sumOfHistograms(a.total, b.total),
    phases: {
      queue: phase("queue"),
      local: phase("local"),
      remote: phase("remote"),
      response_queue: phase("response_queue"),
      send: phase("send"),
    },
    errors,
  };
}

function sumOfHistograms(a: HistogramSample, b: HistogramSample): HistogramSample {
  const counts = Float64Array.from(a.counts, (count, index) => count + b.counts[index]!);
  return { boundsMs: a.boundsMs, counts, sumMs: a.sumMs + b.sumMs };
}

// Measures the event loop delay: how late a timer fires. Each delay is attributed to the work that blocked the loop, or
// to "unknown" if no component recorded that work.

const PERIOD_MS = 250;

export class LoopDelay {
  readonly histogram = new Histogram();
  /** The longest delay since the last call of `takeMaxMs`. */
  #maxMs = 0;
  readonly #timer: Timer;
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };

  constructor(parts: { readonly clock: Clock; readonly timers: Timers }) {
    this.#parts = parts;
    const { clock, timers } = parts;
    this.#timer = every(parts, PERIOD_MS, (delayMs) => {
      const nowMs = clock.monotonicMs();
      timers.turns?.explain(nowMs - delayMs, nowMs);
      this.histogram.observe(delayMs);
      this.#maxMs = Math.max(this.#maxMs, delayMs);
    });
  }

  /** Returns the longest delay since the last call, and resets it. */
  takeMaxMs(): number {
    const maxMs = this.#maxMs;
    this.#maxMs = 0;
    return maxMs;
  }

  /** For each kind of work, returns the longest time that it has recently blocked the event loop, in milliseconds. */
  longestTurns(): ReadonlyMap<string, number> {
    const { clock, timers } = this.#parts;
    return timers.turns?.longest(clock.monotonicMs()) ?? new Map();
  }

  stop(): void {
    this.#timer.cancel();
  }
}
