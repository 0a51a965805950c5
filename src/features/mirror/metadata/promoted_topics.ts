/**
 * Decides whether this cluster has all source records of the topics that a mirror no longer copies.
 *
 * A partition is complete if the source has no records in it, or if the source's high watermark has not moved past what
 * was mirrored. The promotion stores that offset.
 */

import { offsetsText } from "../../../tools/admin/change.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { GroupAdmin } from "../../../client/group/group_admin.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import {
  mayLackTombstones,
  mirroredPartition,
  mirroredTopic,
  type Range,
  topicsOfMirror,
} from "../../../common/metadata/mirrors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  type MirrorNotice,
  type PromotedPartition,
  UNCOMPARED_GAP,
  withCause,
} from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { noticeOf } from "./notices.ts";
import { committedOrNone, matchingGroups } from "./offset_sync.ts";

const AT_ONCE = 8;
const LATE_COMMIT =
  "its offsets at the source are ahead of those in this cluster, and are no longer copied; its consumers will read those records again here";

type Verdict = Pick<PromotedPartition, "result" | "reason">;

const COMPLETE: Verdict = { result: "complete", reason: "" };
const missing = (reason: string): Verdict => ({ result: "missing", reason });
const unknown = (reason: string): Verdict => ({ result: "unknown", reason });

interface PromotedReport {
  readonly promoted: PromotedPartition[];
  readonly notices: MirrorNotice[];
}

export class PromotedTopics {
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  readonly #runs = new SharedRuns(async () => void (this.#report = await this.#compareAll()));
  #report: PromotedReport = { promoted: [], notices: [] };

  constructor(mirror: MirrorContext, local: Cluster) {
    this.#mirror = mirror;
    this.#local = local;
  }

  /** Runs only on request, because the source is usually switched off some time after a migration. */
  async compare(): Promise<PromotedReport> {
    await this.#runs.run();
    return this.#report;
  }

