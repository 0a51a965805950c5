/**
 * Yields the metadata records for a backup, without the secrets that readers of the bucket must not see.
 *
 * - Passwords in configs are omitted. They belong to the old nodes, and a rebuilt cluster has new nodes.
 * - Delegation tokens are omitted. They expire anyway.
 * - SCRAM credentials (salted hashes) are kept, so that clients can log in to a rebuilt cluster.
 */

import { isSensitiveBrokerConfig } from "../../../../common/config/changes/describe.ts";
import { ConfigResourceType, type MetadataImage } from "../../../../common/metadata/image.ts";
import { snapshotRecords } from "../../../../common/metadata/replay/image_snapshot.ts";
import type { MetadataRecordDraft } from "../../../../common/metadata/record_codec.ts";

export function* publicRecords(image: MetadataImage): Generator<MetadataRecordDraft> {
  for (const record of snapshotRecords(image)) if (!isSecret(record)) yield record;
}

/**
 * Whether a metadata record contains a secret. An unknown broker config counts as a secret, because it could contain
 * anything.
 */
function isSecret({ type, data }: MetadataRecordDraft): boolean {
  if (type === "DelegationTokenRecord") return true;
  if (type !== "ConfigRecord" || data.resourceType !== ConfigResourceType.BROKER) return false;
  return isSensitiveBrokerConfig(data.name);
}

/**
 * Whether the metadata needs a new backup, because `after` differs from `before` in its topics or in one of
 * {@link PARTS}.
 */
export function isChanged(before: MetadataImage | null, after: MetadataImage): boolean {
  return before === null || PARTS.some((part) => before[part] !== after[part]) ||
    before.topics.byId !== after.topics.byId;
}

const PARTS = [
  "features",
  "brokers",
  "configs",
  "clientQuotas",
  "nextProducerId",
  "acls",
  "scramCredentials",
] as const;
