/**
 * Commits, deletes and looks up offsets in a group without members, as tools and consumers with manual assignment do.
 */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { offsetCommit } from "../../../../src/common/protocol/messages/08_offset_commit.ts";
import { offsetDelete } from "../../../../src/common/protocol/messages/47_offset_delete.ts";
import { KeptOffset, NONE } from "../../model/kept_offset.ts";
import type { Moment } from "../../model/partition_history.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import { SessionClient } from "../client.ts";
import { fetchOffsets } from "./fetch_offsets.ts";

const GROUP = "keeper";

export class OffsetKeeper extends SessionClient {
  /** By topic id and partition. */
  readonly #kept = new Map<string, KeptOffset>();
  #next = 0;

  get isSettled(): boolean {
    return this.hasProgressed;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    await this.#lookOrChange(prng.pick(context.topics.present()));
    return context.pace * prng.below(300);
  }

  async #lookOrChange(topic: KnownTopic): Promise<void> {
    const { context, prng } = this.options;
    const partition = prng.below(topic.partitions);
    const kept = this.#keptOf(topic, partition);
    const since = context.now();
    const dice = prng.next();
    const answered = dice < 0.4 || context.phase !== "faults"
      ? await this.#look(topic, partition, { kept, since })
      : await this.#change(topic, partition, { kept, since, offset: dice < 0.55 ? NONE : ++this.#next });
    if (answered) this.onProgress();
  }

  #keptOf(topic: KnownTopic, partition: number): KeptOffset {
    const { context } = this.options;
    const key = `${topic.id}-${partition}`;
    let kept = this.#kept.get(key);
    if (kept === undefined) {
      const { plan } = context.cluster;
      const mayBeLost = (since: Moment) =>
        !context.isDurable(plan) && since.powerCuts < context.now().powerCuts;
      const label = `${GROUP} ${topic.name}-${partition}`;
      kept = new KeptOffset(label, context.world.findings, { mayBeLost, since: context.now() });
      // A request to delete an offset has only the topic's name, and may arrive late.
      const former = [...topic.formerIds].map((id) => this.#kept.get(`${id}-${partition}`));
      if (former.some((one) => one?.open.has(NONE))) kept.onUnknown(NONE);
      this.#kept.set(key, kept);
    }
    return kept;
  }

  /** Looks up an offset; returns whether there was a response. */
  async #look(
    topic: KnownTopic,
    partition: number,
    { kept, since }: { readonly kept: KeptOffset; readonly since: Moment },
  ): Promise<boolean> {
    const fetched = await fetchOffsets(this.session, GROUP, { topic, partitions: [partition] });
    const offset = fetched?.offsets.get(partition);
    if (fetched === null || offset === undefined) return false;
    this.options.context.note(this.name, "looks up", `${topic.name}-${partition}`, offset);
    if (fetched.isCurrent) kept.onTold(offset, since);
    return true;
  }

  /** Commits or deletes an offset; returns whether the request was acknowledged. */
  async #change(
    topic: KnownTopic,
    partition: number,
    { kept, since, offset }: {
      readonly kept: KeptOffset;
      readonly since: Moment;
      readonly offset: number;
    },
  ): Promise<boolean> {
    const { context } = this.options;
    const isAsked = this.session.isWithCoordinator(GROUP);
    kept.onTried(offset);
    const code = offset === NONE
      ? await this.#delete(topic, partition)
      : await this.#commit(topic, partition, offset);
    context.note(this.name, "keeps", `${topic.name}-${partition}`, offset, code);
    // With no offset to delete, the coordinator writes nothing, and so would not notice that it is deposed.
    if (code === ErrorCode.NONE && (offset !== NONE || (isAsked && this.session.isWithCoordinator(GROUP)))) {
      kept.onAcked(offset, since);
      context.world.onTold("committed");
      return true;
    }
    kept.onUnknown(offset);
    this.session.forgetCoordinator();
    return false;
  }

  async #commit({ name, id }: KnownTopic, partitionIndex: number, committedOffset: number): Promise<number> {
    const partitions = [{ partitionIndex, committedOffset, committedMetadata: this.name }];
    const response = await this.session.sendToCoordinator(GROUP, offsetCommit, {
      groupId: GROUP,
      memberId: "",
      generationIdOrMemberEpoch: -1,
      topics: [{ name, topicId: id, partitions }],
    });
    return response?.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  }

  /** The API does not know topic ids. */
  async #delete({ name }: KnownTopic, partitionIndex: number): Promise<number> {
    const response = await this.session.sendToCoordinator(GROUP, offsetDelete, {
      groupId: GROUP,
      topics: [{ name, partitions: [{ partitionIndex }] }],
    });
    if (response === null || response.errorCode !== ErrorCode.NONE) return ErrorCode.UNKNOWN_SERVER_ERROR;
    return response.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  }
}
