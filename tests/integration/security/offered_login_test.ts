/** `--user` logs in at any cluster, whatever mechanism it offers. */

import assert from "node:assert/strict";
import { systemRandom } from "../../../src/common/platform/adapters/system_random.ts";
import { alterUserScramCredentials } from "../../../src/common/protocol/messages/51_alter_user_scram_credentials.ts";
import { scramLogin } from "../../../src/common/security/sasl/client_login.ts";
import { bootstrapOf, startBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { runCommand } from "../../harness/command.ts";
import { until } from "../../harness/eventually.ts";
import { clientAt } from "../../harness/library/target.ts";

const ALICE = { user: "alice", password: "a" };
/** The number of SCRAM-SHA-256 in the protocol. */
const SHA_256 = 1;

for (const offered of ["PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN,SCRAM-SHA-512"]) {
  Deno.test(`cli: --user selects the mechanism that the server offers: ${offered}`, async () => {
    await using broker = await startBroker({
      configs: {
        "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": offered,
        "cluster.first.users": "alice:a",
      },
    });
    const words = ["topic", "list", "--user", "alice", "-b", bootstrapOf(broker.address)];
    const right = await runCommand(words, { env: { SLUICE_PASSWORD: "a" } });
    assert.equal(right.code, 0, right.stderr);
    const wrong = await runCommand(words, { env: { SLUICE_PASSWORD: "b" } });
    assert.equal(wrong.code, 1);
    assert.match(wrong.stderr, /log in: /);
  });
}

Deno.test("client: a user with only SCRAM-SHA-512 credentials authenticates, and unused sasl.jaas.config options cause a warning", async () => {
  await using broker = await startBroker({
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
      "cluster.first.users": "alice:a",
    },
  });
  const bootstrap = bootstrapOf(broker.address);
  const jaas =
    'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="a" role="x";';
  await using alice = await clientAt({ bootstrap, options: { configs: { "sasl.jaas.config": jaas } } });
  assert.deepEqual(alice.warnings, ["sasl.jaas.config: authentication ignores these options: role"]);
  await alice.admin.createUser({ user: "bob", password: "b" });
  using cluster = clientOf([broker.address], {
    login: scramLogin("SCRAM-SHA-256", ALICE, systemRandom.bytes),
  });
  await cluster.sendToAny(alterUserScramCredentials, {
    deletions: [{ name: "bob", mechanism: SHA_256 }],
    upsertions: [],
  });
  await until(
    async () => (await alice.admin.listUsers()).users.some(({ mechanisms }) => mechanisms.length === 1),
    "one mechanism",
  );
  const asBob = (more = {}) =>
    clientAt({ bootstrap, options: { sasl: { username: "bob", password: "b", ...more } } });
  await assert.rejects(asBob({ mechanism: "SCRAM-SHA-256" }), { code: "SASL_AUTHENTICATION_FAILED" });
  await using bob = await asBob();
  await bob.send("greetings", { value: "hello" });
});
