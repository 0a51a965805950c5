/** Moves replicas between the disks of a broker. Several `sluice cluster` commands use this module. */

import { describeLogDirs } from "../../client/admin/cluster.ts";
import {
  type DirectoryWanted,
  moveToDirectories,
  throttleDirectories,
} from "../../client/admin/moves/disk_moves.ts";
import type { Cluster } from "../../client/cluster.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { humanBytes } from "../../core/text/amounts.ts";
import { sum } from "../../core/collections/lists.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { type CliContext, ExitCode } from "../context.ts";
import { exitCodeForOutcomes } from "../refused.ts";
import type { MoveOptions } from "../shared/moves/move_partitions.ts";
import { waitForEnd } from "../shared/moves/waiting.ts";

/**
 * Starts the moves. Waits for them to finish if a throttle is set or the user asks to wait. Resolves with the exit
 * code.
 */
export async function moveBetweenDisks(
  cluster: Cluster,
  wanted: readonly DirectoryWanted[],
  options: MoveOptions,
  context: CliContext,
): Promise<number> {
  if (wanted.length === 0) return ExitCode.DONE;
  const brokers = wanted.map(({ brokerId }) => brokerId);
  if (options.throttle !== undefined) await throttleDirectories(cluster, brokers, options.throttle);
  const outcomes = (await moveToDirectories(cluster, wanted))
    // REPLICA_NOT_AVAILABLE is not a failure: a replica that is not on the broker yet will be created in the directory.
    .filter(({ errorCode }) => errorCode !== ErrorCode.REPLICA_NOT_AVAILABLE)
    .map((one) => ({ ...one, errorMessage: reasonOf(one.errorCode) }));
  const code = await exitCodeForOutcomes((name) => `move ${name}`, outcomes, context);
  if (!options.wait && options.throttle === undefined) return code;
  return Math.max(code, await waitForDisks(cluster, wanted, options, context));
}

function reasonOf(errorCode: number): string | null {
  return errorCode === ErrorCode.LOG_DIR_NOT_FOUND
    ? 'unknown directory on this broker; "sluice cluster disks" lists its directories'
    : null;
}

/** Waits until all replicas in `wanted` are copied to their new disks, then removes the throttle. */
function waitForDisks(
  cluster: Cluster,
  wanted: readonly DirectoryWanted[],
  { throttle }: MoveOptions,
  context: CliContext,
): Promise<number> {
  const isWanted = new Set(wanted.map((one) => `${one.brokerId} ${keyOf(one)}`));
  return waitForEnd({
    what: "replica",
    async look() {
      const dirs = await describeLogDirs(cluster);
      const open = dirs.flatMap((one) => one.futures)
        .filter((one) => isWanted.has(`${one.brokerId} ${keyOf(one)}`));
      // If a broker does not respond, its moves count as unfinished. The broker may be down, and will resume the moves
      // when it restarts.
      const silent = wanted.filter(({ brokerId }) => !dirs.some((one) => one.brokerId === brokerId));
      const bytes = sum(open.map((one) => one.sizeBytes));
      return { count: open.length + silent.length, progress: `${humanBytes(bytes)} copied` };
    },
    async finish() {
      if (throttle !== undefined) await throttleDirectories(cluster, wanted.map((one) => one.brokerId), null);
    },
  }, context);
}
