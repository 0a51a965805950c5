/** Starts a cluster with a multiple of size S: its topics, groups, ACLs and schemas. */

import { addAcls } from "../../../src/client/admin/access/acls.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { TopicPermission } from "../../../src/common/security/acl/permissions.ts";
import { createApplicationTopics } from "../../../src/client/stream_applications.ts";
import { bootstrapOf, startBroker, startCluster } from "../../../tests/harness/broker.ts";
import { asUser, clientOf } from "../../../tests/harness/client.ts";
import { createCompany, partitionsOf } from "../../../tests/harness/company.ts";
import { eventually } from "../../../tests/harness/eventually.ts";
import { aclsOf, EVERYTHING, SECRET, SECRETS, USER } from "../../../tests/harness/permissions/grants.ts";
import { Rest } from "../../../tests/harness/rest.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { HeartbeatGroup } from "./heartbeat_group.ts";

const DAY_MS = 86_400_000;
const KEY_TYPES = { group: 0, transaction: 1, share: 2 };
const CONFIGS = {
  "http.login": true,
  "cluster.first.users": `admin:admin\n${USER}:${USER}`,
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
  "rebalance.mode": "off",
  "test.controls.enable": true,
  "transaction.partition.verification.enable": false,
  "group.initial.rebalance.delay.ms": 0,
  "group.share.max.size": 1_000,
  // Members send heartbeats only while they are measured.
  "group.consumer.session.timeout.ms": DAY_MS,
  "group.consumer.max.session.timeout.ms": DAY_MS,
  "group.share.session.timeout.ms": DAY_MS,
  "group.share.max.session.timeout.ms": DAY_MS,
};

export type CompanyCluster = Awaited<ReturnType<typeof startCompanyCluster>>;

export async function startCompanyCluster(
  options: { readonly program: readonly string[]; readonly size: number; readonly nodeCount: number },
) {
  const { program, size, nodeCount } = options;
  await using stack = new AsyncDisposableStack();
  const started = stack.use(
    await startCluster({
      nodes: nodeCount,
      configs: CONFIGS,
      node: () => ({ program, http: "127.0.0.1:0" }),
    }),
  );
  const { address, httpUrl } = started.node(1);
  const cluster = stack.use(clientOf([address]));
  const wire = stack.use(await WireClient.connect(address));
  const admin = new Rest(httpUrl, "admin:admin");
  const { topics } = await createCompany(cluster, { size, replicationFactor: Math.min(3, nodeCount) });
  const commits = await new GroupAdmin(cluster, "reads-everything").commit(
    partitionsOf(topics).map((place) => ({ ...place, offset: 0 })),
  );
  for (const result of commits) mustSucceed("cannot commit", result);
  await new HeartbeatGroup(cluster, { kind: "names", topics: topics.slice(0, 6 * size) }).join(30 * size);
  const teamAcls = Array.from(
    { length: 500 * size },
    (_, index) =>
      aclsOf([[TopicPermission.READ, topics[index % topics.length]!]], []).map((acl) => ({
        ...acl,
        principal: `User:team-${index}`,
      })),
  );
  await addAcls(cluster, [...teamAcls.flat(), ...aclsOf(EVERYTHING, SECRETS)]);
  for (const [index, topic] of topics.entries()) {
    const schema = JSON.stringify({ type: "record", name: `Event${index}`, fields: [] });
    await admin.done("POST", `/subjects/${topic}-value/versions`, { schema });
  }
  await createApplicationTopics(cluster, 1);

  /** Creates a topic with one record on the first node, and a group of the same name. */
  const createResources = async (name: string) => {
    const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
    const created = await wire.send(createTopics, 7, {
      topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
    });
    mustSucceed(`cannot create topic "${name}"`, created.topics[0]!);
    await admin.done("POST", `/topics/${name}/produce`, { value: "job" });
    await admin.done("POST", `/consumer-groups/${name}/topics/${name}/partitions/0/commit`, { offset: 0 });
  };
  for (const name of [SECRET, "sample"]) await createResources(name);
  const source = stack.use(await startBroker({ program }));
  await stack.use(clientOf([source.address])).topic(SECRET, { allowAutoCreate: true });
  const restricted = stack.use(clientOf([address], { impersonation: asUser(USER) }));
  await restricted.refresh([]);
  const resources = stack.move();
  return {
    ...options,
    topics,
    cluster,
    wire,
    admin,
    createResources,
    async deleteResources(name: string) {
      for (const kind of ["consumer-groups", "topics"]) await admin.ask("DELETE", `/${kind}/${name}`);
    },
    ...namesOnFirstNode(wire),
    nodes: [...started.nodes.values()],
    bootstrap: started.bootstrap,
    /** A small cluster for the operations on mirrors. */
    source: bootstrapOf(source.address),
    /** The restricted user may do everything except on one topic and one group, so each of its requests is checked. */
    users: {
      admin: { cluster, rest: admin },
      restricted: { cluster: restricted, rest: new Rest(httpUrl, `${USER}:${USER}`) },
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

/** Finds ids whose coordinator is the node behind `wire`, which gets all sample requests. */
function namesOnFirstNode(wire: WireClient) {
  let count = 0;
  const isOnFirstNode = async (keyType: number, key: string) => {
    let nodeId = -1;
    await eventually(async () => {
      const { coordinators } = await wire.send(findCoordinator, 6, { keyType, coordinatorKeys: [key] });
      mustSucceed(`cannot find the coordinator of "${key}"`, coordinators[0]!);
      nodeId = coordinators[0]!.nodeId;
    });
    return nodeId === 1;
  };
  return {
    /** A new name for a topic, which is also the id of a group or transaction on that node. */
    async unusedName(kind: "group" | "transaction" = "group"): Promise<string> {
      while (true) {
        const name = `sample-${++count}`;
        if (await isOnFirstNode(KEY_TYPES[kind], name)) return name;
      }
    },
    /** For the state of a topic's first partition. */
    async shareGroupOnFirstNode(prefix: string, topicId: string): Promise<string> {
      for (let index = 0;; index++) {
        if (await isOnFirstNode(KEY_TYPES.share, `${prefix}-${index}:${topicId}:0`)) {
          return `${prefix}-${index}`;
        }
      }
    },
  };
}
