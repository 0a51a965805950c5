/** The newest committed metadata that this broker has applied, and the callers that wait for newer metadata. */

import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { directoryOf, isDirectoryOnline } from "../../../common/metadata/directories.ts";
import {
  aliveBrokerIds,
  emptyImage,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from "../../../common/metadata/image.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import type { Timers } from "../../../common/platform/platform.ts";

export class MetadataCache {
  readonly #timers: Timers;
  #image: MetadataImage;
  /**
   * One callback for each pending `waitFor` call. The argument `true` cancels the wait, and `false` checks the wait's
   * condition against the current image.
   */
  readonly #waiters = new Set<(givesUp: boolean) => void>();
  /** Resolves when the newest committed image is applied. Null if that image is already applied. */
  #pending: Promise<void> | null = null;

  constructor(clusterId: string, timers: Timers) {
    this.#image = emptyImage(clusterId);
    this.#timers = timers;
  }

  get image(): MetadataImage {
    return this.#image;
  }

  /** Publishes the next image. Call it once the image is fully applied on this broker. */
  publish(image: MetadataImage): void {
    this.#image = image;
    const waiting = [...this.#waiters];
    for (const check of waiting) check(false);
  }

  /** Cancels all waiters, because the broker stops. */
  close(): void {
    for (const check of [...this.#waiters]) check(true);
  }

  /** Records that a newer image is committed, and will be applied when `pending` resolves. */
  expect(pending: Promise<void>): void {
    this.#pending = pending;
    void pending.then(() => {
      if (this.#pending === pending) this.#pending = null;
    });
  }

  /** Whether committed metadata is not yet applied on this broker. */
  get isBehind(): boolean {
    return this.#pending !== null;
  }

  /** Resolves when all metadata committed before the call is applied. It does not wait for later commits. */
  async whenCaughtUp(): Promise<void> {
    await this.#pending;
  }

  topic(name: string): TopicImage | undefined {
    return this.#image.topics.byName.get(name);
  }

  topicById(id: Uuid): TopicImage | undefined {
    return this.#image.topics.byId.get(id);
  }

  /** Returns the ids of the brokers that clients may use: those that are registered and not fenced. */
  aliveBrokers(): NodeId[] {
    return aliveBrokerIds(this.#image);
  }

  /** Offline replicas: those on fenced or missing brokers, or in failed log directories (KIP-112). */
  offlineReplicas(partition: PartitionImage): NodeId[] {
    return partition.replicas.filter((id) => {
      const broker = this.#image.brokers.get(id);
      return broker === undefined || broker.fenced || !isDirectoryOnline(broker, directoryOf(partition, id));
    });
  }

  /**
   * Returns a broker's address for the given listener name. Falls back to the broker's first listener, or null if it
   * has none.
   */
  endpoint(id: NodeId, listener: string): Address | null {
    const endpoints = this.#image.brokers.get(id)?.endpoints ?? [];
    return endpoints.find((one) => one.name === listener) ?? endpoints[0] ?? null;
  }

  /** Resolves with true once `condition` holds for the image, with false after `timeoutMs` or on {@link close}. */
  waitFor(condition: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean> {
    if (condition(this.#image)) return Promise.resolve(true);
    return new Promise((resolve) => {
      const check = (givesUp: boolean) => {
        if (givesUp) settle(false);
        else if (condition(this.#image)) settle(true);
      };
      const timer = this.#timers.after(timeoutMs, () => settle(false));
      const settle = (met: boolean) => {
        this.#waiters.delete(check);
        timer.cancel();
        resolve(met);
      };
      this.#waiters.add(check);
    });
  }
}
