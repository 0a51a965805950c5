/**
 * Tracks which partitions of a fetch session have changed, so that a fetch can skip the idle partitions. A session may
 * have thousands of partitions.
 *
 * A partition counts as changed until just before its next read. It becomes changed when:
 *
 * - a request lists the partition,
 * - records are appended, or the partition's state changes,
 * - the last response had records of the partition, or no room for them, or
 * - the next response may differ from the last one.
 */

import type { FetchedPartition } from "./session.ts";
import type { FetchPlace, FetchWaiter, FetchWatch } from "./watch.ts";

class SessionLink implements FetchWaiter {
  readonly place: FetchPlace;
  readonly #links: SessionLinks;
  readonly #wanted: FetchedPartition;

  constructor(links: SessionLinks, wanted: FetchedPartition, place: FetchPlace) {
    this.#links = links;
    this.#wanted = wanted;
    this.place = place;
  }

  get isWaiting(): boolean {
    return this.#links.waiting !== null;
  }

  onReadable(bytes: number): void {
    this.#links.change(this.#wanted);
    if (this.#links.waiting !== null) this.#links.waiting.onReadable(bytes);
    else if (bytes > 0) this.#onMissed();
  }

  onMoved(): void {
    this.#links.change(this.#wanted);
    this.#links.waiting?.onMoved();
  }

  finish(): void {
    this.#links.change(this.#wanted);
    if (this.#links.waiting !== null) this.#links.waiting.finish();
    else this.#onMissed();
  }

  /**
   * Handles a change of the partition while no fetch is waiting. The session stops listening to the partition until its
   * next read, because further changes add nothing. So an abandoned session costs almost no work while it stays in the
   * session cache.
   */
  #onMissed(): void {
    this.#links.hasMissed = true;
    this.place.delete(this);
  }
}

export class SessionLinks {
  /**
   * True if a partition got records or a new state since the current request began, while that request was not waiting.
   */
  hasMissed = false;
  /** The fetch request that is currently waiting on this session, or null. */
  waiting: FetchWatch | null = null;
  readonly #changed = new Set<FetchedPartition>();
  readonly #links = new Map<FetchedPartition, SessionLink>();
  #isClosed = false;

  /** Marks a partition as changed, so that the next fetch reads it. Marking an unchanged partition is harmless. */
  change(one: FetchedPartition): void {
    this.#changed.add(one);
  }

  /**
   * Subscribes the session to changes of a partition. Called just before each read of the partition.
   *
   * `place` is the partition's list of waiting fetches. It can differ between calls: a client may add a partition to
   * its session before this broker has that partition.
   */
  listen(wanted: FetchedPartition, place: FetchPlace | undefined): void {
    this.#changed.delete(wanted);
    let link = this.#links.get(wanted);
    if (link?.place !== place) this.forget(wanted);
    if (place === undefined || this.#isClosed) return;
    if (link?.place !== place) this.#links.set(wanted, link = new SessionLink(this, wanted, place));
    place.add(link);
  }

  /** Starts a new request of the session, and returns the partitions that it must read. */
  begin(): FetchedPartition[] {
    this.hasMissed = false;
    return this.toRead();
  }

  /** Returns the changed partitions. Those that were served most recently come last. */
  toRead(): FetchedPartition[] {
    return [...this.#changed].sort((a, b) => a.order - b.order);
  }

  /** Removes a partition from the session. */
  forget(wanted: FetchedPartition): void {
    const link = this.#links.get(wanted);
    link?.place.delete(link);
    this.#links.delete(wanted);
    this.#changed.delete(wanted);
  }

  /** Closes the session. A waiting request is completed now, because the closed session could no longer wake it. */
  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.place.delete(link);
    this.#links.clear();
    this.#changed.clear();
    this.waiting?.finish();
  }
}
