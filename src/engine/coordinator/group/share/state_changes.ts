/**
 * Maintains a share group's list of partitions that have state in the share coordinator (see {@link StateChange}).
 *
 * A change has three steps. This code records the partitions as initializing or deleting, the broker sends the request
 * to the share coordinator, and its result comes back here as "initialized" or "deleted". Offsets can be altered or
 * deleted only while the group has no members.
 */

import type { Uuid } from "../../../../common/core/ids.ts";
import { addTo } from "../../../../common/core/collections/lists.ts";
import type { TopicImage, TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ShareGroupRecord } from "../../../../common/protocol/records/group_record_types.ts";
import { NO_PARTITIONS } from "../assigned/member.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { cachedByPair } from "../assigned/subscriptions.ts";
import type { OnSettled } from "../../in_flight.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { Assignment, RequestOf } from "../types.ts";
import { listOf, ShareGroup, type StatePartitions } from "./share_group.ts";
import type { StartingPartition, StateChange, StateChangeResponse, StatePartition } from "./types.ts";

/** How many names of topics without a state a group remembers, in addition to those that its members subscribe to. */
const MAX_OTHER_NAMES = 1_000;

const NO_STATE: StatePartitions = {
  initializing: NO_PARTITIONS,
  initialized: NO_PARTITIONS,
  deleting: new Set(),
};

/**
 * Finds a share group, or returns an error. If `creates` is set and the id is unknown, returns a new group. That group
 * is registered only when its first record is committed.
 */
export function findShareGroup(
  shard: GroupShardState,
  groupId: string,
  { creates = false, missing = refuse(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`) }: {
    readonly creates?: boolean;
    readonly missing?: Refusal | undefined;
  } = {},
): ShareGroup | Refusal {
  if (shard.topics === null) {
    return refuse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "The topics are not known yet.");
  }
  if (!shard.groups.has(groupId)) return creates ? new ShareGroup(groupId) : missing;
  return shard.groupOf(groupId, "share") ??
    refuse(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a share group.`);
}

export function stateChangeError(errorCode: number, errorMessage: string | null = null): StateChangeResponse {
  return { errorCode, errorMessage, stateEpoch: 0, partitions: [] };
}

interface Planned {
  readonly records: readonly ShareGroupRecord[];
  /** The partitions whose state in the share coordinator is about to be changed. */
  readonly busy: readonly StartingPartition[];
  readonly droppedNames?: ReadonlySet<string>;
}

export function stepShareState(
  shard: GroupShardState,
  { token, groupId, change }: RequestOf<"shareState">,
): void {
  const responseFor = (stateEpoch: number, partitions: readonly StartingPartition[]) => ({
    ...stateChangeError(ErrorCode.NONE),
    stateEpoch,
    partitions,
  });
  if (change.type === "list") {
    const { initialized } = shard.groupOf(groupId, "share")?.partitions ?? NO_STATE;
    return shard.reply(token, responseFor(0, partitionsOf(initialized)));
  }
  const group = findShareGroup(shard, groupId, { creates: change.type === "alter" });
  const planned = isRefusal(group) ? group : plan(shard, group, change);
  if (isRefusal(planned)) {
    return shard.reply(token, stateChangeError(planned.errorCode, planned.errorMessage));
  }
  const { busy, droppedNames } = planned;
  const response = {
    ...responseFor((group as ShareGroup).epoch + 1, busy),
    ...droppedNames && { droppedNames },
  };
  writeChange(shard, groupId, {
    ...planned,
    onSettled: shard.replyWhenSettled(token, response, stateChangeError),
  });
}

/**
 * Writes `records`, and then marks the topics in `busy` as having a change in progress. Further changes to these topics
 * must wait until the share coordinator has responded. Does nothing but call `onSettled` if `records` is empty.
 */
export function writeChange(
  shard: GroupShardState,
  groupId: string,
  { records, busy, onSettled }: Planned & { readonly onSettled: OnSettled },
): void {
  if (records.length === 0) return onSettled(ErrorCode.NONE);
  shard.write(groupId, records, (errorCode) => {
    const group = errorCode === ErrorCode.NONE ? shard.groupOf(groupId, "share") : undefined;
    const untilMs = shard.now.monotonicMs + shard.config.share.stateTimeoutMs;
    for (const { topicId } of busy) group?.busyUntilMs.set(topicId, untilMs);
    onSettled(errorCode);
  });
}

function plan(
  shard: GroupShardState,
  group: ShareGroup,
  change: Exclude<StateChange, { type: "list" }>,
): Planned | Refusal {
  const topics = shard.topics!;
  if ("done" in change) {
    for (const { topicId } of [...change.done, ...change.failed]) group.busyUntilMs.delete(topicId);
    const next = finished(group.partitions ?? NO_STATE, change);
    return { records: change.done.length === 0 ? [] : [partitionsRecord(group, next, { topics })], busy: [] };
  }
  if (group.members.size > 0) return refuse(ErrorCode.NON_EMPTY_GROUP, "The group is not empty.");
  const known = group.stateTopics(topics);
  const chosen = new Set(change.type === "delete" ? change.topicIds ?? known : []);
  const busy = change.type === "alter" ? change.partitions : known
    .filter((topicId) => chosen.has(topicId))
    .flatMap((topicId) => partitionsOf([[topicId, topics.byId.get(topicId)!.partitions.keys()]]));
  if (busy.some(({ topicId }) => (group.busyUntilMs.get(topicId) ?? 0) > shard.now.monotonicMs)) {
    return refuse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "Another change of these offsets is in progress.");
  }
  const dropped = new Set([...chosen].flatMap((topicId) => topics.byId.get(topicId)?.name ?? []))
    .intersection(group.topicNames);
  if (busy.length === 0 && dropped.size === 0) return { records: [], busy };
  if (change.type === "delete") {
    return { records: [startDeleting(group, busy, { topics, dropped })], busy, droppedNames: dropped };
  }
  // Increases the group epoch, which becomes the new state epoch. This fences partition leaders that still have the old
  // offsets in memory (KAFKA-20910).
  const key = { groupId: group.groupId };
  const epoch = group.epoch + 1;
  const records: ShareGroupRecord[] = [
    { type: "shareGroup", key, value: { epoch, metadataHash: group.metadataHash } },
    { type: "shareTargets", key, value: { assignmentEpoch: epoch, assignmentTimestamp: 0 } },
    startInitializing(group, busy, { topics }),
  ];
  return { records, busy };
}

