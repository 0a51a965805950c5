/**
 * Reads a restore point as the snapshot of a new cluster.
 *
 * The cluster has a new id, and nothing in it names an address. Its topics keep their ids, and the leader epochs of
 * their batches. New records get a far higher epoch, so a consumer that has read beyond the point finds out that the log
 * has diverged, and continues where the new records begin.
 */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { validateBrokerSettings } from "../../common/config/changes/alter.ts";
import { STATE_TOPICS } from "../../common/config/changes/state_topics.ts";
import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { BackupConfig, epochAfterRestore, MIN_DUE_MS } from "../../common/core/backups.ts";
import { fromBase64 } from "../../common/core/bytes/base64.ts";
import { javaUuidFromRandom, uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import type { LeaderEpoch, Offset, Uuid } from "../../common/core/ids.ts";
import { isCoordinatorTopic } from "../../common/core/topic_names.ts";
import { emptyImage } from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { markRecords, MIN_ISR } from "../../common/metadata/replication_marks.ts";
import { batches } from "../../common/records/batch.ts";
import { newClusterRecords } from "../../engine/controller/bootstrap.ts";
import { type ClusterSnapshot, configRecords, type SnapshotTopic, withRecords } from "../restore/snapshot.ts";
import type { Point, SavedClusterConfigs, SavedTopic } from "./point.ts";
import { restoredConfigs } from "./restore.ts";
import { restoredLog, type Source } from "./saved_batches.ts";

/** The original may have had this many elections in a partition since the point. */
const SPARE_LEADER_EPOCHS = 1_000_000;
/** Producer ids follow the clock. Those of the original, and of an earlier restore, are lower. */
const PRODUCER_IDS_PER_MS = 1_000;
const UNMARKED = emptyImage("");

/** `warn` is told of each config that is not restored. */
export function pointSnapshot(source: Source, point: Point, warn: (text: string) => void): ClusterSnapshot {
  const { clock, random } = source.platform;
  const randomBytes = (length: number) => random.bytes(length);
  const nowMs = clock.wallMs();
  const producerIds = { brokerId: -1, brokerEpoch: -1, nextProducerId: nowMs * PRODUCER_IDS_PER_MS };
  const records: MetadataRecordDraft[] = [
    ...newClusterRecords(BrokerConfig.of({})),
    ...point.clusterConfigs === undefined ? [] : clusterConfigRecords(point.clusterConfigs, warn),
    ...point.topics.flatMap((topic) => topicSettingRecords(topic, restoredConfigs(topic, { nowMs, warn }))),
    ...settingRecords(point, () => uuidFromRandom(randomBytes)),
    // The job that backed up the original is refused for the new cluster, which must not go unnoticed.
    ...configRecords(ConfigResourceType.BROKER, "", [
      [BackupConfig.lastMs, String(point.timeMs)],
      [BackupConfig.dueMs, String(nowMs + MIN_DUE_MS)],
    ]),
    { type: "ProducerIdsRecord", data: producerIds },
  ];
  const position = { offset: records.length - 1 as Offset, epoch: 1 as LeaderEpoch };
  return {
    metadata: withRecords({ ...emptyImage(javaUuidFromRandom(randomBytes)), ...position }, records),
    topics: point.topics.map((topic) => snapshotTopic(source, topic)),
  };
}

export function snapshotTopic(source: Source, topic: SavedTopic): SnapshotTopic {
  const nowMs = source.platform.clock.wallMs();
  const logOf = isCoordinatorTopic(topic.name) ? coordinatorLog : restoredLog;
  const partitions = topic.partitions.map(({ startOffset, endOffset, leaderEpoch }, index) => ({
    startOffset,
    endOffset,
    log: () => logOf(source, topic, index),
    leaderEpoch: epochAfterRestore(leaderEpoch + SPARE_LEADER_EPOCHS, nowMs),
    partitionEpoch: 0,
    replicas: [],
  }));
  return { name: topic.name, id: topic.id as Uuid, partitions };
}

/** Leaves out the commits of work that the point may lack. */
async function* coordinatorLog(source: Source, topic: SavedTopic, index: number): AsyncGenerator<Uint8Array> {
  const { commitsEndOffset = Infinity } = topic.partitions[index]!;
  for await (const range of restoredLog(source, topic, index)) {
    for (const { isTransactional, baseOffset, at, sizeBytes } of batches(range)) {
      if (isTransactional || baseOffset < commitsEndOffset) yield range.subarray(at, at + sizeBytes);
    }
  }
}

function clusterConfigRecords(
  { configs, inherited, hidden }: SavedClusterConfigs,
  warn: (text: string) => void,
): MetadataRecordDraft[] {
  const refuse = (name: string, problem: string) =>
    warn(`the cluster-wide config ${name} is not restored: ${problem}`);
  for (const name of hidden) refuse(name, "the brokers do not reveal its value");
  const all = new Map(Object.entries(configs));
  // Some configs are valid only together.
  const isValid = validateBrokerSettings(all, "cluster") === null;
  const accepted = new Map([...all].filter(([name, value]) => {
    const problem = isValid ? null : validateBrokerSettings(new Map([[name, value]]), "cluster");
    if (problem !== null) refuse(name, problem);
    return problem === null;
  }));
  return [
    ...configRecords(ConfigResourceType.BROKER, "", accepted),
    ...markRecords(UNMARKED, ["namedMinIsr"], accepted.has(MIN_ISR) && !inherited.includes(MIN_ISR)),
  ];
}

/** The first node is the only replica, and the topic is marked to get its others back when nodes join. */
function topicSettingRecords(
  { name, replicationFactor, hasAutomaticFactor, inherited = [], ...topic }: SavedTopic,
  configs: ReadonlyMap<string, string>,
): MetadataRecordDraft[] {
  const id = topic.id as Uuid;
  // A state topic needs its configs whatever the defaults are.
  const yields = inherited.length > 0 && !STATE_TOPICS.includes(name);
  return [
    ...configRecords(ConfigResourceType.TOPIC, name, configs),
    ...markRecords(UNMARKED, ["automaticFactor", id], hasAutomaticFactor),
    ...markRecords(UNMARKED, ["formerFactor", id], replicationFactor > 1 && String(replicationFactor)),
    ...markRecords(UNMARKED, ["inheritedConfigs", id], yields && inherited.join()),
  ];
}

function* settingRecords(
  { groups, acls, quotas, users }: Point,
  newId: () => Uuid,
): Generator<MetadataRecordDraft> {
  for (const { name, configs } of groups) {
    yield* configRecords(ConfigResourceType.GROUP, name, Object.entries(configs));
  }
  for (const acl of acls) yield { type: "AccessControlEntryRecord", data: { ...acl, id: newId() } };
  for (const { entity, limits } of quotas) {
    for (const [key, value] of Object.entries(limits)) {
      yield { type: "ClientQuotaRecord", data: { entity, key, value, remove: false } };
    }
  }
  for (const { salt, storedKey, serverKey, ...user } of users) {
    const keys = {
      salt: fromBase64(salt)!,
      storedKey: fromBase64(storedKey)!,
      serverKey: fromBase64(serverKey)!,
    };
    yield { type: "UserScramCredentialRecord", data: { ...user, ...keys } };
  }
}
