/**
 * The ACL rules with which a node authorizes an HTTP user's Kafka requests if the target broker cannot (Apache Kafka,
 * or an older Sluice release). authorized_send.ts applies them, and sends the request with the node's permissions.
 *
 * Rules exist only for requests that need one particular broker: a leader, a coordinator, or the broker that the
 * request is about. They match the checks of the broker's handlers, except that one denial refuses the whole request.
 */

import { applicationChanges, mayWriteApplications } from "../../../engine/broker/produce/application_records.ts";
import { topicsOf } from "../../../engine/coordinator/group/streams/topology.ts";
import { ConfigResourceType } from "../../../common/metadata/image.ts";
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
import { ResourceType } from "../../../common/security/acl/names.ts";
import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import { configsError } from "../../../engine/server/access/config_access.ts";
import type { Permissions, TopicEntry } from "./permissions.ts";

interface Rule<Request, Response> {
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

type RuleOf<A extends Api> = Rule<Decoded<A["request"]>, Decoded<A["response"]>>;

function rule<A extends Api>(api: A, definition: RuleOf<A>): [Api, unknown] {
  return [api, definition];
}

const onCluster = (permission: Permission) => (_: unknown, user: Permissions) => user.needs(permission);

const onTopics =
  (permission: Permission) => (request: { topics: readonly TopicEntry[] }, user: Permissions) =>
    user.needsOnTopics(permission, request.topics);

const asMember = (request: { groupId: string }, user: Permissions) =>
  user.needs(GroupPermission.READ, [request.groupId]);

const onOffsets =
  (permission: Permission) =>
  (request: { groupId: string; topics: readonly TopicEntry[] }, user: Permissions) =>
    user.needs(permission, [request.groupId]) || user.needsOnTopics(TopicPermission.READ, request.topics);

const describingGroups = (request: { groupIds: readonly string[] }, user: Permissions) =>
  user.needs(GroupPermission.DESCRIBE, request.groupIds);

const inTransaction = ({ transactionalId }: { transactionalId: string | null }, user: Permissions) =>
  user.needs(TransactionPermission.WRITE, transactionalId === null ? [] : [transactionalId]);

function readingOffsets(
  groups: readonly { groupId: string; topics: readonly TopicEntry[] | null }[],
  user: Permissions,
): number {
  return user.needs(GroupPermission.DESCRIBE, groups.map(({ groupId }) => groupId)) ||
    user.needsOnTopics(TopicPermission.DESCRIBE, groups.flatMap(({ topics }) => topics ?? []));
}

function withVisibleTopics<T extends { topics: readonly TopicEntry[] }>(
  entries: readonly T[],
  user: Permissions,
): T[] {
  return entries.map((entry) => ({
    ...entry,
    topics: user.allowedTopics(TopicPermission.DESCRIBE, entry.topics),
  }));
}

const RULES = new Map([
  // These two tell a client whether a broker is alive.
  rule(apiVersions, {}),
  rule(metadata, { applies: ({ topics }) => topics?.length === 0 }),

  rule(produce, {
    check(request, user) {
      const isRefused = request.topicData.some((topic) => user.nameOf(topic) === APPLICATIONS_TOPIC) &&
        !mayWriteApplications(user.access, user.asker);
      if (isRefused) return ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
      return inTransaction(request, user) || user.needsOnTopics(TopicPermission.WRITE, request.topicData);
    },
    audit({ topicData }, response, { user, note }) {
      const index = topicData.findIndex((topic) => user.nameOf(topic) === APPLICATIONS_TOPIC);
      if (index < 0 || response.responses[index]?.partitionResponses[0]?.errorCode !== ErrorCode.NONE) return;
      note(applicationChanges(topicData[index]!.partitionData[0]!.records!));
    },
  }),
  rule(fetch, {
    applies: ({ replicaId, replicaState }) => replicaId < 0 && replicaState.replicaId < 0,
    check: onTopics(TopicPermission.READ),
    // A request of a fetch session does not repeat its topics, so only the response names them all.
    checkResponse: ({ responses }, user) => user.needsOnTopics(TopicPermission.READ, responses),
  }),
  rule(listOffsets, { check: onTopics(TopicPermission.DESCRIBE) }),
  rule(deleteRecords, { check: onTopics(TopicPermission.DELETE) }),
  rule(describeProducers, { check: onTopics(TopicPermission.READ) }),

  rule(joinGroup, { check: asMember }),
  rule(syncGroup, { check: asMember }),
  rule(heartbeat, { check: asMember }),
  rule(leaveGroup, { check: asMember }),
  rule(offsetCommit, { check: onOffsets(GroupPermission.READ) }),
  rule(offsetDelete, { check: onOffsets(GroupPermission.DELETE) }),
  rule(alterShareGroupOffsets, { check: onOffsets(GroupPermission.READ) }),
  rule(deleteShareGroupOffsets, { check: onOffsets(GroupPermission.DELETE) }),
  rule(deleteGroups, { check: ({ groupsNames }, user) => user.needs(GroupPermission.DELETE, groupsNames) }),
  rule(offsetFetch, {
    check: (request, user) => readingOffsets(request.groups.length === 0 ? [request] : request.groups, user),
    filter: ({ topics, groups }, user) => ({
      topics: user.allowedTopics(TopicPermission.DESCRIBE, topics),
      groups: withVisibleTopics(groups, user),
    }),
  }),
  rule(describeShareGroupOffsets, {
    check: ({ groups }, user) => readingOffsets(groups, user),
    filter: ({ groups }, user) => ({ groups: withVisibleTopics(groups, user) }),
  }),
  rule(listGroups, {
    filter: ({ groups }, user) => ({
      groups: groups.filter(({ groupId }) =>
        user.has(ClusterPermission.DESCRIBE) || user.has(GroupPermission.DESCRIBE, groupId)
      ),
    }),
  }),
  rule(describeGroups, {
    check: ({ groups }, user) => user.needs(GroupPermission.DESCRIBE, groups),
    filter: ({ groups }, { access, asker }) => ({
      groups: groups.map((group) => ({
        ...group,
        authorizedOperations: access.operations(asker, ResourceType.GROUP, group.groupId),
      })),
    }),
  }),
  rule(consumerGroupDescribe, {
    check: describingGroups,
    checkResponse({ groups }, user) {
      const assignments = groups.flatMap(({ members }) => members).flatMap((
        one,
      ) => [one.assignment, one.targetAssignment]);
      return user.needsOnTopics(TopicPermission.DESCRIBE, assignments.flatMap((one) => one.topicPartitions));
    },
  }),
  rule(shareGroupDescribe, {
    check: describingGroups,
    checkResponse({ groups }, user) {
      const members = groups.flatMap(({ members }) => members);
      return user.needsOnTopics(
        TopicPermission.DESCRIBE,
        members.flatMap((one) => one.assignment.topicPartitions),
      );
    },
  }),
  rule(streamsGroupDescribe, {
    check: describingGroups,
    checkResponse: ({ groups }, user) =>
      user.needs(
        TopicPermission.DESCRIBE,
        groups.flatMap(({ topology }) => topicsOf(topology?.subtopologies ?? [])),
      ),
  }),
  rule(shareJobs, {
    check: ({ groupId, topicId, action }, user) =>
      user.needs(action === "list" ? GroupPermission.DESCRIBE : GroupPermission.READ, [groupId]) ||
      user.needsOnTopics(TopicPermission.READ, [{ topicId }]),
  }),

  rule(initProducerId, { applies: ({ transactionalId }) => transactionalId !== null, check: inTransaction }),
  rule(addPartitionsToTxn, {
    applies: ({ transactions }) => transactions.length === 0,
    check: (request, user) =>
      user.needs(TransactionPermission.WRITE, [request.v3AndBelowTransactionalId]) ||
      user.needsOnTopics(TopicPermission.WRITE, request.v3AndBelowTopics),
  }),
  rule(addOffsetsToTxn, {
    check: (request, user) => inTransaction(request, user) || asMember(request, user),
  }),
  rule(txnOffsetCommit, {
    check: (request, user) => inTransaction(request, user) || onOffsets(GroupPermission.READ)(request, user),
  }),
  rule(endTxn, { check: inTransaction }),
  rule(writeTxnMarkers, { check: onCluster(ClusterPermission.ALTER) }),
  rule(describeTransactions, {
    check: ({ transactionalIds }, user) => user.needs(TransactionPermission.DESCRIBE, transactionalIds),
    filter: ({ transactionStates }, user) => ({
      transactionStates: withVisibleTopics(transactionStates, user),
    }),
  }),
  rule(listTransactions, {
    filter: ({ transactionStates }, user) => ({
      transactionStates: transactionStates.filter((one) =>
        user.has(TransactionPermission.DESCRIBE, one.transactionalId)
      ),
    }),
  }),

  rule(describeLogDirs, { check: onCluster(ClusterPermission.DESCRIBE) }),
  rule(listConnections, { check: onCluster(ClusterPermission.DESCRIBE) }),
  rule(describeConfigs, {
    check: ({ resources }, { access, asker }) =>
      resources.map((resource) => configsError(access, asker, { ...resource, operation: "DESCRIBE_CONFIGS" }))
        .find((error) => error !== null)?.errorCode ?? ErrorCode.NONE,
  }),
  // A broker validates a change of its own configs before it forwards the request.
  rule(incrementalAlterConfigs, {
    applies: ({ resources }) =>
      resources.every((one) => one.resourceType === ConfigResourceType.BROKER && one.resourceName !== ""),
    check: onCluster(ClusterPermission.ALTER_CONFIGS),
  }),
]);

/** Returns the rule for a request; undefined if the request must not be sent with the permissions of the node. */
export function ruleFor<A extends Api>(api: A, request: Decoded<A["request"]>): RuleOf<A> | undefined {
  const found = RULES.get(api) as RuleOf<A> | undefined;
  return found?.applies?.(request) === false ? undefined : found;
}
