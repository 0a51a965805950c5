/**
 * Compares the log start offsets of a mirror with those of its source. It trims the topics that follow the source's
 * start offset, and reports records that were deleted only here.
 */

import { committedLog, type ComparedLog, compareLogs } from "../../../tools/admin/mirrors/comparison.ts";
import { trimPartitions } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, reachableOffsets } from "../../../client/offsets.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import {
  followsTrims,
  mirroredPartition,
  mirroredTopic,
  type Range,
} from "../../../common/metadata/mirrors.ts";
import {
  type MirrorDescription,
  type MirrorNotice,
  type SyncPurpose,
  withCause,
} from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { partitionSizes, retentionOf } from "../retention.ts";
import { topicNotice } from "./notices.ts";

const MAX_KEPT_RESULTS = 10_000;

type Difference = MirrorDescription["startOffsets"][number];

interface StartOffsetPass {
  readonly source: Cluster;
  readonly places: readonly TopicPartition[];
  /** The local start and end offset of each of `places`; null if its leader did not respond. */
  readonly ranges: ReadonlyMap<string, Range | null>;
  /** The lowest local offset of the copied groups in each partition; null if the offsets of a group are unknown. */
  readonly lowestCommits: ReadonlyMap<string, number> | null;
  /** The commands that wait for this pass; empty if it is only periodic. */
  readonly purposes: readonly SyncPurpose[];
}

export class StartOffsetSync {
  /** The result of the last pass. */
  differences: readonly Difference[] = [];
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  /** The results of `#hasLiveKey`. */
  readonly #liveKeys = new BoundedMap<string, boolean>(MAX_KEPT_RESULTS);

  constructor(mirror: MirrorContext, local: Cluster) {
    this.#mirror = mirror;
    this.#local = local;
  }

  async run(pass: StartOffsetPass): Promise<MirrorNotice[]> {
    const differences = await this.#compare(pass);
    const notices: MirrorNotice[] = [];
    for (const [name, ofTopic] of Map.groupBy(differences, ({ topic }) => topic)) {
      try {
        if (followsTrims(this.#mirror.settings, name)) await this.#trim(name, ofTopic, pass);
        if (!await this.#lacksRetainedRecords(name, ofTopic, pass)) continue;
        notices.push(topicNotice("skipped", { name, reason: this.#lossText(name) }));
      } catch (error) {
        notices.push(
          topicNotice("pending", { name, reason: withCause("cannot synchronize its start offsets", error) }),
        );
      }
    }
    this.differences = differences;
    return notices;
  }

  /** Offsets before the mirror's first one, and those that it has not reached yet, are no difference. */
  async #compare({ source, places, ranges }: StartOffsetPass): Promise<Difference[]> {
    const starts = await reachableOffsets(source, places, EARLIEST);
    const unequal = places.filter((place) => {
      const key = keyOf(place);
      return starts.get(key) !== ranges.get(key)?.from;
    });
    // ListOffsets identifies topics by name, so the offsets could be those of a recreated topic or another cluster.
    await this.#mirror.refreshedSource("metadata", [...new Set(unequal.map(({ topic }) => topic))]);
    const { image } = this.#mirror;
    return unequal.flatMap((place) => {
      const range = ranges.get(keyOf(place));
      const start = starts.get(keyOf(place));
      const entry = mirroredTopic(image, place.topic);
      const sourceId = source.known(place.topic)?.topicId;
      if (!range || start === undefined || entry?.state !== "mirroring") return [];
      if (sourceId === undefined || isRecreated(entry, sourceId)) return [];
      const { startOffset } = mirroredPartition(image, entry.topicId, place.partition);
      const offset = Math.min(Math.max(start, startOffset), range.to);
      return offset === range.from ? [] : { ...place, local: range.from, source: offset };
    });
  }

  /** Keeps the records that a copied group would still read after a failover. */
  async #trim(
    topic: string,
    differences: readonly Difference[],
    { lowestCommits }: StartOffsetPass,
  ): Promise<void> {
    if (lowestCommits === null || !retentionOf(this.#mirror, topic).deletes) return;
    const trims = differences
      .map((one) => ({ ...one, offset: Math.min(one.source, lowestCommits.get(keyOf(one)) ?? Infinity) }))
      .filter(({ offset, local }) => offset > local);
    // The topic may have got more partitions.
    this.#local.expire(topic);
    await trimPartitions(this.#local, trims);
  }

  #lossText(topic: string): string {
    const { compacts, bytes } = retentionOf(this.#mirror, topic);
    return "records that the source still has were deleted here before their retention time; " +
      (compacts && bytes >= 0
        ? "raise retention.bytes at the source if the topic has reached it, and "
        : "") +
      "delete the local topic to copy it again" +
      (compacts ? '; "sluice mirror verify" repeats the comparison' : "");
  }

  /** Each cluster applies retention and compaction on its own schedule, so records that they explain are not missing. */
  async #lacksRetainedRecords(
    topic: string,
    differences: readonly Difference[],
    pass: StartOffsetPass,
  ): Promise<boolean> {
    let shorter = differences.filter(({ local, source }) => local > source);
    if (shorter.length === 0) return false;
    const { compacts, bytes, expiredTo } = retentionOf(this.#mirror, topic);
    // The size limit never shrinks a log below it. It explains no lost key, because a source that has compacted more
    // may keep that key forever.
    if (bytes >= 0 && !compacts) {
      const sizes = await partitionSizes(this.#local, shorter);
      shorter = shorter.filter((_, index) => sizes[index]! < bytes);
    }
    const retained = await expiredTo(pass.source, shorter);
    for (const [index, place] of shorter.entries()) {
      const range = { from: Math.max(retained[index]!, place.source), to: place.local };
      if (range.from >= range.to) continue;
      if (!compacts || await this.#hasFoundLostKey(place, range, pass)) return true;
    }
    return false;
  }

  /**
   * The search may read a whole partition, which delays the copying of committed offsets. So only a command starts it.
   * `verify` and `promote` repeat a search that has found a key, which may have been written again since.
   */
  async #hasFoundLostKey(
    place: TopicPartition,
    range: Range,
    { source, purposes }: StartOffsetPass,
  ): Promise<boolean> {
    const { ms } = retentionOf(this.#mirror, place.topic);
    const key = `${source.known(place.topic)?.topicId} ${keyOf(place)} ${range.to} ${ms}`;
    const known = this.#liveKeys.get(key);
    const isDue = purposes.some((purpose) => known === undefined || (known && purpose !== "status"));
    if (!isDue) return known === true;
    const isLost = await this.#hasLiveKey(await committedLog(source, place), range);
    this.#liveKeys.set(key, isLost);
    return isLost;
  }

  /** Whether a range of the source has the current value of a key: it then differs from a log that is empty there. */
  async #hasLiveKey(source: ComparedLog, { from, to }: Range): Promise<boolean> {
    const read = () => Promise.resolve({ batches: [], nextOffset: to });
    const mirror = { ...source, startOffset: from, endOffset: to, read };
    const work = { loop: this.#mirror.broker.platform, what: "verifying a mirror" };
    const { difference } = await runSteps(compareLogs({ source, mirror }, { isCompacted: true, work }), work);
    return difference !== null;
  }
}
