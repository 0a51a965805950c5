/**
 * One member of a group that uses the classic protocol. It joins and syncs, sends heartbeats, detects rebalances and
 * its own removal, and leaves. It does not read records. KIP-62, KIP-345, KIP-394, KIP-559, KIP-800, KIP-814.
 */

import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { joinGroup } from "../../../common/protocol/messages/11_join_group.ts";
import { heartbeat } from "../../../common/protocol/messages/12_heartbeat.ts";
import { leaveGroup } from "../../../common/protocol/messages/13_leave_group.ts";
import { syncGroup } from "../../../common/protocol/messages/14_sync_group.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError, isTransient } from "../../errors.ts";
import { EVERY_MINUTE, SILENT_MS } from "../../warnings.ts";
import type { Assignments, Assignor, AssignorMember } from "../assignors/assignor.ts";
import { cooperativeStickyAssignor } from "../assignors/cooperative_sticky.ts";
import type { AssignorName } from "../assignors/names.ts";
import { rangeAssignor } from "../assignors/range.ts";
import { roundRobinAssignor } from "../assignors/round_robin.ts";
import {
  CONSUMER_PROTOCOL,
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  NO_GENERATION,
  type TopicPartitions,
  userDataOf,
} from "../consumer_protocol.ts";
import type { CoordinatorClient } from "../coordinator_client.ts";
import type { MembershipOptions } from "./options.ts";

/**
 * The callbacks that a member needs to join its group. They return the member's subscription and, if the member is the
 * group leader, compute the assignments.
 */
export interface JoinCallbacks {
  /** Returns the encoded subscription that the member offers for `assignor`. Called for each join attempt. */
  metadataFor(assignor: Assignor): Uint8Array;
  /** Called in the leader: assigns partitions to members. */
  assign(assignor: Assignor, members: readonly AssignorMember[]): Promise<Assignments>;
  /**
   * Called instead of `assign` if the group leader is a static member that has restarted. The group then keeps its
   * existing assignment (KIP-814).
   */
  watch?(members: readonly AssignorMember[]): Promise<void>;
}

/** The result of a successful join: the member's assignment in the new generation. */
export interface Joined {
  readonly assignor: Pick<Assignor, "name">;
  readonly assigned: TopicPartitions;
  readonly isLeader: boolean;
  /** The value of {@link Membership.losses} (the count of removals from the group) at the start of this generation. */
  readonly losses: number;
}

/** The interface through which a consumer uses its group membership, for both the classic and the consumer protocol. */
export interface GroupMembership extends
  Pick<
    Membership,
    | "memberId"
    | "generationId"
    | "losses"
    | "isCooperative"
    | "rejoinReason"
    | "failure"
    | "requestRejoin"
    | "join"
    | "onErrorCode"
    | "stopJoining"
    | "leave"
  > {
  /**
   * Called when the consumer has applied the last assignment, which means that it now reads exactly the assigned
   * partitions.
   */
  onReconciled?(): void;
  /** Fetches the member's current epoch from the coordinator, and stores it in {@link generationId}. */
  refreshEpoch?(): Promise<void>;
}

export interface MembershipParts {
  readonly cluster: Cluster;
  readonly coordinator: CoordinatorClient;
  readonly options: MembershipOptions;
  /**
   * Whether the consumer is still processing records. If not, the member leaves the group, so that its partitions are
   * reassigned.
   */
  readonly isAlive: () => boolean;
  /** Called when the member must join again, or has failed. */
  readonly onAttention: () => void;
  /** The member id of an earlier join; a new member has none. */
  readonly memberId?: string;
}

type JoinResponse = Decoded<typeof joinGroup.response>;

const LEAVE_TIMEOUT_MS = 5_000;
/** How long a member that is about to leave waits for the response to a pending SyncGroup request, in milliseconds. */
const SYNC_TIMEOUT_MS = 2_000;

