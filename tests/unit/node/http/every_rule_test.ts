/**
 * Enumerates the requests that a node authorizes for a Kafka broker, with a user who lacks each permission in turn.
 * Requests and responses are generated from their declarations. A new rule fails this test until it is in EXPECTED.
 */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { ConfigResourceType } from "../../../../src/common/protocol/config_resources.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import { authorizedSend } from "../../../../src/node/http/local_authorization/authorized_send.ts";
import { UnreachableError } from "../../../../src/client/errors.ts";
import { APPLICATIONS_TOPIC } from "../../../../src/common/protocol/records/stream_applications.ts";
import type { Api, Message } from "../../../../src/common/protocol/schema.ts";
import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
  TransactionPermission,
} from "../../../../src/common/security/acl/permissions.ts";
import { Access } from "../../../../src/engine/server/access/access.ts";
import { allApis } from "../../../harness/permissions/apis.ts";
import {
  aclsOf,
  EVERYTHING,
  type Grant,
  grantText,
  SECRET,
  USER,
} from "../../../harness/permissions/grants.ts";
import { probe } from "../../../harness/permissions/probe.ts";
import { requestOf } from "../../../harness/request_values.ts";
import { permissionsConfigs } from "../../../harness/permissions_matrix.ts";

interface Expected {
  /** The request is not sent without each of these permissions. */
  readonly needs?: readonly Permission[];
  /** The response changes without this permission on a resource that only the response names. */
  readonly filtersBy?: Permission;
  /** The default is the newest version. */
  readonly versions?: readonly number[];
}

const asMember = { needs: [GroupPermission.READ] };
const changingOffsets = { needs: [GroupPermission.READ, TopicPermission.READ] };
const deletingOffsets = { needs: [GroupPermission.DELETE, TopicPermission.READ] };
const readingOffsets = {
  needs: [GroupPermission.DESCRIBE, TopicPermission.DESCRIBE],
  filtersBy: TopicPermission.DESCRIBE,
};
const describingGroups = { needs: [GroupPermission.DESCRIBE], filtersBy: TopicPermission.DESCRIBE };

const EXPECTED: Readonly<Record<string, Expected>> = {
  ApiVersions: {},
  Produce: { needs: [ClusterPermission.ALTER, TransactionPermission.WRITE, TopicPermission.WRITE] },
  Fetch: { needs: [TopicPermission.READ], filtersBy: TopicPermission.READ },
  ListOffsets: { needs: [TopicPermission.DESCRIBE] },
  DeleteRecords: { needs: [TopicPermission.DELETE] },
  DescribeProducers: { needs: [TopicPermission.READ] },
  JoinGroup: asMember,
  SyncGroup: asMember,
  Heartbeat: asMember,
  LeaveGroup: asMember,
  OffsetCommit: changingOffsets,
  AlterShareGroupOffsets: changingOffsets,
  ShareJobs: changingOffsets,
  OffsetDelete: deletingOffsets,
  DeleteShareGroupOffsets: deletingOffsets,
  DeleteGroups: { needs: [GroupPermission.DELETE] },
  OffsetFetch: { ...readingOffsets, versions: [7, 10] },
  DescribeShareGroupOffsets: readingOffsets,
  ListGroups: { filtersBy: GroupPermission.DESCRIBE },
  DescribeGroups: { needs: [GroupPermission.DESCRIBE], filtersBy: GroupPermission.DELETE },
  ConsumerGroupDescribe: describingGroups,
  ShareGroupDescribe: describingGroups,
  StreamsGroupDescribe: describingGroups,
  InitProducerId: { needs: [TransactionPermission.WRITE] },
  AddPartitionsToTxn: { needs: [TransactionPermission.WRITE, TopicPermission.WRITE], versions: [3] },
  AddOffsetsToTxn: { needs: [TransactionPermission.WRITE, GroupPermission.READ] },
  TxnOffsetCommit: { needs: [TransactionPermission.WRITE, GroupPermission.READ, TopicPermission.READ] },
  EndTxn: { needs: [TransactionPermission.WRITE] },
  WriteTxnMarkers: { needs: [ClusterPermission.ALTER] },
  DescribeTransactions: { needs: [TransactionPermission.DESCRIBE], filtersBy: TopicPermission.DESCRIBE },
  ListTransactions: { filtersBy: TransactionPermission.DESCRIBE },
  DescribeLogDirs: { needs: [ClusterPermission.DESCRIBE] },
  ListConnections: { needs: [ClusterPermission.DESCRIBE] },
  DescribeConfigs: { needs: [ClusterPermission.DESCRIBE_CONFIGS] },
  IncrementalAlterConfigs: { needs: [ClusterPermission.ALTER_CONFIGS] },
};

