/** `sluice apply`, `sluice export`, and cluster files at the start of a broker. */

import assert from "node:assert/strict";
import { startBroker as startInProcess } from "../../../src/package/start_broker.ts";
import { bootstrapOf, startBroker, StartFailure, temporaryDirectory } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";

const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:admin",
  "transaction.state.log.num.partitions": 1,
};
const env = { ALICE: "s3cret-a", PASSWORD_ALICE: "s3cret-a", PASSWORD_BOB: "s3cret-b" };
const record = (...fields: object[]) => JSON.stringify({ type: "record", name: "Order", fields });

const FILE = `configs:
  log.retention.ms: 3d
topics:
  orders: &large { partitions: 3, configs: { retention.ms: 7d, cleanup.policy: [compact, delete] } }
  007: { <<: *large, partitions: 2 }
  plain:
  exact: { configs: { retention.bytes: 9223372036854775806, min.cleanable.dirty.ratio: 0.50 } }
schemas:
  "*": { compatibility: FORWARD }
  bills-value:
    type: protobuf
    schema: 'syntax = "proto3"; import "money.proto"; message Bill { Money total = 1; }'
    references: [{ name: money.proto, subject: money }]
  money: { file: money.proto }
  orders-value:
    compatibility: full
    versions:
      - schema: '${record({ name: "id", type: "long" })}'
      - schema: '${record({ name: "id", type: "string" })}'
users:
  alice: { password: { env: ALICE } }
  bob: { password: { file: bob.txt }, iterations: 5000 }
acls:
  - { user: alice, operations: [read, describe], resources: [topic:orders, "group:billing-*"] }
  - { principal: "Group:ops", operations: all, resources: cluster, deny: true, host: 10.1.2.3 }
quotas:
  - { user: "*", clientId: app, limits: { producer_byte_rate: 1MiB, request_percentage: 12.5 } }
groups:
  workers: { configs: { share.retry.backoff.ms: 2s, errors.deadletterqueue.topic.name: dlq.jobs } }
`;

const folder = temporaryDirectory();
Deno.writeTextFileSync(
  `${folder}/money.proto`,
  'syntax = "proto3";\r\nmessage Money { int64 cents = 1; }\r\n',
);
Deno.writeTextFileSync(`${folder}/bob.txt`, "s3cret-b\r\n");

function saved(text: string): string {
  Deno.writeTextFileSync(`${folder}/cluster.yaml`, text);
  return `${folder}/cluster.yaml`;
}

