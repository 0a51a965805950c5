/** How a member of a consumer or streams group gets its assignment: through heartbeats alone. */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { Membership } from "./membership.ts";

export const REBALANCE_TIMEOUT_MS = 5000;
const LEAVING_EPOCH = -1;

/** Errors after which the member has lost its partitions and joins again. */
const FENCED: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

/** The answer to a heartbeat. `assigned` is null if it does not tell the member's partitions. */
export interface Told {
  readonly errorCode: number;
  readonly memberEpoch: number;
  readonly assigned: readonly number[] | null;
}

export abstract class HeartbeatMembership extends Membership {
  /** Members choose their ids themselves, and keep them. */
  readonly memberId = `${this.options.name}-id`;
  generation = 0;
  /** Revoked partitions that the member still has, because it takes a few heartbeats to close them. */
  #closing: number[] = [];

  override get identity() {
    return { memberId: this.memberId, memberEpoch: this.generation };
  }

  async join(): Promise<number[] | null> {
    this.generation = 0;
    this.#closing = [];
    const partitions = await this.#send(0, []);
    this.isStable = partitions !== null;
    return partitions;
  }

  beat(partitions: readonly number[]): Promise<number[] | null> {
    if (this.options.prng.chance(0.4)) this.#closing = [];
    return this.#send(this.generation, [...partitions, ...this.#closing]);
  }

  async leave(): Promise<void> {
    await this.#send(LEAVING_EPOCH, []);
    this.lose();
  }

  /** Sends a heartbeat that reports `partitions`; resolves with null without a response. */
  protected abstract heartbeat(memberEpoch: number, partitions: readonly number[]): Promise<Told | null>;

  async #send(memberEpoch: number, partitions: readonly number[]): Promise<number[] | null> {
    const { assignments } = this.options.context;
    const taken = assignments.takenFrom(this, partitions);
    const isAsked = this.session.isWithCoordinator(this.groupId);
    const told = await this.heartbeat(memberEpoch, partitions);
    if (told === null) return null;
    if (told.errorCode !== ErrorCode.NONE) {
      this.onError(told.errorCode);
      return null;
    }
    // A deposed coordinator accepts heartbeats until it learns of its successor.
    if (isAsked && this.session.isWithCoordinator(this.groupId)) assignments.onAccepted(this, taken);
    this.generation = told.memberEpoch;
    const { assigned } = told;
    if (assigned === null) return null;
    this.#closing = partitions.filter((partition) => !assigned.includes(partition));
    this.onAssigned("assigned", assigned);
    return assigned && [...assigned];
  }

  override onError(errorCode: number): void {
    super.onError(errorCode);
    if (FENCED.has(errorCode)) this.lose();
  }

  lose(): void {
    this.isStable = false;
    this.generation = 0;
  }
}
