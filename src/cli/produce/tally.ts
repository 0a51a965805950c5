/** Counts the records of `sluice produce` that were stored, have failed or are still in flight. */

import type { DeliveryReport } from "../../client/producer/options.ts";

/** How many failures are listed individually. */
const MAX_LISTED_FAILURES = 5;

export class Tally {
  /** The number of records that were sent and have no result yet. */
  underWay = 0;
  stored = 0;
  failed = 0;
  /** The failed records that were sent without a response, and so may be stored. */
  unconfirmed = 0;
  /** The number of tombstones that were sent. */
  tombstones = 0;
  /** The size of the input lines that were read. */
  bytes = 0;
  /** Whether the transaction was aborted, so that none of its records is committed. */
  isAborted = false;
  /**
   * The error that stopped the reading of the input, or null. Records after that point are missing from the counts,
   * because their number is unknown.
   */
  inputError: string | null = null;
  /** The first few reasons why records were not stored. */
  readonly reasons: string[] = [];

  onDelivery = (report: DeliveryReport): void => {
    this.underWay -= report.count;
    if (report.mayBeStored) this.unconfirmed += report.count;
    if (report.error === null) this.stored += report.count;
    else this.onFailure(report.error.message, report.count);
  };

  onFailure(reason: string, count = 1): void {
    this.failed += count;
    if (this.reasons.length > MAX_LISTED_FAILURES || this.reasons.includes(reason)) return;
    const isFull = this.reasons.length === MAX_LISTED_FAILURES;
    this.reasons.push(isFull ? `only the first ${MAX_LISTED_FAILURES} errors are listed` : reason);
  }
}
