/** Restores the stores of a task from their changelogs, up to the last commit. */

import type { Cluster } from "../../../client/cluster.ts";
import { fetchOnce } from "../../../client/consumer/fetch_once.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { TaskState } from "../../task/task_state.ts";
import type { StoreDescription } from "../../graph/topology.ts";
import type { LocalState } from "./local_state.ts";

const FETCH_BYTES = 1_048_576;
/** The interval of fetches while a transaction in a topic is open, in milliseconds. */
export const LOOK_AGAIN_MS = 20;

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

/** Fetches the next committed records of a partition, starting at `offset`. */
export function fetchPiece(cluster: Cluster, place: TopicPartition, offset: number): Promise<FetchedRecords> {
  return fetchOnce(cluster, place, { offset, maxBytes: FETCH_BYTES, isolation: "read_committed" });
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
  for (let offset = start; offset < end;) {
    const fetched = await fetchPiece(cluster, place, offset);
    // Stops if the task is no longer assigned to this instance. Its stores are already closed, so restoring more
    // records into them would leak memory.
    if (!isWanted()) break;
    for (const record of fetched.records()) {
      if (record.offset >= end) break;
      local.state.restore(name, record);
      count++;
    }
    offset = Math.min(fetched.nextOffset, end);
    local.positions.set(topic, offset);
    await local.checkpoint();
    if (fetched.isEmpty) await cluster.options.timers.sleep(LOOK_AGAIN_MS);
    else await cluster.options.timers.yield();
  }
  return count;
}
