/** What users with few permissions learn about a mirror, and where its credentials go. */

import assert from "node:assert/strict";
import { describeMirrors } from "../../../src/common/protocol/own/mirrors.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { commandsFor, CONFIGS } from "../../harness/mirror_commands.ts";
import { startNode } from "../../harness/node.ts";
import { RegistryMock } from "../../harness/registry_mock.ts";
import { WireClient } from "../../harness/wire.ts";

const WITH_ACLS = {
  ...CONFIGS,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": true,
};

Deno.test("mirror status hides topic names, subject names and error causes from a user without permission to see them", async () => {
  await using registry = new RegistryMock();
  await using target = await startNode(WITH_ACLS);
  const { run, done } = commandsFor(target);
  const problems = async () => JSON.parse(await done("mirror status m -o json"))[0].problems.join("\n");
  {
    await using source = await startNode(CONFIGS);
    await commandsFor(source).done("topic create orders secret");
    await done("topic create secret");
    const references = [{ name: "Other", subject: "secret-key", version: 1 }];
    registry.versions = [
      {
        subject: "secret-value",
        version: 1,
        id: 1,
        schema: '"int"',
        ruleSet: { domainRules: [{ name: "pii", kind: "TRANSFORM", mode: "WRITEREAD", type: "ENCRYPT" }] },
      },
      { subject: "orders-value", version: 1, id: 2, schema: '"Other"', references },
    ];
    await done(
      `mirror create m --source ${
        bootstrapOf(source.address)
      } --source-registry ${registry.url} --topics orders,secret`,
    );
    await eventually(
      async () => assert.match(await problems(), /topic "secret"[^]*secret-key[^]*"secret-value"/),
      120_000,
    );
    await done("acl add ANONYMOUS all topic:secret --deny");
    await eventually(async () => assert.doesNotMatch(await problems(), /secret/));
    assert.match(
      await problems(),
      /"orders-value": the import has failed \(this user may not see the cause\)/,
    );
    assert.match(
      (await run("mirror promote m --yes")).stderr,
      /cannot promote mirror "m": topic "\(hidden\)"/,
    );
  }
  await eventually(
    async () => assert.match(await problems(), /cannot reach the source: .*127\.0\.0\.1/),
    120_000,
  );
  await done("acl add ANONYMOUS describe cluster");
  await eventually(async () => assert.doesNotMatch(await problems(), /127\.0\.0\.1/));
  assert.doesNotMatch(await done("mirror status m -o json"), /secret/);
});

Deno.test("apply --prune keeps mirrored topics even when run by a user who may not describe the cluster", async () => {
  await using source = await startNode(CONFIGS);
  await using target = await startNode(WITH_ACLS);
  const { run, done } = commandsFor(target);
  await commandsFor(source).done("topic create orders secret");
  await done("topic create local");
  await done(`mirror create m --source ${bootstrapOf(source.address)}`);
  await eventually(async () => void await done("topic describe orders secret"));
  await done("acl add ann describe cluster topic:secret");
  await eventually(async () =>
    assert.match((await run("mirror status")).stderr, /CLUSTER_AUTHORIZATION_FAILED/)
  );
  const pruned = await done("apply - --prune --yes", "topics:");
  assert.deepEqual(pruned.match(/local|orders/g), ["local"]);
  using wire = await WireClient.connect(target.address);
  const { owners } = await wire.send(describeMirrors, 0, { ownersOf: ["orders", "secret"] });
  assert.deepEqual(owners, [{ topic: "orders", mirror: "(hidden)", state: "mirroring" }]);
});

Deno.test("a topic or group that the source's ACLs deny to the mirror's user is reported as not mirrored, with exit code 1", async () => {
  await using source = await startNode(WITH_ACLS);
  await using target = await startNode(CONFIGS);
  const { run, done } = commandsFor(target);
  const atSource = commandsFor(source).done;
  await atSource("topic create orders payments");
  await atSource("group reset billing --topic orders --to start");
  await atSource("acl add ann describe topic:payments group:billing");
  await done(`mirror create m --source ${bootstrapOf(source.address)} --topics orders,payments`);
  const { code, stderr } = await run("mirror verify m");
  assert.match(stderr, /0 groups[^]*"payments": not mirrored[^]*"billing": the mirror's user may not read/);
  assert.equal(code, 1);
  await done("mirror alter m --topics orders --groups other");
  assert.match(
    (await run("mirror promote m --yes --quiet-period 0")).stderr,
    /compared 1 topic, 0 groups and 0 schemas/,
  );
});

Deno.test("a mirror sends its credentials only to the source and registry addresses for which they were configured", async () => {
  await using first = new RegistryMock();
  await using second = new RegistryMock();
  await using source = await startNode(CONFIGS);
  await using target = await startNode(CONFIGS);
  const address = bootstrapOf(source.address);
  const env = {
    XDG_CONFIG_HOME: temporaryDirectory(),
    SLUICE_BOOTSTRAP: bootstrapOf(target.address),
    SLUICE_PASSWORD: "local",
  };
  Deno.mkdirSync(`${env.XDG_CONFIG_HOME}/sluice`);
  Deno.writeTextFileSync(
    `${env.XDG_CONFIG_HOME}/sluice/old.properties`,
    `bootstrap.servers=${address}\nschema.registry.url=${first.url}\nbasic.auth.user.info=ann:secret\n`,
  );
  const mirror = async (line: string) => (await runCommand(["mirror", ...line.split(" ")], { env })).stderr;
  assert.match(await mirror(`create m --source ${address} --source-user ann`), /missing password/);
  assert.match(
    await mirror(`create m --source old --source-registry ${second.url}`),
    /registry credentials of context "old" belong to/,
  );
  const file = `${env.XDG_CONFIG_HOME}/sluice/old.properties`;
  assert.match(
    await mirror(`create m --source ${address} --source-config ${file} --source-registry ${second.url}`),
    /registry credentials of .*old\.properties belong to/,
  );
  assert.match(
    await mirror(`create m --source old --source-set bootstrap.servers=${env.SLUICE_BOOTSTRAP}`),
    /with other bootstrap.servers/,
  );
  await mirror("create m --source old");
  assert.match(
    await mirror(`alter m --source ${address} --source-registry ${second.url}`),
    /removed: basic.auth.user.info/,
  );
  await mirror("verify m");
  const loginsAt = (
    { requests }: RegistryMock,
  ) => [...new Set(requests.map(({ authorization }) => authorization))];
  assert.deepEqual([loginsAt(first), loginsAt(second)], [[`Basic ${btoa("ann:secret")}`], [null]]);
});
