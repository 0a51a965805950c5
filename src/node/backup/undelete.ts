/**
 * Brings back a deleted topic: copies the replicas that the brokers have kept into a new topic, as a restore copies a
 * backup. The kept replicas stay untouched until the new topic is complete, so a failed attempt can be repeated.
 */

import { groupPermissions } from "../../client/admin/access/permissions.ts";
import {
  type DeletedTopic,
  listDeletedTopics,
  purgeDeletedTopic,
  roomOfBrokers,
} from "../../client/admin/deleted_topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { CONSUMER_PROTOCOL } from "../../client/group/consumer_protocol.ts";
import { GroupAdmin, type GroupDescription } from "../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { textOf } from "../../common/core/bytes/bytes.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { humanBytes } from "../../common/core/text/amounts.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { ErrorCode, errorInfo } from "../../common/protocol/error_codes.ts";
import { deletedTopics } from "../../common/protocol/own/backups.ts";
import type {
  DeletedTopicNote,
  KeptOffset,
  KeptQueue,
  KeptReplica,
} from "../../common/protocol/records/deleted_topic.ts";
import { AclOperation } from "../../common/security/acl/names.ts";
import { offsetSteps, readGroup } from "../../tools/admin/groups/offset_step.ts";
import { queueOf } from "../../tools/admin/groups/redrive_position.ts";
import { carryOut } from "../../tools/admin/plan.ts";
import { restoreTopic, type TopicOptions } from "./restore_topic.ts";
import { logOf } from "./saved_batches.ts";

type BrokerNote = DeletedTopicNote & { readonly brokerId: number };
type Replica = KeptReplica & { readonly brokerId: number };

/** The offsets of one group in the topic. */
interface KeptGroup {
  readonly group: string;
  readonly protocolType: string;
  readonly offsets: readonly (KeptOffset | KeptQueue)[];
}

export interface Undeleted {
  readonly deletedMs: number;
  readonly partitions: number;
  /** The groups that have their committed offsets back, and the reason for each one that has not. */
  readonly groups: readonly string[];
  readonly problems: readonly string[];
}

/** Brings back the topic that was last deleted under the name `topic`, as `options.name`. */
export async function undelete(
  topic: string,
  options: TopicOptions & {
    /** Whether to go on although something cannot be brought back. */
    readonly force: boolean;
    readonly onRead: (bytes: number) => void;
  },
): Promise<Undeleted> {
  const { cluster, name, onRead } = options;
  const deleted = (await listDeletedTopics(cluster)).find((one) => one.name === topic);
  if (deleted === undefined) {
    throw new CommandError(
      `no broker keeps a deleted topic "${topic}"; "sluice topic list --deleted" shows those that they keep`,
    );
  }
  const notes = await notesOf(cluster, deleted);
  const replicas = notes[0]!.partitions.map((_, partition) => bestReplica(notes, partition));
  const partitions = replicas.map((replica) => ({
    startOffset: replica.startOffset,
    log: () =>
      logOf(chunksOf(cluster, deleted, { replica, onRead }), { ...replica, undone: [] }, cluster.options),
  }));
  const all = groupsOf(notes);
  const described = await mapConcurrently(all, ({ group }) => checkGroup(cluster, topic, group));
  const hasMembers = described.map(({ members }) => members.length > 0);
  const queues = await mapConcurrently(described, (group) => queueOf(cluster, group));
  const positions = new Set(all.filter((_, index) => queues[index] !== null));
  const groups = all.filter((_, index) => !hasMembers[index]);
  const losses = [
    ...lossesOf(notes, replicas),
    ...all.filter((_, index) => hasMembers[index]).map((one) => lostOffsetsText(one, "it has members")),
  ];
  if (losses.length > 0 && !options.force) {
    throw new CommandError([
      `cannot bring back all of topic "${topic}"`,
      ...losses,
      "to do without that, pass --force",
    ]);
  }
  for (const loss of losses) options.warn(loss);
  const saved = { ...notes[0]!, partitions };
  const rooms = await roomOfBrokers(cluster);
  const sizes = await mapConcurrently(replicas, (replica) => sizeOf(cluster, deleted, replica));
  const refuse = (shortage: string | null) => {
    if (shortage === null) return;
    throw new CommandError(`cannot undelete topic "${topic}": its copy needs ${shortage}`);
  };
  // Unless every broker gets a replica, their places are known only once the topic has been created.
  const worstShortage = shortageOf(rooms, sizes, () => true);
  if (saved.replicationFactor >= rooms.size) refuse(worstShortage);
  else if (worstShortage !== null && options.dryRun) options.warn(`the copy may need up to ${worstShortage}`);
  let refusals: (string | null)[] = [];
  await restoreTopic(saved, options, {
    beforeCopy: ({ partitions }) =>
      refuse(shortageOf(rooms, sizes, (brokerId, index) => partitions[index]!.replicas.includes(brokerId))),
    async afterCopy() {
      refusals = await mapConcurrently(groups, (group) => commit(cluster, name, group));
    },
  });
  const problems = refusals.flatMap((refusal) => refusal ?? []);
  if (!options.dryRun && problems.length === 0) await purgeDeletedTopic(cluster, deleted);
  return {
    deletedMs: deleted.deletedMs,
    partitions: replicas.length,
    groups: groups.filter((one, index) => !refusals[index] && !positions.has(one)).map(({ group }) => group)
      .sort(),
    problems,
  };
}

