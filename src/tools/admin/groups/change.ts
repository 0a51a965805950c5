/**
 * The operations that reset the offsets of a consumer or share group, delete a group, and delete its offsets of one
 * topic. `commitSteps` also serves the import and cloning of offsets.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import {
  DEAD,
  GroupAdmin,
  type GroupDescription,
  type GroupMember,
} from "../../../client/group/group_admin.ts";
import type { CommittedOffset, OffsetToCommit } from "../../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { comparePlaces, partitionsByTopic, type TopicPartition } from "../../../client/leaders.ts";
import { applicationTopic } from "../../../common/core/topic_names.ts";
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
import { type Change, DETAIL_WORDS } from "../change.ts";
import { batch, changesIn, errorOf, needing, planOf, type Step, step } from "../plan.ts";
import { nextTimestamp } from "./next_timestamp.ts";
import { subtractLongs } from "../../../common/core/bytes/long.ts";
import { FETCHES, mapConcurrently } from "../../../common/core/work/concurrently.ts";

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
    force: withDefault(
      boolean({
        description: "Move a stream application with stores backward, although records then count twice.",
      }),
      false,
    ),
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
    const admin = new GroupAdmin(cluster, group);
    const description = await admin.describe();
    refuseActive(description);
    const type = share && description.state === DEAD ? SHARE_PROTOCOL : description.protocolType;
    if (share && type !== SHARE_PROTOCOL) {
      throw new OperationError("conflict", `"${group}" is not a share group`);
    }
    const committed = await admin.committed(type);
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
    const ranges = new Map(moves.map((one) => [keyOf(one), one]));
    await mapConcurrently(moves, async (one) => {
      if (await skipsNoRecord(cluster, one)) ranges.set(keyOf(one), { ...one, startOffset: one.after });
    }, FETCHES);
    const caveat = topics === undefined && await mayMissTopics(cluster)
      ? `the reset of group "${group}" may be incomplete: it covers only the topics that this user is authorized to see`
      : undefined;
    const isRewound = planned.some((one) => one.offset < (now!.get(keyOf(one)) ?? 0));
    if (isRewound && !force) await mustBeStateless(cluster, description);
    const steps = commitSteps(cluster, { group, type, offsets: planned, committed, ranges });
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

/**
 * The longest forward reset that is searched for records, which costs fetches. A longer one is assumed to skip some.
 */
const MAX_GAP = 100;

/** Whether a move forward passes only markers and aborted records, as it does for a group that has read everything. */
async function skipsNoRecord(cluster: Cluster, one: Infer<typeof move>): Promise<boolean> {
  const offset = Math.max(one.startOffset, Number(one.before ?? Infinity));
  if (one.after <= offset || one.after > offset + MAX_GAP) return false;
  return (await nextTimestamp(cluster, one, { offset, endOffset: one.after })).timestamp === Infinity;
}

/** Only a streams group has its topology on the broker. For other groups, the name of the topic decides. */
function isRepartitionTopic({ groupId, internalTopics }: GroupDescription, topic: string): boolean {
  return internalTopics?.repartitions.includes(topic) ??
    (topic.startsWith(`${groupId}-`) && topic.endsWith("-repartition"));
}

/** Throws if the group is a stream application, of Sluice or Kafka Streams, and one of its changelog topics exists. */
async function mustBeStateless(
  cluster: Cluster,
  { groupId, internalTopics }: GroupDescription,
): Promise<void> {
  const names = (await cluster.refresh(internalTopics?.changelogs ?? null)).topics
    .flatMap(({ name, partitions }) => partitions.length > 0 ? name ?? [] : []);
  const isSluice = names.includes(applicationTopic(groupId));
  const isChangelog = (name: string) => name.startsWith(`${groupId}-`) && name.endsWith("-changelog");
  if (!(internalTopics === undefined ? isSluice && names.some(isChangelog) : names.length > 0)) return;
  const reset = isSluice
    ? `run "sluice stream reset ${groupId}"`
    : "delete its internal topics and the state.dir of each instance";
  throw new OperationError(
    "conflict",
    `the stores of the application "${groupId}" would keep their contents, so records that are read again would count ` +
      `twice; to start with empty stores, ${reset}, or else pass --force`,
  );
}

const STOP_MEMBERS = 'stop its consumers first, and remove killed ones with "sluice group remove-member"';
const HAS_MEMBERS = `the group has active members; ${STOP_MEMBERS}`;
const COMMIT_REFUSALS: Readonly<Record<number, string>> = {
  [ErrorCode.UNKNOWN_MEMBER_ID]: HAS_MEMBERS,
  [ErrorCode.NON_EMPTY_GROUP]: HAS_MEMBERS,
  [ErrorCode.OFFSET_METADATA_TOO_LARGE]: "its metadata is longer than the broker's offset.metadata.max.bytes",
};

/**
 * The step that commits offsets for a group without members. `committed` has its current offsets. Of several offsets
 * for one partition, the last one counts. `warningOf` returns what is odd about an offset.
 */
