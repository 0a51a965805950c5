/**
 * The state and services that all parts of one running mirror share.
 *
 * A mirror continuously copies topics from another cluster, the source, into this one. Promotion ends the copying and
 * makes the topics writable.
 */

import type { RegistryApi } from "../../tools/admin/schemas/registry_api.ts";
import type { MirrorBroker } from "./plugin.ts";
import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import {
  mirroredTopic,
  type MirroredTopicImage,
  type MirrorImage,
  topicsOfMirror,
} from "../../common/metadata/mirrors.ts";
import { updateMirror } from "../../common/protocol/own/mirrors.ts";
import type { Encodable } from "../../common/protocol/schema.ts";
import { openSource, type SourceSettings } from "./source_client.ts";

/** The services that a mirror needs from its node, beyond the broker. */
export interface MirrorNode {
  /** Opens a client of the local cluster with the node's permissions. */
  openClient(clientId: string): Cluster;
  /** The registry refuses each write for which `precondition` rejects. */
  openRegistry(precondition?: () => Promise<void>): Promise<RegistryApi>;
}

/** Each purpose has its own connections, because a slow response delays all later ones on its connection. */
type Purpose = "records" | "progress" | "probes" | "metadata" | "verification";

export class MirrorContext {
  readonly broker: MirrorBroker;
  /** Fixed: a mirror whose settings change gets a new context. */
  readonly settings: MirrorImage & SourceSettings;
  readonly logger: Logger;
  readonly #sources = new Map<Purpose, Cluster>();
  #isClosed = false;

  constructor(broker: MirrorBroker, settings: MirrorImage & SourceSettings) {
    this.broker = broker;
    this.settings = settings;
    this.logger = broker.logger.with({ mirror: settings.name });
  }

  get image(): MetadataImage {
    return this.broker.metadata.image;
  }

  /** Whether the mirror should copy anything. */
  get isRunning(): boolean {
    return !this.#isClosed && this.settings.state === "running";
  }

  /** The topics whose promotion has not begun. */
  mirroringTopics(): Map<string, MirroredTopicImage> {
    const topics = [...topicsOfMirror(this.image, this.settings.name)];
    return new Map(topics.filter(([, { state }]) => state === "mirroring"));
  }

  /** Whether a topic is one of {@link mirroringTopics}. */
  isMirroring(topic: string): boolean {
    const entry = mirroredTopic(this.image, topic);
    return entry?.mirror === this.settings.name && entry.state === "mirroring";
  }

  /**
   * Returns the source client for `purpose`, creating it on first use. After {@link close}, the client is closed too.
   */
  async source(purpose: Purpose): Promise<Cluster> {
    if (!this.#sources.has(purpose)) {
      const opened = await openSource(this.settings, this.broker);
      if (this.#isClosed || this.#sources.has(purpose)) opened.close();
      if (!this.#sources.has(purpose)) this.#sources.set(purpose, opened);
    }
    return this.#sources.get(purpose)!;
  }

  /** Returns a client with current metadata of `topics` (null for all). Throws if another cluster has responded. */
  async refreshedSource(purpose: Purpose, topics: readonly string[] | null) {
    const source = await this.source(purpose);
    const metadata = await source.refresh(topics);
    this.mustBeSource(source);
    return { source, metadata };
  }

  mustBeSource({ clusterId }: Cluster): void {
    const { source, sourceClusterId } = this.settings;
    if ((clusterId ?? "") === sourceClusterId) return;
    throw new Error(`${source} now belongs to cluster ${clusterId}; expected ${sourceClusterId}`);
  }

  /** Has the controller record a change. Resolves with the topics that it has refused. */
  async update(change: Partial<Omit<Encodable<typeof updateMirror.request>, "name">>) {
    const request = { name: this.settings.name, topics: [], partitions: [], ...change };
    const response = await this.broker.channel.send(updateMirror, request);
    mustSucceed("cannot update the mirror's metadata", response);
    await this.broker.metadata.whenCaughtUp();
    return response.refusedTopics;
  }

  close(): void {
    this.#isClosed = true;
    for (const source of this.#sources.values()) source.close();
  }
}

/** Whether the source's topic was deleted and created again. Always false if the source has no topic ids. */
export function isRecreated({ sourceTopicId }: MirroredTopicImage, currentId: string): boolean {
  return sourceTopicId !== ZERO_UUID && currentId !== ZERO_UUID && currentId !== sourceTopicId;
}
