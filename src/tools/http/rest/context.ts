/**
 * The resources of the REST routes for one user. A route reaches brokers only through the Kafka clients here, which all
 * have that user's identity. There are several clients, so that slow requests do not block others. Only the schema
 * registry and `TargetLookup`, which finds the partitioner of a topic, use the node's identity. The limiters and the
 * other fields that come from `SharedResources` are common to all users.
 */

import { Cluster } from "../../../client/cluster.ts";
import type { ReadableRecords } from "../../registry/reading/readable_records.ts";
import type { RouteContext } from "../context.ts";
import type { Call } from "../router.ts";
import type { Sender } from "../sender.ts";
import { Problem, serverStopping } from "../../admin/problem.ts";
import type { BodyReader } from "./body/body.ts";
import type { Memberships } from "./groups/memberships.ts";
import type { Limiter } from "./limiter.ts";
import { TopicWriters } from "./records/write/topic_writers.ts";
import { Producers } from "./records/write/producers.ts";
import { RecordView, type ViewChoice } from "./records/record_view.ts";
import { RunningTransactions } from "./records/write/running_transactions.ts";
import type { Client } from "../../../common/security/acl/authorizer.ts";
import type { SharedResources } from "./shared.ts";

/** The maximum size in bytes of a body that does not contain records. */
export const MAX_BODY_BYTES = 1_048_576;
/** The most records in one body. */
export const MAX_BATCH_RECORDS = 10_000;

/** The connect timeout for brokers and the request timeout, in milliseconds. */
const CONNECT_TIMEOUT_MS = 3_000;
const REQUEST_TIMEOUT_MS = 15_000;

export class RestContext {
  readonly http: RouteContext;
  readonly streams: Limiter;
  readonly waiting: Limiter;
  readonly controlling: Limiter;
  readonly producers: Producers;
  readonly transactions: RunningTransactions;
  readonly bodies: BodyReader;
  readonly readable: ReadableRecords;
  readonly writers: TopicWriters;
  readonly memberships: Memberships;
  /** The pool of idle Kafka clients, for requests that need exclusive use of a client. */
  readonly #idle: Cluster[] = [];
  readonly #opened = new Set<Cluster>();
  readonly #stopTasks: Set<() => void>;
  readonly #client: Client;
  #reading: Cluster | null = null;
  #grouping: Cluster | null = null;

  constructor(shared: SharedResources, client: Client) {
    const { http } = shared;
    this.http = { ...http, meter: http.meterOf?.(client) };
    this.streams = shared.streams;
    this.waiting = shared.waiting;
    this.controlling = shared.controlling;
    this.transactions = new RunningTransactions({
      ids: shared.transactionalIds,
      timers: http.timers,
      logger: http.logger,
      open: () => this.#open(),
    });
    this.bodies = shared.bodies;
    this.readable = shared.readable;
    this.memberships = shared.memberships;
    this.writers = new TopicWriters(() => this.reading, shared.targets);
    this.#stopTasks = shared.stopTasks;
    this.#client = client;
    this.producers = new Producers(
      { open: () => this.#open(), close: (cluster) => this.#close(cluster) },
      http.config.get("auto.create.topics.enable"),
    );
  }

  get user(): string {
    return this.#client.principal.name;
  }

  /** The Kafka client for requests that brokers respond to immediately. */
  get reading(): Cluster {
    return this.#reading ??= this.#open();
  }

  /**
   * A separate client for requests to coordinators, because a coordinator lookup may have to wait for the controller.
   */
  get grouping(): Cluster {
    return this.#grouping ??= this.#open();
  }

  /** Creates the converter that formats records for one user's request. */
  viewFor(
    sender: Sender,
    { format, keyAs, valueAs, filter }: ViewChoice,
    keyHasherOf = this.writers.keyHasherOf,
  ): RecordView {
    return new RecordView({ readable: this.readable, keyHasherOf, sender, format, keyAs, valueAs, filter });
  }

  /**
   * Runs `use` with exclusive access to a pooled Kafka client. Throws a `Problem` with status 429 if `limiter`
   * has no free slot.
   *
   * Use this for slow requests, such as a waiting Fetch, a JoinGroup, or a request to an unreachable controller.
   * Brokers respond in order, so on a shared client a slow request would block all later requests.
   *
   * With `onDisconnect`, the work is cancelled when the HTTP client leaves, which frees the slot.
   */
  async alone<T>(
    use: (cluster: Cluster) => Promise<T>,
    limiter = this.controlling,
    onDisconnect: Call["onDisconnect"] = undefined,
  ): Promise<T> {
    const release = limiter.enter(this.user);
    const cluster = this.#idle.pop() ?? this.#open();
    let isCancelled = false;
    try {
      return await new Promise<T>((resolve, reject) => {
        use(cluster).then(resolve, reject);
        onDisconnect?.(() => {
          isCancelled = true;
          reject(new Problem(400, "the client closed the connection while its request was waiting"));
        });
      });
    } finally {
      release();
      if (isCancelled) this.#close(cluster);
      else this.#idle.push(cluster);
    }
  }

  /** A new client, which the caller must close. */
  openCluster(): Cluster {
    return this.#newCluster("sluice-rest-stream");
  }

  /** Registers `task` to be called when the node stops. */
  onStop(task: () => void): void {
    this.#stopTasks.add(task);
  }

  offStop(task: () => void): void {
    this.#stopTasks.delete(task);
  }

  /** Waits briefly for running writes, ends open transactions, and closes the clients. Streams have their own clients. */
  async close(): Promise<void> {
    await Promise.all([this.producers.close(this.http.timers), this.transactions.close()]);
    for (const cluster of this.#opened) cluster.close();
  }

  /** Throws a `Problem` with status 503 if the node is stopping. */
  checkServing(): void {
    if (this.http.stopping.aborted) throw serverStopping();
  }

  #open(): Cluster {
    const cluster = this.#newCluster("sluice-rest");
    this.#opened.add(cluster);
    return cluster;
  }

  #close(cluster: Cluster): void {
    this.#opened.delete(cluster);
    cluster.close();
  }

  #newCluster(clientId: string): Cluster {
    return new Cluster({
      ...this.http.clientOptions(this.#client),
      clientId,
      meter: this.http.meter,
      maxThrottleMs: REQUEST_TIMEOUT_MS,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
    });
  }
}
