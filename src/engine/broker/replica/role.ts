/**
 * The role of a replica as a pure step function. Each step takes the role, an event and the facts of the moment, and
 * returns the next role with a list of effects. The code uses no clock, timer, disk or promise.
 *
 * | role         | what it promises                                                                       |
 * | ------------ | -------------------------------------------------------------------------------------- |
 * | following    | Only a fetcher appends.                                                                |
 * | checking-end | Elected, but serves nobody until it has the records that others have beyond its end.   |
 * | leading      | Elected in the newest epoch that it has heard of, and its log lacks no last records.   |
 * | handing-over | Takes no writes, and keeps its log for its successor to copy.                          |
 * | truncating   | One task has the log to itself. The role that comes afterwards follows all events.     |
 * | closed       | Never changes again.                                                                   |
 *
 * A planned change of leader that completes in time loses no record, not even one with acks=1. The old leader goes to
 * handing-over when the metadata or a request of its successor shows the new epoch. The successor stays in checking-end
 * until it has copied the rest of the old leader's log. Neither waits longer than {@link HANDOVER_MS}. A successor from
 * outside the ISR waits for a last leader that is down too, for up to {@link AHEAD_TIMEOUT_MS}.
 *
 * The driver, which is `RoleDriver`, must follow these rules:
 * - Carry out the effects of a step in order, before the next step.
 * - Send `assigned` for each partition state, with the new state in the facts.
 * - Send one `truncated` for each `truncate`, and no second `truncate` before it.
 * - Send `handoverEnded` at most {@link HANDOVER_MS} after the effect `beginHandover`.
 * - Append as a leader only in the role leading. An append is no event, so that it stays a direct call.
 */

import { assert, unreachable } from "../../../common/core/assert.ts";
import { NO_NODE, type NodeId } from "../../../common/core/ids.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";

/** How long a planned change of leader waits for the successor to copy the old leader's last records. */
export const HANDOVER_MS = 5_000;
/**
 * How long the leader waits when it asks a follower about records beyond the leader's log end.
 *
 * The follower may never respond, for these reasons:
 * - It is the last leader, and does not come back.
 * - A starting broker already fetches, but does not serve requests yet.
 * - Kafka does not support the request.
 */
const AHEAD_TIMEOUT_MS = 10_000;

/** A replica whose response is awaited until `untilMs` on the monotonic clock. */
export interface Awaited {
  readonly id: NodeId;
  readonly untilMs: number;
  /** True if the local log is known to have all records that this replica has committed. */
  readonly hasOnlyUncommitted?: boolean;
}

interface NotElected {
  readonly name: "following" | "handing-over";
  /** The newest leader epoch in a request of another leader. The metadata of earlier epochs elects nobody. */
  readonly heardEpoch: number;
}

interface Leading {
  readonly name: "leading";
  /** The replicas whose logs were compared with the local log since the election. */
  readonly compared: readonly NodeId[];
}

interface CheckingEnd extends Omit<Leading, "name"> {
  readonly name: "checking-end";
  /** The leader that hands over to this replica, until its last records are copied. */
  readonly predecessor: Awaited | null;
  /** Whether the local log may have lost records, so that it must be compared with all other replicas. */
  readonly isEndUnverified: boolean;
  /** The replicas that probably have records beyond the local log end. The check waits for their responses. */
  readonly ahead: readonly Awaited[];
  /** Whether this replica led last, and has come back in an earlier state, for example from a disk snapshot. */
  readonly isRestored: boolean;
  /** Whether a follower has shown such records after this replica had begun to lead. */
  readonly isRepeated: boolean;
}

/** A role in which the log is not being truncated. */
export type SteadyRole = NotElected | Leading | CheckingEnd | { readonly name: "closed" };

export type Role = SteadyRole | {
  readonly name: "truncating";
  /** True for a repair, which also stops the fetcher. False if the fetcher itself truncates. */
  readonly isPaused: boolean;
  readonly next: SteadyRole;
};

export type RoleEvent =
  /** The partition has a new state. `before` is null when the replica is opened. */
  | { readonly type: "assigned"; readonly before: PartitionImage | null }
  | { readonly type: "truncate"; readonly isPaused: boolean }
  | { readonly type: "truncated" }
  /** The predecessor's last records are copied, or cannot be had. */
  | { readonly type: "tookOver" }
  /** The end check is complete; `compared` lists the replicas that responded. */
  | { readonly type: "endChecked"; readonly compared: readonly NodeId[] }
  /** A follower has records beyond the end of this leader's log. */
  | { readonly type: "followerAhead"; readonly id: NodeId }
  /** The leader of `leaderEpoch` asks for the end of the local log. */
  | { readonly type: "successorAsks"; readonly leaderEpoch: number }
  /** The successor has all records, has begun to lead, or is out of time. */
  | { readonly type: "handoverEnded" }
  | { readonly type: "close" };

