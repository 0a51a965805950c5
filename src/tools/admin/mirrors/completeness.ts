/**
 * Decides whether a mirror has everything that its source has. `status`, `verify` and `promote` share this check. The
 * brokers read the source for it, because they have the credentials.
 */

import { keyOf } from "../../../client/group/topic_partitions.ts";
import { counted, firstOf } from "../../../common/core/text/amounts.ts";
import type {
  MirrorDescription,
  PartitionProgress,
  PromotedPartition,
} from "../../../common/protocol/own/mirrors.ts";
import { offsetsText } from "../change.ts";
import { type Infer, integer, nullable, struct } from "../schema.ts";
import { noticeText } from "./requests.ts";

export const compared = struct(
  {
    topics: nullable(integer()),
    groups: nullable(integer({ description: "The groups that have offsets in mirrored topics." })),
    schemas: nullable(integer({ description: "The number of schema ids." })),
  },
  { description: "How much of the source was compared, for the whole mirror. Null means unknown." },
);

export type Compared = Infer<typeof compared>;

export const nullIfNegative = (value: number): number | null => value < 0 ? null : value;

export function comparedOf({ comparedTopics, comparedGroups, comparedSchemas }: MirrorDescription): Compared {
  return {
    topics: nullIfNegative(comparedTopics),
    groups: nullIfNegative(comparedGroups),
    schemas: nullIfNegative(comparedSchemas),
  };
}

/** For example "compared 2 topics, 0 groups and 1 schema". */
export function comparedText({ topics, groups, schemas }: Compared): string {
  const textOf = (count: number | null, noun: string) =>
    count === null ? `no ${noun}s (unknown)` : counted(count, noun);
  return `compared ${textOf(topics, "topic")}, ${textOf(groups, "group")} and ${textOf(schemas, "schema")}`;
}

/** The part of a mirror that concerns `topics`; null selects all. */
export function partOf(mirror: MirrorDescription, topics: readonly string[] | null): MirrorDescription {
  const chosen = topics && new Set(topics);
  const isChosen = (topic: string | null) => topic === null || (chosen?.has(topic) ?? true);
  return {
    ...mirror,
    topics: mirror.topics.filter(({ name }) => isChosen(name)),
    partitions: mirror.partitions.filter(({ topic }) => isChosen(topic)),
    notices: mirror.notices.filter(({ topic }) => isChosen(topic)),
    startOffsets: mirror.startOffsets.filter(({ topic }) => isChosen(topic)),
    promoted: mirror.promoted.filter(({ topic }) => isChosen(topic)),
  };
}

/** Describes the partitions that are no longer copied and are not known to be complete, or only those with `result`. */
export function promotedGaps(
  { promoted }: Pick<MirrorDescription, "promoted">,
  result?: "missing" | "unknown",
): string[] {
  const gaps = promoted.filter((one) =>
    result === undefined ? one.result !== "complete" : one.result === result
  );
  const textOf = (one: PromotedPartition) =>
    one.result === "missing" ? `but ${one.reason}` : `and was not compared: ${one.reason}`;
  return [...Map.groupBy(gaps, textOf)].map(([text, same]) =>
    `${firstOf(same.map(keyOf), 3)} ${same.length === 1 ? "is" : "are"} no longer copied, ${text}`
  );
}

/** Says what no command compares once the whole mirror is promoted. */
export function scopeTexts({ state }: MirrorDescription): string[] {
  return state === "promoted"
    ? ["the mirror is already promoted, so newer topics and schemas of the source were not compared"]
    : [];
}

/** Says what is missing or unknown, apart from lag. `mirror` must be the result of a query with `synchronize`. */
export function gapsOf(mirror: MirrorDescription): string[] {
  const gaps = [
    ...partitionReasons(
      mirror.partitions,
      ({ state, problem }) => state === "promoting" || state === "sealed" ? null : problem,
    ),
    ...mirror.notices.filter(({ blocksPromotion }) => blocksPromotion).map(noticeText),
    ...doubtTexts(mirror.partitions),
    ...promotedGaps(mirror),
  ];
  if (mirror.isSynchronized || mirror.state === "promoted") return gaps;
  const why = mirror.state === "paused" ? "while the mirror is paused" : "in time";
  return [...gaps, `topics, committed offsets and schemas could not be compared ${why}`];
}

/** The differences that do not prevent a promotion. */
export function remarksOf({ partitions, notices }: MirrorDescription): string[] {
  return [
    ...missedTexts(partitions),
    ...notices.filter(({ blocksPromotion }) => !blocksPromotion).map(noticeText),
  ];
}

/** The ranges between the start offsets of both sides, without the offsets that the mirror has missed. */
export function startDifferences(
  { startOffsets, partitions }: MirrorDescription,
): MirrorDescription["startOffsets"] {
  const missedIn = new Map(partitions.map((one) => [keyOf(one), one.missed]));
  return startOffsets.flatMap((starts) => {
    if (starts.local >= starts.source) return [starts];
    const ranges = [];
    let { local } = starts;
    for (const { from, to } of missedIn.get(keyOf(starts)) ?? []) {
      ranges.push({ ...starts, local, source: Math.min(from, starts.source) });
      local = Math.max(local, to);
    }
    return [...ranges, { ...starts, local }].filter(({ local, source }) => local < source);
  });
}

/** Says which old records only one side still has. */
export function startOffsetTexts(mirror: MirrorDescription): string[] {
  const bySide = Map.groupBy(
    startDifferences(mirror),
    ({ local, source }) => local < source ? "mirror" : "source",
  );
  return [...bySide].map(([side, partitions]) => {
    const ranges = partitions.map((one) =>
      `${offsetsText(Math.min(one.local, one.source), Math.max(one.local, one.source))} of ${keyOf(one)}`
    );
    return `only the ${side} still has ${firstOf(ranges, 3)}`;
  });
}

/** Returns one line for each distinct reason, with the partitions that have it. */
export function partitionReasons(
  partitions: readonly PartitionProgress[],
  reasonOf: (partition: PartitionProgress) => string | null,
): string[] {
  return [...Map.groupBy(partitions, reasonOf)]
    .flatMap(([reason, same]) => reason === null ? [] : `${firstOf(same.map(keyOf), 3)}: ${reason}`);
}

/** Names the partitions that may keep records which no longer hold at the source. */
export function doubtTexts(partitions: readonly PartitionProgress[]): string[] {
  return partitionReasons(partitions, ({ doubt }) => doubt);
}

export function missedTexts(partitions: readonly PartitionProgress[]): string[] {
  return partitionReasons(partitions, ({ missed }) => {
    const ranges = missed.map(({ from, to }) => offsetsText(from, to)).join(" and ");
    return ranges === "" ? null : `missed ${ranges}, which the source deleted before they were copied`;
  });
}
