/** The topologies of scripts/golden/java/StreamsCases.java, declared with our own library. */

import {
  hopping,
  type KTable,
  session,
  sliding,
  store,
  tumbling,
  unlimited,
  untilTimeLimit,
  untilWindowCloses,
  type Windowed,
} from "../../../src/stream/index.ts";
import * as library from "../../../src/stream/index.ts";
import type { Sources } from "../../simulator/streams/model/model.ts";

const text = { key: "text", value: "text" } as const;
const kept = { ...text, store: "store" } as const;
const again = { ...text, name: "again" } as const;

/** By the code of the last character, as in Java: digits count as what they are. */
const isEven = (value: string | null) => !!value && value.charCodeAt(value.length - 1) % 2 === 0;
const last = (value: string | null) => value === null ? null : value.slice(-1);
const append = (all: string, value: string) => all + value;
const plus = (all: string, value: string) => `${all}+${value}`;
const minus = (all: string, value: string) => `${all}-${value}`;
const bar = (one: string, other: string) => `${one}|${other}`;
const both = (left: string | null, right: string | null) => `${left}+${right}`;
const empty = () => "";

/** The key of a row that a value names: none for those that end with 9. */
const foreignKey = (value: string) => value.endsWith("9") ? null : "abc"[Number(value.at(-1)) % 3]!;

let { stream, table, globalTable }: Sources = library;

/** Declares a case with other sources than those of the library, such as the reference model's. */
export function declareWith(sources: Sources, name: string): void {
  ({ stream, table, globalTable } = sources);
  try {
    goldenCases[name]!();
  } finally {
    ({ stream, table, globalTable } = library);
  }
}

const input = () => stream("in", text);
const rows = () => table("in", text);
const sides = () => [stream("left", text), stream("right", text)] as const;
const tables = () => [table("left", text), table("right", text)] as const;

function write(windows: KTable<Windowed<string>, string>): void {
  windows.toStream((_, { key, start, end }) => `${key}@${start}-${end}`).to("out", text);
}

const windowsOf = (topic: string) =>
  stream(topic, text).groupByKey().window(10, { grace: 5 })
    .aggregate(empty, append, { ...text, store: `${topic}-rows` });

const cogrouped = () => {
  const [left, right] = sides();
  return left.groupByKey().cogroup<string>(append)
    .cogroup(right.groupByKey(), (all, value) => `${value}${all}`);
};

function processed(clock: "stream" | "wall"): void {
  input().process<string, string, { store: ReturnType<typeof store<string>> }>((context) => {
    const values = context.stores.store;
    context.schedule(10, clock, (now) => {
      for (const [key, value] of values.all()) context.forward({ key, value: `${value}@${now}` });
    });
    return ({ key, value }) => {
      if (key !== null) values.put(key, value);
    };
  }, { stores: { store: store<string>(kept) } }).to("out", text);
}

const history = { ...kept, history: 20 } as const;
const past = store<string>(history);

const changes = store<string>({ ...text, store: "changes" });

/** Adds to each value how many changes its key has had, and where the last one was. */
const numbered = (options: { readonly store?: string } = {}) =>
  rows().transformValues<string, { changes: typeof changes }>(
    ({ stores: { changes } }) => ({ key, value, timestamp }) => {
      const former = changes.get(key);
      changes.put(key, former === null ? "1" : former.length > 3 ? null : `${former}1`);
      return isEven(value) ? null : `${value}/${former}@${timestamp}`;
    },
    { ...options, stores: { changes } },
  );

const around = { within: 5, grace: 6, store: "join" };
const after = { within: 0, after: 8, store: "join" };

/** Kafka Streams drops the records of a join a millisecond before their window closes, and so lacks this result. */
export const isAtJoinEdge = (name: string, value: unknown): boolean =>
  name === "self-join" && value === "i38+i38";

