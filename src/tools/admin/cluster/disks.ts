/** The operations on the log directories of brokers. */

import * as client from "../../../client/admin/cluster.ts";
import { brokerConfigValue } from "../../../client/admin/configs.ts";
import { moveToDirectories, throttleDirectories } from "../../../client/admin/moves/disk_moves.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { reserveOf } from "../../../common/config/disk_reserve.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { brokerId, place, warnings, warningsOf } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { batch, errorsByName, planOf, type Step } from "../plan.ts";
import {
  boolean,
  type Infer,
  integer,
  list,
  nullable,
  number,
  optional,
  string,
  struct,
  withDefault,
} from "../schema.ts";
import { tieredStorage } from "../topics/partitions.ts";
import { checkBrokers, leftOutText, otherBrokers, runningBrokers } from "./brokers.ts";
import { diskLosses } from "./disk_limits.ts";
import { force, refuseLosses } from "./move_losses.ts";
import { throttle, throttleStep } from "./moves.ts";
import { type Outcome } from "../../../client/admin/call.ts";

const storedReplica = struct({
  ...place,
  brokerId,
  logDir: string(),
  sizeBytes: integer(),
  offsetLag: integer(),
  storage: nullable(
    struct(
      {
        segments: integer(),
        startOffset: integer(),
        endOffset: integer(),
        bytesPerSecond: nullable(number()),
        cleanBytes: nullable(integer()),
        dirtyBytes: nullable(integer()),
      },
      { description: "Only from Sluice brokers, on request." },
    ),
  ),
  remote: nullable(tieredStorage),
});
export type StoredReplica = Infer<typeof storedReplica>;

const logDir = struct({
  brokerId,
  path: string(),
  totalBytes: integer({ description: "The size of the disk; -1 when it is unknown." }),
  usableBytes: integer({ description: "The free space; -1 when it is unknown." }),
  isOffline: boolean(),
  isCordoned: boolean(),
  replicas: list(storedReplica),
  futures: list(storedReplica, { description: "Replicas that are being copied from other directories." }),
});
export type LogDir = Infer<typeof logDir>;

export const describeLogDirs = operation({
  name: "describeLogDirs",
  tag: "Cluster",
  summary: "Describes the log directories of the brokers that respond",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE],
  input: {
    partitions: optional(list(struct(place), { description: "Only the replicas of these partitions." })),
    storage: withDefault(boolean({ description: "Include segments and offsets." }), false),
  },
  output: struct({ directories: list(logDir), warnings }),
  async run(cluster, { partitions = null, storage }) {
    await cluster.refresh([]);
    const directories = await client.describeLogDirs(cluster, partitions, { storage });
    const silent = await otherBrokers(cluster, directories.map((one) => one.brokerId));
    return { directories, ...warningsOf(silent.map(leftOutText)) };
  },
});

const directoryMove = struct({ ...place, brokerId, directory: string({ minLength: 1, maxLength: 4_096 }) });
export type DirectoryMove = Infer<typeof directoryMove>;

export const moveBetweenDisks = changeOperation({
  name: "moveBetweenDisks",
  tag: "Cluster",
  summary: "Begins to move replicas to other log directories of their brokers",
  description: "A replica that its broker does not have yet will be created in the directory.",
  needs: [ClusterPermission.ALTER],
  input: { moves: list(directoryMove, { minItems: 1, maxItems: 100_000 }), throttle, force },
  async plan(cluster, { moves, throttle, force }) {
    const byBroker = Map.groupBy(moves, (one) => one.brokerId);
    checkBrokers(byBroker.keys(), await runningBrokers(cluster, undefined));
    const directories = await client.describeLogDirs(cluster, moves);
    const steps: Step[] = [];
    for (const [id, some] of byBroker) {
      steps.push(
        ...await diskMoveSteps(cluster, some, {
          directories: directories.filter((one) => one.brokerId === id),
          force,
        }),
      );
    }
    if (throttle === undefined) return planOf(...steps);
    return planOf(
      throttleStep("disks", throttle, {
        send: () => throttleDirectories(cluster, byBroker.keys(), throttle),
      }),
      ...steps,
    );
  },
});