/** Requests name the topic of stream applications, because writing to it needs the most permissions. */
const REQUESTED = { name: APPLICATIONS_TOPIC, id: "AAAAAAAAAAAAAAAAAAABkA" };
const RETURNED = { name: SECRET, id: "AAAAAAAAAAAAAAAAAAABkQ" };
const image = {
  ...emptyImage(""),
  topics: { byId: new Map([REQUESTED, RETURNED].map((one) => [one.id, one])) },
};
const config = BrokerConfig.of({ "authorizer.class.name": permissionsConfigs["authorizer.class.name"]! });

function bodyOf(message: Message, version: number, { name, id }: typeof RETURNED) {
  return requestOf(message, version, ({ type }, path) => {
    if (/(replicaId|errorCode)$/.test(path)) return -1;
    if (path.endsWith("resourceType")) return ConfigResourceType.BROKER;
    return type === "string" ? name : type === "uuid" ? id : undefined;
  });
}

/** Sends a request from a controller, which has no broker of its own. Returns null if the request is not passed on. */
async function responseOf(api: Api, version: number, denied: readonly Grant[]): Promise<unknown> {
  const access = new Access(config, { logger: silentLogger, clock: { monotonicMs: () => 0 } });
  access.useAcls(aclsOf(EVERYTHING, denied));
  let isSent = false;
  const kafkaBroker = () => {
    isSent = true;
    // A decoded response also has the lists of other versions.
    return Promise.resolve({ topics: [], groups: [], ...bodyOf(api.response, version, RETURNED) } as never);
  };
  const send = authorizedSend(kafkaBroker, {
    asker: { connection: { principal: { type: "User", name: USER }, remote: { host: "127.0.0.1" } } },
    access: () => access,
    audit: { begin: () => null } as never,
    image: () => image as never,
    clientOptions: { bootstrap: [] } as never,
  });
  const response = await send(api, bodyOf(api.request, version, REQUESTED), { version } as never)
    .catch((error) => assert(error instanceof UnreachableError, error));
  return isSent ? response : null;
}

Deno.test("a Kafka request made for an HTTP user is denied if a required permission is missing, and unauthorized resources are omitted", async () => {
  for (const [name, { needs = [], filtersBy, versions }] of Object.entries(EXPECTED)) {
    const api = allApis.find((one) => one.name === name)!;
    for (const version of versions ?? [api.request.versions.max]) {
      const without = (...denied: Grant[]) =>
        responseOf(api, version, [[ClusterPermission.CLUSTER_ACTION], ...denied]);
      const whole = await without();
      assert.notEqual(whole, null, name);
      for (const permission of needs) {
        await probe(
          async () => assert.equal(await without([permission]), null, `${name}: ${grantText([permission])}`),
          name,
        );
      }
      if (filtersBy === undefined) continue;
      await probe(async () => {
        assert.notDeepEqual(await without([filtersBy, SECRET], [ClusterPermission.DESCRIBE]), whole, name);
      }, name);
    }
  }
});

Deno.test("an API without a permission rule is sent only for a user with both ALTER and CLUSTER_ACTION on the cluster", async () => {
  for (const api of allApis.filter(({ name }) => !(name in EXPECTED))) {
    const { max } = api.request.versions;
    assert.notEqual(await responseOf(api, max, []), null, api.name);
    for (const permission of [ClusterPermission.ALTER, ClusterPermission.CLUSTER_ACTION]) {
      await probe(async () => assert.equal(await responseOf(api, max, [[permission]]), null, api.name));
    }
  }
});
