/**
 * The rules with which a node authorizes an HTTP user's Kafka request if the target broker does not let it impersonate
 * that user, as Apache Kafka never does. The node then sends the request with its own permissions.
 *
 * An API has a rule only if its requests need one particular broker: a leader, a coordinator, or the broker that the
 * request is about. A rule only says where the messages name resources, and the permissions are those that the API's
 * handler declares. Unlike in the handler, one denial refuses the whole request.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { produce } from "../../../common/protocol/messages/00_produce.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../common/protocol/messages/09_offset_fetch.ts";
import { joinGroup } from "../../../common/protocol/messages/11_join_group.ts";
import { heartbeat } from "../../../common/protocol/messages/12_heartbeat.ts";
import { leaveGroup } from "../../../common/protocol/messages/13_leave_group.ts";
import { syncGroup } from "../../../common/protocol/messages/14_sync_group.ts";
import { describeGroups } from "../../../common/protocol/messages/15_describe_groups.ts";
import { listGroups } from "../../../common/protocol/messages/16_list_groups.ts";
import { apiVersions } from "../../../common/protocol/messages/18_api_versions.ts";
import { deleteRecords } from "../../../common/protocol/messages/21_delete_records.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../../common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../common/protocol/messages/26_end_txn.ts";
import { writeTxnMarkers } from "../../../common/protocol/messages/27_write_txn_markers.ts";
import { txnOffsetCommit } from "../../../common/protocol/messages/28_txn_offset_commit.ts";
import { describeConfigs } from "../../../common/protocol/messages/32_describe_configs.ts";
import { describeLogDirs } from "../../../common/protocol/messages/35_describe_log_dirs.ts";
import { deleteGroups } from "../../../common/protocol/messages/42_delete_groups.ts";
import { incrementalAlterConfigs } from "../../../common/protocol/messages/44_incremental_alter_configs.ts";
import { offsetDelete } from "../../../common/protocol/messages/47_offset_delete.ts";
import { describeProducers } from "../../../common/protocol/messages/61_describe_producers.ts";
import { describeTransactions } from "../../../common/protocol/messages/65_describe_transactions.ts";
import { listTransactions } from "../../../common/protocol/messages/66_list_transactions.ts";
import { consumerGroupDescribe } from "../../../common/protocol/messages/69_consumer_group_describe.ts";
import { shareGroupDescribe } from "../../../common/protocol/messages/77_share_group_describe.ts";
import { streamsGroupDescribe } from "../../../common/protocol/messages/89_streams_group_describe.ts";
import { describeShareGroupOffsets } from "../../../common/protocol/messages/90_describe_share_group_offsets.ts";
import { alterShareGroupOffsets } from "../../../common/protocol/messages/91_alter_share_group_offsets.ts";
import { deleteShareGroupOffsets } from "../../../common/protocol/messages/92_delete_share_group_offsets.ts";
import { listConnections } from "../../../common/protocol/own/list_connections.ts";
import { shareJobs } from "../../../common/protocol/own/share_jobs.ts";
import { APPLICATIONS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import type { Api, Decoded } from "../../../common/protocol/schema.ts";
import { CLUSTER_NAME, ResourceType } from "../../../common/security/acl/names.ts";
import type { Permission } from "../../../common/security/acl/permissions.ts";
import {
  applicationChanges,
  mayWriteApplications,
} from "../../../features/stream_applications/application_records.ts";
import { jobPermissions } from "../../../engine/broker/shares/share_requests.ts";
import { topicsOf } from "../../../engine/coordinator/group/streams/topology.ts";
import type { Access, Asker } from "../../../engine/server/access/access.ts";
import { configsError } from "../../../engine/server/access/config_access.ts";
import type { ApiPermissions } from "../../../engine/server/declaration.ts";
import { APIS } from "../../features.ts";

interface LocalRule<
  A extends Api,
  Request = Decoded<A["request"]>,
  Response = Decoded<A["response"]>,
> {
  /** Whether this request must go to the broker that it was sent to; true by default. */
  applies?(request: Request): boolean;
  /** Returns the error code with which the request is refused, or `ErrorCode.NONE`. */
  check?(request: Request, user: Permissions): number;
  /** The same for resources that only the response names. */
  checkResponse?(response: Response, user: Permissions): number;
  /** Returns the lists of the response without the entries that the user may not see. */
  filter?(response: Response, user: Permissions): Partial<Response>;
  /** Logs the changes that the audit log cannot derive from the response. */
  audit?(request: Request, response: Response, log: { user: Permissions; note(names: string[]): void }): void;
}

