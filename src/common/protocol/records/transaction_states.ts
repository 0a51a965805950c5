/** The numeric codes of transaction states in `__transaction_state`. */

/** The transaction states that are written to `__transaction_state`. The array index is the state's numeric code. */
export const storedTransactionStates = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
] as const;

/**
 * All of Kafka's transaction states, including those that are never stored. The array index is the state's numeric
 * code.
 */
export const transactionStateNames: readonly string[] = [
  ...storedTransactionStates,
  "Dead",
  "PrepareEpochFence",
];
