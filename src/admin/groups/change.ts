/** The operations that reset and delete consumer groups. */

import type { Cluster } from "../../client/cluster.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { BrokerError } from "../../client/errors.ts";
import { DEAD, GroupAdmin, type GroupDescription, type GroupMember } from "../../client/group/group_admin.ts";
import type { CommittedOffset } from "../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { comparePlaces, type TopicPartition } from "../../client/leaders.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { GroupRight, TopicRight } from "../../security/acl/rights.ts";
import { groupId, partitionIndex, partitionIndexes, position, topicName } from "../fields.ts";
import { operation, OperationError } from "../operation.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  long,
  named,
  nullable,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { partitionsOf } from "../topics/partitions.ts";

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
  }),
);

export const resetGroup = operation({
  name: "resetGroup",
  route: "POST /consumer-groups/{group}/reset",
  tag: "Consumer groups",
  summary: "Changes the committed offsets of a group",
  description:
    "The group must have no members. Offsets outside of a partition become its start or its end. " +
    "A share group forgets which later records were finished. The user needs READ on each topic.",
  needs: [GroupRight.READ],
  input: {
    group: groupId,
    topics: optional(list(chosenTopic, {
      description: "By default all partitions with a committed offset.",
      minItems: 1,
      maxItems: 1_000,
    })),
    to: optional(position("The new position:")),
    shift: optional(
      integer({
        description: "Instead of `to`: the number of offsets to move; a negative number moves backward.",
      }),
    ),
    share: withDefault(boolean({ description: "If the group does not exist, create a share group." }), false),
    dryRun: withDefault(boolean({ description: "Only show what would change." }), false),
  },
  output: struct({ groupId: string(), dryRun: boolean(), moves: list(move) }),
  isDryRun: ({ dryRun }) => dryRun,
  waitsFor: "coordinator",
  async run(cluster, { group, topics, to, shift, share, dryRun }, caller) {
    if ((to === undefined) === (shift === undefined)) {
      throw new OperationError("invalid", 'exactly one of "to" and "shift" is required');
    }
    for (const { topic } of topics ?? []) caller.demand(TopicRight.READ, topic);
    const admin = new GroupAdmin(cluster, group);
    const description = await admin.describe();
    refuseActive(description);
    const type = share && description.state === DEAD ? SHARE_PROTOCOL : description.protocolType;
    if (share && type !== SHARE_PROTOCOL) {
      throw new OperationError("conflict", `"${group}" is not a share group`);
    }
    const committed = (await admin.committed(type)).filter(({ topic }) =>
      caller.has(TopicRight.DESCRIBE, topic)
    );
    const places = topics === undefined
      ? await committedPlaces(cluster, group, committed)
      : await chosenPlaces(cluster, topics);
    for (const { topic } of places) caller.demand(TopicRight.READ, topic);
    const offsets = new Map(committed.map((one) => [keyOf(one), one.offset]));
    const points = await startingPoints(cluster, places, to ?? { at: "end" });
    const moves = points.map(({ topic, partition, startOffset, endOffset, offset }) => {
      const key = keyOf({ topic, partition });
      const before = offsets.get(key) ?? null;
      if (shift !== undefined && before === null) {
        throw new OperationError("invalid", `cannot shift ${key}: the group has no committed offset there`);
      }
      const target = shift === undefined ? offset : Number(before) + shift;
      const after = Math.max(startOffset, Math.min(endOffset, target));
      return { topic, partition, before, after, startOffset, endOffset };
    }).sort(comparePlaces);
    if (!dryRun && moves.length > 0) {
      const results = await admin.commit(
        moves.map(({ after, ...place }) => ({ ...place, offset: after })),
        type,
      );
      if (results.some(({ errorCode }) => errorCode === ErrorCode.NONE)) caller.noteChange();
      const refused = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
      // UNKNOWN_MEMBER_ID means that the group was empty when it was checked, but a member has joined since then.
      if (refused?.errorCode === ErrorCode.UNKNOWN_MEMBER_ID) refuseActive(await admin.describe());
      if (refused !== undefined) {
        throw new BrokerError(`cannot reset ${keyOf(refused)} of group "${group}"`, refused.errorCode);
      }
    }
    return { groupId: group, dryRun, moves };
  },
});

export const deleteGroup = operation({
  name: "deleteGroup",
  route: "DELETE /consumer-groups/{group}",
  tag: "Consumer groups",
  summary: "Deletes a group with its committed offsets",
  description: "The group must have no members.",
  needs: [GroupRight.DELETE],
  input: { group: groupId },
  waitsFor: "coordinator",
  async run(cluster, { group }) {
    const admin = new GroupAdmin(cluster, group);
    const { errorCode, errorMessage } = await admin.delete();
    if (errorCode === ErrorCode.NONE) return;
    const reason = errorCode === ErrorCode.NON_EMPTY_GROUP
      ? `it has ${membersInWords((await admin.describe()).members)}`
      : errorMessage;
    throw new BrokerError(`cannot delete group "${group}"`, errorCode, reason);
  },
});

/** Formats the members of a group for an error message: "2 members: web (10.0.0.1), web (10.0.0.2)". */
export function membersInWords(members: readonly GroupMember[]): string {
  const shown = members.slice(0, 5).map(({ clientId, host }) => `${clientId || "a client"} (${host})`);
  const more = members.length > shown.length ? `, ${members.length - shown.length} more` : "";
  return `${members.length} member${members.length === 1 ? "" : "s"}: ${shown.join(", ")}${more}`;
}

/**
 * Throws if the group is active. A reset would have no effect, because running members continue from their own
 * positions, not from the committed offsets.
 */
function refuseActive({ groupId, state, members }: GroupDescription): void {
  if (members.length === 0 && (state === "Empty" || state === DEAD)) return;
  throw new BrokerError(
    `cannot reset group "${groupId}"`,
    ErrorCode.NON_EMPTY_GROUP,
    `it is ${state} with ${membersInWords(members)}; stop its consumers first`,
  );
}

/** Returns the partitions for which the group has a committed offset. Partitions of deleted topics are left out. */
async function committedPlaces(
  cluster: Cluster,
  group: string,
  committed: readonly CommittedOffset[],
): Promise<TopicPartition[]> {
  if (committed.length === 0) {
    const reason = "it has no committed offsets; name the topics to reset";
    throw new BrokerError(`cannot reset group "${group}"`, ErrorCode.GROUP_ID_NOT_FOUND, reason);
  }
  await cluster.refresh([...new Set(committed.map(({ topic }) => topic))]);
  return committed.filter(({ topic, partition }) =>
    cluster.known(topic)?.partitions[partition] !== undefined
  );
}

async function chosenPlaces(
  cluster: Cluster,
  topics: readonly Infer<typeof chosenTopic>[],
): Promise<TopicPartition[]> {
  const places = new Map<string, TopicPartition>();
  for (const { topic, partitions } of topics) {
    for (const place of await partitionsOf(cluster, topic, partitions)) places.set(keyOf(place), place);
  }
  return [...places.values()];
}
