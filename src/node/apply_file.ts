/**
 * Applies a cluster file, which declares resources such as topics and schemas, when a node starts. This module is
 * loaded only if the node has such a file.
 */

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
import { carryOut, mustBeDone } from "../admin/plan.ts";

export { type FileAccess, readClusterFile } from "../admin/cluster_file/cluster_file.ts";

/** How long temporary errors are retried, for example while the brokers that the file needs are still joining. */
const RETRY_TIMEOUT_MS = 60_000;

/**
 * Makes the changes that are needed for the cluster to match the cluster file, and logs them. It uses the node's own
 * permissions, and never deletes anything.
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
    scope: null,
    force: false,
    resetSecrets: false,
    schemas: async () => storeOf(await node.openRegistry()),
    hasPassword: (user, password, mechanism) => node.hasPassword(user, password, mechanism),
    note: (text) => logger.warn(text),
  };
  const retries = new Retries(cluster.options, { timeoutMs: RETRY_TIMEOUT_MS, backoffMs: 500 });
  try {
    while (true) {
      try {
        const results = await carryOut(cluster, { steps: await plan(options) });
        for (const { change: { action, kind, name, details, warning }, outcome } of results) {
          if (outcome !== "done") continue;
          logger.info("applied a change from the cluster file", {
            action,
            kind,
            name,
            details: details.join(", "),
          });
          if (warning !== undefined) {
            logger.warn("a change from the cluster file has a risk", { kind, name, warning });
          }
        }
        mustBeDone(results);
        return;
      } catch (error) {
        if (!mayBeTemporary(error, config) || !await retries.next()) throw error;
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
function mayBeTemporary(error: unknown, { isSingleNode }: BrokerConfig): boolean {
  const cause = (error instanceof Error ? error.cause : undefined) ?? error;
  // In a cluster of several nodes, a schema registry error may be temporary. Another node may be registering the same
  // subject right now, and may not have stored all its settings and versions yet.
  if (cause instanceof RegistryError) return !isSingleNode && cause.code !== INVALID_SCHEMA;
  const code = cause instanceof BrokerError ? cause.code : null;
  if (code === ErrorCode.INVALID_REPLICATION_FACTOR || code === ErrorCode.INVALID_PARTITIONS) {
    return !isSingleNode;
  }
  return code === ErrorCode.TOPIC_ALREADY_EXISTS || code === ErrorCode.DUPLICATE_RESOURCE ||
    (!isSingleNode && isRetriable(cause));
}
