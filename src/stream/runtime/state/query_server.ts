/**
 * Responds to queries of the state stores of an instance, with their committed rows.
 *
 * Queries and responses travel through the application's query topic. Every instance reads each query, and responds for
 * its own active tasks and global tables; the client combines the responses.
 */

import { Cluster } from "../../../client/cluster.ts";
import {
  type FoundRow,
  inOrder,
  MAX_QUERY_ROWS,
  type PlacedRow,
  queriesTopic,
  QueryChannel,
  QueryError,
  type QueryResponse,
  type StoreQuery,
} from "../../../client/stream_queries.ts";
import { messageOf, UsageError } from "../../../common/core/errors.ts";
import { Repeater } from "../../../common/platform/time/repeater.ts";
import type { GlobalTables } from "../../task/global_tables.ts";
import { type QueriedRow, rowsOf, shownJson } from "../../store_queries.ts";
import type { ReadKeys } from "../../../common/serdes/read_keys.ts";
import type { Store } from "../../stores/store.ts";
import { endsTask } from "../../task/task_error.ts";
import type { Subtopology, Topology } from "../../graph/topology.ts";
import { storedText } from "../../../common/serdes/values.ts";
import { isDenied } from "./state_checks.ts";
import { createMissingTopics } from "../../../client/admin/topics.ts";
import { logFailure } from "../background.ts";
import type { RunningTask } from "../running_task.ts";

const POLL_MS = 5_000;
const RETRY_MS = 1_000;
/**
 * The maximum total length of all rows in one response, in characters. The response then fits into a record, even at
 * three bytes per character.
 */
const MAX_RESPONSE_LENGTH = 300_000;

/**
 * The configs of the query topic. Its retention is short, because responses contain store data and are read only once.
 */
const topicConfigs = [
  ["cleanup.policy", "delete"],
  ["retention.ms", "60000"],
  ["segment.ms", "600000"],
] as const;

interface QueryParts {
  readonly topology: Topology;
  readonly instanceName: string;
  /** Returns the number of tasks of a subtopology that has stores. */
  taskCountOf(subtopology: Subtopology): number;
  /**
   * Calls `read` while the state stores hold only committed state. Resolves with null if the state stores cannot be
   * read now.
   */
  readCommitted<T>(read: (tasks: readonly RunningTask[], globals: GlobalTables) => T): Promise<T | null>;
}

/** Creates the application's query topic if it is missing. Resolves with false if the user lacks the permission. */
export async function prepareQueries(cluster: Cluster, applicationId: string): Promise<boolean> {
  const name = queriesTopic(applicationId);
  try {
    await cluster.refresh([name]);
    if (cluster.known(name) !== undefined) return true;
    await createMissingTopics(cluster, [{
      name,
      partitions: 1,
      replicationFactor: -1,
      configs: topicConfigs,
    }]);
    // Throws if the user may create the topic, but not describe it.
    await cluster.topic(name);
    return true;
  } catch (error) {
    if (!isDenied(error)) throw error;
    cluster.options.logger.warn(
      "the state stores cannot be queried, because access to the topic for queries was denied",
      { reason: messageOf(error) },
    );
    return false;
  }
}

export class QueryServer {
  readonly #cluster: Cluster;
  readonly #parts: QueryParts;
  readonly #serving: Repeater;

  constructor(cluster: Cluster["options"], parts: QueryParts) {
    this.#cluster = new Cluster(cluster);
    this.#parts = parts;
    this.#serving = new Repeater(cluster.timers, () => this.#serve().then(() => null, this.#retryMsAfter));
    void this.#serving.run();
  }

  close(): void {
    this.#serving.cancel();
    this.#cluster.close();
  }

