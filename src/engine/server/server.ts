/**
 * Accepts connections on the listeners of a node, and enforces the connection limits. After an accept error, the server
 * retries with a back-off. During shutdown, it completes the requests that it has already started. It also closes idle
 * connections, and owns the buffers and memory limits that its connections share.
 */

import { assert } from "../../common/core/assert.ts";
import { messageOf } from "../../common/core/errors.ts";
import { type Logger, silentLogger } from "../../common/core/logger.ts";
import { perSecond, WarningLimiter, type WarningLimiterParts } from "../../common/core/warning_limiter.ts";
import { TurnGate } from "../../common/core/work/turn_gate.ts";
import type {
  Address,
  Connection,
  Listener,
  ListenOptions,
  Network,
} from "../../common/platform/network/network.ts";
import type { Clock, Random, Timer, Timers } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { type Principal, principalText } from "../../common/security/principal.ts";
import type { VerifyNodeClaim } from "./access/node_claim.ts";
import type { AcceptRate } from "./limits/accept_rate.ts";
import { BufferPool } from "./connection/buffer_pool.ts";
import type { ConnectionQuota } from "./limits/connection_quota.ts";
import { type ConnectionShared, ServerConnection } from "./connection/connection.ts";
import { FairTurns } from "./connection/fair_turns.ts";
import type { NameCertificate } from "./access/handshake.ts";
import type { ListenerLogin } from "./access/login_gate.ts";
import { handler, HandlerTable } from "./handlers.ts";
import { RequestMemory } from "./limits/request_memory.ts";
import { ServerStats } from "./stats.ts";
import { UnsentResponses } from "./limits/unsent_responses.ts";
import { RequestLog } from "./request_log/request_log.ts";
import type { SubjectOptions } from "../../common/protocol/message_subjects.ts";
import { canonicalHost } from "../../common/security/acl/hosts.ts";
import type { HeldConnection, UserAccount } from "./user_accounts.ts";
import { EventLog } from "../../common/core/event_log.ts";
import {
  MANY_CONNECTIONS_ADVICE,
  MANY_OPEN_CONNECTIONS,
} from "../../common/protocol/own/list_connections.ts";
import { clientFieldsOf, clientKeyOf, isSluiceClient } from "./connection/connection_activity.ts";
import type { ByteReader } from "../../common/core/bytes/bytes.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { apiVersions } from "../../common/protocol/messages/18_api_versions.ts";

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
      repeatedRefusals: new WarningLimiter(
        { clock, logger: limited },
        { repeatMs: 10_000, countField: "timesBefore" },
      ),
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

// Decides which connections a server accepts after it has reached its connection limits.
//
// Other brokers must still be able to connect, or their replicas would fall out of sync. So must a user who has fewer
// connections than another. But only its requests show whose a connection is. So the server accepts a few extra
// connections, and then keeps those of brokers and those that can replace a connection of the user who has the most.

/** The number of extra connections, beyond the limits, that may wait to be identified. */
const MAX_EXTRA = 64;
/**
 * A connection that was accepted beyond the connection limits must be identified within this time, in
 * milliseconds.
 */
const IDENTIFICATION_TIMEOUT_MS = 2_000;

/** The current limits on the number of connections. */
interface AdmissionLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerIp: number;
  /** `max.connections` of one listener; unlimited by default. */
  readonly maxConnectionsOf?: (listener: string) => number;
  /** `max.connections.per.ip.overrides` by address, in the form of {@link canonicalHost}. */
  readonly perIpOverrides?: ReadonlyMap<string, number>;
}

type Admission =
  | { readonly kind: "any" }
  /** The connection is accepted only if it comes from a broker. `limit` names the config that is exceeded. */
  | { readonly kind: "broker"; readonly limit: string }
  /** As "broker", but the connection may also replace another user's connection to `listener`, or to any if null. */
  | { readonly kind: "replacing"; readonly limit: string; readonly listener: string | null }
  | { readonly kind: "none"; readonly limit: string };

/** A new connection, with the current connection counts. The counts include the new connection. */
interface NewConnection {
  readonly ip: string;
  readonly listener: string;
  /** The number of connections from the same IP address as the new connection. */
  readonly fromIp: number;
  /** The number of connections to the same listener, including the new connection. */
  readonly overListener: number;
  readonly count: number;
}

