/** What the log says of a handshake that failed, from the errors that runtimes give. */

import assert from "node:assert/strict";
import { handshakeError } from "../../../../src/common/platform/adapters/network/tls_errors.ts";

const place = "../deps/openssl/openssl/ssl/record/rec_layer_s3.c:1601";

/** Errors as Bun, Deno and Node were seen to give them, and the reason that belongs to them. */
const cases: readonly (readonly [name: string, cause: unknown, reason: RegExp])[] = [
  [
    "Bun, TLS 1.3",
    Object.assign(new Error("BAD_PACKET_LENGTH"), { code: "BAD_PACKET_LENGTH" }),
    /may not trust/,
  ],
  [
    "Deno",
    Object.assign(new Error("received fatal alert: UnknownCA"), { code: "ERR_SSL_TLSV1_ALERT_UNKNOWN_CA" }),
    /does not trust the CA/,
  ],
  [
    "Node",
    Object.assign(new Error(`809C:error:0A000418:SSL routines:ssl3_read_bytes:odd thing:${place}:`), {
      code: "ERR_SSL_ODD_THING",
      reason: "odd thing",
    }),
    /: odd thing$/,
  ],
  [
    "Node, a client that left",
    new Error(`80:error:0A:SSL routines:f:unexpected eof while reading:${place}:`),
    /disconnected during the handshake/,
  ],
];

for (const [name, cause, reason] of cases) {
  Deno.test(`a failed handshake is reported with its cause: ${name}`, () => {
    const { code, message } = handshakeError({ host: "10.0.0.9", port: 5 }, cause);
    assert.equal(code, "tls");
    assert.match(message, reason);
  });
}
