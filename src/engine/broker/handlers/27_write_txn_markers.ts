/**
 * WriteTxnMarkers (27): a transaction coordinator ends transactions in the partitions that this broker leads (KIP-98).
 * The response is sent when every in-sync replica has the markers. v2+: the request includes the transaction version,
 * so that a leader can detect a late marker of an earlier transaction (KIP-1228).
 */

import { OFFSETS_TOPIC } from "../../../common/core/topic_names.ts";
import { begin, type Steps } from "../../../common/core/work/steps.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  writeTxnMarkers as api,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponse,
} from "../../../common/protocol/messages/27_write_txn_markers.ts";
import { txnMarkerBatch } from "../../../common/records/txn_marker.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeededPartitions } from "../../server/access/audit_log.ts";
import { isFromNode } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { appendErrorCode } from "../produce/append_errors.ts";
import type { Partition } from "../replica/partition.ts";
import { brokerApi } from "./declaration.ts";

type Marker = WriteTxnMarkersRequest["markers"][number];

const PERMISSIONS = { cluster: ClusterPermission.ALTER };

export const writeTxnMarkersApi = brokerApi(api, {
  overlap: "same",
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION, PERMISSIONS.cluster),
  refusal: ({ markers }, error) => ({
    markers: markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...error })),
      })),
    })),
  }),
  audit: {
    isRoutineOfBrokers: true,
    resources: (_, { markers }, before) =>
      markers.flatMap(({ topics }) => succeededPartitions(topics, before)),
  },
  permissions: PERMISSIONS,
  serve: (broker) => (request, { connection }) =>
    writeTxnMarkers(broker, request, { isCoordinator: isFromNode(connection) }),
});

/** Writes markers to partitions of this broker; a coordinator on the same broker calls it directly. */
export function* writeTxnMarkers(
  broker: BrokerContext,
  request: WriteTxnMarkersRequest,
  { isCoordinator = true } = {},
): Steps<Promise<WriteTxnMarkersResponse>> {
  const places = request.markers.flatMap((marker) =>
    marker.topics.flatMap(({ name, partitionIndexes }) =>
      partitionIndexes.map((partitionIndex) => ({ marker, name, partitionIndex }))
    )
  );
  const written = yield* begin(
    places,
    ({ marker, name, partitionIndex }) => {
      const partition = broker.replicas.leaderOf(name, partitionIndex);
      if (typeof partition === "number" || partition.settings.writeMode.kind === "producers") {
        return writeOne(broker, partition, marker);
      }
      return Promise.resolve(isCoordinator ? skipMarker(partition, marker) : ErrorCode.POLICY_VIOLATION);
    },
  );
  return written.then((errorCodes) => {
    let at = 0;
    const markers = request.markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          errorCode: errorCodes[at++]!,
        })),
      })),
    }));
    return { markers };
  });
}

/**
 * An imported topic keeps the offsets of its source, so no marker may be appended. A local transaction has no records
 * there, and needs none. Only a topic that was closed to producers in the middle of their transaction has some, and the
 * coordinator then retries until the topic is open again.
 */
function skipMarker({ settings, log }: Partition, { producerId }: Marker): number {
  const isNeeded = settings.writeMode.isIncomplete && log.producers.hasOngoingTxn(producerId);
  return isNeeded ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.NONE;
}

/**
 * Maps the group coordinator's error codes to NOT_LEADER_OR_FOLLOWER, the code that a transaction coordinator expects
 * from a partition.
 */
function toCoordinator(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    default:
      return errorCode;
  }
}

/**
 * Ends a transaction in one partition. Resolves with an error code when the marker is replicated or its replication has
 * failed.
 */
async function writeOne(
  broker: BrokerContext,
  partition: Partition | number,
  marker: Marker,
): Promise<number> {
  if (typeof partition === "number") return partition;
  if (!partition.hasEnoughInSync) return ErrorCode.NOT_ENOUGH_REPLICAS;
  const { producerId, producerEpoch, coordinatorEpoch, transactionVersion } = marker;
  const ended = { producerId, producerEpoch, coordinatorEpoch, committed: marker.transactionResult };
  if (partition.topic === OFFSETS_TOPIC) {
    return toCoordinator(
      await broker.groups.endTransaction(partition.index, { ...ended, transactionVersion }),
    );
  }
  if (partition.tier?.isEndUnknown === true) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  const batch = txnMarkerBatch({ ...ended, timestamp: broker.platform.clock.wallMs() });
  const result = partition.appendMarker(batch, { transactionVersion });
  if (result.error !== null) return appendErrorCode[result.error];
  // The producer got its response when the decision was stored, and does not wait for this marker.
  partition.onAcknowledged(result.lastOffset + 1);
  const replicated = partition.replicated(result.lastOffset + 1);
  if (replicated === true) return ErrorCode.NONE;
  const { platform, config } = broker;
  const outcome = await within(platform.timers, config.get("request.timeout.ms"), replicated);
  if (outcome === null) return ErrorCode.REQUEST_TIMED_OUT;
  if (!outcome) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  return partition.hasEnoughInSync ? ErrorCode.NONE : ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
}
