/**
 * The request handlers of the controller listener, except ApiVersions, which the server adds. Each is wrapped for the
 * audit log. Envelope dispatches forwarded requests to the same wrapped handlers.
 */

import type { Handler } from "../../server/handlers.ts";
import { AuditLog } from "../../server/access/audit_log.ts";
import type { ControllerContext } from "../context.ts";
import { fetchHandler } from "./01_fetch.ts";
import { createTopicsHandler } from "./19_create_topics.ts";
import { deleteTopicsHandler } from "./20_delete_topics.ts";
import { describeAclsHandler } from "./29_describe_acls.ts";
import { createAclsHandler } from "./30_create_acls.ts";
import { deleteAclsHandler } from "./31_delete_acls.ts";
import { describeConfigsHandler } from "./32_describe_configs.ts";
import { alterConfigsHandler } from "./33_alter_configs.ts";
import { createPartitionsHandler } from "./37_create_partitions.ts";
import { createDelegationTokenHandler } from "./38_create_delegation_token.ts";
import { renewDelegationTokenHandler } from "./39_renew_delegation_token.ts";
import { expireDelegationTokenHandler } from "./40_expire_delegation_token.ts";
import { electLeadersHandler } from "./43_elect_leaders.ts";
import { incrementalAlterConfigsHandler } from "./44_incremental_alter_configs.ts";
import { alterPartitionReassignmentsHandler } from "./45_alter_partition_reassignments.ts";
import { listPartitionReassignmentsHandler } from "./46_list_partition_reassignments.ts";
import { alterClientQuotasHandler } from "./49_alter_client_quotas.ts";
import { describeUserScramCredentialsHandler } from "./50_describe_user_scram_credentials.ts";
import { alterUserScramCredentialsHandler } from "./51_alter_user_scram_credentials.ts";
import { voteHandler } from "./52_vote.ts";
import { beginQuorumEpochHandler } from "./53_begin_quorum_epoch.ts";
import { endQuorumEpochHandler } from "./54_end_quorum_epoch.ts";
import { describeQuorumHandler } from "./55_describe_quorum.ts";
import { alterPartitionHandler } from "./56_alter_partition.ts";
import { updateFeaturesHandler } from "./57_update_features.ts";
import { envelopeHandler } from "./58_envelope.ts";
import { fetchSnapshotHandler } from "./59_fetch_snapshot.ts";
import { describeClusterHandler } from "./60_describe_cluster.ts";
import { brokerRegistrationHandler } from "./62_broker_registration.ts";
import { brokerHeartbeatHandler } from "./63_broker_heartbeat.ts";
import { unregisterBrokerHandler } from "./64_unregister_broker.ts";
import { allocateProducerIdsHandler } from "./67_allocate_producer_ids.ts";
import { controllerRegistrationHandler } from "./70_controller_registration.ts";
import { assignReplicasToDirsHandler } from "./73_assign_replicas_to_dirs.ts";
import { addRaftVoterHandler } from "./80_add_raft_voter.ts";
import { removeRaftVoterHandler } from "./81_remove_raft_voter.ts";
import { updateRaftVoterHandler } from "./82_update_raft_voter.ts";
import { unregisterControllerHandler } from "./94_unregister_controller.ts";
import { lookupsOf } from "../../../common/metadata/lookups.ts";
import { alterMirrorHandler } from "./1011_alter_mirror.ts";
import { updateMirrorHandler } from "./1012_update_mirror.ts";

export function controllerHandlers(controller: ControllerContext): readonly Handler[] {
  const audit = new AuditLog(controller.access, {
    logger: controller.logger,
    metadata: () => lookupsOf(controller.quorum.image),
  });
  const handlers = [
    fetchHandler,
    createTopicsHandler,
    deleteTopicsHandler,
    describeAclsHandler,
    createAclsHandler,
    deleteAclsHandler,
    describeConfigsHandler,
    alterConfigsHandler,
    createPartitionsHandler,
    createDelegationTokenHandler,
    renewDelegationTokenHandler,
    expireDelegationTokenHandler,
    electLeadersHandler,
    incrementalAlterConfigsHandler,
    alterPartitionReassignmentsHandler,
    listPartitionReassignmentsHandler,
    alterClientQuotasHandler,
    describeUserScramCredentialsHandler,
    alterUserScramCredentialsHandler,
    voteHandler,
    beginQuorumEpochHandler,
    endQuorumEpochHandler,
    describeQuorumHandler,
    alterPartitionHandler,
    updateFeaturesHandler,
    fetchSnapshotHandler,
    describeClusterHandler,
    brokerRegistrationHandler,
    brokerHeartbeatHandler,
    unregisterBrokerHandler,
    allocateProducerIdsHandler,
    controllerRegistrationHandler,
    assignReplicasToDirsHandler,
    addRaftVoterHandler,
    removeRaftVoterHandler,
    updateRaftVoterHandler,
    unregisterControllerHandler,
    alterMirrorHandler,
    updateMirrorHandler,
  ].map((make) => audit.watched(make(controller)));
  return [...handlers, envelopeHandler(controller, handlers)];
}
