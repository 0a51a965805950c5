/** Kafka's default timeouts of the metadata quorum, for tests. */
export const DEFAULT_TIMEOUTS = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  electionBackoffMaxMs: 1000,
  requestTimeoutMs: 2000,
  maxObserverTimeoutMs: 8000,
  retryBackoffMs: 20,
  fetchMaxWaitMs: 500,
} as const;
