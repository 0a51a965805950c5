/** Settings that promise protection deliver it, and no dynamic config prevents the next start. */

import assert from "node:assert/strict";
import { alterConfigs } from "../../../src/client/admin/configs.ts";
import type { Definition } from "../../../src/common/config/definition.ts";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { brokerTable } from "../../../src/common/config/table.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { WireClient } from "../../harness/wire.ts";

const BROKER = { type: ConfigResourceType.BROKER, name: "1" };
const PREFIX = "listener.name.sasl_plaintext.";

const saslNode = (directory: string) =>
  startNode({
    "log.dirs": directory,
    "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
    "controller.listen": "127.0.0.1:0",
    "cluster.first.users": "admin:secret",
  });

/** Sets a dynamic config of a broker through its in-process listener. Returns the error message, or null. */
async function setConfig({ node }: TestNode, name: string, value: string | null): Promise<string | null> {
  const cluster = node.openClient("test");
  try {
    await cluster.refresh([]);
    const { errorCode, errorMessage } = await alterConfigs(cluster, BROKER, [{ name, value }]);
    return errorCode === 0 ? null : errorMessage ?? "";
  } finally {
    cluster.close();
  }
}

Deno.test("broker exits with 2 if --users or --tls would protect none of the client listeners in the config file", async () => {
  const cwd = temporaryDirectory();
  Deno.writeTextFileSync(`${cwd}/server.properties`, "listeners=PLAINTEXT://127.0.0.1:0\n");
  for (const flag of ["--users", "--tls"]) {
    const { code, stderr } = await runSluice(["broker", "--config", "server.properties", flag, "file"], {
      cwd,
    });
    assert.equal(code, 2);
    assert(stderr.includes(`${flag} would not protect any client listener: PLAINTEXT://127.0.0.1:0`), stderr);
  }
});

Deno.test("a dynamic change to an unsupported SASL mechanism or a malformed sasl.jaas.config is refused with the reason", async () => {
  await using node = await saslNode(temporaryDirectory());
  for (
    const [name, value, reason] of [
      ["sasl.enabled.mechanisms", "SCRAM-SHA256", /does not support "SCRAM-SHA256"/],
      ["sasl.enabled.mechanisms", "OAUTHBEARER", /jwks/],
      ["plain.sasl.jaas.config", 'PlainLoginModule required user_a="unclosed;', /sasl.jaas.config/],
    ] as const
  ) assert.match(await setConfig(node, PREFIX + name, value) ?? "accepted", reason);
  assert.equal(await setConfig(node, `${PREFIX}sasl.enabled.mechanisms`, "PLAIN"), null);
});

Deno.test("a node with an invalid dynamic SASL config in its metadata still starts, and logs the command that removes the config", async () => {
  const directory = temporaryDirectory();
  const name = `${PREFIX}sasl.enabled.mechanisms`;
  {
    // A controller does not run the checks that need the broker's machine.
    await using first = await saslNode(directory);
    using wire = await WireClient.connect(first.node.controllerAddress!);
    const configs = [{ name, configOperation: 0, value: "SCRAM-SHA256" }];
    const resources = [{ resourceType: BROKER.type, resourceName: "1", configs }];
    const { responses } = await wire.send(incrementalAlterConfigs, 1, { resources, validateOnly: false });
    assert.equal(responses[0]!.errorCode, 0);
  }
  await using node = await saslNode(directory);
  assert(node.log.some((line) => line.includes(`sluice config set ${name} --broker 1`)));
  using cluster = clientOf([node.address], { login: loginOf("admin", "secret") });
  await cluster.refresh([]);
  assert.equal((await alterConfigs(cluster, BROKER, [{ name, value: null }])).errorCode, 0);
});

for (const value of ["", "0", "1", "-1", "typo", "2147483647", "9223372036854775807"]) {
  Deno.test(`after setting every dynamic config that accepts "${value}" to that value, a node still restarts and accepts changes`, async () => {
    const directory = temporaryDirectory();
    const accepted: string[] = [];
    {
      await using first = await saslNode(directory);
      for (const [base, { update, acts }] of Object.entries<Definition>(brokerTable)) {
        const name = /^(ssl|sasl)\./.test(base) ? PREFIX + base : base;
        if (update !== undefined && acts && await setConfig(first, name, value) === null) accepted.push(name);
      }
    }
    await using node = await saslNode(directory);
    assert.equal(await setConfig(node, accepted[0]!, null), null);
  });
}

Deno.test("a dynamic config cannot replace a valid certificate with an expired one", async () => {
  const directory = temporaryDirectory();
  const authority = await TestAuthority.make();
  for (const [file, days] of [["valid", 2], ["expired", -2]] as const) {
    const { key, certificate } = await authority.issue("node", { days });
    Deno.writeTextFileSync(`${directory}/${file}`, key + certificate);
  }
  await using node = await startNode({
    "listeners": "SSL://127.0.0.1:0",
    "ssl.keystore.location": `${directory}/valid`,
  });
  const refusal = await setConfig(node, "listener.name.ssl.ssl.keystore.location", `${directory}/expired`);
  assert.match(refusal ?? "accepted", /the certificate expired on/);
});

Deno.test("other local users cannot read a new data directory, nor the metadata log of an old one", async () => {
  const data = `${temporaryDirectory()}/data`;
  const paths = [data, `${data}/__cluster_metadata-0`];
  const modesAfterStart = async () => {
    await using _ = await saslNode(data);
    return paths.map((path) => Deno.statSync(path).mode! & 0o777);
  };
  assert.deepEqual((await modesAfterStart()).map((mode) => mode & 0o007), [0, 0]);
  for (const path of paths) Deno.chmodSync(path, 0o775);
  assert.deepEqual(await modesAfterStart(), [0o775, 0o770]);
});
