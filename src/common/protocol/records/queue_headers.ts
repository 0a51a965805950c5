/** The headers of the records that share groups write. All values are text. */

/**
 * The headers of a dead-letter record, in order (KIP-1191). The last two are Sluice extensions, which need
 * `errors.deadletterqueue.whole.record.enable`. `origin` distinguishes the record from others that had the same offset:
 * it holds the topic's id and the record's timestamp. `reason` holds the text that the consumer gave when it released
 * or rejected the record.
 */
export const DeadLetterHeader = {
  topic: "__dlq.errors.topic",
  partition: "__dlq.errors.partition",
  offset: "__dlq.errors.offset",
  group: "__dlq.errors.group",
  deliveryCount: "__dlq.errors.delivery.count",
  message: "__dlq.errors.message",
  origin: "__dlq.errors.origin",
  reason: "__dlq.errors.reason",
} as const;
