/**
 * Samples the cluster for a node's history, and queries only what may have changed.
 *
 * Offsets come from the node's own in-sync replicas, so only the other topics cost requests. A group is queried again
 * when one of its topics has moved, or the partition of `__consumer_offsets` that stores it. Unchanged results stay the
 * same objects, so that `History` can skip them too.
 */

import { listGroups, withLags } from "../../../admin/groups/describe.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { EARLIEST, LATEST } from "../../../../client/offsets.ts";
import { partitionForName } from "../../../../common/core/bytes/java_hash.ts";
import { isSameList, sum } from "../../../../common/core/collections/lists.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC } from "../../../../common/core/topic_names.ts";
import type { MetadataImage } from "../../../../common/metadata/image.ts";
import type { HttpContext } from "../../context.ts";
import type { NodeTraffic } from "../../live/live.ts";
import { trafficMeter } from "../../live/live_recorder.ts";
import { type GroupOffsets, groupOffsetsOf } from "../group_offsets.ts";
import { isSameLayout, layoutOfImage } from "../sampling/layout.ts";
import { Part } from "../sampling/part.ts";
import { INTERVALS, quorumOf, samplingClient } from "../sampling/sampler.ts";
import { offsetsOf } from "../sampling/snapshots.ts";
import type { Layout, TopicLayout, TopicOffsets } from "../snapshot.ts";
import type { HistorySample } from "./history.ts";

type OffsetsByTopic = ReadonlyMap<string, TopicOffsets>;

interface SeenOffsets {
  readonly layout: Layout;
  readonly atMs: number;
  readonly topics: readonly TopicOffsets[];
  readonly byName: OffsetsByTopic;
  /** The number of partitions that needed requests. */
  readonly queried: number;
}

interface SeenGroups {
  readonly groups: readonly GroupOffsets[];
  /** The offsets before the groups were read. */
  readonly offsets: OffsetsByTopic;
  /** Whether all brokers have responded. */
  readonly isComplete: boolean;
  readonly queried: number;
}

export class ChangeSampler {
  readonly #context: HttpContext;
  readonly #cluster: Cluster;
  readonly #offsets: Part<SeenOffsets>;
  readonly #groups: Part<SeenGroups>;
  readonly #measureTraffic: () => NodeTraffic;
  #metadata: { readonly image: MetadataImage; readonly layout: Layout } | null = null;

