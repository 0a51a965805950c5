/**
 * Accepts connections on the listeners of a node, and enforces the connection limits. After an accept error, the server
 * retries with a back-off. During shutdown, it completes the requests that it has already started. It also closes idle
 * connections, and owns the buffers and memory limits that its connections share.
 */

import { assert } from "../../common/core/assert.ts";
import { messageOf } from "../../common/core/errors.ts";
import { type Logger, silentLogger } from "../../common/core/logger.ts";
import { perSecond, WarningLimiter } from "../../common/core/warning_limiter.ts";
import { TurnGate } from "../../common/core/work/turn_gate.ts";
import type { Address, Connection, Listener, ListenOptions, Network } from "../../common/platform/network/network.ts";
import type { Clock, Random, Timer, Timers } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { type Principal, principalText } from "../../common/security/principal.ts";
import type { VerifyNodeClaim } from "./access/node_claim.ts";
import type { AcceptRate } from "./limits/accept_rate.ts";
import {
  type Admission,
  type AdmissionLimits,
  admissionOf,
  connectionToReplace,
  IDENTIFICATION_TIMEOUT_MS,
} from "./limits/admission.ts";
import { BufferPool } from "./connection/buffer_pool.ts";
import type { ConnectionQuota } from "./limits/connection_quota.ts";
import { type ConnectionShared, ServerConnection } from "./connection/connection.ts";
import { FairTurns } from "./connection/fair_turns.ts";
import type { NameCertificate } from "./access/handshake.ts";
import type { ListenerLogin } from "./access/login_gate.ts";
import type { HandlerTable } from "./handlers.ts";
import { RequestMemory } from "./limits/request_memory.ts";
import { ServerStats } from "./stats.ts";
import { UnsentResponses } from "./limits/unsent_responses.ts";
import { isApiVersions, unavailableApis } from "./shared_apis/unavailable.ts";
import { OpenConnectionsLog } from "./request_log/open_connections_log.ts";
import { RequestLog } from "./request_log/request_log.ts";
import type { SubjectOptions } from "../../common/protocol/message_subjects.ts";

/** The limits on client connections and requests, from Kafka's configs. */
export interface ServerLimits extends AdmissionLimits {
  /** The maximum size of a request (`socket.request.max.bytes`). */
  readonly maxRequestBytes: number;
  /** The memory limit for requests that are being received (`queued.max.request.bytes`); unlimited by default. */
  readonly maxQueuedBytes?: number;
  /** The memory limit for unsent responses (`queued.max.response.bytes`); unlimited by default. */
  readonly maxUnsentBytes?: number;
  /** The idle timeout of a connection (`connections.max.idle.ms`). */
  readonly maxIdleMs: number;
  /** The maximum number of requests in progress on one connection. */
  readonly maxInFlight: number;
  /** Limits the rate of new connections (`max.connection.creation.rate`); unlimited by default. */
  readonly acceptRate?: AcceptRate;
}

/** The options of a server. */
export interface ServerOptions extends SubjectOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly limits: ServerLimits;
  /** Without it, only the connections of `unlimited` listeners are internal. */
  readonly verifyNodeClaim?: VerifyNodeClaim;
}

/** How one listener is served. */
export interface ServeOptions {
  /**
   * Set for a listener that only the cluster's nodes use. It has three effects:
   * - Its connections are internal.
   * - The connection limits, the request memory limit and fair scheduling do not apply.
   * - The requests of one connection run concurrently, because a node sends them on behalf of many clients.
   */
  readonly unlimited?: boolean;
  /** The SASL settings of the listener; by default there is no SASL authentication. */
  readonly login?: ListenerLogin | null;
  /** The principal of clients that do not authenticate; ANONYMOUS by default. */
  readonly principal?: Principal;
  /** Maps client certificates to principals; none by default. */
  readonly name?: NameCertificate | null;
}

