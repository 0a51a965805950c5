/** Runs an application in a test: without a broker, and with a clock that the test sets. */

import { UsageError } from "../common/core/errors.ts";
import { addTo } from "../common/core/collections/lists.ts";
import { checked } from "./dsl/options.ts";
import { type Duration, msOf } from "./dsl/groups/windows.ts";
import { LocalRun } from "./local_run.ts";
import { declared } from "./graph/application.ts";
import type { SinkRecord } from "./records.ts";
import type { Header, SchemaText, Serdes } from "../common/serdes/serde.ts";
import { orderNotes } from "./graph/proof/notes.ts";
import { givenSchemas } from "./serdes/given_schemas.ts";
import { topologyOf } from "./graph/subtopologies.ts";
import { serdesOfSource } from "./graph/topology.ts";

/** A record for a topic that the application reads. */
export interface TestInput {
  /** The record's key; null if omitted. */
  readonly key?: unknown;
  /** The record's value. Null sends a tombstone. */
  readonly value: unknown;
  /** The record's timestamp in milliseconds since 1970. Defaults to the current time of the test's clock. */
  readonly timestamp?: number;
  readonly headers?: readonly Header[];
}

export interface TestOutput<V, K> {
  readonly key: K;
  readonly value: V;
  readonly timestamp: number;
  readonly headers: readonly Header[];
}

export interface TestOptions {
  /** The application id, which is used in the names of internal topics; "test" by default. */
  readonly applicationId?: string;
  /** The initial time of the clock, in milliseconds since 1970. */
  readonly startMs?: number;
  /** After this time without a record, stream time follows the test's clock, as with `--idle-timeout`. */
  readonly idleTimeout?: Duration;
  /**
   * The schema of each subject, such as `orders-value`. Keys and values are then encoded and decoded as in a run. JSON
   * stands for those whose subject is missing here.
   */
  readonly schemas?: Readonly<Record<string, SchemaText>>;
}

export interface StreamTest {
  /** The number of records that arrived too late for a window, a join or a versioned table. */
  readonly lateRecords: number;
  /** The distinct warnings so far, such as for a null key. */
  readonly warnings: readonly string[];
  /** Gives a record to the application; resolves when it has been processed, and rejects when the application fails. */
  send(topic: string, record: TestInput): Promise<void>;
  /** Sets the clock forward, and calls the timers that are due. */
  advance(time: Duration): Promise<void>;
  /** The records that the application has written to a topic since the last call. */
  read<V = unknown, K = unknown>(topic: string): TestOutput<V, K>[];
}

/**
 * Starts a stream application for a test, without a broker. `declare` is a function that calls `stream` and `table`, or
 * `() => import("./app.ts")`.
 */
export async function testStream(declare: () => unknown, options: TestOptions = {}): Promise<StreamTest> {
  const { applicationId = "test", idleTimeout, schemas = {} } = checked("testStream", options, [
    "applicationId",
    "startMs",
    "idleTimeout",
    "schemas",
  ]);
  const application = await declared(declare);
  const topology = topologyOf(application, applicationId);
  let lateCount = 0;
  const warnings = [...orderNotes(topology)];
  const warn = (text: string) => void (warnings.includes(text) || warnings.push(text));
  Object.assign(topology.schemas, { registry: await givenSchemas(schemas, null), isTest: true, warn });
  const written = new Map<string, SinkRecord[]>();
  const run = new LocalRun(topology, {
    idleTimeoutMs: idleTimeout === undefined ? null : msOf(idleTimeout, "idleTimeout"),
    late: () => void lateCount++,
    warn: ({ problem }) => warn(problem),
    wallMs: options.startMs ?? 0,
    written: (topic, record) => addTo(written, topic, record),
    failed: ({ error }) => {
      throw error;
    },
  });
  const serdesOf = (topic: string, serdes: Serdes | undefined) => {
    if (serdes !== undefined) return serdes;
    throw new UsageError(`the application does not use the topic "${topic}"`);
  };
  return {
    warnings,
    get lateRecords() {
      return lateCount;
    },
    async send(topic, record) {
      const { key = null, value, timestamp = run.wallMs, headers = [] } = checked("send", record, [
        "key",
        "value",
        "timestamp",
        "headers",
      ]);
      const { keySerde, valueSerde } = serdesOf(topic, serdesOfSource(topology, topic));
      if (key !== null) await keySerde.beforeWriting?.(topic);
      if (value !== null) await valueSerde.beforeWriting?.(topic);
      await run.process(topic, {
        key: key === null ? null : keySerde.serialize(key, topic),
        value: value === null ? null : valueSerde.serialize(value, topic),
        timestamp,
        headers,
      });
    },
    advance: (time) => run.tick(run.wallMs + msOf(time, "advance")),
    read<V, K>(topic: string) {
      const records = written.get(topic) ?? [];
      written.delete(topic);
      const writers = application.nodes.filter(({ source, serdes }) =>
        serdes !== undefined && source === undefined
      );
      // A writer without a `sink` chooses the topic for each record.
      const writer = writers.find(({ sink }) => sink?.name === topic) ??
        writers.find(({ sink }) => sink === undefined);
      const { keySerde, valueSerde } = serdesOf(topic, writer?.serdes);
      return records.map(({ key, value, timestamp, headers, exactSerdes }): TestOutput<V, K> => ({
        key: key && (exactSerdes?.keySerde ?? keySerde).deserialize(key, topic),
        value: value && (exactSerdes?.valueSerde ?? valueSerde).deserialize(value, topic),
        timestamp,
        headers,
      }));
    },
  };
}
