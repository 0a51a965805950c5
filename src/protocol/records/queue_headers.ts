/** The headers of records that share groups read or write. All values are text. */

/**
 * The header with a record's earliest delivery time, in Unix milliseconds. Share groups with
 * `share.delayed.delivery.enable` do not deliver the record before that time. Other groups ignore the header.
 */
export const DELIVER_AT_HEADER = "sluice-deliver-at";

/**
 * The headers of a dead-letter record, in order (KIP-1191). The `reason` header is a Sluice extension. It holds the
 * text that the consumer gave when it released or rejected the record.
 */
export const DeadLetterHeader = {
  topic: "__dlq.errors.topic",
  partition: "__dlq.errors.partition",
  offset: "__dlq.errors.offset",
  group: "__dlq.errors.group",
  deliveryCount: "__dlq.errors.delivery.count",
  message: "__dlq.errors.message",
  reason: "__dlq.errors.reason",
} as const;
