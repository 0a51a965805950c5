/** Runs a user-defined processor as a step of a stream task. */

import type {
  DeclaredStores,
  ProcessorContext,
  ProcessorRecord,
  StateStore,
  ValueTransformer,
  VersionedStateStore,
  WindowStateStore,
} from "../dsl/processor.ts";
import { msOf } from "../dsl/groups/windows.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { MakeStep, Step } from "../graph/node.ts";
import { isPromise, refusePromise } from "../../common/serdes/promises.ts";
import { LATE_CALL, LATE_TIMER } from "../task/record_problems.ts";
import { TimeStore } from "../stores/time_store.ts";
import { VersionedStore } from "../stores/versioned_store.ts";
import type { TaskParts } from "../task/task_parts.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import type { Derivation, TableStore } from "./tables.ts";
import { unshared } from "../../common/serdes/values.ts";
import type { StatedType } from "../../common/schemas/wire_format.ts";
import { isKeptKey, keyTypeIn, withKeyType } from "./key_types.ts";
import { copyOfHeaders } from "../records.ts";

type Context = ProcessorContext<unknown, unknown, Record<string, never>>;

type AnyStateStore =
  | VersionedStateStore<unknown, unknown>
  | StateStore<unknown, unknown>
  | WindowStateStore<unknown, unknown>;

function windowStateStore(
  rows: TimeStore<unknown, unknown>,
  { now, late }: { now(): number; late(): void },
): WindowStateStore<unknown, unknown> {
  const checkedTime = (time: number) => {
    if (Number.isSafeInteger(time) && time >= 0) return time;
    throw new UsageError(`invalid time ${time} for a window store; expected milliseconds since 1970`);
  };
  return {
    get: (key, time) => rows.get(key, checkedTime(time))?.value ?? null,
    put(key, time, value) {
      if (!rows.put(key, { time: checkedTime(time), value, timestamp: now() }) && value !== null) late();
    },
    delete: (key, time) => void rows.put(key, { time: checkedTime(time), value: null, timestamp: now() }),
    fetch: (key, from, to) => rows.fetch(key, from, to).map(({ time, value }) => [time, value]),
    fetchAll: (from, to) =>
      Array.from(rows.between(from, to), ([key, { time, value }]) => [key, time, value]),
  };
}

/** Wraps a store in the API that processors use. Writes get the timestamp of the current record. */
function stateStore(
  rows: ReturnType<TableStore["open"]>,
  { now, late }: { now(): number; late(): void },
): AnyStateStore {
  const put = (key: unknown, value: unknown) => {
    if (rows.put(key, value, now()) === "expired") late();
  };
  const common: VersionedStateStore<unknown, unknown> = {
    get: (key, asOfMs) => rows.get(key, asOfMs)?.value ?? null,
    put,
    delete: (key) => put(key, null),
  };
  if (rows instanceof VersionedStore) return common;
  const values = function* (from: unknown, to: unknown): Generator<[unknown, unknown]> {
    for (const [key, { value }] of rows.range(from, to)) yield [key, value];
  };
  return { ...common, all: () => values(null, null), range: values };
}

class TaskContext {
  readonly stores: Readonly<Record<string, AnyStateStore>>;
  current: Omit<ProcessorRecord<unknown, unknown>, "value"> = { key: null, timestamp: 0, headers: [] };
  /** The key of the current record and its type, if it has one. The processor cannot modify these, unlike `current`. */
  typed: { readonly key: unknown; readonly type: StatedType } | null = null;
  /** False while the user's factory function runs. Only timers that it schedules are created again after a restart. */
  isSetUp = false;
  readonly #task: TaskParts;
  readonly #next: Step;
  /** How many functions of the processor are running. */
  #depth = 0;
  #hasReturnedPromise = false;

