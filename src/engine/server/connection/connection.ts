/**
 * One client connection. {@link RequestReader} reads the frames. This class decides when each request may start, and
 * calls its handler. {@link ResponseQueue} writes the responses in request order. Reading pauses while `maxInFlight`
 * requests are in progress, so a slow client delays only itself. {@link Obstacle} lists the other reasons for a pause.
 */

import type { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { deliver, isPending } from "../../../common/core/work/later.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import type { TurnGate } from "../../../common/core/work/turn_gate.ts";
import { LONG_TURN_MS } from "../../../common/core/work/turns.ts";
import type { Address, Connection } from "../../../common/platform/network/network.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { ANONYMOUS, type Principal } from "../../../common/security/principal.ts";
import { type NameCertificate, shakeHands } from "../access/handshake.ts";
import { type ListenerLogin, LoginGate } from "../access/login_gate.ts";
import { type NodeClaim, nodeClaimOf, type VerifyNodeClaim } from "../access/node_claim.ts";
import { type Call, dispatch, type Origin } from "../dispatcher.ts";
import { type ConnectionInfo, NO_RESPONSE, type Pushes } from "../handlers.ts";
import { CLUSTER, holderOf } from "../limits/cluster_work.ts";
import { FREE_REQUEST_BYTES } from "../limits/request_memory.ts";
import type { ResponseRoom } from "../limits/unsent_responses.ts";
import type { UserAccount } from "../user_accounts.ts";
import { ConnectionActivity } from "./connection_activity.ts";
import { type FailureTools, reportFailure, reportFault } from "./connection_failure.ts";
import type { ConnectionTimes } from "./connection_times.ts";
import type { FairTurns } from "./fair_turns.ts";
import { ReceiveBuffer } from "./receive_buffer.ts";
import { type FrameHandler, type ReaderTools, RequestReader } from "./request_reader.ts";
import { ResponseQueue, type ResponseTools } from "./response_queue.ts";

/** The maximum number of requests in progress on a connection whose client is not reading its responses fast enough. */
const MAX_IN_FLIGHT_UNREAD = 4;
/** The maximum time that a closing connection waits for an authentication in progress, in milliseconds. */
const LOGIN_GRACE_MS = 500;

/** The reason why the next request of a connection has to wait. */
type Obstacle =
  /** The limit of requests in progress is reached. */
  | "responses"
  /** A quota is exceeded. */
  | "quota"
  /** The handler of the previous request is still reading the receive buffer. */
  | "reading"
  /** Earlier requests must finish first, so that this request sees their effects. */
  | "order"
  /** Other clients are ahead in the authentication queue. */
  | "login"
  /** Other connections have used up the time budget of this event loop iteration. */
  | "turn";

/** The services that all connections of a listener share. */
export interface ConnectionShared extends ReaderTools, ResponseTools, FailureTools {
  /** The SASL settings of the listener; null if it requires no SASL authentication. */
  readonly login: ListenerLogin | null;
  /** Maps client certificates to principals; null if the listener does not authenticate clients by certificate. */
  readonly name?: NameCertificate | null;
  /**
   * Limits how many clients authenticate or disconnect in one iteration of the event loop. If omitted, there is no
   * limit.
   */
  readonly newcomers?: TurnGate;
  /** Limits how many connections are served in one iteration of the event loop. If omitted, there is no limit. */
  readonly fairTurns?: FairTurns | null;
  readonly maxRequestBytes: number;
  /** How many requests of one connection may be in progress. */
  readonly maxInFlight: number;
  /**
   * Whether each connection carries the requests of many different clients. If so, a request may start before the
   * earlier requests of its connection have finished.
   */
  readonly isShared: boolean;
  /** The principal of unauthenticated clients; ANONYMOUS unless set. */
  readonly principal?: Principal;
  readonly verifyNodeClaim?: VerifyNodeClaim | undefined;
}

export interface ConnectionIdentity {
  readonly id: number;
  readonly listener: string;
  /** Decides from the first request whether to accept the connection. By default, all connections are accepted. */
  readonly mayStay?: (firstFrame: ByteReader) => boolean;
  /** Decides whether to keep the connection, once its user is known. */
  readonly mayStayAsUser?: () => boolean;
}

export class ServerConnection implements ConnectionInfo, FrameHandler, Origin {
  readonly id: number;
  readonly listener: string;
  readonly local: Address;
  remote: Address;
  readonly sendsFiles: boolean;
  principal: Principal;
  readonly gate: LoginGate | null;
  readonly activity: ConnectionActivity;
  closed = false;
  hasEnded = false;
  /** Whether the connection will close after it has responded to the requests already started. */
  isDraining = false;
  readonly #stream: Connection;
  readonly #shared: ConnectionShared;
  readonly #times: ConnectionTimes;
  readonly #received: ReceiveBuffer;
  readonly #reader: RequestReader;
  readonly #responses: ResponseQueue;
  /**
   * The number of running requests that can make later requests wait. These running requests all have the API key
   * {@link #blockingApiKey}.
   */
  #blockingRequests = 0;
  #blockingApiKey = -1;
  /** The latest of these requests; undefined if there is none. */
  earlier: Call | undefined = undefined;
  /** The reason why the reader is waiting; null if it is not waiting. */
  #obstacle: Obstacle | null = null;
  /**
   * Set when the connection has waited in a queue and may now start its next request; null otherwise. "login" is the
   * queue of clients that are authenticating. "turn" is the queue of connections that wait for event loop time.
   */
  #granted: "login" | "turn" | null = null;
  /** Whether the client has yet to authenticate. */
  #isLoggingIn: boolean;
  /** Whether to close as soon as the client has authenticated. */
  #closesAfterLogin = false;
  /**
   * The number of handlers that are still reading the current request from the receive buffer. The request stays in the
   * buffer until they finish. `#isDropPending` is true while the request still has to be removed from the buffer.
   */
  #requestReaders = 0;
  #isDropPending = false;
  /** Whether requests of one API that arrived together are being started, and the task that runs after the last one. */
  #isPipelined = false;
  #deferred: (() => void) | null = null;
  #wakeReader: (() => void) | undefined;
  /** The throttle that a quota imposes; undefined when there is none. */
  #muted: { readonly untilMs: number; readonly timer: Timer } | undefined;
  readonly #closeTasks = new Set<() => void>();
  #onClosed: (() => void) | undefined;
  /** Undefined until the first request has arrived. */
  #nodeClaim: NodeClaim | null | undefined;
  #isInternal: boolean;
  #hasNodeSecret = false;
  #mayStay: ConnectionIdentity["mayStay"];
  #mayStayAsUser: ConnectionIdentity["mayStayAsUser"];
  /** The account of the user; null until the client has authenticated, and for the cluster's own work. */
  #account: UserAccount | null = null;
  #unsent: ResponseRoom | undefined;

  constructor(stream: Connection, identity: ConnectionIdentity, shared: ConnectionShared) {
    this.id = identity.id;
    this.#mayStay = identity.mayStay;
    this.#mayStayAsUser = identity.mayStayAsUser;
    this.#isInternal = shared.isShared;
    this.listener = identity.listener;
    this.local = stream.local;
    this.remote = stream.remote;
    this.principal = shared.principal ?? ANONYMOUS;
    this.sendsFiles = stream.writeFile !== undefined;
    this.#stream = stream;
    this.#shared = shared;
    const { login } = shared;
    const nowMs = shared.clock.monotonicMs();
    this.activity = new ConnectionActivity(nowMs);
    const times = this.#times = { nowMs, receivedMs: nowMs, lastActiveMs: nowMs };
    const received = new ReceiveBuffer(shared.buffers, login?.maxTokenBytes ?? shared.maxRequestBytes);
    this.#received = received;
    this.#reader = new RequestReader(stream, this, { received, tools: shared, times });
    this.#responses = new ResponseQueue(stream, this, { tools: shared, times });
    this.gate = login === null ? null : new LoginGate(this, login, shared);
    this.#isLoggingIn = login !== null && shared.newcomers !== undefined;
  }

  /** Serves the client until it disconnects, an error occurs, or the connection is closed. Never rejects. */
  async run(): Promise<void> {
    try {
      const { secured } = this.#stream;
      if (secured !== undefined) {
        const { timers, name = null, stats } = this.#shared;
        this.principal = await shakeHands(this.#stream, secured, { timers, name }) ?? this.principal;
        if (name !== null) stats.loginsAccepted++;
      }
      await this.#reader.run();
      if (!this.closed && !this.idle && !this.isDraining && !this.#isInternal) await this.#finishRequests();
    } catch (error) {
      this.fail(error);
    } finally {
      if (!this.closed) await this.#shared.newcomers?.pass();
      this.close();
      this.#received.release();
    }
  }

  /**
   * Starts the complete requests in the receive buffer, in order.
   *
   * Returns false if the next request must wait, for example for a quota. The caller must then await {@link room} and
   * call this method again.
   *
   * If more data follows immediately, set `isLast` to false. Finished responses are then sent later instead of now.
   */
  handleFrames(isLast = true): boolean {
    const fromMs = this.#times.nowMs;
    let isDone;
    try {
      isDone = this.#startRequests();
    } finally {
      this.#endPipelined();
    }
    if (isDone && isLast) this.#responses.flush();
    this.#shared.fairTurns?.onServed(this.#times.nowMs - fromMs);
    return isDone;
  }

  #startRequests(): boolean {
    if (this.#isDropPending && !this.closed) {
      if (this.#requestReaders > 0) return this.#waitFor("reading");
      this.#isDropPending = false;
      this.#reader.dropFrame();
    }
    // All connections share a time budget in each event loop iteration. Only the first request of this call is checked
    // against that budget. If it may start, the following requests may start too.
    let hasTurn = this.#shared.fairTurns === undefined || this.#shared.fairTurns === null;
    while (!this.closed && !this.isDraining) {
      if (this.#responses.size >= this.#maxInFlight) return this.#waitFor("responses");
      if (this.#muted !== undefined) return this.#waitFor("quota");
      if (!this.#received.nextFrame()) break;
      if (this.#nodeClaim === undefined) this.#nodeClaim = nodeClaimOf(this.#received.frame);
      if (this.#blockingRequests > 0 && !this.#mayOverlap(this.#received.frame)) {
        return this.#waitFor("order");
      }
      if (this.#isLoggingIn && !this.#mayLogIn()) return this.#waitFor("login");
      if (!hasTurn && !this.#takeTurn()) return this.#waitFor("turn");
      hasTurn = true;
      this.#granted = null;
      const { isSameApiNext } = this.#received;
      this.#isPipelined ||= isSameApiNext;
      this.#handleFrame(this.#received.frame);
      if (!isSameApiNext) this.#endPipelined();
      if (this.#requestReaders > 0) {
        this.#isDropPending = true;
        return this.#waitFor("reading");
      }
      if (this.#deferred === null) this.#reader.dropFrame();
      else this.#reader.skipFrame();
    }
    return true;
  }

  deferToLastPipelined(task: () => void): boolean {
    if (!this.#isPipelined) return false;
    if (this.#deferred === null) this.#responses.hold();
    this.#deferred = task;
    return true;
  }

  #endPipelined(): void {
    const task = this.#deferred;
    this.#deferred = null;
    this.#isPipelined = false;
    if (task === null) return;
    try {
      task();
    } finally {
      this.#responses.release(this.#onHandled(this.activity.lastApi ?? "a request"));
    }
  }

  /** Returns the time at which the work for a request has ended, and reports work that has blocked the event loop. */
  #onHandled(what: string): number {
    const handledMs = this.#shared.clock.monotonicMs();
    const tookMs = handledMs - this.#times.nowMs;
    this.#times.nowMs = handledMs;
    if (tookMs >= LONG_TURN_MS) this.#shared.timers.turns?.note(what, tookMs, handledMs);
    return handledMs;
  }

  get #maxInFlight(): number {
    const { maxInFlight } = this.#shared;
    return this.isWriting ? Math.min(maxInFlight, MAX_IN_FLIGHT_UNREAD) : maxInFlight;
  }

  /** Whether the request in `frame` may run concurrently with the unfinished earlier requests. */
  #mayOverlap(frame: ByteReader): boolean {
    const { position } = frame;
    const apiKey = frame.readInt16();
    frame.position = position;
    return apiKey === this.#blockingApiKey && this.#shared.apis.get(apiKey)?.overlap === "same";
  }

  /**
   * Whether a client that is authenticating may start a request now. If not, the connection waits in the authentication
   * queue.
   */
  #mayLogIn(): boolean {
    if (this.#granted !== null) return true;
    const turn = this.#shared.newcomers!.pass();
    void turn?.then(() => this.#grant("login"));
    return turn === null;
  }

  /**
   * Whether this iteration of the event loop has time to serve the client. If not, the connection is queued for a later
   * iteration.
   */
  #takeTurn(): boolean {
    if (this.#granted === "turn") return true;
    return (!this.activity.writesCompacted && this.#shared.fairTurns!.isCalm) || this.#queueForTurn();
  }

  #queueForTurn(): boolean {
    // Followers would take a leader that does not respond for a broken one.
    const { holder } = this;
    if (holder === CLUSTER) return true;
    const bytes = this.#received.frameLength;
    const request = {
      user: holder,
      isFirst: this.activity.requests === 0,
      isHighPriority: this.idle && bytes <= FREE_REQUEST_BYTES && !this.#received.isSameApiNext,
      compactedBytes: this.activity.writesCompacted ? bytes : 0,
    };
    return this.#shared.fairTurns!.mayServe(this.#times.nowMs, request, () => this.#grant("turn"));
  }

  /** Returns the account of the connection's current user, which changes with an authentication or impersonation. */
  #currentAccount(): UserAccount | null {
    const user = this.isLoggedIn && !this.closed ? this.holder : CLUSTER;
    if (user === (this.#account?.user ?? CLUSTER)) return this.#account;
    this.#account?.connections.delete(this);
    this.#account = user === CLUSTER ? null : this.#shared.stats.users.of(user);
    this.#account?.connections.add(this);
    return this.#account;
  }

  #admitsUser(): boolean {
    const mayStay = this.#mayStayAsUser;
    this.#mayStayAsUser = undefined;
    return mayStay?.() ?? true;
  }

  #handleFrame(frame: ByteReader): void {
    if (this.#mayStay !== undefined) {
      if (!this.#mayStay(frame)) return this.close();
      this.#mayStay = undefined;
    }
    if (this.gate === null && !this.#admitsUser()) return this.close();
    const counters = this.#currentAccount()?.counters;
    if (counters !== undefined) {
      counters.requests++;
      counters.receivedBytes += frame.remaining;
    }
    const { apis } = this.#shared;
    const startedMs = this.#times.nowMs;
    const requestBytes = frame.remaining;
    const call = this.gate === null ? dispatch(apis, frame, this) : this.gate.dispatch(apis, frame, this);
    const { result, route: { handler: { api } } } = call;
    call.startedMs = startedMs;
    call.handledMs = call.readyMs = this.#onHandled(api.name);
    const stats = this.#shared.stats.of(api);
    stats.requests++;
    stats.requestBytes += requestBytes;
    const { activity } = this;
    activity.requests++;
    activity.receivedBytes += requestBytes;
    activity.lastApi = api.name;
    if (result === NO_RESPONSE) return this.#shared.requestLog.onNoResponse(call);
    if (!isPending(result)) return this.#responses.addReady(call);
    this.#responses.add(call);
    if (!this.#shared.isShared) {
      this.#blockingRequests++;
      this.#blockingApiKey = api.key;
      this.earlier = call;
    }
    deliver(result, call);
  }

  get connection(): ConnectionInfo {
    return this;
  }

  get receivedMs(): number {
    return this.#times.receivedMs;
  }

  get loop(): Loop {
    return this.#shared;
  }

  onResponse(call: Call): void {
    if (this.closed || call.result === NO_RESPONSE) this.#shared.requestLog.onNoResponse(call);
    if (this.closed) return;
    if (this.earlier === call) this.earlier = undefined;
    if (!this.#shared.isShared && --this.#blockingRequests === 0) this.#end("order");
    this.#responses.respond(call);
  }

  /**
   * Called when a request handler has thrown `error`. Returns true, and logs the error, if the connection stays open.
   *
   * The connection must close in these cases:
   * - The request is invalid, or an authentication is in progress. Kafka does the same.
   * - The broker is shutting down. After a disconnect the client tries another broker; after an error code it would
   *   give up.
   */
  survives(error: unknown, api: Api): boolean {
    if (error instanceof DecodeError || this.isDraining || this.gate?.isUnderWay === true) return false;
    reportFault(error, api, { connection: this, tools: this.#shared });
    return true;
  }

  /** Records why the next request must wait. Always returns false, which {@link handleFrames} passes on. */
  #waitFor(obstacle: Obstacle): false {
    this.#obstacle = obstacle;
    return false;
  }

  room(): Promise<void> {
    this.#responses.flush();
    if (this.closed || this.#obstacle === null) return Promise.resolve();
    return new Promise((resolve) => this.#wakeReader = resolve);
  }

  #grant(permission: "login" | "turn"): void {
    this.#granted = permission;
    this.#end(permission);
  }

  /**
   * Called when `obstacle` no longer blocks requests. If the request reader is waiting because of this obstacle, wakes
   * the reader, which then tries again to start the next request.
   */
  #end(obstacle: Obstacle): void {
    if (this.#obstacle !== obstacle) return;
    this.#obstacle = null;
    this.#wakeReader?.();
    this.#wakeReader = undefined;
  }

  /** Called when responses were sent or dropped. */
  onResponded(): void {
    if (this.#responses.size < this.#maxInFlight) this.#end("responses");
  }

  onSent(bytes: number): void {
    this.activity.sentBytes += bytes;
    if (this.#account !== null) this.#account.counters.sentBytes += bytes;
  }

  mute(durationMs: number): void {
    const nowMs = this.#shared.clock.monotonicMs();
    const untilMs = nowMs + durationMs;
    if (this.closed || (this.#muted !== undefined && this.#muted.untilMs >= untilMs)) return;
    if (this.#account !== null) {
      this.#account.counters.throttleMs += untilMs - Math.max(nowMs, this.#muted?.untilMs ?? nowMs);
    }
    this.#muted?.timer.cancel();
    const timer = this.#shared.timers.after(durationMs, () => this.unmute());
    this.#muted = { untilMs, timer };
    this.activity.throttledUntilMs = untilMs;
  }

  /** Ends the pause that a quota has imposed, if there is one. */
  unmute(): void {
    if (this.#muted === undefined) return;
    this.#muted.timer.cancel();
    this.#muted = undefined;
    this.activity.throttledUntilMs = this.#shared.clock.monotonicMs();
    this.#end("quota");
  }

  keepRequest(): () => void {
    this.#requestReaders++;
    return () => {
      if (--this.#requestReaders === 0) this.#end("reading");
    };
  }

  onClose(task: () => void): () => void {
    if (this.hasEnded) task();
    else this.#closeTasks.add(task);
    return () => void this.#closeTasks.delete(task);
  }

  impersonate(principal: Principal, host: string): void {
    this.principal = principal;
    this.remote = { host, port: this.remote.port };
  }

  onLoggedIn(principal: Principal): void {
    // The re-authentication of a node must not give its permissions to the user whom it impersonates.
    if (this.principal.via === undefined) this.principal = principal;
    this.#isLoggingIn = false;
    this.#received.setFrameBytes(this.#shared.maxRequestBytes);
    if (this.#closesAfterLogin || !this.#admitsUser()) this.drain();
    else this.#currentAccount();
  }

  /**
   * Removes the minimum frame length, because the next frames are raw SASL tokens, which may be shorter than any
   * request.
   */
  expectTokens(): void {
    this.#received.setFrameBytes(this.#shared.login!.maxTokenBytes, 0);
  }

  /**
   * Closes the connection after responding to the requests in progress. Buffered requests that have not started are
   * dropped. An authentication in progress may finish first, because kafkajs treats a disconnect during the
   * authentication as a wrong password and never retries.
   */
  drain(): void {
    if (this.gate?.isUnderWay === true && !this.#closesAfterLogin) {
      this.#closesAfterLogin = true;
      const timer = this.#shared.timers.after(LOGIN_GRACE_MS, () => this.drain());
      this.onClose(() => timer.cancel());
      return;
    }
    this.isDraining = true;
    if (this.idle || this.hasEnded) this.close();
  }

  /** Called when the last request in progress has completed. */
  onIdle(): void {
    if (this.isDraining) this.close();
  }

  fail(error: unknown): void {
    if (this.closed) return;
    reportFailure(error, this, this.#shared);
    this.close();
  }

  /** Closes at once; responses not yet written are lost. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.#currentAccount();
    this.#muted?.timer.cancel();
    this.#stream.close();
    this.#wakeReader?.();
    this.#reader.close();
    this.#runCloseTasks();
    this.#unsent?.close();
    this.#onClosed?.();
  }

  #runCloseTasks(): void {
    this.hasEnded = true;
    this.#responses.onClientEnded();
    for (const task of this.#closeTasks) task();
    this.#closeTasks.clear();
  }

  /**
   * Completes the requests in progress after the client has closed its sending side, because it may still read their
   * responses. It is more likely gone, so requests stop waiting for records. Nodes never close only one side.
   */
  async #finishRequests(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#onClosed = resolve);
    this.isDraining = true;
    this.#runCloseTasks();
    if (!this.idle) await closed;
  }

  /** Whether the client has authenticated at least once. Always true on a listener that requires no authentication. */
  get isLoggedIn(): boolean {
    return this.gate === null || this.principal !== ANONYMOUS;
  }

  /** A claim is checked until it holds, because the registration of a new node may arrive after its first request. */
  get isInternal(): boolean {
    if (this.#isInternal || !this.#nodeClaim) return this.#isInternal;
    const holds = this.#shared.verifyNodeClaim?.(this.#nodeClaim, this) ?? false;
    this.#isInternal = holds && this.isLoggedIn;
    return holds;
  }

  get hasNodeSecret(): boolean {
    if (this.#hasNodeSecret || this.#nodeClaim?.kind !== "secret") return this.#hasNodeSecret;
    return this.#hasNodeSecret = this.#shared.verifyNodeClaim?.(this.#nodeClaim, this) ?? false;
  }

  get pushes(): Pushes {
    return this.#responses;
  }

  /** Whether no request is in progress. */
  get idle(): boolean {
    return this.#responses.size === 0;
  }

  /** Whether a response is partly sent, because the client has not read all of it. */
  get isWriting(): boolean {
    return this.#responses.isWriting;
  }

  /** The time at which bytes were last received or sent, in monotonic milliseconds. */
  get lastActiveMs(): number {
    return this.#times.lastActiveMs;
  }

  get holder(): string {
    return holderOf(this);
  }

  get unsent(): ResponseRoom | undefined {
    return this.#unsent ??= this.#shared.unsent?.roomOf(this);
  }

  get client(): string {
    return `${this.remote.host}:${this.remote.port}`;
  }
}
