/**
 * BrokerRegistration (62), versions 0 to 4: registers a broker process (KIP-631).
 *
 * The process starts fenced and has a random incarnation id. The broker epoch is the offset of the registration record.
 *
 * A second process with the same broker id is rejected while the first process is alive. Kafka assumes that the first
 * process is alive until its session times out. Sluice checks whether it is really alive, so a node can register again
 * right after kill -9.
 *
 * A restart also updates the broker's partitions, depending on whether the broker shut down cleanly and so still has
 * all its records. A decommissioned node is rejected, but a new node may take its id.
 */

import { getOrCreate } from "../../../common/core/collections/maps.ts";
import { type Flushing, flushingOf } from "../../../common/metadata/durability.ts";
import { assert } from "../../../common/core/assert.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { DETECTION } from "../../../common/core/failure_detection.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { METADATA_VERSION, MetadataVersion } from "../../../common/metadata/features.ts";
import {
  type BrokerImage,
  type MetadataImage,
  type PartitionImage,
  topicConfigs,
} from "../../../common/metadata/image.ts";
import { peerEndpoint } from "../../../common/metadata/machines.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { isRemoved, letIn } from "../../../common/metadata/removed_nodes.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  brokerRegistration,
  type BrokerRegistrationRequest,
} from "../../../common/protocol/messages/62_broker_registration.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { ConnectionInfo } from "../../server/handlers.ts";
import { replaceIncarnation, type WasFlushed } from "../brokers/broker_changes.ts";
import { type ControllerContext, NOTHING, type PlanPoint } from "../context.ts";
import { isRefusal, type Refusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

const MAX_NAMED_PARTITIONS = 10;

export const brokerRegistrationApi = controllerApi(brokerRegistration, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve(controller) {
    // Rejected brokers retry ten times a second.
    const { platform: { clock }, logger } = controller;
    const warnings = new WarningLimiter({ clock, logger }, { logsNewReason: true });
    return async (request, { connection }) => {
      const id = request.brokerId as NodeId;
      const formerId = formerIdOf(controller, request);
      if (formerId !== undefined) return { errorCode: ErrorCode.DUPLICATE_BROKER_REGISTRATION, formerId };
      const outcome = await register(controller, request, connection);
      if (isRefusal(outcome)) {
        if (outcome.errorCode !== ErrorCode.NOT_CONTROLLER) {
          // Nodes that join at the same time ask for the same id, and the second takes the next one.
          const isRace = request.joins && outcome.errorCode === ErrorCode.DUPLICATE_BROKER_REGISTRATION;
          // A request whose sender has exited needs no action either, and a removed node warns by itself.
          const isRemovedNode = outcome.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED;
          const level = isRace || isRemovedNode || connection.closed ? "info" : "warn";
          const fields = { broker: id, reason: outcome.message };
          warnings.warn("rejected the registration of a broker", fields, { key: String(id), level });
        }
        return { errorCode: outcome.errorCode };
      }
      warnings.clear({ key: String(id) });
      controller.logger.info("registered a broker", { broker: id, epoch: outcome.result });
      return { errorCode: ErrorCode.NONE, brokerEpoch: outcome.result };
    };
  },
});

/**
 * For a broker that has no stored id (`wantsFormerId`), returns the id that is already registered with its address, so
 * that it can retry with that id. Returns undefined if there is none, or the request already has that id. The sender
 * has bound the address, so the registered process has exited.
 */
function formerIdOf(controller: ControllerContext, request: BrokerRegistrationRequest): NodeId | undefined {
  if (!request.wantsFormerId || !controller.isActive) return undefined;
  const ids = [...controller.quorum.image.brokers.values()]
    .filter((broker) => sharedWithPredecessor(controller, broker, request).hasAddress).map(({ id }) => id);
  return ids.some((id) => id === request.brokerId) ? undefined : ids[0];
}

/** The previously registered process with the same broker id: its epoch, and whether it has ended. */
interface Predecessor {
  readonly epoch: number;
  readonly isGone: boolean;
}

