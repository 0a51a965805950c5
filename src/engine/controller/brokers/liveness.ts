/**
 * The active controller's decision whether a broker is alive, as a pure step function. Heartbeats, metadata fetches,
 * connection probes and gossip only supply evidence. The broker has failed in three cases:
 *
 * | failure  | evidence                                                                      | by default after |
 * | -------- | ----------------------------------------------------------------------------- | ---------------- |
 * | exited   | Its connection has closed, and its address refuses connections.               | milliseconds     |
 * | vanished | It has stopped fetching metadata, and other nodes cannot reach it either.     | a second         |
 * | expired  | It has sent no heartbeat for `broker.session.timeout.ms`, as in Kafka.        | nine seconds     |
 *
 * A firewall can refuse connections on behalf of a healthy process. A refusal therefore shows an exit only if the
 * address has accepted a connection from this controller before, or if gossip agrees.
 *
 * All times are running time, so the pauses of the controller do not count against the broker.
 */

import { assert, unreachable } from "../../../common/core/assert.ts";
import { DETECTION } from "../../../common/core/failure_detection.ts";

export type Failure = "exited" | "vanished" | "expired";

/** The evidence about one registered process of a broker. */
export interface Liveness {
  /** When the process registered, or when this controller became active. */
  readonly startMs: number;
  /** Whether the broker's node led the quorum before this controller. The voters have already given up on it. */
  readonly isFormerLeader: boolean;
  /** The last heartbeat or registration; -Infinity if this controller has received none. */
  readonly heartbeatMs: number;
  /** The last heartbeat, registration or metadata fetch; -Infinity if there was none. */
  readonly requestMs: number;
  /** When the connection of the last heartbeat closed; null while it is open. */
  readonly closedMs: number | null;
  /** Whether a refusal by the broker's address would be a change. */
  readonly hasAccepted: boolean;
  /** Whether the last probe was refused. */
  readonly isRefused: boolean;
  readonly isProbing: boolean;
  /** When the next probe is due; Infinity for none. */
  readonly probeMs: number;
  /** When gossip was last asked to ping the broker. */
  readonly pingedMs: number;
  /** When to warn if the broker is still fenced for a failure; Infinity for never. */
  readonly warningMs: number;
}

export type LivenessEvent =
  /** A deadline has passed, or a fact has changed. */
  | { readonly type: "tick" }
  | { readonly type: "heartbeat" }
  | { readonly type: "fetch" }
  | { readonly type: "closed" }
  /** The result of the effect `probe`. "unknown" is any other outcome, such as a timeout. */
  | { readonly type: "probed"; readonly result: "accepted" | "refused" | "unknown" }
  /** The controller has fenced the broker for a failure. */
  | { readonly type: "fenced" };

/** The times that follow from the configs. */
export interface LivenessTimes {
  readonly sessionMs: number;
  /** The longest time between two metadata fetches of a healthy node. */
  readonly silenceMs: number;
  /** How long the controller holds an observer's fetch that has nothing to return. */
  readonly observerWaitMs: number;
}

export interface LivenessFacts {
  readonly nowMs: number;
  readonly times: LivenessTimes;
  readonly isFenced: boolean;
  /** Whether this controller can connect to the broker's address. Its own process needs no probe. */
  readonly canProbe: boolean;
  /** Whether gossip pings the broker only on request. Voters ping each other all the time. */
  readonly needsPings: boolean;
  readonly gossip: "alive" | "dead" | "unknown";
  /** Whether several brokers are {@link isOnlyLate}. Costs a pass over all brokers. */
  readonly isOverloaded: () => boolean;
}

export type LivenessEffect =
  /** Connect to the broker's address, and report `probed`. */
  | "probe"
  /** Ask gossip to ping the broker out of turn. */
  | "ping"
  /** Fence the broker, unless {@link failureOf} is null by the time of the write. */
  | "fence"
  /** Warn that the broker has not returned. */
  | "warn";

export interface LivenessStep {
  readonly liveness: Liveness;
  readonly effects: readonly LivenessEffect[];
  /** When the next `tick` is due, unless another event comes first. An early tick does no harm. */
  readonly dueMs: number;
}

/** The evidence about a broker of which this controller has heard nothing yet. */
export function firstLiveness(nowMs: number, { isFormerLeader = false } = {}): Liveness {
  return {
    startMs: nowMs,
    isFormerLeader,
    heartbeatMs: -Infinity,
    requestMs: -Infinity,
    // The voters had a connection to the former leader, and have lost it.
    closedMs: isFormerLeader ? nowMs : null,
    hasAccepted: isFormerLeader,
    isRefused: false,
    isProbing: false,
    probeMs: nowMs,
    pingedMs: nowMs,
    warningMs: Infinity,
  };
}

export function stepLiveness(before: Liveness, event: LivenessEvent, facts: LivenessFacts): LivenessStep {
  const { nowMs, isFenced } = facts;
  let liveness = withEvidence(before, event, facts);
  const effects: LivenessEffect[] = [];
  if (nowMs >= probeDueMs(liveness, facts)) {
    effects.push("probe");
    liveness = { ...liveness, isProbing: true, probeMs: Infinity };
  }
  if (nowMs >= pingDueMs(liveness, facts)) {
    effects.push("ping");
    liveness = { ...liveness, pingedMs: nowMs };
  }
  if (nowMs >= liveness.warningMs) {
    if (isFenced) effects.push("warn");
    liveness = { ...liveness, warningMs: Infinity };
  }
  if (!isFenced && failureOf(liveness, facts) !== null) effects.push("fence");
  let failsMs = isFenced ? Infinity : Math.min(expiresMs(liveness, facts), vanishesMs(liveness, facts));
  // The broker is being fenced, or has a grace period that may end early.
  if (failsMs <= nowMs) failsMs = nowMs + DETECTION.pauseCheckMs;
  const dueMs = Math.min(
    failsMs,
    probeDueMs(liveness, facts),
    pingDueMs(liveness, facts),
    liveness.warningMs,
  );
  assert(isFenced || dueMs < Infinity, "an unfenced broker always has a deadline");
  return { liveness, effects, dueMs };
}

