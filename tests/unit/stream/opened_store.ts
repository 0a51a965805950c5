/** A single store, as a task would open it. */

import type { StateMemory } from "../../../src/stream/stores/rows/memory.ts";
import type { Store, StoreSpec } from "../../../src/stream/stores/store.ts";
import { TaskState } from "../../../src/stream/task/task_state.ts";

export function openedStore<S extends Store>(spec: StoreSpec<S>, memory: StateMemory) {
  const state = new TaskState(
    [{ name: spec.name, spec, changelog: { topic: "log", retentionMs: null } }],
    memory,
  );
  const changes: Parameters<Store["restore"]>[] = [];
  state.onChange = (_, ...change) => void changes.push(change);
  return { store: state.store(spec.name) as S, state, changes };
}
