/** A client whose OAUTHBEARER token is refused must acknowledge that, but not every client does. */

import assert from "node:assert/strict";
import { ClientConnection } from "../../../../src/client/connection/connection.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { type Logger, silentLogger } from "../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../src/common/platform/adapters/deno/deno.ts";
import { metadata } from "../../../../src/common/protocol/messages/03_metadata.ts";
import { saslHandshake } from "../../../../src/common/protocol/messages/17_sasl_handshake.ts";
import { saslAuthenticate } from "../../../../src/common/protocol/messages/36_sasl_authenticate.ts";
import { oauthBearerExchange } from "../../../../src/common/security/sasl/oauth/oauth_bearer.ts";
import { handler } from "../../../../src/engine/server/handlers.ts";
import { Server } from "../../../../src/engine/server/server.ts";
import { handlerTable } from "../../../../src/engine/server/shared_apis/api_versions.ts";
import { until } from "../../../harness/eventually.ts";

const limits = {
  maxRequestBytes: 1000,
  maxConnections: 9,
  maxConnectionsPerIp: 9,
  maxIdleMs: 0,
  maxInFlight: 8,
};
const features = () => ({ supported: [], finalized: new Map<string, number>(), finalizedEpoch: -1 });
const login = {
  mechanisms: ["OAUTHBEARER"],
  maxTokenBytes: 4_096,
  refusalDelayMs: 0,
  maxSessionMs: () => 0,
  begin: () => oauthBearerExchange(() => Promise.reject(new Error("it has expired"))),
};

const reactions: Record<string, (connection: ClientConnection) => unknown> = {
  "acknowledges the refusal": (connection) =>
    connection.send(saslAuthenticate, { authBytes: Uint8Array.of(1) }),
  "sends a request": (connection) => assert.rejects(connection.send(metadata, { topics: [] })),
  "leaves": (connection) => connection.close(),
};

for (const [name, react] of Object.entries(reactions)) {
  Deno.test(`a rejected OAuth token is logged once with its reason when the client ${name}`, async () => {
    const platform = denoPlatform();
    const reasons: unknown[] = [];
    const warn: Logger["warn"] = (message, fields) =>
      message === "a login failed" && reasons.push(fields?.["reason"]);
    const server = new Server({ ...platform, logger: { ...silentLogger, warn }, limits });
    const address = server.bind("SASL", { host: "127.0.0.1", port: 0 });
    server.serve("SASL", handlerTable([handler(metadata, () => ({ brokers: [], topics: [] }))], features), {
      login,
    });
    const options = { ...platform, clientId: "test", softwareVersion: "1", requestTimeoutMs: 60_000 };
    const connection = await ClientConnection.open(address, options);
    await connection.send(saslHandshake, { mechanism: "OAUTHBEARER" });
    await connection.send(saslAuthenticate, { authBytes: encodeUtf8("n,,\x01auth=Bearer old\x01\x01") });
    await react(connection);
    await until(() => reasons.length > 0, "a line in the log");
    connection.close();
    await server.stop(0);
    assert.deepEqual(reasons, ["its token is invalid: it has expired"]);
  });
}
