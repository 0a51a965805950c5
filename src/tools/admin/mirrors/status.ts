/** The operations that show the state and the lag of mirrors. */

import { sum } from "../../../common/core/collections/lists.ts";
import {
  isFailure,
  type MirrorDescription,
  type PartitionProgress,
  UNCOMPARED_GAP,
} from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { partitionIndex } from "../fields.ts";
import { operation } from "../operation.ts";
import { boolean, type Infer, integer, list, named, nullable, string, struct } from "../schema.ts";
import {
  compared,
  comparedOf,
  doubtTexts,
  gapsOf,
  missedTexts,
  nullIfNegative,
  partitionReasons,
  promotedGaps,
  scopeTexts,
  startDifferences,
} from "./completeness.ts";
import { progressOf, UNKNOWN_PROGRESS } from "./progress.ts";
import { mirrorName, noticeText, queryMirror, queryMirrors } from "./requests.ts";

export const STATUS_QUERY = { sourceTimeoutMs: 3_000, synchronize: true, purpose: "status" };

const NEVER_MIRRORED = [
  "users and passwords",
  "ACLs",
  "quotas",
  "group configs",
  "transactional ids",
  "the locks and delivery counts of share groups",
];

const lagFields = {
  lag: nullable(integer({ description: "Offsets that are not copied yet; null if unknown." })),
  lagMs: nullable(integer({ description: "How far the mirror is behind in time; null if unknown." })),
};

const mirrorStatus = named(
  "Mirror",
  struct({
    name: string(),
    state: string({ description: "`running`, `stalled`, `paused`, `promoting` or `promoted`." }),
    source: string(),
    registry: nullable(string()),
    topicPatterns: list(string()),
    groupPatterns: list(string()),
    followTrims: list(string(), {
      description: "Patterns of further topics that follow the source's start offset.",
    }),
    rate: nullable(integer({ description: "The limit in bytes per second." })),
    ...lagFields,
    progress: struct({
      percent: nullable(integer({ description: "The share of the source's offsets that is copied." })),
      bytesPerSecond: nullable(integer({ description: "The recent rate; null without lag." })),
      remainingMs: nullable(integer({ description: "The estimated time until there is no lag." })),
    }),
    isComplete: boolean({
      description: "Whether a comparison has just found no lag, and nothing missing or unknown.",
    }),
    compared,
    topics: list(struct({
      name: string(),
      state: string({
        description: "`mirroring`, `stalled`, `stopped`, `paused`, `promoting` or `promoted`.",
      }),
      partitionCount: integer(),
      onlyInMirror: nullable(
        integer({ description: "Old offsets that the source has deleted and the mirror still has." }),
      ),
      onlyInSource: nullable(
        integer({ description: "Old offsets that this cluster has deleted and the source still has." }),
      ),
      failoverOffsets: list(struct({ partition: partitionIndex, offset: integer() }), {
        description: "After a forced promotion: the offsets from which records of the source may be missing.",
      }),
      ...lagFields,
      partitions: list(
        struct({
          partition: partitionIndex,
          endOffset: nullable(integer()),
          sourceEndOffset: nullable(integer()),
          ...lagFields,
          problem: nullable(string()),
          missed: list(struct({ firstOffset: integer(), lastOffset: integer() }), {
            description: "Offsets that the source deleted before they were copied.",
          }),
        }),
        { description: "Empty for a promoted topic." },
      ),
    })),
    problems: list(string(), {
      description: "Errors, missed records, and skipped topics, configs and groups.",
    }),
    notCompared: list(string(), {
      description:
        "What is not compared yet, or could not be after a promotion, for example because the source is switched off.",
    }),
    notMirrored: list(string(), { description: "The kinds of data that this mirror never copies." }),
  }),
);

export type MirrorStatus = Infer<typeof mirrorStatus>;

function lagOf(partitions: readonly PartitionProgress[]) {
  const lags = partitions.map(({ lag }) => lag);
  const times = partitions.map(({ lagMs }) => lagMs);
  return {
    lag: lags.includes(-1) ? null : sum(lags),
    lagMs: times.includes(-1) ? null : times.reduce((most, ms) => Math.max(most, ms), 0),
  };
}

function topicState(
  state: string,
  mirror: MirrorDescription,
  partitions: readonly PartitionProgress[],
): string {
  if (state !== "mirroring") return state;
  if (partitions.some((one) => one.state === "stopped")) return "stopped";
  if (mirror.state === "paused") return "paused";
  return partitions.some(({ problem }) => problem !== null) ? "stalled" : state;
}

