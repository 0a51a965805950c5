/**
 * The operation that brings back a deleted topic in place, from the notes that the brokers have written at the deletion.
 * It first restores the offsets of consumer groups, which count only once the controller has created the topic with its
 * id. The state of jobs needs the topic, and follows. The notes stay until all of that is done, so a repeated undelete
 * goes on where one has failed.
 */

import { groupPermissions } from "../../../client/admin/access/permissions.ts";
import { callController } from "../../../client/admin/call.ts";
import {
  type BrokerNote,
  type DeletedTopic,
  forgetDeletedTopic,
  listDeletedTopics,
  notesOf,
  restoreKeptOffsets,
} from "../../../client/admin/deleted_topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { BrokerError, isConnectionError, mustSucceed } from "../../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../../client/group/consumer_protocol.ts";
import { GroupAdmin } from "../../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { asksForTiering } from "../../../common/config/changes/tiered_topic.ts";
import { compareTexts } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { undeleteTopic as undeleteApi } from "../../../common/protocol/own/deleted_topics.ts";
import type {
  DeletedPartition,
  KeptOffset,
  KeptQueue,
  KeptReplica,
} from "../../../common/protocol/records/deleted_topic.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import {
  ClusterPermission,
  GroupPermission,
  TopicPermission,
} from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { topicName } from "../fields.ts";
import { readGroup } from "../groups/offset_step.ts";
import { queueOf } from "../groups/redrive_position.ts";
import { restoreGroup, type SavedGroup, unmovedText } from "../groups/saved_offsets.ts";
import { changeOperation } from "../operation.ts";
import { concurrent, needing, type Step, step } from "../plan.ts";
import { boolean, integer, list, optional, string, struct, withDefault } from "../schema.ts";
import { chosenAmong, topicIdField } from "./deleted.ts";
import { holdsOwnState } from "./own_state.ts";

/** The offsets of one group in the topic. */
interface KeptGroup extends SavedGroup {
  readonly hasMembers: boolean;
  /** Whether it is no group, but the position of a queue's redrives. */
  readonly isPosition: boolean;
}

interface KeptPartition extends DeletedPartition {
  readonly leaderEpoch: number;
  /** If a power cut has shortened all of them, it has only the longest. */
  readonly complete: readonly (KeptReplica & { readonly brokerId: number })[];
}

/** What the steps of an undelete know. `name` is the name that the topic gets. */
interface Undelete {
  readonly cluster: Cluster;
  readonly name: string;
  readonly deleted: DeletedTopic;
  readonly notes: readonly BrokerNote[];
  readonly partitions: readonly KeptPartition[];
}

export const undeleteTopic = changeOperation({
  name: "undeleteTopic",
  route: "POST /deleted-topics/{topic}/undelete",
  tag: "Topics",
  summary: "Brings back a deleted topic with its id, records, configs, committed offsets and jobs",
  description: "It copies nothing. The user also needs READ on the topic's groups.",
  needs: [ClusterPermission.ALTER, TopicPermission.CREATE, TopicPermission.READ],
  isBodyOptional: true,
  input: {
    topic: topicName,
    topicId: topicIdField("the last deletion is undone"),
    as: optional({
      ...topicName,
      json: {
        ...topicName.json,
        description: "Another name for it, if a producer has created the topic again.",
      },
    }),
    force: withDefault(
      boolean({
        description:
          "Go on without the jobs of queues that have workers, the offsets that only a stopped broker keeps, " +
          "and without records that a power cut has taken, or whose transaction was open at the deletion.",
      }),
      false,
    ),
  },
  output: struct({
    topic: string(),
    deletedMs: integer({ description: "In Unix milliseconds." }),
    partitions: integer(),
    groups: list(string(), { description: "The groups that have their offsets back." }),
    problems: list(string(), { description: "Why the offsets of the other groups were refused." }),
  }),
  async plan(cluster, input) {
    const { topic, as: name = topic, force } = input;
    const deleted = await chosenTopic(cluster, input, name);
    await mustUndeleteInPlace(cluster);
    const notes = await notesOf(cluster, deleted);
    const undelete = { cluster, name, deleted, notes, partitions: partitionsOf(notes) };
    mustFitName(undelete);
    if (!deleted.isBack) mustHaveRecords(undelete);
    const noted = await groupsOf(undelete);
    const consumers = noted.filter(({ type }) => type === CONSUMER_PROTOCOL);
    const queues = await queuesToRestore(undelete, noted);
    const busy = queues.filter(({ hasMembers }) => hasMembers);
    const losses = [
      ...deleted.isBack ? [] : lossesOf(undelete),
      ...busy.map((one) => `${unmovedText(one, "it has members")}; or stop them, and repeat the undelete`),
    ];
    if (losses.length > 0 && !force) {
      const reasons = [...losses, "to do without that, pass --force"].join("; ");
      throw new OperationError("conflict", `cannot bring back all of topic "${topic}": ${reasons}`);
    }
    const failures = new Map<KeptGroup, string>();
    const stepOf = (group: KeptGroup) => groupStep(undelete, group, { force, failures });
    const idle = queues.filter(({ hasMembers }) => !hasMembers);
    const finish = async () => {
      const isWhole = failures.size + busy.length === 0 && hasAllShards(notes);
      if (isWhole) await forgetDeletedTopic(cluster, deleted, "finish").catch(adviseRepeat);
      return [];
    };
    return {
      steps: [
        ...concurrent(consumers.map(stepOf)),
        topicStep(undelete, losses),
        ...concurrent(idle.map(stepOf)),
        { changes: [], run: finish },
      ],
      output: () => ({
        topic: name,
        deletedMs: deleted.deletedMs,
        partitions: undelete.partitions.length,
        groups: [...consumers, ...idle].filter((one) => !one.isPosition && !failures.has(one))
          .map(({ group }) => group).sort(),
        problems: [...failures.values()],
      }),
    };
  },
});

