/**
 * Two nodes with ACLs. The first leads the topics and coordinates the groups, and the user talks to the HTTP port of
 * the second, so that its requests cross the network.
 */

import { addAcls, removeAcls } from "../../../src/client/admin/access/acls.ts";
import { ANY_ACL } from "../../../src/tools/admin/access/resource.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { createApplicationTopics } from "../../../src/client/stream_applications.ts";
import { bootstrapOf, LATE_RETENTION } from "../broker.ts";
import { clientOf } from "../client.ts";
import { until } from "../eventually.ts";
import { startNode } from "../node.ts";
import { openTransaction } from "../open_transaction.ts";
import { check } from "../requests.ts";
import { Rest } from "../rest.ts";
import { WireClient } from "../wire.ts";
import { DiskError } from "../../../src/common/platform/disk.ts";
import { aclsOf, type Grant, SECRET, USER } from "./grants.ts";

export { type Grant, SECRET, USER };

/** Test controls, and coordinators that start and rebalance without delay. */
export const QUICK_COORDINATORS = {
  "test.controls.enable": true,
  "group.initial.rebalance.delay.ms": 0,
  "group.streams.initial.rebalance.delay.ms": 0,
  "group.consumer.assignment.interval.ms": 0,
  "group.share.assignment.interval.ms": 0,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "share.coordinator.state.topic.num.partitions": 1,
};

const CONFIGS = {
  ...LATE_RETENTION,
  "http.listen": "127.0.0.1:0",
  "http.login": true,
  "cluster.first.users": `admin:admin\n${USER}:${USER}`,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
  "controller.listen": "127.0.0.1:0",
  "rebalance.mode": "off",
  ...QUICK_COORDINATORS,
  "offsets.topic.replication.factor": 1,
  "transaction.state.log.replication.factor": 1,
  "share.coordinator.state.topic.replication.factor": 1,
  "transaction.partition.verification.enable": false,
};

export async function startSecuredNodes(configs: Readonly<Record<string, number | boolean>> = {}) {
  await using stack = new AsyncDisposableStack();
  const first = stack.use(await startNode({ ...CONFIGS, ...configs }));
  const cluster = stack.use(clientOf([first.address]));
  const wire = stack.use(await WireClient.connect(first.address));
  const admin = new Rest(first.node.httpAddress!, "admin:admin");
  const commit = (group: string, topic: string) =>
    admin.done("POST", `/consumer-groups/${group}/topics/${topic}/partitions/0/commit`, { offset: 0 });

  /** Creates a topic with one record, and a group of the same name that has read from it and from the secret topic. */
  async function createResources(name: string): Promise<void> {
    const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    check(`create ${name}`, (await wire.send(createTopics, 7, { topics })).topics[0]!.errorCode);
    await admin.done("POST", `/topics/${name}/produce`, { value: "job" });
    for (const topic of [name, SECRET]) await commit(name, topic);
  }

  await createResources(SECRET);
  await openTransaction(wire, SECRET, { transactionalId: SECRET });
  await createApplicationTopics(cluster, 1);
  await admin.done("POST", `/subjects/${SECRET}-value/versions`, { schema: '"string"' });
  const second = stack.use(
    await startNode({ ...CONFIGS, ...configs, "node.id": 2, "cluster.join": bootstrapOf(first.address) }),
  );
  const source = stack.use(await startNode({ "offsets.topic.num.partitions": 1 }));
  await stack.use(clientOf([source.address])).topic(SECRET, { allowAutoCreate: true });
  const resources = stack.move();
  return {
    address: first.address,
    /** Another cluster with the secret topic, for mirrors. */
    source: bootstrapOf(source.address),
    sourceAddress: source.address,
    admin,
    cluster,
    wire,
    user: new Rest(second.node.httpAddress!, `${USER}:${USER}`),
    /** The log of the node at `address`. */
    log: first.log,
    /** The log of the node to which the user talks. */
    userLog: second.log,
    createResources,
    httpAddress: first.node.httpAddress!,
    /** Makes the log of a topic on the first node fail. */
    takeOffline(name: string): void {
      const { log } = first.replicas().find(({ topic }) => topic === name)!;
      log.takeOffline(new DiskError("io", log.directory, "the disk has failed"));
    },
    /** Makes the first node report that the log of a topic cannot be compacted. */
    stallCompaction(name: string): void {
      const { log } = first.replicas().find(({ topic }) => topic === name)!;
      first.broker()!.metrics.uncleanableLogs = () => [{ log, reason: "the disk is full" }];
    },
    /** Replaces the ACLs of the user, and waits until both nodes have all metadata. */
    async setAcls(allowed: readonly Grant[], denied: readonly Grant[] = []): Promise<void> {
      await removeAcls(cluster, [{ ...ANY_ACL, principal: `User:${USER}` }]);
      await addAcls(cluster, aclsOf(allowed, denied));
      const { offset } = first.image();
      await until(() => second.image().offset >= offset, "the ACLs on both nodes");
    },
    /** The user's lines in the audit logs of both nodes. */
    auditLines: () =>
      [...first.log, ...second.log].filter((line) =>
        line.includes(`changed the cluster {"client":"User:${USER}"`)
      ),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

export type SecuredNodes = Awaited<ReturnType<typeof startSecuredNodes>>;
