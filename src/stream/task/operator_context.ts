/**
 * The side of a task that its operators use: the current record, time, stores, timers and output.
 *
 * A mark is a number that is saved with the task's committed offsets. The order header carries the task's input time on
 * records for repartition topics, so that their readers can sort them. A loop is a cycle of tasks, as in a foreign-key
 * join.
 */

import { assert } from "../../common/core/assert.ts";
import { toNumber } from "../../common/core/bytes/long.ts";
import { UsageError } from "../../common/core/errors.ts";
import { mayFailPartly } from "../graph/flow.ts";
import type { TopicName } from "../graph/node.ts";
import {
  internalTopics,
  joinedWith,
  placingSerdeOf,
  type Subtopology,
  topicOf,
  type Topology,
} from "../graph/topology.ts";
import { getsDelayed } from "../graph/upstream.ts";
import { heldRecord, ownedRecord, type SinkRecord, type SourceRecord } from "../records.ts";
import { asJson, type KeyForm } from "../../common/serdes/key_form.ts";
import { type AnySerde, isOfJson, keyBesideSchema, keyInForm } from "../../common/serdes/serde.ts";
import { withKeyType } from "../steps/key_types.ts";
import type { Store, StoreSpec } from "../stores/store.ts";
import { AsyncWork } from "./async_work.ts";
import { Attempts, noRecord } from "./attempts.ts";
import { GlobalTables } from "./global_tables.ts";
import { OperatorTime } from "./operator_time.ts";
import { ORDER_MARK, orderHeader, orderIn } from "./order_header.ts";
import type { TaskHost, TaskOptions } from "./task_host.ts";
import type { GlobalRows, JoinCounts, LateOption, Mark, Origin, TaskParts } from "./task_parts.ts";
import type { TaskState } from "./task_state.ts";
import type { TaskInput } from "./task.ts";

const NO_HEADERS: SinkRecord["headers"] = [];

export class OperatorContext implements TaskParts {
  readonly topology: Topology;
  readonly subtopology: Subtopology;
  readonly partition: number;
  readonly getsDelayed: boolean;
  readonly keyForm: KeyForm;
  wallMs: number;
  source: SourceRecord;
  sourceTopic = "";
  isTimeWatched = false;
  /** While the steps are made: the stream time up to which the timers have run before a restart. Otherwise -1. */
  resumedAtMs = -1;
  /** The stream times of the operators, by name. The map is ordered from downstream to upstream. */
  readonly times = new Map<string, OperatorTime>();
  /** The topics that only the application reads. */
  readonly internal: ReadonlySet<string>;
  readonly timers = { stream: new Timers(), wall: new Timers() };
  readonly work = new AsyncWork();
  readonly attempts: Attempts;
  readonly preloads: (() => Promise<void> | null | undefined)[] = [];
  readonly #host: TaskHost;
  readonly #state: TaskState;
  readonly #globals: GlobalTables;
  readonly #time: OperatorTime;
  /** Whether the current record was reported as late. */
  #isLate = false;
  /** The task's place in the order of the input: the largest time of the records that it has merged. */
  readonly #order: Mark;
  /**
   * The largest time of the records that came from a loop. These are not merged, and may be far ahead of the other
   * inputs, so they count only for the topics that their own results reach.
   */
  readonly #loopOrder: Mark;
  /** The value that `#order` had for the current record. */
  #orderMs = -1;
  /** Whether the current record came with an order header. */
  #hasOrder = false;
  #isFromLoop = false;

  constructor(
    topology: Topology,
    state: TaskState,
    { subtopology, partition, host, wallMs, globals }: TaskOptions,
  ) {
    this.topology = topology;
    this.subtopology = subtopology;
    this.partition = partition;
    this.wallMs = wallMs;
    this.#host = host;
    this.#state = state;
    this.#globals = globals ?? new GlobalTables(topology);
    this.source = noRecord(wallMs);
    this.keyForm = topology.keyForm;
    this.getsDelayed = getsDelayed(topology, subtopology);
    this.internal = internalTopics(topology);
    state.onChange = (topic, key, value, timestamp, keyType = null) =>
      host.send(topic, { key, value, timestamp, headers: withKeyType(NO_HEADERS, keyType), partition });
    state.wallMs = () => this.wallMs;
    this.attempts = new Attempts(
      host.endsAtFailure ? null : state.journal,
      (failure) => host.failed(failure),
    );
    this.#order = host.order ? this.mark(ORDER_MARK) : { ms: -1 };
    const hasLoop = subtopology.sources.some((topic) => this.isInLoop(topic));
    this.#loopOrder = hasLoop ? this.mark("loopOrder") : { ms: -1 };
    this.#time = this.time("time");
    this.#time.onAdvance = () => this.timers.stream.run(this.#time.ms);
  }