/** Chooses the topic whose undelete as `name` has not finished, or else the last deletion. */
async function chosenTopic(
  cluster: Cluster,
  input: { readonly topic: string; readonly topicId?: string | undefined },
  name: string,
): Promise<DeletedTopic> {
  const kept = await listDeletedTopics(cluster);
  await cluster.refresh([name]);
  const liveId = cluster.known(name)?.topicId;
  const chosen = chosenAmong(kept.filter(({ isBack, topicId }) => !isBack || topicId === liveId), input);
  return chosen.find(({ isBack }) => isBack) ?? chosen[0]!;
}

/** Another broker would start the topic with empty logs. */
async function mustUndeleteInPlace(cluster: Cluster): Promise<void> {
  for (const brokerId of cluster.brokers.keys()) {
    if ((await cluster.connectionTo(brokerId)).versionsOf(undeleteApi)) continue;
    throw new OperationError(
      "conflict",
      `broker ${brokerId} cannot undelete a topic in place, because it is Apache Kafka or an older Sluice`,
      "upgrade it first",
    );
  }
}

function mustFitName({ name, notes: [note] }: Undelete): void {
  const { name: topic, configs } = note!;
  if (name === topic) return;
  if (holdsOwnState(name)) {
    throw new OperationError(
      "invalid",
      `topic "${name}" is internal, and cannot get the records of topic "${topic}"`,
    );
  }
  if (!asksForTiering(new Map(Object.entries(configs)))) return;
  throw new OperationError(
    "conflict",
    `topic "${topic}" cannot get another name, because its objects in tiered storage have that one`,
    "if a new topic has the name, delete it, undelete the old one with --id, and then the new one with --as",
  );
}

/** The last state of each partition, with the kept replicas that have all its committed records, the leader's first. */
function partitionsOf(notes: readonly BrokerNote[]): KeptPartition[] {
  const replicas = Map.groupBy(
    notes.flatMap(({ brokerId, replicas }) => replicas.map((one) => ({ ...one, brokerId }))),
    ({ partition }) => partition,
  );
  const count = Math.max(...notes.map(({ partitions }) => partitions.length));
  return Array.from({ length: count }, (_, index) => {
    const states = notes.flatMap(({ partitions }) => partitions[index] ?? []);
    const last = states.reduce((newest, one) => one.partitionEpoch > newest.partitionEpoch ? one : newest);
    const inSync = (replicas.get(index) ?? []).filter(({ brokerId }) => last.isr.includes(brokerId));
    const whole = inSync.filter(({ isShort }) => !isShort)
      .sort((a, b) => Number(b.brokerId === last.leader) - Number(a.brokerId === last.leader));
    return {
      ...last,
      leaderEpoch: Math.max(...states.map(({ leaderEpoch }) => leaderEpoch ?? 0)),
      complete: whole.length > 0 ? whole : inSync.sort((a, b) => b.endOffset - a.endOffset).slice(0, 1),
    };
  });
}