/** The number of accepts, closes and authentication requests handled in one short iteration of the event loop. */
const NEWCOMERS_PER_TURN = 4;
/**
 * The maximum number of failed authentications and requests that a listener logs per second. Further failures are only
 * counted.
 */
const MAX_REFUSALS_PER_SECOND = 20;
/** The limits of the connections to a node that is unavailable. Their clients have not authenticated. */
const MAX_TURNED_AWAY = 100;
const MAX_TURNED_AWAY_REQUEST_BYTES = 4096;
const MAX_SWEEP_PERIOD_MS = 30_000;

export class Server {
  readonly stats = new ServerStats();
  readonly #options: ServerOptions;
  readonly #buffers = new BufferPool();
  readonly #memory: RequestMemory;
  readonly #requestLog: RequestLog;
  readonly #openConnectionsLog: OpenConnectionsLog;
  readonly #newcomers: TurnGate;
  readonly #fairTurns: FairTurns;
  /** Limits the memory of unsent responses; null if there is no limit. */
  readonly #unsent: UnsentResponses | null;
  readonly #listeners = new Map<string, Listener>();
  readonly #connections = new Set<ServerConnection>();
  readonly #perIp = new Map<string, number>();
  readonly #unlimited = new Set<string>();
  /** Connections that exceeded a connection rate limit. Each waits for a delay, and is then served or closed. */
  readonly #delayed = new Set<Connection>();
  /** The connection rate quotas per client address; null if there are none. */
  connectionQuota: ConnectionQuota | null = null;
  /** The number of open connections on each listener that has connection limits. */
  readonly #countPerListener = new Map<string, number>();
  /** The listeners that accept connections before {@link serve}, each with the function that begins its service. */
  readonly #unserved = new Map<Listener, (shared: ConnectionShared | null) => void>();
  /** The connections that were only accepted to be told why the node is unavailable. */
  readonly #turnedAway = new Set<ServerConnection>();
  #nextId = 1;
  #stopping = false;
  #sweep: Timer | undefined;
  #whenEmpty: (() => void) | undefined;

