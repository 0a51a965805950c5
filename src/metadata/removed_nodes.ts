/**
 * Tracks the nodes that an operator has permanently removed from the cluster. A reboot or a service manager may restart
 * such a node, but the node must not rejoin without an explicit request. The metadata log stores the removal as a
 * config of the node, because Kafka preserves configs that it does not know.
 */

import { brokerConfigs, ConfigResourceType, type MetadataImage } from "./image.ts";
import type { MetadataRecordDraft } from "./record_codec.ts";

const REMOVED = "cluster.removed";

export function isRemoved(image: MetadataImage, id: number): boolean {
  return brokerConfigs(image, id).get(REMOVED) === "true";
}

/** Returns the metadata record that marks a node as removed. */
export function keepOut(id: number): MetadataRecordDraft {
  return removal(id, "true");
}

/** The records that readmit a removed node; empty if the node was not removed. */
export function letIn(image: MetadataImage, id: number): MetadataRecordDraft[] {
  return isRemoved(image, id) ? [removal(id, null)] : [];
}

function removal(id: number, value: string | null): MetadataRecordDraft {
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(id) };
  return { type: "ConfigRecord", data: { ...resource, name: REMOVED, value } };
}