function mustHaveRecords({ deleted, partitions }: Undelete): void {
  const index = partitions.findIndex(({ complete }) => complete.length === 0);
  if (index < 0) return;
  const { isr } = partitions[index]!;
  throw new OperationError(
    "conflict",
    `cannot undelete topic "${deleted.name}": no running broker keeps an in-sync replica of partition ${index}; ` +
      (isr.length === 0
        ? "its brokers were down at the deletion"
        : `broker ${isr.join(" or ")} is down, was down at the deletion, or has needed the space`),
  );
}

/** Whether the notes cover all partitions of the coordinators' topics. */
function hasAllShards(notes: readonly BrokerNote[]): boolean {
  return (["offsets", "queues"] as const).every((part) =>
    new Set(notes.flatMap((note) => note[part].shards)).size >=
    Math.max(...notes.map((note) => note[part].shardCount))
  );
}

/** Describes what the running brokers cannot bring back. */
function lossesOf({ notes, partitions }: Undelete): string[] {
  const open = [...partitions.keys()].filter((index) => partitions[index]!.complete[0]!.hasOpenTransaction);
  return [
    ...hasAllShards(notes) ? [] : [
      "the committed offsets of some groups are on a broker that is down, or was at the deletion; " +
      "if it is still down, start it, and repeat the undelete",
    ],
    ...partitions.flatMap(({ complete: [best] }, index) =>
      best!.isShort
        ? `a power cut has taken the records of partition ${index} from offset ${best!.endOffset} on`
        : []
    ),
    ...open.length === 0 ? [] : [
      `a transaction was open in partition ${
        open.join(", ")
      } at the deletion; its records there come back as ` +
      "aborted, even if it commits in other topics",
    ],
    ...notes.flatMap(({ undecidedGroups }) => undecidedGroups).map((group) =>
      `a transaction with offsets of group "${group}" was open at the deletion; the group gets its offsets from ` +
      "before, even if the transaction has committed its results"
    ),
  ];
}

/** Adds the advice to a failure that has no cause in the request. */
function adviseRepeat(error: Error): never {
  if (isConnectionError(error) || error instanceof BrokerError && error.retriable) {
    error.message += "; repeat the undelete to finish it";
  }
  throw error;
}

// The topic and its records.

function topicStep(undelete: Undelete, losses: readonly string[]): Step {
  const { name, deleted, partitions } = undelete;
  const change: Change = {
    action: "create",
    kind: "topic",
    name,
    details: deleted.isBack ? ["it is back already"] : [
      `as "${deleted.name}" was at its deletion at ${new Date(deleted.deletedMs).toISOString()}`,
      counted(partitions.length, "partition"),
    ],
    ...losses.length > 0 && { warning: losses.join("; "), risk: "data" },
  };
  const open = () => openPartitions(undelete).catch(adviseRepeat);
  return {
    ...deleted.isBack
      ? step(change, open)
      : step(change, [() => create(undelete, false).catch(adviseRepeat), open], () => create(undelete, true)),
    idInput: deleted.topicId,
    isCheckedFirst: true,
  };
}

async function create({ cluster, name, notes, partitions }: Undelete, validateOnly: boolean): Promise<void> {
  // A broker that has only learned of the deletion from a snapshot may have missed changes of the configs.
  const note = notes.find((one) => one.partitions[0]!.partitionEpoch >= 0)!;
  const response = await callController(cluster, undeleteApi, {
    ...note,
    name,
    leaderEpoch: partitions.reduce((most, { leaderEpoch }) => Math.max(most, leaderEpoch), 0),
    configs: Object.entries(note.configs).map(([name, value]) => ({ name, value })),
    partitions: partitions.map((one) => ({ ...one, complete: one.complete.map(({ brokerId }) => brokerId) })),
    validateOnly,
  });
  if (response.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && cluster.known(name) !== undefined) {
    throw new OperationError(
      "conflict",
      `topic "${name}" exists, and is never overwritten; choose another name with --as`,
    );
  }
  mustSucceed(`cannot undelete topic "${note.name}"`, response);
}

/** Waits until the leaders serve the records. */
async function openPartitions({ cluster, name: topic, deleted, partitions }: Undelete): Promise<void> {
  const places = partitions.map((_, partition) => ({ topic, partition }));
  const kept = (partition: number) => partitions[partition]?.complete ?? [];
  await cluster.topic(topic);
  for (const { partition, endOffset } of await startingPoints(cluster, places, { at: "end" })) {
    const committed = kept(partition).map(({ highWatermark }) => highWatermark);
    if (committed.length === 0 || endOffset >= Math.min(...committed)) continue;
    throw new OperationError(
      "unmet",
      `topic "${deleted.name}" is back, but partition ${partition} ends at offset ${endOffset} instead of ` +
        `${Math.min(...committed)}, because its broker has given up the records meanwhile`,
      "delete the topic, and restore it from a backup",
    );
  }
}