/** A topic in a message. The field that identifies it depends on the API and its version. */
interface TopicEntry {
  readonly name?: string;
  readonly topic?: string;
  readonly topicName?: string;
  readonly topicId?: string;
}

const DENIALS: Readonly<Record<number, number>> = {
  [ResourceType.TOPIC]: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  [ResourceType.GROUP]: ErrorCode.GROUP_AUTHORIZATION_FAILED,
  [ResourceType.TRANSACTIONAL_ID]: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
};

/** The permissions of one user, as Kafka's error codes. `ErrorCode.NONE` is 0, so checks can be chained with `||`. */
export class Permissions {
  readonly access: Access;
  readonly asker: Asker;
  readonly #topicName: (id: string) => string | undefined;

  constructor(access: Access, asker: Asker, topicName: (id: string) => string | undefined) {
    this.access = access;
    this.asker = asker;
    this.#topicName = topicName;
  }

  /** Checks a permission on some resources, by default on the cluster. Logs a denial. */
  needs(permission: Permission, names: readonly string[] = [CLUSTER_NAME]): number {
    if (names.every((name) => this.access.allows(this.asker, permission, name))) return ErrorCode.NONE;
    return DENIALS[permission.resourceType] ?? ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  }

  needsOnTopics(permission: Permission, topics: readonly TopicEntry[]): number {
    const names = topics.flatMap((topic) => this.nameOf(topic) ?? []);
    return names.length < topics.length ? ErrorCode.UNKNOWN_TOPIC_ID : this.needs(permission, names);
  }

  has(permission: Permission, name?: string): boolean {
    return this.access.has(this.asker, permission, name);
  }

  /** Returns the topics on which the user has a permission. */
  allowedTopics<T extends TopicEntry>(permission: Permission, topics: readonly T[]): T[] {
    return topics.filter((topic) => {
      const name = this.nameOf(topic);
      return name !== undefined && this.has(permission, name);
    });
  }

  /** The name of a topic; undefined if this node does not know its id. */
  nameOf({ name, topic, topicName, topicId = "" }: TopicEntry): string | undefined {
    return name || topic || topicName || this.#topicName(topicId);
  }
}

/** The resources that a request names. */
interface Resources {
  readonly transactionalIds?: readonly string[];
  readonly groupIds?: readonly string[];
  readonly topics?: readonly TopicEntry[];
}

/** A permission that the API does not declare is undefined, and a check with it throws. */
type Needed = Required<ApiPermissions>;

function checkResources(user: Permissions, needed: Needed, named: Resources): number {
  const { transactionalIds = [], groupIds = [], topics = [] } = named;
  return user.needs(needed.transactionalId, transactionalIds) || user.needs(needed.group, groupIds) ||
    user.needsOnTopics(needed.topic, topics);
}

type Entry = readonly [Api, LocalRule<Api>];

/** Creates a rule that checks the resources of a request, and has the further steps that `more` returns. */
function rule<A extends Api>(
  api: A,
  resourcesOf: (request: Decoded<A["request"]>) => Resources,
  more?: (needed: Needed) => LocalRule<A>,
): Entry {
  const needed = (APIS.get(api).permissions ?? {}) as Needed;
  const { check, ...steps } = more?.(needed) ?? {};
  const whole: LocalRule<A> = {
    ...steps,
    check: (request, user) => check?.(request, user) || checkResources(user, needed, resourcesOf(request)),
  };
  return [api, whole as LocalRule<Api>];
}

