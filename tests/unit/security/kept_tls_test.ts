import assert from "node:assert/strict";
import { BrokerConfig } from "../../../src/config/broker_config.ts";
import type { Logger } from "../../../src/core/logger.ts";
import { KeptTls } from "../../../src/security/kept_tls.ts";
import { TestAuthority } from "../../harness/certificates.ts";

Deno.test("a certificate that expires soon, or has, is named once a day", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node", { days: 10 });
  const config = BrokerConfig.of({ "ssl.keystore.key": key, "ssl.keystore.certificate.chain": certificate });
  let nowMs = Date.now();
  let look = () => {};
  const said: string[] = [];
  const logger = { warn: (text: string) => said.push(text), error: (text: string) => said.push(text) };
  const kept = await KeptTls.open({
    tls: { context: (material) => Promise.resolve({ material }) },
    configs: { get: (name) => config.get(name), readFile: () => new Uint8Array() },
    disk: { modifiedMs: () => 0, fileSize: () => 0 },
    clock: { wallMs: () => nowMs, monotonicMs: () => nowMs },
    timers: {
      after: (_ms, task) => {
        look = task;
        return { cancel() {} };
      },
      sleep: () => Promise.resolve(),
      yield: () => Promise.resolve(),
    },
    logger: logger as unknown as Logger,
    name: "listener SSL",
  });
  look();
  assert.deepEqual(said, ["a certificate expires soon"]);
  nowMs += 11 * 86_400_000;
  look();
  look();
  assert.deepEqual(said.slice(1), ["a certificate has expired; peers will reject it"]);
  kept.close();
});
