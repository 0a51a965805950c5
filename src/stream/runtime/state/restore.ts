/** Restores the state stores of a task from their changelogs, up to the last commit. */

import { topicConfigValues } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { BrokerError } from "../../../client/errors.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { StoreDescription } from "../../graph/topology.ts";
import type { Mark } from "../../task/task_parts.ts";
import type { TaskState } from "../../task/task_state.ts";
import type { Input } from "../input.ts";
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
    // the state store, and restore it from the start of the changelog.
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
  // The state stores of a task that is no longer assigned are closed, so restoring more records into them would leak
  // memory.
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

// Fills a table's store by reading the source topic up to the task's current offset.
//
// This is needed when the task has already read rows that are not in the state store's changelog. That happens in two
// cases:
// - A new version of the application adds a store to a table that had none.
// - An earlier release of Sluice kept the state store without a changelog.

interface FilledTable {
  readonly name: string;
  readonly input: Input;
  /**
   * `logged.ms` is an offset in the source topic, although the type `Mark` normally holds a time. The changelog
   * contains the table rows of all records below this offset.
   */
  readonly logged: Mark;
}

export class TableFill {
  readonly #cluster: Cluster;
  readonly #state: TaskState;
  readonly #tables: readonly FilledTable[];
  #isDone: boolean;

  constructor(
    cluster: Cluster,
    state: TaskState,
    { stores, inputs }: { readonly stores: readonly StoreDescription[]; readonly inputs: readonly Input[] },
  ) {
    this.#cluster = cluster;
    this.#state = state;
    this.#tables = stores.flatMap(({ name, spec: { source } }) => {
      const input = inputs.find(({ topic }) => topic === source?.name);
      return input === undefined ? [] : { name, input, logged: state.marks.of(`${name}.logged`) };
    });
    this.#isDone = this.#tables.length === 0;
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  /** Reads the next batch of missing records from a source topic into its store. */
  async step(): Promise<void> {
    const table = this.#tables.find(({ input, logged }) => Math.max(0, logged.ms) < input.offset);
    if (table === undefined) return void (this.#isDone = true);
    const { name, input, logged } = table;
    const [point] = await startingPoints(this.#cluster, [input], { at: "start" }, "read_committed");
    const { startOffset, endOffset } = point!;
    if (startOffset > Math.max(0, logged.ms)) await this.#warnOfLoss(table, startOffset);
    // A recreated topic may end before the task's position.
    const from = Math.max(logged.ms, startOffset);
    const end = Math.min(input.offset, endOffset);
    if (from >= end) return void (logged.ms = input.offset);
    const reader = new RangeReader(this.#cluster, input, { from, to: end, isolation: "read_committed" });
    for (const record of (await reader.next())!.records()) this.#state.takeOver(name, record);
    logged.ms = reader.offset;
  }

  /**
   * Called before a commit. Marks the changelogs as complete up to the task's current offsets, unless the state stores
   * are still being filled from their source topics.
   */
  onFlush(): void {
    if (this.#isDone) { for (const { input, logged } of this.#tables) logged.ms = input.offset; }
  }

  async #warnOfLoss({ name, input: { topic, partition } }: FilledTable, start: number): Promise<void> {
    const policy = (await topicConfigValues(this.#cluster, [topic], "cleanup.policy")).get(topic);
    if (policy === "compact") return;
    this.#cluster.options.logger.warn(
      `store "${name}" may be missing rows, because it is restored from a source topic whose oldest ` +
        "records were deleted",
      {
        reason: `${topic}-${partition} has time or size retention, and has no records before offset ${start}`,
      },
    );
  }
}