const nothing = (): Resources => ({});

/** Finds the resources of a request that names them in the most common fields. */
function usualFields(
  { transactionalId = null, groupId, groupIds = [], topics = [] }:
    & Pick<Resources, "groupIds" | "topics">
    & { readonly transactionalId?: string | null; readonly groupId?: string },
): Resources {
  return {
    transactionalIds: transactionalId === null ? [] : [transactionalId],
    groupIds: groupId === undefined ? groupIds : [groupId],
    topics,
  };
}

function ofGroups(groups: readonly { groupId: string; topics: readonly TopicEntry[] | null }[]): Resources {
  return {
    groupIds: groups.map(({ groupId }) => groupId),
    topics: groups.flatMap(({ topics }) => topics ?? []),
  };
}

const onCluster = ({ cluster }: Needed) => ({
  check: (_: unknown, user: Permissions) => user.needs(cluster),
});

function withVisibleTopics<T extends { topics: readonly TopicEntry[] }>(
  entries: readonly T[],
  user: Permissions,
  permission: Permission,
): T[] {
  return entries.map((entry) => ({ ...entry, topics: user.allowedTopics(permission, entry.topics) }));
}

function checkConfigs(operation: "DESCRIBE_CONFIGS" | "ALTER_CONFIGS") {
  return (
    { resources }: { readonly resources: readonly { resourceType: number; resourceName: string }[] },
    { access, asker }: Permissions,
  ) =>
    resources.map((resource) => configsError(access, asker, { ...resource, operation }))
      .find((error) => error !== null)?.errorCode ?? ErrorCode.NONE;
}

/** Brokers run the stream applications in this topic, so a write to it needs more, and is logged. */
const applicationWrites: LocalRule<typeof produce> = {
  check({ topicData }, user) {
    const isRefused = topicData.some((topic) => user.nameOf(topic) === APPLICATIONS_TOPIC) &&
      !mayWriteApplications(user.access, user.asker);
    return isRefused ? ErrorCode.CLUSTER_AUTHORIZATION_FAILED : ErrorCode.NONE;
  },
  audit({ topicData }, response, { user, note }) {
    const index = topicData.findIndex((topic) => user.nameOf(topic) === APPLICATIONS_TOPIC);
    if (index < 0 || response.responses[index]?.partitionResponses[0]?.errorCode !== ErrorCode.NONE) return;
    note(applicationChanges(topicData[index]!.partitionData[0]!.records!));
  },
};

