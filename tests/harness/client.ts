/** A client of our own for brokers that a test has started. */

import { Cluster, type ClusterOptions } from "../../src/client/cluster.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import type { Address } from "../../src/common/platform/network/network.ts";
import type { Impersonation } from "../../src/client/connection/connection.ts";
import { type ClientLogin, scramLogin } from "../../src/common/security/sasl/client_login.ts";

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

/** The option with which the client of a super user acts as another user. */
export function asUser(user: string): Impersonation {
  const authorizeLocally = () => Promise.reject(new Error(`the broker refused to impersonate ${user}`));
  return { user, host: "127.0.0.1", authorizeLocally };
}

/** The SCRAM credentials of a user whose password is its name, unless one is given. */
export function loginOf(user: string, password = user): ClientLogin {
  return scramLogin(
    "SCRAM-SHA-256",
    { user, password },
    (length) => crypto.getRandomValues(new Uint8Array(length)),
  );
}
