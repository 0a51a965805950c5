/** The operations on the log directories of brokers. */

import * as client from "../../client/admin/cluster.ts";
import { moveToDirectories, throttleDirectories } from "../../client/admin/moves/disk_moves.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { ClusterRight, TopicRight } from "../../security/acl/rights.ts";
import type { Change } from "../change.ts";
import { brokerId, place, warnings, warningsOf } from "../fields.ts";
import { changeOperation, operation } from "../operation.ts";
import { batch, errorsByName, planOf } from "../plan.ts";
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
import { remoteStorage } from "../topics/partitions.ts";
import { checkBrokers, leftOutText, otherBrokers, runningBrokers } from "./brokers.ts";
import { throttle, throttleStep } from "./moves.ts";
import { type Outcome } from "../../client/admin/call.ts";

const storedReplica = struct({
  ...place,
  brokerId,
  logDir: string(),
  sizeBytes: integer(),
  offsetLag: integer(),
  storage: nullable(struct({
    segments: integer(),
    startOffset: integer(),
    endOffset: integer(),
    bytesPerSecond: nullable(number()),
    cleanBytes: nullable(integer()),
    dirtyBytes: nullable(integer()),
  }, { description: "Only from Sluice's brokers, on request." })),
  remote: nullable(remoteStorage),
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
  needs: [ClusterRight.DESCRIBE, TopicRight.DESCRIBE],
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
  needs: [ClusterRight.ALTER],
  input: { moves: list(directoryMove, { minItems: 1, maxItems: 100_000 }), throttle },
  async plan(cluster, { moves, throttle }) {
    const byBroker = Map.groupBy(moves, (one) => one.brokerId);
    checkBrokers(byBroker.keys(), await runningBrokers(cluster, undefined));
    const steps = [...byBroker].flatMap(([id, some]) => {
      const changes = some.map((one): Change => (
        {
          action: "change",
          kind: "partition",
          name: keyOf(one),
          details: [`to ${one.directory} on broker ${id}`],
        }
      ));
      const errorsOf = (outcomes: readonly Outcome[]) =>
        errorsByName(some.map(keyOf), outcomes.map(explained), (name) => `move ${name}`);
      const run = async () => errorsOf(await moveToDirectories(cluster, some));
      const check = async () => {
        const paths = (await client.describeLogDirs(cluster, [])).filter((one) => one.brokerId === id).map((
          { path },
        ) => path);
        return errorsOf(
          some.map((one) => ({
            name: keyOf(one),
            errorMessage: null,
            errorCode: paths.length > 0 && !paths.includes(one.directory)
              ? ErrorCode.LOG_DIR_NOT_FOUND
              : ErrorCode.NONE,
          })),
        );
      };
      return batch(changes, run, { check, needs: () => [[ClusterRight.ALTER]], isIndependent: true });
    });
    if (throttle === undefined) return planOf(...steps);
    return planOf(
      throttleStep("disks", throttle, {
        send: () => throttleDirectories(cluster, byBroker.keys(), throttle),
      }),
      ...steps,
    );
  },
});

function explained(outcome: Outcome): Outcome {
  if (outcome.errorCode === ErrorCode.REPLICA_NOT_AVAILABLE) return { ...outcome, errorCode: ErrorCode.NONE };
  if (outcome.errorCode !== ErrorCode.LOG_DIR_NOT_FOUND) return outcome;
  return {
    ...outcome,
    errorMessage: 'unknown directory on this broker; "sluice cluster disks" lists its directories',
  };
}
