/** The operations that reset the offsets of a consumer or share group, delete a group, and delete its offsets of one topic. */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { DEAD, GroupAdmin, type GroupDescription } from "../../../client/group/group_admin.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { comparePlaces, partitionsByTopic, type TopicPartition } from "../../../client/leaders.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import {
  groupId,
  partitionIndex,
  partitionIndexes,
  place,
  position,
  topicName,
  warnings,
  warningsOf,
} from "../fields.ts";
import { mayMissTopics } from "../access/hidden.ts";
import { checkedPoints } from "../checked_points.ts";
import { changeOperation } from "../operation.ts";
import { OperationError } from "../errors.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  long,
  named,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { partitionsOf } from "../topics/partitions.ts";
import { changesIn, type Plan, planOf, step } from "../plan.ts";
import { force, groupDeletion, offsetSteps, readGroup, refuseActive } from "./offset_step.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";

const chosenTopic = struct({ topic: topicName, partitions: partitionIndexes });

const move = named(
  "Move",
  struct({
    topic: string(),
    partition: partitionIndex,
    before: nullable(long({ description: "Null when the group had no committed offset." })),
    after: integer(),
    startOffset: integer(),
    endOffset: integer(),
    risk: optional(oneOf(["data"], { description: "Set if the group skips records." })),
  }),
);

export const resetGroup = changeOperation({
  name: "resetGroup",
  route: "POST /consumer-groups/{group}/reset",
  tag: "Consumer groups",
  summary: "Changes the committed offsets of a group",
  description:
    "The group must have no members. Offsets outside of a partition become its start or its end. " +
    "A share group forgets which later records were finished. The user needs READ on each topic.",
  needs: [GroupPermission.READ],
  input: {
    group: groupId,
    topics: optional(list(chosenTopic, {
      description:
        "By default all partitions of the topics with a committed offset; those of repartition topics then move only forward.",
      minItems: 1,
      maxItems: 1_000,
    })),
    to: optional(position("The new position:")),
    shift: optional(
      integer({
        description: "Instead of `to`: the number of offsets to move; a negative number moves backward.",
      }),
    ),
    offsets: optional(list(struct({ ...place, offset: integer({ minimum: 0 }) }), {
      description: "Instead of `to`, `shift` and `topics`: the new offset of each partition.",
      minItems: 1,
      maxItems: 100_000,
    })),
    share: withDefault(boolean({ description: "If the group does not exist, create a share group." }), false),
    force,
    dryRun: withDefault(boolean({ description: "Only show what would change." }), false),
  },
  output: struct({ groupId: string(), dryRun: boolean(), moves: list(move), warnings }),
  isDryRun: ({ dryRun }) => dryRun,
  waitsFor: "coordinator",
  async plan(cluster, { group, to, shift, offsets, share, force, dryRun, ...input }) {
    if (
      offsets === undefined
        ? (to === undefined) === (shift === undefined)
        : (to ?? shift ?? input.topics) !== undefined
    ) {
      throw new OperationError("invalid", 'exactly one of "to" and "shift" is required, or "offsets" alone');
    }
    const topics = offsets === undefined ? input.topics : partitionsByTopic(offsets);
    const state = await readGroup(cluster, group);
    const { description, committed } = state;
    refuseActive(description);
    const type = share && description.state === DEAD ? SHARE_PROTOCOL : description.protocolType;
    if (share && type !== SHARE_PROTOCOL) {
      throw new OperationError("conflict", `"${group}" is not a share group`);
    }
    const places = topics === undefined
      ? await committedPlaces(cluster, group, committed, { wholeTopics: shift === undefined })
      : await chosenPlaces(cluster, topics);
    const [now, wanted] = [committed, offsets ?? []].map((all) =>
      new Map(all.map((one) => [keyOf(one), one.offset]))
    );
    const points = await checkedPoints(cluster, places, to ?? { at: "end" });
    const moves = points.map(({ topic, partition, startOffset, endOffset, offset }) => {
      const key = keyOf({ topic, partition });
      const before = now!.get(key) ?? null;
      if (shift !== undefined && before === null) {
        throw new OperationError("invalid", `cannot shift ${key}: the group has no committed offset there`);
      }
      const target = shift === undefined ? Number(wanted!.get(key) ?? offset) : Number(before) + shift;
      // Input that is read again is written to the repartition topics again, so their old records would count twice.
      const lowest = topics === undefined && isRepartitionTopic(description, topic) ? Number(before) : 0;
      const after = Math.max(startOffset, Math.min(endOffset, Math.max(lowest, target)));
      return { topic, partition, before, after, startOffset, endOffset };
    }).sort(comparePlaces);
    const planned = moves.map(({ topic, partition, after }) => ({ topic, partition, offset: after }));
    const bounds = new Map(moves.map((one) => [keyOf(one), { start: one.startOffset, end: one.endOffset }]));
    const caveat = topics === undefined && await mayMissTopics(cluster)
      ? `the reset of group "${group}" may be incomplete: it covers only the topics that this user is authorized to see`
      : undefined;
    const steps = await offsetSteps(cluster, state, {
      action: "commit",
      type,
      offsets: planned,
      force,
      boundsAt: (place) => bounds.get(keyOf(place)),
    });
    const risky = new Set(changesIn({ steps }).filter(({ risk }) => risk === "data").map(({ name }) => name));
    const marked = moves.map((one) =>
      risky.has(`${group} ${keyOf(one)}`) ? { ...one, risk: "data" as const } : one
    );
    return {
      steps: steps.map((one) => ({ ...one, caveat })),
      pinnedInput: { offsets: planned, share, force },
      output: () => ({ groupId: group, dryRun, moves: marked, ...warningsOf([caveat]) }),
    };
  },
});

