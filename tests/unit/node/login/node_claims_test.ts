import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { uuidFromRandom } from "../../../../src/common/core/bytes/uuid.ts";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { emptyImage, type MetadataImage } from "../../../../src/common/metadata/image.ts";
import { nodeClaimVerifier } from "../../../../src/node/login/node_claims.ts";
import { incarnationIdOf } from "../../../../src/common/security/node_secret.ts";
import { plainLogin } from "../../../../src/common/security/sasl/client_login.ts";

/** Whether a connection with a client id of broker 2 is internal, while that broker has this incarnation id. */
function acceptsName(
  incarnationId: Uuid,
  { user = "node", listener = "INTERNAL", brokerId = 2 } = {},
): boolean {
  const verify = nodeClaimVerifier({
    config: BrokerConfig.of({ "inter.broker.listener.name": "INTERNAL", "super.users": "User:other-node" }),
    logins: { brokers: plainLogin({ user: "node", password: "secret" }), controllers: null },
    image: () =>
      ({ ...emptyImage(""), brokers: new Map([[2, { incarnationId }]]) }) as unknown as MetadataImage,
  });
  return verify({ kind: "name", brokerId }, { listener, principal: { type: "User", name: user } });
}

Deno.test("a broker without a secret is recognized by its listener, user and client id, until it is upgraded", () => {
  const old = uuidFromRandom((length) => new Uint8Array(length).fill(0x88));
  assert.equal(acceptsName(old), true);
  assert.equal(acceptsName(old, { user: "other-node" }), true);
  assert.equal(acceptsName(old, { user: "alice" }), false);
  assert.equal(acceptsName(old, { listener: "EXTERNAL" }), false);
  assert.equal(acceptsName(old, { brokerId: 3 }), false);
  assert.equal(acceptsName(incarnationIdOf("secret")), false);
});
