/** Topic policies as an operator and a team meet them: in commands, cluster files, REST and automatic creation. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { runCommand } from "../../harness/command.ts";
import { startTeam } from "../../harness/permissions/team.ts";

Deno.test("a team gets the broken rule from commands and REST, and cannot lift its policy", async () => {
  await using cluster = await startTeam();
  const { admin, team, rest } = cluster;
  await admin.succeed("config set topic.policy.shop.=max.topics=2,retention.ms=1h..7d --all-brokers");
  await assert.rejects(
    team.succeed("topic create shop.a -c retention.ms=-1"),
    /the rule is retention.ms=1h..7d/,
  );
  await assert.rejects(team.succeed("config set retention.ms=8d --topic shop.orders"), /retention.ms=1h..7d/);
  await team.succeed("topic create shop.a");
  const response = await rest.request("POST", "/topics/shop.b", { body: {} });
  assert.equal(response.status, 403);
  assert.match(await response.text(), /violates topic.policy.shop.: the rule is max.topics=2/);
  for (const change of ["topic.policy.shop.", "topic.policy.shop.b=max.topics=9"]) {
    await assert.rejects(team.succeed(`config set ${change} --all-brokers`), /authoriz|permission/i);
  }
  await assert.rejects(
    team.succeed("config set topic.policy.shop.=max.topics=9 --topic shop.a"),
    /Unknown topic config/,
  );
  await assert.rejects(team.succeed("topic create shop.b"), /max.topics=2/);
});

Deno.test("a refused automatic creation fails at once with POLICY_VIOLATION, and the log names the rule", async () => {
  await using cluster = await startTeam();
  await cluster.admin.succeed("config set topic.policy.shop.=max.topics=1 --all-brokers");
  await assert.rejects(cluster.client.topic("shop.a", { allowAutoCreate: true }), {
    code: ErrorCode.POLICY_VIOLATION,
    message: /a topic policy forbids its automatic creation/,
  });
  assert.match(cluster.log.join("\n"), /refused to create a topic automatically.*shop\.a.*max\.topics=1/);
});

Deno.test("a policy for all topics leaves the cluster's own topics alone, but not a client that uses such a name", async () => {
  await using cluster = await startTeam();
  const { admin, team, rest } = cluster;
  await admin.succeed("acl add shop all topic:_*");
  await admin.succeed(
    "config set topic.policy.=max.topics=2,cleanup.policy=delete,retention.ms=..7d --all-brokers",
  );
  for (const name of ["_schemas", "__consumer_offsets", "__other"]) {
    await assert.rejects(
      team.succeed(`topic create ${name} -c cleanup.policy=compact`),
      /violates topic.policy.:/,
    );
  }
  await team.succeed("produce shop.orders", "a\n");
  await team.succeed("consume shop.orders -g shop.app --from start --exit");
  await rest.done("POST", "/subjects/shop.orders-value/versions", { schema: '"string"' });
  await team.succeed("topic create shop.second");
  await assert.rejects(admin.succeed("topic create __other"), /max.topics=2/);
});

Deno.test("a cluster file sets and exports a policy, and can raise a limit and use it at once", async () => {
  await using cluster = await startTeam();
  const { admin } = cluster;
  const policy = (most: number) =>
    `configs: { topic.policy.shop.: [max.partitions=${most}, retention.ms=..${most}w] }\n`;
  const topics = "topics: { shop.orders: { partitions: 2, configs: { retention.ms: 2w } }, shop.a: {} }\n";
  await admin.succeed("apply -", policy(1));
  const exported = await admin.output("export --only configs");
  assert.match(exported, /topic.policy.shop.: max.partitions=1,retention.ms=..1w/);
  assert.doesNotMatch(await admin.output("apply - --plan", exported), /policy/);
  await assert.rejects(admin.succeed("apply - --plan", policy(1) + topics), /violates topic.policy.shop./);
  const preview = await admin.run("apply - --plan", policy(3) + topics);
  assert.match(preview.stdout + preview.stderr, /not checked: the topic policies that this file changes/);
  await admin.succeed("apply -", policy(3) + topics);
  await assert.rejects(admin.succeed("topic create shop.b"), /max.partitions=3, and the prefix would have 4/);
});

Deno.test("a node refuses a policy among its static configs, and names the replacement of Kafka's policy classes", async () => {
  const refusalOf = async (setting: string) => {
    const { code, stderr } = await runCommand(["broker", "--check", "--set", setting]);
    assert.notEqual(code, 0);
    return stderr;
  };
  assert.match(await refusalOf("topic.policy.shop.=max.topics=1"), /is a dynamic config/);
  for (const name of ["create.topic.policy.class.name", "alter.config.policy.class.name"]) {
    assert.match(await refusalOf(`${name}=com.example.Policy`), /topic\.policy\.PREFIX/);
  }
});

Deno.test("a worker does not start if a policy forbids its dead-letter topic", async () => {
  await using cluster = await startTeam();
  await cluster.admin.succeed("config set topic.policy.dlq.=max.topics=0 --all-brokers");
  await assert.rejects(
    cluster.team.succeed(`work shop.orders --exit --post ${cluster.httpUrl}`),
    /cannot start a worker.*max.topics=0/,
  );
});
