/** The difference between two consecutive metadata images, so that listeners need to process only what changed. */

import type { NodeId, Uuid } from "../core/ids.ts";
import type { ConfigResource, PartitionImage, TopicImage } from "./image.ts";

/**
 * The change of one topic. For a new topic, `before` is null. For a deleted topic, `after` is null. A topic that was
 * deleted and undeleted has both, perhaps with different names.
 */
export interface TopicChange {
  readonly id: Uuid;
  readonly name: string;
  readonly before: TopicImage | null;
  readonly after: TopicImage | null;
  /** The partitions of a deleted topic at the moment of its deletion; absent if a snapshot has hidden that moment. */
  readonly last?: readonly PartitionImage[];
  /**
   * The indexes of the new or changed partitions, in ascending order. For a new or deleted topic, all partitions are
   * listed.
   */
  readonly partitions: readonly number[];
}

/** The difference between two images. A topic that was deleted and created again counts as two changes with two ids. */
export interface MetadataChange {
  /** By topic id. */
  readonly topics: ReadonlyMap<Uuid, TopicChange>;
  /** Resources whose configs were set, changed or removed. */
  readonly configs: readonly ConfigResource[];
  /** Brokers that were registered or unregistered, or whose registration changed. */
  readonly brokers: ReadonlySet<NodeId>;
  readonly controllers: ReadonlySet<NodeId>;
  readonly features: boolean;
  readonly clientQuotas: boolean;
  readonly producerIds: boolean;
  /** Whether ACLs, SCRAM credentials or delegation tokens changed. */
  readonly security: boolean;
  /** Set if a snapshot has replaced the metadata. A topic is then only known to be absent, not to be deleted. */
  readonly isFromSnapshot?: true;
}
