/**
 * Recovers a quorum that has permanently lost most of its voters, by making one controller the only voter. An operator
 * must start this, because Raft cannot know that a loss is permanent.
 *
 * The recovery appends a new epoch, the changes for the lost brokers and the new voter set to the metadata log, with the
 * same record types that a leader uses.
 */

import { UsageError } from "../../common/core/errors.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Offset } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { type MetadataImage, metadataVersionOf, type PartitionImage } from "../../common/metadata/image.ts";
import { encodeMetadataRecord, type MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { markRecords, markValue } from "../../common/metadata/replication_marks.ts";
import { COMMIT_MARK } from "../quorum/files/commit_mark.ts";
import { encodeControlRecord } from "../quorum/files/control_records.ts";
import { type MetaProperties, readMetaProperties } from "../quorum/files/meta_properties.ts";
import { METADATA_LOG } from "../quorum/files/metadata_log.ts";
import { QuorumStateFile } from "../quorum/files/quorum_state_file.ts";
import { keyOf, majorityOf, sameReplica } from "../raft/state/voters.ts";
import { SUPPORTED_KRAFT_VERSIONS, type Voter } from "../raft/types.ts";
import { BatchBuilder } from "../../common/records/batch_builder.ts";
import { type Machine, readStoppedImage, withMetadataLog } from "./stopped_metadata.ts";

/** The quorum state found on the disk of a stopped controller. */
export interface Remains {
  readonly meta: MetaProperties;
  /** This controller's entry in the voter set. If the controller is not a voter, a new entry that describes it. */
  readonly own: Voter;
  /** Whether this controller is a voter. False for an observer, such as the second node of a two-node cluster. */
  readonly isVoter: boolean;
  /** The other voters. */
  readonly others: readonly Voter[];
  /**
   * The end offset and last epoch of the metadata log. They show which surviving controller has the most complete log:
   * compare the epochs first, and then the offsets.
   */
  readonly endOffset: Offset;
  readonly endEpoch: LeaderEpoch;
}

/**
 * Reads the quorum state of a stopped controller. Throws {@link UsageError} if the directory has no metadata log, or
 * that log lists no voters.
 */
export async function readRemains(machine: Machine, directory: string, logger: Logger): Promise<Remains> {
  const meta = readMetaProperties(machine, directory);
  if (meta === null || !machine.disk.exists(`${directory}/${METADATA_LOG}`)) {
    throw new UsageError(`"${directory}" has no metadata log; pass the data directory of a controller`);
  }
  return await withMetadataLog(machine, { directory, logger }, async (log) => {
    const { voterSets, logEndOffset, epochStarts, logStartEpoch } = await log.summarize(
      log.loadNewestSnapshot(),
    );
    const voters = voterSets.at(-1)?.voters ?? [];
    const key = { id: meta.nodeId, directoryId: meta.directoryId };
    const ownVoter = voters.find((voter) => sameReplica(voter, key));
    if (voters.length === 0) {
      throw new UsageError(
        `the metadata log of node ${meta.nodeId} in "${directory}" has no list of voters; pass the data ` +
          "directory of a controller",
      );
    }
    return {
      meta,
      // The endpoints can be empty here, because the controller records its endpoints when it becomes the leader.
      own: ownVoter ?? { ...key, endpoints: [], ...SUPPORTED_KRAFT_VERSIONS },
      isVoter: ownVoter !== undefined,
      others: voters.filter((voter) => voter !== ownVoter),
      endOffset: logEndOffset,
      endEpoch: epochStarts.at(-1)?.epoch ?? logStartEpoch,
    };
  });
}

/** Returns whether too few voters remain to elect a leader when the nodes in `lost` are gone. */
export function isMajorityLost({ isVoter, others }: Remains, lost: readonly number[]): boolean {
  const left = Number(isVoter) + others.filter(({ id }) => !lost.includes(id)).length;
  return left < majorityOf(others.length + Number(isVoter));
}

/**
 * Records that this controller is the only voter from now on, and that the `lost` nodes have no replicas. Throws
 * `DiskError`.
 */
export async function voteAlone(
  machine: Machine,
  directory: string,
  { lost, logger }: { readonly lost: readonly number[]; readonly logger: Logger },
): Promise<LostBrokers> {
  const { own, meta, endEpoch } = await readRemains(machine, directory, logger);
  const image = await readStoppedImage(machine, [directory]);
  const brokers = planLostBrokers(image, lost);
  const voter = { ...own, directoryId: meta.directoryId };
  await withMetadataLog(machine, { directory, logger }, async (log) => {
    // Removes the file with the quorum's committed offset, because this controller's log may end before that offset.
    // The operator has accepted the loss of the committed records that this log lacks.
    machine.disk.remove(`${directory}/${COMMIT_MARK}`);
    const stateFile = new QuorumStateFile(machine.disk, log.directory);
    const saved = stateFile.read(endEpoch);
    if (typeof saved === "string") logger.warn("taking the epoch from the metadata log", { reason: saved });
    const epoch = (typeof saved === "string" ? endEpoch : saved.leaderEpoch) + 1 as LeaderEpoch;
    await stateFile.write({ leaderId: NO_NODE, leaderEpoch: epoch, votedKey: null });
    const timestamp = machine.clock.wallMs();
    // The voters come last, so that a recovery that is interrupted can be repeated.
    const batches = brokers.records.map((record) => {
      const one = new BatchBuilder({ partitionLeaderEpoch: epoch });
      one.append({ timestamp, key: null, value: encodeMetadataRecord(record, metadataVersionOf(image)) });
      return one;
    });
    const batch = new BatchBuilder({ isControl: true, partitionLeaderEpoch: epoch });
    const key = keyOf(voter);
    for (
      const record of [
        { type: "leaderChange", leaderId: voter.id, voters: [key], grantingVoters: [key] },
        { type: "kraftVersion", kraftVersion: 1 },
        { type: "voters", voters: [voter] },
      ] as const
    ) batch.append({ timestamp, ...encodeControlRecord(record) });
    const isWritten = [...batches, batch].every((one) => log.append(one.build(), epoch));
    if (!isWritten || !await log.flushedTo(log.endOffset)) {
      throw new UsageError(`"${directory}" cannot be written: its disk is full, or has failed`);
    }
  });
  return brokers;
}

export interface LostBrokers {
  readonly records: readonly MetadataRecordDraft[];
  /** The number of partitions that lose replicas. They get them back when brokers join. */
  readonly shrunk: number;
  /** The partitions that stay offline, because their remaining replicas may lack acknowledged records. */
  readonly behind: readonly string[];
  /** The partitions that stay offline, because no replica remains. */
  readonly gone: readonly string[];
  /** The lost brokers that stay registered, because offline partitions list them. */
  readonly kept: readonly NodeId[];
}

/**
 * Plans the metadata records that take permanently lost brokers out of a cluster, for `sluice cluster recover`. While a
 * partition lists their replicas, it may have fewer in-sync replicas than `min.insync.replicas`, and then it neither
 * takes writes nor serves its newest records.
 */
function planLostBrokers(image: MetadataImage, lost: readonly number[]): LostBrokers {
  const records: MetadataRecordDraft[] = [];
  const [behind, gone]: [string[], string[]] = [[], []];
  const kept = new Set<NodeId>();
  let shrunk = 0;
  for (const { id: topicId, name, partitions } of image.topics.byId.values()) {
    let formerFactor = 0;
    for (const [partitionId, partition] of partitions.entries()) {
      const { replicas, removingReplicas } = partition;
      if (!replicas.some((id) => lost.includes(id))) continue;
      const change = withoutLost(partition, lost);
      if (change === null) {
        (replicas.every((id) => lost.includes(id)) ? gone : behind).push(`${name}-${partitionId}`);
        for (const id of replicas) if (lost.includes(id)) kept.add(id);
        continue;
      }
      records.push({ type: "PartitionChangeRecord", data: { topicId, partitionId, ...change } });
      formerFactor = Math.max(formerFactor, replicas.length - removingReplicas.length);
      shrunk++;
    }
    const mark = ["formerFactor", topicId] as const;
    // The mark comes first, so that a recovery that is interrupted and repeated does not lose it.
    if (formerFactor > Number(markValue(image, mark))) {
      records.unshift(...markRecords(image, mark, String(formerFactor)));
    }
  }
  for (const { id: brokerId, epoch: brokerEpoch } of image.brokers.values()) {
    if (!lost.includes(brokerId) || kept.has(brokerId)) continue;
    records.push({ type: "UnregisterBrokerRecord", data: { brokerId, brokerEpoch } });
  }
  return { records, shrunk, behind, gone, kept: [...kept].sort((a, b) => a - b) };
}

/** The change that drops the lost replicas and ends a reassignment; null if no other replica has all records. */
function withoutLost(partition: PartitionImage, lost: readonly number[]) {
  const remains = (id: NodeId) => !lost.includes(id);
  const isr = partition.isr.filter(remains);
  const elr = partition.elr.filter(remains);
  if (isr.length + elr.length === 0) return null;
  const replicas = partition.replicas.filter(remains);
  return {
    replicas,
    directories: partition.directories.filter((_, at) => remains(partition.replicas[at]!)),
    isr,
    addingReplicas: [],
    removingReplicas: [],
    ...partition.elr.length + partition.lastKnownElr.length > 0 &&
      { eligibleLeaderReplicas: elr, lastKnownElr: [] },
    // Without an in-sync replica, an eligible one is elected when its broker has restarted.
    leader: isr.includes(partition.leader) ? partition.leader : isr[0] ?? -1,
  };
}
