/**
 * Allows only SASL requests, and ApiVersions before them, on a connection until its client has authenticated. It also
 * handles re-authentication and session expiry (KIP-368), and closes a connection that does not authenticate in time.
 * The state machine `stepLogin` makes the decisions; this class connects it to the socket, the clock and the SASL
 * mechanisms.
 */

import type { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { Clock, Timer, Timers } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  saslHandshake,
  type SaslHandshakeRequest,
  type SaslHandshakeResponse,
} from "../../../common/protocol/messages/17_sasl_handshake.ts";
import { apiVersions, type ApiVersionsResponse } from "../../../common/protocol/messages/18_api_versions.ts";
import {
  saslAuthenticate,
  type SaslAuthenticateResponse,
} from "../../../common/protocol/messages/36_sasl_authenticate.ts";
import type { SaslExchange } from "../../../common/security/sasl/exchange.ts";
import {
  FIRST_LOGIN,
  type LoginEffect,
  type LoginEvent,
  type LoginRules,
  stepLogin,
} from "../../../common/security/sasl/login_state.ts";
import type { ServerConnection } from "../connection/connection.ts";
import { Call, dispatch, type Origin } from "../dispatcher.ts";
import { UNASKED } from "./login_handlers.ts";
import { type HandlerTable, NO_RESPONSE, type RequestContext } from "../handlers.ts";
import type { ServerStats } from "../stats.ts";

/** The SASL settings of a listener. */
export interface ListenerLogin extends LoginRules {
  /** The largest request before the authentication is complete, in bytes (`sasl.server.max.receive.size`). */
  readonly maxTokenBytes: number;
  /**
   * The delay of the response to a failed authentication, to slow down password guessing
   * (`connection.failed.authentication.delay.ms`).
   */
  readonly refusalDelayMs: number;
  begin(mechanism: string): SaslExchange;
}

/** The server components that a `LoginGate` depends on. */
export interface GateTools {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly stats: ServerStats;
  /** The rate-limited log of failed authentications. */
  readonly refusals: WarningLimiter;
}

/** How long a client may take to authenticate, in milliseconds. */
const LOGIN_TIMEOUT_MS = 30_000;
const EMPTY = new Uint8Array(0);

export class LoginGate {
  readonly #connection: ServerConnection;
  readonly #listener: ListenerLogin;
  readonly #tools: GateTools;
  readonly #deadline: Timer;
  #state = FIRST_LOGIN;
  #exchange: SaslExchange | null = null;
  /**
   * Why the authentication is going to fail, until that is logged. Some clients never send the message that ends it.
   */
  #failure: string | null = null;

