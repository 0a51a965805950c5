/** What a plan shows is what it does, on every way in: commands, REST and `kafka.admin`. */

import assert from "node:assert/strict";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { addAcls } from "../../../src/tools/admin/access/acls.ts";
import { parseResource } from "../../../src/tools/admin/access/resource.ts";
import { carryOut } from "../../../src/tools/admin/plan.ts";
import { deleteTopic } from "../../../src/tools/admin/topics/delete.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { connect } from "../../../src/package/client/client.ts";
import { createPartitions } from "../../../src/common/protocol/messages/37_create_partitions.ts";
import { AclOperation } from "../../../src/common/security/acl/names.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { checkPlansOfFiles, checkResultsOfFailures } from "../../harness/plan_properties.ts";
import { startNode, type TestNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";
import { alterQuota } from "../../../src/client/admin/access/quotas.ts";

const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

let node: TestNode;
Deno.test.beforeAll(async () => {
  node = await startNode({
    ...REST_CONFIGS,
    ...AUTHORIZER,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
  });
});
Deno.test.afterAll(async () => await node[Symbol.asyncDispose]());

const sluice = commands(() => node).run;

async function done(line: string, input = "") {
  const result = await sluice(line, input);
  assert.equal(result.code, 0, result.stderr);
  return result;
}

const offsetsOf = async (group: string) =>
  (await node.rest.done("GET", `/consumer-groups/${group}`)).partitions
    .map((one: Record<string, unknown>) => `${one["topic"]}-${one["partition"]}@${one["committedOffset"]}`);

Deno.test("applying a random cluster file to a random cluster makes exactly the changes that its plan lists", () =>
  checkPlansOfFiles(node.address, 8));

Deno.test("when a request of a multi-step admin operation fails, the result lists exactly the changes that were made", () =>
  checkResultsOfFailures(node.address, 12));

Deno.test("the CLI, cluster files and the admin client refuse to change or delete internal topics without force", async () => {
  await done("produce guarded", "one\n");
  await done("group reset guard --topic guarded --to 1");
  await node.rest.done("POST", "/subjects/guarded-value/versions", { schema: '"int"' });
  await using kafka = await connect(bootstrapOf(node.address));
  for (const topic of ["__consumer_offsets", "_schemas"]) {
    for (
      const line of [
        `topic delete ${topic}`,
        `topic trim ${topic} --before end`,
        `topic alter ${topic} --partitions 9`,
        `config set cleanup.policy=delete --topic ${topic}`,
      ]
    ) {
      const { code, stderr } = await sluice(line);
      assert.deepEqual([code, /it is internal[^]*--force/.test(stderr)], [1, true], `${line}: ${stderr}`);
    }
    const file = `topics: { ${topic}: { configs: { cleanup.policy: delete } } }`;
    assert.match((await sluice("apply -", file)).stderr, /it is internal/);
    await node.rest.refused(403, "DELETE", `/topics/${topic}`);
    await assert.rejects(kafka.admin.deleteTopic({ topic }), /it is internal/);
  }
  assert.match((await done("topic delete _sch* --yes")).stderr, /_schemas is left out/);
  assert.match((await done("topic delete _schemas --force --dry-run")).stdout, /^delete\ttopic\t_schemas/);
  assert.deepEqual(
    [await offsetsOf("guard"), await node.rest.done("GET", "/subjects")],
    [["guarded-0@1"], ["guarded-value"]],
  );
});

Deno.test("lowering retention.ms succeeds with a data loss warning, and the plan's JSON has the risk 'data'", async () => {
  await done("topic create kept");
  const file = "topics: { kept: { configs: { retention.ms: 7 } } }";
  const warning =
    /^warning: topic kept: retention.ms is lowered from 7d to 7 ms, which deletes older records/;
  assert.equal(JSON.parse((await done("apply - --plan -o json", file)).stdout)[0].risk, "data");
  for (const line of ["apply - --plan", "config set retention.ms=7 --topic kept --dry-run", "apply -"]) {
    assert.match((await done(line, file)).stderr, warning);
  }
  assert.match(
    (await sluice("topic alter absent -c retention.ms=7")).stderr,
    /^sluice topic alter: cannot change topic/,
  );
  assert.equal((await done("config set retention.ms=30d --topic kept")).stderr, "");
  assert.match((await done("config set retention.ms --topic kept")).stderr, /lowered from 30d to 7d/);
  assert.equal((await done("config set log.retention.ms=8d --all-brokers --dry-run")).stderr, "");
  assert.match(
    (await done("config set log.retention.ms=6d --all-brokers --dry-run")).stderr,
    /lowered from 7d to 6d/,
  );
  const setLag = async (lag: string) =>
    (await done(`config set min.compaction.lag.ms=${lag} --topic kept`)).stderr;
  assert.deepEqual([await setLag("60d"), await setLag("30d")], ["", ""]);
  assert.match((await done("topic alter kept -c cleanup.policy=compact")).stderr, /gains compact/);
  assert.match(await setLag("1h"), /lowered from 30d to 1h, which deletes the replaced records/);
});

Deno.test("a plan refuses a password that looks like a variable, and warns about an ACL that can never match", async () => {
  for (const text of ["$DAVE", "$(cat secret)", "'%DAVE%'", "'{{ dave }}'"]) {
    const { code, stderr } = await sluice("apply - --plan", `users:\n  dave:\n    password: ${text}\n`);
    assert.equal(code, 2);
    assert.match(stderr, /users.dave.password: the text looks like a variable/);
  }
  for (const [operation, resource] of [["write", "group:g"], ["read", "topic:a*b"], ["read", "topic:a b"]]) {
    const file = `acls: [{ user: dave, operations: ${operation}, resources: "${resource}" }]`;
    assert.match((await done("apply - --plan", file)).stderr, /this ACL can never match/);
  }
});

Deno.test("apply --plan refuses an ACL with an invalid host range, and export reports each topic that it omits", async () => {
  const file = "acls: [{ user: x, operations: read, resources: 'topic:t', host: 10.0.0.0/33 }]";
  assert.match((await sluice("apply - --plan", file)).stderr, /invalid host "10.0.0.0\/33"/);
  await done("topic create __mine");
  assert.match((await done("export")).stderr, /topic "__mine" is not exported/);
  await done("topic delete __mine");
});

Deno.test("apply warns about a per-broker config override that stays unchanged, and --prune resets a subject's compatibility", async () => {
  const file = `configs: { log.cleaner.backoff.ms: 2000 }\nschemas: { drifted: { schema: '"int"' } }`;
  assert.equal((await done("apply -", file)).stderr, "");
  await node.rest.done("POST", "/subjects/drifted/versions", { schema: '"long"' });
  await node.rest.done("PUT", "/config/drifted", { compatibility: "NONE" });
  await done("config set log.cleaner.backoff.ms=3000 --broker 1");
  const { stdout, stderr } = await done("apply - --plan --prune --scope drifted", file);
  assert.equal(stdout, "change\tschema\tdrifted\tcompatibility: NONE -> default\n");
  assert.match(stderr, /broker 1 has a value of its own[^]*the registry has version 2, which is newer/);
});

Deno.test("apply --prune --scope keeps a prefixed ACL that also covers names outside the scope", async () => {
  await done("acl add erin read topic:team topic:team* topic:team-a*");
  const pruned = async (scope: string) =>
    (await done(`apply - --plan --prune --scope ${scope}`, "acls:")).stdout.match(/topic:\S+/g)?.sort();
  assert.deepEqual(await pruned("team"), ["topic:team"]);
  assert.deepEqual(await pruned("team-*"), ["topic:team-a*"]);
  assert.deepEqual(await pruned("team*"), ["topic:team", "topic:team*", "topic:team-a*"]);
});

Deno.test("apply --scope warns about a pattern that matches nothing, and about declared resources outside the scope", async () => {
  const said = async (scope: string, file: string) =>
    (await done(`apply - --plan --prune --scope ${scope}`, file)).stderr;
  await done("topic create ours-a");
  assert.match(await said("topic:ours-*", "topics:"), /--scope "topic:ours-\*" matches nothing/);
  assert.doesNotMatch(await said("ours-* --scope ours-?", "topics:"), /matches nothing/);
  const fileOf = (team: string) =>
    `acls: [{ user: ours-app, operations: read, resources: "topic:${team}-a" }]\n` +
    `quotas: [{ user: ${team}-app, clientId: ours-x, limits: { producer_byte_rate: 1MiB } }]`;
  assert.match(
    await said("ours-*", fileOf("theirs")),
    /a quota belongs to "theirs-app"[^]*an ACL on topic:theirs-a belongs to "theirs-a"/,
  );
  assert.doesNotMatch(await said("ours-*", fileOf("ours")), /--scope/);
});

Deno.test("removing a deny ACL is reported as granting access, not as a lockout", async () => {
  await done("acl add fred read topic:denied --deny");
  for (
    const line of ["acl remove fred read topic:denied --dry-run", "apply - --plan --prune --scope denied"]
  ) {
    const { stderr } = await done(line, "acls:");
    assert.match(stderr, /without this deny, the user may get access/);
    assert.doesNotMatch(stderr, /lock out/);
  }
  assert.equal((await done("acl remove fred read topic:denied --deny --dry-run")).stderr, "");
});

Deno.test("a dry run with piped output warns on stderr about changes that lose data or may lock users out", async () => {
  await done("topic create doomed");
  assert.equal((await done("topic delete doomed --dry-run")).stderr, "warning: loses data: topic doomed\n");
  for (const line of ["acl add * all cluster --deny", "config set max.connections=1 --all-brokers"]) {
    assert.match((await done(`${line} --dry-run`)).stderr, /^warning: may lock out: /m);
  }
});

Deno.test("with allow.everyone.if.no.acl.found, the plan for the first ACL of a resource reports a lockout risk", async () => {
  await using open = await startNode({
    ...REST_CONFIGS,
    ...AUTHORIZER,
    "allow.everyone.if.no.acl.found": true,
  });
  const acl = (resource: string) => ({ user: "ann", operations: ["read"], resources: [resource] });
  await open.rest.done("POST", "/acls", { ...acl("topic:shop-*"), user: "ben" });
  const riskOf = async ({ rest }: TestNode, resource: string) =>
    (await rest.done("POST", "/acls?plan=true", acl(resource))).changes[0].risk;
  assert.deepEqual(
    [
      await riskOf(open, "topic:bills"),
      await riskOf(open, "topic:shop-1"),
      await riskOf(node, "topic:bills"),
    ],
    ["access", undefined, undefined],
  );
});

Deno.test("a partly refused batch of ACLs reports which ACLs were created", async () => {
  using cluster = clientOf([node.address]);
  const send = cluster.sendToController.bind(cluster);
  // The controller refuses a creation without a name, and makes the others.
  cluster.sendToController = (api, request) => {
    const { creations } = request as unknown as { creations: { resourceName: string }[] };
    creations[1]!.resourceName = "";
    return send(api, request);
  };
  const input = {
    user: "half",
    operations: [AclOperation.READ],
    resources: ["topic:a", "topic:b", "topic:c"].map(parseResource),
  };
  const error = await addAcls.run(cluster, input).catch((error) => error);
  assert.match(error.message, /of 3 changes, 2 were made/);
  assert.deepEqual(error.changes.map(({ outcome }: { outcome: string }) => outcome), [
    "done",
    "refused",
    "done",
  ]);
  assert.equal((await node.rest.done("GET", "/acls?user=half")).acls.length, 2);
});

Deno.test("a request with ifPlan is refused and returns the new plan if the cluster state has changed since planning", async () => {
  await done("produce stale", "a\nb\nc\nd\n");
  await done("group reset staler --topic stale --to 1");
  const [path, body] = ["/consumer-groups/staler/reset", { to: "latest" }];
  const plan = await node.rest.done("POST", `${path}?plan=true`, body);
  assert.deepEqual(plan.changes, [{
    action: "change",
    kind: "offset",
    name: "staler stale-0",
    details: ["1 -> 4", "3 skipped"],
    effects: [{ kind: "records-skipped", amount: 3 }],
    risk: "data",
    outcome: "planned",
  }]);
  await done("produce stale", "e\n");
  const { plan: newer } = await node.rest.refused(409, "POST", `${path}?ifPlan=${plan.id}`, { body });
  assert.deepEqual([newer.changes[0].details[0], await offsetsOf("staler")], ["1 -> 5", ["stale-0@1"]]);
  const deletion = await node.rest.done("DELETE", "/consumer-groups/staler?plan=true");
  await node.rest.done("POST", `${path}?ifPlan=${plan.id}`, plan.input);
  await node.rest.refused(409, "DELETE", `/consumer-groups/staler?ifPlan=${deletion.id}`);
  assert.deepEqual(await offsetsOf("staler"), ["stale-0@4"]);

  await using kafka = await connect(bootstrapOf(node.address));
  const { id } = await kafka.admin.plan("deleteTopic", { topic: "stale" });
  const configs = { configs: { "retention.ms": 1_000 } };
  const ofConfigs = await node.rest.done("PATCH", "/topics/stale?plan=true", configs);
  await done("topic delete stale");
  await done("topic create stale");
  await assert.rejects(kafka.admin.deleteTopic({ topic: "stale" }, { ifPlan: id }), /has changed since/);
  await node.rest.done("GET", "/topics/stale");
  await node.rest.refused(409, "PATCH", `/topics/stale?ifPlan=${ofConfigs.id}`, { body: configs });
});

Deno.test("executing a topic deletion plan after the topic was recreated is refused and keeps the new topic", async () => {
  await done("topic create late");
  using cluster = clientOf([node.address]);
  const plan = await deleteTopic.plan(cluster, { topic: "late" });
  await done("topic delete late");
  await done("produce late", "kept\n");
  const [result] = await carryOut(cluster, plan);
  assert.equal(result!.outcome, "refused");
  assert.match(result!.error!.message, /there is no such topic/);
  await node.rest.done("GET", "/topics/late");
});

Deno.test("a topic PATCH with a refused partition count skips its config change; a valid PATCH logs old and new values", async () => {
  await done("topic create halved -p 2 -c retention.ms=1000");
  const body = { partitions: 1, configs: { "retention.ms": 2000 } };
  const { body: problem } = await node.rest.ask("PATCH", "/topics/halved", { body });
  assert.deepEqual(problem.changes.map(({ outcome }: { outcome: string }) => outcome), [
    "skipped",
    "refused",
  ]);
  await node.rest.done("PATCH", "/topics/halved", { ...body, partitions: 3 });
  assert.ok(node.log.some((line) => /topic:halved.*retention.ms: 1000 -> 2000/.test(line)));
});

Deno.test("a topic PATCH whose CreatePartitions fails reports and logs only the completed config change", async () => {
  await done("topic create raced -p 2 -c retention.ms=1000");
  const send = Cluster.prototype.sendToController;
  // Somebody else adds the partitions between the check and the change.
  Cluster.prototype.sendToController = async function (this: Cluster, api, request) {
    if (api.key === createPartitions.key && !(request as { validateOnly?: boolean }).validateOnly) {
      Cluster.prototype.sendToController = send;
      await done("topic alter raced -p 3");
    }
    return await send.call(this, api, request);
  } as typeof send;
  try {
    const body = { partitions: 3, configs: { "retention.ms": 2000 } };
    const { body: problem } = await node.rest.ask("PATCH", "/topics/raced", { body });
    assert.match(problem.detail, /of 2 changes, 1 was made/);
  } finally {
    Cluster.prototype.sendToController = send;
  }
  const logged = node.log.filter((line) => /a client changed.*raced/.test(line)).join("\n");
  assert.match(logged, /"retention.ms: 1000 -> 2000"/);
  assert.equal(logged.match(/CreatePartitions/g)?.length, 1, "only the other client has added partitions");
});

Deno.test("with -o json, a refused cluster file and a refused dry run print an empty JSON array", async () => {
  await done("topic create wide -p 3");
  for (const line of ["apply -", "apply - --plan", "topic trim absent --before end --dry-run"]) {
    const { code, stdout, stderr } = await sluice(`${line} -o json`, "topics: { wide: { partitions: 1 } }");
    assert.notEqual(code, 0);
    assert.equal(stdout.trim(), "[]", stderr);
  }
});

Deno.test("apply --plan refuses a multi-line password file, and does not warn about an escaped asterisk in an ACL resource", async () => {
  const warnings = async (file: string) => (await done("apply - --plan", file)).stderr;
  const folder = Deno.makeTempDirSync();
  try {
    const file = `users: { erin: { password: { file: "${folder}/pw" } } }`;
    Deno.writeTextFileSync(`${folder}/pw`, "secret\r\n\r\n");
    await warnings(file);
    Deno.writeTextFileSync(`${folder}/pw`, "secret\r\nurl: x\r\n");
    await assert.rejects(warnings(file), /users.erin.password: the password has several lines/);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
  const acl = (resource: string) =>
    warnings(`acls: [{ user: erin, operations: read, resources: '${resource}' }]`);
  assert.match(await acl("group:x\\*"), /^(not in the file, .*\n)?$/);
  for (const one of ["topic:x\\*", "group:x**", "group:a*b\\*"]) {
    assert.match(await acl(one), /can never match/);
  }
});

Deno.test("topic create with one existing and one new topic exits with 1 and reports the topic that it created", async () => {
  await done("topic create twice");
  const { code, stderr } = await sluice("topic create twice once");
  assert.equal(code, 1);
  assert.match(stderr, /^done: create topic once\nsluice topic create: cannot create topic "twice"/);
});

Deno.test("apply and apply --plan refuse to change a subject in READONLY mode", async () => {
  const file = (type: string) => `topics: { beside: {} }\nschemas: { frozen: { schema: '"${type}"' } }`;
  await node.rest.done("POST", "/subjects/frozen/versions", { schema: '"int"' });
  await node.rest.done("PUT", "/mode/frozen", { mode: "READONLY" });
  for (const line of ["apply - --plan", "apply -"]) {
    const { code, stdout, stderr } = await sluice(line, file("long"));
    assert.deepEqual([code, stdout], [1, ""]);
    assert.match(stderr, /schemas.frozen: cannot change subject "frozen": its mode is READONLY/);
  }
  assert.equal((await done("apply -", file("int"))).stdout, "create\ttopic\tbeside\t\n");
});

Deno.test("deleting a subject with the unsupported plan or ifPlan parameter gets 400 and keeps the subject", async () => {
  await node.rest.done("POST", "/subjects/unplanned/versions", { schema: '"int"' });
  for (const query of ["plan=true", "ifPlan=1"]) {
    assert.equal((await node.rest.ask("DELETE", `/subjects/unplanned?${query}`)).status, 400);
  }
  assert.deepEqual(await node.rest.done("GET", "/subjects/unplanned/versions"), [1]);
});

Deno.test("REST schema registration and compatibility changes support dry runs with plan=true", async () => {
  const [path, schema] = ["/subjects/planned/versions", '"int"'];
  const first = await node.rest.done("POST", `${path}?plan=true`, { schema });
  assert.equal((await node.rest.ask("GET", path)).status, 404);
  assert.ok((await node.rest.done("POST", `${path}?ifPlan=${first.id}`, { schema })).id > 0);
  assert.equal(
    (await node.rest.ask("POST", `${path}?ifPlan=${first.id}`, { body: { schema: '"long"' } })).status,
    409,
  );
  const { changes } = await node.rest.done("POST", `${path}?plan=true`, { schema: '"string"' });
  assert.equal(changes[0].outcome, "refused");
  const level = await node.rest.done("PUT", "/config/planned?plan=true", { compatibility: "NONE" });
  assert.deepEqual(level.changes[0].details, ["compatibility: default -> NONE"]);
  assert.equal((await node.rest.ask("GET", "/config/planned")).status, 404);
});

Deno.test("schema import --dry-run exits with 1 on an invalid schema, and reports a schema with references as not validated", async () => {
  const line = (schema: string, more = {}) =>
    JSON.stringify({ subject: "brought", version: 1, id: 900, schema, ...more });
  assert.equal((await sluice("schema import --dry-run", line('"nonsense"'))).code, 1);
  const references = [{ name: "a", subject: "brought", version: 1 }];
  const input = `${line('{"type":"fixed","name":"a","size":1}')}\n${
    line('["a"]', { subject: "user", id: 901, references })
  }`;
  assert.match(
    (await done("schema import --dry-run", input)).stderr,
    /not checked: whether version 1 of subject "user" is valid/,
  );
});

Deno.test("quota add accepts User:name and <default>, and warns about an existing quota stored with the User: prefix", async () => {
  await done("quota add --for User:bob --client-id <default> producer_byte_rate=1000");
  const { quotas } = await node.rest.done("GET", "/quotas?user=User:bob");
  assert.deepEqual([quotas[0].user, quotas[0].clientId], ["bob", "*"]);
  using cluster = clientOf([node.address]);
  await alterQuota(
    cluster,
    [{ entityType: "user", entityName: "User:old" }],
    new Map([["producer_byte_rate", 1]]),
  );
  assert.match((await done("quota add --for User:old producer_byte_rate=2")).stderr, /set one for user=old/);
  await done("quota remove --for User:old");
});

Deno.test("REST produce stores a record's value field if it differs from valueText, and valueText if both are equal as JSON", async () => {
  const records = [
    { value: { a: 2 }, valueText: '{ "a": 1 }' },
    { value: { a: 1 }, valueText: '{ "a": 1.0 }' },
  ];
  await node.rest.done("POST", "/topics/edited/produce", { records });
  assert.equal((await done("consume edited --exit")).stdout, '{"a":2}\n{ "a": 1.0 }\n');
});

Deno.test("REST produce stores the exported text of an unedited value, and an edited value as it is sent", async () => {
  const valueText = '{"price":8.50,"note":"a"}';
  const records = ["a", "b"].map((note) => ({ value: { price: 8.5, note }, valueText }));
  await node.rest.done("POST", "/topics/zeros/produce", { records });
  assert.equal((await done("consume zeros --exit")).stdout, `${valueText}\n{"price":8.5,"note":"b"}\n`);
});

Deno.test("an exported record is refused if a JSON library has rounded one of its numbers", async () => {
  const value = '{"id":1712238412889623553,"prices":[10.50],"note":"a"}';
  for (const [topic, field] of [["rounded", "value"], ["rounded-typed", "decodedValue"]] as const) {
    const schema = field === "value" ? "" : ',"valueSchema":{"type":"JSON","schema":"{}"}';
    await node.rest.ask("POST", `/topics/${topic}/produce`, { text: `{"value":${value}${schema}}` });
    const response = await node.rest.request("GET", `/topics/${topic}/records?format=json`);
    const [record] = JSON.parse(await response.text()).records;
    for (const body of [record, { ...record, [field]: { ...record[field], note: "b" } }]) {
      const { detail } = await node.rest.refused(422, "POST", `/topics/${topic}/produce`, { body });
      assert.match(detail, /has 1712238412889623600, which may be the stored number 1712238412889623553/);
    }
    assert.equal((await done(`consume ${topic} --exit`)).stdout, `${value}\n`);
  }
});

Deno.test("REST produce with valueSchema.exact=true stores the numbers in decodedValue with their digits unchanged", async () => {
  const edits = [["1798445024164000001", "1798445024164000000"], ["1.0", "1"], ["-0.0", "0.0"]];
  for (const [index, [before, after]] of edits.entries()) {
    const produce = (text: string) => node.rest.ask("POST", `/topics/exact-${index}/produce`, { text });
    await produce(`{"value":[${before}],"valueSchema":{"type":"JSON","schema":"{}"}}`);
    const [{ valueBase64, valueSchema: { id } }] =
      (await node.rest.done("GET", `/topics/exact-${index}/records?format=base64&keyAs=hex`)).records;
    await produce(
      `{"valueBase64":"${valueBase64}","decodedValue":[${after}],"valueSchema":{"id":${id},"exact":true}}`,
    );
    assert.equal((await done(`consume exact-${index} --exit`)).stdout, `[${before}]\n[${after}]\n`);
  }
});

Deno.test("REST stores a record in a partition that was just added", async () => {
  await node.rest.done("POST", "/topics/grown", { partitions: 1 });
  await node.rest.done("POST", "/topics/grown/produce", { value: "a" });
  const commit = (partition: number) =>
    node.rest.done("POST", "/transactions", { topics: { grown: [{ value: "t", partition }] } });
  await commit(0);
  await done("topic alter grown -p 2");
  assert.equal(
    (await node.rest.done("POST", "/topics/grown/produce", { value: "b", partition: 1 })).offset,
    0,
  );
  await commit(1);
  const beyond = await node.rest.ask("POST", "/topics/grown/produce", {
    text: '{"value":"c","partition":2}',
  });
  assert.equal(beyond.status, 404);
});

Deno.test("deleting a group's offsets for one topic keeps its other offsets, and its time lag is the oldest unread record's age", async () => {
  const timestamp = Date.now() - 7_200_000;
  for (const topic of ["first", "second"]) {
    await node.rest.done("POST", `/topics/${topic}`, { partitions: 1 });
    await node.rest.done("POST", `/topics/${topic}/produce`, { value: "old", timestamp });
    await done(`group reset both --topic ${topic} --to start`);
  }
  assert.equal(
    (await done("group delete both --topic first --dry-run")).stdout,
    "delete\toffset\tboth first-0\t0\n",
  );
  await done("group delete both --topic first");
  assert.deepEqual(await offsetsOf("both"), ["second-0@0"]);
  const [{ lagMs }] = (await node.rest.done("GET", "/consumer-groups/both?times=true")).partitions;
  assert.ok(lagMs >= 7_200_000 && lagMs <= Date.now() - timestamp + 1, `${lagMs}`);
});

Deno.test("group import --dry-run prints its plan, and checks only the input if the cluster is unreachable", async () => {
  await done("topic create imported");
  const input = '{"group":"importer","topic":"imported","partition":0,"offset":0}\n';
  assert.equal(
    (await done("group import --dry-run", input)).stdout,
    "create\toffset\timporter imported-0\t0\n",
  );
  const words = ["group", "import", "--dry-run", "-b", `127.0.0.1:${freePort()}`, "--timeout", "10ms"];
  const { code, stderr } = await runCommand(words, { input });
  assert.deepEqual([code, /only the input was checked/.test(stderr)], [0, true], stderr);
});

Deno.test("REST refuses a DELETE with a body, a transaction that names a topic twice, and another query's continuation token", async () => {
  const { rest } = node;
  await done("produce paged", "1\n2\n");
  await done("produce paged-too", "1\n2\n");
  await rest.refused(400, "DELETE", "/topics/paged", { body: { dryRun: true } });
  const text = '{"topics":{"paged":[{"value":"}:"}],"p\\u0061ged" :[{"value":2}]}}';
  assert.match((await rest.refused(422, "POST", "/transactions", { text })).detail, /"paged" twice/);
  const { continuation } = await rest.done("GET", "/topics/paged/records?limit=1");
  assert.equal(
    (await rest.done("GET", `/topics/paged/records?continuation=${continuation}`)).records[0].value,
    "2",
  );
  await rest.refused(400, "GET", "/topics/paged/records?continuation=0-1-2");
  await rest.refused(400, "GET", `/topics/paged-too/records?continuation=${continuation}`);
  await done("topic delete paged");
  await done("produce paged", "3\n4\n");
  await rest.refused(400, "GET", `/topics/paged/records?continuation=${continuation}`);
});

Deno.test("REST produce refuses a record whose decodedValue or decodedKey conflicts with its other fields", async () => {
  const path = "/topics/copied/produce";
  const typed = { value: null, decodedValue: 7, valueSchema: { schema: '"long"' } };
  for (const record of [typed, { ...typed, valueBase64: "AAAAAAEO" }]) {
    assert.match(
      (await node.rest.refused(422, "POST", path, { body: record })).detail,
      /conflicts with another form/,
    );
  }
  const plain = { valueBase64: "AAAAAAEO", keyBase64: "AAAAAAAAAAc=" };
  assert.equal((await node.rest.done("POST", path, { ...plain, decodedKey: 7 })).warning, undefined);
  const body = { topics: { copied: [{ ...plain, decodedKey: 8 }] } };
  assert.match(
    (await node.rest.refused(422, "POST", "/transactions", { body })).detail,
    /was edited, but no schema/,
  );
});
