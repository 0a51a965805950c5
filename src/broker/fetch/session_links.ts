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
   * Handles a change that occurs while no request waits. One notification is enough until the consumer fetches again.
   * The consumer may never fetch again, because a session outlives its connection.
   */
  #onMissed(isUrgent: boolean): void {
    if (this.#links.isFollower) return;
    if (isUrgent) this.#links.hasMissed = true;
    this.end();
  }
}

export class SessionLinks {
  readonly isFollower: boolean;
  /** The partitions that the next fetch must check, if they are named. */
  readonly #changed = new Set<FetchedPartition>();
  /** Whether more records became readable for a consumer after its last fetch, while no request was waiting. */
  hasMissed = false;
  readonly #links = new Map<FetchedPartition, SessionLink>();
  #waiting: FetchWatch | null = null;
  #isClosed = false;

  constructor(isFollower: boolean) {
    this.isFollower = isFollower;
  }

  /** The request names this partition. */
  name(one: FetchedPartition): void {
    one.isNamed = true;
    this.#changed.add(one);
  }

  /** Marks a partition as changed: it has a change to report, or the next read may find one. */
  change(one: FetchedPartition): void {
    this.#changed.add(one);
  }

  /** A follower was given records of a partition. */
  give(one: FetchedPartition): void {
    one.isNamed = false;
  }

  /** The fetch that waits for one of these partitions; the next request of the session supersedes it. */
  get waiting(): FetchWatch | null {
    return this.#waiting;
  }
  set waiting(watch: FetchWatch | null) {
    this.#waiting = watch;
    if (watch === null || this.isFollower) return;
    // A partition that has already reported a change may change again.
    for (const one of this.#changed) this.#links.get(one)?.begin();
  }

  /**
   * Called before a partition is read. From now on, the partition reports new changes through `place`. `place` is
   * looked up for each read, because the partition may not have been on this broker when the client added it.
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

  /** The partitions that a new request must check. */
  begin(): FetchedPartition[] {
    this.hasMissed = false;
    return this.toRead();
  }

  /**
   * The changed partitions, except those whose records were sent to a follower and are not confirmed yet. A consumer
   * gets its partitions in the order of earlier responses.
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
