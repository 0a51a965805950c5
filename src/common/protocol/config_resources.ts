/** The types of resources that have configs, for the metadata log, the brokers and the clients alike. */

/** The numeric codes of resource types. Kafka uses them in ConfigRecord and in requests such as DescribeConfigs. */
export const ConfigResourceType = {
  TOPIC: 2,
  BROKER: 4,
  BROKER_LOGGER: 8,
  CLIENT_METRICS: 16,
  GROUP: 32,
} as const;