export class Membership {
  readonly #parts: MembershipParts;
  readonly #assignors: readonly Assignor[];
  #memberId = "";
  #generationId = NO_GENERATION;
  #rejoinReason: string | null = "first join";
  #failure: Error | null = null;
  /** The timer for the next heartbeat. A leaving member reuses this field for the timeout of its pending SyncGroup. */
  #timer: Timer | null = null;
  #losses = 0;
  readonly #warnings: WarningLimiter;
  /** Since when all heartbeats have failed, on the monotonic clock; null after a success. */
  #failingSinceMs: number | null = null;
  #left = false;
  /** Whether the member has joined a generation and waits for its assignment. */
  #isSyncing = false;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
    this.#assignors = parts.options.assignors.map((one) => typeof one === "string" ? assignorOf(one) : one);
    this.#memberId = parts.memberId ?? "";
    this.#warnings = new WarningLimiter(parts.cluster.options, EVERY_MINUTE);
  }

  /** The member id; empty until the coordinator has assigned one. */
  get memberId(): string {
    return this.#memberId;
  }

  /** The member's generation; -1 if it has not joined yet, or was removed from the group. */
  get generationId(): number {
    return this.#generationId;
  }

  /**
   * How many times the member was removed from the group. After a removal, its partitions may belong to other members.
   */
  get losses(): number {
    return this.#losses;
  }

  /**
   * Whether the member keeps its partitions during a rebalance. This requires that all its assignors support
   * cooperative rebalancing (KIP-429).
   */
  get isCooperative(): boolean {
    return this.#assignors.every(({ cooperative }) => cooperative);
  }

  /** Why the member has to join again, or null. */
  get rejoinReason(): string | null {
    return this.#rejoinReason;
  }

  /** Why the member can never join again, or null. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Makes the member join again at the next opportunity. */
  requestRejoin(reason: string): void {
    if (this.#rejoinReason === null) {
      this.#parts.cluster.options.logger.debug("rejoining the group", { reason });
    }
    this.#rejoinReason ??= reason;
    this.#parts.onAttention();
  }

  /**
   * Joins the group and resolves with the member's partitions in the new generation. Throws {@link BrokerError} if the
   * group rejects the member, and `UnreachableError` if the coordinator does not respond.
   */
  async join(callbacks: JoinCallbacks): Promise<Joined> {
    this.#stopHeartbeats();
    const retries = new Retries(this.#parts.cluster.options);
    while (!this.#left) {
      this.#isSyncing = false;
      const response = await this.#sendJoin(callbacks, this.#rejoinReason);
      this.#isSyncing = this.#onJoinResponse(response);
      const joined = this.#isSyncing ? await this.#sync(callbacks, response) : null;
      if (joined !== null) {
        this.#startHeartbeats();
        return joined;
      }
      if (this.#failure !== null) throw this.#failure;
      // MEMBER_ID_REQUIRED is the normal response to the first attempt, so there is no back-off.
      if (response.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) await retries.next();
    }
    throw new NetworkError("closed", `join group "${this.#parts.options.groupId}": the member is leaving`);
  }

  /** Handles a membership error code. Other classes also call this for their own requests, such as offset commits. */
  onErrorCode(code: number): void {
    switch (code) {
      case ErrorCode.REBALANCE_IN_PROGRESS:
        return this.requestRejoin("the group is rebalancing");
      case ErrorCode.ILLEGAL_GENERATION:
        return this.#loseGeneration(code);
      case ErrorCode.UNKNOWN_MEMBER_ID:
        this.#memberId = "";
        return this.#loseGeneration(code);
      case ErrorCode.FENCED_INSTANCE_ID:
        this.#fail(code, "fenced by another member with the same group.instance.id");
    }
  }

  /**
   * Cancels a running join. Call this only before leaving the group.
   * - A pending JoinGroup is aborted at once.
   * - A pending SyncGroup gets a short time to finish, because the member still has to commit its offsets. The
   *   coordinator rejects offset commits while the group is syncing.
   */
  stopJoining(): void {
    const { coordinator, cluster } = this.#parts;
    this.#left = true;
    if (!this.#isSyncing) return coordinator.abandon("membership");
    this.#timer = cluster.options.timers.after(SYNC_TIMEOUT_MS, () => coordinator.abandon("membership"));
  }

  /** Stops the heartbeats without leaving the group: the caller sends them from now on. */
  detach(): void {
    this.#left = true;
    this.#stopHeartbeats();
  }

  /**
   * Leaves the group, so that the other members need not wait for the session timeout. Never rejects. A static member
   * only stops its heartbeats.
   */
  async leave(reason: string): Promise<void> {
    this.#left = true;
    await this.#giveUp(reason);
  }

  /** Drops the membership at once, then notifies the coordinator. */
  async #giveUp(reason: string): Promise<void> {
    this.#stopHeartbeats();
    const { coordinator, options, cluster } = this.#parts;
    const { groupId, groupInstanceId } = options;
    const memberId = this.#memberId;
    // Drops the connection first, because a JoinGroup may still be waiting on it.
    coordinator.abandon("membership");
    this.#memberId = "";
    this.#generationId = NO_GENERATION;
    // A static member sends no LeaveGroup, because it will come back with its instance id. No other member gets its
    // partitions until its session times out (KIP-345).
    if (memberId === "" || groupInstanceId !== null) return;
    try {
      await coordinator.ask(
        leaveGroup,
        { groupId, memberId, members: [{ memberId, groupInstanceId, reason }] },
        { timeoutMs: LEAVE_TIMEOUT_MS },
      );
    } catch (error) {
      cluster.options.logger.debug("could not leave the group", { groupId, reason: messageOf(error) });
    }
  }

  /**
   * Sends JoinGroup, and waits until all members have joined. This may take the whole rebalance timeout.
   *
   * The coordinator may crash during that wait, so the request is repeated after each request timeout. Repeating is
   * safe: the coordinator recognizes the member id, and responds to the latest request.
   */
  #sendJoin(callbacks: JoinCallbacks, reason: string | null): Promise<JoinResponse> {
    const { coordinator, options } = this.#parts;
    const { groupId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs } = options;
    return coordinator.ask(
      joinGroup,
      {
        groupId,
        groupInstanceId,
        sessionTimeoutMs,
        rebalanceTimeoutMs,
        memberId: this.#memberId,
        protocolType: CONSUMER_PROTOCOL,
        protocols: this.#assignors.map((assignor) => ({
          name: assignor.name,
          metadata: callbacks.metadataFor(assignor),
        })),
        reason,
      },
      { timeoutMs: rebalanceTimeoutMs },
    );
  }

  /** Handles the response to JoinGroup; returns whether the member is in a new generation. */
  #onJoinResponse(response: JoinResponse): boolean {
    const { errorCode } = response;
    switch (errorCode) {
      case ErrorCode.NONE:
        this.#memberId = response.memberId;
        this.#generationId = response.generationId;
        this.#rejoinReason = null;
        return true;
      case ErrorCode.MEMBER_ID_REQUIRED:
        this.#memberId = response.memberId;
        return false;
      case ErrorCode.REBALANCE_IN_PROGRESS:
      case ErrorCode.ILLEGAL_GENERATION:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.FENCED_INSTANCE_ID:
        this.onErrorCode(errorCode);
        return false;
      default:
        if (!errorInfo(errorCode).retriable) this.#fail(errorCode, this.#whyRefused(errorCode));
        return false;
    }
  }

  #whyRefused(code: number): string | null {
    const { sessionTimeoutMs } = this.#parts.options;
    switch (code) {
      case ErrorCode.INCONSISTENT_GROUP_PROTOCOL:
        return "the group supports none of this member's assignors: " +
          `${this.#assignors.map(({ name }) => name).join(", ")}`;
      case ErrorCode.INVALID_SESSION_TIMEOUT:
        return `the broker does not allow a session timeout of ${sessionTimeoutMs} ms`;
      case ErrorCode.GROUP_MAX_SIZE_REACHED:
        return "the group has reached its maximum size";
      default:
        return null;
    }
  }

  /**
   * Resolves with the member's own assignment, or with null if the member must join again. If the member is the leader,
   * it first sends the assignments of all members.
   */
  async #sync(callbacks: JoinCallbacks, response: JoinResponse): Promise<Joined | null> {
    const assignor = this.#assignors.find(({ name }) => name === response.protocolName);
    if (assignor === undefined) {
      this.#fail(
        ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
        `the group has chosen "${response.protocolName}", which this member did not offer`,
      );
      return null;
    }
    const { coordinator, options } = this.#parts;
    const { groupId, groupInstanceId, rebalanceTimeoutMs } = options;
    const isLeader = response.leader === response.memberId;
    const members = response.members.map(memberOf);
    const assignments = isLeader && !response.skipAssignment
      ? await callbacks.assign(assignor, members)
      : new Map<string, TopicPartitions>();
    if (response.skipAssignment) await callbacks.watch?.(members);
    const result = await coordinator.ask(
      syncGroup,
      {
        groupId,
        groupInstanceId,
        generationId: response.generationId,
        memberId: response.memberId,
        protocolType: CONSUMER_PROTOCOL,
        protocolName: assignor.name,
        assignments: [...assignments].map(([memberId, assigned]) => ({
          memberId,
          assignment: encodeAssignment(assigned, assignor.dataFor?.(memberId) ?? null),
        })),
      },
      { timeoutMs: rebalanceTimeoutMs },
    );
    if (result.errorCode === ErrorCode.NONE) {
      const assigned = this.#readAssignment(result.assignment, assignor);
      return { assignor, isLeader, losses: this.#losses, assigned };
    }
    this.onErrorCode(result.errorCode);
    if (this.#rejoinReason === null && !errorInfo(result.errorCode).retriable) {
      this.#fail(result.errorCode, null);
    }
    return null;
  }

  /**
   * Decodes this member's assignment. Invalid bytes count as an empty assignment, because the group leader may be any
   * client.
   */
  #readAssignment(bytes: Uint8Array, assignor: Assignor): TopicPartitions {
    try {
      const assigned = decodeAssignment(bytes);
      assignor.onAssignment?.(userDataOf(bytes));
      return assigned;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const { cluster, options } = this.#parts;
      cluster.options.logger.warn("the group leader sent an invalid assignment", {
        groupId: options.groupId,
        reason: error.message,
      });
      return new Map();
    }
  }

  #startHeartbeats(): void {
    if (this.#left) return;
    const { options, cluster } = this.#parts;
    this.#timer = cluster.options.timers.after(options.heartbeatIntervalMs, () => void this.#beat());
  }

  #stopHeartbeats(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #beat(): Promise<void> {
    const { coordinator, options, isAlive, cluster } = this.#parts;
    const timer = this.#timer;
    if (!isAlive()) {
      const told = this.#giveUp("poll timeout expired");
      this.#loseGeneration(ErrorCode.UNKNOWN_MEMBER_ID);
      return await told;
    }
    const { groupId, groupInstanceId, sessionTimeoutMs } = options;
    const generationId = this.#generationId;
    try {
      const { errorCode } = await coordinator.ask(
        heartbeat,
        { groupId, groupInstanceId, generationId, memberId: this.#memberId },
        { requestTimeoutMs: sessionTimeoutMs, timeoutMs: 0 },
      );
      // Ignores the response if the member has joined again meanwhile, because the response then concerns an earlier
      // generation.
      if (this.#timer !== timer || generationId !== this.#generationId) return;
      this.onErrorCode(errorCode);
      if (errorCode !== ErrorCode.NONE && this.#rejoinReason === null) {
        const refusal = new BrokerError(`group "${groupId}"`, errorCode);
        if (isTransient(refusal)) throw refusal;
        this.#fail(errorCode, null);
      }
      this.#failingSinceMs = null;
    } catch (error) {
      if (this.#timer !== timer) return;
      cluster.options.logger.debug("no response to a heartbeat", { groupId, reason: messageOf(error) });
      const nowMs = cluster.options.clock.monotonicMs();
      if (nowMs - (this.#failingSinceMs ??= nowMs) >= SILENT_MS) {
        this.#warnings.warn("the group coordinator does not respond", { reason: messageOf(error) });
      }
    }
    if (this.#generationId !== NO_GENERATION && this.#failure === null) this.#startHeartbeats();
  }

  #loseGeneration(code: number): void {
    this.#losses++;
    this.#generationId = NO_GENERATION;
    this.#stopHeartbeats();
    this.requestRejoin(`the coordinator responded with ${errorInfo(code).name}`);
  }

  #fail(code: number, detail: string | null): void {
    this.#stopHeartbeats();
    this.#failure ??= new BrokerError(`cannot join group "${this.#parts.options.groupId}"`, code, detail);
    this.#parts.onAttention();
  }
}

/**
 * Decodes one member of a JoinGroup response. If its metadata is invalid, the member is treated as subscribing to
 * nothing.
 */
function memberOf({ memberId, groupInstanceId, metadata }: JoinResponse["members"][number]): AssignorMember {
  try {
    return { memberId, groupInstanceId, subscription: decodeSubscription(metadata) };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const nothing = { topics: new Set<string>(), userData: null, owned: new Map(), rackId: null };
    return { memberId, groupInstanceId, subscription: { ...nothing, generationId: NO_GENERATION } };
  }
}

// The assignors by their names.

const assignors: Readonly<Record<AssignorName, Assignor>> = {
  range: rangeAssignor,
  roundrobin: roundRobinAssignor,
  "cooperative-sticky": cooperativeStickyAssignor,
};

function assignorOf(name: AssignorName): Assignor {
  return assignors[name];
}