function groupsOf(notes: readonly BrokerNote[]): KeptGroup[] {
  const byGroup = (protocolType: string, entries: readonly (KeptOffset | KeptQueue)[]) =>
    Array.from(
      Map.groupBy(entries, ({ group }) => group),
      ([group, offsets]) => ({ group, protocolType, offsets }),
    );
  return [
    ...byGroup(CONSUMER_PROTOCOL, notes.flatMap(({ offsets }) => offsets.entries)),
    ...byGroup(SHARE_PROTOCOL, notes.flatMap(({ queues }) => queues.entries)),
  ];
}

/** Describes a group. Throws if the user may not set its offsets. */
async function checkGroup(cluster: Cluster, topic: string, group: string): Promise<GroupDescription> {
  if ((await groupPermissions(cluster, group))(AclOperation.READ) === false) {
    throw new CommandError(
      `cannot undelete topic "${topic}": restoring the offsets of group "${group}" needs READ on it`,
    );
  }
  return await new GroupAdmin(cluster, group).describe();
}

function lostOffsetsText({ group, offsets }: KeptGroup, reason: string): string {
  const wanted = offsets.map(({ partition, offset }) => `${offset} in partition ${partition}`);
  return `cannot restore the offsets of group "${group}": ${reason}; they were ${wanted.join(", ")}`;
}

/** Describes what the running brokers cannot bring back. */
function lossesOf(notes: readonly BrokerNote[], replicas: readonly Replica[]): string[] {
  const lacksShards = (part: "offsets" | "queues") =>
    new Set(notes.flatMap((note) => note[part].shards)).size < notes[0]![part].shardCount;
  const open = replicas.filter(({ hasOpenTransaction }) => hasOpenTransaction).map(({ partition }) =>
    partition
  );
  return [
    ...lacksShards("offsets") || lacksShards("queues")
      ? ["the committed offsets of some groups are on a broker that is down, or was at the deletion"]
      : [],
    ...open.length > 0
      ? [
        `a transaction was open in partition ${
          open.join(", ")
        } at the deletion; its records there come back as ` +
        "aborted, even if it has committed in other topics",
      ]
      : [],
  ];
}

