/**
 * The content of a cluster for the browser tests. Every name and value is hostile where Kafka allows it. The user bob may
 * read the topic "pages" and the hostile groups; all that he must not see has "classified" in its name.
 */

import type { Cluster } from "../../../src/client/cluster.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import { Producer } from "../../../src/client/producer/producer.ts";
import { storeRecords } from "../../../src/client/producer/store_records.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { syncGroup } from "../../../src/common/protocol/messages/14_sync_group.ts";
import { APPLICATION_LOGS_TOPIC } from "../../../src/common/protocol/records/stream_applications.ts";
import {
  createApplicationTopics,
  deployment,
  report,
  storeApplications,
} from "../../../src/client/stream_applications.ts";
import { eventually } from "../../harness/eventually.ts";
import type { Rest } from "../../harness/rest.ts";
import { writeTransactions } from "../../harness/transaction_states.ts";

/** Markup, a formula, a control character that reverses text, and what has a meaning in addresses. */
export const HOSTILE = `=<img src=x onerror="console.error('ran')">/?#&%41\u202e`;
/** A group with a member. The group {@link HOSTILE} has only offsets. */
export const BUSY_GROUP = `${HOSTILE}busy`;

/** An Avro record with hostile documentation. */
export const schemaOf = (...fields: object[]) =>
  JSON.stringify({
    type: "record",
    name: "R",
    doc: HOSTILE,
    fields: [{ name: "id", type: "int" }, ...fields],
  });

/** `rest` and `cluster` act as super users, and the client id of `cluster` is {@link HOSTILE}. */
export async function prepare(rest: Rest, cluster: Cluster): Promise<void> {
  for (const topic of ["pages", "classified", "classified-copies"]) {
    await rest.done("POST", `/topics/${topic}`, { partitions: 2 });
  }
  const records = Array.from({ length: 120 }, (_, total) => ({
    key: `${HOSTILE}${total}`,
    value: { total, note: HOSTILE, [HOSTILE]: [1] },
    headers: [{ key: HOSTILE, value: HOSTILE }, { key: "bytes", valueBase64: "/w==" }],
  }));
  await rest.done("POST", "/topics/pages/produce", { records });
  for (const [group, topic] of [[HOSTILE, "pages"], ["classified", "classified"]] as const) {
    const path = `/consumer-groups/${encodeURIComponent(group)}/reset`;
    await eventually(() => rest.done("POST", path, { to: "earliest", topics: [{ topic }] }));
  }
  await joinBusyGroup(cluster);
  await writeTransactions(cluster, "classified", `classified${HOSTILE}`);
  await deployApplication(cluster);
  for (const subject of ["pages-value", `classified${HOSTILE}`]) {
    await rest.done("POST", `/subjects/${encodeURIComponent(subject)}/versions`, { schema: schemaOf() });
  }
  const user = `classified${HOSTILE}`;
  await rest.done("POST", `/users/${encodeURIComponent(user)}`, { password: "c" });
  await rest.done("POST", "/acls", { user, operations: ["write"], resources: ["topic:pages"] });
  await rest.done("PATCH", "/quotas", { user, limits: { consumer_byte_rate: 5_000 } });
  await admitBob(rest);
}

/** The configs of a node with logins, ACLs and the super user "admin". */
export const NODE_CONFIGS = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin;User:ANONYMOUS",
  "cluster.first.users": "admin:a",
  "http.login": true,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "group.initial.rebalance.delay.ms": 0,
};

export async function admitBob(rest: Rest): Promise<void> {
  await rest.done("POST", "/users/bob", { password: "b" });
  await rest.done("POST", "/acls", {
    user: "bob",
    operations: ["read"],
    resources: ["topic:pages", `group:${HOSTILE}*`],
  });
}

/** The member stays without heartbeats, because its session outlasts the test. The cluster has one broker. */
async function joinBusyGroup(cluster: Cluster): Promise<void> {
  await cluster.refresh([]);
  const protocols = [{ name: HOSTILE, metadata: new Uint8Array(10) }];
  const request = {
    groupId: BUSY_GROUP,
    memberId: "",
    protocolType: "consumer",
    protocols,
    sessionTimeoutMs: 1_800_000,
    rebalanceTimeoutMs: 60_000,
  };
  const joined = await cluster.send(1, joinGroup, request, { version: 3 });
  mustSucceed("join", joined);
  const { memberId, generationId } = joined;
  mustSucceed(
    "sync",
    await cluster.send(
      1,
      syncGroup,
      { groupId: BUSY_GROUP, memberId, generationId, assignments: [] },
      { version: 3 },
    ),
  );
}

/** Writes the records that a broker writes for a failing program. */
async function deployApplication(cluster: Cluster): Promise<void> {
  await createApplicationTopics(cluster, 1);
  const status = {
    state: "failing",
    reason: HOSTILE,
    lastError: HOSTILE,
    tasks: [HOSTILE],
    version: 0,
  } as const;
  await storeApplications(cluster, [
    ...deployment("classified-job", "", {}),
    report("classified-job", 1, status),
  ]);
  const producer = new Producer(cluster, { idempotent: false });
  const headers = [{ key: "broker", value: encodeUtf8(HOSTILE) }];
  await storeRecords(producer, APPLICATION_LOGS_TOPIC, [{
    key: encodeUtf8("classified-job"),
    value: encodeUtf8(HOSTILE),
    headers,
    partition: 0,
  }]);
  await producer.close();
}
