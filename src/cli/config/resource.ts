/** Selects the resource, such as a topic or a broker, whose configs a command shows or changes. */

import { type ConfigResource, ResourceType } from "../../client/admin/configs.ts";
import { brokerTable, groupTable, type Table, topicTable } from "../../config/table.ts";
import { UsageError } from "../../core/errors.ts";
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

/** Returns the resource that the flags name. Throws {@link UsageError} unless they name exactly one. */
export function chosenResource(
  { topic, broker, allBrokers, group }: ValuesOf<typeof resourceFlags>,
): ConfigResource {
  const found: ConfigResource[] = [];
  if (topic !== undefined) found.push({ type: ResourceType.TOPIC, name: topic });
  if (broker !== undefined) found.push({ type: ResourceType.BROKER, name: String(broker) });
  if (allBrokers) found.push({ type: ResourceType.BROKER, name: "" });
  if (group !== undefined) found.push({ type: ResourceType.GROUP, name: group });
  if (found.length === 1) return found[0]!;
  throw new UsageError("exactly one of --topic, --broker, --all-brokers and --group is required");
}

/** Returns the table of known configs for the type of a resource. */
export function tableOf({ type }: ConfigResource): Table {
  if (type === ResourceType.TOPIC) return topicTable;
  return type === ResourceType.GROUP ? groupTable : brokerTable;
}