/** Decides whether a new connection is accepted, accepted on a condition, or rejected. */
export function admissionOf(limits: AdmissionLimits, one: NewConnection): Admission {
  const perIp = limits.perIpOverrides?.get(canonicalHost(one.ip)) ?? limits.maxConnectionsPerIp;
  const excess = {
    "max.connections.per.ip": one.fromIp - perIp,
    [`listener.name.${one.listener.toLowerCase()}.max.connections`]: one.overListener -
      (limits.maxConnectionsOf?.(one.listener) ?? Infinity),
    "max.connections": one.count - limits.maxConnections,
  };
  const beyond = Math.max(...Object.values(excess));
  if (beyond <= 0) return { kind: "any" };
  const limit = Object.keys(excess).find((name) => excess[name]! > 0)!;
  if (beyond > MAX_EXTRA) return { kind: "none", limit };
  if (one.fromIp > perIp) return { kind: "broker", limit };
  return { kind: "replacing", limit, listener: limit === "max.connections" ? null : one.listener };
}

/**
 * Returns the connection that gives way to a new connection of `user`: of the user who has the most, the one that has
 * been idle longest. Returns undefined if that would leave its user with fewer connections than `user`.
 */
function connectionToReplace(
  accounts: Iterable<UserAccount>,
  { user, counts }: { readonly user: string; counts(connection: HeldConnection): boolean },
): HeldConnection | undefined {
  let own = 0;
  let most: HeldConnection[] = [];
  for (const account of accounts) {
    if (account.user !== user && account.connections.size <= most.length) continue;
    const held = [...account.connections].filter(counts);
    if (account.user === user) own = held.length;
    else if (held.length > most.length) most = held;
  }
  if (most.length < own + 2) return undefined;
  const activeMs = ({ idle, lastActiveMs }: HeldConnection) => idle ? lastActiveMs : Infinity;
  return most.reduce((oldest, one) => activeMs(one) < activeMs(oldest) ? one : oldest);
}

/** A client id is known only after the first request. The delay also limits how often the connections are counted. */
const COUNT_DELAY_MS = 3_000;

interface OpenConnectionsLogParts extends WarningLimiterParts {
  readonly timers: Pick<Timers, "after">;
  readonly openConnections: () => Iterable<Pick<ServerConnection, "activity" | "remote">>;
}

/** Logs the clients that keep many connections open, as an application does that never closes its producers. */
class OpenConnectionsLog {
  readonly #parts: OpenConnectionsLogParts;
  readonly #events: EventLog;
  /** The count in the last line about each client. The next line follows when the count has doubled. */
  #logged = new Map<string, number>();
  #timer: Timer | null = null;

  constructor(parts: OpenConnectionsLogParts) {
    this.#parts = parts;
    this.#events = new EventLog(parts);
  }

  /** `fromHost` is the number of open connections from the host of the new one. */
  onOpened(fromHost: number): void {
    if (fromHost < MANY_OPEN_CONNECTIONS) return;
    this.#timer ??= this.#parts.timers.after(COUNT_DELAY_MS, () => this.#count());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #count(): void {
    this.#timer = null;
    const named = [...this.#parts.openConnections()].filter((one) =>
      one.activity.clientId !== null && !isSluiceClient(one)
    );
    const before = this.#logged;
    this.#logged = new Map();
    for (const [key, same] of Map.groupBy(named, clientKeyOf)) {
      if (same.length < MANY_OPEN_CONNECTIONS) continue;
      const logged = before.get(key) ?? 0;
      const hasDoubled = same.length >= 2 * logged;
      this.#logged.set(key, hasDoubled ? same.length : logged);
      if (!hasDoubled) continue;
      this.#events.info(
        "a client has many open connections",
        { ...clientFieldsOf(same[0]!), connections: same.length, reason: MANY_CONNECTIONS_ADVICE },
        { subject: key },
      );
    }
  }
}

// The only API of a listener whose node cannot serve yet: ApiVersions, which tells the reason.

/**
 * Kafka's response has no field for a reason, and some clients take an error code in it for a very old broker. So only
 * a client that asks for the reason gets a response. The others get no response, and wait until they time out or the
 * server closes the connection.
 */
function unavailableApis(unavailableReason: string): HandlerTable {
  const response = { errorCode: ErrorCode.BROKER_NOT_AVAILABLE, apiKeys: [], unavailableReason };
  return new HandlerTable([
    handler(apiVersions, ({ acceptsReason }) => acceptsReason ? response : new Promise<never>(() => {})),
  ]);
}

function isApiVersions(frame: ByteReader): boolean {
  const { position } = frame;
  const apiKey = frame.readInt16();
  frame.position = position;
  return apiKey === apiVersions.key;
}
