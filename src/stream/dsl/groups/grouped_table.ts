/** The rows of a table, grouped by a new key. Aggregates over the groups are updated when rows change. */

import type { Change, TopicName } from "../../graph/node.ts";
import { innerKeyOf, innerValueOf, serdeAfter } from "../../../common/serdes/serde.ts";
import {
  aggregatingRows,
  checkedInitializer,
  firstOf,
  regrouping,
  type TableAggregation,
} from "../../steps/aggregates.ts";
import { reading, writing } from "../../steps/topics.ts";
import { changeSerde } from "../../stores/list_serde.ts";
import { classes } from "../classes.ts";
import type { GroupOptions } from "../kstream.ts";
import type { KTable } from "../ktable.ts";
import { type AnyOptions, chosenSerdes, type Parts, type StoreOptions, type TableParts } from "../parts.ts";
import { aggregateOf } from "../joins/table_of.ts";

/** Sends each change through a repartition topic, to the partition of its new key. */
function regroup(
  table: TableParts,
  mapper: Parameters<typeof regrouping>[0],
  options: AnyOptions & { readonly name?: string },
): Parts {
  const { application, label } = table;
  table.sendPrevious(true);
  const name = application.nameOf(options.name, `${label}-grouped`);
  const { keySerde, valueSerde } = chosenSerdes(options, {
    keySerde: serdeAfter(table.keySerde),
    valueSerde: serdeAfter(table.valueSerde),
  });
  const topic: TopicName = { name, repartition: { partitions: null }, keySerde };
  const serdes = {
    keySerde: innerKeyOf(keySerde),
    valueSerde: changeSerde<Change<unknown>>(innerValueOf(valueSerde)),
  };
  const grouped = application.add([table.node], {
    roles: ["regroup"],
    make: regrouping(mapper, serdes.keySerde),
  });
  application.add([grouped], { roles: ["pass"], sink: topic, make: writing(topic, serdes) });
  const node = application.add([], { roles: ["pass"], source: topic, ...reading(serdes) });
  return { application, label, node, keySerde, valueSerde, topics: [topic] };
}

/**
 * The rows of a table, grouped by another key. When a row changes, aggregates subtract its old value and add the new
 * one. Their results stay in a store with a changelog.
 */
export class GroupedTable<K, V> {
  readonly #made: Parts;

  constructor(
    table: TableParts,
    mapper: (value: never, key: never) => readonly [K, V],
    options: GroupOptions<K, V>,
  ) {
    this.#made = regroup(
      table,
      mapper as Parameters<typeof regrouping>[0],
      options,
    );
  }

  /** Counts the rows of each key. */
  count(options: StoreOptions<K, number> = {}): KTable<K, number> {
    const add = (count: number) => count + 1;
    return this.#aggregate(
      "count",
      { initial: () => 0, add, subtract: (count: number) => count - 1 },
      options,
    );
  }

  /** Combines all rows of a key: `adder` adds the value of a row, `subtractor` subtracts it. */
  reduce(
    adder: (all: V, value: V, key: K) => V,
    subtractor: (all: V, value: V, key: K) => V,
    options: StoreOptions<K, V> = {},
  ): KTable<K, V> {
    return this.#aggregate(
      "reduce",
      { initial: firstOf(undefined), add: adder, subtract: subtractor },
      options,
    );
  }

  /** Like {@link reduce}, but `initializer` creates the initial aggregate. */
  aggregate<A>(
    initializer: () => A,
    adder: (aggregate: A, value: V, key: K) => A,
    subtractor: (aggregate: A, value: V, key: K) => A,
    options: StoreOptions<K, NoInfer<A>> = {},
  ): KTable<K, A> {
    return this.#aggregate("aggregate", {
      initial: checkedInitializer(initializer),
      add: adder,
      subtract: subtractor,
    }, options);
  }

  #aggregate<A>(
    kind: string,
    aggregation: TableAggregation,
    options: StoreOptions<K, NoInfer<A>>,
  ): KTable<K, A> {
    return new classes.KTable(aggregateOf(this.#made, {
      kind,
      options,
      aggregation,
      role: "subtract",
      make: (state) => aggregatingRows(state, aggregation),
    }));
  }
}
