/** Creates the topics in the variable KAFKA_CREATE_TOPICS at startup, as the Docker image wurstmeister/kafka does. */

import { createMissingTopics, type NewTopic } from "../client/admin/topics.ts";
import { messageOf, UsageError } from "../common/core/errors.ts";
import type { Logger } from "../common/core/logger.ts";
import type { Node } from "./node.ts";

/**
 * `list` has entries that commas or spaces separate. An entry that fails does not stop the node, because Compose files
 * for images that ignore the variable often have it too.
 */
export async function createImageTopics(list: string, node: Node, logger: Logger): Promise<void> {
  const cluster = node.openClient("sluice-image");
  try {
    for (const entry of list.match(/[^\s,"]+/g) ?? []) {
      try {
        await createMissingTopics(cluster, [topicOf(entry)]);
      } catch (error) {
        logger.warn("cannot create a topic of KAFKA_CREATE_TOPICS", { entry, reason: messageOf(error) });
      }
    }
  } finally {
    cluster.close();
  }
}

function topicOf(entry: string): NewTopic {
  const match = /^([^:]+)(?::(\d{1,9})(?::(\d{1,4})(?::(\w+))?)?)?$/.exec(entry);
  if (match === null) {
    throw new UsageError("expected NAME:PARTITIONS:REPLICAS, and optionally :CLEANUP_POLICY");
  }
  const [, name, partitions = -1, replicas = -1, policy] = match;
  return {
    name: name!,
    partitions: Number(partitions),
    replicationFactor: Number(replicas),
    configs: policy === undefined ? [] : [["cleanup.policy", policy]],
  };
}
