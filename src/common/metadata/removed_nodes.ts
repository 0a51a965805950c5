/**
 * Tracks the nodes that an operator has permanently removed from the cluster. Such a node must not rejoin just because
 * a reboot or a service manager restarts it.
 *
 * The removal is stored in the metadata log as a config of the node. This is compatible with Kafka, which preserves
 * unknown configs.
 */

import { ConfigResourceType } from "../protocol/config_resources.ts";
import { brokerConfigs, type MetadataImage } from "./image.ts";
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
