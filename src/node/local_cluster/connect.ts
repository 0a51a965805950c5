/** The Kafka clients with which the parent process of a demo cluster reaches its nodes. */

import { Cluster, type ClusterOptions } from "../../client/cluster.ts";
import { silentLogger } from "../../common/core/logger.ts";
import { VERSION } from "../../common/core/version.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";

/** Returns a new client, which its caller closes. */
export function connectToNodes(
  platform: Platform,
  bootstrap: readonly Address[],
  identity: Pick<ClusterOptions, "clientId" | "skipsFaults">,
): Cluster {
  return new Cluster({
    ...platform,
    logger: silentLogger,
    bootstrap,
    ...identity,
    softwareVersion: VERSION,
    requestTimeoutMs: 10_000,
    connectTimeoutMs: 10_000,
  });
}
