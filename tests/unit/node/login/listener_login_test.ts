/** How the logins of a listener follow the configs while a node runs. */

import assert from "node:assert/strict";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import type { Accounts } from "../../../../src/node/login/accounts.ts";
import { listenerLogin } from "../../../../src/node/login/listener_login.ts";
import { TokenChecks } from "../../../../src/node/login/token_checks.ts";
import { CurrentPlans } from "../../../../src/node/plans/current_plans.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { manualPlatform, ManualTime } from "../../../harness/log_world.ts";

Deno.test("cached JWKS keys still validate tokens after a change of the mechanisms while the key provider is down", async () => {
  const { publicKey, privateKey } = await generateKeyPair("ES256");
  const disk = new CrashDisk();
  await disk.writeFileAtomic("/keys", encodeUtf8(JSON.stringify({ keys: [await exportJWK(publicKey)] })));
  const config = BrokerConfig.of({
    "listeners": "IN://127.0.0.1:0",
    "listener.security.protocol.map": "IN:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "OAUTHBEARER",
    "sasl.oauthbearer.jwks.endpoint.url": "file:///keys",
    "sasl.oauthbearer.allow.unverified.audience": "true",
    "sasl.oauthbearer.allow.unverified.issuer": "true",
  });
  const time = new ManualTime();
  const platform = manualPlatform(disk, time);
  const parts = { config, platform, logger: silentLogger };
  const [plans, tokens] = [new CurrentPlans(parts), new TokenChecks(parts)];
  plans.follow(config);
  plans.onChange(() => tokens.use(plans.now));
  const login = listenerLogin("IN", { plans, tokens, accounts: {} as Accounts, platform })!;
  const seconds = time.nowMs / 1000;
  const token = await new SignJWT({ sub: "alice", iat: seconds, exp: seconds + 60 })
    .setProtectedHeader({ alg: "ES256" }).sign(privateKey);
  const logIn = async () =>
    (await login.begin("OAUTHBEARER").step(encodeUtf8(`n,,\x01auth=Bearer ${token}\x01\x01`))).type;
  assert.equal(await logIn(), "accepted");
  disk.remove("/keys");
  config.setOverrides(new Map([["sasl.enabled.mechanisms", "OAUTHBEARER,PLAIN"]]));
  assert.deepEqual(login.mechanisms, ["OAUTHBEARER", "PLAIN"]);
  assert.equal(await logIn(), "accepted");
});