/** Names a broker that has no room for its partitions, which have `sizes`; null if there is none. */
function shortageOf(
  rooms: ReadonlyMap<number, number>,
  sizes: readonly number[],
  hasReplica: (brokerId: number, partition: number) => boolean,
): string | null {
  for (const [brokerId, roomBytes] of rooms) {
    const neededBytes = sum(sizes.filter((_, partition) => hasReplica(brokerId, partition)));
    if (neededBytes <= roomBytes) continue;
    return `${humanBytes(neededBytes)} on broker ${brokerId}, which has room for ${humanBytes(roomBytes)}`;
  }
  return null;
}

async function sizeOf(
  cluster: Cluster,
  { name, topicId }: DeletedTopic,
  { brokerId, partition }: Replica,
): Promise<number> {
  const response = await cluster.send(brokerId, deletedTopics, { action: "measure", topicId, partition });
  mustSucceed(`cannot read the deleted ${name}-${partition} on broker ${brokerId}`, response);
  return response.sizeBytes;
}

function notesOf(cluster: Cluster, { name, topicId, brokerIds }: DeletedTopic): Promise<BrokerNote[]> {
  return Promise.all(brokerIds.map(async (brokerId) => {
    const response = await cluster.send(brokerId, deletedTopics, { action: "describe", topicId });
    mustSucceed(`cannot undelete topic "${name}"`, response);
    return { ...JSON.parse(textOf(response.content)!) as DeletedTopicNote, brokerId };
  }));
}

/** Returns the replica of the last leader, or else one that was in sync, which has all committed records too. */
function bestReplica(notes: readonly BrokerNote[], partition: number): Replica {
  const { leader, isr } = notes.map(({ partitions }) => partitions[partition]!)
    .reduce((newest, one) => one.partitionEpoch > newest.partitionEpoch ? one : newest);
  const kept = notes.filter(({ brokerId }) => isr.includes(brokerId)).flatMap(({ brokerId, replicas }) =>
    replicas.filter((one) => one.partition === partition).map((one) => ({ ...one, brokerId }))
  );
  const replica = kept.find(({ brokerId }) => brokerId === leader) ?? kept[0];
  if (replica !== undefined) return replica;
  throw new CommandError(
    `cannot undelete topic "${
      notes[0]!.name
    }": no running broker keeps an in-sync replica of partition ${partition}; ` +
      (isr.length === 0
        ? "its brokers were down at the deletion"
        : `broker ${isr.join(" or ")} is down, was down at the deletion, or has needed the space`),
  );
}

async function* chunksOf(
  cluster: Cluster,
  { name, topicId }: DeletedTopic,
  { replica: { brokerId, partition }, onRead }: {
    readonly replica: Replica;
    readonly onRead: (bytes: number) => void;
  },
): AsyncGenerator<Uint8Array> {
  for (let next = { segment: 0, position: 0 }; next.segment >= 0;) {
    const response = await cluster.send(brokerId, deletedTopics, {
      action: "read",
      topicId,
      partition,
      ...next,
    });
    mustSucceed(`cannot read the deleted ${name}-${partition} on broker ${brokerId}`, response);
    onRead(response.content.length);
    yield response.content;
    next = { segment: response.segment, position: Number(response.position) };
  }
}

/** Returns why the offsets of a group are refused; null if they are committed. */
async function commit(cluster: Cluster, topic: string, kept: KeptGroup): Promise<string | null> {
  const steps = await offsetSteps(cluster, await readGroup(cluster, kept.group), {
    action: "commit",
    type: kept.protocolType,
    offsets: kept.offsets.map((one) => ({ ...one, topic })),
    isRestore: true,
  });
  const error = (await carryOut(cluster, { steps })).find(({ error }) => error !== null)?.error;
  if (!error) return null;
  if (!(error instanceof BrokerError)) throw error;
  const reason = error.code === ErrorCode.UNKNOWN_MEMBER_ID ? "it has members" : errorInfo(error.code).name;
  return `${lostOffsetsText(kept, reason)}, which "sluice group reset" can set`;
}
