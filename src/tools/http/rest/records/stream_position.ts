/**
 * Finds where `GET /topics/{topic}/stream` starts or resumes, and formats its position as the id of a server-sent
 * event.
 *
 * The id of an event is a list of `PARTITION-OFFSET` pairs, which scripts read. Offsets alone do not show that a topic
 * was created again. So a client that asks for `text/event-stream` also gets the id with `topic=ID`, in a block without
 * data. Its parser shows no event for that block, but sends that id when it reconnects.
 */

import { checkedPoints } from "../../../admin/checked_points.ts";
import { consumePartition } from "../../../admin/records/operations.ts";
import { Problem } from "../../../admin/problem.ts";
import { freshTopic } from "../../../admin/topics/partitions.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import type { Position } from "../../../../client/consumer/positions.ts";
import type { Isolation } from "../../../../client/offsets.ts";
import { ZERO_UUID } from "../../../../common/core/bytes/uuid.ts";

interface StartQuery {
  readonly from: Position;
  readonly partition?: readonly number[] | undefined;
  readonly isolation: Isolation;
}

/** The data of an event `reset`. */
export interface Reset {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  readonly isNewTopic?: true;
}

export interface StreamStart {
  readonly topicId: string;
  /** The next offset of each partition. */
  readonly offsets: Map<number, number>;
  /** The offsets of the last event id that belong to a deleted topic. */
  readonly resets: readonly Reset[];
  readonly warning: string | null;
}

/**
 * Finds where a stream starts. The offsets in `lastEventId` override `from`. If that id belongs to a deleted topic of
 * the same name, all partitions start at their beginning. Throws `BrokerError` for an unknown topic or partition, or an
 * offset out of range.
 */
export async function streamStart(
  cluster: Cluster,
  topic: string,
  { from: asked, partition, isolation, lastEventId }: StartQuery & { readonly lastEventId: string },
): Promise<StreamStart> {
  const { topicId, partitions } = await freshTopic(cluster, topic);
  const wanted = partition ?? partitions.map((one) => one.index);
  const places = wanted.map((index) => ({ topic, partition: index }));
  const lastTopicId = /(?:^|,)topic=([^,]+)/.exec(lastEventId)?.[1];
  const isNewTopic = lastTopicId !== undefined && isKnownId(topicId) && lastTopicId !== topicId;
  // An overridden `from` is not checked, because retention may have passed it since the first request.
  const lastOffsets = offsetsOfId(lastEventId);
  const isOverridden = wanted.every((index) => lastOffsets.has(index));
  // An id with a topic id is complete, so a partition that it lacks was added later.
  const from = isNewTopic || isOverridden || (lastTopicId !== undefined && partition === undefined)
    ? { at: "start" } as const
    : asked;
  if (from.at === "offset") {
    if (places.length !== 1) {
      throw new Problem(
        422,
        "cannot start at an offset when reading several partitions; select one with partition=N",
      );
    }
    await consumePartition.locate(cluster, places[0]!, from, isolation);
  }
  const points = await checkedPoints(cluster, places, from, isolation);
  const offsets = new Map(points.map((one) => [one.partition, one.offset]));
  const last = [...lastOffsets].filter(([index]) => offsets.has(index));
  if (isNewTopic) {
    const resets = last.map(([partition, from]) => ({
      partition,
      from,
      to: offsets.get(partition)!,
      isNewTopic,
    }));
    return { topicId, offsets, resets, warning: null };
  }
  for (const [index, offset] of last) offsets.set(index, offset);
  const warning = last.length === 0 || lastTopicId !== undefined
    ? null
    : `Last-Event-ID "${
      idOfOffsets(new Map(last))
    }" has no topic id, so records are skipped if the topic was ` +
      'created again; send "Accept: text/event-stream" to get ids that have it';
  return { topicId, offsets, resets: [], warning };
}

/** Whether `topicId` is a real id. Old brokers report no topic ids. */
export function isKnownId(topicId: string): boolean {
  return topicId !== "" && topicId !== ZERO_UUID;
}

/** Parses an event id. The result has only the partitions that are listed in the id. */
export function offsetsOfId(id: string): Map<number, number> {
  const found = new Map<number, number>();
  for (const part of id.split(",")) {
    const match = /^(\d{1,9})-(\d{1,15})$/.exec(part.trim());
    if (match !== null) found.set(Number(match[1]), Number(match[2]));
  }
  return found;
}

export function idOfOffsets(offsets: ReadonlyMap<number, number>): string {
  return [...offsets].map(([partition, offset]) => `${partition}-${offset}`).join(",");
}

/**
 * Returns the `id:` line that ends an event. With a topic id, appends a second block that repeats the id with
 * `topic=ID`.
 */
export function idLines(offsets: ReadonlyMap<number, number>, topicId: string | null): string {
  const line = `id: ${idOfOffsets(offsets)}`;
  return topicId !== null && isKnownId(topicId) ? `${line}\n\n${line},topic=${topicId}\n\n` : `${line}\n\n`;
}

export function resetEvent(reset: Reset): string {
  return `event: reset\ndata: ${JSON.stringify(reset)}\n\n`;
}
