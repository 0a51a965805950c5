/** A command that covers all topics says that it may be incomplete whenever ACLs hide topics from its user, and only then. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";

const shared = sharedBroker({
  configs: {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
    "offsets.topic.num.partitions": 1,
  },
});

const done = commands(shared).succeed;

const exportsWarn = (expected: boolean, why: string) =>
  eventually(async () => {
    for (const line of ["export --only topics", "group export g", "group reset g --all-topics --to end"]) {
      assert.equal(/may be incomplete/.test((await done(line)).stderr), expected, `${line}: ${why}`);
    }
    const { stderr } = await done("apply - --prune --plan", "topics: { open: {} }");
    assert.equal(/may be incomplete/.test(stderr), expected, `apply: ${why}`);
    for (const line of ["group list -o json", "group describe g -o json"]) {
      const { stdout, stderr } = await done(line);
      assert.equal(JSON.parse(stdout)[0].isLagComplete, !expected, `${line}: ${why}`);
      assert.equal(/authorized to see/.test(stderr), expected, `${line}: ${why}`);
    }
  });

Deno.test("export and group export warn that the result may be incomplete when an ACL hides a topic from the user", async () => {
  await done("topic create open pay-eu");
  await done("group reset g --topic open --topic pay-eu --to start");
  await done("acl add ANONYMOUS all topic:open");
  await done("acl add ann write topic:open --deny");
  await exportsWarn(false, "no ACL hides a topic");
  for (
    const rule of [
      "ANONYMOUS describe topic:pay-eu --deny",
      "* all topic:pay-* --deny",
      "ann read topic:pay-*",
    ]
  ) {
    await done(`acl add ${rule}`);
    await exportsWarn(true, rule);
    await done(`acl remove ${rule.replace(" --deny", "")}`);
    await exportsWarn(false, `without ${rule}`);
  }
  await done("acl add ann describe cluster");
  await exportsWarn(true, "the user cannot read the ACLs");
});
