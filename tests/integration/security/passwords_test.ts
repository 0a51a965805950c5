/** A password goes only to the service that it is for, and `apply` sees every password of a user. */

import assert from "node:assert/strict";
import { setCredential } from "../../../src/client/admin/access/users.ts";
import { passwordLogin } from "../../../src/common/security/sasl/login_choice.ts";
import { SCRAM_MECHANISMS } from "../../../src/common/security/sasl/scram/scram_keys.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { Rest } from "../../harness/rest.ts";

const shared = sharedBroker({
  configs: {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
    "cluster.first.users": "admin:a",
  },
});

const asAdmin = commands(shared, { flags: ["--user", "admin"], env: { SLUICE_PASSWORD: "a" } }).run;

/** A schema registry without logins, which keeps each request with the login that it had. */
function mockRegistry(schemas: unknown = [{ subject: "mine-value", version: 1, id: 1, schema: '"int"' }]) {
  const asked: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ method, url, headers }) => {
    const login = atob(headers.get("authorization")?.replace("Basic ", "") ?? "");
    asked.push(`${method} ${new URL(url).pathname} ${login}`.trimEnd());
    if (new URL(url).pathname === "/schemas") return Response.json(schemas);
    return Response.json(method === "GET" ? ["mine-value", "secret-value"] : [1]);
  });
  return {
    url: `http://127.0.0.1:${server.addr.port}`,
    asked,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

Deno.test("the dashboard enforces its user's ACLs on schema registry requests, and never sends the password to the registry", async () => {
  const file = `topics: { mine: , secret: }
users: { guest: { password: g } }
acls: [{ user: guest, operations: read, resources: "topic:mine" }]`;
  assert.equal((await asAdmin(["apply", "-"], file)).code, 0);
  await using registry = mockRegistry();
  await using dashboard = await startDashboard([
    "-b",
    bootstrapOf(shared.address),
    "--login",
    "--registry",
    registry.url,
  ]);
  const guest = new Rest(dashboard.url, "guest:g");
  assert.deepEqual(await guest.done("GET", "/subjects"), ["mine-value"]);
  const { endOffset, sizeBytes } = await guest.done("GET", "/topics/mine/partitions/0");
  assert.deepEqual([endOffset, sizeBytes], [0, null], "a size that the user may not see is unknown");
  for (
    const [method, path] of [
      ["DELETE", "/subjects/mine-value"],
      ["GET", "/subjects/secret-value/versions"],
      ["PUT", "/config"],
    ] as const
  ) {
    const { status, body } = await guest.ask(method, path, method === "PUT" ? { body: {} } : {});
    assert.deepEqual([status, body.error_code], [403, 40301], path);
  }
  await new Rest(dashboard.url, "admin:a").done("DELETE", "/subjects/mine-value");
  assert.deepEqual(registry.asked, ["GET /subjects", "DELETE /subjects/mine-value"]);
});

Deno.test("schema list does not send the broker password to a schema registry that requires no authentication", async () => {
  await using registry = mockRegistry();
  await asAdmin(["schema", "list", "--registry", registry.url]);
  assert.equal(registry.asked[0], "GET /schemas");
});

Deno.test("schema.registry.basic.auth.user.info in a client config authenticates requests to the schema registry", async () => {
  await using registry = mockRegistry();
  const path = `${temporaryDirectory()}/client.properties`;
  Deno.writeTextFileSync(
    path,
    `schema.registry.url=${registry.url}\nschema.registry.basic.auth.user.info=KEY:pw\n`,
  );
  const { code, stderr } = await runCommand(["schema", "list", "--config", path, "--timeout", "30s"]);
  assert.deepEqual([code, stderr, registry.asked[0]], [0, "", "GET /schemas KEY:pw"]);
});

Deno.test("schema list reports an invalid response if the registry's GET /schemas entries have no subject", async () => {
  await using registry = mockRegistry(["mine-value"]);
  const { stderr } = await asAdmin(["schema", "list", "--registry", registry.url]);
  assert.match(stderr, /invalid response of the registry to GET \/schemas/);
});

Deno.test("apply detects and resets a password that differs from the cluster file for only one SCRAM mechanism", async () => {
  const file = "users: { carol: { password: from-the-file } }";
  const login = passwordLogin("SCRAM-SHA-256", { user: "admin", password: "a" }, denoPlatform());
  using cluster = clientOf([shared.address], { login });
  await asAdmin(["apply", "-"], file);
  for (const mechanism of SCRAM_MECHANISMS) {
    assert.equal((await asAdmin(["apply", "-", "--plan"], file)).stdout, "");
    await setCredential(cluster, "carol", { mechanism, password: "by hand", iterations: 4096 });
    assert.equal((await asAdmin(["apply", "-"], file)).stdout, "change\tuser\tcarol\tnew password\n");
  }
});
