/**
 * Writes the response of `/metrics`, using the metric definitions in the catalog.
 *
 * The page is built in steps, so that it does not block the event loop. `metrics.max.partitions` limits the series of
 * partitions and of topics, and `metrics.max.group.partitions` those of group partitions and of groups.
 */

import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import type { PlainSteps } from "../../core/work/steps.ts";
import { collect } from "../live/collect.ts";
import type { HttpContext } from "../context.ts";
import * as catalog from "../../metrics/catalog.ts";
import { PartitionTotals } from "../../metrics/partition_totals.ts";
import type { GroupPartitionSample, GroupSample, PartitionSample } from "../../metrics/samples.ts";
import { Traffic } from "../../metrics/traffic.ts";
import type { SeesGroup } from "./shared_pages.ts";
import { labelsText, type MetricsFormat, MetricsText } from "../../metrics/text.ts";

/** The approximate size of each chunk of the metrics page, in characters. */
const CHUNK_LENGTH = 64 * 1024;

interface GroupPartition extends GroupPartitionSample {
  readonly groupId: string;
}

/** A metrics page as UTF-8 chunks of about equal size. */
export type PagePieces = readonly Uint8Array<ArrayBuffer>[];

class Page {
  readonly #context: HttpContext;
  readonly #text: MetricsText;
  readonly #pieces: Uint8Array<ArrayBuffer>[] = [];

  constructor(context: HttpContext, format: MetricsFormat) {
    this.#context = context;
    this.#text = new MetricsText(format);
  }

  *write(sampled: readonly GroupSample[], seesGroup: SeesGroup): PlainSteps<PagePieces> {
    const { config, metrics, node } = this.#context;
    const totals = new PartitionTotals();
    const partitions = yield* collect(metrics.partitions(), (one) => totals.add(one));
    const groups = sampled.filter(({ groupId }) => seesGroup(groupId));
    const clients = metrics.clients().filter(({ groupId }) => groupId === "" || seesGroup(groupId));
    const shown = yield* this.#busiest(partitions, config.get("metrics.max.partitions"));
    const lagging = mostLagging(groups, config.get("metrics.max.group.partitions"));
    yield* this.#writeSample(catalog.nodeMetrics, {
      ...node,
      checks: this.#context.health.checks(),
      leftOutPartitions: partitions.length - shown.length,
      leftOutGroupPartitions: partitionCountOf(groups) - lagging.length,
      leftOutClientSeries: clients.reduce((sum, { leftOut }) => sum + leftOut, 0),
    });
    yield* this.#writeSample(catalog.brokerTraffic, metrics.counters().traffic);
    yield* this.#writeSamples(
      catalog.requestMetrics,
      ["api"],
      [...metrics.apis()].map((one) => [one.name, one]),
    );
    yield* this.#writeSamples(catalog.throttleMetrics, ["quota"], metrics.throttles());
    yield* this.#writeSample(catalog.connectionMetrics, metrics.connections());
    for (const [metric, reading] of metrics.broker(totals)) {
      this.#text.begin(metric);
      this.#text.tell("", reading);
      yield;
    }
    yield* this.#writeSamples(
      catalog.storageMetrics,
      ["directory"],
      metrics.disks(totals).map((one) => [one.path, one]),
    );
    yield* this.#writeGroups(groups, lagging);
    yield* this.#writeSamples(
      catalog.clientMetrics,
      catalog.clientLabels,
      clients.flatMap(({ clientId, instanceId, groupId, series }) =>
        series.map((one) => [[clientId, instanceId, groupId, one.name, one.attributes], one] as const)
      ),
    );
    yield* this.#writeSample(catalog.quorumMetrics, metrics.quorum());
    yield* this.#writeSample(catalog.gossipMetrics, metrics.gossip());
    const controller = metrics.controller();
    yield* this.#writeSample(catalog.activeControllerMetrics, { isActive: controller !== null });
    yield* this.#writeSample(catalog.controllerMetrics, controller);
    yield* this.#writeSample(catalog.schemaMetrics, metrics.schemaHelpers());
    yield* this.#writeSample(catalog.httpMetrics, metrics.http());
    yield* this.#writeSample(catalog.processMetrics, { ...metrics.process(), startedMs: node.startedMs });
    yield* this.#writeTopics(partitions);
    yield* this.#writeSamples(
      [...catalog.partitionTraffic, ...metrics.rows.partition],
      ["topic", "partition"],
      shown.map((one) => [[one.topic, one.partition], one]),
    );
    this.#text.end();
    this.#pieces.push(encodeUtf8(this.#text.take()));
    return this.#pieces;
  }

  /** Writes the metrics of a single sample, without labels. Writes nothing if `sample` is null. */
  *#writeSample<Sample>(metrics: catalog.Metrics<Sample>, sample: Sample | null): PlainSteps<void> {
    if (sample !== null) yield* this.#writeSamples(metrics, [], [[[], sample]]);
  }

  /**
   * Writes the metrics of several samples. `names` are the label names, and each sample comes with its label values.
   */
  *#writeSamples<Sample>(
    metrics: catalog.Metrics<Sample>,
    names: readonly string[],
    things: Iterable<readonly [catalog.LabelValues, Sample]>,
  ): PlainSteps<void> {
    const text = this.#text;
    const samples: { readonly labels: string; readonly sample: Sample }[] = [];
    for (const [values, sample] of things) {
      samples.push({ labels: labelsText(names, values), sample });
      yield;
    }
    for (const metric of metrics) {
      text.begin(metric);
      for (const { labels, sample } of samples) {
        text.tell(labels, metric.read(sample));
        yield;
      }
      if (text.length > CHUNK_LENGTH) this.#pieces.push(encodeUtf8(text.take()));
    }
  }

  /** Selects the partitions with the most traffic since the start, if there are more partitions than `limit`. */
  *#busiest(partitions: readonly PartitionSample[], limit: number): PlainSteps<readonly PartitionSample[]> {
    if (partitions.length <= limit) return partitions;
    // Sorts only the traffic numbers, not the partition objects. This is fast even with very many partitions.
    const weights = new Float64Array(partitions.length);
    for (const [index, { traffic }] of partitions.entries()) {
      weights[index] = traffic.bytesIn + traffic.bytesOut;
      yield;
    }
    const least = weights.slice().sort().at(-limit)!;
    const busier: number[] = [];
    const asBusy: number[] = [];
    for (const [index, weight] of weights.entries()) {
      if (weight > least) busier.push(index);
      else if (weight === least && asBusy.length < limit) asBusy.push(index);
      yield;
    }
    busier.sort((a, b) => weights[b]! - weights[a]!);
    return [...busier, ...asBusy].slice(0, limit).map((index) => partitions[index]!);
  }

  *#writeGroups(groups: readonly GroupSample[], lagging: readonly GroupPartition[]): PlainSteps<void> {
    const { config, metrics } = this.#context;
    const shown = groups.slice(0, config.get("metrics.max.group.partitions"));
    yield* this.#writeSamples(metrics.rows.group, ["group"], shown.map((one) => [one.groupId, one]));
    yield* this.#writeSamples(
      catalog.groupPartitionMetrics,
      ["group", "topic", "partition"],
      lagging.map((one) => [[one.groupId, one.topic, one.partition], one]),
    );
  }

  *#writeTopics(partitions: readonly PartitionSample[]): PlainSteps<void> {
    const topics = new Map<string, Traffic>();
    for (const { topic, traffic } of partitions) {
      let totals = topics.get(topic);
      if (totals === undefined) topics.set(topic, totals = new Traffic());
      for (const kind of catalog.trafficKinds) totals[kind] += traffic[kind];
      yield;
    }
    const shown = [...topics].slice(0, this.#context.config.get("metrics.max.partitions"));
    yield* this.#writeSamples(catalog.topicTraffic, ["topic"], shown);
  }
}

