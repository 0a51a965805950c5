/**
 * The broker's state machine for the SASL authentication of one connection. It takes the client's requests and the time
 * as events, and returns actions; it does no I/O. See KIP-43 (handshake), KIP-152 (SaslAuthenticate) and KIP-368
 * (re-authentication).
 *
 * An expired session is closed at its next ordinary request, not by a timer. Until then, the client may still
 * re-authenticate.
 */

import { principalText } from "../principal.ts";
import type { SaslLogin, SaslStep } from "./exchange.ts";

/**
 * The phase of the login:
 * - "greeting": the client may send SaslHandshake, or a single ApiVersions request.
 * - "handshake": the client may send only SaslHandshake.
 * - "exchange": the client sends SASL tokens.
 * - "open": the client is authenticated.
 * - "closed": the client was rejected.
 */
export type LoginPhase = "greeting" | "handshake" | "exchange" | "open" | "closed";

export interface LoginState {
  readonly phase: LoginPhase;
  /** The client's mechanism; null before the handshake. */
  readonly mechanism: string | null;
  /** Whether the client sends raw SASL tokens without a request header, as it does after SaslHandshake v0. */
  readonly isBare: boolean;
  /** The last successful login; null before the first login. A re-authentication must have the same principal. */
  readonly login: SaslLogin | null;
  /** The time by which the client must re-authenticate, in monotonic milliseconds. Null if it never has to. */
  readonly endsMs: number | null;
  /** When the client last started to re-authenticate. */
  readonly againMs: number | null;
  /**
   * The error message with which the current SASL exchange must fail, even if the credentials are valid. For example,
   * it is set if the client has changed its mechanism. Null if there is no such error.
   */
  readonly flaw: string | null;
}

export const FIRST_LOGIN: LoginState = {
  phase: "greeting",
  mechanism: null,
  isBare: false,
  login: null,
  endsMs: null,
  againMs: null,
  flaw: null,
};

/** The login rules of a listener. */
export interface LoginRules {
  readonly mechanisms: readonly string[];
  /** Returns the maximum session lifetime in milliseconds, or 0 for no limit (`connections.max.reauth.ms`). */
  maxSessionMs(mechanism: string): number;
}

export type LoginEvent =
  /** Any request other than the types below. */
  | { readonly type: "request"; readonly api: string; readonly nowMs: number }
  /** An ApiVersions request before the login. `isServed` is false if the response was an error. */
  | { readonly type: "versions"; readonly isServed: boolean }
  | {
    readonly type: "handshake";
    readonly mechanism: string;
    readonly version: number;
    readonly nowMs: number;
  }
  /** SaslAuthenticate, or a token without a request header. */
  | { readonly type: "token"; readonly nowMs: number }
  /** The mechanism's result for the last token. */
  | { readonly type: "step"; readonly step: SaslStep; readonly nowMs: number; readonly wallMs: number };

export type LoginEffect =
  /** Serve the request. */
  | { readonly type: "serve" }
  /** Respond with the enabled mechanisms, and start a SASL exchange with `mechanism`. */
  | { readonly type: "begin"; readonly mechanism: string }
  /** Pass the client's token to the SASL mechanism. */
  | { readonly type: "evaluate" }
  /**
   * Respond with a token. `sessionMs` is the lifetime of the session. It is 0 if the session never expires, or if the
   * client is not authenticated yet.
   */
  | { readonly type: "respond"; readonly token: Uint8Array; readonly sessionMs: number }
  /** Respond that the request is not allowed in this phase, but keep the connection open. */
  | { readonly type: "decline" }
  /** The chosen mechanism is not enabled: respond with the enabled mechanisms and close the connection. */
  | { readonly type: "mechanisms"; readonly reason: string }
  /** Respond with the error `message` and close the connection. `reason` is only logged. */
  | { readonly type: "refuse"; readonly message: string; readonly reason: string }
  /** Close without a response, so that the client tries again later. */
  | { readonly type: "postpone"; readonly reason: string }
  /** Close without a response, because the client has broken the protocol. */
  | { readonly type: "close"; readonly reason: string };

export interface LoginOutcome {
  readonly state: LoginState;
  readonly effect: LoginEffect;
}

/** The minimum time between two re-authentications of a connection, as in Kafka. */
const MIN_REAUTHENTICATION_INTERVAL_MS = 1_000;

