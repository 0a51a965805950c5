/**
 * Wraps the methods of streams and tables to refuse surplus arguments, and arguments that should be functions.
 * Applications run without a type check. index.ts installs the wrappers once, when it is loaded.
 */

import { UsageError } from "../../common/core/errors.ts";
import { Branches, KStream } from "./kstream.ts";
import { CogroupedStream, GroupedStream } from "./groups/grouped_stream.ts";
import { GroupedTable } from "./groups/grouped_table.ts";
import { SessionWindowedStream, WindowedStream } from "./groups/windowed_stream.ts";
import { KTable } from "./ktable.ts";
import { checkArguments } from "../../common/core/input/options.ts";

type MaxArguments = number | ((given: readonly unknown[]) => number);

/**
 * For each method, the positions of the arguments that must be functions. The simple operators of streams throw for a
 * non-function themselves.
 */
type FunctionPositions = Readonly<Record<string, readonly number[]>>;

const USUAL_FUNCTIONS: FunctionPositions = {
  ...Object.fromEntries([
    ...["filter", "filterNot", "mapValues", "mapAsync", "mapValuesAsync"],
    ...["groupBy", "branch", "reduce", "cogroup"],
    ...["process", "processValues", "transformValues"],
  ].map((name) => [name, [0]])),
  ...Object.fromEntries(["aggregate", "join", "leftJoin", "outerJoin"].map((name) => [name, [1]])),
};

function addArgumentChecks<T>(
  { prototype }: { readonly prototype: T },
  counts: Record<keyof T & string, MaxArguments>,
  functions: FunctionPositions = {},
): void {
  const methods = prototype as Record<string, (...given: unknown[]) => unknown>;
  for (const [name, most] of Object.entries<MaxArguments>(counts)) {
    const method = methods[name]!;
    methods[name] = function (...given) {
      checkArguments(name, given, typeof most === "number" ? most : most(given));
      const made = method.apply(this, given);
      for (const at of functions[name] ?? USUAL_FUNCTIONS[name] ?? []) {
        if (typeof given[at] === "function") continue;
        throw new UsageError(
          `${name}: argument ${at + 1} has the type ${typeof given[at]}; expected a function`,
        );
      }
      return made;
    };
  }
}

/** A join by a foreign key has a second function. */
const ofTableJoin: MaxArguments = (given) => typeof given[2] === "function" ? 4 : 3;

/** Makes all methods refuse arguments that they would ignore, and missing functions. */
export function refuseUnusedArguments(): void {
  addArgumentChecks(KStream, {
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
  addArgumentChecks(KTable, {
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
  addArgumentChecks(Branches, { branch: 1, defaultBranch: 0 });
  addArgumentChecks(GroupedStream, {
    count: 1,
    reduce: 3,
    aggregate: 3,
    window: 2,
    windowedBy: 1,
    cogroup: 1,
  });
  addArgumentChecks(
    GroupedTable,
    { count: 1, reduce: 3, aggregate: 4 },
    { reduce: [0, 1], aggregate: [1, 2] },
  );
  addArgumentChecks(WindowedStream, { count: 1, reduce: 3, aggregate: 3 });
  addArgumentChecks(SessionWindowedStream, { count: 1, reduce: 2, aggregate: 4 });
  addArgumentChecks(
    CogroupedStream,
    { cogroup: 2, aggregate: 2, windowedBy: 1 },
    { cogroup: [1], aggregate: [] },
  );
}
