/**
 * Queries the state stores of a stream application. Requests and responses are records in one topic, which all
 * instances read. So instances need no open port, and the ACLs of that topic decide who may query.
 */

import { encodeUtf8, textOf } from "../common/core/bytes/bytes.ts";
import { uuidFromRandom } from "../common/core/bytes/uuid.ts";
import type { Cluster } from "./cluster.ts";
import type { FetchedRecords } from "./consumer/fetched.ts";
import { RangeReader } from "./consumer/range_reader.ts";
import { findOffsets, LATEST } from "./offsets.ts";
import { Producer } from "./producer/producer.ts";
import { storeRecords } from "./producer/store_records.ts";

export const queriesTopic = (applicationId: string) => `${applicationId}-sluice-queries`;

export const MAX_QUERY_ROWS = 10_000;
/** How long to wait for the missing responses before resending the request, in milliseconds. */
const ASK_AGAIN_MS = 1_000;

/** A query on one state store. Keys are given as plain text for stores with text keys, and as JSON for other stores. */
export interface StoreQuery {
  readonly store: string;
  /** The single key to look up. If it is not set, the query covers the keys from `from` to `to`, inclusive. */
  readonly key?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /**
   * `sinceMs` and `untilMs` define a time range. The result depends on the type of store:
   * - A window store returns the windows that start in this range.
   * - A session store returns the sessions that end in this range.
   * - A store that keeps the history of its values returns the values at the time `untilMs`.
   */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly limit: number;
  /**
   * Whether keys and values use the state stores' own text format instead of JSON. That format preserves their types.
   */
  readonly isTyped?: boolean;
}

export interface FoundRow {
  /** The row's key as text: JSON, or the state stores' typed format if the query has `isTyped`. */
  readonly key: string;
  readonly value: string;
  readonly timestamp: number;
  readonly start?: number;
  readonly end?: number;
  /** The sort key by which the rows of all tasks are merged. */
  readonly order: string;
}

/** The response of one instance. */
export type QueryResponse =
  | { readonly problem: QueryError["kind"]; readonly message: string }
  | {
    readonly instance: string;
    /** The number of tasks that hold a part of the queried store. It is 1 for a global table. */
    readonly taskCount: number;
    readonly tasks: readonly { readonly partition: number; readonly rows: readonly FoundRow[] }[];
  };

export type PlacedRow = FoundRow & { readonly instance: string; readonly partition: number };

export class QueryError extends Error {
  override readonly name = "QueryError";
  readonly kind: "unknown" | "invalid" | "unavailable";

  constructor(kind: QueryError["kind"], message: string) {
    super(message);
    this.kind = kind;
  }
}

/**
 * Sends and receives messages on an application's query topic. Reading starts at the end of the topic. The channel
 * needs its own client, because it uses long polls.
 */
export class QueryChannel {
  readonly #cluster: Cluster;
  readonly #topic: string;
  #offset: number;

  static async open(cluster: Cluster, applicationId: string): Promise<QueryChannel> {
    const topic = queriesTopic(applicationId);
    const [end] = await findOffsets(cluster, [{ topic, partition: 0 }], { timestamp: LATEST });
    return new QueryChannel(cluster, topic, end!);
  }

