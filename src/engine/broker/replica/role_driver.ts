/**
 * Runs the step function in role.ts for one replica: it holds the role, the running truncation and the handover. In a
 * handover, a former leader accepts no writes and keeps its log until the new leader has copied the last records. Each
 * `Partition` owns one driver.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import type { PartitionContext } from "./partition_context.ts";
import {
  type Awaited,
  FIRST_ROLE,
  HANDOVER_MS,
  isElected,
  type Role,
  type RoleEffect,
  type RoleEvent,
  steadyRoleOf,
  stepRole,
} from "./role.ts";

/** The replica whose role is driven. */
export interface RoleOwner {
  readonly log: () => PartitionLog;
  readonly state: () => PartitionImage;
  /** Called after each step, to carry out the effects "resign" and "lead". */
  readonly onStep: (effects: readonly RoleEffect[]) => void;
  /** Called after a change of the role that the metadata has not caused. */
  readonly onLateRole: () => void;
  /** Called when a truncation has ended, before the next role begins. */
  readonly onTruncated: () => void;
}

type RoleContext = Pick<PartitionContext, "nodeId" | "clock" | "timers">;

export class RoleDriver {
  readonly #owner: RoleOwner;
  readonly #context: RoleContext;
  #role: Role = FIRST_ROLE;
  /** Resolves when the current truncation is done; null while there is none. */
  #truncation: Promise<void> | null = null;
  /** The handover in progress: `ended` resolves when `end` is called. */
  #handover: { readonly ended: Promise<void>; readonly end: () => void } | null = null;

  /** Since when the replica is elected but does not serve, on the monotonic clock; Infinity at any other time. */
  #waitingSinceMs = Infinity;

  constructor(owner: RoleOwner, context: RoleContext) {
    this.#owner = owner;
    this.#context = context;
  }

  get name(): Role["name"] {
    return this.#role.name;
  }