function partitionCountOf(groups: readonly GroupSample[]): number {
  return groups.reduce((sum, { partitions }) => sum + partitions.length, 0);
}

/** Selects the group partitions with the largest lag, if there are more than `limit`. */
function mostLagging(groups: readonly GroupSample[], limit: number): GroupPartition[] {
  const count = partitionCountOf(groups);
  const least = count <= limit ? -Infinity : leastLagShown(groups, count, limit);
  // Partitions with exactly the lag `least` get the room that those with a larger lag leave.
  let room = limit;
  for (const { partitions } of groups) for (const { lag } of partitions) if (lag > least) room--;
  const shown: GroupPartition[] = [];
  for (const { groupId, partitions } of groups) {
    for (const sample of partitions) {
      if (sample.lag > least || (sample.lag === least && room-- > 0)) shown.push({ ...sample, groupId });
    }
  }
  return shown;
}

/**
 * Returns the smallest lag that a partition needs to be included in the metrics. Only the lag numbers are sorted, which
 * is fast even with very many partitions.
 */
function leastLagShown(groups: readonly GroupSample[], count: number, limit: number): number {
  if (limit === 0) return Infinity;
  const lags = new Float64Array(count);
  let index = 0;
  for (const { partitions } of groups) for (const { lag } of partitions) lags[index++] = lag;
  return lags.sort()[count - limit]!;
}

/** Builds the metrics page. Groups that the requesting user may not see are left out. */
export function metricsPage(
  context: HttpContext,
  format: MetricsFormat,
  { groups = [], seesGroup = () => true }: {
    groups?: readonly GroupSample[];
    seesGroup?: SeesGroup | undefined;
  } = {},
): PlainSteps<PagePieces> {
  return new Page(context, format).write(groups, seesGroup);
}
