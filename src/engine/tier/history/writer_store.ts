/**
 * Wraps tiered storage so that only the cluster with a lease writes to it. Reads are not restricted. This matters when
 * a cluster and its restored copy run at the same time, with the same cluster id.
 *
 * A cluster needs a lease to write. The lease is an object in tiered storage, and the code calls it a `Claim`. Each
 * node reads the lease regularly, and renews it unless another node of the cluster has already done so. The lease
 * identifies its holder by a history: the list of random ids ("terms") that the cluster's controllers created when they
 * became active. There is no compare-and-swap, so two clusters may briefly both write. Removals therefore need a "firm"
 * lease.
 *
 * See ../README.md for how one cluster takes over from another.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { isRecovery, NO_TERM, numberOfTerm } from "../../../common/core/store_terms.ts";
import { NODE_GRACE_MS } from "../../../common/core/warning_limiter.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { contentOf, type ObjectContent, type ObjectStore, StoreError } from "../store/object_store.ts";
import { StoreLayer } from "../store/store_layer.ts";
import { type Claim, claimKey, encodeClaim, readClaim } from "./claim.ts";
import { type History, termOfKey } from "./history.ts";
import { NotWriterError, type StorePermissions } from "./store_permissions.ts";

export interface WriterStoreParts {
  readonly store: ObjectStore;
  readonly clusterId: string;
  readonly platform: Pick<Platform, "clock" | "random">;
  readonly logger: Logger;
  /**
   * True if the data directory is not at the path where the node last used it. This node may then be a restored copy,
   * and the original node may still come back.
   */
  readonly isCopy: boolean;
  readonly history: () => History;
  /** True while this node is certain that its cluster metadata is up to date. */
  readonly hasLease: () => boolean;
  readonly renewalMs: () => number;
  /**
   * After a takeover from another cluster, that cluster's objects are protected from removal for some time. Returns
   * true during that time. `takeoverMs` is the time of the takeover.
   */
  readonly isHeld: (takeoverMs: number) => boolean;
}

/** The length of the write lease, in renewal intervals. A running cluster misses at most one renewal. */
const LEASE_RENEWALS = 4;
/**
 * If another cluster was seen renewing the lease and then stops, this cluster waits this many lease periods before it
 * takes over. The wait is long, because the other cluster may only be restarting.
 */
const RIVAL_LEASES = 15;
/**
 * A node that has changed nothing in the object store for this many renewal intervals is idle. It says so in the lease,
 * and then renews it only once in that time.
 */
const IDLE_RENEWALS = 15;

type Decision = Pick<Claim, "state" | "takeover">;

export class WriterStore extends StoreLayer implements StorePermissions {
  readonly #parts: WriterStoreParts;
  /**
   * The write lease that this cluster held at the last check. Null if another cluster with the same cluster id holds
   * the lease.
   */
  #ownClaim: Claim | null = null;
  /** The time at which the last complete check of the write lease began. All times in this class are monotonic. */
  #checkedMs = -Infinity;
  #checkedTerm = NO_TERM;
  #tentativeSinceMs = Infinity;
  /**
   * The random `renewal` value that the lease object had at the last check, and the time when that value was first
   * seen.
   */
  #seen: { readonly renewal: string; readonly sinceMs: number } | null = null;
  /**
   * The longest renewal interval of all leases seen so far. The previous lease holder may be another cluster that
   * renews less often than this cluster.
   */
  #slowestRenewalMs = 0;
  #hasSeenIdleClaim = false;
  /** When this node last began to change the object store. */
  #activeMs: number;
  #corruptSinceMs = Infinity;
  /** The last controller term in which this process held the write lease. */
  #claimedTerm = NO_TERM;
  #hasRival = false;
  /** Since when every check has found a lease that this node may not take, and how many different ones. */
  #foreignSinceMs = Infinity;
  #foreignRenewals = 0;
  #checking: Promise<void> | null = null;
  #isReleased = false;

