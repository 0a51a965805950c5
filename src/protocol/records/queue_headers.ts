/** The headers of records that share groups read or write. All values are text. */

/** When a record is due, in milliseconds since 1970. Only groups with `share.delayed.delivery.enable` wait for it. */
export const DELIVER_AT_HEADER = "sluice-deliver-at";

/** The headers of a dead letter, in order (KIP-1191). `reason` comes from a worker, and only Sluice writes it. */
export const DeadLetterHeader = {
  topic: "__dlq.errors.topic",
  partition: "__dlq.errors.partition",
  offset: "__dlq.errors.offset",
  group: "__dlq.errors.group",
  deliveryCount: "__dlq.errors.delivery.count",
  message: "__dlq.errors.message",
  reason: "__dlq.errors.reason",
} as const;