/** The step that starts moves on one broker, which has these `directories`. Without `force`, throws if records would be lost. */
async function diskMoveSteps(
  cluster: Cluster,
  moves: readonly DirectoryMove[],
  { directories, force }: {
    readonly directories: readonly client.LogDirDescription[];
    readonly force: boolean;
  },
): Promise<Step[]> {
  const placed = new Set(
    directories.flatMap(({ path, replicas }) => replicas.map((one) => `${keyOf(one)} ${path}`)),
  );
  const copied = moves.filter((one) => !placed.has(`${keyOf(one)} ${one.directory}`));
  const unfit = await movesWithoutSpace(cluster, copied, directories);
  const arrivals = copied.filter((one) => !unfit.has(one)).map((one) => ({ ...one, sourceId: one.brokerId }));
  const { losses, unchecked } = await diskLosses(cluster, directories.length > 0 ? arrivals : []);
  refuseLosses(losses, { force });
  const warnings = new Map([...losses].map(([one, warning]) => [keyOf(one), warning]));
  const changes = moves.map((one): Change => ({
    action: "change",
    kind: "partition",
    name: keyOf(one),
    details: [`to ${one.directory} on broker ${one.brokerId}`],
    ...warnings.has(keyOf(one)) && { risk: "data", warning: warnings.get(keyOf(one))! },
  }));
  const fitting = moves.filter((one) => !unfit.has(one));
  const errorsOf = (outcomes: readonly Outcome[]) =>
    errorsByName(
      moves.map(keyOf),
      [...outcomes.map(normalizedOutcome), ...unfit.values()],
      (name) => `move ${name}`,
    );
  const run = async () => errorsOf(await moveToDirectories(cluster, fitting));
  const isKnown = (path: string) => directories.length === 0 || directories.some((one) => one.path === path);
  const check = () =>
    Promise.resolve(errorsOf(fitting.map((one) => ({
      name: keyOf(one),
      errorMessage: null,
      errorCode: isKnown(one.directory) ? ErrorCode.NONE : ErrorCode.LOG_DIR_NOT_FOUND,
    }))));
  const caveat = directories.length === 0 || unchecked.length > 0
    ? `not checked: whether the new disks hold all records; broker ${
      moves[0]!.brokerId
    } does not describe them`
    : undefined;
  return batch(changes, run, { check, needs: () => [[ClusterPermission.ALTER]], isIndependent: true })
    .map((one) => ({ ...one, caveat }));
}

/** Refuses each move of one broker that does not fit on its disk, beside the reserve and the moves before it. */
async function movesWithoutSpace(
  cluster: Cluster,
  moves: readonly DirectoryMove[],
  directories: readonly client.LogDirDescription[],
): Promise<Map<DirectoryMove, Outcome>> {
  const refused = new Map<DirectoryMove, Outcome>();
  const sizesOf = (replicas: readonly client.ReplicaSize[]) =>
    new Map(replicas.map((one) => [keyOf(one), one.sizeBytes]));
  const sizes = sizesOf(directories.flatMap(({ replicas }) => replicas));
  for (const { brokerId, path, totalBytes, usableBytes, futures } of directories) {
    const some = moves.filter((one) => one.directory === path && sizes.has(keyOf(one)));
    if (some.length === 0 || usableBytes < 0) continue;
    const reserved = Number(await brokerConfigValue(cluster, brokerId, "log.reserved.disk.bytes") ?? 0);
    let freeBytes = Math.max(0, Math.floor(usableBytes - reserveOf(reserved, totalBytes)));
    const copied = sizesOf(futures);
    for (const one of some) {
      const bytes = sizes.get(keyOf(one))! - (copied.get(keyOf(one)) ?? 0);
      if (bytes <= freeBytes) freeBytes -= bytes;
      else {
        const errorMessage = `it needs ${humanBytes(bytes)}, and ${path} has free space for ${
          humanBytes(freeBytes)
        }`;
        refused.set(one, { name: keyOf(one), errorCode: ErrorCode.KAFKA_STORAGE_ERROR, errorMessage });
      }
    }
  }
  return refused;
}

/**
 * Adds advice to LOG_DIR_NOT_FOUND. REPLICA_NOT_AVAILABLE counts as success, because the broker remembers the directory
 * for when it gets the replica.
 */
function normalizedOutcome(outcome: Outcome): Outcome {
  if (outcome.errorCode === ErrorCode.REPLICA_NOT_AVAILABLE) return { ...outcome, errorCode: ErrorCode.NONE };
  if (outcome.errorCode !== ErrorCode.LOG_DIR_NOT_FOUND) return outcome;
  return {
    ...outcome,
    errorMessage: 'unknown directory on this broker; "sluice cluster disks" lists its directories',
  };
}
