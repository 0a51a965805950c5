/**
 * Implements `start` of `sluice/stream`, which runs a stream application inside the user's application. The process
 * belongs to that application, so this code handles no signals and never exits.
 */

import { type Caller, sayLine } from "../../tools/access/caller.ts";
import { Cluster } from "../../client/cluster.ts";
import { type PlacedRow, queryStore, type StoreQuery } from "../../client/stream_queries.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { currentPlatform, currentProcess } from "../../common/platform/adapters/current.ts";
import { parseAddresses } from "../../common/platform/network/address.ts";
import { within } from "../../common/platform/time/within.ts";
import { checked } from "../dsl/options.ts";
import { type Duration, msOf } from "../dsl/groups/windows.ts";
import type { Application } from "../graph/application.ts";
import type { StreamInstance } from "../runtime/instance.ts";
import type {
  QueriedStore,
  RunningStream,
  StartOptions,
  StreamEvents,
  StreamState,
  WindowRow,
} from "../service.ts";
import { topologyOf } from "../graph/subtopologies.ts";
import { storedText, valueOfStored } from "../../common/serdes/values.ts";
import { parseUrl } from "../../tools/admin/schemas/registry_url.ts";
import { warningLogger } from "../../tools/access/loggers.ts";
import { checkedApplicationId, type InstanceOptions, withInstance, withStreamConfig } from "./instance.ts";

const CONNECT_TIMEOUT_MS = 10_000;
const QUERY_TIMEOUT_MS = 30_000;
const LOCAL_TIMEOUT_MS = 2_000;
const DEFAULT_LIMIT = 1_000;
/** Upper limit of idle clients in the pool for store queries. */
const MAX_IDLE_CLIENTS = 8;

function instanceOptionsOf(options: StartOptions): InstanceOptions {
  const { bootstrap, guarantee, standbyReplicas, registry, configs = {} } = options;
  if (guarantee !== undefined && guarantee !== "exactly-once" && guarantee !== "at-least-once") {
    throw new UsageError(`start: unknown guarantee "${guarantee}"; expected exactly-once or at-least-once`);
  }
  if (standbyReplicas !== undefined && !(Number.isInteger(standbyReplicas) && standbyReplicas >= 0)) {
    throw new UsageError(
      `start: invalid standbyReplicas ${standbyReplicas}; expected a non-negative integer`,
    );
  }
  const ms = (name: keyof StartOptions) =>
    options[name] === undefined ? undefined : msOf(options[name] as Duration, name);
  return {
    bootstrap: bootstrap === undefined ? undefined : parseAddresses(String(bootstrap)),
    timeout: CONNECT_TIMEOUT_MS,
    set: Object.entries(configs).map(([name, value]) => [name, String(value)]),
    guarantee,
    standbyReplicas,
    registry: registry === undefined ? undefined : parseUrl(registry),
    deadLetterTopic: options.deadLetterTopic,
    lateTopic: options.lateTopic,
    stateDir: options.stateDir,
    acceptStateChanges: options.acceptStateChanges === true,
    idleTimeout: ms("idleTimeout"),
    commitInterval: ms("commitInterval"),
    sessionTimeout: ms("sessionTimeout"),
  };
}

/**
 * Resolves when the instance leaves the state "starting". An earlier failure rejects; a later one is an "error" event.
 */
export async function startApplication(
  application: Application,
  options: StartOptions,
): Promise<RunningStream> {
  const applicationId = checkedApplicationId(options.applicationId, "the option applicationId");
  if (application.nodes.length === 0) {
    throw new UsageError(
      "start: the application declares no stream; call stream() or table() in the function that you pass",
    );
  }
  const context = { platform: await currentPlatform(), process: await currentProcess() };
  const embedded = new EmbeddedStream(applicationId, context);
  await embedded.start(application, options);
  return embedded;
}

class EmbeddedStream implements RunningStream {
  state: StreamState = "starting";
  tasks: readonly string[] = [];
  readonly #applicationId: string;
  readonly #context: Caller;
  readonly #listeners = new Map<keyof StreamEvents, Set<(value: never) => void>>();
  readonly #joined = Promise.withResolvers<void>();
  #running: { readonly instance: StreamInstance; readonly cluster: Cluster } | null = null;
  #ended: Promise<void> = Promise.resolve();
  /**
   * A pool of idle clients for state store queries. Each running query needs its own client, because it waits for
   * responses with a long poll.
   */
  readonly #idle: Cluster[] = [];
  readonly #busy = new Set<Cluster>();

  constructor(applicationId: string, context: Caller) {
    this.#applicationId = applicationId;
    this.#context = context;
  }

  get lateRecords(): number {
    return this.#running?.instance.lateCount ?? 0;
  }