  constructor(parts: WriterStoreParts) {
    super(parts.store);
    this.#parts = parts;
    this.#activeMs = this.#nowMs;
  }

  get history(): History {
    return this.#parts.history();
  }

  async confirm(): Promise<void> {
    const isOld = this.#nowMs - this.#checkedMs > 2 * this.#intervalMs;
    if (isOld || this.#checkedTerm !== this.history.current) await this.check();
    if (this.#ownClaim !== null && !this.#isReleased) return;
    if (this.#isReleased) throw new NotWriterError("this node is stopping", { isLocal: true });
    if (!this.#isOtherClusterCertain) {
      throw new NotWriterError("the write lease is from another controller term than this node's metadata", {
        isLocal: true,
      });
    }
    throw new NotWriterError(
      this.#hasRival
        ? "another cluster with the same id writes there (one was restored or rebuilt from the other), " +
          "so this cluster only reads"
        : "another cluster with the same id wrote there last, so this cluster only reads until the " +
          "other one has stopped",
    );
  }

  get #isIdle(): boolean {
    return this.#nowMs - this.#activeMs >= IDLE_RENEWALS * this.#parts.renewalMs();
  }

  /** Whether this node may renew the lease less often, because the lease says that it does. */
  get #isResting(): boolean {
    return this.#isIdle && this.#ownClaim?.isIdle === true && this.#ownClaim.state === "firm";
  }

  get #intervalMs(): number {
    return intervalOf({ renewalMs: this.#parts.renewalMs(), isIdle: this.#isResting });
  }

  /**
   * Whether the lease really belongs to another cluster. After a controller failover, the nodes of one cluster learn
   * the new term at different times, so each may briefly find a lease that it does not recognize.
   */
  get #isOtherClusterCertain(): boolean {
    const isRestored = this.#parts.isCopy || this.history.terms.slice(-2).some(isRecovery);
    if (isRestored && this.#claimedTerm === NO_TERM) return true;
    const graceMs = NODE_GRACE_MS + this.#parts.renewalMs();
    return this.#foreignRenewals >= LEASE_RENEWALS || this.#checkedMs - this.#foreignSinceMs >= graceMs;
  }

  mayRemove(key: string): boolean {
    if (this.#ownClaim?.state !== "firm") return false;
    const { takeover } = this.#ownClaim;
    if (takeover === null || !this.#parts.isHeld(takeover.wallMs)) return true;
    const term = termOfKey(key);
    return this.history.has(term) && numberOfTerm(term) >= numberOfTerm(takeover.term);
  }

  override async put(key: string, content: ObjectContent): Promise<string | void> {
    this.#activeMs = this.#nowMs;
    await this.confirm();
    return await super.put(key, content);
  }

  override async remove(...keys: string[]): Promise<void> {
    await this.#confirmRemoval(keys);
    await super.remove(...keys);
  }

  override async removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    await this.#confirmRemoval([prefix]);
    return await super.removeFolder(prefix, isOwn);
  }

  async #confirmRemoval(keys: readonly string[]): Promise<void> {
    this.#activeMs = this.#nowMs;
    await this.confirm();
    const key = keys.find((one) => !this.mayRemove(one));
    if (key !== undefined) {
      throw new StoreError(
        `cannot remove ${key}: the cluster that previously used this remote storage may still need the ` +
          "object",
        { isLocal: this.#ownClaim?.state === "tentative" },
      );
    }
  }

  /** Runs {@link check}, unless this node is idle and has done so recently. Call it every `renewalMs`. */
  async renew(): Promise<void> {
    if (!this.#isResting || this.#nowMs - this.#checkedMs >= this.#intervalMs) await this.check();
  }

  /** Reads the write lease (the claim), and renews or acquires it if possible. Throws StoreError. */
  check(): Promise<void> {
    return this.#checking ??= this.#check().finally(() => this.#checking = null);
  }

  /** Releases the write lease, so that the next writer need not wait for it to expire. Throws StoreError. */
  async release(): Promise<void> {
    if (this.#ownClaim === null) return;
    await this.check();
    const own: Claim | null = this.#ownClaim;
    this.#isReleased = true;
    if (own?.state === "firm") await this.#write({ ...own, state: "released" }, this.history);
  }

  get #nowMs(): number {
    return this.#parts.platform.clock.monotonicMs();
  }

  async #check(): Promise<void> {
    if (this.#isReleased) return;
    const beganMs = this.#nowMs;
    const claim = await this.#read();
    if (!this.#parts.hasLease()) {
      throw new StoreError("this node has lost contact with its cluster", { isLocal: true });
    }
    const { history } = this;
    this.#slowestRenewalMs = Math.max(
      this.#slowestRenewalMs,
      claim === null ? 0 : intervalOf(claim),
      this.#parts.renewalMs(),
    );
    this.#hasSeenIdleClaim ||= claim?.isIdle === true;
    const isRenewed = claim !== null && claim.renewal !== this.#seen?.renewal;
    const isOwn = claim !== null && lastTermOf(claim) === history.current && claim.state !== "released";
    const decision = isOwn ? this.#continued(claim) : this.#decide(claim, history, isRenewed);
    if (isRenewed) this.#seen = { renewal: claim.renewal, sinceMs: this.#nowMs };
    if (isRenewed && decision === null) this.#foreignRenewals++;
    // Records the lease holder before the renewal, because the renewal fails if the object store is full. This node
    // must still know that it holds the lease, so that it may remove objects to free space.
    if (isOwn || decision === null) this.#onChecked(isOwn ? claim : null, { beganMs, history });
    if (decision === null) return;
    const isTooLong = claim?.isIdle === true && !this.#writesIdle(decision);
    if (isOwn && isRenewed && decision.state === claim.state && !isTooLong) return;
    this.#onChecked(await this.#write(decision, history), { beganMs, history });
  }

  /** A tentative lease stays long, so that every node of this cluster waits for an idle holder to take it back. */
  #writesIdle({ state }: Decision): boolean {
    return state === "tentative" ? this.#hasSeenIdleClaim : this.#isIdle;
  }

  #onChecked(own: Claim | null, { beganMs, history }: { beganMs: number; history: History }): void {
    this.#ownClaim = own;
    this.#checkedMs = beganMs;
    this.#checkedTerm = history.current;
    this.#tentativeSinceMs = own?.state === "tentative"
      ? Math.min(this.#tentativeSinceMs, this.#nowMs)
      : Infinity;
    this.#foreignSinceMs = own === null ? Math.min(this.#foreignSinceMs, beganMs) : Infinity;
    if (own === null) return;
    this.#foreignRenewals = 0;
    this.#claimedTerm = history.current;
    this.#hasRival = false;
  }

  /**
   * Reads the lease object. Throws if the object is corrupt.
   *
   * After the object has been corrupt for a whole lease period, returns a released lease instead of throwing. This
   * cluster can then acquire the lease.
   */
  async #read(): Promise<Claim | null> {
    const { store, clusterId, renewalMs } = this.#parts;
    try {
      const claim = await readClaim(store, clusterId);
      this.#corruptSinceMs = Infinity;
      return claim;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#corruptSinceMs = Math.min(this.#corruptSinceMs, this.#nowMs);
      if (this.#nowMs - this.#corruptSinceMs < LEASE_RENEWALS * renewalMs()) {
        throw new StoreError(error.message);
      }
      return { terms: ["unknown"], state: "released", renewal: "", renewalMs: 0, takeover: null };
    }
  }

  /**
   * Returns the lease state to write in a renewal. A "tentative" lease becomes "firm" after this cluster has held it
   * for one lease period. Only a "firm" lease allows removing objects.
   */
  #continued({ state, takeover }: Decision): Decision {
    const isOver = this.#nowMs - this.#tentativeSinceMs >= LEASE_RENEWALS * this.#slowestRenewalMs;
    return { state: isOver ? "firm" : state, takeover };
  }

