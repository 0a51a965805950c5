/** Fetches the committed offsets of a group, as its members, tools and transactional loops do. */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { offsetFetch } from "../../../../src/common/protocol/messages/09_offset_fetch.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { Session } from "../session.ts";

interface FetchedOffsets {
  /** By partition; -1 for none. */
  readonly offsets: ReadonlyMap<number, number>;
  /** False when the offsets may be stale: a deposed coordinator still responds until it learns of its successor. */
  readonly isCurrent: boolean;
}

/**
 * Queries the coordinator. Returns null on an error or without a response; another node may then be the coordinator.
 */
export async function fetchOffsets(
  session: Session,
  groupId: string,
  { topic: { name, id }, partitions, member = {} }: {
    readonly topic: KnownTopic;
    readonly partitions: readonly number[];
    /** The identity of a member of the group. */
    readonly member?: { readonly memberId?: string; readonly memberEpoch?: number };
  },
): Promise<FetchedOffsets | null> {
  const isAsked = session.isWithCoordinator(groupId);
  const topics = [{ name, topicId: id, partitionIndexes: [...partitions] }];
  const response = await session.sendToCoordinator(groupId, offsetFetch, {
    groupId,
    topics,
    groups: [{ groupId, topics, ...member }],
    requireStable: true,
  });
  const group = response?.groups[0];
  if (group === undefined) return null;
  const told = group.topics[0]?.partitions ?? [];
  const error = [group, ...told].find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (error !== undefined) {
    if (error.errorCode !== ErrorCode.UNSTABLE_OFFSET_COMMIT) session.forgetCoordinator();
    return null;
  }
  return {
    offsets: new Map(told.map((one) => [one.partitionIndex, Number(one.committedOffset)])),
    isCurrent: isAsked && session.isWithCoordinator(groupId),
  };
}
