/**
 * Decides when the replicas of a broker that is down are rebuilt on the others (`rebalance.replace.after.ms`). The time
 * counts from when this controller first saw the broker down, so a restart of the controllers only delays it.
 */

import { brokerConfigs, type MetadataImage } from "../../../common/metadata/image.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { replicaPlaces } from "../../../common/metadata/machines.ts";
import type { ControllerContext } from "../context.ts";

const REPLACE_AFTER = "rebalance.replace.after.ms";

export class DownBrokers {
  readonly #controller: ControllerContext;
  readonly #downSinceMs = new Map<NodeId, number>();

  constructor(controller: ControllerContext) {
    this.#controller = controller;
  }

  /** Called on every controller after brokers have changed. Returns whether a broker is back after the full time. */
  update(image: MetadataImage): boolean {
    const nowMs = this.#controller.platform.clock.monotonicMs();
    let hasReturned = false;
    for (const [id, sinceMs] of this.#downSinceMs) {
      if (image.brokers.get(id)?.fenced === true) continue;
      this.#downSinceMs.delete(id);
      if (nowMs - sinceMs >= this.#afterMs(image)) hasReturned = true;
    }
    for (const { id, fenced } of image.brokers.values()) {
      if (fenced && !this.#downSinceMs.has(id)) this.#downSinceMs.set(id, nowMs);
    }
    return hasReturned;
  }

  /**
   * Returns the brokers to replace, and the milliseconds until that is due. Returns null if no broker with replicas is
   * down, or if several machines are: that is more likely a broken network or a power cut than lost disks.
   */
  next(image: MetadataImage): { readonly ids: readonly NodeId[]; readonly inMs: number } | null {
    const { config, platform: { clock } } = this.#controller;
    this.update(image);
    if (this.#downSinceMs.size === 0) return null;
    const used = new Set<NodeId>();
    for (const { partitions } of image.topics.byId.values()) {
      for (const { replicas } of partitions) for (const id of replicas) used.add(id);
    }
    const ids = [...this.#downSinceMs.keys()].filter((id) => used.has(id));
    if (replicaPlaces(ids.map((id) => image.brokers.get(id)!), config.values) !== 1) return null;
    const sinceMs = Math.max(...ids.map((id) => this.#downSinceMs.get(id)!));
    return { ids, inMs: Math.max(0, sinceMs + this.#afterMs(image) - clock.monotonicMs()) };
  }

  #afterMs(image: MetadataImage): number {
    return Number(brokerConfigs(image).get(REPLACE_AFTER) ?? this.#controller.config.get(REPLACE_AFTER));
  }
}