  /**
   * Decides whether this cluster acquires the write lease. Called when the lease is missing, released, or from another
   * controller term. Returns the lease state to write, or null to leave the lease with its current holder.
   */
  #decide(claim: Claim | null, history: History, isRenewed: boolean): Decision | null {
    const own = this.#ownClaim;
    if (claim === null) {
      if (own !== null) return this.#continued(own);
      return history.terms.some(isRecovery) ? this.#takeOver(history) : { state: "firm", takeover: null };
    }
    const term = lastTermOf(claim);
    const later = history.terms.slice(history.terms.indexOf(term) + 1);
    const isCopy = later.some(isRecovery) || this.#parts.isCopy && this.#claimedTerm === NO_TERM;
    const isAncestor = history.has(term) && !isCopy;
    const { takeover } = claim;
    if (isAncestor && claim.state === "released") return { state: "firm", takeover };
    if (isAncestor && numberOfTerm(term) >= numberOfTerm(this.#claimedTerm)) {
      // This cluster wrote the lease in an earlier controller term.
      // - If this node held the lease, only the controller has changed, and the lease continues.
      // - Otherwise, either the cluster has restarted after a crash, or this node is a restored copy of a running
      //   cluster. The new lease is "tentative", so that the running original can take it back.
      return own === null ? { state: "tentative", takeover } : this.#continued(claim);
    }
    const ownIntervalMs = intervalOf({ ...own, renewalMs: this.#parts.renewalMs() });
    const isLeased = this.#nowMs - this.#checkedMs < LEASE_RENEWALS * ownIntervalMs;
    if (own?.state === "firm" && isLeased) return { state: "tentative", takeover: own.takeover };
    if (isRenewed && this.#seen !== null && claim.state !== "released") this.#hasRival = true;
    const silentMs = isRenewed ? 0 : this.#nowMs - this.#seen!.sinceMs;
    const leaseMs = LEASE_RENEWALS * intervalOf(claim);
    const isOver = this.#hasRival
      ? silentMs >= Math.max(leaseMs, RIVAL_LEASES * LEASE_RENEWALS * claim.renewalMs)
      : claim.state === "released" || silentMs >= leaseMs;
    if (!isOver) return null;
    // If the expired lease has an earlier term of this cluster, a delayed request of this cluster wrote it. No other
    // cluster is involved, so replacing the lease is not a takeover.
    return isAncestor && !this.#hasRival ? { state: "tentative", takeover } : this.#takeOver(history);
  }

  #takeOver({ current: term }: History): Decision {
    this.#parts.logger.warn(
      "this cluster is taking over remote storage from another cluster with the same id (after a " +
        "restore or a rebuild). Existing objects are kept for remote.storage.takeover.hold.ms",
    );
    return { state: "firm", takeover: { wallMs: Math.floor(this.#parts.platform.clock.wallMs()), term } };
  }

  async #write({ state, takeover }: Decision, { terms }: History): Promise<Claim> {
    const { store, clusterId, platform, renewalMs } = this.#parts;
    const claim = {
      terms,
      state,
      renewal: platform.random.bytes(8).toHex(),
      renewalMs: renewalMs(),
      isIdle: this.#writesIdle({ state, takeover }),
      takeover,
    };
    await store.put(claimKey(clusterId), contentOf(encodeClaim(claim)));
    this.#seen = { renewal: claim.renewal, sinceMs: this.#nowMs };
    return claim;
  }
}

/** The time between two renewals of a lease. */
function intervalOf({ renewalMs, isIdle }: Pick<Claim, "renewalMs" | "isIdle">): number {
  return isIdle === true ? IDLE_RENEWALS * renewalMs : renewalMs;
}

function lastTermOf({ terms }: Claim): string {
  return terms.at(-1) ?? NO_TERM;
}
