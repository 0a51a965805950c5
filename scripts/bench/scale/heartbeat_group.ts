/** A consumer (KIP-848) or share group whose members send only heartbeats, so that the coordinator is measured alone. */

import type { Cluster } from "../../../src/client/cluster.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import { CoordinatorClient } from "../../../src/client/group/coordinator_client.ts";
import { consumerGroupHeartbeat } from "../../../src/common/protocol/messages/68_consumer_group_heartbeat.ts";
import { shareGroupHeartbeat } from "../../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { partitionsOf } from "../../../tests/harness/company.ts";
import { sleep } from "../peers/process.ts";

/** Just above the default assignment interval. */
const ROUND_MS = 1_100;
const MAX_ROUNDS = 120;

interface Subscription {
  /** A pattern matches all topics of the company. */
  readonly kind: "names" | "pattern" | "share";
  readonly topics: readonly string[];
}

interface Member {
  readonly memberId: string;
  readonly topics: readonly string[];
  epoch: number;
  owned: readonly { topicId: string; partitions: readonly number[] }[];
}

let groupCount = 0;

export class HeartbeatGroup {
  readonly #groupId = `members-${++groupCount}`;
  readonly #coordinator: CoordinatorClient;
  readonly #subscription: Subscription;
  readonly #members: Member[] = [];

  constructor(cluster: Cluster, subscription: Subscription) {
    this.#coordinator = new CoordinatorClient(cluster, this.#groupId, { shared: true });
    this.#subscription = subscription;
  }

  /** Adds members, and resolves when the rebalance is over. */
  async join(count: number, topics = this.#subscription.topics): Promise<void> {
    for (let index = 0; index < count; index++) {
      this.#members.push({ memberId: crypto.randomUUID(), topics, epoch: 0, owned: [] });
      await this.#beat(this.#members.at(-1)!);
    }
    await this.#settle();
  }

  /** Removes the newest members, and resolves when the rebalance is over. */
  async leave(count = this.#members.length): Promise<void> {
    for (const member of this.#members.splice(-count)) await this.#beat({ ...member, epoch: -1 });
    if (this.#members.length > 0) await this.#settle();
  }

  async #settle(): Promise<void> {
    const wanted = partitionsOf(this.#subscription.topics).length;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      await sleep(ROUND_MS);
      for (const member of this.#members) await this.#beat(member);
      const assigned = this.#members.flatMap(({ owned }) => owned.flatMap(({ partitions }) => partitions));
      if (assigned.length >= wanted && new Set(this.#members.map(({ epoch }) => epoch)).size === 1) return;
    }
    throw new Error(`the group has not settled after ${MAX_ROUNDS} heartbeats of each member`);
  }

  async #beat(member: Member): Promise<void> {
    const { kind } = this.#subscription;
    const joins = member.epoch === 0;
    const request = {
      groupId: this.#groupId,
      memberId: member.memberId,
      memberEpoch: member.epoch,
      rebalanceTimeoutMs: joins ? 300_000 : -1,
      subscribedTopicNames: joins && kind !== "pattern" ? [...member.topics] : null,
      subscribedTopicRegex: joins && kind === "pattern" ? "company.*" : null,
      topicPartitions: member.owned,
    };
    const response = await this.#coordinator.ask(
      kind === "share" ? shareGroupHeartbeat : consumerGroupHeartbeat,
      request,
    );
    mustSucceed("a heartbeat was refused", response);
    member.epoch = response.memberEpoch;
    member.owned = response.assignment?.topicPartitions ?? member.owned;
  }
}
