/**
 * Applies a cluster file, which declares resources such as topics and schemas, when a node starts. This module is
 * loaded only if the node has such a file.
 */

import { type FileAccess, readClusterFile } from "../tools/admin/cluster_file/cluster_file.ts";
import { storeOf } from "../tools/admin/cluster_file/schema_store.ts";
import type { Planner, PlanOptions, PostponedMirror } from "../tools/admin/cluster_file/section.ts";
import type { Cluster } from "../client/cluster.ts";
import { BrokerError, isRetriable } from "../client/errors.ts";
import { EVERY_MINUTE } from "../client/warnings.ts";
import type { BrokerConfig } from "../common/config/broker_config.ts";
import { messageOf } from "../common/core/errors.ts";
import type { Logger } from "../common/core/logger.ts";
import { WarningLimiter } from "../common/core/warning_limiter.ts";
import { Retries } from "../common/platform/time/retries.ts";
import { within } from "../common/platform/time/within.ts";
import { ErrorCode } from "../common/protocol/error_codes.ts";
import { INVALID_SCHEMA, RegistryError } from "../tools/registry/errors.ts";
import type { Node } from "./node.ts";
import { carryOut, mustBeDone, type Step } from "../tools/admin/plan.ts";

export type { FileAccess };

/** How long temporary errors are retried, for example while the brokers that the file needs are still joining. */
const RETRY_TIMEOUT_MS = 60_000;
const MIRROR_RETRY_MS = 5_000;

interface Applying {
  readonly cluster: Cluster;
  readonly logger: Logger;
}

/** Reads the option `apply` of `startBroker`: the path of a cluster file, or an object with the same structure. */
export function readApplyOption(file: string | object, access: FileAccess): Planner {
  return typeof file === "string"
    ? readClusterFile(file, access)
    : readClusterFile("apply", { ...access, content: file });
}

/**
 * Makes the changes that are needed for the cluster to match the cluster file, and logs them. It uses the node's own
 * permissions, and never deletes anything.
 *
 * A standby must start without its source. With `stopped`, such a mirror is therefore retried in the background until
 * that promise resolves.
 */
export async function applyAtStart(
  plan: Planner,
  node: Node,
  { config, logger, stopped }: {
    readonly config: BrokerConfig;
    readonly logger: Logger;
    readonly stopped?: Promise<unknown>;
  },
): Promise<void> {
  const cluster = node.openClient("sluice-apply");
  const postponed: PostponedMirror[] = [];
  const options: PlanOptions = {
    cluster,
    prune: false,
    scope: null,
    force: false,
    keepsReplicas: true,
    schemas: async () => storeOf(await node.openRegistry()),
    hasPassword: (user, password, mechanism) => node.hasPassword(user, password, mechanism),
    note: (text) => logger.warn(text),
    ...stopped && { postpone: (mirror: PostponedMirror) => void postponed.push(mirror) },
  };
  const retries = new Retries(cluster.options, { timeoutMs: RETRY_TIMEOUT_MS, backoffMs: 500 });
  try {
    while (true) {
      try {
        postponed.length = 0;
        await applySteps(await plan(options), { cluster, logger });
        break;
      } catch (error) {
        if (!mayBeTemporary(error, config) || !await retries.next()) throw error;
        logger.info("failed to apply the cluster file; retrying", { reason: messageOf(error) });
      }
    }
  } catch (error) {
    cluster.close();
    throw error;
  }
  void Promise.all(postponed.map((mirror) => retryMirror(mirror, { cluster, logger }, stopped!))).then(() =>
    cluster.close()
  );
}

async function applySteps(steps: readonly Step[], { cluster, logger }: Applying): Promise<void> {
  const results = await carryOut(cluster, { steps });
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
}

async function retryMirror(
  { mirror, error, plan }: PostponedMirror,
  applying: Applying,
  stopped: Promise<unknown>,
): Promise<void> {
  const { cluster, logger } = applying;
  const { clock, timers } = cluster.options;
  const warnings = new WarningLimiter({ clock, logger }, EVERY_MINUTE);
  void stopped.then(() => cluster.close());
  for (let failure: unknown = error; !cluster.isClosed;) {
    warnings.warn(
      "cannot set up a mirror; retrying. After a failover, remove it from --mirror or the cluster file",
      { mirror, reason: messageOf(failure) },
    );
    await within(timers, MIRROR_RETRY_MS, stopped);
    try {
      return await applySteps(await plan(), applying);
    } catch (error) {
      failure = error;
    }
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