/** Applies an event to the login state. Returns the new state and the action that the connection must take. */
export function stepLogin(state: LoginState, event: LoginEvent, rules: LoginRules): LoginOutcome {
  if (state.phase === "closed") return close(state, "its login already failed");
  switch (event.type) {
    case "versions":
      if (state.phase !== "greeting") {
        return close(state, "unexpected ApiVersions request during authentication");
      }
      return { state: event.isServed ? { ...state, phase: "handshake" } : state, effect: { type: "serve" } };
    case "handshake":
      return onHandshake(state, event, rules);
    case "token":
      return onToken(state);
    case "step":
      return onStep(state, event, rules);
    case "request":
      if (state.phase === "open") return serveOpen(state, event.nowMs);
      return close(state, `unexpected ${event.api} request before authentication was complete`);
  }
}

function close(state: LoginState, reason: string): LoginOutcome {
  return { state: { ...state, phase: "closed" }, effect: { type: "close", reason } };
}

function serveOpen(state: LoginState, nowMs: number): LoginOutcome {
  if (state.endsMs !== null && nowMs > state.endsMs) return close(state, "its login has expired");
  return { state, effect: { type: "serve" } };
}

function onHandshake(
  state: LoginState,
  { mechanism, version, nowMs }: LoginEvent & { type: "handshake" },
  rules: LoginRules,
): LoginOutcome {
  if (state.phase === "exchange") {
    return close(state, "unexpected SaslHandshake request during authentication");
  }
  if (state.phase === "open") {
    // Declines a re-authentication if it comes too soon after the previous one, or if the session never expires.
    const isTooSoon = state.againMs !== null && nowMs - state.againMs < MIN_REAUTHENTICATION_INTERVAL_MS;
    if (state.endsMs === null || isTooSoon) return { state, effect: { type: "decline" } };
  }
  if (!rules.mechanisms.includes(mechanism)) {
    // Logs only the start of the mechanism name, because it comes from an unauthenticated client.
    const reason = `mechanism ${JSON.stringify(mechanism.slice(0, 40))} is not enabled`;
    return { state: { ...state, phase: "closed" }, effect: { type: "mechanisms", reason } };
  }
  const isOther = state.login !== null && state.mechanism !== mechanism;
  const flaw = isOther
    ? `SASL mechanism '${mechanism}' requested by client is not supported for re-authentication of mechanism ` +
      `'${state.mechanism}'`
    : null;
  const againMs = state.login === null ? null : nowMs;
  const next = { ...state, phase: "exchange", mechanism, isBare: version === 0, againMs, flaw } as const;
  return { state: next, effect: { type: "begin", mechanism } };
}

function onToken(state: LoginState): LoginOutcome {
  if (state.phase === "open") return { state, effect: { type: "decline" } };
  if (state.phase !== "exchange") {
    return close(state, "unexpected SaslAuthenticate request before SaslHandshake");
  }
  return state.flaw === null ? { state, effect: { type: "evaluate" } } : refuse(state, state.flaw);
}

function refuse(state: LoginState, message: string, reason = message): LoginOutcome {
  return { state: { ...state, phase: "closed" }, effect: { type: "refuse", message, reason } };
}

function onStep(
  state: LoginState,
  { step, nowMs, wallMs }: LoginEvent & { type: "step" },
  rules: LoginRules,
): LoginOutcome {
  if (state.phase !== "exchange") return close(state, "unexpected SASL token");
  if (step.type === "refused") return refuse(state, step.message, step.reason);
  if (step.type === "undecided") {
    return { state: { ...state, phase: "closed" }, effect: { type: "postpone", reason: step.reason } };
  }
  if (step.type === "challenge") {
    return { state, effect: { type: "respond", token: step.token, sessionMs: 0 } };
  }
  const { login, token } = step;
  const before = state.login && principalText(state.login.principal);
  if (before !== null && before !== principalText(login.principal)) {
    return refuse(state, "Cannot change principals during re-authentication");
  }
  const maxMs = rules.maxSessionMs(state.mechanism!);
  const validMs = login.expiresAtMs === null ? null : Math.max(0, login.expiresAtMs - wallMs);
  const limits = [maxMs > 0 ? maxMs : null, validMs].filter((one) => one !== null);
  if (validMs === 0) return refuse(state, "Authentication failed: the credentials have expired");
  const sessionMs = limits.length === 0 ? 0 : Math.min(...limits);
  const endsMs = limits.length === 0 ? null : nowMs + sessionMs;
  return { state: { ...state, phase: "open", login, endsMs }, effect: { type: "respond", token, sessionMs } };
}