  constructor(task: TaskParts, next: Step, stores: DeclaredStores) {
    this.#task = task;
    this.#next = task.attempts.guarded(next);
    this.stores = Object.fromEntries(
      Object.entries(stores).map(([name, spec]) => {
        const rows = task.store<ReturnType<typeof spec.open>>(spec);
        if (rows instanceof TimeStore) task.isTimeWatched = true;
        const now = () => this.current.timestamp;
        const late = () =>
          rows instanceof TimeStore
            ? task.late(spec.name, rows.observedMs, "retention")
            : task.late(spec.name, task.streamTimeMs, "history");
        const store = rows instanceof TimeStore
          ? windowStateStore(rows, { now, late })
          : stateStore(rows, { now, late });
        const methods = Object.entries(store).map((
          [method, act],
        ) => [method, method === "put" || method === "delete" ? this.#guardLateCall(act) : act]);
        return [name, Object.fromEntries(methods) as AnyStateStore];
      }),
    );
  }

  /** Runs a function of the processor, which may forward records and change stores until it returns. */
  call<T>(act: () => T): T {
    this.#depth++;
    try {
      const result = act();
      if (isPromise(result)) this.#hasReturnedPromise = true;
      return result;
    } finally {
      this.#depth--;
    }
  }

  /**
   * Wraps `effect` to refuse a call after the processor has returned. If the processor has returned a promise, the
   * record has failed, and the call is dropped.
   */
  #guardLateCall<A extends unknown[]>(effect: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      if (this.#depth > 0) effect(...args);
      else if (!this.#hasReturnedPromise) throw new UsageError(LATE_CALL);
    };
  }

  get streamTimeMs(): number {
    this.#task.isTimeWatched = true;
    return this.#task.streamTimeMs;
  }

  get wallMs(): number {
    return this.#task.wallMs;
  }

  get topic(): string {
    return this.#task.sourceTopic;
  }

  get partition(): number {
    return this.#task.partition;
  }

  get offset(): number {
    return this.#task.source.offset;
  }

  readonly forward: Context["forward"] = this.#guardLateCall((record) => {
    if (typeof record !== "object" || record === null || Array.isArray(record)) {
      throw new UsageError("forward: the argument is not a record; expected { key, value }");
    }
    const { key, value, timestamp, headers } = record;
    if (headers && !Array.isArray(headers)) {
      throw new UsageError(
        "forward: the headers are not a list; expected [{ key, value }] with bytes as values",
      );
    }
    this.#next(
      key ?? null,
      unshared(value ?? null),
      timestamp ?? this.current.timestamp,
      headers ?? this.current.headers,
    );
  });

  readonly schedule: Context["schedule"] = (every, clock, act) => {
    if (clock !== "stream" && clock !== "wall") {
      throw new UsageError('schedule: invalid second argument; expected the clock type "stream" or "wall"');
    }
    if (this.isSetUp) this.#task.warn(LATE_TIMER);
    return this.#task.schedule(msOf(every, "schedule", 1), clock, (nowMs) => {
      this.current = { key: null, timestamp: nowMs, headers: [] };
      this.typed = null;
      this.forwardYielded(this.call(() => act(nowMs)), "a timer");
    });
  };

  /** Forwards what a function has yielded, if it is a generator. */
  forwardYielded(result: unknown, what: string): void {
    if (typeof result !== "object" || result === null) return;
    refusePromise(result, `the result of ${what}`);
    if (Symbol.asyncIterator in result) {
      throw new UsageError(`${what} cannot be asynchronous; use mapAsync or mapValuesAsync`);
    }
    if (typeOf(result) !== "Generator") return;
    this.call(() => {
      for (const made of result as Iterable<Parameters<Context["forward"]>[0]>) this.forward(made);
    });
  }
}

export const stepOfProcessor =
  (
    processor: (context: Context) => (record: ProcessorRecord<unknown, unknown>) => unknown,
    stores: DeclaredStores,
    keepsKeys = false,
  ): MakeStep =>
  (task, next) => {
    const forward: Step = (given, value, timestamp, headers) => {
      const { current, typed } = context;
      const key = keepsKeys ? current.key : given;
      const type = typed !== null && isKeptKey(typed.key, key) ? typed.type : null;
      next(key, value, timestamp, withKeyType(headers, type));
    };
    const context: TaskContext = new TaskContext(task, forward, stores);
    const process = context.call(() => processor(context as unknown as Context));
    context.isSetUp = true;
    if (typeof process !== "function") {
      throw new UsageError(
        "the function passed to process() did not return a function; it runs once per task and must " +
          "return the function that handles each record",
      );
    }
    return (key, value, timestamp, headers) => {
      const record = { key, value, timestamp, headers: copyOfHeaders(headers) };
      const type = keyTypeIn(headers);
      context.current = record;
      context.typed = type && { key, type };
      context.forwardYielded(context.call(() => process(record)), "a processor");
    };
  };

/**
 * Wraps the user's function for `transformValues` in a factory. Each task calls the factory once for the changes of the
 * table, and once for each view that computes its rows.
 */
export const transforming =
  (
    transformer: ValueTransformer<unknown, unknown, unknown, never>,
    stores: DeclaredStores,
  ): Derivation["open"] =>
  (task) => {
    const refuse = () => {
      throw new UsageError(
        "transformValues: forward() is not supported here; return the new value instead, or use process()",
      );
    };
    const context = new TaskContext(task, refuse, stores);
    const transform = context.call(() => transformer(context as never));
    context.isSetUp = true;
    return (value, key, timestamp, headers) => {
      context.current = { key, timestamp, headers };
      const record = { key, value, timestamp, headers: copyOfHeaders(headers) };
      const made = context.call(() => transform(record));
      refusePromise(made, "the result of transformValues");
      return made;
    };
  };
