/**
 * BrokerHeartbeat (63), versions 0 to 2: keeps a broker's session alive (KIP-631).
 *
 * - The controller unfences a broker after the broker has applied its own registration record.
 * - The controller lets a broker stop when it leads no partition, no ISR needs it for min.insync.replicas, and the
 *   other brokers have applied that change. A fenced broker, or the last active one, need not hand over first.
 * - A heartbeat also reports failed directories (KIP-858) and cordoned directories (KIP-1066).
 * - Sluice extensions: it reports nearly full and slow disks, from which the controller moves leadership away, and
 *   leaders that the broker cannot reach. It also carries the broker's use of tiered storage, its topic config defaults
 *   and, if the last response requested them (`tellLoads`), its partition sizes and traffic.
 */

import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { directoryOf } from "../../../common/metadata/directories.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import type { BrokerImage } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  brokerHeartbeat,
  type BrokerHeartbeatRequest,
} from "../../../common/protocol/messages/63_broker_heartbeat.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import {
  beginControlledShutdown,
  fenceBroker,
  handOverSlow,
  isNeeded,
  leaveFullDirectories,
  leavePartitions,
  registrationChange,
  takeDirectoriesOffline,
  unfenceBroker,
} from "../brokers/broker_changes.ts";
import type { ControllerContext, PlanPoint } from "../context.ts";
import { isRefusal } from "../outcome.ts";
import { changesStoreUse, storeUseChanges } from "../store_use_changes.ts";
import { controllerApi } from "./declaration.ts";

/** The state of a broker before or after a heartbeat. */
type BrokerState = "fenced" | "unfenced" | "stopping" | "may-stop";

export const brokerHeartbeatApi = controllerApi(brokerHeartbeat, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request, { connection }) => {
    const id = request.brokerId as NodeId;
    // Ignores delayed heartbeats from an earlier process of the broker, because they do not show that the current
    // process is alive.
    if (controller.quorum.image.brokers.get(id)?.epoch === request.brokerEpoch) {
      controller.links.onHeartbeat(id, request.unreachableBrokers, controller.platform.clock.monotonicMs());
      controller.loads.take(id, request);
      controller.topicDefaults.set(id, request.topicDefaults);
    }
    const tellLoads = controller.loads.isAsked(id);
    const isStoreChanged = changesStoreUse(controller, controller.quorum.image, request);
    const quick = isStoreChanged ? null : tryFastPath(controller, request);
    const renewSession = () =>
      controller.detector.onHeartbeat({ id, epoch: request.brokerEpoch }, connection);
    if (quick !== null) {
      renewSession();
      return { ...quick, tellLoads };
    }
    const outcome = await controller.write((at) => {
      const problem = at.view.staleBroker(request.brokerId, request.brokerEpoch);
      if (problem !== null) {
        return { records: [], result: { errorCode: problem.errorCode, shouldShutDown: false } };
      }
      renewSession();
      return decide(controller, at, request);
    }, { mayBeStale: true });
    return isRefusal(outcome)
      ? { errorCode: outcome.errorCode, shouldShutDown: false }
      : { ...outcome.result, tellLoads };
  },
});

/**
 * Fast path for heartbeats that change nothing; most heartbeats are of this kind. Responds from the committed metadata
 * without entering the controller's write queue. Returns null if the heartbeat needs the normal path.
 */
function tryFastPath(
  { quorum, heartbeats, links, isActive }: ControllerContext,
  request: BrokerHeartbeatRequest,
) {
  const broker = quorum.image.brokers.get(request.brokerId as NodeId);
  const isSteady = isActive && broker !== undefined && broker.epoch === request.brokerEpoch &&
    !broker.fenced &&
    !broker.inControlledShutdown && !request.wantFence && !request.wantShutDown &&
    newlyOffline(broker, request).length === 0 && cordonChange(broker, request) === null &&
    broker.fullLogDirs.length === 0 && request.fullLogDirs.length === 0 && request.slowLogDirs.length === 0 &&
    !links.involves(broker.id);
  if (!isSteady) return null;
  const { currentMetadataOffset: metadataOffset, confirmsChanges } = request;
  const state = { fenced: false, metadataOffset, confirmsChanges, shutdownOffset: -1 };
  heartbeats.touch(broker, state);
  heartbeats.noteSlow(broker.id, []);
  return { errorCode: ErrorCode.NONE, isCaughtUp: true, isFenced: false, shouldShutDown: false };
}