/**
 * Returns the partitions that have no share state yet, for the topics in `names`.
 *
 * If a topic already has state for other partitions, the missing partition is assumed to be newly added, and starts at
 * offset 0. Otherwise its start offset is -1, which means that `share.auto.offset.reset` applies.
 */
export function missingPartitions(
  { partitions }: ShareGroup,
  names: ReadonlySet<string>,
  topics: TopicsImage,
): readonly StartingPartition[] {
  return uninitialized(partitions ?? NO_STATE, existingTopics(topics, names));
}

const existingTopics = cachedByPair((topics: TopicsImage, names: ReadonlySet<string>) =>
  [...names].flatMap((name) => topics.byName.get(name) ?? [])
);

const uninitialized = cachedByPair(({ initialized }: StatePartitions, topics: readonly TopicImage[]) =>
  topics.flatMap((topic) => {
    const known = new Set(initialized.get(topic.id));
    return [...topic.partitions.keys()].filter((partition) => !known.has(partition))
      .map((partition) => ({ topicId: topic.id, partition, startOffset: known.size > 0 ? 0 : -1 }));
  })
);

/** The topics that exist, and the changes of {@link ShareGroup.topicNames}. */
interface TopicNames {
  readonly topics: TopicsImage;
  readonly subscribed?: ReadonlySet<string>;
  readonly dropped?: ReadonlySet<string>;
}

