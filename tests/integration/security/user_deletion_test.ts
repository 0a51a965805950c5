/** Deleting a user revokes its access: connections, delegation tokens and deployed applications. */

import assert from "node:assert/strict";
import { createDelegationToken } from "../../../src/tools/admin/access/tokens.ts";
import { createUser, deleteUser } from "../../../src/tools/admin/access/users.ts";
import { changeText } from "../../../src/tools/admin/change.ts";
import { listPrograms } from "../../../src/tools/admin/applications.ts";
import { deleteCredential } from "../../../src/client/admin/access/users.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { describeDelegationToken } from "../../../src/common/protocol/messages/41_describe_delegation_token.ts";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf, loginOf } from "../../harness/client.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { createStreamTopics } from "../../harness/stream_world.ts";

const shared = sharedBroker({
  configs: {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "cluster.first.users": "admin:admin\ndev:dev\nops:ops",
    "stream.deploy.enable": true,
    "delegation.token.secret.key": "key",
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
  },
});

const connect = (user: string) => clientOf([shared.address], { login: loginOf(user) });

/** Deploys an application that has the name of its user. */
async function deploy(admin: Cluster, user: string): Promise<void> {
  const cwd = temporaryDirectory();
  await createStreamTopics(admin, { [`${user}-in`]: 1, [`${user}-out`]: 1 });
  Deno.writeTextFileSync(
    `${cwd}/${user}.ts`,
    `import { stream } from "sluice/stream"; stream("${user}-in").to("${user}-out");`,
  );
  const words = ["stream", "deploy", `${user}.ts`, "--user", user, "-b", bootstrapOf(shared.address)];
  const { code, stderr } = await runSluice(words, { cwd, env: { SLUICE_PASSWORD: user } });
  assert.equal(code, 0, stderr);
}

async function stateOf(admin: Cluster, application: string): Promise<string> {
  const { state, reason } = (await listPrograms.run(admin, {})).programs.find(({ name }) =>
    name === application
  )!;
  return `${state}: ${reason}`;
}

Deno.test("deleting a user closes that user's connections, expires their tokens and pauses their applications, as the plan lists", async () => {
  using admin = connect("admin");
  using dev = connect("dev");
  await deploy(admin, "dev");
  await eventually(() => assert.match(shared.broker.stderr, /User:dev.*deploy application dev/));
  const { tokenId } = await createDelegationToken.run(dev, { owner: "User:dev" });
  await dev.refresh([]);
  const connection = await dev.connectionTo(1);

  const plan = await deleteUser.preview(admin, { user: "dev" });
  const [deletion, pause] = plan.changes.map(changeText);
  assert.match(deletion!, new RegExp(`^delete user dev closes \\d+ connections.*expires token ${tokenId}`));
  assert.equal(pause, "change program dev pause, because it runs as dev");

  await deleteUser.run(admin, { user: "dev" }, { ifPlan: plan.id });
  await until(() => connection.closed, "the end of the connection");
  assert.deepEqual((await admin.sendToAny(describeDelegationToken, { owners: null })).tokens, []);
  await createUser.run(admin, { user: "dev", password: "another person" });
  assert.equal(await stateOf(admin, "dev"), "paused: null");
});

Deno.test("a deployed application fails once the last SCRAM credential of its user is deleted through the Kafka API", async () => {
  using admin = connect("admin");
  await deploy(admin, "ops");
  await deleteCredential(admin, "ops", "SCRAM-SHA-512");
  assert.equal((await admin.sendToAny(describeDelegationToken, { owners: null })).tokens.length, 1);
  await deleteCredential(admin, "ops", "SCRAM-SHA-256");
  await eventually(async () =>
    assert.match(await stateOf(admin, "ops"), /^failing: User:ops has been deleted/)
  );
});

Deno.test("deleting a user succeeds when that same user sends the request", async () => {
  using admin = connect("admin");
  await createUser.run(admin, { user: "leaver", password: "leaver" });
  using leaver = connect("leaver");
  await deleteUser.run(leaver, { user: "leaver" });
});
