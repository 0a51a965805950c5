/**
 * The APIs that a fault rule can name, and the errors that it can inject into each. scripts/generate/apis.ts derives
 * the table of the tools from this list.
 */

import { produce } from "../../../common/protocol/messages/00_produce.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { offsetCommit } from "../../../common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../../common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../common/protocol/messages/10_find_coordinator.ts";
import { joinGroup } from "../../../common/protocol/messages/11_join_group.ts";
import { heartbeat } from "../../../common/protocol/messages/12_heartbeat.ts";
import { leaveGroup } from "../../../common/protocol/messages/13_leave_group.ts";
import { syncGroup } from "../../../common/protocol/messages/14_sync_group.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../../common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../common/protocol/messages/26_end_txn.ts";
import { txnOffsetCommit } from "../../../common/protocol/messages/28_txn_offset_commit.ts";
import { consumerGroupHeartbeat } from "../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import { shareGroupHeartbeat } from "../../../common/protocol/messages/76_share_group_heartbeat.ts";
import { shareFetch } from "../../../common/protocol/messages/78_share_fetch.ts";
import { shareAcknowledge } from "../../../common/protocol/messages/79_share_acknowledge.ts";
import { streamsGroupHeartbeat } from "../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import {
  type Faults,
  inHandler,
  inSession,
  withFailedMetadata,
  withFailedOffsets,
  withFailedTopics,
  withoutFailedPartitions,
} from "./injected_errors.ts";

// The errors that several APIs have in common.
const COORDINATOR_ERRORS = [
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "COORDINATOR_LOAD_IN_PROGRESS",
] as const;
const GROUP_ERRORS = [...COORDINATOR_ERRORS, "GROUP_AUTHORIZATION_FAILED"] as const;
const CLASSIC_MEMBER_ERRORS = [
  ...GROUP_ERRORS,
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "FENCED_INSTANCE_ID",
] as const;
const HEARTBEAT_ERRORS = [
  ...GROUP_ERRORS,
  "UNKNOWN_MEMBER_ID",
  "FENCED_MEMBER_EPOCH",
  "GROUP_ID_NOT_FOUND",
  "GROUP_MAX_SIZE_REACHED",
  "TOPIC_AUTHORIZATION_FAILED",
] as const;
const STATIC_MEMBER_ERRORS = ["FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID"] as const;
const TRANSACTION_ERRORS = [
  ...COORDINATOR_ERRORS,
  "CONCURRENT_TRANSACTIONS",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "PRODUCER_FENCED",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
] as const;
const TOPIC_ERRORS = ["UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"] as const;
const LEADER_ERRORS = [...TOPIC_ERRORS, "NOT_LEADER_OR_FOLLOWER", "KAFKA_STORAGE_ERROR"] as const;
const LEADER_EPOCH_ERRORS = ["FENCED_LEADER_EPOCH", "UNKNOWN_LEADER_EPOCH"] as const;
const COMMITTED_PARTITION_ERRORS = [
  ...TOPIC_ERRORS,
  "UNKNOWN_TOPIC_ID",
  "OFFSET_METADATA_TOO_LARGE",
] as const;
const SHARE_SESSION_ERRORS = [
  "GROUP_AUTHORIZATION_FAILED",
  "SHARE_SESSION_NOT_FOUND",
  "INVALID_SHARE_SESSION_EPOCH",
] as const;

const faultsOf = <A extends Api>(api: A, faults: Faults<NoInfer<A>>): [Api, Faults] => [api, faults];

