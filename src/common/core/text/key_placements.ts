/** The descriptions of partitioners that commands and the dashboard show for the keys of a topic. */

export const KEY_PLACEMENTS = {
  java: "Java's hash (murmur2), like Sluice and KafkaJS",
  librdkafka: "librdkafka's hash (CRC32), like kcat and Confluent's Python, .NET and Go clients",
  sarama: "sarama's hash (FNV-1a)",
  other: "no single known hash: a custom partitioner, mixed clients, or partitions that were added",
} as const;
