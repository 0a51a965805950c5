/**
 * Brings back a deleted topic: copies the replicas that the brokers have kept into a new topic, as a restore copies a
 * backup. The kept replicas stay untouched until the new topic is complete, so a failed attempt can be repeated.
 */

import { groupPermissions } from "../../client/admin/access/permissions.ts";
import {
  type DeletedTopic,
  listDeletedTopics,
  purgeDeletedTopic,
} from "../../client/admin/deleted_topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { CoordinatorClient } from "../../client/group/coordinator_client.ts";
import { commitOffsets } from "../../client/group/group_offsets.ts";
import { textOf } from "../../common/core/bytes/bytes.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { deletedTopics } from "../../common/protocol/own/backups.ts";
import type {
  DeletedTopicNote,
  KeptOffset,
  KeptReplica,
} from "../../common/protocol/records/deleted_topic.ts";
import { AclOperation } from "../../common/security/acl/names.ts";
import { restoreTopic, type TopicOptions } from "./restore_topic.ts";
import { logOf } from "./saved_batches.ts";

type BrokerNote = DeletedTopicNote & { readonly brokerId: number };
type Replica = KeptReplica & { readonly brokerId: number };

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
  const losses = lossesOf(notes, replicas);
  if (losses.length > 0 && !options.force) {
    throw new CommandError([
      `cannot bring back all of topic "${topic}"`,
      ...losses,
      "to do without that, pass --force",
    ]);
  }
  const byGroup = Map.groupBy(notes.flatMap(({ offsets }) => offsets), ({ group }) => group);
  await mapConcurrently(byGroup.keys(), async (group) => {
    if ((await groupPermissions(cluster, group))(AclOperation.READ) !== false) return;
    throw new CommandError(
      `cannot undelete topic "${topic}": restoring the offsets of group "${group}" needs READ on it`,
    );
  });
  await restoreTopic({ ...notes[0]!, partitions }, options);
  const found = { deletedMs: deleted.deletedMs, partitions: replicas.length };
  if (options.dryRun) return { ...found, groups: [...byGroup.keys()].sort(), problems: [] };
  const refusals = await mapConcurrently(
    byGroup,
    ([group, offsets]) => commit(cluster, { group, topic: name, offsets }),
  );
  const problems = refusals.flatMap((refusal) => refusal ?? []);
  if (problems.length === 0) await purgeDeletedTopic(cluster, deleted);
  const groups = [...byGroup.keys()].filter((_, index) => refusals[index] === null).sort();
  return { ...found, groups, problems };
}

/** Describes what the running brokers cannot bring back. */
function lossesOf(notes: readonly BrokerNote[], replicas: readonly Replica[]): string[] {
  const coordinated = new Set(notes.flatMap(({ coordinated }) => coordinated));
  const open = replicas.filter(({ hasOpenTransaction }) => hasOpenTransaction).map(({ partition }) =>
    partition
  );
  return [
    ...coordinated.size < notes[0]!.coordinatorCount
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
async function commit(
  cluster: Cluster,
  { group, topic, offsets }: {
    readonly group: string;
    readonly topic: string;
    readonly offsets: readonly KeptOffset[];
  },
): Promise<string | null> {
  const coordinator = new CoordinatorClient(cluster, group);
  const committer = { groupId: group, memberId: "", generationId: -1, groupInstanceId: null };
  const results = await commitOffsets(
    coordinator,
    committer,
    offsets.map(({ partition, offset, metadata }) => ({ topic, partition, offset, metadata })),
  )
    .finally(() => coordinator.close());
  const refused = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (refused === undefined) return null;
  const reason = refused.errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? "it has members" : undefined;
  const wanted = offsets.map(({ partition, offset }) => `${offset} in partition ${partition}`).join(", ");
  const { message } = new BrokerError(
    `cannot restore the offsets of group "${group}"`,
    refused.errorCode,
    reason,
  );
  return `${message}; they were ${wanted}, which "sluice group reset" can set`;
}
