/** Keeps the components of a broker in one list, and dispatches each event to the components that handle it. */

import type { MetadataChange } from "../../common/metadata/change.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import type { Partition } from "./replica/partition.ts";
import type { ReplicaEvents } from "./replica/replica_manager.ts";

/** A component of the broker. It implements only the event handlers that it needs. */
export interface Part extends Partial<ReplicaEvents> {
  /** Called after the logs and the leader and follower roles have been updated for a new metadata image. */
  onMetadata?(change: MetadataChange, image: MetadataImage): void;
  stop?(): void;
}

export class Parts implements Required<Part> {
  /** The components. Events are dispatched in list order, and the components are stopped in reverse order. */
  list: readonly Part[] = [];

  readonly onAlterPartitionNeeded = this.#event("onAlterPartitionNeeded");
  readonly onRole = this.#event("onRole");
  readonly onLateRole = this.#event("onRole", "onLateRole");
  readonly onOpenedLate = this.#event("onRole", "onLateRole", "onOpenedLate");
  readonly onGone = this.#event("onGone");
  readonly onCorruptionFound = this.#event("onCorruptionFound");
  readonly onExpired = this.#event("onExpired");
  readonly onMoved = this.#event("onMoved");

  onMetadata(change: MetadataChange, image: MetadataImage): void {
    for (const part of this.list) part.onMetadata?.(change, image);
  }

  stop(): void {
    for (const part of this.list.toReversed()) part.stop?.();
  }

  /**
   * Creates the callback for one event. The callback calls each handler in `names` on every component.
   *
   * One event can need several handlers. For example, when a log opens after a delay, its replica also becomes a leader
   * or follower.
   */
  #event(...names: readonly (keyof ReplicaEvents)[]): (partition: Partition) => void {
    return (partition) => {
      for (const name of names) for (const part of this.list) part[name]?.(partition);
    };
  }
}