export function startInitializing(
  group: ShareGroup,
  partitions: readonly StatePartition[],
  names: TopicNames,
): ShareGroupRecord {
  const { initializing, initialized, deleting } = group.partitions ?? NO_STATE;
  const added = joined(initializing, partitions);
  const stillDeleting = new Set([...deleting].filter((topicId) => !added.has(topicId)));
  return partitionsRecord(group, { initializing: added, initialized, deleting: stillDeleting }, names);
}

function startDeleting(group: ShareGroup, partitions: readonly StatePartition[], names: TopicNames) {
  const { initializing, initialized, deleting } = group.partitions ?? NO_STATE;
  return partitionsRecord(group, {
    initializing: without(initializing, partitions),
    initialized: without(initialized, partitions),
    deleting: new Set([...deleting, ...partitions.map(({ topicId }) => topicId)]),
  }, names);
}

/**
 * Updates the group's lists of initializing, initialized and deleting partitions from the share coordinator's response.
 *
 * The lists change for a topic only if all its partitions succeeded. Otherwise a retry would find some partitions
 * initialized, mistake the failed partition for a newly added one, and start it at offset 0.
 */
function finished(before: StatePartitions, change: Extract<StateChange, { done: unknown }>): StatePartitions {
  const { initializing, initialized, deleting } = before;
  const failed = byTopic(change.failed);
  const done = change.done.filter(({ topicId }) => !failed.has(topicId));
  if (change.type === "deleted") {
    const deleted = byTopic(done);
    return { ...before, deleting: new Set([...deleting].filter((topicId) => !deleted.has(topicId))) };
  }
  const expected = done.filter(({ topicId }) => initializing.has(topicId));
  return {
    deleting,
    initializing: without(initializing, expected),
    initialized: joined(initialized, expected),
  };
}

/**
 * Builds the record of a group's partition lists. A deleted topic keeps only its name, because the share coordinator
 * removes its state.
 */
function partitionsRecord(
  group: ShareGroup,
  lists: StatePartitions,
  { topics, subscribed = group.subscribed.of(group.members), dropped = new Set() }: TopicNames,
): ShareGroupRecord {
  const named = <T extends { readonly topicId: Uuid }>(list: readonly T[]) =>
    list.flatMap((one) => {
      const topicName = topics.byId.get(one.topicId)?.name;
      return topicName === undefined ? [] : [{ ...one, topicName }];
    });
  const value = {
    initializingTopics: named(listOf(lists.initializing)),
    initializedTopics: named(listOf(lists.initialized)),
    deletingTopics: named(Array.from(lists.deleting, (topicId) => ({ topicId }))),
  };
  const listed = new Set(
    [...value.initializingTopics, ...value.initializedTopics].map((one) => one.topicName),
  );
  const former = [...group.topicNames.difference(listed).difference(subscribed).difference(dropped)];
  const otherTopicNames = [...former.slice(-MAX_OTHER_NAMES), ...subscribed.difference(listed)];
  return { type: "sharePartitions", key: { groupId: group.groupId }, value: { ...value, otherTopicNames } };
}

function partitionsOf(topics: Iterable<readonly [Uuid, Iterable<number>]>): StartingPartition[] {
  return [...topics].flatMap(([topicId, partitions]) =>
    Array.from(partitions, (partition) => ({ topicId, partition, startOffset: -1 }))
  );
}

function byTopic(partitions: readonly StatePartition[]): Assignment {
  const topics = new Map<Uuid, number[]>();
  for (const { topicId, partition } of partitions) addTo(topics, topicId, partition);
  return topics;
}

function joined(assignment: Assignment, added: readonly StatePartition[]): Assignment {
  return byTopic([...partitionsOf(without(assignment, added)), ...added]);
}

function without(assignment: Assignment, removed: readonly StatePartition[]): Assignment {
  const rest = new Map(assignment);
  for (const [topicId, partitions] of byTopic(removed)) {
    const gone = new Set(partitions);
    const kept = rest.get(topicId)?.filter((partition) => !gone.has(partition)) ?? [];
    if (kept.length > 0) rest.set(topicId, kept);
    else rest.delete(topicId);
  }
  return rest;
}