export interface RoleFacts {
  readonly localId: NodeId;
  readonly state: PartitionImage;
  /** Whether the local log is known to have every record that it ever acknowledged. */
  readonly isEndProven: boolean;
  /** Whether the local log is known to lack its last records. */
  readonly isShort: boolean;
  readonly nowMs: number;
}

export type RoleEffect =
  /** Fail the requests that wait for this leader. */
  | "resign"
  /** Begin to serve as the leader. */
  | "lead"
  | "beginHandover"
  | "endHandover";

export interface RoleStep {
  readonly role: Role;
  readonly effects: readonly RoleEffect[];
}

/** The role of a replica before its first step. */
export const FIRST_ROLE: NotElected = { name: "following", heardEpoch: -1 };

export function stepRole(before: Role, event: RoleEvent, facts: RoleFacts): RoleStep {
  if (before.name === "closed") return { role: before, effects: [] };
  const role = withTruncation(before, event, settle(react(steadyRoleOf(before), event, facts), facts));
  assertInvariants(role, facts);
  return { role, effects: effectsOf(before, role) };
}

/** The role itself or, during a truncation, the role that comes afterwards. */
export function steadyRoleOf(role: Role): SteadyRole {
  return role.name === "truncating" ? role.next : role;
}

/** Whether the replica is the partition's leader, even if it does not serve at the moment. */
export function isElected(role: SteadyRole): role is Leading | CheckingEnd {
  return role.name === "leading" || role.name === "checking-end";
}

function react(role: SteadyRole, event: RoleEvent, facts: RoleFacts): SteadyRole {
  if (role.name === "closed") return role;
  switch (event.type) {
    case "assigned":
      return assigned(role, event.before, facts);
    case "truncate":
    case "truncated":
      return role;
    case "tookOver":
      return role.name === "checking-end" ? { ...role, predecessor: null } : role;
    case "endChecked":
      return isElected(role) ? endChecked(role, event.compared, facts) : role;
    case "followerAhead":
      return isElected(role) ? followerAhead(role, event.id, facts) : role;
    case "successorAsks":
      if (event.leaderEpoch <= facts.state.leaderEpoch) return role;
      if (isElected(role)) return { name: "handing-over", heardEpoch: event.leaderEpoch };
      return { ...role, heardEpoch: Math.max(role.heardEpoch, event.leaderEpoch) };
    case "handoverEnded":
      return role.name === "handing-over" ? { ...role, name: "following" } : role;
    case "close":
      return { name: "closed" };
    default:
      return unreachable(event, "role event");
  }
}

function assigned(
  role: NotElected | Leading | CheckingEnd,
  before: PartitionImage | null,
  facts: RoleFacts,
): SteadyRole {
  const { state, localId } = facts;
  if (isElected(role)) {
    if (state.leader === localId) return role;
    return isPlanned(before, state) ? { ...FIRST_ROLE, name: "handing-over" } : FIRST_ROLE;
  }
  if (state.leaderEpoch < role.heardEpoch) return role;
  if (state.leader === localId) return elected(before, facts);
  // A handover goes on through further planned changes, because the newest leader asks all in-sync replicas.
  return before?.leader === state.leader || isPlanned(before, state) ? role : FIRST_ROLE;
}

/**
 * Whether the leader changed while the old one was healthy. The controller takes a leader that has failed out of the
 * ISR, and leaves it among the replicas.
 */
export function isPlanned(before: PartitionImage | null, after: PartitionImage): before is PartitionImage {
  if (before === null || before.leader === NO_NODE || after.leader === NO_NODE) return false;
  return before.leader !== after.leader && after.leaderRecoveryState === 0 &&
    (after.isr.includes(before.leader) || !after.replicas.includes(before.leader));
}

/** Whether an election gives up the records that exist only on offline replicas. */
export function isUncleanElection(before: PartitionImage | null, state: PartitionImage): boolean {
  return state.leaderRecoveryState !== 0 && before?.lastKnownElr.includes(state.leader) === false;
}

