/** A mistyped word or an empty list never makes a command change more than it names. */

import assert from "node:assert/strict";
import { connect } from "../../../src/package/client/client.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

let node: TestNode;
Deno.test.beforeAll(async () => {
  node = await startNode({
    ...REST_CONFIGS,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "offsets.topic.num.partitions": 1,
  });
});
Deno.test.afterAll(async () => await node[Symbol.asyncDispose]());

const sluice = commands(() => node).run;

async function done(line: string) {
  const { code, stdout, stderr } = await sluice(line);
  assert.equal(code, 0, `${line}: ${stderr}`);
  return stdout;
}

Deno.test("a command with an unexpected argument changes nothing", async () => {
  await done("topic create kept -c retention.ms=365d -c cleanup.policy=compact");
  await done("config set --group kept errors.deadletterqueue.topic.name=dlq.old");
  await done("config set --all-brokers log.retention.ms=365d");
  await done("quota add --for kept producer_byte_rate=1000");
  const state = async () => [await done("export"), await node.rest.done("GET", "/config")];
  const before = await state();
  const file = await Deno.makeTempFile();
  await Deno.writeTextFile(file, '{"version":1,"partitions":[]}');
  for (
    const line of [
      "config set retention.ms 90d --topic kept",
      "config set retention.ms=7 d --topic kept",
      "config set cleanup.policy compact --topic kept",
      "config set log.retention.ms 2d --all-brokers",
      "config set errors.deadletterqueue.topic.name dlq.new --group kept",
      "topic alter kept -c retention.ms 90d",
      "topic alter kept -d retention.ms 90d",
      "quota add --for kept producer_byte_rate 5",
      "quota remove --for kept producer_byte_rate 1000",
      `cluster reassign --cancel -f ${file}`,
      "schema compatibility  --to NONE",
      "schema mode  --to READONLY",
    ]
  ) {
    const { code, stderr } = await sluice(line);
    assert.equal(code, 2, `${line}: ${stderr}`);
  }
  await Deno.remove(file);
  await using kafka = await connect(bootstrapOf(node.address));
  await assert.rejects(kafka.admin.removeQuota({ user: "kept", names: [] }), /at least 1/);
  await assert.rejects(kafka.admin.upgradeFeatures({ levels: [] }), /at least 1/);
  assert.deepEqual(await state(), before);
  await done("config set retention.ms cleanup.policy --topic kept");
  await done("quota remove --for kept producer_byte_rate consumer_byte_rate");
});

Deno.test("removing an allow ACL keeps the matching deny ACL, and vice versa", async () => {
  for (const [removed, left] of [["deny", "allow"], ["allow", "deny"]]) {
    await done("acl add both write topic:t");
    await done("acl add both write topic:t --deny");
    await done(`acl remove both write topic:t --${removed}`);
    assert.equal(await done("acl list --for both"), `both\t${left}\twrite\ttopic:t\t*\n`);
  }
});

Deno.test("a failed mutating command with -o json prints JSON outcomes, even if it fails before planning", async () => {
  await done("topic create short -p 2");
  await done("produce short --partition 0 --value a");
  const outcomes = async (line: string) => {
    const { code, stdout } = await sluice(`${line} -o json`);
    assert.equal(code, 1, line);
    return JSON.parse(stdout).map((one: Record<string, string>) => `${one["name"]} ${one["outcome"]}`);
  };
  assert.deepEqual(await outcomes("topic trim short --before 1"), ["short-0 skipped", "short-1 refused"]);
  assert.equal(await done("consume short --from start --exit"), "a\n");
  for (
    const line of ["topic trim none --before 1", "user delete nobody", "group delete none --topic short"]
  ) {
    assert.deepEqual(await outcomes(line), []);
  }
});

Deno.test("a plan id changes when a value that the plan writes but does not display changes", async () => {
  await done("topic create covered");
  await done("user create covered --new-password-file " + import.meta.filename);
  await using kafka = await connect(bootstrapOf(node.address));
  const offset = { group: "covered", topic: "covered", partition: 0, offset: 0, metadata: "a" };
  const acl = { user: "covered", operations: ["read"], resources: ["topic:a"] };
  const cases: [name: string, input: object, other: object][] = [
    ["createUser", { user: "new", password: "a" }, { password: "b" }],
    ["setPassword", { user: "covered", password: "a" }, { password: "b" }],
    ["setPassword", { user: "covered", password: "a" }, { iterations: 8_000 }],
    [
      "alterClusterConfigs",
      { configs: { "my.secret": "a" }, force: true },
      { configs: { "my.secret": "b" } },
    ],
    ["importOffsets", { offsets: [offset] }, { offsets: [{ ...offset, metadata: "b" }] }],
    ["importOffsets", { offsets: [offset] }, { offsets: [{ ...offset, type: "share" }] }],
    ["removeAcls", acl, { resources: ["any"] }],
    ["electLeaders", { type: "preferred" }, { type: "unclean" }],
  ];
  for (const [name, input, other] of cases) {
    const idOf = async (given: object) => (await kafka.admin.plan(name as never, given as never)).id;
    assert.equal(await idOf(input), await idOf(input), name);
    assert.notEqual(await idOf({ ...input, ...other }), await idOf(input), name);
  }
  const path = "/subjects/covered/versions";
  const { id } = await node.rest.done("POST", `${path}?plan=true`, { schema: '"int"' });
  const send = async (schema: string) =>
    (await node.rest.ask("POST", `${path}?ifPlan=${id}`, { body: { schema } })).status;
  assert.deepEqual([await send('"string"'), await send('"int"')], [409, 200]);
});

Deno.test("removing one user's ACL keeps the ACL of a principal with a similar name", async () => {
  const principals = async () =>
    (await node.rest.done("GET", "/acls?resources=topic:alike")).acls
      .map(({ principal }: { principal: string }) => principal).sort();
  for (const user of ["User:User:app", "app"]) await done(`acl add ${user} read topic:alike`);
  await done("acl remove User:User:app read topic:alike");
  assert.deepEqual(await principals(), ["User:app"]);
  await done("acl add User:Group:app read topic:alike");
  const remove = (user: string) =>
    node.rest.ask("DELETE", `/acls?user=${user}&operations=read&resources=topic:alike&exact=true`);
  for (const user of ["app", "Group:app"]) assert.equal((await remove(user)).status, 404);
  assert.equal((await remove("User:app")).status, 200);
  assert.deepEqual(await principals(), ["User:Group:app"]);
});
