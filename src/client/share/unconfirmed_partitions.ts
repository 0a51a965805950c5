/**
 * The partitions whose locks a worker may have lost, because their leader has changed or a request has failed. Sluice
 * hands locks to the next leader, so the jobs go on until a leader has confirmed or refused them.
 *
 * An `UnconfirmedPartition` is the state of one such partition in a share session (KIP-932): its retry time, and the
 * acknowledgements that are held back. This class only stores that state; `ShareSession` sends the requests.
 */

import type { Clock } from "../../common/platform/platform.ts";
import { reportResult } from "./confirmations.ts";
import type { Acknowledgement, SharePlace } from "./deliveries.ts";

/** How long a partition may stay unconfirmed in one session. The time restarts in the session with a new leader. */
const CONFIRMATION_TIMEOUT_MS = 5_000;
const RETRY_MS = 100;

export interface UnconfirmedPartition {
  readonly place: SharePlace;
  readonly sinceMs: number;
  /** When to ask the broker again, on the monotonic clock; Infinity while it is being asked. */
  retryMs: number;
  /**
   * Acknowledgements that were sent and may have taken effect. They are resent in a separate request, because their
   * rejection would fail the partition's other acknowledgements too.
   */
  sent: Acknowledgement[];
  /** Acknowledgements that are held back until the leader has confirmed the locks. */
  unsent: Acknowledgement[];
}

export class UnconfirmedPartitions {
  readonly #clock: Clock;
  readonly #byPlace = new Map<string, UnconfirmedPartition>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#byPlace.size;
  }

  get all(): UnconfirmedPartition[] {
    return [...this.#byPlace.values()];
  }

  get retryMs(): number {
    return Math.min(...this.all.map(({ retryMs }) => retryMs));
  }

  of({ key }: SharePlace): UnconfirmedPartition | undefined {
    return this.#byPlace.get(key);
  }

  /** Marks a partition as unconfirmed, or keeps it so. The broker is asked again after `pauseMs`. */
  mark(place: SharePlace, pauseMs = RETRY_MS): UnconfirmedPartition {
    const nowMs = this.#clock.monotonicMs();
    const partition = this.of(place) ?? { place, sinceMs: nowMs, retryMs: 0, sent: [], unsent: [] };
    partition.retryMs = nowMs + pauseMs;
    this.#byPlace.set(place.key, partition);
    return partition;
  }

  isHopeless({ sinceMs }: UnconfirmedPartition): boolean {
    return this.#clock.monotonicMs() - sinceMs > CONFIRMATION_TIMEOUT_MS;
  }

  end({ key }: SharePlace): void {
    this.#byPlace.delete(key);
  }

  /**
   * Removes a partition whose acknowledgements will not be sent. Their listeners get false. Returns whether there were
   * any.
   */
  giveUp(place: SharePlace): boolean {
    const { sent = [], unsent = [] } = this.of(place) ?? {};
    this.end(place);
    reportResult([...sent, ...unsent], false);
    return sent.length + unsent.length > 0;
  }

  /** Moves the acknowledgements of unconfirmed partitions from the send queue `settled` to their `unsent` lists. */
  holdBack(settled: Acknowledgement[]): void {
    if (this.size === 0) return;
    for (const one of settled.splice(0)) (this.of(one.place)?.unsent ?? settled).push(one);
  }

  /** Drops the outcomes of earlier deliveries of records. The broker would take them for those of the new ones. */
  supersede(place: SharePlace, offsets: ReadonlySet<number>): void {
    const partition = this.of(place);
    if (partition === undefined) return;
    const isOther = ({ firstOffset, lastOffset }: Acknowledgement) =>
      firstOffset === lastOffset
        ? !offsets.has(firstOffset)
        : ![...offsets].some((offset) => firstOffset <= offset && offset <= lastOffset);
    reportResult([...partition.sent, ...partition.unsent].filter((one) => !isOther(one)), false);
    partition.sent = partition.sent.filter(isOther);
    partition.unsent = partition.unsent.filter(isOther);
  }
}
