/** The operations that show the state and the lag of mirrors. */

import { keyOf } from "../../client/group/topic_partitions.ts";
import { sum } from "../../core/collections/lists.ts";
import { firstOf } from "../../core/text/amounts.ts";
import type { MirrorDescription, PartitionProgress } from "../../protocol/own/mirrors.ts";
import { ClusterRight } from "../../security/acl/rights.ts";
import { offsetsText } from "../change.ts";
import { partitionIndex } from "../fields.ts";
import { operation } from "../operation.ts";
import { type Infer, integer, list, named, nullable, string, struct } from "../schema.ts";
import { mirrorName, noticeText, queryMirror, queryMirrors } from "./requests.ts";

const QUERY = { sourceTimeoutMs: 3_000 };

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
    rate: nullable(integer({ description: "The limit in bytes per second." })),
    ...lagFields,
    topics: list(struct({
      name: string(),
      state: string({
        description: "`mirroring`, `stalled`, `stopped`, `paused`, `promoting` or `promoted`.",
      }),
      partitionCount: integer(),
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
    notMirrored: list(string(), { description: "The kinds of data that this mirror never copies." }),
  }),
);

export type MirrorStatus = Infer<typeof mirrorStatus>;

const nullIfNegative = (value: number) => value < 0 ? null : value;

function lagOf(partitions: readonly PartitionProgress[]) {
  const lags = partitions.map(({ lag }) => lag);
  const times = partitions.map(({ lagMs }) => lagMs);
  return {
    lag: lags.includes(-1) ? null : sum(lags),
    lagMs: times.includes(-1) ? null : times.reduce((most, ms) => Math.max(most, ms), 0),
  };
}

/** Returns one line for each distinct reason, with the partitions that have it. */
export function partitionReasons(
  partitions: readonly PartitionProgress[],
  reasonOf: (partition: PartitionProgress) => string | null,
): string[] {
  return [...Map.groupBy(partitions, reasonOf)]
    .flatMap(([reason, same]) => reason === null ? [] : `${firstOf(same.map(keyOf), 3)}: ${reason}`);
}

export function missedTexts(partitions: readonly PartitionProgress[]): string[] {
  return partitionReasons(partitions, ({ missed }) => {
    const ranges = missed.map(({ from, to }) => offsetsText(from, to)).join(" and ");
    return ranges === "" ? null : `missed ${ranges}, which the source deleted before they were copied`;
  });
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
    notices.some(({ kind, topic, blocksPromotion }) =>
      blocksPromotion && (kind !== "group" || topic === null)
    );
  return state === "running" && isStalled ? "stalled" : state;
}

export function statusOf(mirror: MirrorDescription): MirrorStatus {
  const { name, source, registry, topicPatterns, groupPatterns } = mirror;
  const byTopic = Map.groupBy(mirror.partitions, ({ topic }) => topic);
  return {
    name,
    state: mirrorState(mirror),
    source,
    registry,
    topicPatterns,
    groupPatterns,
    rate: mirror.bytesPerSecond || null,
    ...lagOf(mirror.partitions),
    topics: mirror.topics.map((topic) => {
      const partitions = byTopic.get(topic.name) ?? [];
      return {
        ...topic,
        state: topicState(topic.state, mirror, partitions),
        ...lagOf(partitions),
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
      ...mirror.notices.map(noticeText),
    ],
    notMirrored: [...registry === null ? ["schemas"] : [], ...NEVER_MIRRORED],
  };
}

export const listMirrors = operation({
  name: "listMirrors",
  route: "GET /mirrors",
  tag: "Mirrors",
  summary: "Lists the mirrors with their state and lag",
  needs: [ClusterRight.DESCRIBE],
  waitsFor: "controller",
  input: {},
  output: struct({ mirrors: list(mirrorStatus) }),
  run: async (cluster) => ({ mirrors: (await queryMirrors(cluster, QUERY)).mirrors.map(statusOf) }),
});

export const describeMirror = operation({
  name: "describeMirror",
  route: "GET /mirrors/{mirror}",
  tag: "Mirrors",
  summary: "Shows the state and the lag of a mirror",
  needs: [ClusterRight.DESCRIBE],
  waitsFor: "controller",
  input: { mirror: mirrorName },
  output: mirrorStatus,
  run: async (cluster, { mirror }) => statusOf(await queryMirror(cluster, mirror, QUERY)),
});