function decide(controller: ControllerContext, at: PlanPoint, request: BrokerHeartbeatRequest) {
  const { view, image, baseOffset } = at;
  const broker = image.brokers.get(request.brokerId as NodeId)!;
  const before: BrokerState = broker.fenced
    ? "fenced"
    : broker.inControlledShutdown
    ? "stopping"
    : "unfenced";
  const failed = newlyOffline(broker, request);
  const mustWait = isTooEarlyToStop(controller, broker, request);
  // Postpones a change of the broker's state to a later heartbeat in two cases: this heartbeat reports a failed
  // directory, or it is too early for the broker to stop.
  const after = failed.length > 0 || mustWait ? before : nextState(controller, at, broker, request);
  const records: MetadataRecordDraft[] = failed.length > 0
    ? takeDirectoriesOffline(view, broker, failed)
    : [];
  if (after !== before) {
    if (after === "unfenced") records.push(...unfenceBroker(view, broker));
    else if (after === "stopping") records.push(...beginControlledShutdown(view, broker));
    else if (!broker.fenced) records.push(...fenceBroker(view, broker));
  } else if (after === "stopping" && !mustWait) records.push(...leavePartitions(view, broker));
  const cordoned = view.metadataVersion >= MetadataVersion.V4_3_IV0 ? cordonChange(broker, request) : null;
  if (cordoned !== null) records.push(cordoned);
  // Handles nearly full disks only if this heartbeat has produced no other records. Otherwise the next heartbeat
  // handles them.
  if (records.length === 0 && after === "unfenced") records.push(...fullDiskChanges(at, broker, request));
  controller.heartbeats.noteSlow(broker.id, request.slowLogDirs);
  if (records.length === 0 && after === "unfenced") {
    records.push(...handOverSlow(view, broker, {
      isSlow: (id, partition) => controller.heartbeats.isSlow(id, directoryOf(partition, id)),
      isHindered: (id, place) => controller.links.hinders(view, id, place),
    }));
  }
  if (records.length === 0 && after === "unfenced") {
    records.push(...brokenLinkChanges(controller, at, broker));
  }
  const isLeaving = after === "stopping" && records.length > 0;
  records.unshift(...storeUseChanges(controller, view.image, request));
  const isFenced = after === "fenced" || after === "may-stop";
  controller.heartbeats.touch(broker, {
    fenced: isFenced,
    metadataOffset: request.currentMetadataOffset,
    confirmsChanges: request.confirmsChanges,
    shutdownOffset: isLeaving ? baseOffset + records.length - 1 : -1,
  });
  return {
    records,
    result: {
      errorCode: ErrorCode.NONE,
      isCaughtUp: request.currentMetadataOffset >= broker.epoch,
      isFenced,
      shouldShutDown: after === "may-stop",
    },
  };
}

/**
 * Whether a broker's shutdown must wait, because this newly active controller has not yet heard from all other brokers.
 *
 * A silent broker may have lost records in a power failure while no controller was active. That broker is still in the
 * ISR, so the shutdown could make it a leader.
 */
function isTooEarlyToStop(
  { heartbeats }: ControllerContext,
  broker: BrokerImage,
  { wantFence, wantShutDown }: BrokerHeartbeatRequest,
): boolean {
  return wantShutDown && !wantFence && !broker.fenced && !heartbeats.hasHeardOthers(broker.id);
}

function nextState(
  { heartbeats }: ControllerContext,
  { view }: PlanPoint,
  broker: BrokerImage,
  request: BrokerHeartbeatRequest,
): BrokerState {
  const { wantFence, wantShutDown, currentMetadataOffset } = request;
  if (broker.fenced) {
    if (wantShutDown) return "may-stop";
    return !wantFence && currentMetadataOffset >= broker.epoch ? "unfenced" : "fenced";
  }
  if (broker.inControlledShutdown) {
    const isFree = !isNeeded(view, broker.id) && heartbeats.othersKnowOfShutdown(broker.id);
    return isFree ? "may-stop" : "stopping";
  }
  if (wantShutDown) {
    // A controlled shutdown is useful only if another active broker can take over the leaderships.
    const hasOtherActiveBroker = [...view.image.brokers.keys()].some((id) =>
      id !== broker.id && view.isActive(id)
    );
    return !wantFence && hasOtherActiveBroker && isNeeded(view, broker.id) ? "stopping" : "may-stop";
  }
  return wantFence ? "fenced" : "unfenced";
}

/**
 * Returns the log directories that the heartbeat reports as offline but the metadata still lists as online (KIP-858).
 */
function newlyOffline({ logDirs }: BrokerImage, { offlineLogDirs }: BrokerHeartbeatRequest): Uuid[] {
  return offlineLogDirs.filter((id) => logDirs.includes(id));
}

/**
 * Returns the records that update a broker's list of nearly full disks. Replicas on those disks leave the ISR if
 * another in-sync replica has space.
 */
function fullDiskChanges(
  { view }: PlanPoint,
  broker: BrokerImage,
  { fullLogDirs }: BrokerHeartbeatRequest,
): MetadataRecordDraft[] {
  if ([...fullLogDirs].sort().join() === [...broker.fullLogDirs].sort().join()) {
    return leaveFullDirectories(view, broker);
  }
  const brokers = new Map(view.image.brokers).set(broker.id, { ...broker, fullLogDirs });
  const next = view.with({ ...view.image, brokers });
  return [registrationChange(broker, { fullLogDirs }), ...leaveFullDirectories(next, broker)];
}

function brokenLinkChanges(
  { links, logger }: ControllerContext,
  { view }: PlanPoint,
  { id }: BrokerImage,
): MetadataRecordDraft[] {
  const records = links.changes(view, id);
  if (records.length > 0) {
    logger.warn(
      "running brokers cannot connect to each other; changing leaders and ISRs to avoid these links",
      {
        links: links.describe(id),
        partitions: records.length,
        help: 'check the network and the firewall between these brokers with "sluice doctor"',
      },
    );
  }
  return records;
}

/** Returns the record that updates a broker's cordoned directories, or null if they are unchanged (KIP-1066). */
function cordonChange(
  broker: BrokerImage,
  { cordonedLogDirs }: BrokerHeartbeatRequest,
): MetadataRecordDraft | null {
  if (cordonedLogDirs === null) return null;
  const before = [...broker.cordonedLogDirs].sort().join();
  return [...cordonedLogDirs].sort().join() === before
    ? null
    : registrationChange(broker, { cordonedLogDirs });
}