// The offsets of the groups.

/** Throws if the user may not set the offsets of a group. */
function groupsOf({ cluster, name: topic, notes, deleted }: Undelete): Promise<KeptGroup[]> {
  const byGroup = (type: SavedGroup["type"], entries: readonly (KeptOffset | KeptQueue)[]) =>
    Array.from(
      Map.groupBy(entries, ({ group }) => group),
      ([group, all]) => {
        // The newest entry of a partition comes first. An offset of -1 only says that the group has not read it.
        const byPartition = Map.groupBy(all, ({ partition }) => partition).values();
        const offsets = byPartition.map((same) => ({
          ...same.find(({ offset }) => offset >= 0) ?? same[0]!,
          topic,
        }));
        return { group, type, offsets: offsets.toArray() };
      },
    );
  const groups = [
    ...byGroup(CONSUMER_PROTOCOL, [
      ...notes.flatMap(({ offsets }) => offsets.entries),
      ...notes.flatMap(({ earlier }) => earlier.offsets),
    ]),
    ...byGroup(SHARE_PROTOCOL, [
      ...notes.flatMap(({ queues }) => queues.entries),
      ...notes.flatMap(({ earlier }) => earlier.queues),
    ]),
  ].sort((a, b) => compareTexts(a.group, b.group));
  return mapConcurrently(groups, async (one) => {
    if ((await groupPermissions(cluster, one.group))(AclOperation.READ) === false) {
      throw new OperationError(
        "forbidden",
        `cannot undelete topic "${deleted.name}": restoring the offsets of group "${one.group}" needs READ on it`,
      );
    }
    const description = await new GroupAdmin(cluster, one.group).describe();
    const isPosition = await queueOf(cluster, description) !== null;
    return { ...one, hasMembers: description.members.length > 0, isPosition };
  });
}

/** Returns the share groups, without the state that they have in the topic since it is back. */
async function queuesToRestore(
  { cluster, name, deleted }: Undelete,
  groups: readonly KeptGroup[],
): Promise<KeptGroup[]> {
  const queues = groups.filter(({ type }) => type === SHARE_PROTOCOL);
  if (!deleted.isBack) return queues;
  const missing = await mapConcurrently(queues, async (one) => {
    const { committed } = await readGroup(cluster, one.group);
    const present = new Set(
      committed.filter(({ topic }) => topic === name).map(({ partition }) => partition),
    );
    return { ...one, offsets: one.offsets.filter(({ partition }) => !present.has(partition)) };
  });
  return missing.filter(({ offsets }) => offsets.length > 0);
}

/** Restores the offsets of a consumer group, or the jobs of a queue. A failure is also added to `failures`. */
function groupStep(
  { cluster, name: topic, notes }: Undelete,
  kept: KeptGroup,
  { force, failures }: { readonly force: boolean; readonly failures: Map<KeptGroup, string> },
): Step {
  const { group, type, isPosition } = kept;
  const change: Change = {
    action: "create",
    kind: isPosition ? "redrive position" : "offset",
    name: `${group} ${topic}`,
    details: [`in ${counted(kept.offsets.length, "partition")}`],
  };
  const restoreOffsets = () => {
    const { topicId, undeletedEpoch } = notes[0]!;
    const offsets = kept.offsets.map((one) => ({ ...one, metadata: one.metadata ?? "" }));
    return restoreKeptOffsets(cluster, { groupId: group, topic, topicId, undeletedEpoch, offsets });
  };
  const restoreJobs = async () => {
    const problem = await restoreGroup(cluster, kept);
    if (problem !== null) throw new OperationError("conflict", `${problem}; or repeat the undelete`);
  };
  const run = () =>
    (type === SHARE_PROTOCOL ? restoreJobs() : restoreOffsets()).catch((error) => {
      failures.set(kept, messageOf(error));
      return adviseRepeat(error);
    });
  // Unless the user does without them, the topic comes back only with the offsets of all its consumer groups.
  const isIndependent = type === SHARE_PROTOCOL || force;
  return { ...needing([GroupPermission.READ, group], step(change, run)), isIndependent };
}
