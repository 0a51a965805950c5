/** The operations of src/tools/admin on Sluice, and the commands that follow from their declarations. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { checkOperations } from "../../harness/operations.ts";
import { Rest } from "../../harness/rest.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "offsets.topic.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
  },
});

const sluice = commands(shared).run;

Deno.test("the admin operations return their expected results when called through the REST API", (t) =>
  checkOperations(t, new Rest(shared.broker.httpUrl)));

Deno.test("acl explain: a deny ACL takes precedence, and wildcard ACLs apply", async () => {
  await sluice("acl add * read topic:pay-*");
  await sluice("acl add bob all topic:pay-secret --deny");
  const { stdout } = await sluice("acl explain --resource topic:pay-secret --heads");
  assert.deepEqual(stdout.split("\n").filter((line) => /\t(read|OPERATION)\t/.test(line)), [
    "USER\tRESOURCE\tOPERATION\tHOST\tIS ALLOWED\tRULE",
    "*\ttopic:pay-secret\tread\t*\ttrue\tallow * read topic:pay-*",
    "bob\ttopic:pay-secret\tread\t*\tfalse\tdeny bob all topic:pay-secret",
  ]);
  const { decisions } = JSON.parse((await sluice("acl explain --for bob -o json")).stdout);
  const allowed = decisions.filter((one: { isAllowed: boolean }) => one.isAllowed);
  assert.deepEqual(allowed.map((one: Record<string, string>) => `${one["operation"]} ${one["resource"]}`), [
    "read topic:pay-*",
    "describe topic:pay-*",
  ]);
  const invalid = await sluice("acl explain --resource tpic:a");
  assert.equal(invalid.code, 2);
  assert.match(invalid.stderr, /invalid resource "tpic:a"/);
  assert.equal((await sluice("acl explain")).code, 2);
});
