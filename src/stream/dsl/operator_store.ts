/** Creates the state store of an operator. */

import type { TopicName } from "../graph/node.ts";
import { innerOf } from "../../common/serdes/serde.ts";
import type { TableStore } from "../steps/tables.ts";
import { keyValueStore } from "../stores/key_value_store.ts";
import { versionedStore } from "../stores/versioned_store.ts";
import { type Duration, msOf } from "./groups/windows.ts";
import type { Parts } from "./parts.ts";

interface Stored {
  readonly store?: string;
  readonly history?: Duration;
  readonly source?: TopicName;
}

/**
 * Creates the state store of an operator. The `store` option sets the state store's name. The default name is derived
 * from the stream's label and the operator's `kind`.
 */
export function storeFor(
  made: Pick<Parts, "application" | "label" | "keySerde" | "valueSerde" | "readKeys">,
  kind: string,
  { store, history, source }: Stored,
): TableStore {
  const options = {
    name: made.application.nameOf(store, `${made.label}-${kind}`),
    keySerde: innerOf(made.keySerde),
    valueSerde: innerOf(made.valueSerde),
  };
  const spec = history === undefined
    ? keyValueStore({ ...options, ...(source === undefined ? {} : { source }) })
    : versionedStore({ ...options, historyMs: msOf(history, "history", 1) });
  return { ...spec, readKeys: made.readKeys };
}