export const API_FAULTS: ReadonlyMap<Api, Faults> = new Map([
  faultsOf(produce, {
    servedBy: "leader",
    selectors: ["topic", "partition", "transactionalId"],
    requestErrors: ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
    partitionErrors: [
      ...LEADER_ERRORS,
      "UNKNOWN_TOPIC_ID",
      "LEADER_NOT_AVAILABLE",
      "REQUEST_TIMED_OUT",
      "NOT_ENOUGH_REPLICAS",
      "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
      "CORRUPT_MESSAGE",
      "INVALID_RECORD",
      "INVALID_TIMESTAMP",
      "INVALID_TOPIC_EXCEPTION",
      "MESSAGE_TOO_LARGE",
      "RECORD_LIST_TOO_LARGE",
      "UNSUPPORTED_COMPRESSION_TYPE",
      "OUT_OF_ORDER_SEQUENCE_NUMBER",
      "UNKNOWN_PRODUCER_ID",
      "INVALID_PRODUCER_EPOCH",
      "INVALID_PRODUCER_ID_MAPPING",
      "INVALID_TXN_STATE",
      "CONCURRENT_TRANSACTIONS",
      "TRANSACTION_ABORTABLE",
      "UNKNOWN_SERVER_ERROR",
    ],
    inject: inHandler,
  }),
  faultsOf(fetch, {
    servedBy: "replica",
    selectors: ["topic", "partition"],
    requestErrors: ["FETCH_SESSION_ID_NOT_FOUND", "INVALID_FETCH_SESSION_EPOCH"],
    partitionErrors: [
      ...LEADER_ERRORS,
      ...LEADER_EPOCH_ERRORS,
      "UNKNOWN_TOPIC_ID",
      "OFFSET_OUT_OF_RANGE",
      "OFFSET_NOT_AVAILABLE",
      "REPLICA_NOT_AVAILABLE",
      "CORRUPT_MESSAGE",
      "UNSUPPORTED_COMPRESSION_TYPE",
      "UNKNOWN_SERVER_ERROR",
    ],
    inject: inSession,
  }),
  faultsOf(listOffsets, {
    servedBy: "leader",
    selectors: ["topic", "partition"],
    requestErrors: [],
    partitionErrors: [
      ...LEADER_ERRORS,
      ...LEADER_EPOCH_ERRORS,
      "LEADER_NOT_AVAILABLE",
      "OFFSET_NOT_AVAILABLE",
      "REPLICA_NOT_AVAILABLE",
      "REQUEST_TIMED_OUT",
      "UNKNOWN_SERVER_ERROR",
    ],
    inject: withoutFailedPartitions,
  }),
  faultsOf(metadata, {
    servedBy: "any broker",
    selectors: ["topic"],
    requestErrors: [],
    partitionErrors: [
      ...TOPIC_ERRORS,
      "LEADER_NOT_AVAILABLE",
      "INVALID_TOPIC_EXCEPTION",
      "INVALID_REPLICATION_FACTOR",
      "UNKNOWN_SERVER_ERROR",
    ],
    inject: withFailedMetadata,
  }),
  faultsOf(offsetCommit, {
    servedBy: "group coordinator",
    selectors: ["group", "topic", "partition"],
    requestErrors: [
      ...CLASSIC_MEMBER_ERRORS,
      "STALE_MEMBER_EPOCH",
      "GROUP_ID_NOT_FOUND",
    ],
    partitionErrors: COMMITTED_PARTITION_ERRORS,
    inject: withoutFailedPartitions,
  }),
  faultsOf(offsetFetch, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: [...GROUP_ERRORS, "UNKNOWN_MEMBER_ID", "STALE_MEMBER_EPOCH"],
    partitionErrors: ["UNSTABLE_OFFSET_COMMIT", "TOPIC_AUTHORIZATION_FAILED"],
    inject: withFailedOffsets,
  }),
  faultsOf(findCoordinator, {
    servedBy: "any broker",
    selectors: ["group", "transactionalId"],
    requestErrors: [
      "COORDINATOR_NOT_AVAILABLE",
      "GROUP_AUTHORIZATION_FAILED",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    ],
  }),
  faultsOf(joinGroup, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: [
      ...GROUP_ERRORS,
      "REBALANCE_IN_PROGRESS",
      "UNKNOWN_MEMBER_ID",
      "FENCED_INSTANCE_ID",
      "INCONSISTENT_GROUP_PROTOCOL",
      "INVALID_SESSION_TIMEOUT",
      "GROUP_MAX_SIZE_REACHED",
    ],
  }),
  faultsOf(heartbeat, {
    servedBy: "group coordinator",
    selectors: ["group"],
    // A coordinator that is loading responds to a heartbeat without an error.
    requestErrors: CLASSIC_MEMBER_ERRORS.filter((error) => error !== "COORDINATOR_LOAD_IN_PROGRESS"),
  }),
  faultsOf(leaveGroup, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: [...GROUP_ERRORS, "UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID"],
  }),
  faultsOf(syncGroup, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: [...CLASSIC_MEMBER_ERRORS, "INCONSISTENT_GROUP_PROTOCOL"],
  }),
  faultsOf(initProducerId, {
    servedBy: "transaction coordinator",
    selectors: ["transactionalId"],
    requestErrors: [
      ...COORDINATOR_ERRORS,
      "CONCURRENT_TRANSACTIONS",
      "INVALID_PRODUCER_EPOCH",
      "INVALID_TRANSACTION_TIMEOUT",
      "PRODUCER_FENCED",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
      "CLUSTER_AUTHORIZATION_FAILED",
    ],
  }),
  faultsOf(addPartitionsToTxn, {
    servedBy: "transaction coordinator",
    selectors: ["transactionalId", "topic"],
    requestErrors: TRANSACTION_ERRORS,
    partitionErrors: TOPIC_ERRORS,
    inject: withFailedTopics,
  }),
  faultsOf(addOffsetsToTxn, {
    servedBy: "transaction coordinator",
    selectors: ["transactionalId", "group"],
    requestErrors: [...TRANSACTION_ERRORS, "GROUP_AUTHORIZATION_FAILED", "TRANSACTION_ABORTABLE"],
  }),
  faultsOf(endTxn, {
    servedBy: "transaction coordinator",
    selectors: ["transactionalId"],
    requestErrors: [...TRANSACTION_ERRORS, "TRANSACTION_ABORTABLE"],
  }),
  faultsOf(txnOffsetCommit, {
    servedBy: "group coordinator",
    selectors: ["transactionalId", "group", "topic", "partition"],
    requestErrors: [
      ...GROUP_ERRORS,
      "ILLEGAL_GENERATION",
      "UNKNOWN_MEMBER_ID",
      "FENCED_INSTANCE_ID",
      "STALE_MEMBER_EPOCH",
      "GROUP_ID_NOT_FOUND",
      "INVALID_PRODUCER_EPOCH",
      "INVALID_PRODUCER_ID_MAPPING",
      "INVALID_TXN_STATE",
      "PRODUCER_FENCED",
      "TRANSACTION_ABORTABLE",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
    ],
    partitionErrors: COMMITTED_PARTITION_ERRORS,
    inject: withoutFailedPartitions,
  }),
  faultsOf(consumerGroupHeartbeat, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: [
      ...HEARTBEAT_ERRORS,
      ...STATIC_MEMBER_ERRORS,
      "UNSUPPORTED_ASSIGNOR",
      "INVALID_REGULAR_EXPRESSION",
    ],
  }),
  faultsOf(shareGroupHeartbeat, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: HEARTBEAT_ERRORS,
  }),
  faultsOf(shareFetch, {
    servedBy: "leader",
    selectors: ["group", "topic", "partition"],
    requestErrors: [...SHARE_SESSION_ERRORS, "SHARE_SESSION_LIMIT_REACHED"],
    partitionErrors: [...LEADER_ERRORS, "UNKNOWN_TOPIC_ID", "CORRUPT_MESSAGE", "UNKNOWN_SERVER_ERROR"],
    // A failed partition ends the wait for records.
    inject: (request, injection) => inHandler({ ...request, maxWaitMs: 0 }, injection),
  }),
  faultsOf(shareAcknowledge, {
    servedBy: "leader",
    selectors: ["group", "topic", "partition"],
    requestErrors: SHARE_SESSION_ERRORS,
    partitionErrors: [...LEADER_ERRORS, "UNKNOWN_TOPIC_ID", "INVALID_RECORD_STATE", "UNKNOWN_SERVER_ERROR"],
    inject: inHandler,
  }),
  faultsOf(streamsGroupHeartbeat, {
    servedBy: "group coordinator",
    selectors: ["group"],
    requestErrors: [...HEARTBEAT_ERRORS, ...STATIC_MEMBER_ERRORS, "STREAMS_INVALID_TOPOLOGY"],
  }),
]);
