/** The limits above which both an alert rule fires and `sluice doctor` has a finding. */

export const THRESHOLDS = {
  isrShrinksPerSecond: 0.1,
  electionsInTenMinutes: 5,
  rebalancesPerSecond: 0.2,
  serverErrorsPerSecond: 0.1,
  produceP99Seconds: 1,
  loopDelayP99Seconds: 0.1,
  groupLagSeconds: 300,
  /** No transaction may take longer than transaction.max.timeout.ms, which is 15 minutes by default. */
  openTransactionSeconds: 1_200,
} as const;

/** The errors of requests that point to a problem of the broker rather than of the client. */
export const SERVER_ERRORS: readonly string[] = [
  "UNKNOWN_SERVER_ERROR",
  "KAFKA_STORAGE_ERROR",
  "NOT_ENOUGH_REPLICAS",
  "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  "REQUEST_TIMED_OUT",
  "CORRUPT_MESSAGE",
];
