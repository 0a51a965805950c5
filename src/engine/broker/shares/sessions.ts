/**
 * The share sessions of a broker (KIP-932), and the share partitions that they use. A member has one session on each
 * broker. The member's records are released when its session ends. A lost connection also ends the session.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import { configResourceKey, type MetadataImage } from "../../../common/metadata/image.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import type { ConnectionInfo } from "../../server/handlers.ts";
import type { Partition } from "../replica/partition.ts";
import { LedShare, type ShareServices } from "./led_share.ts";
import { type ShareConfig, shareConfigOf, shareVersion } from "./share_config.ts";

/** A request opens a share session by sending this session epoch. It closes the session by sending `CLOSE_EPOCH`. */
export const OPEN_EPOCH = 0;
export const CLOSE_EPOCH = -1;

export interface SessionPartition {
  readonly key: string;
  readonly topicId: Uuid;
  readonly index: number;
  /**
   * Whether the next response must include the partition even without records, because the partition is new or had an
   * error.
   */
  isOwed: boolean;
}

export function partitionKey(topicId: Uuid, index: number): string {
  return `${topicId}:${index}`;
}

export interface AcknowledgeResult {
  readonly topicId: Uuid;
  readonly index: number;
  readonly error: RequestError;
  /** The session epoch up to which the partition's postponed acknowledgements are stored, whatever `error` says. */
  readonly storedEpoch?: number | undefined;
}

/** Acknowledgements whose response was sent before they were stored. */
interface Postponed {
  readonly result: Promise<AcknowledgeResult>;
  /** The time of that response. */
  readonly sinceMs: number;
  /** The session epoch of their request, if the worker wants it back as `storedEpoch`. */
  readonly epoch: number | undefined;
}

/** The acknowledgements of one partition in a request; a promise while they are being stored. */
export type Acknowledging = AcknowledgeResult | Promise<AcknowledgeResult>;

export interface ShareSession {
  readonly group: SessionGroup;
  readonly memberId: string;
  readonly user: string;
  /** The partitions of the share session, keyed by {@link partitionKey}. */
  readonly partitions: Map<string, SessionPartition>;
  nextEpoch: number;
  /** Whether the member can keep its record locks at a partition's next leader. */
  followsLocks: boolean;
  /** The session's ShareFetch request that is still waiting for its response; null if there is none. */
  fetch: { finish(): void } | null;
  /** The acknowledgements whose results a later response must report, oldest first. */
  readonly postponed: Postponed[];
  /** Stops watching the connection. */
  unwatch: () => void;
}

/** The sessions and share partitions of one group on this broker. */
class SessionGroup {
  readonly groupId: string;
  /** The group's share sessions, keyed by member id. */
  readonly sessions = new Map<string, ShareSession>();
  readonly shares = new Map<Partition, LedShare>();
  /** The number of running requests that use a share partition without a session. */
  visits = 0;
  readonly #broker: ShareServices;
  readonly #onChange: () => void;
  #cached: { readonly image: MetadataImage; readonly config: ShareConfig } | null = null;

  constructor(broker: ShareServices, groupId: string, onChange: () => void) {
    this.#broker = broker;
    this.groupId = groupId;
    this.#onChange = onChange;
  }

  get config(): ShareConfig {
    const { metadata: { image }, config } = this.#broker;
    if (this.#cached?.image !== image) {
      const overrides = image.configs.get(configResourceKey(ConfigResourceType.GROUP, this.groupId));
      this.#cached = { image, config: shareConfigOf(config, overrides, shareVersion(image)) };
    }
    return this.#cached.config;
  }

  /**
   * Returns the group's share partition for a partition that this broker leads. Creates it and starts loading its state
   * if needed.
   */
  use(partition: Partition): LedShare {
    let share = this.shares.get(partition);
    if (share === undefined || share.closeIfDeposed() !== null) {
      const onClosed = () => (this.shares.delete(partition), this.#onChange());
      share = new LedShare({
        broker: this.#broker,
        groupId: this.groupId,
        partition,
        config: () => this.config,
        // A member without a session has its locks from the previous leader.
        followsLocks: (member) => this.sessions.get(member)?.followsLocks ?? true,
        onClosed,
      });
      this.shares.set(partition, share);
    }
    share.use();
    return share;
  }

  /** Ends the lingering of the group's state writes. */
  hurry(): void {
    for (const share of this.shares.values()) share.hurry();
  }
}

export class ShareSessions {
  readonly groups = new Map<string, SessionGroup>();
  readonly #broker: ShareServices;
  readonly #slots: FairSlots;