/** Runs commands against a broker, and checks that none prints a secret. */
function commandsFor(bootstrap: string, ...more: string[]) {
  const run = async (...words: string[]) => {
    const result = await commands(bootstrap, { flags: more, env }).run(words);
    assert.doesNotMatch(result.stdout + result.stderr, /s3cret/);
    return result;
  };
  const done = async (...words: string[]) => {
    const { code, stdout, stderr } = await run(...words);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  return { run, done };
}

Deno.test("apply makes the changes that apply --plan listed for a cluster file, and --plan itself changes nothing", async (t) => {
  await using broker = await startBroker({ http: "127.0.0.1:0", configs: AUTHORIZER });
  const { run, done } = commandsFor(bootstrapOf(broker.address));
  const empty = await done("export");
  const plan = await done("apply", saved(FILE), "--plan");
  assert.equal(await done("export"), empty);
  assert.match(
    plan,
    /^create\ttopic\t007\tpartitions: 2, retention.ms: 7d, cleanup.policy: compact,delete$/m,
  );
  assert.equal(await done("apply", saved(FILE)), plan);
  const exported = await done("export");

  await t.step(
    "reapplying a cluster file or its export changes nothing, also with a byte order mark and CR line endings",
    async () => {
      for (const text of [FILE, exported, `\uFEFF${FILE.replaceAll("\n", "\r")}`]) {
        assert.equal(await done("apply", saved(text), "--prune"), "");
      }
      assert.match(exported, /retention.bytes: 9223372036854775806\n/);
      assert.match(exported, /^groups:\n {2}workers:\n[^]*share.retry.backoff.ms: 2000\n/m);
      assert.match((await run("apply", saved("\n"))).stderr, /the file is empty/);
      assert.equal((await run("apply", saved(FILE))).stderr, "");
    },
  );

  await t.step(
    "a broker started with another cluster's exported cluster file exports an identical file",
    async () => {
      await using copy = await startInProcess({
        configs: AUTHORIZER,
        apply: saved(exported.replace(/env: PASSWORD_\w+/g, "file: bob.txt")),
      });
      assert.equal(
        await commandsFor(copy.bootstrap).done("export", "--registry", copy.schemaRegistry),
        exported,
      );
    },
  );

  await t.step(
    "apply refuses an invalid cluster file with the line number of the error, and changes nothing",
    async () => {
      const refusals: readonly (readonly [string, RegExp])[] = [
        [
          "  orders: { partitions: 2 }",
          /:3: topics.orders.partitions: cannot reduce the partitions from 3 to 2/,
        ],
        ["  orders: { replicationFactor: 2 }", /:3: .*cannot give topic "orders" 2 replicas/],
        ["  wide: { replicationFactor: 2 }", /:3: topics.wide: .*INVALID_REPLICATION_FACTOR/],
        [
          "  orders:\n    partitons: 4",
          /:4: topics.orders.partitons: unknown key; did you mean partitions\?/,
        ],
        ["  orders: { configs: { retention.mss: 1 } }", /:3: .*did you mean retention.ms\?/],
        ["  orders: { configs: { retention.ms: soon } }", /:3: .*"soon" is not a duration/],
        ["  orders: { configs: { no.such.setting: 1 } }", /:3: topics.orders: .*no.such.setting/],
        ["  orders: { configs: { retention.ms: } }", /:3: .*missing value; write null/],
        ["  first: {}", /:3: topics.first: duplicate key/],
        ["  a.b: {}\n  a_b: {}", /:4: topics.a_b: the name collides with "a.b"/],
        ["topic: {}", /:3: topic: unknown key; did you mean topics\?/],
        ["users:\n  eve: { password: { env: UNSET } }", /:4: .*the environment variable UNSET is not set/],
        ["users:\n  eve: {}", /:4: users.eve: missing key "password"/],
        ["users:\n  eve: s3cret", /:4: users.eve: expected a map/],
        ["users:\n  eve: { password: a,s3cret }", /:4: users.eve: expected "name: value"/],
        ["users:\n  eve: { password: !s3cret }", /:4: invalid YAML/],
        ["users:\n  eve: { password: *s3cret }", /:4: .*unknown alias/],
        ["acls:\n  - { user: eve, operations: reed, resources: cluster }", /:4: .*unknown operation "reed"/],
        ["quotas:\n  - { user: eve, limits: { bytes: 1 } }", /:4: quotas\[0\].limits.bytes: /],
        [`schemas:\n  orders-value: { schema: '"int"' }`, /:4: schemas.orders-value: .*incompatible/],
        [`schemas:\n  other: { schema: '{' }`, /:4: schemas.other: Invalid schema/],
      ];
      for (const [text, expected] of refusals) {
        const { code, stderr } = await run("apply", saved(`topics:\n  first: {}\n${text}\n`));
        assert.notEqual(code, 0, text);
        assert.match(stderr, expected);
      }
      assert.equal(await done("export"), exported);
    },
  );

  await t.step(
    "apply deletes resources only with --prune, after a confirmation, and only in sections that the file contains",
    async () => {
      const file = saved(
        "topics:\n  orders: { partitions: 4, configs: { retention.ms: 1d } }\nacls: []\nschemas: {}",
      );
      assert.equal(
        await done("apply", file),
        "change\ttopic\torders\tpartitions: 3 -> 4, retention.ms: 7d -> 1d\n",
      );
      assert.match(
        (await run("apply", file, "--prune")).stderr,
        /add --yes to change 1 topic and delete 3 topics, 3 schemas, 5 acls/,
      );
      await done("apply", file, "--prune", "--yes");
      assert.equal(
        await done("export", "--only", "topics", "--only", "acls"),
        "topics:\n  orders:\n    partitions: 4\n    configs:\n      retention.ms: 86400000\n",
      );
      assert.match(await done("export"), /^groups:[^]*^quotas:[^]*^users:/m);
      await done("apply", saved("groups: {}"), "--prune", "--yes");
      assert.equal(await done("export", "--only", "groups"), "{}\n");
    },
  );
});

Deno.test("apply changes a user's password only if it differs from the cluster file, as a command and at broker startup", async () => {
  Deno.writeTextFileSync(`${folder}/users.txt`, "admin:s3cret-b\n");
  const withPassword = (password: string) => saved(`users:\n  alice: { password: ${password} }`);
  await using broker = await startBroker({
    args: ["--users", `${folder}/users.txt`, "--apply", withPassword("s3cret-1")],
  });
  const login = ["--user", "admin", "--password-file", `${folder}/bob.txt`];
  const { run, done } = commandsFor(bootstrapOf(broker.address), ...login);
  assert.deepEqual(await run("apply", withPassword("s3cret-1")), { code: 0, stdout: "", stderr: "" });
  assert.equal(await done("apply", withPassword("s3cret-2")), "change\tuser\talice\tnew password\n");
  assert.equal(await done("apply", withPassword("s3cret-2")), "");
  const { stderr } = await run("apply", withPassword("s3cret-2"), "--prune", "--yes");
  assert.match(stderr, /cannot delete user "admin", who is logged in/);
});

Deno.test("a multi-broker node started with --apply creates the file's replicated topic, and exits if it has too few brokers", async () => {
  const args = ["--apply", saved("topics:\n  orders: { replicationFactor: 2 }")];
  await using broker = await startBroker({ args: [...args, "--cores", "2"] });
  assert.equal(await commandsFor(bootstrapOf(broker.address)).done("topic", "list"), "orders\t1\t2\t0\n");
  await assert.rejects(
    startBroker({ args: [...args, "--cores", "1"] }),
    (error) => error instanceof StartFailure && /:2: topics.orders: .*REPLICATION/.test(error.ended.stderr),
  );
  await assert.rejects(
    startInProcess({ apply: { topics: { a: { size: 1 } } } }),
    /apply: topics.a.size: unknown key/,
  );
});

Deno.test("apply --prune by a non-super user cannot delete a super user, and warns if the caller may lose access", async () => {
  Deno.writeTextFileSync(`${folder}/both.txt`, "admin:s3cret-a\nops:s3cret-b\n");
  const acls = saved(
    "acls:\n  - { user: ops, operations: [alter, describe, describe-configs], resources: cluster }",
  );
  await using broker = await startBroker({
    configs: { ...AUTHORIZER, "super.users": "User:admin" },
    args: ["--users", `${folder}/both.txt`, "--apply", acls],
  });
  const { run, done } = commandsFor(
    bootstrapOf(broker.address),
    "--user",
    "ops",
    "--password-file",
    `${folder}/bob.txt`,
  );
  const pruned = await run("apply", saved("users:\n  ops:"), "--prune", "--yes");
  assert.match(pruned.stderr, /cannot delete user "admin", a super user/);
  assert.match(await done("apply", saved("acls: []"), "--prune", "--plan"), /warning: you may lose/);
  assert.match(
    (await run("export", "--only", "topics")).stderr,
    /only the topics that this user is authorized to see/,
  );
});
