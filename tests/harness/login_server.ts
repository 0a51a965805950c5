/** A server in memory whose only listener asks for a login: alice's, whose password is "secret". */

import { silentLogger } from "../../src/common/core/logger.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { MemoryNetwork } from "../../src/common/platform/network/memory_network.ts";
import type { Connection } from "../../src/common/platform/network/network.ts";
import { heartbeat } from "../../src/common/protocol/messages/12_heartbeat.ts";
import { plainExchange } from "../../src/common/security/sasl/plain.ts";
import { handlerTable } from "../../src/engine/server/shared_apis/api_versions.ts";
import { handler } from "../../src/engine/server/handlers.ts";
import { Server } from "../../src/engine/server/server.ts";

export interface LoginServer {
  readonly server: Server;
  /** Who was served a Heartbeat, by their connection. */
  readonly served: Map<number, string>;
  connect(): Promise<Connection>;
}

/** `maxSessionMs` tells how long a login is good for; 0 for ever. */
export function startLoginServer(maxSessionMs = () => 0): LoginServer {
  const network = new MemoryNetwork();
  const limits = {
    maxRequestBytes: 100_000,
    maxConnections: 10_000,
    maxConnectionsPerIp: 10_000,
    maxIdleMs: 0,
    maxInFlight: 8,
  };
  const server = new Server({ ...denoPlatform(), network, logger: silentLogger, limits });
  const address = server.bind("TEST", { host: "memory", port: 0 });
  const served = new Map<number, string>();
  const echo = handler(heartbeat, (_, { connection }) => {
    served.set(connection.id, connection.principal.name);
    return { errorCode: 0 };
  });
  const features = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: -1 });
  server.serve("TEST", handlerTable([echo], features), {
    login: {
      mechanisms: ["PLAIN"],
      maxTokenBytes: 4_096,
      refusalDelayMs: 0,
      maxSessionMs,
      begin: () => plainExchange((user, password) => user === "alice" && password === "secret"),
    },
  });
  return { server, served, connect: () => network.connect(address) };
}
