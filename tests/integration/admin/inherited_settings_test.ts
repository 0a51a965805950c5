/** Previews and access checks name the setting that applies where nothing more specific is set. */

import assert from "node:assert/strict";
import { startBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";

const AUTHORIZER = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS;User:root",
};

async function explained(configs: Record<string, string>, questions: readonly string[]): Promise<string[]> {
  await using broker = await startBroker({ configs });
  const { succeed, output } = commands(broker);
  if ("super.users" in configs) await succeed("acl add root read topic:secret --deny");
  const answers = [];
  for (const question of questions) {
    const { decisions, unlisted } = JSON.parse(await output(`acl explain ${question} -o json`));
    const rows = decisions.map((one: Record<string, string>) =>
      `${one["user"]} ${one["isAllowed"]} ${one["rule"]}`
    );
    answers.push([...rows, unlisted].join("; "));
  }
  return answers;
}

Deno.test("acl explain tells a denial from a super user, an open resource and a missing authorizer", async () => {
  const open = "--for bob --resource topic:open";
  assert.deepEqual(await explained({}, [open]), [
    "bob true no authorizer; The cluster has no authorizer, so every user may do everything.",
  ]);
  assert.deepEqual(await explained(AUTHORIZER, [open, "--for root", "--resource topic:secret"]), [
    "Operations that are not listed are denied.",
    "root true super.users; A super user may do everything, whatever the ACLs say.",
    "ANONYMOUS true super.users; root true super.users; Operations that are not listed are denied.",
  ]);
  const lenient = { ...AUTHORIZER, "allow.everyone.if.no.acl.found": "true" };
  assert.deepEqual(await explained(lenient, [open, "--for bob --resource topic:secret", "--for bob"]), [
    "No ACL applies to this resource, so every user may use it (allow.everyone.if.no.acl.found).",
    "Operations that are not listed are denied.",
    "Operations that are not listed are denied, except on resources without any ACL.",
  ]);
});

Deno.test("the preview of a config's reset shows the value that will apply", async () => {
  await using broker = await startBroker({ configs: { "log.retention.bytes": "5000000000" } });
  const { succeed, output } = commands(broker);
  await succeed("config set message.max.bytes=2000000 --all-brokers");
  await succeed("config set message.max.bytes=3000000 --broker 1");
  await succeed("topic create t --config retention.bytes=9000000000 --config flush.ms=5");
  await eventually(async () =>
    assert.match(
      await output("config set message.max.bytes --broker 1 --dry-run"),
      /message.max.bytes: 3000000 -> 2000000 \(all brokers\)/,
    )
  );
  assert.match(
    await output("config set message.max.bytes --all-brokers --dry-run"),
    /: 2000000 -> default/,
  );
  assert.match(
    await output("topic alter t --delete-config retention.bytes --delete-config flush.ms --dry-run"),
    /9000000000 -> log.retention.bytes=5000000000 \(config file\), flush.ms: 5 -> default/,
  );
});
