/**
 * Controls a broker's access to tiered storage. A read-only node does not use this class.
 *
 * A marker object in the storage holds the id of the cluster that owns the storage. But a restored copy of a cluster
 * has the same id as the original. To tell the two apart, each new active controller adds a random id, called a term,
 * to the metadata (see core/store_terms.ts).
 *
 * In the background, the class regularly saves the terms on this node's disk, and renews or acquires the cluster's
 * write lease. Reads need only the marker; writes and removals also need the lease.
 */

import { aliveBrokerIds, isAlive, type MetadataImage } from "../../../common/metadata/image.ts";
import { type StoreUse, storeUseOf } from "../../../common/metadata/store_use.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { Repeater } from "../../../common/platform/time/repeater.ts";
import { within } from "../../../common/platform/time/within.ts";
import { MAX_RENEWAL_MS } from "../../tier/history/claim.ts";
import { History } from "../../tier/history/history.ts";
import { WriterStore } from "../../tier/history/writer_store.ts";
import { MarkedStore, type MarkedStoreParts } from "../../tier/store/marked_store.ts";
import { type ObjectStore, StoreError } from "../../tier/store/object_store.ts";
import type { StoreNote } from "../../tier/store/store_note.ts";
import { type StoreWarning, storeWarning } from "../../tier/store/store_warnings.ts";
import { TIER_TIMES, type TierTimes } from "../../tier/tier_times.ts";
import type { TieringServices } from "./tiering.ts";

export interface ClusterStoreParts extends TieringServices {
  readonly store: ObjectStore;
  readonly url: string;
  readonly note: StoreNote;
  readonly times?: TierTimes | undefined;
}

const MIN_RENEWAL_MS = 1_000;
/** How often to check whether the broker has joined its cluster. */
const JOIN_POLL_MS = 50;
/** How long a stopping broker waits for its lease on tiered storage to be released. */
const RELEASE_TIMEOUT_MS = 1_000;

export class ClusterStore {
  readonly store: WriterStore;
  readonly #parts: ClusterStoreParts;
  readonly #marked: MarkedStore;
  readonly #beganMs: number;
  #cachedHistory: { readonly use: StoreUse; readonly history: History } | null = null;
  #checkedBrokers: MetadataImage["brokers"] | null = null;
  readonly #warning: StoreWarning;
  readonly #checks: Repeater;

  constructor(parts: ClusterStoreParts) {
    this.#parts = parts;
    this.#warning = storeWarning(parts, "this node cannot write to remote storage");
    const { platform, logger, config, metadata: { image: { clusterId } }, replicas } = parts;
    this.#beganMs = platform.clock.monotonicMs();
    this.#marked = new MarkedStore({
      store: parts.store,
      url: parts.url,
      note: parts.note,
      clusterId,
      whyNotMark: () => this.#whyNotMark(),
      onNoted: parts.tellController,
    });
    this.store = new WriterStore({
      store: this.#marked,
      clusterId,
      platform,
      logger,
      isCopy: parts.note.isElsewhere,
      history: () => this.#history,
      hasLease: () => this.hasLease,
      renewalMs: () => this.#renewalMs,
      isHeld: (takeoverMs) =>
        takeoverMs > replicas.retentionClock.limitMs(config.get("remote.storage.takeover.hold.ms")),
    });
    this.#checks = new Repeater(parts.platform.timers, async () => {
      if (!this.hasLease) return JOIN_POLL_MS;
      await this.#check();
      return this.#renewalMs;
    }).runAfter(JOIN_POLL_MS);
  }

  /**
   * True if this broker has a valid controller session and is unfenced in its own copy of the metadata.
   *
   * Such a broker also knows the current controller term (see core/store_terms.ts), because the controller writes the
   * term to the metadata before it unfences any broker.
   */
  get hasLease(): boolean {
    const { hasLease, metadata, nodeId } = this.#parts;
    return hasLease() && isAlive(metadata.image, nodeId);
  }

  /**
   * The controller terms (see core/store_terms.ts) that are saved on this node's disk but are missing from the
   * metadata. The node reports them in its heartbeats.
   *
   * Null until the node has confirmed that the tiered storage belongs to its cluster.
   */
  get reportedTerms(): string[] | null {
    const { note } = this.#parts;
    const history = this.#history;
    return note.url === null ? null : note.terms.filter((term) => !history.has(term));
  }

  stop(): void {
    this.#checks.cancel();
  }

  /**
   * Releases the cluster's lease on tiered storage, if this is the last live broker. Call it before the broker leaves
   * the cluster.
   */
  async release(): Promise<void> {
    const { metadata: { image }, nodeId, platform, logger } = this.#parts;
    if (aliveBrokerIds(image).some((id) => id !== nodeId)) return;
    const released = this.store.release().then(() => "", (error) => {
      if (!(error instanceof StoreError)) throw error;
      return error.message;
    });
    const reason = await within(platform.timers, RELEASE_TIMEOUT_MS, released) ?? "timeout";
    if (reason !== "") {
      logger.info(
        "failed to release the lease on remote storage; the next writer must wait until it expires",
        { reason },
      );
    }
  }

  get #history(): History {
    const use = storeUseOf(this.#parts.metadata.image);
    if (this.#cachedHistory?.use !== use) this.#cachedHistory = { use, history: new History(use.terms) };
    return this.#cachedHistory.history;
  }

  get #renewalMs(): number {
    const intervalMs = this.#parts.config.get("remote.log.manager.task.interval.ms");
    return Math.min(Math.max(intervalMs, MIN_RENEWAL_MS), MAX_RENEWAL_MS);
  }

  /**
   * Returns null if this node may write the marker object, or else the reason why it may not. The marker object says
   * which cluster the tiered storage belongs to.
   *
   * The live broker with the lowest id writes the marker, and the others wait for it. Otherwise nodes with different
   * `remote.storage.url` values could each write a marker in their own location. The wait ends `listingMs` after this
   * node's start. No node writes a marker once another broker has reported finding one.
   */
  #whyNotMark(): ReturnType<MarkedStoreParts["whyNotMark"]> {
    const { metadata: { image }, nodeId, platform, times = TIER_TIMES } = this.#parts;
    if (!this.hasLease) return { message: "this node has not joined its cluster yet", isLocal: true };
    const otherBroker = storeUseOf(image).brokers.find((id) =>
      id !== nodeId && image.brokers.has(id as typeof nodeId)
    );
    if (otherBroker !== undefined) {
      const message =
        `this is not the storage that node ${otherBroker} uses; mount the same disk, or set the same ` +
        "remote.storage.url as on that node";
      return { message, isLocal: false };
    }
    const [first] = aliveBrokerIds(image);
    const isLate = platform.clock.monotonicMs() - this.#beganMs >= times.listingMs;
    if (first === nodeId || isLate) return null;
    return { message: `waiting for node ${first} to write that object`, isLocal: true };
  }

  async #check(): Promise<void> {
    const { note, metadata: { image: { brokers } } } = this.#parts;
    try {
      await note.writeTerms(this.#history.terms, { hasWritten: false });
      // A busy broker may have left a short lease behind, which an idle node must not let expire.
      await (brokers === this.#checkedBrokers ? this.store.renew() : this.store.check());
      this.#checkedBrokers = brokers;
      await this.store.confirm();
      await note.writeTerms(this.#history.terms, { hasWritten: true });
      this.#warning.onSuccess("this node can write to remote storage again");
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof DiskError)) throw error;
      if (!this.#checks.isCancelled) this.#warning.onFailure(error);
    }
  }
}