/** Returns how the broker has failed, or null if it may be alive. */
export function failureOf(liveness: Liveness, facts: LivenessFacts): Failure | null {
  const { nowMs, gossip } = facts;
  if (hasExited(liveness, facts)) return "exited";
  if (nowMs >= expiresMs(liveness, facts)) return "expired";
  const overdueMs = nowMs - vanishesMs(liveness, facts);
  if (overdueMs < 0) return null;
  const hasGrace = gossip === "dead" && overdueMs < DETECTION.overloadGraceMs && facts.isOverloaded();
  return hasGrace ? null : "vanished";
}

/** Whether the registered process may still be running, so that no other process may take its id. */
export function holdsId(liveness: Liveness, facts: LivenessFacts): boolean {
  return facts.nowMs < liveness.heartbeatMs + facts.times.sessionMs && !hasExited(liveness, facts);
}

/** Whether an unfenced broker is silent although nothing shows it to be unreachable. */
export function isOnlyLate(liveness: Liveness, facts: LivenessFacts): boolean {
  return !facts.isFenced && !isUnreachable(liveness, facts) && facts.nowMs >= silentMs(liveness, facts);
}

function withEvidence(before: Liveness, event: LivenessEvent, facts: LivenessFacts): Liveness {
  const { nowMs } = facts;
  switch (event.type) {
    case "tick":
      return before;
    case "heartbeat": {
      // If the address has refused although the broker is alive, a firewall has begun to refuse for it.
      const hasAccepted = before.hasAccepted && !before.isRefused;
      const probeMs = hasAccepted ? Infinity : Math.min(before.probeMs, nowMs + facts.times.sessionMs);
      return { ...before, heartbeatMs: nowMs, requestMs: nowMs, closedMs: null, hasAccepted, probeMs };
    }
    case "fetch":
      return { ...before, requestMs: nowMs };
    case "closed":
      return { ...before, closedMs: nowMs, isRefused: false, probeMs: nowMs };
    case "probed": {
      const hasAccepted = before.hasAccepted || event.result === "accepted";
      const after = { ...before, hasAccepted, isRefused: event.result === "refused", isProbing: false };
      return { ...after, probeMs: Math.min(before.probeMs, nextProbeMs(after, facts)) };
    }
    case "fenced":
      return { ...before, warningMs: nowMs + DETECTION.returnMs };
    default:
      return unreachable(event, "liveness event");
  }
}

/** Probes go on while the process may be exiting, and rarely until the address has accepted one. */
function nextProbeMs(liveness: Liveness, { nowMs, times }: LivenessFacts): number {
  const { startMs, heartbeatMs, closedMs, isRefused, hasAccepted } = liveness;
  if (!isRefused && closedMs !== null && nowMs < closedMs + DETECTION.probeMs) {
    return nowMs + Math.max(DETECTION.usualDelayMs, 3 * (nowMs - closedMs));
  }
  if (!isRefused && heartbeatMs === -Infinity && nowMs < startMs + DETECTION.probeMs) {
    return startMs + DETECTION.probeMs;
  }
  return hasAccepted ? Infinity : nowMs + times.sessionMs;
}

function probeDueMs({ probeMs, isProbing, heartbeatMs }: Liveness, facts: LivenessFacts): number {
  const mayRun = !facts.isFenced || facts.nowMs < heartbeatMs + facts.times.sessionMs;
  return facts.canProbe && mayRun && !isProbing ? probeMs : Infinity;
}

/** A broker is pinged once for each metadata fetch that it misses. */
function pingDueMs(
  { requestMs, pingedMs }: Liveness,
  { isFenced, needsPings, times }: LivenessFacts,
): number {
  if (isFenced || !needsPings) return Infinity;
  return Math.max(requestMs, pingedMs) + times.observerWaitMs + DETECTION.roundTripMs;
}

function hasExited(
  { isRefused, hasAccepted, closedMs, requestMs }: Liveness,
  { gossip }: LivenessFacts,
): boolean {
  const isConnected = closedMs === null && requestMs > -Infinity;
  return isRefused && !isConnected && (hasAccepted || gossip === "dead");
}

function expiresMs({ startMs, heartbeatMs }: Liveness, { times }: LivenessFacts): number {
  return Math.max(startMs, heartbeatMs) + times.sessionMs;
}

function vanishesMs(liveness: Liveness, facts: LivenessFacts): number {
  return isUnreachable(liveness, facts) ? silentMs(liveness, facts) : Infinity;
}

/** Gossip knows nothing of a node that was already down when this one started. Its refusal then has to do. */
function isUnreachable({ isRefused, requestMs }: Liveness, { gossip }: LivenessFacts): boolean {
  return gossip === "dead" || gossip === "unknown" && isRefused && requestMs === -Infinity;
}

/** When the broker's next request is overdue. Its first one gets more time, because it must find this controller. */
function silentMs({ requestMs, startMs, isFormerLeader }: Liveness, { times }: LivenessFacts): number {
  if (requestMs > -Infinity) return requestMs + times.silenceMs;
  return isFormerLeader ? -Infinity : startMs + 2 * times.silenceMs;
}
