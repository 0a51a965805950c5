/**
 * Produces the matches of a dashboard search to a target topic. It remembers the result of each record, so that a
 * second try sends only the rest.
 *
 * Each try is a pass: the dialog runs the search again, and calls `beginPass`, then `send` for each page, and `endPass`
 * if it has read all matches. A 4xx status means that a record was refused; after any other failure its outcome is
 * unknown.
 */

import { messageOf } from "../../../../../common/core/errors.ts";
import { printExact } from "../../../../../common/core/text/exact_json.ts";
import type { StoredRecord } from "./stored_record.ts";

/** The maximum total length of the records in one request, in characters. A single record may be longer. */
const REQUEST_LENGTH = 250_000;
/** A pass stops after this many refusals, because the target probably refuses all records. */
const MAX_NEW_REFUSALS = 100;

/** Why a record was not stored, or may not have been. `status` is that of HTTP; 0 without a response. */
export interface Failure {
  readonly status: number;
  readonly detail: string;
}

/**
 * Stores records, and resolves with a failure or null for each. Rejects with a `status` if none is known to be stored.
 */
export type Store = (records: readonly StoredRecord[]) => Promise<readonly (Failure | null)[]>;

type Match = Pick<StoredRecord, "partition" | "offset" | "timestamp">;

const placeOf = ({ partition, offset }: Match) => `${partition}/${offset}`;

/**
 * The matches that were counted when the dialog opened. Only these are sent. Records that arrive later, such as the
 * copies, are not among them. Nor are those of a topic that was created again, which have other timestamps.
 */
export class CountedMatches {
  readonly #timestamps = new Map<string, Match["timestamp"]>();

  get count(): number {
    return this.#timestamps.size;
  }

  add(match: Match): void {
    this.#timestamps.set(placeOf(match), match.timestamp);
  }

  has(match: Match): boolean {
    return this.#timestamps.get(placeOf(match)) === match.timestamp;
  }
}

const isRefusal = ({ status }: Failure) => status >= 400 && status < 500;

export class BulkSend {
  sent = 0;
  /** The number of matches that were deleted from their topic before they could be stored. */
  gone = 0;
  /** The records that were not stored, and those that may have been, each as `partition/offset`. */
  readonly refused = new Set<string>();
  readonly unknown = new Set<string>();
  /** The reason of the last failure. */
  problem: string | null = null;
  readonly matches: CountedMatches;
  readonly targetId: string;
  /** The last offset of each partition that was tried. */
  readonly #lastTriedOffsets = new Map<number, number>();
  /** The records that failed earlier, and that this pass has not come to. */
  #unseen = new Set<string>();
  /** The records that may be stored, and that were deleted from their topic since. */
  #unrepeatable = 0;
  #mostRefused = MAX_NEW_REFUSALS;

  /**
   * `targetId` is the id of the topic that gets the copies. The dialog compares it to detect that the topic was
   * recreated.
   */
  constructor(matches: CountedMatches, targetId: string) {
    this.matches = matches;
    this.targetId = targetId;
  }

  /** The number of records that may be stored, and can be sent again. */
  get repeatable(): number {
    return this.unknown.size - this.#unrepeatable;
  }

  /** Called before the matches are given to {@link send} from their beginning. */
  beginPass(): void {
    this.#unseen = new Set([...this.refused, ...this.unknown]);
    this.#mostRefused = this.refused.size + MAX_NEW_REFUSALS;
  }

  /** The number of matches that were not tried. */
  get left(): number {
    return this.matches.count - this.sent - this.gone - this.refused.size - this.unknown.size;
  }

  /**
   * Sends those of `records` that are not stored yet; with `repeatsUnknown`, also those that may be. The records of a
   * partition must come in order. Resolves with false after a failure that would affect later records too.
   */
  async send(
    records: readonly StoredRecord[],
    store: Store,
    { repeatsUnknown = false } = {},
  ): Promise<boolean> {
    for (const one of records) if (this.matches.has(one)) this.#unseen.delete(placeOf(one));
    const toSend = records.filter((one) =>
      this.matches.has(one) &&
      (one.offset > (this.#lastTriedOffsets.get(one.partition) ?? -1) || this.refused.has(placeOf(one)) ||
        (repeatsUnknown && this.unknown.has(placeOf(one))))
    );
    while (toSend.length > 0) {
      let length = 0;
      const beyond = toSend.findIndex((one) => (length += printExact(one).length) > REQUEST_LENGTH);
      const some = toSend.splice(0, beyond < 0 ? toSend.length : Math.max(1, beyond));
      if (!await this.#sendTogether(some, store) || this.refused.size > this.#mostRefused) return false;
    }
    return true;
  }

  /** One bad record makes the server refuse its whole request or batch, so the refused records are tried in halves. */
  async #sendTogether(records: readonly StoredRecord[], store: Store): Promise<boolean> {
    const failures = await store(records).catch((error) =>
      records.map(() => ({ status: Number(error.status ?? 0), detail: messageOf(error) }))
    );
    for (const [index, record] of records.entries()) this.#recordOutcome(record, failures[index] ?? null);
    // Only a record's size and content concern that record alone.
    if (failures.some((one) => one !== null && one.status !== 413 && one.status !== 422)) return false;
    const refused = records.filter((_, index) => failures[index]);
    if (refused.length < 2) return true;
    const first = refused.splice(0, refused.length / 2);
    return await this.#sendTogether(first, store) && await this.#sendTogether(refused, store);
  }

  /**
   * Called after all records that still match were given to {@link send}. Unsent matches that the pass has not found
   * count as `gone`.
   */
  endPass(): void {
    for (const place of this.#unseen) this.refused.delete(place);
    this.#unrepeatable = [...this.#unseen].filter((place) => this.unknown.has(place)).length;
    this.gone += this.left;
  }

  #recordOutcome(record: StoredRecord, failure: Failure | null): void {
    const { partition, offset } = record;
    const place = placeOf(record);
    this.#lastTriedOffsets.set(partition, Math.max(offset, this.#lastTriedOffsets.get(partition) ?? -1));
    this.refused.delete(place);
    if (failure === null) {
      this.sent++;
      this.unknown.delete(place);
      return;
    }
    this.problem = failure.detail;
    (isRefusal(failure) && !this.unknown.has(place) ? this.refused : this.unknown).add(place);
  }
}
