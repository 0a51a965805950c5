/** Runs a topology with its stores in SQLite behind a cache of a few rows, and opens them again after each record. */

import { openSqliteDatabase } from "../../../src/common/platform/adapters/sqlite.ts";
import type { Database } from "../../../src/common/platform/database.ts";
import { StateMemory } from "../../../src/stream/stores/rows/memory.ts";
import { type StateSummary, TaskState } from "../../../src/stream/task/task_state.ts";
import type { Subtopology } from "../../../src/stream/graph/topology.ts";
import { MovingRun } from "./moving_run.ts";

const CACHE_BYTES = 600;

const directory = Deno.makeTempDirSync();
const database = await openSqliteDatabase(directory);
globalThis.addEventListener("unload", () => Deno.removeSync(directory, { recursive: true }));

let runCount = 0;

export class DiskRun extends MovingRun {
  declare private id: number | undefined;
  declare private states: Map<Subtopology, TaskState> | undefined;
  declare private summaries: Map<Subtopology, StateSummary> | undefined;

  protected override leave(subtopology: Subtopology): void {
    (this.summaries ??= new Map()).set(subtopology, structuredClone(this.states!.get(subtopology)!.save()));
  }

  protected override stateOf(subtopology: Subtopology): TaskState {
    const prefix = `${this.id ??= runCount++} ${subtopology.id}`;
    const tables = { table: (name: string) => database.table(`${prefix} ${name}`) } as Database;
    const state = new TaskState(subtopology.stores, new StateMemory(0, CACHE_BYTES));
    state.attach(tables, this.summaries?.get(subtopology) ?? null);
    (this.states ??= new Map()).set(subtopology, state);
    return state;
  }
}