/** Registers a broker process. Resolves with its new broker epoch, or with an error. */
async function register(
  controller: ControllerContext,
  request: BrokerRegistrationRequest,
  connection: ConnectionInfo,
): Promise<{ readonly result: number } | Refusal> {
  const untilMs = controller.platform.clock.monotonicMs() + DISCOVERY_TIMEOUT_MS;
  for (;;) {
    await untilOthersAreKnown(controller, request, { connection, untilMs });
    const predecessor = await examinePredecessor(controller, request, connection);
    const outcome = await controller.write<number | null>((at) => {
      // Rejects the request if its connection has closed. The sender may have exited, and its late request must not
      // replace the registration of a newer process.
      if (connection.closed) {
        return refuse(
          ErrorCode.DUPLICATE_BROKER_REGISTRATION,
          "The process that sent the request has exited.",
        );
      }
      // Repeats the check of `untilOthersAreKnown`. That function returns immediately while this controller is
      // inactive, and the controller may have become active since then.
      if (at.nowMs < untilMs && !areOthersKnown(controller, request)) return NOTHING;
      const records = registrationRecords(controller, at, request, predecessor);
      if (records === null) return NOTHING;
      if (isRefusal(records)) return records;
      const brokerEpoch = at.baseOffset + records.length - 1;
      const last = records.at(-1);
      assert(
        last?.type === "RegisterBrokerRecord" && last.data.brokerEpoch === brokerEpoch,
        "a broker's epoch is the offset of its registration",
      );
      const id = request.brokerId as NodeId;
      const before = at.image.brokers.get(id);
      // A new process starts fenced. A process that registers again keeps its fencing state.
      const fenced = before?.incarnationId !== request.incarnationId || before.fenced;
      controller.heartbeats.register({ id, epoch: brokerEpoch, fenced });
      controller.detector.onHeartbeat({ id, epoch: brokerEpoch }, connection);
      return { records, result: brokerEpoch };
    });
    if (isRefusal(outcome)) return outcome;
    if (outcome.result !== null) return { result: outcome.result };
  }
}

/** How long a new active controller may take to find out which brokers are alive. */
const DISCOVERY_TIMEOUT_MS = 2_000;
const CHECK_INTERVAL_MS = 10;

/**
 * Delays the registration of a cleanly restarted broker until a newly active controller knows which other brokers are
 * alive.
 *
 * Registration briefly removes the restarted broker from each ISR. That is unsafe if the other ISR members have crashed
 * unnoticed, because the restarted broker is then the only replica that has all records.
 */
async function untilOthersAreKnown(
  controller: ControllerContext,
  request: BrokerRegistrationRequest,
  { connection, untilMs }: { readonly connection: ConnectionInfo; readonly untilMs: number },
): Promise<void> {
  const { platform: { clock, timers } } = controller;
  while (
    controller.isActive && !connection.closed && clock.monotonicMs() < untilMs &&
    !areOthersKnown(controller, request)
  ) {
    await timers.sleep(CHECK_INTERVAL_MS);
  }
}

/**
 * Returns whether a registration can proceed now. Returns false for a cleanly restarted broker while the controller
 * does not know which other brokers are alive. {@link untilOthersAreKnown} explains why. As a side effect, it marks
 * such a broker as returning, so that brokers that restart together do not wait for each other.
 */
function areOthersKnown(
  { quorum, heartbeats }: ControllerContext,
  request: BrokerRegistrationRequest,
): boolean {
  const id = request.brokerId as NodeId;
  const before = quorum.image.brokers.get(id);
  const isReturning = before !== undefined && !before.fenced &&
    before.incarnationId !== request.incarnationId &&
    restartedWithoutLoss(before, request.previousBrokerEpoch);
  if (!isReturning) return true;
  heartbeats.noteReturn(id);
  return heartbeats.knowsOthers(id);
}

/**
 * Returns whether a registering process has the same address as its predecessor, and whether they share a log
 * directory.
 */
