/** Restores the stores of a task from their changelogs, up to the last commit. */

import type { Cluster } from "../../../client/cluster.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { TaskState } from "../../task/task_state.ts";
import type { StoreDescription } from "../../graph/topology.ts";
import type { LocalState } from "./local_state.ts";

export interface RestoreOptions {
  readonly partition: number;
  /** Returns whether the task is still assigned to this instance. The restore stops if it is not. */
  readonly isWanted: () => boolean;
}

type Restored = Pick<LocalState, "positions" | "checkpoint"> & { readonly state: Pick<TaskState, "restore"> };

/** Restores one store after the other, each from its current position; resolves with the number of records. */
export async function restoreStores(
  cluster: Cluster,
  local: Restored,
  stores: readonly StoreDescription[],
  options: RestoreOptions,
): Promise<number> {
  let count = 0;
  for (const store of stores) {
    if (options.isWanted()) count += await restoreStore(cluster, local, store, options);
  }
  return count;
}

async function restoreStore(
  cluster: Cluster,
  local: Restored,
  { name, changelog: { topic, retentionMs } }: StoreDescription,
  { partition, isWanted }: RestoreOptions,
): Promise<number> {
  const place = { topic, partition };
  // Uses the read_uncommitted end offset, so that the restore waits for open transactions. The task's previous owner
  // may have committed a transaction whose marker has not reached the changelog yet. That transaction still looks open.
  const end = (await findOffsets(cluster, [place], { timestamp: LATEST }))[0]!;
  const start = local.positions.get(topic) ??
    (await findOffsets(cluster, [place], { timestamp: EARLIEST }))[0]!;
  if (start > end) {
    // The local store is ahead of the changelog. This error makes the instance restart from its last commit, discard
    // the store, and restore it from the start of the changelog.
    throw new BrokerError(
      `cannot restore ${topic}-${partition} from offset ${start}`,
      ErrorCode.OFFSET_OUT_OF_RANGE,
      `the changelog ends at offset ${end}, so it has lost records that the standby replica has`,
    );
  }
  // Warns if the changelog has lost its first records. The same check runs at startup, but the records may have been
  // deleted since then.
  if (start > 0 && retentionMs === null && !local.positions.has(topic)) {
    cluster.options.logger.warn(`store "${name}" may be missing rows`, {
      reason: `records were deleted from changelog ${topic}-${partition} before offset ${start}`,
    });
  }
  local.positions.set(topic, start);
  let count = 0;
  // The stores of a task that is no longer assigned are closed, so restoring more records into them would leak memory.
  const reader = new RangeReader(cluster, place, {
    from: start,
    to: end,
    isolation: "read_committed",
    awaitsTransactions: true,
    isWanted,
  });
  for await (const piece of reader) {
    if (!isWanted()) break;
    for (const record of piece.records()) {
      local.state.restore(name, record);
      count++;
    }
    local.positions.set(topic, piece.nextOffset);
    await local.checkpoint();
  }
  return count;
}
