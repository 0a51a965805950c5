/**
 * The metadata about a cluster's remote storage. It is stored as the configs of a dummy broker, whose id no real broker
 * can have. Kafka keeps and ignores such configs, and no request can change them.
 */

import { brokerConfigs, ConfigResourceType, type MetadataImage } from "./image.ts";
import type { MetadataRecordDraft } from "./record_codec.ts";

const RESOURCE = -1;

export interface StoreUse {
  /**
   * The ids of the cluster's remote storage terms, oldest first. Each active controller begins a new term. The list
   * distinguishes this cluster from a restored copy of it; see `store_terms.ts`.
   */
  readonly terms: readonly string[];
  /** The leader epoch of the controller that added the last entry of `terms`; -1 if there is none. */
  readonly controllerEpoch: number;
  /**
   * The ids of the brokers that have found this cluster's marker object in the remote storage that they are configured
   * to use.
   */
  readonly brokers: readonly number[];
}

const NAMES = {
  terms: "remote.storage.terms",
  controllerEpoch: "remote.storage.controller.epoch",
  brokers: "remote.storage.brokers",
} as const;

const parsed = new WeakMap<ReadonlyMap<string, string>, StoreUse>();

/**
 * Reads the remote storage metadata from `image`. The result is cached, so it is the same object until the values
 * change.
 */
export function storeUseOf(image: MetadataImage): StoreUse {
  const configs = brokerConfigs(image, RESOURCE);
  let use = parsed.get(configs);
  if (use === undefined) {
    const list = (name: string) => configs.get(name)?.split(",").filter((one) => one !== "") ?? [];
    use = {
      terms: list(NAMES.terms),
      controllerEpoch: Number(configs.get(NAMES.controllerEpoch) ?? -1),
      brokers: list(NAMES.brokers).map(Number),
    };
    parsed.set(configs, use);
  }
  return use;
}

/** Returns the ConfigRecords that store the fields of `use`. */
export function storeUseRecords(use: Partial<StoreUse>): MetadataRecordDraft[] {
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(RESOURCE) };
  return Object.entries(use).map(([field, value]) => ({
    type: "ConfigRecord",
    data: { ...resource, name: NAMES[field as keyof StoreUse], value: String(value) },
  }));
}