function sharedWithPredecessor(
  { config }: ControllerContext,
  before: BrokerImage,
  request: BrokerRegistrationRequest,
) {
  const listener = config.get("inter.broker.listener.name");
  const [old, now] = [before, { endpoints: request.listeners }].map((one) => peerEndpoint(one, listener));
  const hasAddress = old !== undefined && old.host === now?.host && old.port === now.port;
  const hasDirectory = before.logDirs.some((id) => request.logDirs.includes(id));
  return { hasAddress, hasDirectory };
}

/**
 * Checks whether a broker's old (registered) process has ended, when a new process tries to register. Returns null if
 * there is no old process, or this controller is not active.
 *
 * A running process locks its log directory and occupies its address. So the old process counts as ended in these
 * cases, even if its session is still valid:
 * - It was in controlled shutdown.
 * - Its heartbeat connection is closed, and the new process has the same directory or the same address.
 * - Its heartbeats stop, and the new process has the same directory and the same address.
 * - The failure detector has found that it has exited.
 *
 * The same directory and address alone are no proof. The registration request may be a delayed request from a process
 * that has already exited.
 */
async function examinePredecessor(
  controller: ControllerContext,
  request: BrokerRegistrationRequest,
  connection: ConnectionInfo,
): Promise<Predecessor | null> {
  const { quorum, detector, platform, isActive } = controller;
  const before = quorum.image.brokers.get(request.brokerId as NodeId);
  if (!isActive || before === undefined || before.incarnationId === request.incarnationId) return null;
  // Yields to the event loop first, so that an already closed connection is reported as closed.
  await platform.timers.yield();
  const { epoch } = before;
  if (!detector.holdsId(before) || before.inControlledShutdown) return { epoch, isGone: true };
  const { hasAddress, hasDirectory } = sharedWithPredecessor(controller, before, request);
  const old = detector.connectionOf(before);
  if (old === undefined || old === connection) return { epoch, isGone: hasAddress || hasDirectory };
  const connections = { old, next: connection };
  return { epoch, isGone: hasAddress && hasDirectory && await givesWay(controller, before, connections) };
}

/**
 * Resolves to true if the connection of a broker's old process closes, or if that process misses a heartbeat. A dead
 * connection can look open after a network failure.
 */
async function givesWay(
  { quorum: { pauses: { clock, timers } }, detector, config }: ControllerContext,
  broker: BrokerImage,
  { old, next }: Readonly<Record<"old" | "next", ConnectionInfo>>,
): Promise<boolean> {
  const sinceMs = clock.monotonicMs();
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const subscriptions = [next.onClose(() => resolve(false)), old.onClose(() => resolve(true))];
  const isGone = await within(
    timers,
    config.get("broker.heartbeat.interval.ms") * DETECTION.lateFactor,
    promise,
  );
  for (const unsubscribe of subscriptions) unsubscribe();
  return isGone ?? detector.heartbeatMs(broker) <= sinceMs;
}

/**
 * Builds the records of a registration; the offset of the last record is the new broker epoch. Returns null if another
 * process has registered since `predecessor` was checked.
 */
