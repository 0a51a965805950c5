/**
 * Writes the response of `/metrics`, using the metric definitions in the catalog.
 *
 * The page is built in steps, so that it does not block the event loop. `metrics.max.partitions` limits the series of
 * partitions and of topics, and `metrics.max.group.partitions` those of group partitions and of groups.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { mapSteps, type PlainSteps } from "../../../common/core/work/steps.ts";
import { maxLagSeconds } from "../../../common/metrics/catalog.ts";
import { THRESHOLDS } from "../../../common/metrics/thresholds.ts";
import { collect } from "./collect.ts";
import type { HttpContext } from "../context.ts";
import * as catalog from "../../../common/metrics/catalog.ts";
import { PartitionTotals } from "../../../common/metrics/partition_totals.ts";
import type { GroupSample, PartitionSample } from "../../../common/metrics/samples.ts";
import { Traffic } from "../../../common/metrics/traffic.ts";
import type { SeesGroup } from "./shared_pages.ts";
import { labelsText, type MetricsFormat, MetricsText } from "../../../common/metrics/text.ts";

/** The approximate size of each chunk of the metrics page, in characters. */
const CHUNK_LENGTH = 64 * 1024;

/** A line takes far less time than a step of a generator, so this many are written in one step. */
const LINES_PER_STEP = 16;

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
    const limit = config.get("metrics.max.partitions");
    const shown = heaviest(partitions, { limit, weightOf: partitionWeight });
    const topics = yield* trafficByTopic(partitions);
    const shownTopics = heaviest(topics, { limit, weightOf: ([, traffic]) => trafficWeight(traffic) });
    const groupLimit = config.get("metrics.max.group.partitions");
    const shownGroups = heaviest(groups, { limit: groupLimit, weightOf: groupWeight });
    const groupPartitions = (yield* mapSteps(
      groups,
      ({ groupId, partitions }) => partitions.map((sample) => ({ groupId, sample })),
    )).flat();
    const lagging = heaviest(groupPartitions, {
      limit: groupLimit,
      weightOf: ({ sample }) => groupPartitionWeight(sample),
    });
    yield;
    yield* this.#writeSample(catalog.nodeMetrics, {
      ...node,
      checks: this.#context.health.checks(),
      leftOutPartitions: partitions.length - shown.length,
      leftOutTopics: topics.length - shownTopics.length,
      leftOutGroups: groups.length - shownGroups.length,
      leftOutGroupPartitions: groupPartitions.length - lagging.length,
      leftOutClientSeries: clients.reduce((total, { leftOut }) => total + leftOut, 0),
    });
    yield* this.#writeSample(catalog.brokerTraffic, metrics.counters().traffic);
    yield* this.#writeSamples(
      catalog.requestMetrics,
      ["api"],
      [...metrics.apis()].map((one) => [one.name, one]),
    );
    yield* this.#writeSamples(catalog.throttleMetrics, ["quota"], metrics.throttles());
    yield* this.#writeSample(catalog.connectionMetrics, metrics.connections());
    yield* this.#writeSamples(
      catalog.userMetrics,
      ["user"],
      metrics.users(config.get("metrics.max.users")).map((one) => [one.user ?? catalog.OTHERS, one]),
    );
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
    yield* this.#writeSamples(metrics.rows.group, ["group"], shownGroups.map((one) => [one.groupId, one]));
    yield* this.#writeSamples(
      catalog.groupPartitionMetrics,
      ["group", "topic", "partition"],
      lagging.map(({ groupId, sample }) => [[groupId, sample.topic, sample.partition], sample]),
    );
    yield* this.#writeSamples(
      catalog.clientMetrics,
      catalog.clientLabels,
      clients.flatMap(({ clientId, instanceId, groupId, series }) =>
        series.map((one) => [[clientId, instanceId, groupId, one.name, one.attributes], one] as const)
      ),
    );
    yield* this.#writeSample(catalog.quorumMetrics, metrics.quorum());
    yield* this.#writeSample(catalog.gossipMetrics, metrics.gossip());
    yield* this.#writeSample(catalog.certificateMetrics, metrics.certificates());
    const controller = metrics.controller();
    yield* this.#writeSample(catalog.activeControllerMetrics, {
      isActive: controller !== null,
      uncleanElections: metrics.uncleanElections(),
    });
    yield* this.#writeSample(catalog.controllerMetrics, controller);
    yield* this.#writeSample(catalog.schemaMetrics, metrics.schemaHelpers());
    yield* this.#writeSample(catalog.httpMetrics, metrics.http());
    yield* this.#writeSample(catalog.processMetrics, { ...metrics.process(), startedMs: node.startedMs });
    yield* this.#writeSamples(catalog.topicTraffic, ["topic"], shownTopics);
    yield* this.#writeSamples(catalog.topicSizeMetrics, ["topic"], yield* sizeByTopic(partitions, limit));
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
      for (let at = 0; at < samples.length; at += LINES_PER_STEP) {
        for (const { labels, sample } of samples.slice(at, at + LINES_PER_STEP)) {
          text.tell(labels, metric.read(sample));
        }
        if (text.length > CHUNK_LENGTH) this.#pieces.push(encodeUtf8(text.take()));
        yield;
      }
    }
  }
}