  constructor(broker: ShareServices) {
    this.#broker = broker;
    this.#slots = new FairSlots(() => broker.config.get("group.share.max.share.sessions"));
  }

  get size(): number {
    return this.#slots.taken;
  }

  /**
   * Opens a share session, or returns an error code. If the member already has a session, it is replaced and the member
   * keeps its record locks.
   */
  open(groupId: string, memberId: string, connection: ConnectionInfo): ShareSession | number {
    const before = this.groups.get(groupId)?.sessions.get(memberId);
    if (before !== undefined) this.#remove(before);
    const user = connection.principal.name;
    if (!this.#slots.admits(user)) return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
    const group = this.#group(groupId);
    const session: ShareSession = {
      group,
      memberId,
      user,
      partitions: new Map(),
      nextEpoch: 1,
      followsLocks: false,
      fetch: null,
      postponed: [],
      unwatch() {},
    };
    group.sessions.set(memberId, session);
    this.#slots.take(user);
    session.unwatch = connection.onClose(() => this.close(session));
    return this.isOpen(session) ? session : ErrorCode.SHARE_SESSION_NOT_FOUND;
  }

  /**
   * Returns the member's share session and advances its epoch. Returns an error code if there is no session or `epoch`
   * is wrong.
   */
  advance(groupId: string, memberId: string, epoch: number): ShareSession | number {
    if (epoch === OPEN_EPOCH) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    const session = this.groups.get(groupId)?.sessions.get(memberId);
    if (session === undefined) return ErrorCode.SHARE_SESSION_NOT_FOUND;
    if (epoch === CLOSE_EPOCH) return session;
    if (epoch !== session.nextEpoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    session.nextEpoch = epoch === 0x7fffffff ? 1 : epoch + 1;
    return session;
  }

  isOpen(session: ShareSession): boolean {
    return session.group.sessions.get(session.memberId) === session;
  }

  /** Ends a session and releases the member's records. */
  close(session: ShareSession): void {
    if (!this.isOpen(session)) return;
    const { group, memberId } = session;
    this.#remove(session);
    for (const share of [...group.shares.values()]) share.release(memberId);
    this.#onLeft(group);
  }

  /** Calls `use` with a loaded share partition, whether or not the group has a session. */
  async visit<T>(
    groupId: string,
    partition: Partition,
    use: (share: LedShare) => T | Promise<T>,
  ): Promise<T | RequestError> {
    if (partition.settings.writeMode.isIncomplete) {
      return { errorCode: ErrorCode.POLICY_VIOLATION, errorMessage: partition.settings.writeMode.refusal };
    }
    const group = this.#group(groupId);
    group.visits++;
    try {
      const share = group.use(partition);
      await share.loaded;
      return share.closeIfDeposed() ?? await use(share);
    } finally {
      group.visits--;
      this.#onLeft(group);
    }
  }

  /** Ends all sessions and share partitions, without storing anything. */
  closeAll(errorCode: number): void {
    for (const { sessions, shares } of [...this.groups.values()]) {
      for (const share of [...shares.values()]) share.close({ errorCode, errorMessage: null });
      for (const session of [...sessions.values()]) this.close(session);
    }
  }

  #group(groupId: string): SessionGroup {
    const group = this.groups.get(groupId) ??
      new SessionGroup(this.#broker, groupId, () => this.#dropIfUnused(groupId));
    this.groups.set(groupId, group);
    return group;
  }

  #onLeft(group: SessionGroup): void {
    if (group.sessions.size + group.visits === 0) {
      for (const share of [...group.shares.values()]) share.onIdle();
    }
    this.#dropIfUnused(group.groupId);
  }

  #remove(session: ShareSession): void {
    session.group.sessions.delete(session.memberId);
    this.#slots.release(session.user);
    session.unwatch();
    session.fetch?.finish();
  }

  #dropIfUnused(groupId: string): void {
    const group = this.groups.get(groupId);
    if (group?.sessions.size === 0 && group.shares.size + group.visits === 0) this.groups.delete(groupId);
  }
}