function registrationRecords(
  controller: ControllerContext,
  { view, image, baseOffset }: PlanPoint,
  request: BrokerRegistrationRequest,
  predecessor: Predecessor | null,
): MetadataRecordDraft[] | Refusal | null {
  const before = image.brokers.get(request.brokerId as NodeId);
  const isSameProcess = before?.incarnationId === request.incarnationId;
  const problem = requestProblem(controller, request) ?? featureProblem(image.features, request);
  if (problem !== null) return problem;
  if (before === undefined && !request.joins && isRemoved(image, request.brokerId)) {
    const message = `Node ${request.brokerId} was removed from the cluster.`;
    return refuse(ErrorCode.BROKER_ID_NOT_REGISTERED, message);
  }
  const isHeard = before !== undefined && !isSameProcess && !before.inControlledShutdown &&
    controller.detector.holdsId(before);
  if (isHeard && before.epoch !== predecessor?.epoch) return null;
  if (isHeard && !predecessor!.isGone) {
    return refuse(
      ErrorCode.DUPLICATE_BROKER_REGISTRATION,
      `Another running broker is registered with id ${request.brokerId}.`,
    );
  }
  const stoppedCleanly = before !== undefined && restartedWithoutLoss(before, request.previousBrokerEpoch);
  const isRestored = !isSameProcess && !stoppedCleanly && request.previousBrokerEpoch >= 0 &&
    request.previousBrokerEpoch < (before?.epoch ?? -1);
  if (isRestored) {
    controller.logger.warn(
      "a broker has restarted with an older copy of its directory; the partitions that it led last wait for all their replicas",
      {
        broker: request.brokerId,
        help: 'if a replica is permanently lost, run "sluice cluster elect --unclean"',
      },
    );
  }
  const wasFlushed = before === undefined || isRestored
    ? () => false
    : flushedBeforePowerCut(controller, image, { before, machine: request.machine });
  if (before !== undefined && !isSameProcess && !stoppedCleanly) {
    warnOfOnlyReplicas(controller, image, { id: before.id, wasFlushed });
  }
  // Updates the partitions for every new process, even if the broker is not currently registered. A partition may still
  // list an unregistered broker as an eligible leader, although that broker may have lost records since.
  const replaced = isSameProcess ? [] : [
    ...letIn(image, request.brokerId),
    ...replaceIncarnation(view, request.brokerId as NodeId, {
      stoppedCleanly,
      isRestored,
      wasFlushed,
      logDirs: request.logDirs,
    }),
  ];
  return [...replaced, {
    type: "RegisterBrokerRecord",
    data: {
      brokerId: request.brokerId,
      incarnationId: request.incarnationId,
      brokerEpoch: baseOffset + replaced.length,
      endPoints: request.listeners,
      features: request.features,
      rack: request.rack,
      machine: request.machine,
      fenced: isSameProcess ? before.fenced : true,
      inControlledShutdown: isSameProcess && before.inControlledShutdown,
      logDirs: view.metadataVersion >= MetadataVersion.V3_7_IV2 ? request.logDirs : [],
      inheritedEpoch: isSameProcess
        ? before.inheritedEpoch
        : stoppedCleanly
        ? request.previousBrokerEpoch
        : -1,
    },
  }];
}

/**
 * Returns whether a replica has all committed records, if its broker now runs on `machine` after a power cut. That is
 * so if all replicas of the partition were on one machine, because they then flush before they acknowledge. Without a
 * reboot, a broker that reports an unclean stop has lost files.
 */
function flushedBeforePowerCut(
  { config }: ControllerContext,
  image: MetadataImage,
  { before, machine }: { readonly before: BrokerImage; readonly machine: string },
): WasFlushed {
  const mayHaveRebooted = before.machine !== machine || machine === "";
  const isBackFromSameCut = (other: BrokerImage) =>
    other.machine === machine && other.epoch > before.epoch && other.inheritedEpoch < 0;
  const wasNeighbour = (other: BrokerImage) =>
    other === before ||
    other.machine !== "" && (other.machine === before.machine || isBackFromSameCut(other));
  const neighbours = new Set(image.brokers.values().filter(wasNeighbour).map(({ id }) => id));
  const flushing = new Map<string, Flushing>();
  const flushes = (name: string) =>
    getOrCreate(flushing, name, () => flushingOf(config.topic(topicConfigs(image, name)))) !== "never";
  return ({ replicas }, { name }) =>
    mayHaveRebooted && replicas.every((id) => neighbours.has(id)) && flushes(name);
}

/**
 * Warns about the single-replica partitions of a broker that did not shut down cleanly. Without another replica, the
 * loss of their newest records cannot be detected. A power cut is no cause for alarm if they all flush before they
 * acknowledge, but it looks the same as a restored snapshot of the running machine.
 */
