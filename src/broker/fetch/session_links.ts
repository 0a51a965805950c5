/**
 * Tracks which partitions of a fetch session have changed. A leader may share thousands of partitions with a follower
 * that fetches a thousand times a second, and a consumer may read as many, so idle partitions must cost nothing:
 * partitions notify the session of changes, and a fetch checks only those, the partitions that it names, and those
 * whose answer must be repeated.
 *
 * | event                                                      | named | changed |
 * | ---------------------------------------------------------- | ----- | ------- |
 * | the client names the partition                             | yes   | yes     |
 * | a fetch is about to read it                                |       | no      |
 * | a follower is sent its records                             | no    |         |
 * | the answer had no room for it, or the next one may differ  |       | yes     |
 * | records are appended, or its state changes                 |       | yes     |
 *
 * The next fetch checks the partitions that are named and changed. A follower names a partition again when it fetches
 * from behind what it was sent.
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
   * Handles a partition change while no fetch is waiting. A consumer's session then stops listening to the partition,
   * because one notification is enough until the next fetch. The next fetch may also never come, because a session
   * stays alive after its connection has closed.
   */
  #onMissed(isUrgent: boolean): void {
    if (this.#links.isFollower) return;
    if (isUrgent) this.#links.hasMissed = true;
    this.end();
  }
}

export class SessionLinks {
  readonly isFollower: boolean;
  /** The partitions that have changed. The next fetch reads those whose `isNamed` is true. */
  readonly #changed = new Set<FetchedPartition>();
  /** Whether more records became readable for a consumer after its last fetch, while no request was waiting. */
  hasMissed = false;
  readonly #links = new Map<FetchedPartition, SessionLink>();
  #waiting: FetchWatch | null = null;
  #isClosed = false;

  constructor(isFollower: boolean) {
    this.isFollower = isFollower;
  }

  /** Notes that the current request lists this partition, so that the partition is read. */
  name(one: FetchedPartition): void {
    one.isNamed = true;
    this.#changed.add(one);
  }

  /** Marks a partition as changed: it has a change to report, or the next read may find one. */
  change(one: FetchedPartition): void {
    this.#changed.add(one);
  }

  /**
   * Notes that records of this partition were sent to a follower. The partition is not read again until a request of
   * the follower lists it.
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
    // Listens again to the changed partitions. They stopped notifying the session after their first change, but the
    // waiting fetch needs later changes too.
    for (const one of this.#changed) this.#links.get(one)?.begin();
  }

  /**
   * Subscribes the session to changes of a partition, just before the partition is read. The caller passes the wait
   * list `place` on every read, because the partition may not have been on this broker when the client added it to the
   * session.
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
   * Returns the changed partitions. A partition is left out if the follower has not yet confirmed the records that it
   * was last sent. For a consumer, the result is sorted by `order`, so that recently served partitions come last.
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

  /** Closes the session. A waiting request of a consumer is answered, because it would get no more notifications. */
  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.end();
    this.#links.clear();
    this.#changed.clear();
    if (!this.isFollower) this.#waiting?.finish();
  }
}