function elected(before: PartitionImage | null, { state, isEndProven, nowMs }: RoleFacts): CheckingEnd {
  // The controller lists several last known replicas if the first of them is a restored replica.
  const others = before?.lastKnownElr.includes(state.leader) === true ? before.lastKnownElr : [];
  const passedOver = leaderPassedOver(before, state);
  return {
    name: "checking-end",
    predecessor: isPlanned(before, state) ? { id: before.leader, untilMs: nowMs + HANDOVER_MS } : null,
    isEndUnverified: state.replicas.length > 1 && !isEndProven || passedOver !== null,
    ahead: (passedOver === null ? others : [passedOver]).filter((id) => id !== state.leader).map((id) => ({
      id,
      untilMs: nowMs + AHEAD_TIMEOUT_MS,
      hasOnlyUncommitted: id === passedOver,
    })),
    isRestored: others.length > 1 && others[0] === state.leader,
    isRepeated: false,
    // The leader must not copy the records that were given up when their replica comes back.
    compared: isUncleanElection(before, state) ? state.replicas : [],
  };
}

/**
 * Returns the last leader if an eligible replica (KIP-966) is elected in its place, and null otherwise. That leader has
 * committed nothing since the replica left the ISR, but it may have acknowledged records with acks=1.
 */
function leaderPassedOver(
  before: PartitionImage | null,
  { leader, replicas }: PartitionImage,
): NodeId | null {
  if (before === null || !before.elr.includes(leader)) return null;
  const last = before.leader === NO_NODE ? before.lastKnownElr[0] : before.leader;
  return last !== undefined && last !== leader && replicas.includes(last) ? last : null;
}

function endChecked(role: Leading | CheckingEnd, responded: readonly NodeId[], { nowMs }: RoleFacts) {
  const compared = [...new Set([...role.compared, ...responded])];
  if (role.name === "leading") return { ...role, compared };
  if (role.ahead.some(({ id, untilMs }) => !responded.includes(id) && nowMs < untilMs)) return role;
  return { ...role, isEndUnverified: false, ahead: [], isRestored: false, isRepeated: false, compared };
}

function followerAhead(role: Leading | CheckingEnd, id: NodeId, { isEndProven, nowMs }: RoleFacts) {
  if (isEndProven || role.compared.includes(id)) return role;
  const ahead = [{ id, untilMs: nowMs + AHEAD_TIMEOUT_MS }];
  return {
    ...checkingEnd(role),
    isEndUnverified: true,
    ahead,
    isRepeated: true,
    compared: [...role.compared, id],
  };
}

function checkingEnd(role: Leading | CheckingEnd): CheckingEnd {
  const nothingToCheck = {
    predecessor: null,
    isEndUnverified: false,
    ahead: [],
    isRestored: false,
    isRepeated: false,
  };
  return { ...nothingToCheck, ...role, name: "checking-end" };
}

/** An elected replica leads exactly when nothing is left to check. */
function settle(role: SteadyRole, { isShort }: RoleFacts): SteadyRole {
  if (!isElected(role)) return role;
  const check = checkingEnd(role);
  const mustCheck = isShort || check.isEndUnverified || check.predecessor !== null;
  return mustCheck ? check : { name: "leading", compared: role.compared };
}

function withTruncation(before: Role, event: RoleEvent, next: SteadyRole): Role {
  if (next.name === "closed") return next;
  if (event.type === "truncate") {
    assert(before.name !== "truncating", "a log has one truncation at a time");
    assert(event.isPaused || before.name !== "leading", "a fetcher never truncates the log of a leader");
    return { name: "truncating", isPaused: event.isPaused, next };
  }
  assert(event.type !== "truncated" || before.name === "truncating", "a truncation ends once");
  return before.name === "truncating" && event.type !== "truncated" ? { ...before, next } : next;
}

function assertInvariants(role: Role, { state, localId, isShort }: RoleFacts): void {
  const steady = steadyRoleOf(role);
  if (steady.name === "closed") return;
  if (isElected(steady)) {
    assert(
      state.leader === localId,
      "only the replica that the controller has named leads or checks its end",
    );
    assert(steady.name !== "leading" || !isShort, "a log that lacks its last records does not lead");
    assert(steady.name === "leading" || steady.predecessor?.id !== localId, "nobody takes over from itself");
  } else {
    const isSuperseded = state.leaderEpoch < steady.heardEpoch;
    assert(state.leader !== localId || isSuperseded, "an elected replica gives way only to a later epoch");
  }
}

function effectsOf(before: Role, after: Role): RoleEffect[] {
  const effects: RoleEffect[] = [];
  const [wasHandingOver, isHandingOver] = [before, after].map((one) =>
    steadyRoleOf(one).name === "handing-over"
  );
  if (before.name === "leading" && after.name !== "leading") effects.push("resign");
  if (wasHandingOver !== isHandingOver) effects.push(isHandingOver ? "beginHandover" : "endHandover");
  if (before.name !== "leading" && after.name === "leading") effects.push("lead");
  return effects;
}
