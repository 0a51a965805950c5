/** The parts of a node that use tiered storage. Only a node with tiered storage loads this file. */

import { ClusterStore } from "../engine/broker/tiering/cluster_store.ts";
import { StoreFollower } from "../engine/broker/tiering/follow_store.ts";
import { Tiering, type TieringServices } from "../engine/broker/tiering/tiering.ts";
import type { ObjectStore } from "../engine/tier/store/object_store.ts";
import { ReadOnlyStore } from "../engine/tier/store/store_layer.ts";
import type { StoreNote } from "../engine/tier/store/store_note.ts";
import type { TierTimes } from "../engine/tier/tier_times.ts";
import { StoreBackup, type StoreBackupParts } from "../features/tier_recovery/backup/store_backup.ts";

export interface TieredStorageParts {
  readonly store: ObjectStore;
  readonly url: string;
  readonly note: StoreNote;
  readonly times?: TierTimes | undefined;
}

export class TieredStorage {
  readonly #parts: TieredStorageParts;
  /** The object through which this node writes to the cluster's tiered storage; null on a read-only node. */
  #cluster: ClusterStore | null = null;
  #backup: StoreBackup | null = null;

  constructor(parts: TieredStorageParts) {
    this.#parts = parts;
  }

  /**
   * The controller terms that this node has saved but that are missing from the cluster metadata. The broker reports
   * them in its heartbeats. See {@link ClusterStore.reportedTerms}.
   *
   * A term is a random id for one period in which a controller was active. Objects uploaded to tiered storage in that
   * period carry the id.
   */
  get reportedTerms(): string[] | null {
    return this.#cluster?.reportedTerms ?? null;
  }

  /** Creates the tiering component, which moves the broker's segments to tiered storage. The broker stops it. */
  tieringFor(broker: TieringServices): Tiering {
    const { times } = this.#parts;
    if (broker.config.get("remote.storage.read.only")) {
      const store = new ReadOnlyStore(this.#parts.store);
      return new Tiering({ ...broker, times, store, permissions: new StoreFollower({ ...broker, store }) });
    }
    const cluster = this.#cluster = new ClusterStore({ ...broker, ...this.#parts });
    const { store } = cluster;
    return new Tiering({ ...broker, times, store, permissions: store, hasLease: () => cluster.hasLease });
  }

  /** Backs up metadata and group offsets from now on. Does nothing on a read-only node. */
  startBackup(parts: Omit<StoreBackupParts, "store" | "permissions">): void {
    const store = this.#cluster?.store;
    if (store !== undefined) this.#backup = new StoreBackup({ ...parts, store, permissions: store });
  }

  /**
   * Stops backups and periodic lease renewals. The last live broker also releases the cluster's write lease, so that
   * another writer can take over. Call it before the broker leaves its cluster.
   */
  async leave(): Promise<void> {
    this.stop();
    await this.#cluster?.release();
  }

  stop(): void {
    this.#backup?.stop();
    this.#cluster?.stop();
  }
}
