/** Applies a cluster file when a node starts. Only nodes that have such a file load this module. */

import { storeOf } from "../admin/cluster_file/schema_store.ts";
import type { Planner, PlanOptions } from "../admin/cluster_file/section.ts";
import { BrokerError, isRetriable } from "../client/errors.ts";
import type { BrokerConfig } from "../config/broker_config.ts";
import { messageOf } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import { Retries } from "../platform/time/retries.ts";
import { ErrorCode } from "../protocol/error_codes.ts";
import { INVALID_SCHEMA, RegistryError } from "../registry/errors.ts";
import type { Node } from "./node.ts";

export { type FileAccess, readClusterFile } from "../admin/cluster_file/cluster_file.ts";

/** How long a node waits for other brokers if the cluster file needs them, in milliseconds. */
const WAIT_MS = 60_000;

/**
 * Applies the changes that the cluster file requires, with the node's own permissions, and logs them. It deletes
 * nothing.
 */
export async function applyAtStart(
  plan: Planner,
  node: Node,
  { config, logger }: { readonly config: BrokerConfig; readonly logger: Logger },
): Promise<void> {
  const cluster = node.openClient("sluice-apply");
  const options: PlanOptions = {
    cluster,
    prune: false,
    resetSecrets: false,
    schemas: async () => storeOf(await node.openRegistry()),
    hasPassword: (user, password) => node.hasPassword(user, password),
    note: (text) => logger.warn(text),
  };
  const retries = new Retries(cluster.options, { timeoutMs: WAIT_MS, backoffMs: 500 });
  try {
    while (true) {
      try {
        for (const { changes, run } of await plan(options)) {
          await run();
          for (const { details, ...change } of changes) {
            logger.info("applied a change from the cluster file", { ...change, details: details.join(", ") });
          }
        }
        return;
      } catch (error) {
        if (!mayPass(error, config) || !await retries.next()) throw error;
        logger.info("failed to apply the cluster file; retrying", { reason: messageOf(error) });
      }
    }
  } finally {
    cluster.close();
  }
}

/**
 * Returns true if `error` may be temporary and is worth a retry. Other nodes may still be starting, or may be applying
 * the same file.
 */
function mayPass(error: unknown, { isSingleNode }: BrokerConfig): boolean {
  const cause = (error instanceof Error ? error.cause : undefined) ?? error;
  // Retries schema registry errors if the cluster has several nodes. Another node may be registering a subject, so the
  // subject's settings or versions may be incomplete.
  if (cause instanceof RegistryError) return !isSingleNode && cause.code !== INVALID_SCHEMA;
  const code = cause instanceof BrokerError ? cause.code : null;
  if (code === ErrorCode.INVALID_REPLICATION_FACTOR || code === ErrorCode.INVALID_PARTITIONS) {
    return !isSingleNode;
  }
  return code === ErrorCode.TOPIC_ALREADY_EXISTS || (!isSingleNode && isRetriable(cause));
}
