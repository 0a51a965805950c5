/** `sluice acl` and `sluice quota` against a broker that asks for permissions. */

import assert from "node:assert/strict";
import { createAcls } from "../../../src/common/protocol/messages/30_create_acls.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes } from "../../harness/eventually.ts";
import { commands } from "../../harness/command.ts";
import { WireClient } from "../../harness/wire.ts";

const shared = sharedBroker({
  configs: {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  },
});

const sluice = commands(shared).run;

/** Runs a command that must do well, and gives the rows that it prints. */
async function rows(...words: string[]): Promise<string[][]> {
  const { code, stdout, stderr } = await sluice(words);
  assert.equal(code, 0, `${words.join(" ")}: ${stderr}`);
  return stdout.split("\n").filter((line) => line !== "").map((line) => line.split("\t"));
}

Deno.test("acl: ACLs are added, filtered by resource and principal, and removed", async () => {
  await rows("acl", "add", "alice", "read,alter-configs", "topic:orders", "group:billing");
  await rows("acl", "add", "bob", "write", "topic:ord*", "--host", "10.0.0.0/8");
  await rows("acl", "add", "*", "all", "cluster", "--deny");
  const orders = [
    ["alice", "allow", "alter-configs", "topic:orders", "*"],
    ["alice", "allow", "read", "topic:orders", "*"],
    ["bob", "allow", "write", "topic:ord*", "10.0.0.0/8"],
  ];
  assert.deepEqual(await rows("acl", "list", "topic:orders"), orders);
  assert.deepEqual(await rows("acl", "list", "--for", "*"), [["*", "deny", "all", "cluster", "*"]]);
  assert.equal((await rows("acl", "list")).length, 6);
  assert.deepEqual(await rows("acl", "remove", "bob", "write", "topic:ord*"), [orders[2]]);
  assert.equal((await rows("acl", "remove", "alice", "any", "any")).length, 4);
  const again = await sluice("acl remove alice any any");
  assert.equal(again.code, 1);
  assert.match(again.stderr, /no ACL matches/);
});

Deno.test("acl: a principal name that contains a colon is a user name", async () => {
  const account = "system:serviceaccount:ns:app";
  await rows("acl", "add", account, "all", "topic:colons", "--deny");
  const listed = ["acl", "list", "topic:colons"];
  assert.deepEqual(await rows(...listed), [[`User:${account}`, "deny", "all", "topic:colons", "*"]]);
  const [rule] = JSON.parse((await sluice([...listed, "-o", "json"])).stdout);
  assert.equal(rule.user, account);
  assert.equal(rule.principal, `User:${account}`);
  assert.equal((await rows("acl", "list", "--for", account)).length, 1);
  assert.equal((await rows("acl", "remove", `User:${account}`, "all", "topic:colons")).length, 1);
});

Deno.test("acl: a Group:ops principal from CreateAcls is listed apart from a user named Group:ops, and acl remove deletes both", async () => {
  const rule = {
    resourceType: ResourceType.USER,
    resourceName: "own",
    resourcePatternType: PatternType.LITERAL,
    principal: "Group:ops",
    host: "*",
    operation: AclOperation.CREATE_TOKENS,
    permissionType: PermissionType.ALLOW,
  };
  using client = await WireClient.connect(shared.address);
  await client.send(createAcls, 3, { creations: [rule] });
  await rows("acl", "add", "Group:ops", "create-tokens", "user:own");
  const both = await rows("acl", "list", "user:own");
  assert.deepEqual(both.map(([user]) => user), ["Group:ops", "User:Group:ops"]);
  assert.deepEqual(await rows("acl", "remove", "Group:ops", "create-tokens", "user:own"), both);
});

Deno.test("acl: the broker log records a CreateAcls request with the client's principal, its address and the ACL", async () => {
  await rows("acl", "add", "carol", "read", "topic:audited");
  const line = () => shared.broker.stderr.split("\n").find((one) => /topic:LITERAL:audited/i.test(one)) ?? "";
  await becomes(() => line() !== "", true);
  assert.match(line(), /a client changed the cluster.*User:ANONYMOUS.*127\.0\.0\.1.*CreateAcls.*User:carol/);
});

const wrong: readonly [string[], RegExp][] = [
  [["acl", "add", "alice", "reed", "topic:t"], /unknown operation "reed"; expected one or more of .*read/],
  [
    ["acl", "add", "alice", "read", "topics:t"],
    /invalid resource "topics:t"; expected "cluster" or TYPE:NAME, .* The types are topic/,
  ],
  [["acl", "add", "alice", "read", "any"], /invalid resource "any" for an ACL/],
  [["acl", "add", "alice", "read", "topic:t", "--host", "10.0.0.0/99"], /Invalid CIDR/],
  [
    ["acl", "add", "*", "read", "topic:t", "--deny", "--host", "app.example"],
    /invalid host "app\.example"; expected an addr/,
  ],
  [["acl", "add", "", "read", "topic:t"], /invalid user ""; expected a name/],
  [["quota", "add", "producer_byte_rate=1"], /missing quota target; pass --for, --client-id or --ip/],
  [["quota", "add", "--for", "alice", "producer_byte_rate=fast"], /invalid limit "fast"/],
  [["quota", "add", "--for", "alice", "speed=1"], /Invalid configuration key speed/],
  [["quota", "add", "--for", "alice", "constructor=1"], /Invalid configuration key constructor/],
];

for (const [words, message] of wrong) {
  Deno.test(`${words.join(" ")}: is refused with the reason`, async () => {
    const { code, stderr } = await sluice(words);
    assert.notEqual(code, 0);
    assert.match(stderr, message);
  });
}

Deno.test("quota: quota add sets limits that quota list then shows, and quota remove deletes the given limit", async () => {
  await rows("quota", "add", "--for", "alice", "producer_byte_rate=10MiB", "request_percentage=50");
  await rows("quota", "add", "--for", "*", "--client-id", "app", "consumer_byte_rate=1000");
  const unused = ["0", "-", "-"];
  const alice = ["alice", "-", "-", "producer_byte_rate", "10485760", ...unused];
  assert.deepEqual((await rows("quota", "list")).sort(), [
    ["*", "app", "-", "consumer_byte_rate", "1000", ...unused],
    alice,
    ["alice", "-", "-", "request_percentage", "50", ...unused],
  ]);
  await rows("quota", "remove", "--for", "alice", "request_percentage");
  assert.deepEqual(await rows("quota", "list", "--for", "alice"), [alice]);
  await rows("quota", "remove", "--for", "alice");
  assert.equal((await sluice("quota remove --for alice")).code, 1);
});
