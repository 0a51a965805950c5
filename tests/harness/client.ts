/** A client of our own for brokers that a test has started. */

import { Cluster, type ClusterOptions } from "../../src/client/cluster.ts";
import { silentLogger } from "../../src/core/logger.ts";
import { denoPlatform } from "../../src/platform/adapters/deno/deno.ts";
import type { Address } from "../../src/platform/network/network.ts";

/** Closed with `using`. */
export function clientOf(
  bootstrap: readonly Address[],
  options: Partial<ClusterOptions> = {},
): Cluster & Disposable {
  const cluster = new Cluster({
    ...denoPlatform(),
    logger: silentLogger,
    bootstrap,
    clientId: "test",
    softwareVersion: "test",
    requestTimeoutMs: 30_000,
    connectTimeoutMs: 10_000,
    ...options,
  });
  return Object.assign(cluster, { [Symbol.dispose]: () => cluster.close() });
}