export function commitSteps(
  cluster: Cluster,
  { group, type, offsets: given, committed, ranges, warningOf, maxMetadataLength = Infinity }: {
    readonly group: string;
    readonly type: string | undefined;
    readonly offsets: readonly OffsetToCommit[];
    readonly committed: readonly CommittedOffset[];
    /** The offset range of each partition, by `keyOf`. Offsets outside it do not count as skipped or read again. */
    readonly ranges?: ReadonlyMap<string, { readonly startOffset: number; readonly endOffset: number }>;
    readonly warningOf?: (offset: OffsetToCommit) => string | undefined;
    readonly maxMetadataLength?: number | undefined;
  },
): Step[] {
  const now = new Map(committed.map((one) => [keyOf(one), one]));
  const byPartition = Map.groupBy(given, keyOf);
  const offsets = [...byPartition.values()].map((same) => same.at(-1)!);
  const changes = offsets.map((one): Change => {
    const { offset: before, lag } = now.get(keyOf(one)) ?? {};
    const { startOffset = 0, endOffset = Infinity } = ranges?.get(keyOf(one)) ?? {};
    // In a share group, a lag below the rest of the log means that some later records are already acknowledged.
    const forgets = type === SHARE_PROTOCOL && before !== undefined && one.offset < endOffset &&
      Number(before) + (lag ?? 0) < endOffset;
    const { size } = new Set(byPartition.get(keyOf(one))!.map(({ offset }) => offset));
    const warning = [
      size > 1 && `the input has ${size} different offsets, and the last one counts`,
      forgets && `jobs from offset ${one.offset} on that are finished or cancelled will run again`,
      warningOf?.(one),
    ].filter(Boolean).join("; ");
    const subject = {
      kind: "offset",
      name: `${group} ${keyOf(one)}`,
      ...warning !== "" && { warning },
    };
    if (before === undefined) return { action: "create", ...subject, details: [`${one.offset}`] };
    const by = subtractLongs(
      one.offset,
      before < startOffset ? startOffset : before > endOffset ? endOffset : before,
    );
    const isSame = subtractLongs(one.offset, before) === 0;
    // A share group skips at most its lag, because its other records are finished.
    const unfinished = type === SHARE_PROTOCOL ? lag ?? Infinity : Infinity;
    const meaning = by > 0
      ? `${by > unfinished ? unfinished : by} ${DETAIL_WORDS.skipped}`
      : by < 0
      ? `${-by} ${DETAIL_WORDS.readAgain}`
      : isSame
      ? DETAIL_WORDS.unchanged
      : "no records between them";
    return {
      action: "change",
      ...subject,
      details: [`${before} -> ${one.offset}`, meaning],
      ...by > 0 && { risk: "data" },
    };
  });
  const admin = new GroupAdmin(cluster, group);
  const refusalOf = (one: OffsetToCommit, errorCode: number) =>
    errorOf(`set ${keyOf(one)} of group "${group}"`, {
      errorCode,
      errorMessage: COMMIT_REFUSALS[errorCode] ?? null,
    });
  const run = async () => {
    const responses = await admin.commit(offsets, type);
    // Brokers respond for a group of another type as for a missing one.
    if (responses.every(({ errorCode }) => errorCode === ErrorCode.GROUP_ID_NOT_FOUND)) {
      refuseOtherType(await admin.describe(), type);
    }
    const codes = new Map(responses.map((one) => [keyOf(one), one.errorCode]));
    return offsets.map((one) => refusalOf(one, codes.get(keyOf(one)) ?? ErrorCode.UNKNOWN_SERVER_ERROR));
  };
  const check = async () => {
    const description = await admin.describe();
    refuseOtherType(description, type);
    refuseActive(description);
    await cluster.refresh([...new Set(offsets.map(({ topic }) => topic))]);
    return offsets.map((one) =>
      refusalOf(
        one,
        !cluster.known(one.topic)?.partitions[one.partition]
          ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
          : (one.metadata?.length ?? 0) > maxMetadataLength
          ? ErrorCode.OFFSET_METADATA_TOO_LARGE
          : ErrorCode.NONE,
      )
    );
  };
  return batch(changes, run, {
    check,
    needs: (index) => [[GroupPermission.READ, group], [TopicPermission.READ, offsets[index]!.topic]],
    idInput: [
      type === SHARE_PROTOCOL,
      offsets.map(({ topic, metadata }) => [cluster.known(topic)?.topicId, metadata]),
    ],
  });
}

