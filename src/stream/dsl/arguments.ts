/** How many arguments each method of streams and tables takes. The types require a row for every method. */

import { Branches } from "./branches.ts";
import { CogroupedStream } from "./groups/cogrouped_stream.ts";
import { GroupedStream } from "./groups/grouped_stream.ts";
import { GroupedTable } from "./groups/grouped_table.ts";
import { SessionWindowedStream, WindowedStream } from "./groups/windowed_stream.ts";
import { KStream } from "./kstream.ts";
import { KTable } from "./ktable.ts";
import { checkArguments } from "./options.ts";

type Most = number | ((given: readonly unknown[]) => number);

function limit<T>({ prototype }: { readonly prototype: T }, counts: Record<keyof T & string, Most>): void {
  const methods = prototype as Record<string, (...given: unknown[]) => unknown>;
  for (const [name, most] of Object.entries<Most>(counts)) {
    const method = methods[name]!;
    methods[name] = function (...given) {
      checkArguments(name, given, typeof most === "number" ? most : most(given));
      return method.apply(this, given);
    };
  }
}

/** A join by a foreign key has a second function. */
const ofTableJoin: Most = (given) => typeof given[2] === "function" ? 4 : 3;

/** Makes all methods warn of arguments that they would ignore. */
export function limitArguments(): void {
  limit(KStream, {
    filter: 1,
    filterNot: 1,
    map: 1,
    mapValues: 1,
    mapAsync: 2,
    mapValuesAsync: 2,
    flatMap: 1,
    flatMapValues: 1,
    selectKey: 1,
    peek: 1,
    foreach: 1,
    split: 0,
    merge: 1,
    repartition: 1,
    groupBy: 2,
    groupByKey: 1,
    toTable: 1,
    join: 3,
    leftJoin: 3,
    outerJoin: 3,
    process: 2,
    processValues: 2,
    to: 2,
  });
  limit(KTable, {
    filter: 2,
    filterNot: 2,
    mapValues: 2,
    transformValues: 2,
    toStream: 1,
    to: 2,
    groupBy: 2,
    suppress: 1,
    join: ofTableJoin,
    leftJoin: ofTableJoin,
    outerJoin: 3,
  });
  limit(Branches, { branch: 1, defaultBranch: 0 });
  limit(GroupedStream, { count: 1, reduce: 3, aggregate: 3, window: 2, windowedBy: 1, cogroup: 1 });
  limit(GroupedTable, { count: 1, reduce: 3, aggregate: 4 });
  limit(WindowedStream, { count: 1, reduce: 3, aggregate: 3 });
  limit(SessionWindowedStream, { count: 1, reduce: 2, aggregate: 4 });
  limit(CogroupedStream, { cogroup: 2, aggregate: 2, windowedBy: 1 });
}
