/** The first records of a new cluster: its initial feature levels and users, as Kafka's format step writes them, and those of a restored cluster. */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { BOOTSTRAP_SNAPSHOT } from "../log/files/file_names.ts";
import { BOOTSTRAP_FEATURES, ELIGIBLE_LEADER_REPLICAS_VERSION } from "../../common/metadata/features.ts";
import { brokerConfigs, emptyImage, type MetadataImage } from "../../common/metadata/image.ts";
import { decodeMetadataRecord, type MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { featureRecords } from "../../common/metadata/replay/image_snapshot.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { type BrokerConfigName, definitionIn, synonymsOf, topicTable } from "../../common/config/table.ts";
import type { Disk } from "../../common/platform/disk.ts";
import { METADATA_LOG } from "../quorum/files/metadata_log.ts";
import type { MetadataQuorum } from "../quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../quorum/options.ts";
import { BOOTSTRAP_ID, decodeSnapshot, snapshotName } from "../quorum/snapshots/snapshot_files.ts";
import { hasMark, markRecords, markValue, MIN_ISR } from "../../common/metadata/replication_marks.ts";

/**
 * Returns the first metadata records of a new cluster. They come from `kafka-storage format` if that has prepared the
 * directory; otherwise they set the latest production feature levels and turn automatic replication on. Throws
 * `DecodeError` if a file of the format step is corrupt.
 */
export function bootstrapRecords(disk: Disk, directory: string, config: BrokerConfig): MetadataRecordDraft[] {
  const formatted = formatRecords(disk, directory);
  return formatted === undefined ? newClusterRecords(config) : withMinIsr(formatted, config);
}

/** The first records of a cluster that no format step has prepared. */
export function newClusterRecords(config: BrokerConfig): MetadataRecordDraft[] {
  const features = BOOTSTRAP_FEATURES.map(([name, featureLevel]): MetadataRecordDraft => ({
    type: "FeatureLevelRecord",
    data: { name, featureLevel },
  }));
  return withMinIsr([...features, ...markRecords(emptyImage(""), ["formedAutomatic"], true)], config);
}

/** Kafka 4.4 writes the records into the checkpoint at offset 0, and earlier releases into `bootstrap.checkpoint`. */
function formatRecords(disk: Disk, directory: string): MetadataRecordDraft[] | undefined {
  return [`${METADATA_LOG}/${snapshotName(BOOTSTRAP_ID)}`, BOOTSTRAP_SNAPSHOT]
    .map((name) => `${directory}/${name}`)
    .filter((path) => disk.exists(path))
    .map((path) => decodeSnapshot(disk.readFile(path)).values.map(decodeMetadataRecord))
    .find((records) => records.length > 0);
}

/**
 * Adds a cluster-wide `min.insync.replicas` if the records enable eligible leader replicas (KIP-966), which require the
 * same value on all brokers from the start.
 */
function withMinIsr(records: MetadataRecordDraft[], config: BrokerConfig): MetadataRecordDraft[] {
  const hasElr = records.some((record) =>
    record.type === "FeatureLevelRecord" && record.data.name === ELIGIBLE_LEADER_REPLICAS_VERSION &&
    record.data.featureLevel > 0
  );
  if (!hasElr) return records;
  const data = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: "",
    name: MIN_ISR,
    value: String(config.get(MIN_ISR)),
  };
  return [...records, { type: "ConfigRecord", data }];
}

/**
 * Returns the records that repair a cluster whose first leader, of an earlier release, kept the records of Kafka 4.4's
 * format step out of the log. They repeat the current feature levels and users, so that later changes stay, and a sound
 * cluster is unchanged. Each controller writes them once, because each was formatted separately.
 */
export function lateBootstrapRecords(
  image: MetadataImage,
  quorum: Pick<MetadataQuorum, "hasUnloggedBootstrap" | "logStartOffset">,
  { platform: { disk }, directory, config, meta }: QuorumOptions,
): MetadataRecordDraft[] {
  // Once the start of the log is deleted, only a cluster that was formed in another way is known to be sound.
  const isUnknown = quorum.logStartOffset > 0 && !hasMark(image, ["formedAutomatic"]) &&
    !disk.exists(`${directory}/${BOOTSTRAP_SNAPSHOT}`);
  const done = markValue(image, ["lateBootstraps"])?.split(",") ?? [];
  if (!(quorum.hasUnloggedBootstrap || isUnknown) || done.includes(String(meta.nodeId))) return [];
  const records = [...featureRecords(image)];
  for (const data of image.scramCredentials.values()) {
    records.push({ type: "UserScramCredentialRecord", data });
  }
  return [
    ...brokerConfigs(image).has(MIN_ISR) ? records : withMinIsr(records, config),
    ...markRecords(image, ["lateBootstraps"], [...done, meta.nodeId].join()),
  ];
}

/**
 * Returns the records that settle the configs of a restored cluster, once. A restore stores the values that the original
 * had inherited, so that a node without its config file loses no records. Those that this node has a source for must not
 * override it.
 */
export function restoredConfigRecords(
  image: MetadataImage,
  { statics }: BrokerConfig,
): MetadataRecordDraft[] {
  if (!hasMark(image, ["restored"])) return [];
  const records = markRecords(image, ["restored"], false);
  const set = (resourceType: number, resourceName: string, name: string, value: string | null) =>
    records.push({ type: "ConfigRecord", data: { resourceType, resourceName, name, value } });
  const minIsr = statics.get(MIN_ISR)?.text.trim();
  // Only a cluster that was formed with marks has recorded whether a user set the cluster-wide value.
  const isInherited = hasMark(image, ["formedAutomatic"]) && !hasMark(image, ["namedMinIsr"]);
  if (minIsr && isInherited && brokerConfigs(image).has(MIN_ISR)) {
    set(ConfigResourceType.BROKER, "", MIN_ISR, minIsr);
  }
  const hasSource = (name: string) =>
    synonymsOf(definitionIn(topicTable, name)?.broker as BrokerConfigName)
      .some((synonym) => statics.has(synonym) || brokerConfigs(image).has(synonym));
  for (const { id, name: topic } of image.topics.byId.values()) {
    const inherited = markValue(image, ["inheritedConfigs", id])?.split(",") ?? [];
    for (const name of inherited.filter(hasSource)) set(ConfigResourceType.TOPIC, topic, name, null);
    records.push(...markRecords(image, ["inheritedConfigs", id], false));
  }
  return records;
}
