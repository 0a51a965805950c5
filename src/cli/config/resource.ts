/** Selects the resource, such as a topic or a broker, whose configs a command shows or changes. */

import * as configs from "../../tools/admin/configs/operations.ts";
import { brokerTable, groupTable, topicTable } from "../../common/config/table.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { ValuesOf } from "../command.ts";
import { integer, message, option, optional, string, toggle } from "../shared/values/options.ts";

export const resourceFlags = {
  topic: optional(option("--topic", string({ metavar: "TOPIC" }), {
    description: message`The configs of a topic.`,
  })),
  broker: optional(option("--broker", integer({ metavar: "N", min: 0 }), {
    description: message`The configs of one broker.`,
  })),
  allBrokers: toggle("--all-brokers", message`The cluster-wide default for all brokers.`),
  group: optional(option("--group", string({ metavar: "GROUP" }), {
    description: message`The configs of a group.`,
  })),
};

/**
 * Returns the operations on the configs of the resource that the flags name, and its table of known configs. The flags
 * have the names of the operations' input fields. Throws {@link UsageError} unless they name exactly one resource.
 */
export function chosenResource({ topic, broker, allBrokers, group }: ValuesOf<typeof resourceFlags>) {
  if ([topic, broker, group, allBrokers || undefined].filter((one) => one !== undefined).length !== 1) {
    throw new UsageError("exactly one of --topic, --broker, --all-brokers and --group is required");
  }
  const [describe, alter, table] = topic !== undefined
    ? [configs.describeTopicConfigs, configs.alterTopicConfigs, topicTable]
    : group !== undefined
    ? [configs.describeGroupConfigs, configs.alterGroupConfigs, groupTable]
    : allBrokers
    ? [configs.describeClusterConfigs, configs.alterClusterConfigs, brokerTable]
    : [configs.describeBrokerConfigs, configs.alterBrokerConfigs, brokerTable];
  return { describe, alter, table };
}