  async #compareAll(): Promise<PromotedReport> {
    const { image, settings } = this.#mirror;
    const topics = [...topicsOfMirror(image, settings.name)]
      .flatMap(([name, { state }]) => state === "mirroring" ? [] : name);
    if (topics.length === 0) return { promoted: [], notices: [] };
    const localPlaces = topics.flatMap((topic) =>
      [...image.topics.byName.get(topic)!.partitions.keys()].map((partition) => ({ topic, partition }))
    );
    try {
      return await this.#compareTopics(topics, localPlaces);
    } catch (error) {
      const verdict = unknown(withCause("the source cannot be read", error));
      return { promoted: localPlaces.map((place) => ({ ...place, ...verdict })), notices: [] };
    }
  }

  async #compareTopics(topics: string[], localPlaces: readonly TopicPartition[]): Promise<PromotedReport> {
    const { source, metadata } = await this.#mirror.refreshedSource("verification", topics);
    const errorCodes = new Map(metadata.topics.map(({ name, errorCode }) => [name, errorCode]));
    const places = topics.filter((topic) => errorCodes.get(topic) === ErrorCode.NONE).flatMap((topic) =>
      (source.known(topic)?.partitions ?? []).map(({ index }) => ({ topic, partition: index }))
    );
    const starts = await reachableOffsets(source, places, EARLIEST);
    const ends = await reachableOffsets(source, places, LATEST);
    const runs = new LimitedRuns(AT_ONCE);
    const promoted = await Promise.all(places.map(async (place) => {
      const [from, to] = [starts.get(keyOf(place)), ends.get(keyOf(place))];
      const verdict = from === undefined || to === undefined
        ? unknown("it has no reachable leader at the source")
        : await runs.run(() => this.#judge(source, place, { from, to }))
          .catch((error) => unknown(withCause("its records cannot be read", error)));
      return { ...place, ...verdict };
    }));
    const atSource = new Set(places.map(keyOf));
    const readTopics = new Set(places.map(({ topic }) => topic));
    for (const place of localPlaces.filter((one) => !atSource.has(keyOf(one)))) {
      const isAbsent = readTopics.has(place.topic) ||
        errorCodes.get(place.topic) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      promoted.push({
        ...place,
        ...isAbsent ? COMPLETE : unknown("the source returns an error instead of its partitions"),
      });
    }
    const notices = await this.#lateCommits(source, ends).catch((error) => {
      const reason = withCause("their offsets in promoted topics were not compared", error);
      return [noticeOf("note", { kind: "group", name: "", topic: null, reason })];
    });
    return { promoted, notices };
  }

  /** `range` is the source's start offset and high watermark. */
  async #judge(source: Cluster, place: TopicPartition, range: Range): Promise<Verdict> {
    if (range.from >= range.to) return COMPLETE;
    const { image } = this.#mirror;
    const entry = mirroredTopic(image, place.topic);
    if (entry === null) return unknown("it was deleted here");
    const { topicId: sourceId } = await source.topic(place.topic);
    if (isRecreated(entry, sourceId)) return missing("the source has recreated the topic, which has records");
    if (image.topics.byName.get(place.topic)!.partitions[place.partition] === undefined) {
      return onlyAtSource(range);
    }
    const stored = mirroredPartition(image, entry.topicId, place.partition);
    const { startOffset, stopReason, failoverOffset, endOffset = failoverOffset } = stored;
    if (stopReason !== undefined) {
      return missing(withCause("it had stopped before the promotion", stopReason));
    }
    if (endOffset === undefined) {
      if (range.to <= startOffset || await this.#hasLastBatch(source, place, range.to)) return COMPLETE;
      return unknown(
        "its promotion stored no end offset, and this cluster does not have the source's last batch",
      );
    }
    if (range.to > endOffset) return onlyAtSource({ ...range, from: Math.max(range.from, endOffset) });
    if (range.to < endOffset && sourceId === ZERO_UUID) {
      return unknown("the source has become shorter, so it may have recreated the topic");
    }
    return mayLackTombstones(stored) ? unknown(UNCOMPARED_GAP) : COMPLETE;
  }

  /** For the promotions of earlier releases. Copying is in order, so all before that batch was mirrored too. */
  async #hasLastBatch(source: Cluster, place: TopicPartition, endOffset: number): Promise<boolean> {
    const range = { from: endOffset - 1, maxBytes: 1, isolation: "read_uncommitted" } as const;
    const [theirs, ours] = await Promise.all(
      [source, this.#local].map(async (cluster) =>
        (await new RangeReader(cluster, place, range).next())?.storedBatches[0]
      ),
    );
    return theirs !== undefined && theirs.baseOffset === ours?.baseOffset && theirs.crc === ours.crc;
  }

  /** Reports the groups that have continued at the source. `ends` has the source's high watermarks. */
  async #lateCommits(source: Cluster, ends: ReadonlyMap<string, number>): Promise<MirrorNotice[]> {
    if (ends.size === 0) return [];
    const runs = new LimitedRuns(AT_ONCE);
    const groups = await matchingGroups(source, this.#mirror.settings.groups);
    const notices = await Promise.all(groups.map(({ groupId: name, protocolType }) =>
      runs.run(async () => {
        const committedIn = (cluster: Cluster) =>
          committedOrNone(new GroupAdmin(cluster, name), protocolType);
        const offsets = (await committedIn(source)).filter((one) => ends.has(keyOf(one)));
        if (offsets.length === 0) return [];
        const local = new Map((await committedIn(this.#local)).map((one) => [keyOf(one), one.offset]));
        const ahead = offsets.filter((one) =>
          Math.min(Number(one.offset), ends.get(keyOf(one))!) > (local.get(keyOf(one)) ?? 0)
        );
        return [...new Set(ahead.map(({ topic }) => topic))]
          .map((topic) => noticeOf("note", { kind: "group", name, topic, reason: LATE_COMMIT }));
      })
    ));
    return notices.flat();
  }
}

function onlyAtSource({ from, to }: Range): Verdict {
  return missing(`only the source has ${offsetsText(from, to)}`);
}