function* trafficByTopic(partitions: readonly PartitionSample[]): PlainSteps<[string, Traffic][]> {
  const topics = new Map<string, Traffic>();
  for (const { topic, traffic } of partitions) {
    let totals = topics.get(topic);
    if (totals === undefined) topics.set(topic, totals = new Traffic());
    for (const kind of catalog.trafficKinds) totals[kind] += traffic[kind];
    yield;
  }
  return [...topics];
}

/** Returns the sizes of the `limit` largest topics, and the sum of the others. */
function* sizeByTopic(
  partitions: readonly PartitionSample[],
  limit: number,
): PlainSteps<readonly [string, number][]> {
  const sizes = new Map<string, number>();
  for (const { topic, sizeBytes } of partitions) {
    sizes.set(topic, (sizes.get(topic) ?? 0) + sizeBytes);
    yield;
  }
  const largest = heaviest([...sizes], { limit, weightOf: ([, sizeBytes]) => sizeBytes });
  for (const [topic] of largest) sizes.delete(topic);
  return sizes.size === 0 ? largest : [...largest, [catalog.OTHERS, sum([...sizes.values()])]];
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

// Chooses the series that `/metrics` keeps when there are more than its limits allow.

/** The weight of a series that an alert rule needs. It is kept even beyond the limit. */
const ALERTING = Infinity;

/** Returns the `limit` items with the largest weights, in their order. Only numbers are sorted, which is fast. */
function heaviest<T>(
  items: readonly T[],
  { limit, weightOf }: { readonly limit: number; weightOf(item: T): number },
): readonly T[] {
  if (items.length <= limit) return items;
  const weights = new Float64Array(items.map(weightOf));
  const least = weights.toSorted()[items.length - limit] ?? ALERTING;
  // Items with exactly that weight get the room that the heavier ones leave.
  let room = least === ALERTING ? Infinity : limit - weights.filter((weight) => weight > least).length;
  return items.filter((_, index) => weights[index]! > least || (weights[index] === least && room-- > 0));
}

function trafficWeight({ bytesIn, bytesOut }: Traffic): number {
  return bytesIn + bytesOut;
}

function partitionWeight({ isAlerting, isUnderReplicated, traffic }: PartitionSample): number {
  if (isAlerting) return ALERTING;
  return isUnderReplicated ? Number.MAX_VALUE : trafficWeight(traffic);
}

/** The time lag. A group whose time lag is unknown still comes before those that have caught up. */
function groupWeight(group: GroupSample): number {
  const seconds = maxLagSeconds(group) ?? 0;
  if (seconds > THRESHOLDS.groupLagSeconds) return ALERTING;
  return group.unknownPartitions > 0 || group.lags.some(Boolean) ? 1 + seconds : 0;
}

/** The lag in records. A partition that is old enough to fire the alert of its group comes before the others. */
function groupPartitionWeight({ lag, lagSeconds }: GroupSample["partitions"][number]): number {
  return lagSeconds > THRESHOLDS.groupLagSeconds ? Number.MAX_SAFE_INTEGER + lag : lag;
}
