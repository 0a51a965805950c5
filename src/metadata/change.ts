/** The difference between two consecutive metadata images, so that listeners need to process only what changed. */

import type { NodeId, Uuid } from "../core/ids.ts";
import type { ConfigResource, TopicImage } from "./image.ts";

/** How one topic changed. `before` is null for a new topic and `after` for a deleted one. */
export interface TopicChange {
  readonly id: Uuid;
  readonly name: string;
  readonly before: TopicImage | null;
  readonly after: TopicImage | null;
  /** The indexes of partitions that are new or differ, ascending; all of them for a new or deleted topic. */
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
}
