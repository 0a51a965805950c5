/** Transactions and __transaction_state. */

import { boolean, int, short } from "../../definition.ts";

export const transactionConfigs = {
  "transaction.max.timeout.ms": int("The longest timeout a transaction may ask for.", 900_000, {
    acts: true,
    min: 1,
  }),
  "transactional.id.expiration.ms": int(
    "How long the state of an unused transactional id is kept.",
    604_800_000,
    { acts: true, min: 1 },
  ),
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": int(
    "How often the broker checks for timed-out transactions and aborts them.",
    10_000,
    { acts: true, min: 1 },
  ),
  "transaction.remove.expired.transaction.cleanup.interval.ms": int(
    "How often the broker checks for expired transactional ids.",
    3_600_000,
    { acts: true, min: 1 },
  ),
  "transaction.partition.verification.enable": boolean(
    "Whether the broker verifies with the coordinator that a partition is in the transaction before it " +
      "appends.",
    true,
    { acts: true, update: "cluster-wide" },
  ),
  "transaction.two.phase.commit.enable": boolean(
    "Whether clients may use two-phase commit with an external coordinator.",
    false,
  ),
  "transaction.state.log.load.buffer.size": int(
    "How many bytes are read at a time while transactions are loaded.",
    5_242_880,
    { min: 1, unit: "bytes" },
  ),
  "transaction.state.log.min.isr": int("The min.insync.replicas of __transaction_state.", 2, {
    acts: true,
    min: 1,
    differs: "Capped at the topic's replication factor.",
  }),
  "transaction.state.log.num.partitions": int(
    "How many partitions __transaction_state is created with.",
    50,
    { acts: true, min: 1 },
  ),
  "transaction.state.log.replication.factor": short(
    "How many replicas __transaction_state is created with.",
    3,
    { min: 1, acts: true, differs: "Capped at the number of live brokers, and raised as brokers join." },
  ),
  "transaction.state.log.segment.bytes": int("The segment size of __transaction_state.", 104_857_600, {
    acts: true,
    min: 1,
  }),
  "add.partitions.to.txn.retry.backoff.ms": int(
    "The backoff before the broker retries to verify that a partition is in a transaction.",
    20,
    { acts: true, min: 1 },
  ),
  "add.partitions.to.txn.retry.backoff.max.ms": int(
    "How long the broker retries to verify that a partition is in a transaction.",
    100,
    { acts: true, min: 0 },
  ),
} as const;
