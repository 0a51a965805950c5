/** A request that waits for records gets none that were written after its permission was revoked. */

import assert from "node:assert/strict";
import { addAcls } from "../../../src/client/admin/access/acls.ts";
import { GroupPermission, TopicPermission } from "../../../src/common/security/acl/permissions.ts";
import { clientOf } from "../../harness/client.ts";
import { until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { aclsOf, EVERYTHING, type Grant } from "../../harness/permissions/grants.ts";
import { probe } from "../../harness/permissions/probe.ts";
import { tryFetch } from "../../harness/requests.ts";
import { nameOf, newQueue, send, SHARE_CONFIGS, ShareMember } from "../../harness/share_member.ts";
import { WireClient } from "../../harness/wire.ts";

const maxWaitMs = 25_000;

/** A node with a queue, and a connection for the request that waits. Everything is allowed until `revoke` is called. */
async function startQueue() {
  await using stack = new AsyncDisposableStack();
  const node = stack.use(
    await startNode({
      ...SHARE_CONFIGS,
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": true,
    }),
  );
  const cluster = stack.use(clientOf([node.address]));
  const writer = stack.use(await WireClient.connect(node.address));
  const reader = stack.use(await WireClient.connect(node.address));
  const queue = await newQueue(writer);
  const resources = stack.move();
  return {
    node,
    queue,
    writer,
    reader,
    async revoke(grant: Grant): Promise<void> {
      const acls = aclsOf(EVERYTHING, [grant]).map((acl) => ({ ...acl, principal: "User:ANONYMOUS" }));
      assert.deepEqual(await addAcls(cluster, acls), acls.map(() => null));
      await until(() => node.broker()!.image.acls.size === acls.length, "the ACLs on the broker");
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

Deno.test("a waiting Fetch is refused once READ on its topic is revoked", async () => {
  await using world = await startQueue();
  const { node, queue, writer, reader } = world;
  const response = tryFetch(reader, queue, 0, { maxWaitMs });
  const partition = node.replicas().find(({ topic }) => topic === queue.topic)!;
  await until(() => partition.fetches.size > 0, "the waiting Fetch");

  await world.revoke([TopicPermission.READ]);
  await send(writer, queue, 1);

  const { errorCode, records } = await response;
  assert.deepEqual([nameOf(errorCode), records?.length ?? 0], ["TOPIC_AUTHORIZATION_FAILED", 0]);
});

const SHARE_PERMISSIONS = [
  ["topic", TopicPermission.READ, "TOPIC_AUTHORIZATION_FAILED"],
  ["group", GroupPermission.READ, "GROUP_AUTHORIZATION_FAILED"],
] as const;

for (const [resource, permission, refusal] of SHARE_PERMISSIONS) {
  Deno.test(`a waiting ShareFetch acquires nothing once READ on its ${resource} is revoked`, () =>
    probe(async () => {
      await using world = await startQueue();
      const { node, queue, writer, reader } = world;
      const member = new ShareMember(reader, queue);
      const acquired = member.poll({ maxWaitMs });
      const { groups } = node.broker()!.shares.sessions;
      await until(() => Boolean(groups.get(queue.groupId)?.sessions.get("one")?.fetch), "the waiting fetch");

      await world.revoke([permission]);
      await send(writer, queue, 1);

      assert.deepEqual(await acquired, []);
      const { errorCode, responses } = await member.fetchOnce();
      assert.equal(nameOf(errorCode || responses[0]!.partitions[0]!.errorCode), refusal);
    }));
}