  private constructor(cluster: Cluster, topic: string, offset: number) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#offset = offset;
  }

  /** Writes a query or a response to the topic. `key` is `request/ID` or `response/ID`. */
  async send(key: string, message: StoreQuery | QueryResponse): Promise<void> {
    const producer = new Producer(this.#cluster, {
      acks: 1,
      lingerMs: 0,
      createsTopics: false,
      deliveryTimeoutMs: this.#cluster.options.requestTimeoutMs,
    });
    const record = { key: encodeUtf8(key), value: encodeUtf8(JSON.stringify(message)), partition: 0 };
    await storeRecords(producer, this.#topic, [record]).finally(() => producer.abort());
  }

  /** The next messages whose keys begin with `prefix`; messages that are not JSON objects are skipped. */
  async receive(prefix: string, maxWaitMs: number): Promise<[key: string, message: object][]> {
    const fetched = await new RangeReader(
      this.#cluster,
      { topic: this.#topic, partition: 0 },
      { from: this.#offset, maxBytes: 4_194_304, maxWaitMs, isolation: "read_uncommitted" },
    ).next();
    if (fetched === null) return [];
    this.#offset = fetched.nextOffset;
    return [...messagesIn(fetched, prefix)];
  }
}

function* messagesIn(fetched: FetchedRecords, prefix: string): Generator<[string, object]> {
  for (const { key, value } of fetched.records()) {
    const name = key === null ? null : textOf(key);
    if (value === null || name === null || !name.startsWith(prefix)) continue;
    let message: unknown = null;
    try {
      message = JSON.parse(textOf(value) ?? "");
    } catch {
      // Ignores an invalid record. Any client with write access may send one, and nobody waits for a response to it.
    }
    if (typeof message === "object" && message !== null) yield [name, message];
  }
}

/**
 * Queries the instances of a stream application for committed rows. Throws {@link QueryError} on failure.
 *
 * The result is never partial. Every task that may have matching rows must respond within `timeoutMs`, or the call
 * throws.
 */
export async function queryStore(
  cluster: Cluster,
  applicationId: string,
  { timeoutMs, ...query }: StoreQuery & { readonly timeoutMs: number },
): Promise<PlacedRow[]> {
  const { clock, random } = cluster.options;
  const topic = queriesTopic(applicationId);
  await cluster.refresh([topic]);
  if (cluster.known(topic) === undefined) {
    throw new QueryError(
      "unknown",
      `application "${applicationId}" has no stores to query: topic ${topic} does not exist, or you are ` +
        "not authorized to see it",
    );
  }
  const channel = await QueryChannel.open(cluster, applicationId);
  const id = uuidFromRandom((length) => random.bytes(length));
  const found = new Map<number, readonly PlacedRow[]>();
  let taskCount = Infinity;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (let askMs = 0; found.size < taskCount;) {
    const nowMs = clock.monotonicMs();
    if (nowMs >= deadlineMs) throw unavailable(applicationId, { missing: taskCount - found.size, timeoutMs });
    if (nowMs >= askMs) {
      askMs = nowMs + ASK_AGAIN_MS;
      await channel.send(`request/${id}`, query);
    }
    for (const [, message] of await channel.receive(`response/${id}`, Math.ceil(askMs - nowMs))) {
      const response = message as QueryResponse;
      if ("problem" in response) throw new QueryError(response.problem, response.message);
      const { instance, tasks } = response;
      taskCount = response.taskCount;
      for (const { partition, rows } of tasks) {
        found.set(partition, rows.map((row) => ({ ...row, instance, partition })));
      }
    }
  }
  return inOrder([...found.values()].flat()).slice(0, query.limit);
}

/** Sorts the rows of several tasks. */
export function inOrder(rows: PlacedRow[]): PlacedRow[] {
  return rows.sort((one, other) =>
    one.order < other.order ? -1 : one.order > other.order ? 1 : one.partition - other.partition
  );
}

function unavailable(applicationId: string, { missing, timeoutMs }: { missing: number; timeoutMs: number }) {
  const who = missing === Infinity ? "no instance has" : `${missing} of its tasks have not`;
  return new QueryError(
    "unavailable",
    `query of "${applicationId}" failed: ${who} responded within ${timeoutMs} ms; it may be stopped or ` +
      "restoring its state",
  );
}

/**
 * Formats a row as JSON. Its key and value are copied as text without parsing, so that large integers lose no digits.
 */
export function jsonOfRow({ key, value, order: _, ...rest }: PlacedRow): string {
  return `{"key":${key},"value":${value},${JSON.stringify(rest).slice(1)}`;
}