  /** Whether the replica is the partition's leader, even if it does not serve at the moment. */
  get isElected(): boolean {
    return isElected(steadyRoleOf(this.#role));
  }

  /** Whether the replica was elected, and still does not serve after the time that a handover may take. */
  get isHandoverOverdue(): boolean {
    return this.#waitingSinceMs !== Infinity &&
      this.#context.clock.monotonicMs() - this.#waitingSinceMs > HANDOVER_MS;
  }

  /** Whether a truncation or a repair has exclusive access to the log, which blocks other appends. */
  get isCutting(): boolean {
    return this.#role.name === "truncating";
  }

  /** Whether a repair has exclusive access to the log: see {@link pause}. */
  get isPaused(): boolean {
    return this.#role.name === "truncating" && this.#role.isPaused;
  }

  /** Whether the replica was elected, but must first compare its log end with those of the other replicas. */
  get awaitsEndCheck(): boolean {
    const role = steadyRoleOf(this.#role);
    return role.name === "checking-end" || role.name === "leading" && this.#owner.log().isShort;
  }

  /** Whether that comparison waits for all replicas, because this one led last and is now an older copy. */
  get checksRestoredReplica(): boolean {
    const role = steadyRoleOf(this.#role);
    return role.name === "checking-end" && role.isRestored;
  }

  /** The replicas for whose responses that comparison waits a limited time. */
  get ahead(): readonly Awaited[] {
    const role = steadyRoleOf(this.#role);
    return role.name === "checking-end" ? role.ahead : [];
  }

  /** Whether that comparison is repeated, because a follower has turned out to have records that the leader lacks. */
  get repeatsEndCheck(): boolean {
    const role = steadyRoleOf(this.#role);
    return role.name === "checking-end" && role.isRepeated;
  }

  /** The leader that hands over to this replica; null once its last records are copied. */
  get predecessor(): Awaited | null {
    const role = steadyRoleOf(this.#role);
    return role.name === "checking-end" ? role.predecessor : null;
  }

  /** Resolves when this former leader's successor needs it no more; null if there is no handover. */
  get handedOver(): Promise<void> | null {
    return this.#handover?.ended ?? null;
  }

  /** Called when the partition has a new state. `before` is null when the replica is opened. */
  onAssigned(before: PartitionImage | null): void {
    this.#step({ type: "assigned", before });
  }

  close(): void {
    this.#step({ type: "close" });
  }

  /** On a follower: truncates the log with `task`. A role change that arrives meanwhile is applied afterwards. */
  cut(task: () => Promise<void>): Promise<void> {
    return this.#truncate(task, false);
  }

  /** Runs `task` while this replica neither leads nor fetches, so that nothing else is appended. */
  async pause(task: () => Promise<void>): Promise<void> {
    while (this.#truncation !== null) await this.#truncation;
    if (this.name !== "closed") await this.#truncate(task, true);
  }

  async #truncate(task: () => Promise<void>, isPaused: boolean): Promise<void> {
    this.#step({ type: "truncate", isPaused });
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#truncation = promise;
    if (isPaused) this.#owner.onLateRole();
    try {
      await task();
    } finally {
      this.#truncation = null;
      resolve();
      this.#owner.onTruncated();
      this.#stepAndNotify({ type: "truncated" });
    }
  }

  /** Called when the last records of the {@link predecessor} are copied, or cannot be had. */
  onTookOver(): void {
    this.#stepAndNotify({ type: "tookOver" });
  }

  /**
   * Handles a request of the leader of `leaderEpoch` for the records from `offset` on. This replica takes no more
   * writes, even if its own metadata does not show that epoch yet.
   */
  onSuccessorAsks(leaderEpoch: number, offset: number): void {
    const known = this.#owner.state().leaderEpoch;
    if (leaderEpoch > known) this.#stepAndNotify({ type: "successorAsks", leaderEpoch });
    if (leaderEpoch >= known && offset >= this.#owner.log().logEndOffset) this.endHandover();
  }

  /** Ends the handover, if there is one. */
  endHandover(): void {
    if (this.#handover !== null) this.#step({ type: "handoverEnded" });
  }

  /** Completes the end check. `compared` lists the replicas that responded. */
  onEndChecked(compared: readonly NodeId[]): void {
    this.#stepAndNotify({ type: "endChecked", compared });
  }

  /**
   * Handles a follower that has records beyond this leader's log end.
   *
   * Returns true if this leader may have lost those records. The leader then compares its log with the other replicas
   * again, and the follower must not truncate its log in the meantime.
   */
  onFollowerAhead(id: NodeId): boolean {
    if (this.#next({ type: "followerAhead", id }).role.name === "leading") return false;
    this.#stepAndNotify({ type: "followerAhead", id });
    return true;
  }

  #next(event: RoleEvent) {
    const { isShort, integrity: { isEndProven } } = this.#owner.log();
    const { nodeId: localId, clock } = this.#context;
    const facts = { localId, state: this.#owner.state(), isEndProven, isShort, nowMs: clock.monotonicMs() };
    return stepRole(this.#role, event, facts);
  }

  #stepAndNotify(event: RoleEvent): void {
    this.#step(event);
    if (this.name !== "closed") this.#owner.onLateRole();
  }

  #step(event: RoleEvent): void {
    const { role, effects } = this.#next(event);
    this.#role = role;
    this.#waitingSinceMs = this.isElected && role.name !== "leading"
      ? Math.min(this.#waitingSinceMs, this.#context.clock.monotonicMs())
      : Infinity;
    if (effects.includes("beginHandover")) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = this.#context.timers.after(HANDOVER_MS, () => this.endHandover());
      this.#handover = { ended: promise, end: () => (timer.cancel(), resolve()) };
    } else if (effects.includes("endHandover")) {
      this.#handover?.end();
      this.#handover = null;
    }
    this.#owner.onStep(effects);
  }
}
