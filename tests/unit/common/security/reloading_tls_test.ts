import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { ReloadingTls } from "../../../../src/common/security/reloading_tls.ts";
import { TestAuthority } from "../../../harness/certificates.ts";
import { type Identity, issue } from "../../../../src/common/security/certificates/issue.ts";
import { until } from "../../../harness/eventually.ts";

const DAY_MS = 86_400_000;

/** Opens a context whose certificate and clock the test changes. */
async function watch(identity: Identity) {
  const world = { identity, nowMs: Date.now(), logged: [] as string[], tick: () => {} };
  const log = (text: string) => void world.logged.push(text);
  const config = () =>
    BrokerConfig.of({
      "ssl.keystore.key": world.identity.key,
      "ssl.keystore.certificate.chain": world.identity.certificate,
    });
  const kept = await ReloadingTls.open({
    tls: { context: (material) => Promise.resolve({ material }) },
    configs: { get: (name) => config().get(name), readFile: () => new Uint8Array() },
    disk: { modifiedMs: () => 0, fileSize: () => 0 },
    clock: { wallMs: () => world.nowMs, monotonicMs: () => world.nowMs },
    timers: {
      after: (_ms, task) => {
        world.tick = task;
        return { cancel() {} };
      },
      sleep: () => Promise.resolve(),
      yield: () => Promise.resolve(),
    },
    logger: { ...silentLogger, warn: log, error: log },
    name: "listener SSL",
  });
  return { world, kept };
}

Deno.test("a certificate that expires soon or has expired logs one warning, not one at each check", async () => {
  const authority = await TestAuthority.make();
  const { world } = await watch(await authority.issue("node", { days: 10 }));
  world.tick();
  assert.deepEqual(world.logged, ["a certificate expires soon"]);
  world.nowMs += 11 * DAY_MS;
  world.tick();
  world.tick();
  assert.deepEqual(world.logged.slice(1), ["a certificate has expired; peers will reject it"]);
});

Deno.test("a reloaded certificate does not replace the valid certificate in use while it is expired or not yet valid", async () => {
  const authority = await TestAuthority.make();
  const { world, kept } = await watch(await authority.issue("node", { days: 100 }));
  const valid = kept.context;
  for (const fromMs of [world.nowMs - 200 * DAY_MS, world.nowMs + 2 * DAY_MS]) {
    world.identity = await issue(
      authority.identity,
      { commonName: "node", hosts: [] },
      { fromMs, days: 100 },
    );
    await kept.renew();
    assert.equal(kept.context, valid);
    assert.deepEqual(world.logged.splice(0), ["cannot use the new certificates; keeping the previous ones"]);
  }
  world.nowMs += 3 * DAY_MS;
  world.tick();
  await until(() => kept.context !== valid, "the new certificate");
});