  constructor(options: ServerOptions) {
    this.#options = options;
    this.#requestLog = new RequestLog(options);
    const openConnections = () => this.#connections;
    this.#openConnectionsLog = new OpenConnectionsLog({ ...options, openConnections });
    this.#memory = new RequestMemory(options.limits.maxQueuedBytes ?? -1, options);
    this.#newcomers = new TurnGate(
      NEWCOMERS_PER_TURN,
      () => options.timers.yield(true),
      () => options.clock.monotonicMs(),
    );
    this.#fairTurns = new FairTurns(options);
    const { maxUnsentBytes = -1 } = options.limits;
    this.#unsent = maxUnsentBytes < 0 ? null : new UnsentResponses(maxUnsentBytes, options);
    this.#armSweep();
  }

  /**
   * Starts to listen on `address`, and returns the bound address with its actual port. Clients can connect from now on,
   * but are served only after {@link serve} is called. Throws `NetworkError` if the address is not available.
   */
  bind(name: string, address: Address, options?: ListenOptions): Address {
    const listener = this.#options.network.listen(address, options);
    this.#listeners.set(name, listener);
    return listener.address;
  }

  /** Begins to serve the connections of a listener. */
  serve(name: string, apis: HandlerTable, options: ServeOptions = {}): void {
    if (options.unlimited === true) this.#unlimited.add(name);
    const shared = this.#sharedFor(apis, options);
    const listener = this.#listeners.get(name);
    assert(listener !== undefined, `listener ${name} must be bound before it is served`);
    for (const connection of this.#turnedAway) connection.close();
    const begin = this.#unserved.get(listener);
    this.#unserved.delete(listener);
    if (begin === undefined) void this.#acceptAll(name, listener, () => shared);
    else begin(shared);
  }

  /**
   * Until {@link serve} is called, tells the clients of a listener why the node is unavailable. Such a connection is
   * never served, because the dynamic security configs are not known yet. If `reason` returns null for a new
   * connection, that connection and all later ones wait for {@link serve}.
   */
  explainUntilServed(name: string, reason: () => string | null): void {
    const listener = this.#listeners.get(name);
    assert(listener !== undefined, `listener ${name} must be bound before it accepts connections`);
    const served = new Promise<ConnectionShared | null>((resolve) => this.#unserved.set(listener, resolve));
    const tools = {
      ...this.#sharedFor(unavailableApis(""), {}),
      maxRequestBytes: MAX_TURNED_AWAY_REQUEST_BYTES,
    };
    void this.#acceptAll(name, listener, async (stream) => {
      const text = this.#unserved.has(listener) ? reason() : null;
      if (text !== null) {
        this.#turnAway(name, stream, { ...tools, apis: unavailableApis(text) });
        return null;
      }
      const shared = await served;
      if (shared === null) stream.close();
      return shared;
    });
  }

  #turnAway(listener: string, stream: Connection, shared: ConnectionShared): void {
    const connections = this.#turnedAway;
    if (connections.size >= MAX_TURNED_AWAY) connections.values().next().value!.close();
    const connection = new ServerConnection(
      stream,
      { id: this.#nextId++, listener, mayStay: isApiVersions },
      shared,
    );
    connections.add(connection);
    connection.onClose(() => connections.delete(connection));
    void connection.run();
  }

  #sharedFor(apis: HandlerTable, options: ServeOptions): ConnectionShared {
    const { clock, timers, logger, limits } = this.#options;
    const refusals = new WarningLimiter({ clock, logger }, perSecond(MAX_REFUSALS_PER_SECOND));
    // A client can choose a new id for each attempt, so the overall limit applies to repeated refusals too.
    const limited = { ...silentLogger, warn: refusals.warn.bind(refusals) };
    return {
      apis,
      login: options.login ?? null,
      name: options.name ?? null,
      clock,
      timers,
      refusals,
      repeatedRefusals: new WarningLimiter({ clock, logger: limited }, {
        repeatMs: 10_000,
        countField: "timesBefore",
      }),
      logger,
      requestLog: this.#requestLog,
      stats: this.stats,
      buffers: this.#buffers,
      unsent: this.#unsent,
      newcomers: this.#newcomers,
      memory: options.unlimited === true ? null : this.#memory,
      fairTurns: options.unlimited === true ? null : this.#fairTurns,
      maxRequestBytes: limits.maxRequestBytes,
      maxInFlight: limits.maxInFlight,
      verifyNodeClaim: this.#options.verifyNodeClaim,
      isShared: options.unlimited === true,
      ...(options.principal === undefined ? {} : { principal: options.principal }),
    };
  }

  get connections(): ReadonlySet<ServerConnection> {
    return this.#connections;
  }

  /** The open connections, without those on listeners that only the cluster's own components use. */
  get clientConnections(): ServerConnection[] {
    return [...this.#connections].filter(({ listener }) => !this.#unlimited.has(listener));
  }

  /**
   * Closes a listener. Its connections stay open by default. If `ends` is set, each connection closes after its last
   * response.
   */
  unbind(name: string, { ends }: { readonly ends: boolean }): void {
    const listener = this.#listeners.get(name);
    listener?.close();
    if (listener !== undefined) this.#unserved.get(listener)?.(null);
    this.#listeners.delete(name);
    if (!ends) return;
    for (const connection of this.#connections) if (connection.listener === name) connection.drain();
  }

  /**
   * Stops listening, completes the requests in progress, and closes. Connections still open after `graceMs` are closed
   * by force.
   */
  async stop(graceMs: number): Promise<void> {
    this.#stopping = true;
    this.#sweep?.cancel();
    this.#openConnectionsLog.close();
    this.#memory.close();
    this.#unsent?.close();
    for (const listener of this.#listeners.values()) listener.close();
    for (const stream of [...this.#delayed, ...this.#turnedAway]) stream.close();
    for (const begin of this.#unserved.values()) begin(null);
    for (const connection of this.#connections) connection.drain();
    if (this.#connections.size === 0) return;
    const emptied = new Promise<void>((resolve) => this.#whenEmpty = resolve);
    const timer = this.#options.timers.after(graceMs, () => {
      for (const connection of this.#connections) connection.close();
    });
    await emptied;
    timer.cancel();
  }

  /** `serviceOf` returns how to serve a new connection, or null if it has dealt with the connection itself. */
  async #acceptAll(
    name: string,
    listener: Listener,
    serviceOf: (stream: Connection) => ConnectionShared | Promise<ConnectionShared | null>,
  ): Promise<void> {
    const retries = new Retries(this.#options, { backoffMs: 1 });
    while (!this.#stopping) {
      try {
        const stream = await listener.accept();
        if (stream === null) return;
        // Closes a connection that arrived during shutdown, because `stop` has already closed the others.
        if (this.#stopping) return stream.close();
        retries.reset();
        await this.#newcomers.pass();
        const shared = await serviceOf(stream);
        if (shared === null) continue;
        if (!await this.#waitForRate(name, stream)) return;
        this.#admit(name, stream, shared);
      } catch (error) {
        // An accept usually fails because the process has too many open files. A retry can succeed after some
        // connections have closed.
        this.#options.logger.warn("could not accept a connection", {
          listener: name,
          reason: messageOf(error),
        });
        await retries.next();
      }
    }
  }

  /**
   * Delays a new connection if `max.connection.creation.rate` is exceeded. The listener accepts no other connection
   * during the delay. Returns false if the server stops meanwhile.
   */
  async #waitForRate(name: string, stream: Connection): Promise<boolean> {
    const { limits: { acceptRate }, clock, timers } = this.#options;
    if (acceptRate === undefined || this.#unlimited.has(name)) return true;
    const waitMs = acceptRate.take(name, clock.monotonicMs());
    if (waitMs === 0) return true;
    this.#delayed.add(stream);
    await timers.sleep(waitMs);
    this.#delayed.delete(stream);
    return !this.#stopping;
  }

  #admit(name: string, stream: Connection, shared: ConnectionShared): void {
    const { limits } = this.#options;
    const ip = stream.remote.host;
    const fromIp = (this.#perIp.get(ip) ?? 0) + 1;
    const isLimited = !this.#unlimited.has(name);
    const nowMs = this.#options.clock.monotonicMs();
    const waitMs = isLimited ? this.connectionQuota?.take(ip, nowMs) ?? 0 : 0;
    if (waitMs > 0) {
      limits.acceptRate?.giveBack(name, nowMs);
      return this.#closeAfterDelay(stream, waitMs);
    }
    const admission = isLimited
      ? admissionOf(limits, { ip, fromIp, listener: name, ...this.#countWith(name) })
      : { kind: "any" as const };
    if (admission.kind === "none") {
      this.#onRefused(stream, admission.limit);
      return stream.close();
    }
    this.#perIp.set(ip, fromIp);
    const identity = { id: this.#nextId++, listener: name };
    const connection = admission.kind === "any"
      ? new ServerConnection(stream, identity, shared)
      : this.#admitBeyondLimit(stream, identity, { shared, admission });
    this.#connections.add(connection);
    if (isLimited) this.#countPerListener.set(name, this.#countWith(name).overListener);
    if (isLimited) this.#openConnectionsLog.onOpened(fromIp);
    this.stats.connectionsOpened++;
    this.stats.connectionsOpen = this.#connections.size;
    void connection.run().then(() => this.#forget(connection, ip));
  }

  /** Counts the connections for the limit checks, including one new connection on this listener. */
  #countWith(listener: string): { readonly overListener: number; readonly count: number } {
    let count = 1;
    for (const open of this.#countPerListener.values()) count += open;
    return { overListener: (this.#countPerListener.get(listener) ?? 0) + 1, count };
  }

  #onRefused({ remote }: Connection, limit: string): void {
    this.stats.connectionsRefused++;
    this.#options.logger.warn("refused a connection", { client: `${remote.host}:${remote.port}`, limit });
  }

  /** Serves a connection that exceeds the connection limits, until its requests show whether it may stay. */
  #admitBeyondLimit(
    stream: Connection,
    identity: { readonly id: number; readonly listener: string },
    { shared, admission }: {
      readonly shared: ConnectionShared;
      readonly admission: Exclude<Admission, { kind: "any" }>;
    },
  ): ServerConnection {
    let stays = false;
    const condition = admission.kind === "replacing"
      ? { mayStayAsUser: () => stays = connection.isInternal || this.#makeRoomFor(connection, admission) }
      : { mayStay: () => stays = connection.isInternal };
    const connection: ServerConnection = new ServerConnection(stream, { ...identity, ...condition }, shared);
    const timer = this.#options.timers.after(IDENTIFICATION_TIMEOUT_MS, () => {
      if (!stays) connection.close();
    });
    connection.onClose(() => {
      timer.cancel();
      if (!stays) this.#onRefused(stream, admission.limit);
    });
    return connection;
  }

  /** Closes a connection of the user who has the most, unless that is the user of `newcomer`. Returns whether it did. */
  #makeRoomFor(newcomer: ServerConnection, { limit, listener }: Admission & { kind: "replacing" }): boolean {
    const replaced = connectionToReplace(this.stats.users.all(), {
      user: newcomer.holder,
      counts: (one) =>
        !one.isDraining &&
        (listener === null ? !this.#unlimited.has(one.listener) : one.listener === listener),
    });
    if (replaced === undefined) return false;
    this.#options.logger.warn("closed a connection of the user who has the most, to admit another user", {
      client: replaced.client,
      user: principalText(replaced.principal),
      limit,
    });
    replaced.drain();
    return true;
  }

  /**
   * Closes a connection that exceeds a quota, but only after `waitMs`. An immediate close would make its client
   * reconnect at once.
   */
  #closeAfterDelay(stream: Connection, waitMs: number): void {
    this.stats.connectionsRefused++;
    this.#delayed.add(stream);
    this.#options.timers.after(waitMs, () => {
      this.#delayed.delete(stream);
      stream.close();
    });
  }

  #forget(connection: ServerConnection, ip: string): void {
    this.#connections.delete(connection);
    const { listener } = connection;
    if (!this.#unlimited.has(listener)) {
      this.#countPerListener.set(listener, this.#countPerListener.get(listener)! - 1);
    }
    this.stats.connectionsOpen = this.#connections.size;
    const left = (this.#perIp.get(ip) ?? 1) - 1;
    if (left === 0) this.#perIp.delete(ip);
    else this.#perIp.set(ip, left);
    if (this.#connections.size === 0) this.#whenEmpty?.();
  }

  /** Starts the periodic timer that closes idle connections and frees unused pooled buffers. */
  #armSweep(): void {
    const { clock, limits } = this.#options;
    const maxIdleMs = limits.maxIdleMs <= 0 ? Infinity : limits.maxIdleMs;
    const periodMs = Math.min(Math.max(maxIdleMs / 10, 100), MAX_SWEEP_PERIOD_MS);
    this.#sweep = every(this.#options, periodMs, () => {
      this.#buffers.trim();
      this.stats.users.dropIdle(clock.monotonicMs());
      const oldest = clock.monotonicMs() - maxIdleMs;
      for (const connection of this.#connections) {
        // The idle timeout also applies to a client that is not reading its response. It does not apply while the
        // server is still handling the client's request.
        const isWaitingForClient = connection.idle || connection.isWriting;
        if (isWaitingForClient && connection.lastActiveMs < oldest) connection.close();
      }
    });
  }
}
