/** Libraries give a broker one second or five to accept a connection. These options give a busy machine more. */

const TIMEOUT_MS = 30_000;

export const patientKafkaJs = { connectionTimeout: TIMEOUT_MS, authenticationTimeout: TIMEOUT_MS } as const;
export const patientPlatformatic = { connectTimeout: TIMEOUT_MS, timeout: TIMEOUT_MS } as const;

/**
 * For consumers of kafkajs that read from several brokers. A worker of kafkajs 2.2.4 misses batches that are queued just
 * as it runs out of work, and `disconnect()` may then wait for them for ever. With more workers than partitions, an idle
 * one takes them.
 */
export const spareKafkaJsWorkers = { partitionsConsumedConcurrently: 32 } as const;
