/**
 * Tracks which partitions of a fetch session have changed, so that a fetch can skip the idle partitions. A session may
 * have thousands of partitions, and a follower may fetch a thousand times a second.
 *
 * Each partition has two flags, "changed" and "named". A fetch reads the partition only if both are set.
 *
 * "Changed" is cleared just before each read of the partition. It is set when:
 *
 * - a request lists the partition,
 * - records are appended, or the partition's state changes,
 * - the last response had no room for the partition, or
 * - the next response may differ from the last one.
 *
 * "Named" is set when a request lists the partition. It is cleared when the partition's records are sent to a follower.
 * The follower then lists the partition again, with its new fetch offset.
 */

import type { FetchedPartition } from "./session.ts";
import type { FetchPlace, FetchWaiter, FetchWatch } from "./watch.ts";

class SessionLink implements FetchWaiter {
  readonly place: FetchPlace;
  readonly #links: SessionLinks;
  readonly #wanted: FetchedPartition;
  #isListening = false;

  constructor(links: SessionLinks, wanted: FetchedPartition, place: FetchPlace) {
    this.#links = links;
    this.#wanted = wanted;
    this.place = place;
    this.begin();
  }

  get isWaiting(): boolean {
    return this.#links.isFollower || this.#links.waiting !== null;
  }

  onReadable(bytes: number): void {
    if (this.#links.waiting === null) this.#onMissed(bytes > 0);
    this.#links.change(this.#wanted);
    if (this.#wanted.isNamed) this.#links.waiting?.onReadable(bytes);
  }

  onMoved(): void {
    if (this.#links.waiting === null) this.#onMissed(false);
    this.#links.change(this.#wanted);
    if (this.#wanted.isNamed) this.#links.waiting?.onMoved();
  }

  finish(): void {
    if (this.#links.waiting === null) this.#onMissed(true);
    this.#links.change(this.#wanted);
    this.#links.waiting?.finish();
  }

  begin(): void {
    if (this.#isListening) return;
    this.#isListening = true;
    this.place.add(this);
  }

  end(): void {
    if (!this.#isListening) return;
    this.#isListening = false;
    this.place.delete(this);
  }

  /**
   * Handles a partition change while no fetch is waiting. A consumer's session then stops listening to the partition
   * until the next fetch. The partition is already marked as changed, so further changes add nothing.
   *
   * As a result, an abandoned session costs almost no work while it stays in the session cache.
   */
  #onMissed(isUrgent: boolean): void {
    if (this.#links.isFollower) return;
    if (isUrgent) this.#links.hasMissed = true;
    this.end();
  }
}

export class SessionLinks {
  readonly isFollower: boolean;
  /** The partitions that have changed. The next fetch reads each of them that also has `isNamed` set. */
  readonly #changed = new Set<FetchedPartition>();
  /** True if new records became available to a consumer between two of its fetch requests. */
  hasMissed = false;
  readonly #links = new Map<FetchedPartition, SessionLink>();
  #waiting: FetchWatch | null = null;
  #isClosed = false;

  constructor(isFollower: boolean) {
    this.isFollower = isFollower;
  }

  /** Marks a partition that the current fetch request lists. The fetch will then read that partition. */
  name(one: FetchedPartition): void {
    one.isNamed = true;
    this.#changed.add(one);
  }

  /** Marks a partition as changed, so that the next fetch reads it. Marking an unchanged partition is harmless. */
  change(one: FetchedPartition): void {
    this.#changed.add(one);
  }

  /**
   * Notes that records of this partition were sent to a follower. Fetches then skip the partition until the follower
   * lists it in a request again.
   */
  give(one: FetchedPartition): void {
    one.isNamed = false;
  }

  /** The fetch request that is currently waiting on this session, or null. The session's next request replaces it. */
  get waiting(): FetchWatch | null {
    return this.#waiting;
  }
  set waiting(watch: FetchWatch | null) {
    this.#waiting = watch;
    if (watch === null || this.isFollower) return;
    // A consumer's session stops listening to a partition that changes between two fetches. Now that a fetch is
    // waiting, the session must listen again, so that the next change wakes the fetch.
    for (const one of this.#changed) this.#links.get(one)?.begin();
  }

  /**
   * Subscribes the session to changes of a partition. Called just before each read of the partition.
   *
   * `place` is the partition's list of waiting fetches. It can differ between calls: a client may add a partition to
   * its session before this broker has that partition.
   */
  listen(wanted: FetchedPartition, place: FetchPlace | undefined): void {
    this.#changed.delete(wanted);
    const known = this.#links.get(wanted);
    if (this.#isClosed) return;
    if (known !== undefined && known.place === place) return known.begin();
    known?.end();
    if (place === undefined) this.#links.delete(wanted);
    else this.#links.set(wanted, new SessionLink(this, wanted, place));
  }

  /** Starts a new request of the session, and returns the partitions that it must read. */
  begin(): FetchedPartition[] {
    this.hasMissed = false;
    return this.toRead();
  }

  /**
   * Returns the changed partitions that the next fetch must read.
   *
   * - In a follower's session, a partition is skipped after its records were sent. It is read again when the follower
   *   lists it in a new request.
   * - In a consumer's session, the partitions that were served most recently come last.
   */
  toRead(): FetchedPartition[] {
    const found: FetchedPartition[] = [];
    for (const one of this.#changed) if (one.isNamed) found.push(one);
    return this.isFollower || found.length < 2 ? found : found.sort((a, b) => a.order - b.order);
  }

  /** Removes a partition from the session. */
  forget(wanted: FetchedPartition): void {
    wanted.isNamed = false;
    this.#changed.delete(wanted);
    this.#links.get(wanted)?.end();
    this.#links.delete(wanted);
  }

  /**
   * Closes the session. If a consumer's request is waiting, it is answered now, because the closed session could no
   * longer wake it.
   */
  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.end();
    this.#links.clear();
    this.#changed.clear();
    if (!this.isFollower) this.#waiting?.finish();
  }
}