  constructor(connection: ServerConnection, listener: ListenerLogin, tools: GateTools) {
    this.#connection = connection;
    this.#listener = listener;
    this.#tools = tools;
    this.#deadline = tools.timers.after(LOGIN_TIMEOUT_MS, () => {
      this.#report(`it timed out after ${LOGIN_TIMEOUT_MS} ms`);
      connection.close();
    });
    connection.onClose(() => {
      this.#deadline.cancel();
      if (this.#failure !== null) this.#report(this.#failure);
    });
  }

  /** Whether the client is in the middle of an authentication. */
  get isUnderWay(): boolean {
    return this.#state.phase === "exchange";
  }

  /** Dispatches a frame if the state of the authentication allows it. Throws `DecodeError` to close the connection. */
  dispatch(apis: HandlerTable, frame: ByteReader, origin: Origin): Call {
    const { phase, isBare, endsMs } = this.#state;
    if (phase === "exchange" && isBare) return this.#handleRawToken(apis, frame, origin);
    const { position } = frame;
    const apiKey = frame.readInt16();
    frame.position = position;
    const isLogin = apiKey === saslHandshake.key || apiKey === saslAuthenticate.key;
    // Fast path: the client has authenticated, and its session does not expire.
    if (isLogin || (phase === "open" && endsMs === null)) return dispatch(apis, frame, origin);
    const nowMs = origin.receivedMs;
    if (phase !== "greeting" || apiKey !== apiVersions.key) {
      const api = apis.get(apiKey)?.api.name ?? `API key ${apiKey}`;
      this.#applyEvent({ type: "request", api, nowMs });
      return dispatch(apis, frame, origin);
    }
    const call = dispatch(apis, frame, origin);
    const { errorCode } = call.result as ApiVersionsResponse;
    this.#applyEvent({ type: "versions", isServed: errorCode === ErrorCode.NONE });
    return call;
  }

  /** Handles SaslHandshake. */
  handshake(
    { mechanism }: SaslHandshakeRequest,
    { apiVersion, receivedMs }: RequestContext,
  ): SaslHandshakeResponse | Promise<SaslHandshakeResponse> {
    const effect = this.#applyEvent({ type: "handshake", mechanism, version: apiVersion, nowMs: receivedMs });
    const mechanisms = [...this.#listener.mechanisms];
    if (effect.type === "mechanisms") {
      return this.#rejectAndClose(
        { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms },
        effect.reason,
      );
    }
    if (effect.type !== "begin") return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] };
    this.#exchange = this.#listener.begin(effect.mechanism);
    if (this.#state.isBare) this.#connection.expectTokens();
    return { errorCode: ErrorCode.NONE, mechanisms };
  }

  /** Handles SaslAuthenticate. */
  async authenticate(
    token: Uint8Array,
    nowMs: number,
  ): Promise<SaslAuthenticateResponse | typeof NO_RESPONSE> {
    const effect = await this.#evaluate(token, nowMs);
    if (effect.type === "postpone") return this.#rejectAndClose(NO_RESPONSE, effect.reason);
    if (effect.type === "respond") {
      const { token, sessionMs } = effect;
      return {
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        authBytes: token,
        sessionLifetimeMs: sessionMs,
      };
    }
    if (effect.type === "refuse") {
      const errorCode = ErrorCode.SASL_AUTHENTICATION_FAILED;
      return this.#rejectAndClose(
        { errorCode, errorMessage: effect.message, authBytes: EMPTY },
        effect.reason,
      );
    }
    return UNASKED;
  }

  /**
   * Handles a raw SASL token (after SaslHandshake v0). Responds with a raw token, or closes the connection if the
   * authentication fails.
   */
  #handleRawToken(apis: HandlerTable, frame: ByteReader, origin: Origin): Call {
    const call = new Call({ ...apis.route(saslAuthenticate.key, 0)!, isRaw: true }, 0, origin);
    const token = new Uint8Array(frame.readView(frame.remaining));
    const respond = async () => {
      const effect = await this.#evaluate(token, this.#tools.clock.monotonicMs());
      if (effect.type === "respond") return { errorCode: ErrorCode.NONE, authBytes: effect.token };
      return this.#rejectAndClose(
        NO_RESPONSE,
        "reason" in effect ? effect.reason : "the request is out of sequence",
      );
    };
    call.result = respond();
    return call;
  }

  async #evaluate(token: Uint8Array, nowMs: number): Promise<LoginEffect> {
    const effect = this.#applyEvent({ type: "token", nowMs });
    if (effect.type !== "evaluate") return effect;
    const step = await this.#exchange!.step(token);
    const { clock, stats } = this.#tools;
    const decided = this.#applyEvent({
      type: "step",
      step,
      nowMs: clock.monotonicMs(),
      wallMs: clock.wallMs(),
    });
    if (step.type === "challenge") this.#failure = step.failure ?? null;
    else this.#exchange = null;
    const { phase, login } = this.#state;
    if (phase === "open" && login !== null) {
      stats.loginsAccepted++;
      this.#deadline.cancel();
      this.#connection.onLoggedIn(login.principal);
    }
    return decided;
  }

  /** Applies an event to the state of the authentication. Throws `DecodeError` to close the connection. */
  #applyEvent(event: LoginEvent): LoginEffect {
    const { state, effect } = stepLogin(this.#state, event, this.#listener);
    this.#state = state;
    if (effect.type === "close") {
      this.#tools.stats.loginsRefused++;
      throw new DecodeError(`cannot log in: ${effect.reason}`);
    }
    return effect;
  }

  /**
   * Rejects an authentication: logs it, returns `response` after a delay, and closes the connection once the response
   * is sent.
   */
  async #rejectAndClose<Body>(response: Body, reason: string): Promise<Body> {
    this.#tools.stats.loginsRefused++;
    this.#report(reason);
    // Waits one microtask, so that the connection first adds this request to its requests in progress. Otherwise
    // `drain` would find the connection idle and close it before the response is sent.
    await Promise.resolve();
    this.#connection.drain();
    await this.#tools.timers.sleep(this.#listener.refusalDelayMs);
    return response;
  }

  #report(reason: string): void {
    this.#failure = null;
    const { listener, remote } = this.#connection;
    const client = `${remote.host}:${remote.port}`;
    this.#tools.refusals.warn("a login failed", {
      client,
      listener,
      mechanism: this.#state.mechanism,
      reason,
    });
  }
}
