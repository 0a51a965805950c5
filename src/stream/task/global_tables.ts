/** Tables that every instance has in full, shared by all tasks of a process. */

import { UsageError } from "../../common/core/errors.ts";
import type { SourceRecord } from "../records.ts";
import { missingFor } from "../../common/serdes/serde.ts";
import { StateMemory } from "../stores/rows/memory.ts";
import type { GlobalRows } from "./task_parts.ts";
import { TaskState } from "./task_state.ts";
import type { GlobalTable, Topology } from "../graph/topology.ts";

export class GlobalTables {
  readonly #byTopic: ReadonlyMap<string, readonly GlobalTable[]>;
  readonly #byName = new Map<string, GlobalRows>();

  /**
   * The state stores of the global tables. They have no changelogs, because their topics are read again at each start.
   */
  readonly state: TaskState;

  constructor(
    { globalTables, keyForm }: Pick<Topology, "globalTables" | "keyForm">,
    memory: StateMemory = new StateMemory(),
  ) {
    this.#byTopic = Map.groupBy(globalTables, ({ topic }) => topic);
    const stores = globalTables.map(({ topic, spec }) => ({
      name: spec.name,
      spec,
      changelog: { topic, retentionMs: null },
    }));
    this.state = new TaskState(stores, memory, { keyForm });
    for (const { name } of stores) this.#byName.set(name, this.state.store(name) as GlobalRows);
  }

  /**
   * Applies a record of `topic` to the global tables that read it. If this returns a promise, the caller must await it
   * before the next record.
   */
  update(topic: string, record: SourceRecord): Promise<void> | undefined {
    const { key, value, timestamp } = record;
    if (key === null) return undefined;
    const later: Promise<void>[] = [];
    for (const table of this.#byTopic.get(topic) ?? []) {
      const rows = this.table(table.spec.name);
      const isSame = table.keySerde.inner === undefined && table.valueSerde.inner === undefined;
      if (isSame) rows.restore(key, value, Number(timestamp));
      else later.push(translate(table, rows, record));
    }
    return later.length === 0 ? undefined : Promise.all(later).then(() => this.state.log(0));
  }

  table(name: string): GlobalRows {
    const table = this.#byName.get(name);
    if (table === undefined) throw new UsageError(`unknown global table "${name}"`);
    return table;
  }
}

/**
 * Deserializes a record with the topic's serdes and puts it into the state store. Used when the state store's format
 * differs from the topic's format.
 */
async function translate(
  table: GlobalTable,
  rows: GlobalRows,
  record: SourceRecord,
): Promise<void> {
  const { topic, keySerde, valueSerde } = table;
  for (let missing = missingFor(table, topic, record); missing !== null;) {
    await missing;
    missing = missingFor(table, topic, record);
  }
  const { key, value, timestamp, headers } = record;
  const rowKey = keySerde.deserialize(key!, topic, headers);
  rows.put(
    rowKey,
    value === null ? null : valueSerde.deserialize(value, topic, headers),
    Number(timestamp),
  );
}