export const deleteGroup = changeOperation({
  name: "deleteGroup",
  route: "DELETE /consumer-groups/{group}",
  tag: "Consumer groups",
  summary: "Deletes a group with its committed offsets",
  description: "The group must have no members.",
  needs: [GroupPermission.DELETE],
  input: { group: groupId },
  waitsFor: "coordinator",
  async plan(cluster, { group }) {
    const admin = new GroupAdmin(cluster, group);
    const action = `cannot delete group "${group}"`;
    const refuseMembers = ({ members }: GroupDescription) =>
      new BrokerError(
        action,
        ErrorCode.NON_EMPTY_GROUP,
        `it has ${membersInWords(members)}; ${STOP_MEMBERS}`,
      );
    const run = async () => {
      const outcome = await admin.delete();
      if (outcome.errorCode === ErrorCode.NON_EMPTY_GROUP) throw refuseMembers(await admin.describe());
      mustSucceed(action, outcome);
    };
    const check = async () => {
      const description = await admin.describe();
      if (description.members.length > 0) throw refuseMembers(description);
      if (description.state === DEAD) throw new BrokerError(action, ErrorCode.GROUP_ID_NOT_FOUND);
    };
    const details = ["with all its offsets"];
    const change: Change = { action: "delete", kind: "group", name: group, details, risk: "data" };
    // A group has no id of its own, so its offsets tell it from a later one of the same name.
    const idInput = await admin.describe().then(({ protocolType }) => admin.committed(protocolType)).then(
      (all) => all.map((one) => `${keyOf(one)}@${one.offset}`).sort(),
      (error) => {
        // The step meets the same refusal, and reports it for this group alone.
        if (error instanceof BrokerError) return null;
        throw error;
      },
    );
    return planOf({
      ...needing([GroupPermission.DELETE, group], step(change, run, check)),
      idInput,
      isIndependent: true,
    });
  },
});

export const deleteGroupOffsets = changeOperation({
  name: "deleteGroupOffsets",
  route: "DELETE /consumer-groups/{group}/topics/{topic}",
  tag: "Consumer groups",
  summary: "Deletes a group's committed offsets of one topic",
  description: "No member may read the topic. The group keeps its offsets of other topics.",
  needs: [GroupPermission.DELETE, TopicPermission.READ],
  input: { group: groupId, topic: topicName, partitions: partitionIndexes },
  waitsFor: "coordinator",
  async plan(cluster, { group, topic, partitions = [] }) {
    const admin = new GroupAdmin(cluster, group);
    const { protocolType, members } = await admin.describe();
    if (protocolType === SHARE_PROTOCOL && partitions.length > 0) {
      throw new OperationError("invalid", "a share group can lose only the offsets of a whole topic");
    }
    const committed = (await admin.committed(protocolType)).filter((one) =>
      one.topic === topic && (partitions.length === 0 || partitions.includes(one.partition))
    ).sort(comparePlaces);
    const action = `delete the offsets of topic "${topic}" in group "${group}"`;
    // A share group holds a topic that was created again, although it has no offsets of it yet.
    const isOnlyHeld = committed.length === 0 && protocolType === SHARE_PROTOCOL &&
      (await admin.subscribedTopics()).includes(topic);
    const places = isOnlyHeld
      ? (await cluster.topic(topic)).partitions.map(({ index }) => ({
        topic,
        partition: index,
        offset: "none",
      }))
      : committed;
    if (places.length === 0) {
      throw new BrokerError(`cannot ${action}`, ErrorCode.GROUP_ID_NOT_FOUND, "there are none");
    }
    const readers = members.filter(({ assigned }) => protocolType === SHARE_PROTOCOL || assigned?.has(topic));
    if (readers.length > 0) {
      throw new BrokerError(
        `cannot ${action}`,
        ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
        `it has ${membersInWords(readers)}; ${STOP_MEMBERS}`,
      );
    }
    const changes = places.map((one): Change => (
      {
        action: "delete",
        kind: "offset",
        name: `${group} ${keyOf(one)}`,
        details: [`${one.offset}`],
        risk: "data",
      }
    ));
    const run = async () =>
      (await admin.deleteOffsets(places, protocolType)).map((one) => errorOf(action, one));
    return planOf(
      ...batch(changes, run, {
        needs: () => [[GroupPermission.DELETE, group], [TopicPermission.READ, topic]],
      }),
    );
  },
});

/** Formats the members of a group for an error message: "2 members: web (10.0.0.1), web (10.0.0.2)". */
export function membersInWords(members: readonly Pick<GroupMember, "clientId" | "host">[]): string {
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
    `it is ${state} with ${membersInWords(members)}; ${STOP_MEMBERS}`,
  );
}

/** Throws if the group exists, and cannot have offsets of this `type`. */
function refuseOtherType({ groupId, state, protocolType }: GroupDescription, type: string | undefined): void {
  const isShare = protocolType === SHARE_PROTOCOL;
  if (state === DEAD || isShare === (type === SHARE_PROTOCOL)) return;
  throw new BrokerError(
    `cannot set the offsets of group "${groupId}"`,
    ErrorCode.GROUP_ID_NOT_FOUND,
    isShare
      ? `"${groupId}" is a share group, but the offsets are those of a consumer group`
      : `"${groupId}" is not a share group, but the offsets are those of one`,
  );
}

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
