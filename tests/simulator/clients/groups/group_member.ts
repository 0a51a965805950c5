/** A member of a consumer group: joins, takes its assignment, reads, commits, and sometimes leaves. */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../../src/common/protocol/messages/08_offset_commit.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { ClientOptions } from "../client_context.ts";
import { fetchOnce } from "../fetch_once.ts";
import { ConsumerMembership } from "./consumer_membership.ts";
import { fetchOffsets } from "./fetch_offsets.ts";
import { GroupMembership } from "./group_membership.ts";
import type { Membership } from "./membership.ts";
import { PartitionReader } from "../partition_reader.ts";
import { SessionClient } from "../client.ts";
import { StreamsMembership } from "./streams_membership.ts";

const PROTOCOLS = { classic: GroupMembership, consumer: ConsumerMembership, streams: StreamsMembership };

export class GroupMember extends SessionClient {
  readonly #topic: KnownTopic;
  readonly #membership: Membership;
  #readers: PartitionReader[] = [];
  /** The committed offsets as far as this member knows, by partition. */
  readonly #committed = new Map<number, number>();
  /**
   * Whether the member will at some point end without leaving the group, so that the session timeout must detect it.
   */
  readonly #isMortal: boolean;
  #isGone = false;

  constructor(
    options: ClientOptions,
    groupId: string,
    { topic, isMortal, protocol }: {
      readonly topic: KnownTopic;
      readonly isMortal: boolean;
      readonly protocol: keyof typeof PROTOCOLS;
    },
  ) {
    super(options);
    this.#topic = topic;
    this.#isMortal = isMortal;
    this.#membership = new PROTOCOLS[protocol](options, this.session, { groupId, topic });
  }

  /** A member without a partition has nothing to do once it knows that. */
  get isSettled(): boolean {
    const { phase } = this.options.context;
    if (this.#isGone) return true;
    if (!this.#membership.isStable) return false;
    if (phase === "healed") {
      return this.#readers.length === 0 || this.hasProgressed;
    }
    return this.#readers.every(({ partition, position, history }) =>
      position >= history.acknowledgedEnd && this.#committed.get(partition) === position
    );
  }

  /** The partitions of a topic that this member reads. */
  readsFrom(topic: KnownTopic): number[] {
    const isReading = topic === this.#topic && this.#membership.isStable && !this.#isGone;
    return isReading ? this.#readers.map(({ partition }) => partition) : [];
  }

  protected override get isBusy(): boolean {
    return super.isBusy && !this.#isGone;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    if (!this.#membership.isStable) {
      this.#readers = [];
      const partitions = await this.#membership.join();
      if (partitions !== null) await this.#takeUp(partitions);
    } else {
      await this.#work();
      this.#isGone = this.#isMortal && (context.isOver || prng.chance(0.005));
    }
    return 20 + Math.min(context.pace, 3) * prng.below(300);
  }

  /** Continues at the committed offsets. */
  async #takeUp(partitions: readonly number[]): Promise<void> {
    if (partitions.length === 0) return;
    const { context } = this.options;
    const { groupId, identity: member } = this.#membership;
    const since = context.now();
    const floors = new Map(
      partitions.map((partition) => [partition, context.offsets.floorOf(this.#key(partition))]),
    );
    const fetched = await fetchOffsets(this.session, groupId, { topic: this.#topic, partitions, member });
    if (fetched === null) return this.#membership.lose();
    for (const [partition, offset] of fetched.offsets) {
      context.note(this.name, "resumes", partition, offset);
      const floor = fetched.isCurrent ? floors.get(partition)! : -1;
      context.offsets.onFetched(this.#key(partition), offset, { floor, since });
      this.#committed.set(partition, offset);
      const place = { topic: this.#topic, partition, position: Math.max(0, offset) };
      this.#readers.push(new PartitionReader(context, this.session, place));
    }
  }

  async #work(): Promise<void> {
    const { context, prng } = this.options;
    for (const reader of this.#readers) {
      const { resets } = reader;
      await fetchOnce(this.session, [reader], {
        maxWaitMs: prng.pick([0, 50, 300]),
        maxBytes: prng.pick([300, 5000, 1_000_000]),
      });
      // The committed offset is beyond the end of a truncated log.
      if (reader.resets > resets) context.offsets.onReset(this.#key(reader.partition));
    }
    if (prng.chance(0.5)) await this.#commit();
    const partitions = await this.#membership.beat(this.#readers.map(({ partition }) => partition));
    if (partitions !== null) {
      this.#readers = this.#readers.filter(({ partition }) => partitions.includes(partition));
      const had = new Set(this.#readers.map(({ partition }) => partition));
      await this.#takeUp(partitions.filter((partition) => !had.has(partition)));
    }
    if (context.phase === "faults" && prng.chance(0.01)) await this.#membership.leave();
  }

  #key(partition: number): string {
    return `${this.#membership.groupId} ${this.#topic.name}-${partition}`;
  }

  async #commit(): Promise<void> {
    const { context } = this.options;
    const { groupId, memberId, generation } = this.#membership;
    if (this.#readers.length === 0) return;
    const since = context.now();
    const positions = this.#readers.map(({ partition, position }) => ({ partition, position }));
    for (const { partition, position } of positions) context.offsets.onTried(this.#key(partition), position);
    const response = await this.session.sendToCoordinator(groupId, offsetCommit, {
      groupId,
      memberId,
      generationIdOrMemberEpoch: generation,
      topics: [{
        name: this.#topic.name,
        topicId: this.#topic.id,
        partitions: positions.map(({ partition, position }) => ({
          partitionIndex: partition,
          committedOffset: position,
          committedMetadata: this.name,
        })),
      }],
    });
    for (const { partition, position } of response === null ? positions : []) {
      context.offsets.onUnanswered(this.#key(partition), position, generation);
    }
    for (const { partitionIndex, errorCode } of response?.topics[0]?.partitions ?? []) {
      context.note(this.name, "committed", partitionIndex, errorCode);
      if (errorCode !== ErrorCode.NONE) {
        this.#membership.onError(errorCode);
        continue;
      }
      const { position } = positions.find(({ partition }) => partition === partitionIndex)!;
      context.offsets.onAcked(this.#key(partitionIndex), position, { since, generation });
      this.#committed.set(partitionIndex, position);
      context.world.onTold("committed");
      this.onProgress();
    }
  }
}