function warnOfOnlyReplicas(
  { logger }: ControllerContext,
  image: MetadataImage,
  { id, wasFlushed }: { readonly id: NodeId; readonly wasFlushed: WasFlushed },
): void {
  const topics = [...image.topics.byId.values()];
  const isOnly = ({ replicas }: PartitionImage) => replicas.length === 1 && replicas[0] === id;
  const names = topics.flatMap(({ name, partitions }) =>
    partitions.flatMap((partition, index) => isOnly(partition) ? [`${name}-${index}`] : [])
  );
  if (names.length === 0) return;
  const fields = {
    broker: id,
    partitions: names.length,
    first: names.slice(0, MAX_NAMED_PARTITIONS).join(","),
  };
  if (topics.every((topic) => topic.partitions.filter(isOnly).every((one) => wasFlushed(one, topic)))) {
    return logger.info(
      "a broker has restarted after a power failure; its partitions without another replica have all committed " +
        "records, unless the disk was restored from a snapshot",
      fields,
    );
  }
  logger.warn(
    "a broker has restarted after a power failure, a restore or a loss of files; its partitions without another " +
      "replica may lack their newest records, and reuse those offsets",
    fields,
  );
}

/**
 * Returns whether a restarted broker still has all its records. `previousEpoch` is the broker epoch that the broker
 * saved at its last clean shutdown.
 *
 * The records are complete in two cases:
 * - `previousEpoch` equals the epoch of the broker's current registration.
 * - `previousEpoch` equals `inheritedEpoch`. This happens if the broker started after the clean shutdown, registered,
 *   and exited before it received its new epoch. It served no partition in that run, so its logs are unchanged.
 */
function restartedWithoutLoss({ epoch, inheritedEpoch }: BrokerImage, previousEpoch: number): boolean {
  return previousEpoch >= 0 && (previousEpoch === epoch || previousEpoch === inheritedEpoch);
}

function requestProblem({ meta }: ControllerContext, request: BrokerRegistrationRequest): Refusal | null {
  const { clusterId, incarnationId, isMigratingZkBroker, logDirs } = request;
  if (clusterId !== meta.clusterId) {
    return refuse(
      ErrorCode.INCONSISTENT_CLUSTER_ID,
      `Expected cluster ID ${meta.clusterId}, but got cluster ID ${clusterId}.`,
    );
  }
  if (isMigratingZkBroker) return refuse(ErrorCode.UNSUPPORTED_VERSION, "ZooKeeper is not supported.");
  if (incarnationId === ZERO_UUID) {
    return refuse(ErrorCode.INVALID_REGISTRATION, "The incarnation id is zero.");
  }
  if (new Set(logDirs).size < logDirs.length) {
    return refuse(ErrorCode.INVALID_REGISTRATION, "Duplicate log directory.");
  }
  // The first hundred ids have special meanings such as "unassigned" and "lost" (KIP-858).
  if (logDirs.some(isReserved)) {
    return refuse(ErrorCode.INVALID_REGISTRATION, "A log directory id is reserved.");
  }
  return null;
}

/**
 * Whether a directory id is reserved, which means that its value as a 128-bit number is below 100. In Base64, such an
 * id starts with 20 "A" characters (15 zero bytes).
 */
function isReserved(id: Uuid): boolean {
  return id.startsWith("AAAAAAAAAAAAAAAAAAAA") && id < ("AAAAAAAAAAAAAAAAAAAABk" as Uuid);
}

/** Returns an error if the broker does not support every finalized feature level, otherwise null. */
function featureProblem(
  features: ReadonlyMap<string, number>,
  request: BrokerRegistrationRequest,
): Refusal | null {
  const supported = new Map(request.features.map((one) => [one.name, one]));
  for (const [name, level] of features) {
    const range = supported.get(name);
    // Skips a feature that the broker does not list. The exception is metadata.version, which every broker must list.
    if (range === undefined && name !== METADATA_VERSION) continue;
    if (range !== undefined && level >= range.minSupportedVersion && level <= range.maxSupportedVersion) {
      continue;
    }
    const has = range === undefined ? "nothing" : `${range.minSupportedVersion}-${range.maxSupportedVersion}`;
    const message = `Broker ${request.brokerId} supports ${has} of ${name}, but the cluster is at ${level}.`;
    return refuse(ErrorCode.UNSUPPORTED_VERSION, message);
  }
  return null;
}