/** Only a streams group has its topology on the broker. For other groups, the name of the topic decides. */
function isRepartitionTopic({ groupId, internalTopics }: GroupDescription, topic: string): boolean {
  return internalTopics?.repartitions.includes(topic) ??
    (topic.startsWith(`${groupId}-`) && topic.endsWith("-repartition"));
}

/**
 * Plans the deletion of a group. `deletesStores` says that the same plan deletes the state stores of its application.
 */
export async function planGroupDeletion(
  cluster: Cluster,
  group: string,
  options: { readonly force?: boolean; readonly deletesStores?: boolean },
): Promise<Plan> {
  try {
    const state = await readGroup(cluster, group);
    return planOf(...await offsetSteps(cluster, state, { action: "delete group", ...options }));
  } catch (error) {
    if (!(error instanceof BrokerError) || error.retriable) throw error;
    // The refusal counts for this group alone, because a command may delete several.
    const isDenied = error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED;
    const refuse = () =>
      Promise.reject(isDenied ? new BrokerError(`cannot delete group "${group}"`, error.code) : error);
    return planOf({ ...step(groupDeletion(group), refuse, refuse), isIndependent: true });
  }
}

export const deleteGroup = changeOperation({
  name: "deleteGroup",
  route: "DELETE /consumer-groups/{group}",
  tag: "Consumer groups",
  summary: "Deletes a group with its committed offsets",
  description: "The group must have no members. A share group also loses the position of its redrives.",
  needs: [GroupPermission.DELETE],
  input: { group: groupId, force },
  waitsFor: "coordinator",
  plan: (cluster, { group, force }) => planGroupDeletion(cluster, group, { force }),
});

export const deleteGroupOffsets = changeOperation({
  name: "deleteGroupOffsets",
  route: "DELETE /consumer-groups/{group}/topics/{topic}",
  tag: "Consumer groups",
  summary: "Deletes a group's committed offsets of one topic",
  description: "No member may read the topic. The group keeps its offsets of other topics.",
  needs: [GroupPermission.DELETE, TopicPermission.READ],
  input: { group: groupId, topic: topicName, partitions: partitionIndexes, force },
  waitsFor: "coordinator",
  async plan(cluster, { group, topic, partitions = [], force }) {
    const state = await readGroup(cluster, group);
    const isQueue = state.description.protocolType === SHARE_PROTOCOL;
    if (isQueue && partitions.length > 0) {
      throw new OperationError("invalid", "a share group can lose only the offsets of a whole topic");
    }
    const committed = state.committed.filter((one) =>
      one.topic === topic && (partitions.length === 0 || partitions.includes(one.partition))
    ).sort(comparePlaces);
    // A share group holds a topic that was created again, although it has no offsets of it yet.
    const isOnlyHeld = committed.length === 0 && isQueue &&
      (await new GroupAdmin(cluster, group).subscribedTopics()).includes(topic);
    const places = isOnlyHeld ? await partitionsOf(cluster, topic) : committed;
    if (places.length === 0) {
      const action = `cannot delete the offsets of topic "${topic}" in group "${group}"`;
      throw new BrokerError(action, ErrorCode.GROUP_ID_NOT_FOUND, "there are none");
    }
    return planOf(...await offsetSteps(cluster, state, { action: "delete offsets", topic, places, force }));
  },
});

/**
 * Returns the partitions for which the group has a committed offset, and with `wholeTopics` also the other partitions of
 * their topics. Partitions of deleted topics are left out.
 */
async function committedPlaces(
  cluster: Cluster,
  group: string,
  committed: readonly CommittedOffset[],
  { wholeTopics }: { readonly wholeTopics: boolean },
): Promise<TopicPartition[]> {
  if (committed.length === 0) {
    const reason = "it has no committed offsets; name the topics to reset";
    throw new BrokerError(`cannot reset group "${group}"`, ErrorCode.GROUP_ID_NOT_FOUND, reason);
  }
  const topics = [...new Set(committed.map(({ topic }) => topic))];
  await cluster.refresh(topics);
  if (wholeTopics) {
    return topics.flatMap((topic) =>
      cluster.known(topic)?.partitions.map((_, partition) => ({ topic, partition })) ?? []
    );
  }
  return committed.filter(({ topic, partition }) =>
    cluster.known(topic)?.partitions[partition] !== undefined
  );
}

async function chosenPlaces(
  cluster: Cluster,
  topics: readonly Infer<typeof chosenTopic>[],
): Promise<TopicPartition[]> {
  const places = new Map<string, TopicPartition>();
  const ofTopics = await mapConcurrently(
    topics,
    ({ topic, partitions }) => partitionsOf(cluster, topic, partitions),
  );
  for (const place of ofTopics.flat()) places.set(keyOf(place), place);
  return [...places.values()];
}
