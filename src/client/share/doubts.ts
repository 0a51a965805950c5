/**
 * The partitions whose locks a worker may have lost, because their leader has changed or a request has failed. Sluice
 * hands locks to the next leader, so the jobs go on until a leader has confirmed or refused them.
 *
 * A "doubt" is the state of one such partition in a share session (KIP-932): its retry time, and the acknowledgements
 * that are held back. This class only stores that state; `ShareSession` sends the requests.
 */

import type { Clock } from "../../platform/platform.ts";
import { reportResult } from "./confirmations.ts";
import type { Acknowledgement, SharePlace } from "./deliveries.ts";

/** How long a partition may stay in doubt in one session. The time restarts in the session with a new leader. */
const DOUBT_TIMEOUT_MS = 5_000;
const RETRY_MS = 100;

export interface Doubt {
  readonly place: SharePlace;
  readonly sinceMs: number;
  /** When to ask the broker again, on the monotonic clock; Infinity while it is being asked. */
  retryMs: number;
  /**
   * Acknowledgements that were sent and may have taken effect. They are resent in a separate request, because their
   * rejection would fail the partition's other acknowledgements too.
   */
  unconfirmed: Acknowledgement[];
  /** Acknowledgements that are held back until the leader has confirmed the locks. */
  unsent: Acknowledgement[];
}

export class Doubts {
  readonly #clock: Clock;
  readonly #byPlace = new Map<string, Doubt>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#byPlace.size;
  }

  get all(): Doubt[] {
    return [...this.#byPlace.values()];
  }

  get retryMs(): number {
    return Math.min(...this.all.map(({ retryMs }) => retryMs));
  }

  of({ key }: SharePlace): Doubt | undefined {
    return this.#byPlace.get(key);
  }

  /** Begins or continues the doubt about a partition. The broker is asked again after `pauseMs`. */
  raise(place: SharePlace, pauseMs = RETRY_MS): Doubt {
    const nowMs = this.#clock.monotonicMs();
    const doubt = this.of(place) ?? { place, sinceMs: nowMs, retryMs: 0, unconfirmed: [], unsent: [] };
    doubt.retryMs = nowMs + pauseMs;
    this.#byPlace.set(place.key, doubt);
    return doubt;
  }

  isHopeless({ sinceMs }: Doubt): boolean {
    return this.#clock.monotonicMs() - sinceMs > DOUBT_TIMEOUT_MS;
  }

  end({ key }: SharePlace): void {
    this.#byPlace.delete(key);
  }

  /**
   * Ends a doubt whose acknowledgements will not be sent. Their listeners get false. Returns whether there were any.
   */
  giveUp(place: SharePlace): boolean {
    const { unconfirmed = [], unsent = [] } = this.of(place) ?? {};
    this.end(place);
    reportResult([...unconfirmed, ...unsent], false);
    return unconfirmed.length + unsent.length > 0;
  }

  /** Moves the acknowledgements of partitions in doubt from the send queue `settled` to their `unsent` lists. */
  holdBack(settled: Acknowledgement[]): void {
    if (this.size === 0) return;
    for (const one of settled.splice(0)) (this.of(one.place)?.unsent ?? settled).push(one);
  }

  /** Drops the outcomes of earlier deliveries of records. The broker would take them for those of the new ones. */
  supersede(place: SharePlace, offsets: ReadonlySet<number>): void {
    const doubt = this.of(place);
    if (doubt === undefined) return;
    const isOther = ({ firstOffset, lastOffset }: Acknowledgement) =>
      firstOffset === lastOffset
        ? !offsets.has(firstOffset)
        : ![...offsets].some((offset) => firstOffset <= offset && offset <= lastOffset);
    reportResult([...doubt.unconfirmed, ...doubt.unsent].filter((one) => !isOther(one)), false);
    doubt.unconfirmed = doubt.unconfirmed.filter(isOther);
    doubt.unsent = doubt.unsent.filter(isOther);
  }
}