const RULES: ReadonlyMap<Api, LocalRule<Api>> = new Map([
  // These two requests tell a client whether a broker is alive.
  rule(apiVersions, nothing),
  rule(metadata, nothing, () => ({ applies: ({ topics }) => topics?.length === 0 })),

  rule(produce, (request) => usualFields({ ...request, topics: request.topicData }), () => applicationWrites),
  rule(fetch, usualFields, ({ topic }) => ({
    applies: ({ replicaId, replicaState }) => replicaId < 0 && replicaState.replicaId < 0,
    // A request of a fetch session does not repeat its topics, so only the response names them all.
    checkResponse: ({ responses }, user) => user.needsOnTopics(topic, responses),
  })),
  rule(listOffsets, usualFields),
  rule(deleteRecords, usualFields),
  rule(describeProducers, usualFields),

  rule(joinGroup, usualFields),
  rule(syncGroup, usualFields),
  rule(heartbeat, usualFields),
  rule(leaveGroup, usualFields),
  rule(offsetCommit, usualFields),
  rule(offsetDelete, usualFields),
  rule(alterShareGroupOffsets, usualFields),
  rule(deleteShareGroupOffsets, usualFields),
  rule(shareJobs, nothing, () => ({
    check: ({ groupId, topicId, action }, user) =>
      checkResources(user, jobPermissions(action) as Needed, { groupIds: [groupId], topics: [{ topicId }] }),
  })),
  rule(deleteGroups, ({ groupsNames }) => ({ groupIds: groupsNames })),
  rule(
    offsetFetch,
    (request) => ofGroups(request.groups.length === 0 ? [request] : request.groups),
    ({ topic }) => ({
      filter: ({ topics, groups }, user) => ({
        topics: user.allowedTopics(topic, topics),
        groups: withVisibleTopics(groups, user, topic),
      }),
    }),
  ),
  rule(describeShareGroupOffsets, ({ groups }) => ofGroups(groups), ({ topic }) => ({
    filter: ({ groups }, user) => ({ groups: withVisibleTopics(groups, user, topic) }),
  })),
  rule(listGroups, nothing, ({ cluster, group }) => ({
    filter: ({ groups }, user) => ({
      groups: groups.filter(({ groupId }) => user.has(cluster) || user.has(group, groupId)),
    }),
  })),
  rule(describeGroups, ({ groups }) => ({ groupIds: groups }), () => ({
    filter: ({ groups }, { access, asker }) => ({
      groups: groups.map((group) => ({
        ...group,
        authorizedOperations: access.operations(asker, ResourceType.GROUP, group.groupId),
      })),
    }),
  })),
  rule(consumerGroupDescribe, usualFields, ({ topic }) => ({
    checkResponse({ groups }, user) {
      const members = groups.flatMap(({ members }) => members);
      const assignments = members.flatMap((one) => [one.assignment, one.targetAssignment]);
      return user.needsOnTopics(topic, assignments.flatMap((one) => one.topicPartitions));
    },
  })),
  rule(shareGroupDescribe, usualFields, ({ topic }) => ({
    checkResponse({ groups }, user) {
      const members = groups.flatMap(({ members }) => members);
      return user.needsOnTopics(topic, members.flatMap((one) => one.assignment.topicPartitions));
    },
  })),
  rule(streamsGroupDescribe, usualFields, ({ topic }) => ({
    checkResponse: ({ groups }, user) =>
      user.needs(topic, groups.flatMap(({ topology }) => topicsOf(topology?.subtopologies ?? []))),
  })),

  rule(initProducerId, usualFields, () => ({ applies: ({ transactionalId }) => transactionalId !== null })),
  rule(
    addPartitionsToTxn,
    (request) => ({
      transactionalIds: [request.v3AndBelowTransactionalId],
      topics: request.v3AndBelowTopics,
    }),
    () => ({ applies: ({ transactions }) => transactions.length === 0 }),
  ),
  rule(addOffsetsToTxn, usualFields),
  rule(txnOffsetCommit, usualFields),
  rule(endTxn, usualFields),
  rule(writeTxnMarkers, nothing, onCluster),
  rule(describeTransactions, ({ transactionalIds }) => ({ transactionalIds }), ({ topic }) => ({
    filter: ({ transactionStates }, user) => ({
      transactionStates: withVisibleTopics(transactionStates, user, topic),
    }),
  })),
  rule(listTransactions, nothing, ({ transactionalId }) => ({
    filter: ({ transactionStates }, user) => ({
      transactionStates: transactionStates.filter((one) => user.has(transactionalId, one.transactionalId)),
    }),
  })),

  rule(describeLogDirs, nothing, onCluster),
  rule(listConnections, nothing, onCluster),
  rule(describeConfigs, nothing, () => ({ check: checkConfigs("DESCRIBE_CONFIGS") })),
  // A broker validates a change of its own configs before it forwards the request.
  rule(incrementalAlterConfigs, nothing, () => ({
    applies: ({ resources }) =>
      resources.every((one) => one.resourceType === ConfigResourceType.BROKER && one.resourceName !== ""),
    check: checkConfigs("ALTER_CONFIGS"),
  })),
]);

/** Returns the rule for a request; undefined if the request must not be sent with the permissions of the node. */
export function ruleFor<A extends Api>(api: A, request: Decoded<A["request"]>): LocalRule<A> | undefined {
  const found = RULES.get(api) as LocalRule<A> | undefined;
  return found?.applies?.(request) === false ? undefined : found;
}