function mirrorState({ state, topics, partitions, notices }: MirrorDescription): string {
  if (topics.some((topic) => topic.state === "promoting")) return "promoting";
  const isStalled = partitions.some(({ problem }) => problem !== null) ||
    notices.some(isFailure);
  return state === "running" && isStalled ? "stalled" : state;
}

export function statusOf(mirror: MirrorDescription): MirrorStatus {
  const { name, source, registry, topicPatterns, groupPatterns } = mirror;
  const starts = Map.groupBy(startDifferences(mirror), ({ topic }) => topic);
  const byTopic = Map.groupBy(mirror.partitions, ({ topic }) => topic);
  const incomplete = new Set(
    mirror.promoted.flatMap(({ topic, result }) => result === "complete" ? [] : topic),
  );
  const progress = progressOf(mirror);
  return {
    name,
    state: mirrorState(mirror),
    source,
    registry,
    topicPatterns,
    groupPatterns,
    followTrims: mirror.followTrims,
    rate: mirror.bytesPerSecond || null,
    ...lagOf(mirror.partitions),
    progress: progress.percent === 100 && incomplete.size > 0 ? UNKNOWN_PROGRESS : progress,
    isComplete: mirror.isSynchronized && gapsOf(mirror).length === 0 &&
      mirror.partitions.every(({ isCaughtUp }) => isCaughtUp),
    compared: comparedOf(mirror),
    topics: mirror.topics.map((topic) => {
      const partitions = byTopic.get(topic.name) ?? [];
      const oldOffsets = (countOf: (starts: { local: number; source: number }) => number) =>
        topic.state !== "mirroring" || mirror.comparedGroups < 0
          ? null
          : sum((starts.get(topic.name) ?? []).map((one) => Math.max(0, countOf(one))));
      return {
        ...topic,
        state: topicState(topic.state, mirror, partitions),
        onlyInMirror: oldOffsets(({ local, source }) => source - local),
        onlyInSource: oldOffsets(({ local, source }) => local - source),
        ...incomplete.has(topic.name) ? { lag: null, lagMs: null } : lagOf(partitions),
        partitions: partitions.map((one) => ({
          partition: one.partition,
          endOffset: nullIfNegative(one.endOffset),
          sourceEndOffset: nullIfNegative(one.sourceEndOffset),
          ...lagOf([one]),
          problem: one.problem,
          missed: one.missed.map(({ from, to }) => ({ firstOffset: from, lastOffset: to - 1 })),
        })),
      };
    }),
    problems: [
      ...partitionReasons(mirror.partitions, ({ problem }) => problem),
      ...missedTexts(mirror.partitions),
      ...doubtTexts(mirror.partitions.filter(({ doubt }) => doubt !== UNCOMPARED_GAP)),
      ...mirror.notices.map(noticeText),
      ...promotedGaps(mirror, "missing"),
    ],
    notCompared: [
      ...doubtTexts(mirror.partitions.filter(({ doubt }) => doubt === UNCOMPARED_GAP)),
      ...promotedGaps(mirror, "unknown"),
      ...scopeTexts(mirror),
    ],
    notMirrored: [...registry === null ? ["schemas"] : [], ...NEVER_MIRRORED],
  };
}

export const listMirrors = operation({
  name: "listMirrors",
  route: "GET /mirrors",
  tag: "Mirrors",
  summary: "Lists the mirrors with their state and lag",
  needs: [ClusterPermission.DESCRIBE],
  waitsFor: "controller",
  input: {},
  output: struct({
    mirrors: list(mirrorStatus),
    isSupported: boolean({ description: "False if the brokers are Apache Kafka." }),
  }),
  async run(cluster) {
    const { mirrors, isSupported } = await queryMirrors(cluster, STATUS_QUERY);
    return { mirrors: mirrors.map(statusOf), isSupported };
  },
});

export const describeMirror = operation({
  name: "describeMirror",
  route: "GET /mirrors/{mirror}",
  tag: "Mirrors",
  summary: "Shows the state and the lag of a mirror",
  needs: [ClusterPermission.DESCRIBE],
  waitsFor: "controller",
  input: { mirror: mirrorName },
  output: mirrorStatus,
  run: async (cluster, { mirror }) => statusOf(await queryMirror(cluster, mirror, STATUS_QUERY)),
});
