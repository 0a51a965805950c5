/** A client's membership in its group, in either protocol. */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { ClientOptions } from "../client_context.ts";
import type { Session } from "../session.ts";

/** Errors after which the member looks for its coordinator again. */
const COORDINATOR_TROUBLE: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
]);

export abstract class Membership {
  readonly groupId: string;
  abstract readonly memberId: string;
  /** The generation, or the member's epoch. */
  abstract readonly generation: number;
  /** Whether this member has its partitions, as far as it knows. */
  isStable = false;
  protected readonly options: ClientOptions;
  protected readonly session: Session;
  protected readonly topic: KnownTopic;

  constructor(
    options: ClientOptions,
    session: Session,
    { groupId, topic }: { readonly groupId: string; readonly topic: KnownTopic },
  ) {
    this.options = options;
    this.session = session;
    this.groupId = groupId;
    this.topic = topic;
  }

  /** The member's identity for OffsetFetch. */
  get identity(): { readonly memberId?: string; readonly memberEpoch?: number } {
    return {};
  }

  /** Joins; resolves with the partitions of this member, or with null when it has to try again. */
  abstract join(): Promise<number[] | null>;

  /** Sends a heartbeat with `partitions`; resolves with the member's new assignment, or null when it is unchanged. */
  abstract beat(partitions: readonly number[]): Promise<number[] | null>;

  abstract leave(): Promise<void>;

  /** The member is not part of the group any more. */
  abstract lose(): void;

  /** The coordinator has answered with an error. */
  onError(errorCode: number): void {
    this.options.context.note(this.options.name, "group error", errorCode);
    if (COORDINATOR_TROUBLE.has(errorCode)) this.session.forgetCoordinator();
  }

  protected onAssigned(how: string, partitions: readonly number[]): void {
    const { context, name } = this.options;
    context.note(name, how, this.generation, partitions.join(","));
    context.assignments.onAssigned(this, partitions);
  }
}
