/**
 * Applies committed metadata images to a broker, in order. An image is published only after its logs are opened and its
 * leader and follower roles are assigned.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { compareImages } from "../../../common/metadata/replay/compare_images.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { replicaPlaces } from "../../../common/metadata/machines.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { MetadataCache } from "./metadata_cache.ts";
import type { KeptTopics } from "../replica/kept_topics.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import { applyBrokerConfigs } from "../handlers/32_describe_configs.ts";
import { applyReplicationDefaults } from "../../../common/metadata/described_configs.ts";

interface PublisherContext {
  readonly nodeId: NodeId;
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly replicas: ReplicaManager;
  readonly keptTopics: Pick<KeptTopics, "keep">;
}

export interface PublisherOptions {
  readonly context: PublisherContext;
  /** The epoch that the controller gave this broker; -1 before it is registered. */
  readonly epoch: () => number;
  /** Called when an image has been applied and may be published. */
  readonly onApplied: (image: MetadataImage, change: MetadataChange) => void;
}

export class MetadataPublisher {
  readonly #options: PublisherOptions;
  /** Settles when the last queued image is applied; null when no image is queued. */
  #applying: Promise<void> | null = null;
  /**
   * During startup, the newest metadata image, which is not applied yet. The field becomes null when an image contains
   * this broker's registration and is applied.
   */
  #startupImage: MetadataImage | null;

  constructor(options: PublisherOptions) {
    this.#options = options;
    this.#startupImage = options.context.metadata.image;
  }

  onImage(image: MetadataImage, change: MetadataChange): void {
    if (this.#startupImage === null) return this.#apply(image, change);
    this.#startupImage = image;
    for (const { id, after } of change.topics.values()) {
      if (after === null && !change.isFromSnapshot) this.#options.context.replicas.deletedTopics.add(id);
    }
    this.catchUp();
  }

  /**
   * Applies the first metadata image after startup, as soon as an image contains this broker's registration.
   *
   * Earlier images are skipped, because the local logs may be newer than they are. For example, an image may still show
   * a deleted topic, while the local log already belongs to a new topic with the same name.
   */
  catchUp(): void {
    const { epoch, context: { metadata } } = this.#options;
    const image = this.#startupImage;
    if (image === null || epoch() < 0 || image.offset < epoch()) return;
    this.#startupImage = null;
    this.#apply(image, compareImages(metadata.image, image));
  }

  /**
   * Applies metadata images in order. A small change is applied synchronously. A large change is spread over several
   * event loop iterations.
   */
  #apply(image: MetadataImage, change: MetadataChange): void {
    const { context: { metadata, platform, replicas }, onApplied } = this.#options;
    const begin = () => runSteps(this.#begin(image, change), { loop: platform, what: "metadata" });
    const begun = this.#applying === null ? begin() : this.#applying.then(begin);
    if (!(begun instanceof Promise)) return onApplied(image, change);
    const applied = begun.then(() => {
      if (!replicas.isClosed) onApplied(image, change);
      if (this.#applying === applied) this.#applying = null;
    });
    this.#applying = applied;
    metadata.expect(applied);
  }

  /**
   * Applies the broker configs of an image, then opens logs and assigns leader and follower roles, one partition per
   * step.
   */
  #begin(image: MetadataImage, change: MetadataChange): Generator<void> {
    const { context } = this.#options;
    if (change.configs.length > 0) applyBrokerConfigs(context, image);
    const places = replicaPlaces([...image.brokers.values()], context.config.values);
    context.config.setAlone(places <= 1 && image.controllers.size <= 1);
    applyReplicationDefaults(context.config, image);
    return context.replicas.apply(image, change, (topic) => context.keptTopics.keep(topic));
  }
}