  /**
   * Responds to a query of this process without the query topic. Resolves with null if other instances may have rows
   * for it, or if the state stores cannot be read now.
   */
  async findHere(query: StoreQuery): Promise<PlacedRow[] | null> {
    const response = await this.#parts.readCommitted((tasks, globals) =>
      this.#respond(query, tasks, globals)
    );
    if (response === null) return null;
    if ("problem" in response) throw new QueryError(response.problem, response.message);
    const { instance, tasks, taskCount } = response;
    const rows = tasks.flatMap(({ partition, rows }) => rows.map((row) => ({ ...row, instance, partition })));
    const hasKey = query.key !== undefined && rows.length > 0;
    return tasks.length === taskCount || hasKey ? inOrder(rows) : null;
  }

  readonly #retryMsAfter = (error: unknown): number | null => {
    if (this.#serving.isCancelled) return null;
    logFailure(this.#cluster.options.logger, "serve queries of the state stores", error);
    return isDenied(error) ? null : RETRY_MS;
  };

  async #serve(): Promise<void> {
    const { applicationId } = this.#parts.topology;
    if (!await prepareQueries(this.#cluster, applicationId)) return;
    const channel = await QueryChannel.open(this.#cluster, applicationId);
    while (!this.#serving.isCancelled) {
      // Removes duplicate queries, because a client resends its query while it waits for a response.
      for (const [key, query] of new Map(await channel.receive("request/", POLL_MS))) {
        const response = await this.#parts.readCommitted((tasks, globals) =>
          this.#respond(query as StoreQuery, tasks, globals)
        );
        if (response !== null) await channel.send(key.replace("request", "response"), response);
      }
    }
  }

  #respond(query: StoreQuery, running: readonly RunningTask[], globals: GlobalTables): QueryResponse {
    const { topology: { subtopologies, globalTables }, instanceName: instance } = this.#parts;
    const subtopology = subtopologies.find(({ stores }) => stores.some(({ name }) => name === query.store));
    const global = globals.state.store(query.store);
    const specs = [...subtopologies.flatMap(({ stores }) => stores), ...globalTables].map(({ spec }) => spec);
    if (subtopology === undefined && global === undefined) {
      const known = specs.map(({ name }) => name).join(", ");
      return {
        problem: "unknown",
        message: `unknown store "${String(query.store).slice(0, 300)}"; expected ${known}`,
      };
    }
    const own = running.filter((one) => one.subtopology.id === subtopology?.id && one.isFilled);
    const stores = global !== undefined
      ? [[0, global] as const]
      : own.map(({ task, local }) => [task.partition, local.state.store(query.store)!] as const);
    const readKeys = specs.find(({ name }) => name === query.store)?.readKeys;
    try {
      return {
        instance,
        taskCount: global !== undefined ? 1 : this.#parts.taskCountOf(subtopology!),
        tasks: find(stores, query, readKeys),
      };
    } catch (error) {
      if (endsTask(error)) throw error;
      return {
        problem: "invalid",
        message: `invalid query of store "${query.store}": ${messageOf(error).slice(0, 1_000)}`,
      };
    }
  }
}

/** Runs `query` on all `stores`, and keeps the first `limit` rows overall. Returns the rows grouped by partition. */
function find(
  stores: readonly (readonly [number, Store])[],
  query: StoreQuery,
  readKeys: ReadKeys | undefined,
) {
  const { limit, isTyped } = query;
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_QUERY_ROWS) {
    throw new UsageError(`invalid query limit ${limit}; expected 1 to ${MAX_QUERY_ROWS}`);
  }
  const write = isTyped ? storedText : shownJson;
  const written = (row: QueriedRow): FoundRow => {
    const key = write(row.key);
    try {
      return { ...row, key, value: write(row.value) };
    } catch (error) {
      throw new UsageError(`the row of key ${key.slice(0, 200)}: ${messageOf(error)}`);
    }
  };
  const all = rowsOf(stores.map(([, store]) => store), query, readKeys).flatMap((rows, at) =>
    rows.map((row) => ({ partition: stores[at]![0], row: written(row) }))
  ).sort((one, other) => one.row.order < other.row.order ? -1 : 1).slice(0, limit);
  if (JSON.stringify(all).length > MAX_RESPONSE_LENGTH) {
    throw new UsageError(
      `the result exceeds ${MAX_RESPONSE_LENGTH} characters; request fewer rows with a limit`,
    );
  }
  return stores.map(([partition]) => ({
    partition,
    rows: all.filter((one) => one.partition === partition).map(({ row }) => row),
  }));
}
