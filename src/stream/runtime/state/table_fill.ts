/**
 * Fills the store of a table from its topic, up to the task's position in that topic. This is needed in two cases.
 * Either the program has begun to look up rows of the table, or the store was created by a release whose tables had no
 * changelog.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { topicConfigValues } from "../../../client/admin/configs.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import type { Mark } from "../../task/task_parts.ts";
import type { TaskState } from "../../task/task_state.ts";
import type { StoreDescription } from "../../graph/topology.ts";
import type { Input } from "../input.ts";
import { fetchPiece } from "./restore.ts";

interface FilledTable {
  readonly name: string;
  readonly input: Input;
  /**
   * An offset in the source topic. The changelog has all of the table's rows up to this offset. The offset is stored in
   * the `ms` field of a `Mark`, although that field normally holds a time.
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

  /** Reads the next records that a store lacks. */
  async step(): Promise<void> {
    const table = this.#tables.find(({ input, logged }) => Math.max(0, logged.ms) < input.offset);
    if (table === undefined) return void (this.#isDone = true);
    const { name, input, logged } = table;
    const [start] = await findOffsets(this.#cluster, [input], { timestamp: EARLIEST });
    if (start! > Math.max(0, logged.ms)) await this.#warnOfLoss(table, start!);
    // Also looks up the end offset, because a recreated topic may end before the task's position.
    const [last] = await findOffsets(this.#cluster, [input], {
      timestamp: LATEST,
      isolation: "read_committed",
    });
    const [from, end] = [Math.max(logged.ms, start!), Math.min(input.offset, last!)];
    if (from >= end) return void (logged.ms = input.offset);
    const fetched = await fetchPiece(this.#cluster, input, from);
    for (const record of fetched.records()) if (record.offset < end) this.#state.takeOver(name, record);
    logged.ms = Math.min(fetched.nextOffset, end);
  }

  /**
   * Records that the changelogs contain all rows that the task has read. Called before a commit; does nothing until the
   * fill is done.
   */
  onFlush(): void {
    if (this.#isDone) { for (const { input, logged } of this.#tables) logged.ms = input.offset; }
  }

  async #warnOfLoss({ name, input: { topic, partition } }: FilledTable, start: number): Promise<void> {
    const policy = (await topicConfigValues(this.#cluster, [topic], "cleanup.policy")).get(topic);
    if (policy === "compact") return;
    this.#cluster.options.logger.warn(
      `store "${name}" is restored from its source topic, and may be missing rows`,
      {
        reason: `${topic}-${partition} has time or size retention, and has no records before offset ${start}`,
      },
    );
  }
}