  async start(application: Application, given: StartOptions): Promise<void> {
    const { options, config } = await withStreamConfig(instanceOptionsOf(given), this.#context);
    const parts = {
      topology: topologyOf(application, this.#applicationId),
      options,
      config,
      logger: warningLogger((text) => this.#emit("warning", text)),
      ...given.instanceName === undefined ? {} : { instanceName: String(given.instanceName) },
      onState: (state: StreamState) => this.#setState(state),
      onTasks: (tasks: readonly string[]) => this.#emit("tasks", this.tasks = tasks),
    };
    this.#ended = withInstance(parts, this.#context, (instance, cluster) => {
      this.#running = { instance, cluster };
      return instance.run();
    }).then(
      () => this.#end(null),
      (error) => this.#end(error instanceof Error ? error : new Error(messageOf(error))),
    );
    await this.#joined.promise;
  }

  on<Name extends keyof StreamEvents>(
    event: Name,
    listener: (value: StreamEvents[Name]) => void,
  ): () => void {
    if (!["state", "tasks", "warning", "error"].includes(event)) {
      throw new UsageError(`on: unknown event "${event}"; expected state, tasks, warning or error`);
    }
    const listeners = this.#listeners.get(event) ?? new Set();
    this.#listeners.set(event, listeners.add(listener));
    return () => void listeners.delete(listener);
  }

  store<V, K>(store: string): QueriedStore<V, K> {
    const textOf = (key: K | undefined) => key === undefined ? undefined : storedText(key);
    const ask = async (query: Omit<StoreQuery, "store">) =>
      (await this.#query({ ...query, store, isTyped: true })).map(({ order: _, key, value, ...rest }) =>
        ({ key: valueOfStored(key), value: valueOfStored(value), ...rest }) as WindowRow<V, K>
      );
    return {
      async get(key, options = {}) {
        const { asOfMs } = checked("get", options, ["asOfMs"]);
        const [row] = await ask({ key: storedText(key), untilMs: asOfMs, limit: 1 });
        if (row?.start !== undefined) {
          throw new UsageError(`get: store "${store}" is a window store; use windows() instead of get()`);
        }
        return row?.value ?? null;
      },
      async range(options = {}) {
        const { from, to, limit = DEFAULT_LIMIT } = checked("range", options, ["from", "to", "limit"]);
        return await ask({ from: textOf(from), to: textOf(to), limit });
      },
      async windows(options = {}) {
        const { key, sinceMs = 0, untilMs, limit = DEFAULT_LIMIT } = checked("windows", options, [
          "key",
          "sinceMs",
          "untilMs",
          "limit",
        ]);
        return await ask({ key: textOf(key), sinceMs, untilMs, limit });
      },
      instanceOf: async (key) => (await ask({ key: storedText(key), limit: 1 }))[0]?.instance ?? null,
    };
  }

  async stop(): Promise<void> {
    await this.#running?.instance.stop();
    await this.#ended;
  }

  get #hasEnded(): boolean {
    return this.state === "stopped" || this.state === "failed";
  }

  /** Queries this instance's stores. If they cannot serve the query in time, asks all instances through a topic. */
  async #query(query: StoreQuery): Promise<PlacedRow[]> {
    if (this.#hasEnded) {
      throw new UsageError(
        `cannot query store "${query.store}": the state of this instance is "${this.state}"`,
      );
    }
    // A task may wait for long, as in an asynchronous step. The query topic then reports the timeout.
    const { instance, cluster: { options } } = this.#running!;
    const rows = await within(options.timers, LOCAL_TIMEOUT_MS, instance.findHere(query));
    if (rows !== null) return rows;
    const cluster = this.#idle.pop() ?? new Cluster(options);
    this.#busy.add(cluster);
    try {
      return await queryStore(cluster, this.#applicationId, { ...query, timeoutMs: QUERY_TIMEOUT_MS });
    } finally {
      this.#busy.delete(cluster);
      if (this.#hasEnded || this.#idle.length >= MAX_IDLE_CLIENTS) cluster.close();
      else this.#idle.push(cluster);
    }
  }

  #end(error: Error | null): void {
    const hasStarted = this.state !== "starting";
    for (const cluster of [...this.#idle, ...this.#busy]) cluster.close();
    this.tasks = [];
    if (error !== null) this.#joined.reject(error);
    this.#setState(error === null ? "stopped" : "failed");
    if (error !== null && hasStarted) this.#emit("error", error);
  }

  #setState(state: StreamState): void {
    if (state === this.state || (state === "recovering" && this.state === "starting")) return;
    this.#joined.resolve();
    this.#emit("state", this.state = state);
  }

  /** Calls the listeners of an event. An error in a listener is printed, but does not stop the stream application. */
  #emit<Name extends keyof StreamEvents>(event: Name, value: StreamEvents[Name]): void {
    const say = (text: string) =>
      void sayLine(this.#context, `${this.#applicationId}: ${text}`).catch(() => {});
    const listeners = [...this.#listeners.get(event) ?? []];
    if (listeners.length === 0 && (event === "warning" || event === "error")) {
      say(`${event}: ${messageOf(value)}`);
    }
    for (const listener of listeners) {
      try {
        listener(value as never);
      } catch (error) {
        say(`a listener for "${event}" has failed: ${messageOf(error)}`);
      }
    }
  }
}