  constructor(context: HttpContext) {
    const itemsOf = ({ queried }: { readonly queried: number }) => queried;
    this.#context = context;
    this.#cluster = samplingClient(context);
    this.#offsets = new Part<SeenOffsets>(
      context.clock,
      { ...INTERVALS.offsets, itemsOf },
      () => this.#readOffsets(),
    );
    this.#groups = new Part<SeenGroups>(
      context.clock,
      { ...INTERVALS.groups, itemsOf },
      () => this.#readGroups(),
    );
    this.#measureTraffic = trafficMeter(context);
  }

  close(): void {
    this.#cluster.close();
  }

  async sample(): Promise<HistorySample> {
    const { clock, logger } = this.#context;
    const onFailure = (error: unknown) => {
      logger.debug("failed to sample a part of the cluster for its history", { reason: messageOf(error) });
      return null;
    };
    await this.#offsets.refresh(onFailure);
    const offsets = this.#offsets.isFailing ? null : this.#offsets.value;
    const [quorum] = await Promise.all([
      quorumOf(this.#cluster.forSlowRequests).catch(onFailure),
      offsets && this.#groups.refresh(onFailure),
    ]);
    const layout = offsets?.layout ?? this.#layout();
    return {
      layout,
      pulse: {
        atMs: clock.wallMs(),
        version: layout.version,
        offsets: offsets?.topics ?? null,
        offsetsAtMs: offsets?.atMs ?? -1,
        groups: offsets === null || this.#groups.isFailing ? [] : this.#groups.takeNew()?.groups ?? null,
        quorum: quorum === "hidden" ? null : quorum,
        local: this.#measureTraffic(),
      },
    };
  }

  #layout(): Layout {
    const image = this.#context.image();
    if (this.#metadata === null || !isSameLayout(this.#metadata.image, image)) {
      this.#metadata = { image, layout: { version: image.offset, ...layoutOfImage(image, this.#context) } };
    }
    return this.#metadata.layout;
  }

  async #readOffsets(): Promise<SeenOffsets> {
    const layout = this.#layout();
    const last = this.#offsets.value;
    const atMs = this.#context.clock.wallMs();
    const local = layout.topics.map((topic) => this.#localOffsets(topic));
    const remote = { topics: layout.topics.filter((_, index) => local[index] === null) };
    const ends = (await offsetsOf(this.#cluster, remote, LATEST)).values();
    const starts = (await offsetsOf(this.#cluster, remote, EARLIEST)).values();
    const topics = layout.topics.map(({ name }, index) => {
      const now = local[index] ?? { starts: starts.next().value!, ends: ends.next().value! };
      const before = last?.byName.get(name);
      return before && isSameList(before.ends, now.ends) && isSameList(before.starts, now.starts)
        ? before
        : now;
    });
    const queried = sum(remote.topics.map(({ partitions }) => partitions.length));
    if (last?.layout === layout && isSameList(last.topics, topics)) return { ...last, atMs, queried };
    const byName = new Map(layout.topics.map(({ name }, index) => [name, topics[index]!]));
    return { layout, atMs, topics, byName, queried };
  }

  /** Null unless this node knows the offsets of all partitions of the topic. */
  #localOffsets({ name, partitions }: TopicLayout): TopicOffsets | null {
    const offsets = { starts: [] as number[], ends: [] as number[] };
    for (let index = 0; index < partitions.length; index++) {
      const replica = this.#context.metrics.offsetsOf(name, index);
      if (replica === undefined) return null;
      offsets.starts.push(replica.startOffset);
      offsets.ends.push(replica.highWatermark);
    }
    return offsets;
  }

  async #readGroups(): Promise<SeenGroups> {
    const offsets = this.#offsets.value!.byName;
    const last = this.#groups.value;
    if (last?.offsets === offsets && last.isComplete && last.groups.every(isKnown)) {
      return { ...last, queried: 0 };
    }
    const { groups: listed, unreachable } = await listGroups.run(this.#cluster, {});
    const isComplete = unreachable.length === 0;
    const known = new Map(last?.groups.map((one) => [one.groupId, one]));
    const changed = listed.filter((listing) => {
      const group = known.get(listing.groupId);
      return group === undefined || !isKnown(group) ||
        mayHaveChanged({ ...listing, ...group }, [last!.offsets, offsets]);
    });
    const read = (await withLags(this.#cluster, changed)).map(groupOffsetsOf);
    for (const group of read) known.set(group.groupId, group);
    const queried = sum(read.map(({ lags }) => 1 + lags.length));
    return { groups: listed.map(({ groupId }) => known.get(groupId)!), offsets, isComplete, queried };
  }
}

function isKnown({ lags, hasUnknownOffsets }: GroupOffsets): boolean {
  return !hasUnknownOffsets && !lags.includes(null);
}

function mayHaveChanged(
  { groupId, type, committed }: GroupOffsets & { readonly type: string },
  [before, now]: readonly [OffsetsByTopic, OffsetsByTopic],
): boolean {
  const hasMoved = (topic: string) => before.get(topic) !== now.get(topic);
  const ends = now.get(OFFSETS_TOPIC)?.ends ?? [-1];
  const index = partitionForName(groupId, ends.length);
  return ends[index]! < 0 || ends[index] !== before.get(OFFSETS_TOPIC)?.ends[index] ||
    (type === "share" && hasMoved(SHARE_STATE_TOPIC)) || committed.some(({ topic }) => hasMoved(topic));
}