export const goldenCases: Readonly<Record<string, () => void>> = {
  filter: () => input().filter(isEven).to("out"),
  filterNot: () => input().filterNot(isEven).to("out"),
  map: () => input().map((value, key) => [value, key]).to("out"),
  mapValues: () => input().mapValues((value, key) => `${key}=${value}`).to("out"),
  flatMap: () =>
    input().flatMap((value, key) => isEven(value) ? [] : [[`1${key}`, value], [`2${key}`, value]]).to("out"),
  flatMapValues: () => input().flatMapValues((value) => value === null ? [] : [...value]).to("out"),
  selectKey: () => input().selectKey(last).to("out"),
  split: () => {
    const branches = input().split();
    branches.branch(isEven).to("even");
    branches.branch((_, key) => key === "a").to("a");
    branches.defaultBranch().to("rest");
  },
  merge: () => {
    const [left, right] = sides();
    left.merge(right).to("out");
  },
  repartition: () => input().repartition(again).to("out"),

  count: () =>
    input().groupByKey().count({ store: "store", value: "long" }).toStream().mapValues(String).to("out"),
  reduce: () =>
    input().groupByKey().reduce((all, value) => isEven(value) ? null as never : all + value, undefined, kept)
      .to("out"),
  aggregate: () => input().groupByKey().aggregate(empty, append, kept).to("out"),
  groupBy: () => input().groupBy(last as () => string, again).aggregate(empty, append, kept).to("out"),

  table: () => rows().to("out"),
  "table-kept": () => table("in", kept).to("out"),
  "table-filter": () => rows().filter(isEven).to("out"),
  "table-filter-kept": () => rows().filter(isEven, kept).to("out"),
  "table-filterNot": () => rows().filterNot(isEven).to("out"),
  "table-mapValues": () => rows().mapValues((value) => isEven(value) ? null : `${value}!`).to("out"),
  "table-mapValues-kept": () =>
    rows().mapValues((value) => isEven(value) ? null : `${value}!`, kept).to("out"),
  "table-groupBy-count": () =>
    rows().groupBy((value) => [value.slice(-1), value], again).count({ store: "store", value: "long" })
      .toStream().mapValues(String).to("out"),
  "table-groupBy-reduce": () =>
    rows().groupBy((value) => [value.slice(-1), value], again).reduce(plus, minus, kept).to("out"),
  "table-groupBy-aggregate": () =>
    rows().groupBy((value) => [value.slice(-1), value], again).aggregate(empty, plus, minus, kept).to("out"),
  "table-filter-groupBy": () =>
    rows().filter(isEven).groupBy((value) => ["all", value], again).aggregate(empty, plus, minus, kept).to(
      "out",
    ),
  toTable: () => input().toTable(kept).to("out"),

  tumbling: () =>
    write(input().groupByKey().windowedBy(tumbling(10, { grace: 5 })).aggregate(empty, append, kept)),
  "tumbling-reduce": () => write(input().groupByKey().window(10).reduce(append, undefined, kept)),
  hopping: () =>
    write(
      input().groupByKey().window("10ms", { grace: "5ms", advance: "4ms" }).aggregate(empty, append, kept),
    ),
  "hopping-final": () => {
    const windows = hopping(10, 4, { grace: 5, emit: "onClose" });
    write(input().groupByKey().windowedBy(windows).aggregate(empty, append, kept));
  },
  sliding: () =>
    write(input().groupByKey().windowedBy(sliding(10, { grace: 15 })).aggregate(empty, append, kept)),
  "sliding-final": () =>
    write(
      input().groupByKey().windowedBy(sliding(10, { grace: 5, emit: "onClose" })).aggregate(
        empty,
        append,
        kept,
      ),
    ),

  session: () =>
    write(input().groupByKey().windowedBy(session(5, { grace: 10 })).aggregate(empty, append, bar, kept)),
  "session-reduce": () => write(input().groupByKey().windowedBy(session(5)).reduce(append, kept)),
  "session-final": () => {
    const windows = session(5, { grace: 10, emit: "onClose" });
    write(input().groupByKey().windowedBy(windows).aggregate(empty, append, bar, kept));
  },

  "suppress-window": () =>
    write(
      input().groupByKey().window(10, { grace: 5 }).aggregate(empty, append, kept).suppress(
        untilWindowCloses(),
      ),
    ),
  "suppress-session": () =>
    write(
      input().groupByKey().windowedBy(session(5, { grace: 10 })).aggregate(empty, append, bar, kept)
        .suppress(untilWindowCloses()),
    ),
  "suppress-time": () => rows().suppress(untilTimeLimit(12)).to("out"),
  "suppress-count": () => rows().suppress(untilTimeLimit(100, { maxRecords: 2 })).to("out"),
  "suppress-groupBy": () =>
    rows().suppress(untilTimeLimit(12)).groupBy((value) => ["all", value], again)
      .aggregate(empty, plus, minus, kept).to("out"),

  ...Object.fromEntries(
    ([["", around], ["-after", after]] as const).flatMap(([name, windows]) =>
      (["join", "leftJoin", "outerJoin"] as const).map((kind) => [`stream-${kind}${name}`, () => {
        const [left, right] = sides();
        // The three have the same form, with null for what may be missing.
        const join = left[kind].bind(left) as typeof left.outerJoin;
        join(right, both, windows).to("out");
      }])
    ),
  ),
  "self-join": () => {
    const records = input();
    records.join(records, both, around).to("out");
  },
  "stream-table": () => stream("left", text).join(table("right", text), both).to("out"),
  "stream-table-left": () => stream("left", text).leftJoin(table("right", text), both).to("out"),
  global: () => stream("left", text).join(globalTable("right", text), (_, key) => key, both).to("out"),
  "global-left": () =>
    stream("left", text).leftJoin(globalTable("right", text), (value) => isEven(value) ? null : "a", both).to(
      "out",
    ),

  "table-join": () => {
    const [left, right] = tables();
    left.join(right, both).to("out");
  },
  "table-leftJoin": () => {
    const [left, right] = tables();
    left.leftJoin(right, both).to("out");
  },
  "table-outerJoin": () => {
    const [left, right] = tables();
    left.outerJoin(right, both).to("out");
  },
  "table-join-kept": () => {
    const [left, right] = tables();
    left.join(right, both, kept).to("out");
  },
  "table-join-groupBy": () => {
    const [left, right] = tables();
    left.leftJoin(right, both).groupBy((value) => ["all", value], again).aggregate(empty, plus, minus, kept)
      .to("out");
  },

  "foreign-join": () => {
    const [left, right] = tables();
    left.join(right, foreignKey, both).to("out");
  },
  "foreign-leftJoin": () => {
    const [left, right] = tables();
    left.leftJoin(right, foreignKey, both).to("out");
  },
  "foreign-join-kept": () => {
    const [left, right] = tables();
    left.join(right, foreignKey, both, kept).to("out");
  },
  "foreign-leftJoin-groupBy": () => {
    const [left, right] = tables();
    left.mapValues((value) => isEven(value) ? value : `${value}1`).leftJoin(
      right.filter(isEven),
      foreignKey,
      both,
    ).groupBy((value) => ["all", value], again).aggregate(empty, plus, minus, kept).to("out");
  },
  "foreign-self-join": () => {
    const all = rows();
    all.join(all, foreignKey, both).to("out");
  },
  "foreign-self-leftJoin": () => {
    const all = rows();
    all.leftJoin(all, foreignKey, both).to("out");
  },

  "aggregate-filter": () => input().groupByKey().aggregate(empty, append, kept).filter(isEven).to("out"),
  "table-outerJoin-filter": () => {
    const [left, right] = tables();
    left.outerJoin(right, (one, other) => isEven(one) ? one! : other!).filter(isEven).to("out");
  },
  "table-chain": () => {
    const [left, right] = tables();
    left.leftJoin(right.filter(isEven), both)
      .outerJoin(right.mapValues((value) => isEven(value) ? null : value), (one, other) => `${one}*${other}`)
      .groupBy((value) => ["all", value], again).aggregate(empty, plus, minus, kept).to("out");
  },
  "suppress-join": () => {
    const [left, right] = tables();
    left.suppress(untilTimeLimit(12)).join(right, both).to("out");
  },
  "suppress-filter": () => write(windowsOf("in").filter(isEven).suppress(untilWindowCloses())),
  "windows-outerJoin": () => write(windowsOf("left").outerJoin(windowsOf("right"), both)),
  "hopping-final-exact": () => {
    const windows = hopping(9, 3, { emit: "onClose" });
    write(input().groupByKey().windowedBy(windows).aggregate(empty, append, kept));
  },
  "sliding-final-exact": () =>
    write(input().groupByKey().windowedBy(sliding(1, { emit: "onClose" })).aggregate(empty, append, kept)),
  "stream-leftJoin-before": () => {
    const [left, right] = sides();
    left.leftJoin(right, both, { within: 0, before: 7, grace: 3, store: "join" }).to("out");
  },

  cogroup: () => cogrouped().aggregate(empty, kept).to("out"),
  "cogroup-windows": () => write(cogrouped().windowedBy(tumbling(10, { grace: 5 })).aggregate(empty, kept)),
  "cogroup-sliding": () => write(cogrouped().windowedBy(sliding(10, { grace: 15 })).aggregate(empty, kept)),
  "cogroup-sessions": () =>
    write(cogrouped().windowedBy(session(5, { grace: 10 })).aggregate(empty, bar, kept)),

  "process-stream-time": () => processed("stream"),
  "process-wall-clock-time": () => processed("wall"),

  "table-transformValues": () => numbered().to("out"),
  "table-transformValues-kept": () => numbered(kept).to("out"),
  "table-transformValues-groupBy": () =>
    numbered().groupBy((value) => ["all", value], again).aggregate(empty, plus, minus, kept).to("out"),
  "table-transformValues-kept-groupBy": () =>
    numbered({ ...text, store: "rows" }).groupBy((value) => ["all", value], again)
      .aggregate(empty, plus, minus, kept).to("out"),
  unlimited: () =>
    input().groupByKey().windowedBy(unlimited({ start: 20 })).aggregate(empty, append, kept)
      .toStream((_, { key, start }) => `${key}@${start}`).to("out", text),

  "versioned-table": () => table("in", history).to("out"),
  "versioned-toTable": () => input().toTable(history).to("out"),
  "versioned-filter": () => table("in", history).filter(isEven).to("out"),
  "versioned-mapValues-kept": () =>
    table("in", { ...history, store: "rows" }).mapValues((value) => isEven(value) ? null : `${value}!`, kept)
      .to("out"),
  "versioned-groupBy": () =>
    table("in", { ...history, store: "rows" }).groupBy((value) => ["all", value], again)
      .aggregate(empty, plus, minus, kept).to("out"),
  "versioned-stream-join": () => stream("left", text).join(table("right", history), both).to("out"),
  "versioned-stream-leftJoin": () => {
    const right = table("right", history).filter(isEven).mapValues((value) => `${value}!`);
    stream("left", text).leftJoin(right, both).to("out");
  },
  "versioned-table-join": () => table("left", history).join(table("right", text), both).to("out"),
  "versioned-table-outerJoin": () => table("left", text).outerJoin(table("right", history), both).to("out"),
  "versioned-foreign-join": () =>
    table("left", history).join(table("right", text), foreignKey, both).to("out"),
  "versioned-foreign-leftJoin": () =>
    table("left", text).leftJoin(table("right", history), foreignKey, both).to("out"),
  "versioned-process": () =>
    input().process<string, string, { past: typeof past }>(
      ({ stores, forward }) => ({ key, value, timestamp }) => {
        if (key === null) return;
        stores.past.put(key, value);
        const [now, before] = [stores.past.get(key), stores.past.get(key, timestamp - 10)];
        forward({ key, value: `${now ?? "none"} ${before ?? "none"}` });
      },
      { stores: { past } },
    ).to("out", text),
};
