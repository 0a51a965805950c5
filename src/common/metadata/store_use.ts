/**
 * The cluster metadata about tiered storage. The metadata log stores it as configs of the nonexistent broker -1. Kafka
 * preserves such configs but ignores them, and clients cannot change them.
 */

import { ConfigResourceType } from "../protocol/config_resources.ts";
import { memoized } from "../core/collections/maps.ts";
import { brokerConfigs, type MetadataImage } from "./image.ts";
import type { MetadataRecordDraft } from "./record_codec.ts";

const RESOURCE = -1;

export interface StoreUse {
  /**
   * The ids of the cluster's terms, oldest first. A term is the period in which one controller is active. The terms
   * distinguish a cluster from a restored copy of it; see `store_terms.ts`.
   */
  readonly terms: readonly string[];
  /** The leader epoch of the controller that added the last entry of `terms`; -1 if there is none. */
  readonly controllerEpoch: number;
  /**
   * The ids of the brokers that have confirmed that they use this cluster's tiered storage, by finding the cluster's
   * marker object there.
   */
  readonly brokers: readonly number[];
}

const NAMES = {
  terms: "remote.storage.terms",
  controllerEpoch: "remote.storage.controller.epoch",
  brokers: "remote.storage.brokers",
} as const;

const parsed = memoized((configs: ReadonlyMap<string, string>): StoreUse => {
  const list = (name: string) => configs.get(name)?.split(",").filter((one) => one !== "") ?? [];
  return {
    terms: list(NAMES.terms),
    controllerEpoch: Number(configs.get(NAMES.controllerEpoch) ?? -1),
    brokers: list(NAMES.brokers).map(Number),
  };
});

/**
 * Reads the tiered storage metadata from `image`. Returns the same cached object as long as that metadata is unchanged.
 */
export function storeUseOf(image: MetadataImage): StoreUse {
  return parsed(brokerConfigs(image, RESOURCE));
}

/** Returns the ConfigRecords that store the fields of `use`. */
export function storeUseRecords(use: Partial<StoreUse>): MetadataRecordDraft[] {
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(RESOURCE) };
  return Object.entries(use).map(([field, value]) => ({
    type: "ConfigRecord",
    data: { ...resource, name: NAMES[field as keyof StoreUse], value: String(value) },
  }));
}
