/**
 * Tells the listeners of acknowledgements whether the broker has stored them. A Sluice broker responds to a fetch with
 * new records before it has stored the acknowledgements of that fetch, and confirms them in a later response.
 *
 * Each share session has one instance. It tracks only acknowledgements with an `onResult` listener. A response's
 * `storedEpoch` confirms a partition's acknowledgements up to the request with that session epoch. The result false
 * means unconfirmed: the broker may still have stored the acknowledgement.
 */

import { addTo } from "../../common/core/collections/lists.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { type Acknowledgement, keyOfPlace } from "./deliveries.ts";

/** How long a confirmation may wait for the worker's next request, before it gets a request of its own. */
const MAX_CONFIRMATION_WAIT_MS = 1_000;

/** The topics of a ShareFetch or ShareAcknowledge response. */
type Responses = readonly {
  readonly topicId: string;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly errorCode: number;
    readonly acknowledgeErrorCode?: number;
    readonly storedEpoch: number;
  }[];
}[];

interface Exchange {
  readonly sent: readonly Acknowledgement[];
  /** The session epoch of the request. */
  readonly epoch: number;
  /** Whether the broker has waited for all acknowledgements of the session before it responded. */
  readonly isComplete: boolean;
  readonly nowMs: number;
}

/** The acknowledgements of one partition in one request. */
interface Unconfirmed {
  readonly acknowledgements: readonly Acknowledgement[];
  readonly epoch: number;
  readonly sinceMs: number;
}

export function hasListener({ onResult }: Acknowledgement): boolean {
  return onResult !== undefined;
}

/** Calls the listeners that have no result yet. */
export function reportResult(acknowledgements: readonly Acknowledgement[], isStored: boolean): void {
  for (const one of acknowledgements) {
    const { onResult } = one;
    one.onResult = undefined;
    onResult?.(isStored);
  }
}

export class Confirmations {
  /** By the key of the partition, oldest first. No list is empty. */
  readonly #waiting = new Map<string, Unconfirmed[]>();

  /** When the broker must be asked, on the monotonic clock; Infinity if no listener waits. */
  get dueMs(): number {
    if (this.#waiting.size === 0) return Infinity;
    let sinceMs = Infinity;
    for (const [oldest] of this.#waiting.values()) sinceMs = Math.min(sinceMs, oldest!.sinceMs);
    return sinceMs + MAX_CONFIRMATION_WAIT_MS;
  }

  /** Takes the results of a response. The refused ones of `sent` are left to the caller, who may send them again. */
  onResponse(responses: Responses, { sent, epoch, isComplete, nowMs }: Exchange): void {
    if (this.#waiting.size === 0 && !sent.some(hasListener)) return;
    const taken = new Map<string, Acknowledgement[]>();
    for (const one of sent) if (hasListener(one)) addTo(taken, one.place.key, one);
    for (const { topicId, partitions } of responses) {
      for (const { partitionIndex, errorCode, acknowledgeErrorCode, storedEpoch } of partitions) {
        const key = keyOfPlace(topicId, partitionIndex);
        const lastStored = this.#waiting.get(key)?.findIndex((one) => one.epoch === storedEpoch) ?? -1;
        if (lastStored >= 0) this.#end(key, true, lastStored + 1);
        if ((acknowledgeErrorCode ?? errorCode) === ErrorCode.NONE) continue;
        this.#end(key, false);
        taken.delete(key);
      }
    }
    for (const [key, acknowledgements] of taken) {
      addTo(this.#waiting, key, { acknowledgements, epoch, sinceMs: nowMs });
    }
    if (isComplete) this.endAll(true);
  }

  /** Gives all waiting listeners the same result. */
  endAll(isStored: boolean): void {
    for (const key of this.#waiting.keys()) this.#end(key, isStored);
  }

  /** Reports the result of a partition's oldest `count` requests. */
  #end(key: string, isStored: boolean, count = Infinity): void {
    const waiting = this.#waiting.get(key) ?? [];
    const ended = waiting.splice(0, count);
    if (waiting.length === 0) this.#waiting.delete(key);
    for (const { acknowledgements } of ended) reportResult(acknowledgements, isStored);
  }
}
