/** The numeric codes of transaction states in `__transaction_state`. */

/** The stored states, indexed by their numbers. */
export const storedTransactionStates = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
] as const;

/** All states that Kafka has numbers for, indexed by those numbers. */
export const transactionStateNames: readonly string[] = [
  ...storedTransactionStates,
  "Dead",
  "PrepareEpochFence",
];
