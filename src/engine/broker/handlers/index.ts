/** The handlers of all APIs of a broker, except ApiVersions, which the server creates from this list. */

import type { Handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { produceHandler } from "./00_produce.ts";
import { fetchHandler } from "./01_fetch.ts";
import { listOffsetsHandler } from "./02_list_offsets.ts";
import { metadataHandler } from "./03_metadata.ts";
import { offsetCommitHandler } from "./08_offset_commit.ts";
import { offsetFetchHandler } from "./09_offset_fetch.ts";
import { findCoordinatorHandler } from "./10_find_coordinator.ts";
import { joinGroupHandler } from "./11_join_group.ts";
import { heartbeatHandler } from "./12_heartbeat.ts";
import { leaveGroupHandler } from "./13_leave_group.ts";
import { syncGroupHandler } from "./14_sync_group.ts";
import { describeGroupsHandler } from "./15_describe_groups.ts";
import { listGroupsHandler } from "./16_list_groups.ts";
import { deleteRecordsHandler } from "./21_delete_records.ts";
import { initProducerIdHandler } from "./22_init_producer_id.ts";
import { offsetForLeaderEpochHandler } from "./23_offset_for_leader_epoch.ts";
import { addPartitionsToTxnHandler } from "./24_add_partitions_to_txn.ts";
import { addOffsetsToTxnHandler } from "./25_add_offsets_to_txn.ts";
import { endTxnHandler } from "./26_end_txn.ts";
import { writeTxnMarkersHandler } from "./27_write_txn_markers.ts";
import { txnOffsetCommitHandler } from "./28_txn_offset_commit.ts";
import { describeAclsHandler } from "./29_describe_acls.ts";
import { describeConfigsHandler } from "./32_describe_configs.ts";
import { alterReplicaLogDirsHandler } from "./34_alter_replica_log_dirs.ts";
import { describeLogDirsHandler } from "./35_describe_log_dirs.ts";
import { describeDelegationTokenHandler } from "./41_describe_delegation_token.ts";
import { deleteGroupsHandler } from "./42_delete_groups.ts";
import { offsetDeleteHandler } from "./47_offset_delete.ts";
import { describeClientQuotasHandler } from "./48_describe_client_quotas.ts";
import { describeUserScramCredentialsHandler } from "./50_describe_user_scram_credentials.ts";
import { fetchSnapshotHandler } from "./59_fetch_snapshot.ts";
import { describeClusterHandler } from "./60_describe_cluster.ts";
import { describeProducersHandler } from "./61_describe_producers.ts";
import { describeTransactionsHandler } from "./65_describe_transactions.ts";
import { listTransactionsHandler } from "./66_list_transactions.ts";
import { consumerGroupHeartbeatHandler } from "./68_consumer_group_heartbeat.ts";
import { consumerGroupDescribeHandler } from "./69_consumer_group_describe.ts";
import { getTelemetrySubscriptionsHandler } from "./71_get_telemetry_subscriptions.ts";
import { pushTelemetryHandler } from "./72_push_telemetry.ts";
import { listConfigResourcesHandler } from "./74_list_config_resources.ts";
import { describeTopicPartitionsHandler } from "./75_describe_topic_partitions.ts";
import { shareGroupHeartbeatHandler } from "./76_share_group_heartbeat.ts";
import { shareGroupDescribeHandler } from "./77_share_group_describe.ts";
import { shareFetchHandler } from "./78_share_fetch.ts";
import { shareAcknowledgeHandler } from "./79_share_acknowledge.ts";
import { shareGroupStateHandlers } from "./83_share_group_state.ts";
import { streamsGroupHeartbeatHandler } from "./88_streams_group_heartbeat.ts";
import { streamsGroupDescribeHandler } from "./89_streams_group_describe.ts";
import { describeShareGroupOffsetsHandler } from "./90_describe_share_group_offsets.ts";
import { alterShareGroupOffsetsHandler } from "./91_alter_share_group_offsets.ts";
import { deleteShareGroupOffsetsHandler } from "./92_delete_share_group_offsets.ts";
import { topologyDescriptionUpdateHandler } from "./93_streams_group_topology_description_update.ts";
import { findSchemaHandler } from "./1000_find_schema.ts";
import { listConnectionsHandler } from "./1001_list_connections.ts";
import { shareJobsHandler } from "./1002_share_jobs.ts";
import { forwardHandler } from "./1003_forward.ts";
import { shareLocksHandler } from "./1004_share_locks.ts";
import { impersonateHandler } from "./1010_impersonate.ts";
import { alterMirrorHandler } from "./1011_alter_mirror.ts";
import { describeMirrorsHandler } from "./1013_describe_mirrors.ts";
import { fetchMirrorSourceHandler } from "./1014_fetch_mirror_source.ts";
import { describeGroupActivityHandler } from "./1020_describe_group_activity.ts";
import { alterFaultsHandler, countFaultHitHandler } from "./1030_alter_faults.ts";
import { resetBrokerHandler } from "./1032_reset_broker.ts";
import { cleanLogsHandler } from "./1033_clean_logs.ts";
import { forwardedHandlers } from "./forwarded.ts";

export function brokerHandlers(broker: BrokerContext): Handler[] {
  const local = [
    produceHandler(broker),
    fetchHandler(broker),
    listOffsetsHandler(broker),
    metadataHandler(broker),
    offsetCommitHandler(broker),
    offsetFetchHandler(broker),
    findCoordinatorHandler(broker),
    joinGroupHandler(broker),
    heartbeatHandler(broker),
    leaveGroupHandler(broker),
    syncGroupHandler(broker),
    describeGroupsHandler(broker),
    listGroupsHandler(broker),
    deleteRecordsHandler(broker),
    initProducerIdHandler(broker),
    offsetForLeaderEpochHandler(broker),
    addPartitionsToTxnHandler(broker),
    addOffsetsToTxnHandler(broker),
    endTxnHandler(broker),
    writeTxnMarkersHandler(broker),
    txnOffsetCommitHandler(broker),
    describeAclsHandler(broker),
    describeConfigsHandler(broker),
    alterReplicaLogDirsHandler(broker),
    describeLogDirsHandler(broker),
    describeDelegationTokenHandler(broker),
    deleteGroupsHandler(broker),
    offsetDeleteHandler(broker),
    describeClientQuotasHandler(broker),
    describeUserScramCredentialsHandler(broker),
    fetchSnapshotHandler(broker),
    describeClusterHandler(broker),
    describeProducersHandler(broker),
    describeTransactionsHandler(broker),
    listTransactionsHandler(broker),
    consumerGroupHeartbeatHandler(broker),
    consumerGroupDescribeHandler(broker),
    getTelemetrySubscriptionsHandler(broker),
    pushTelemetryHandler(broker),
    listConfigResourcesHandler(broker),
    describeTopicPartitionsHandler(broker),
    shareGroupHeartbeatHandler(broker),
    shareGroupDescribeHandler(broker),
    shareFetchHandler(broker),
    shareAcknowledgeHandler(broker),
    ...shareGroupStateHandlers(broker),
    streamsGroupHeartbeatHandler(broker),
    streamsGroupDescribeHandler(broker),
    describeShareGroupOffsetsHandler(broker),
    alterShareGroupOffsetsHandler(broker),
    deleteShareGroupOffsetsHandler(broker),
    topologyDescriptionUpdateHandler(broker),
    findSchemaHandler(broker),
    listConnectionsHandler(broker),
    describeGroupActivityHandler(broker),
    shareJobsHandler(broker),
    shareLocksHandler(broker),
    impersonateHandler(broker),
    describeMirrorsHandler(broker),
    fetchMirrorSourceHandler(broker),
    alterFaultsHandler(broker),
    countFaultHitHandler(broker),
    resetBrokerHandler(broker),
    cleanLogsHandler(broker),
    ...broker.config.get("replica.forwarding.enable") ? [forwardHandler(broker)] : [],
  ];
  // The controller logs the changes of forwarded requests.
  return [
    ...local.map((one) => broker.audit.watched(one)),
    ...forwardedHandlers(broker),
    alterMirrorHandler(broker),
  ];
}
