/** The first records of a new cluster: its initial feature levels, as Kafka's format step writes them. */

import { BOOTSTRAP_SNAPSHOT } from "../log/files/file_names.ts";
import { BOOTSTRAP_FEATURES, ELIGIBLE_LEADER_REPLICAS_VERSION } from "../../common/metadata/features.ts";
import { ConfigResourceType, emptyImage } from "../../common/metadata/image.ts";
import { decodeMetadataRecord, type MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { Disk } from "../../common/platform/disk.ts";
import { decodeSnapshot } from "../quorum/snapshots/snapshot_files.ts";
import { markRecords } from "../../common/metadata/replication_marks.ts";

/**
 * Returns the first metadata records of a new cluster. They come from `bootstrap.checkpoint` if it exists; otherwise
 * they set the latest production feature levels and turn automatic replication on. If they enable eligible leader
 * replicas, a cluster-wide `min.insync.replicas` is added. Throws `DecodeError` if that file is corrupt.
 */
export function bootstrapRecords(disk: Disk, directory: string, config: BrokerConfig): MetadataRecordDraft[] {
  const path = `${directory}/${BOOTSTRAP_SNAPSHOT}`;
  const records: MetadataRecordDraft[] = disk.exists(path)
    ? decodeSnapshot(disk.readFile(path)).values.map(decodeMetadataRecord)
    : [
      ...BOOTSTRAP_FEATURES.map(([name, featureLevel]): MetadataRecordDraft => ({
        type: "FeatureLevelRecord",
        data: { name, featureLevel },
      })),
      ...markRecords(emptyImage(""), ["formedAutomatic"], true),
    ];
  const hasElr = records.some((record) =>
    record.type === "FeatureLevelRecord" && record.data.name === ELIGIBLE_LEADER_REPLICAS_VERSION &&
    record.data.featureLevel > 0
  );
  if (!hasElr) return records;
  // Sets a cluster-wide `min.insync.replicas`, because eligible leader replicas (KIP-966) require the same value on all
  // brokers from the start.
  const name = "min.insync.replicas";
  const data = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: "",
    name,
    value: String(config.get(name)),
  };
  return [...records, { type: "ConfigRecord", data }];
}
