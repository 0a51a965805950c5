/** Declares three kinds of operators: aggregates without windows, tables built from streams, and stream-table joins. */

import { UsageError } from "../../../common/core/errors.ts";
import type { MakeStep, TopicName } from "../../graph/node.ts";
import type { Role } from "../../graph/proof/rules.ts";
import { serdeAfter } from "../../../common/serdes/serde.ts";
import type { Aggregation } from "../../steps/aggregates.ts";
import { rereadingView } from "../../steps/built_keys.ts";
import type { Joiner } from "../../steps/joins/stream_joins.ts";
import { joiningRows } from "../../steps/joins/table_joins.ts";
import { keeping, keepingVersions, storeView, type TableState, type TableStore } from "../../steps/tables.ts";
import type { GlobalKTable } from "../sources.ts";
import type { KTable } from "../ktable.ts";
import { checked, HISTORY_OPTIONS } from "../options.ts";
import {
  aggregateSerdes,
  type AnyOptions,
  chosenSerdes,
  type Parts,
  parts,
  type StreamParts,
  type TableParts,
} from "../parts.ts";
import { movedKeysOf, partitionedByKey, withKeysLike } from "../repartition.ts";
import { storeFor } from "../operator_store.ts";

interface KeyedAggregate {
  readonly kind: string;
  readonly options: AnyOptions;
  readonly aggregation: Aggregation;
  readonly role: Role;
  readonly make: (state: TableState) => MakeStep;
}

/** Builds the table that holds the aggregate of each key of a grouped stream or table. */
export function aggregateOf(
  made: Parts,
  { kind, options, aggregation, make, role }: KeyedAggregate,
): TableParts {
  checked(kind, options, HISTORY_OPTIONS);
  const serdes = chosenSerdes(options, aggregateSerdes(made, aggregation));
  const store = storeFor({ ...made, ...serdes }, kind, options);
  const state: TableState = { store, sendsPrevious: false };
  return {
    ...made,
    ...serdes,
    node: made.application.add([made.node], {
      kind,
      roles: [role],
      stores: [store],
      make: make(state),
    }),
    sendPrevious: () => state.sendsPrevious = true,
    view: () => storeView(store),
  };
}

export interface TableOptions extends AnyOptions {
  /** The name suffix of the table's store. */
  readonly kind: string;
  /**
   * Whether the table always has a state store. If false, the state store is created only if an operator needs to look
   * up rows.
   */
  readonly isKept: boolean;
  /** The source topic. Set only if its records have exactly the same bytes as the rows of this table. */
  readonly source?: TopicName;
}

/** Builds a table from a stream. The table holds the latest value for each key. */
export function tableOf(made: Parts, { kind, isKept, ...options }: TableOptions): TableParts {
  const serdes = chosenSerdes(options, made);
  // Reserves a store name even if this table needs no store. Default store names are numbered in order. Without the
  // reservation, a later application version that does need the state store would change the names of all following
  // stores.
  const store = storeFor({ ...made, ...serdes }, kind, options);
  const state: TableState = { store: null, sendsPrevious: false };
  const hasVersions = options.history !== undefined;
  const node = made.application.add([made.node], {
    roles: [hasVersions ? "versions" : "table"],
    make: hasVersions ? keepingVersions(state) : keeping(state),
  });
  const keep = (): TableStore => {
    if (state.store === null) node.stores.push(state.store = store);
    return store;
  };
  if (isKept || hasVersions) keep();
  return {
    ...made,
    ...serdes,
    node,
    hasVersions,
    sendPrevious(mayKeep) {
      if (state.store === null && !mayKeep) return false;
      keep();
      return state.sendsPrevious = true;
    },
    view: () => storeView(keep()),
  };
}

interface TableJoinOptions {
  readonly isLeft: boolean;
  /**
   * The functions that the user passed to the join. A join with a global table has `[keySelector, joiner]`; any other
   * join has `[joiner]`.
   */
  readonly how: readonly Joiner[];
}

/** Joins each record of a stream with the row of a table. */
export function joinTable(
  stream: StreamParts,
  other: KTable<never, unknown> | GlobalKTable<never, unknown>,
  { isLeft, how }: TableJoinOptions,
): StreamParts {
  if (typeof how[1] === "object") {
    throw new UsageError("join: a join with a table takes no options; remove the argument after the joiner");
  }
  const isGlobal = how.length === 2;
  const table = other[parts];
  // Only a global table can be joined by a key other than the record's own. In a partitioned table, the matching row
  // could be in another partition.
  if (isGlobal && "keySerde" in table) {
    throw new UsageError(
      "join: a key selector function is supported only with a globalTable; use a globalTable, or call " +
        "selectKey before the join",
    );
  }
  const placed = "keySerde" in table
    ? partitionedByKey(withKeysLike(stream, stream.isRekeyed ? movedKeysOf(table) : undefined), {
      purpose: "joined",
      keepsNullKeys: isLeft,
      keySerde: table.keySerde,
    })
    : stream;
  const view = rereadingView(
    table.view(),
    isGlobal || placed.readKeys === undefined ? table.readKeys : undefined,
  );
  const { application } = stream;
  if (!isGlobal) application.copartitioned.push([...placed.topics, ...table.topics]);
  const keyOf = isGlobal
    ? how[0]! as (value: unknown, key: unknown) => unknown
    : (_: unknown, key: unknown) => key;
  const node = application.add([placed.node], {
    kind: isLeft ? "leftJoin" : "join",
    roles: [isGlobal ? "select" : view.stores[0]?.historyMs === undefined ? "lookUp" : "lookUpVersion"],
    meets: "node" in table ? [table.node] : [],
    stores: [...view.stores],
    reads: view.stores,
    ...!isGlobal && { looksUp: true },
    make: joiningRows(view, {
      name: `the join of "${stream.label}" with ${"label" in table ? `"${table.label}"` : "a global table"}`,
      join: how.at(-1)!,
      isLeft,
      keyOf,
    }),
  });
  return {
    ...placed,
    node,
    valueSerde: serdeAfter(stream.valueSerde),
    hasSourceKey: false,
    hasSourceValue: false,
  };
}
