/**
 * A consumer's side of a fetch session (KIP-227): after a first full request, requests list only the partitions that
 * have changed, and responses only the partitions with new data.
 */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import type { KnownTopic } from "../model/topic_catalog.ts";

/** The fetch parameters of one partition. */
export interface Wanted {
  readonly partition: number;
  readonly currentLeaderEpoch: number;
  readonly fetchOffset: number;
  readonly partitionMaxBytes: number;
}

export class IncrementalFetch {
  #sessionId = 0;
  #sessionEpoch = 0;
  /** The fetch parameters that the node knows, by partition. */
  #told = new Map<number, Wanted>();

  /** The session fields of the next request. `wanted` is everything to fetch from this node. */
  next({ name, id }: KnownTopic, wanted: readonly Wanted[]) {
    const topic = { topic: name, topicId: id };
    const told = this.#sessionEpoch === 0 ? new Map<number, Wanted>() : this.#told;
    this.#told = new Map(wanted.map((one) => [one.partition, one]));
    const changed = wanted.filter((one) => !isAlike(one, told.get(one.partition)));
    const forgotten = [...told.keys()].filter((partition) => !this.#told.has(partition));
    return {
      sessionId: this.#sessionId,
      sessionEpoch: this.#sessionEpoch,
      topics: changed.length === 0 ? [] : [{ ...topic, partitions: changed }],
      forgottenTopicsData: forgotten.length === 0 ? [] : [{ ...topic, partitions: forgotten }],
    };
  }

  /** Processes the response; null when there was none, and it is unknown what the node has received. */
  onResponse(response: { readonly errorCode: number; readonly sessionId: number } | null): void {
    if (response?.errorCode === ErrorCode.NONE && response.sessionId !== 0) {
      this.#sessionId = response.sessionId;
      this.#sessionEpoch++;
      return;
    }
    // The next request ends the session, if there is one, and begins another.
    if (response !== null) this.#sessionId = 0;
    this.#sessionEpoch = 0;
  }
}

function isAlike(one: Wanted, other: Wanted | undefined): boolean {
  return one.currentLeaderEpoch === other?.currentLeaderEpoch && one.fetchOffset === other.fetchOffset &&
    one.partitionMaxBytes === other.partitionMaxBytes;
}
