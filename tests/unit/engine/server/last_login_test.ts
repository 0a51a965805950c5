/** A server that stops lets a client end its login: some take a connection that closes during it for a refusal. */

import assert from "node:assert/strict";
import type { Connection } from "../../../../src/common/platform/network/network.ts";
import { saslHandshake } from "../../../../src/common/protocol/messages/17_sasl_handshake.ts";
import { saslAuthenticate } from "../../../../src/common/protocol/messages/36_sasl_authenticate.ts";
import { startLoginServer } from "../../../harness/login_server.ts";
import { encodeRequest, framed } from "../../../harness/wire.ts";

const handshake = framed(encodeRequest(saslHandshake, 1, { mechanism: "PLAIN" }));
const authBytes = new TextEncoder().encode("\0alice\0secret");
const token = framed(encodeRequest(saslAuthenticate, 2, { authBytes }));

/** How many bytes an answer has; 0 at the end of the connection. */
async function answerBytes(stream: Connection): Promise<number> {
  return await stream.read(new Uint8Array(1_000));
}

Deno.test("during shutdown, a SASL authentication in progress completes before its connection is closed", async () => {
  const { server, connect } = startLoginServer();
  const stream = await connect();
  await stream.write(handshake);
  assert.ok(await answerBytes(stream));
  const stopped = server.stop(10_000);
  await stream.write(token);
  assert.ok(await answerBytes(stream));
  assert.equal(await answerBytes(stream), 0);
  await stopped;
});

Deno.test("on shutdown, a connection with a stalled authentication is closed and the server stops", async () => {
  const { server, connect } = startLoginServer();
  const stream = await connect();
  await stream.write(handshake);
  assert.ok(await answerBytes(stream));
  await server.stop(10_000);
  assert.equal(await answerBytes(stream), 0);
});