  get streamTimeMs(): number {
    return this.#time.ms;
  }

  isInLoop(topic: string): boolean {
    return this.#host.order?.of(topic).isInLoop ?? false;
  }

  /** Makes `record` the current one, and runs its steps. */
  take(topic: string, record: SourceRecord, { step, isInternal, isInLoop }: TaskInput): void {
    this.#isLate = false;
    this.source = record;
    this.sourceTopic = topic;
    const timestamp = toNumber(record.timestamp);
    const all = record.headers;
    const orderMs = isInternal ? orderIn(all) : null;
    const headers = orderMs === null ? all : all.length === 1 ? NO_HEADERS : all.slice(0, -1);
    this.#hasOrder = orderMs !== null;
    this.#isFromLoop = isInLoop;
    this.#advanceOrder(orderMs ?? -1);
    this.attempt(() => step(record.key, record.value, timestamp, headers));
    this.timers.stream.run(this.streamTimeMs);
  }

  /** Forgets the current record, whose bytes are no longer valid, before work that no record triggers. */
  clearRecord(): void {
    this.source = noRecord(this.wallMs);
    this.sourceTopic = "";
    this.#advanceOrder(-1);
  }

  /** Runs `act`. If it throws, the current record fails. */
  attempt(act: () => void): void {
    this.attempts.run(act, this.#blameSource);
  }

  topic(name: TopicName): string {
    const topic = topicOf(this.topology.applicationId, name);
    // All tasks use the same string, because a map finds the very string that it holds faster than an equal one.
    return [...this.internal].find((one) => one === topic) ?? topic;
  }

  store<S extends Store>({ name }: StoreSpec<S>): S {
    const store = this.#state.store(name);
    assert(store !== undefined, `the operator did not say that it uses the store ${name}`);
    return store as S;
  }

  global(name: string): GlobalRows {
    return this.#globals.table(name);
  }

  mark(name: string): Mark {
    return this.#state.journal.watch(this.#state.marks.of(name));
  }

  time(name: string): OperatorTime {
    const held = this.#state.isTimeHeld
      ? { seen: this.mark(`${name}Seen`), limit: this.mark("limit") }
      : null;
    const time = this.times.get(name) ?? new OperatorTime(this.mark(name), held);
    this.times.set(name, time);
    return time;
  }

  see(timestamp: number): void {
    if (!(timestamp >= 0)) {
      throw new UsageError(`invalid record timestamp ${timestamp}; expected a time in 1970 or later`);
    }
    this.#time.see(timestamp);
    if (this.#isFromLoop) this.#loopOrder.ms = Math.max(this.#loopOrder.ms, timestamp);
    else if (!this.#hasOrder) this.#advanceOrder(timestamp);
  }

  late(store: string, timeMs: number, option: LateOption = "grace"): void {
    if (this.#isLate) return;
    this.#isLate = true;
    const late = { topic: this.sourceTopic, record: this.source, store, timeMs, option };
    this.afterwards(() => this.#host.late?.(late));
  }

  warn(problem: string): void {
    this.#host.warn?.({ topic: this.sourceTopic, record: this.source, problem });
  }

  joinCounts(join: string): JoinCounts {
    return this.#host.joinCounts?.(join) ?? { records: 0, dropped: 0 };
  }

  keyFor(topic: string, serde: AnySerde): (key: unknown) => unknown {
    // Keys that are objects are normalized, for example by sorting their properties. This is safe only if this topic
    // and all topics joined with it are internal. Keys in an external topic are not normalized, so equal keys could
    // land in different partitions and never be joined.
    if (!this.isJoinedWithSource(topic)) return (key) => keyInForm(this.keyForm, serde, key);
    const joined = joinedWith(this.topology, topic);
    const reading = joined.map((one) => placingSerdeOf(this.topology, one)?.reading).find(Boolean);
    if (reading !== undefined && isOfJson(serde)) {
      const place = { topic, isTyped: reading.typed === true };
      return (key) => keyBesideSchema(key, serde, place);
    }
    return isOfJson(serde) ? asJson : (key) => key;
  }

  isJoinedWithSource(topic: string): boolean {
    return joinedWith(this.topology, topic).some((one) => !this.internal.has(one));
  }

  limitStep(
    timeoutMs: number | null,
    onTimeout: (timeoutMs: number) => void,
  ): { cancel(): void } | undefined {
    const limitMs = Math.min(timeoutMs ?? Infinity, this.#host.stepTimeoutMs ?? Infinity);
    return limitMs === Infinity ? undefined : this.#host.after?.(limitMs, () => onTimeout(limitMs));
  }

  schedule(everyMs: number, clock: "stream" | "wall", act: (nowMs: number) => void): () => void {
    if (clock === "stream") this.isTimeWatched = true;
    return this.timers[clock].add(
      clock === "stream" ? (Math.floor(this.resumedAtMs / everyMs) + 1) * everyMs : this.wallMs + everyMs,
      everyMs,
      (nowMs) => this.attempts.runTimer(() => act(nowMs), nowMs),
    );
  }

  send(topic: string, given: SinkRecord): void {
    const ordered = this.#host.order?.isOrdered(topic)
      ? { ...given, headers: [...given.headers, orderHeader(this.#orderMsFor(topic))] }
      : given;
    const record = this.#host.accept?.(topic, ordered) ?? ordered;
    if (!this.#state.journal.isOpen) return this.#host.send(topic, record);
    const copy = heldRecord(record);
    this.afterwards(() => this.#host.send(topic, copy));
  }

  preload(load: () => Promise<void> | null | undefined): void {
    this.preloads.push(load);
  }

  afterwards(effect: () => void): void {
    this.#state.journal.afterwards(effect);
  }

  origin(): Origin {
    const { cause } = this.attempts;
    // The cause of a delayed result is not the source record.
    const source = cause.topic === "" ? ownedRecord(this.source) : cause.record;
    return { topic: this.sourceTopic, source, orderMs: this.#orderMs, cause };
  }

  resume({ topic, source, orderMs, cause }: Origin, act: () => void): void {
    if (this.attempts.end !== null) return;
    this.sourceTopic = topic;
    this.source = source;
    this.#orderMs = orderMs;
    this.#isFromLoop = topic !== "" && this.isInLoop(topic);
    this.#isLate = cause.isLate;
    const blame = () => ({
      topic: cause.topic,
      record: cause.record,
      isPartial: mayFailPartly(this.subtopology),
    });
    try {
      this.attempts.run(act, blame, cause);
      cause.isLate = this.#isLate;
    } catch {
      // The task has ended. The next call into it throws the error.
      this.work.wake();
    }
  }

  #orderMsFor(topic: string): number {
    const { isAfterLoop } = this.#host.order!.of(topic);
    return isAfterLoop ? Math.max(this.#orderMs, this.#loopOrder.ms) : this.#orderMs;
  }

  #advanceOrder(orderMs: number): void {
    if (orderMs > this.#order.ms) this.#order.ms = orderMs;
    this.#orderMs = this.#order.ms;
  }

  readonly #blameSource = () => ({ topic: this.sourceTopic, record: this.source });
}

// Periodic timers. All timers of one set use the same clock, which is either stream time or the wall clock.

interface Timer {
  readonly everyMs: number;
  readonly act: (nowMs: number) => void;
  nextMs: number;
}

class Timers {
  readonly #timers = new Set<Timer>();
  /** The time at which the earliest timer is due. It is cached so that the check after each record is cheap. */
  nextMs = Infinity;

  /** Adds a timer that calls `act` at `firstMs` and then every `everyMs`. Returns a function that cancels the timer. */
  add(firstMs: number, everyMs: number, act: (nowMs: number) => void): () => void {
    const timer = { everyMs, act, nextMs: firstMs };
    this.#timers.add(timer);
    this.#updateNextMs();
    return () => {
      this.#timers.delete(timer);
      this.#updateNextMs();
    };
  }

  /** Calls each timer that is due. A timer that has missed several intervals is called only once. */
  run(nowMs: number): void {
    if (nowMs < this.nextMs) return;
    for (const timer of [...this.#timers]) {
      if (timer.nextMs > nowMs || !this.#timers.has(timer)) continue;
      const passed = Math.floor((nowMs - timer.nextMs) / timer.everyMs);
      timer.nextMs += Math.max(1, passed + 1) * timer.everyMs;
      timer.act(nowMs);
    }
    this.#updateNextMs();
  }

  #updateNextMs(): void {
    this.nextMs = Infinity;
    for (const { nextMs } of this.#timers) this.nextMs = Math.min(this.nextMs, nextMs);
  }
}
