/**
 * Fills a table's store by reading the source topic up to the task's current offset.
 *
 * This is needed when the task has already read rows that are not in the store's changelog. That happens in two cases:
 * - A new version of the application adds a store to a table that had none.
 * - An earlier release of Sluice kept the store without a changelog.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { topicConfigValues } from "../../../client/admin/configs.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import type { Mark } from "../../task/task_parts.ts";
import type { TaskState } from "../../task/task_state.ts";
import type { StoreDescription } from "../../graph/topology.ts";
import type { Input } from "../input.ts";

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
   * Called before a commit. Marks the changelogs as complete up to the task's current offsets, unless the stores are
   * still being filled from their source topics.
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
