/** The permissions around dead letters, and what a worker says when it lacks them. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { SHARE_CONFIGS } from "../../harness/share_member.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  configs: {
    ...SHARE_CONFIGS,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": true,
  },
});

const sluice = commands(shared, { usesVariable: true }).run;

Deno.test("setting a share group's dead-letter topic is refused without WRITE on that topic, and a worker does not start", async () => {
  await sluice("acl add * describe,create topic:dlq.*");
  await eventually(async () => {
    const { code, stderr } = await sluice(
      "config set --group g errors.deadletterqueue.topic.name=dlq.g --dry-run",
    );
    assert.deepEqual([code, /needs the permission WRITE on topic "dlq.g"/.test(stderr)], [1, true]);
  });
  const response = await fetch(`${shared.broker.httpUrl}/consumer-groups/g/configs`, {
    method: "PATCH",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ configs: { "errors.deadletterqueue.topic.name": "dlq.g" } }),
  });
  assert.match(await response.text(), /dlq\.g/);
  assert.equal(response.status, 403);
  await sluice("produce jobs", "job\n");
  // The first refusal must leave no group behind, with which a restarted worker would run.
  for (let start = 0; start < 2; start++) {
    const { code, stderr } = await sluice("work jobs --exit -- /bin/true");
    assert.equal(code, 1, stderr);
    assert.match(stderr, /cannot start a worker.*WRITE on topic "dlq.jobs-workers"/);
  }
  await sluice("config set --group jobs-workers errors.deadletterqueue.topic.name=");
  const { code, stdout, stderr } = await sluice("work jobs --exit -- /bin/true");
  assert.equal(code, 0, stdout + stderr);
  // The group now exists. Without the empty value it is like one whose workers used to drop their rejected jobs.
  await sluice("config set --group jobs-workers errors.deadletterqueue.topic.name");
  await eventually(async () => {
    const { code, stderr } = await sluice("work jobs --exit -- /bin/true");
    assert.equal(code, 1, stderr);
    assert.match(stderr, /cannot start a worker.*WRITE on topic "dlq.jobs-workers".* set the group's/);
  });
  await sluice("acl add * write,describe-configs topic:dlq.*");
  await eventually(async () =>
    assert.equal((await sluice("work jobs -g other --exit -- /bin/true")).code, 0)
  );
});

Deno.test("a worker without permission to alter its group's configs does not start in a group that is not set up", async () => {
  await sluice("acl add * read,describe group:bare-workers");
  await eventually(async () => {
    const { code } = await sluice("config set --group bare-workers share.delivery.count.limit=3 --dry-run");
    assert.equal(code, 1);
  });
  await sluice("produce bare", "job\n");
  const { code, stderr } = await sluice("work bare --exit -- /bin/true");
  assert.equal(code, 1, stderr);
  assert.match(stderr, /needs DESCRIBE_CONFIGS on its group, and ALTER_CONFIGS/);
});

Deno.test("group export, jobs and clone warn a user with restricted ACLs that the result may be incomplete", async () => {
  await sluice("produce seen", "job\n");
  await sluice("work seen --exit -- /bin/true");
  const lines = ["export seen-workers", "jobs seen-workers", "clone seen-workers --to copy"];
  for (const line of lines) assert.doesNotMatch((await sluice(`group ${line}`)).stderr, /incomplete/);
  await sluice("acl add alice describe topic:_schemas");
  await eventually(async () => assert.match((await sluice(`group ${lines[0]}`)).stderr, /incomplete/));
  for (const line of lines.with(2, "clone seen-workers --to partial")) {
    const { code, stderr } = await sluice(`group ${line}`);
    assert.equal(code, 0, stderr);
    assert.match(
      stderr,
      /may be incomplete: .*it contains only the topics that this user is authorized to see/,
    );
  }
});

Deno.test("REST lists only the jobs of topics that the user may describe, and warns that the list may be incomplete", async () => {
  for (const topic of ["shown", "hidden"]) {
    await sluice(`produce ${topic}`, "job\n");
    await sluice(`work ${topic} --group both --exit -- /bin/true`);
    await sluice(`produce ${topic}`, "job\n");
  }
  await sluice("acl add alice describe topic:hidden");
  await eventually(async () => {
    const response = await fetch(`${shared.broker.httpUrl}/consumer-groups/both/jobs`);
    const { jobs, warnings } = await response.json();
    assert.deepEqual(jobs?.map(({ topic }: { topic: string }) => topic), ["shown"]);
    assert.match(warnings.join(), /may be incomplete/);
  });
});
