import assert from "node:assert/strict";
import type { Connection } from "../../../../../src/common/platform/network/network.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import type { TlsSession } from "../../../../../src/common/platform/network/tls.ts";
import { shakeHands } from "../../../../../src/engine/server/access/handshake.ts";

const session: TlsSession = { version: "TLSv1.3", cipher: "", peer: new Uint8Array(1), distrust: null };

/** A connection that only waits to be closed, and a clock whose one timer goes off when it is told. */
function half() {
  const secured = Promise.withResolvers<TlsSession>();
  let ring = () => {};
  let armed = 0;
  const stream = {
    remote: { host: "10.0.0.9", port: 5 },
    close: () => secured.reject(new NetworkError("reset", "gone")),
  } as unknown as Connection;
  const timers = {
    after: (_ms: number, task: () => void) => {
      armed++;
      ring = task;
      return { cancel: () => armed-- };
    },
    sleep: () => Promise.resolve(),
    yield: () => Promise.resolve(),
  };
  return { stream, secured, timers, ring: () => ring(), armed: () => armed };
}

Deno.test("a TLS handshake that never completes fails with a timeout error after 60 s", async () => {
  const { stream, secured, timers, ring, armed } = half();
  const shaking = shakeHands(stream, secured.promise, { timers, name: null });
  ring();
  await assert.rejects(shaking, { code: "tls", message: /timed out after 60 s/ });
  assert.equal(armed(), 0);
});

Deno.test("a TLS client certificate that is untrusted, or matches no rule of ssl.principal.mapping.rules, fails the handshake", async () => {
  const of = (found: TlsSession, name: () => null) => {
    const { stream, timers } = half();
    return shakeHands(stream, Promise.resolve(found), { timers, name });
  };
  await assert.rejects(
    of({ ...session, distrust: "it has expired" }, () => null),
    /not trusted: it has expired/,
  );
  await assert.rejects(of(session, () => null), /no rule of ssl\.principal\.mapping\.rules/);
});
