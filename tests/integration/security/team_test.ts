/** A team with permissions only on its own prefix can do its work, and that work logs no denial. */

import assert from "node:assert/strict";
import { startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";

const SETUP = `
topics: { shop.orders: {} }
users: { shop: { password: secret } }
groups:
  shop.retired: { configs: { share.auto.offset.reset: earliest } }
  web.workers: { configs: { share.auto.offset.reset: earliest } }
acls: [{ user: shop, operations: [all], resources: ["topic:shop.*", "group:shop.*"] }]
`;

async function startTeam() {
  const broker = await startBroker({
    http: "127.0.0.1:0",
    args: ["--users", fileWith("users", "admin:secret")],
    configs: {
      "super.users": "User:admin",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "group.initial.rebalance.delay.ms": 0,
      "offsets.topic.num.partitions": 1,
    },
  });
  const as = (user: string) =>
    commands(broker, { flags: ["--user", user], env: { SLUICE_PASSWORD: "secret" } });
  await as("admin").succeed("apply -", SETUP);
  return {
    broker,
    admin: as("admin"),
    team: as("shop"),
    [Symbol.asyncDispose]: () => broker[Symbol.asyncDispose](),
  };
}

function fileWith(name: string, text: string): string {
  const path = `${temporaryDirectory()}/${name}`;
  Deno.writeTextFileSync(path, text);
  return path;
}

Deno.test("a team's permitted commands log no denial, and a refused one does", async () => {
  await using cluster = await startTeam();
  const { broker, admin, team } = cluster;
  await team.succeed("produce shop.orders", "a\n");
  await team.succeed("topic describe shop.orders");
  await team.succeed("consume shop.orders -g shop.app --from start --exit");
  await team.succeed("group list");
  await team.succeed("group describe shop.app");
  await team.succeed(
    "apply - --prune --scope shop.* --yes",
    "groups: { shop.workers: { configs: { share.auto.offset.reset: earliest } } }",
  );
  const exported = (await admin.succeed("export --only groups")).stdout;
  assert.deepEqual(exported.match(/\w+\.\w+(?=:$)/gm), ["shop.workers", "web.workers"]);
  await assert.rejects(team.succeed("topic describe web.clicks"));
  const { stderr } = await broker.stop();
  const denials = stderr.split("\n").filter((line) => line.includes("denied an unauthorized request"));
  assert.deepEqual([...new Set(denials.map((line) => JSON.parse(line).resource))], ["TOPIC:web.clicks"]);
});

Deno.test("a team's cluster file is checked against the compatibility level that its subjects inherit", async () => {
  await using cluster = await startTeam();
  const { broker, admin, team } = cluster;
  const apply = `apply - --registry ${broker.httpUrl}`;
  const fileOf = (type: string) =>
    `schemas: { shop.orders-value: { file: ${fileWith("order.avsc", `"${type}"`)} } }`;
  await team.succeed(apply, fileOf("string"));
  await assert.rejects(team.succeed(`${apply} --plan`, fileOf("long")), /compatible/);
  await admin.succeed(apply, 'schemas: { "*": { compatibility: NONE } }');
  await team.succeed(apply, fileOf("long"));
});
