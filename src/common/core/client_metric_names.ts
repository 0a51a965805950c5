/** The names of the metrics that clients report about themselves (KIP-714), and their short forms for people. */

export const STANDARD_PREFIX = "org.apache.kafka.";

const SHORT_NAME = /^(producer|consumer|admin|stream|client)(\.|$)/;

/** Returns "producer.record.error.total" for "org.apache.kafka.producer.record.error.total". */
export function shortMetricName(name: string): string {
  const short = name.slice(STANDARD_PREFIX.length);
  return name.startsWith(STANDARD_PREFIX) && SHORT_NAME.test(short) ? short : name;
}

/** Reverses {@link shortMetricName}, also for a prefix of names. */
export function fullMetricName(name: string): string {
  return SHORT_NAME.test(name) ? STANDARD_PREFIX + name : name;
}
