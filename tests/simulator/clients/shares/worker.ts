/**
 * A member of a share group. It accepts most jobs, releases and rejects some, and now and then keeps them for too long or
 * loses its connection.
 */

import type { ClientConnection } from "../../../../src/client/connection/connection.ts";
import { AcknowledgeType } from "../../../../src/engine/coordinator/share/acknowledgements.ts";
import { textOf } from "../../../../src/common/core/bytes/bytes.ts";
import { ErrorCode, errorInfo } from "../../../../src/common/protocol/error_codes.ts";
import { shareGroupHeartbeat } from "../../../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { shareFetch } from "../../../../src/common/protocol/messages/78_share_fetch.ts";
import { shareAcknowledge } from "../../../../src/common/protocol/messages/79_share_acknowledge.ts";
import { batches } from "../../../../src/common/records/batch.ts";
import { recordsOf } from "../../../../src/common/records/record.ts";
import type { Delivery, Job, Jobs } from "../../model/jobs.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import { SHARE_LOCK_MS } from "../../cluster/node_config.ts";
import { SessionClient } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import type { LeaderPlace } from "../session.ts";

const { ACCEPT, RELEASE, REJECT } = AcknowledgeType;
const CHOICES = [ACCEPT, ACCEPT, ACCEPT, ACCEPT, ACCEPT, ACCEPT, RELEASE, RELEASE, RELEASE, REJECT];
/** The clock of a leader may run a little fast. */
const SURE_LOCK_US = SHARE_LOCK_MS * 990;
/** After these errors an acknowledgement has certainly had no effect. */
const REFUSALS: ReadonlySet<number> = new Set([ErrorCode.INVALID_RECORD_STATE, ErrorCode.INVALID_REQUEST]);

interface WorkerPlan {
  readonly groupId: string;
  readonly topic: KnownTopic;
  readonly jobs: Jobs;
}

export class Worker extends SessionClient {
  readonly #plan: WorkerPlan;
  #memberEpoch = 0;
  #assigned: readonly number[] = [];
  /** The next epoch of the share session on each connection. */
  readonly #epochs = new WeakMap<ClientConnection, number>();

  constructor(options: ClientOptions, plan: WorkerPlan) {
    super(options);
    this.#plan = plan;
  }

  get isSettled(): boolean {
    return this.hasProgressed;
  }

  protected async act(): Promise<number> {
    const { prng } = this.options;
    await this.#heartbeat();
    if (this.#assigned.length === 0) return 200;
    const partition = prng.pick(this.#assigned);
    const place = await this.session.leader(this.#plan.topic, partition);
    const deliveries = place === null ? [] : await this.#fetch(place, partition);
    if (deliveries.length > 0) await this.#work(place!, deliveries);
    return prng.below(30);
  }

  async #heartbeat(): Promise<void> {
    const { groupId, topic } = this.#plan;
    const response = await this.session.sendToCoordinator(groupId, shareGroupHeartbeat, {
      groupId,
      memberId: this.name,
      memberEpoch: this.#memberEpoch,
      subscribedTopicNames: this.#memberEpoch === 0 ? [topic.name] : null,
    });
    if (response === null) return;
    if (response.errorCode === ErrorCode.NONE) {
      this.#memberEpoch = response.memberEpoch;
      this.#assigned = response.assignment?.topicPartitions.flatMap(({ partitions }) => partitions) ??
        this.#assigned;
    } else if (errorInfo(response.errorCode).retriable) this.session.forgetCoordinator();
    else this.#memberEpoch = 0;
  }

  /** The fields that all requests of a session have. */
  #sessionFields({ connection }: LeaderPlace) {
    const shareSessionEpoch = this.#epochs.get(connection) ?? 0;
    this.#epochs.set(connection, shareSessionEpoch + 1);
    return { groupId: this.#plan.groupId, memberId: this.name, shareSessionEpoch };
  }

  async #fetch(place: LeaderPlace, partition: number): Promise<Delivery[]> {
    const { context, prng } = this.options;
    const { topic, jobs } = this.#plan;
    const { scheduler } = context.world;
    const node = context.cluster.nodes.find(({ plan }) => plan.id === place.nodeId)!;
    const epochNow = () =>
      node.partitions.find((one) => one.topicId === topic.id && one.index === partition)?.leaderEpoch;
    const [askedUs, epochBefore] = [scheduler.nowUs, epochNow()];
    const others = Array.from({ length: topic.partitions }, (_, index) => index).filter((index) =>
      index !== partition
    );
    const response = await this.session.sendOn(place.connection, shareFetch, {
      ...this.#sessionFields(place),
      maxWaitMs: prng.pick([0, 300]),
      minBytes: 1,
      maxBytes: prng.pick([300, 1_000_000]),
      maxRecords: prng.pick([1, 5, 100]),
      batchSize: 5,
      shareAcquireMode: prng.below(2),
      topics: [{
        topicId: topic.id,
        partitions: [{ partitionIndex: partition, acknowledgementBatches: [] }],
      }],
      forgottenTopicsData: [{ topicId: topic.id, partitions: others }],
    });
    const answer = response?.responses[0]?.partitions[0];
    if (response?.errorCode !== ErrorCode.NONE) this.#epochs.delete(place.connection);
    if (response?.errorCode !== ErrorCode.NONE || (answer?.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) {
      context.note(this.name, "could not fetch", partition, answer?.errorCode ?? response?.errorCode ?? "");
      await this.session.onLeaderTrouble(topic, partition);
      return [];
    }
    this.onProgress();
    const records = [...batches(answer?.records ?? new Uint8Array(0))].flatMap((
      batch,
    ) => [...recordsOf(batch)]);
    const leaderEpoch = epochBefore === epochNow() ? epochBefore ?? -1 : -1;
    return records.flatMap(({ offset, value }) => {
      const range = answer!.acquiredRecords.find((one) =>
        one.firstOffset <= offset && offset <= one.lastOffset
      );
      if (range === undefined) return [];
      const job = JSON.parse(textOf(value!)!) as Job;
      const delivery = { job, partition, offset, leaderEpoch, askedUs, receivedUs: scheduler.nowUs };
      context.note(this.name, "got", job.name, partition, offset, range.deliveryCount, leaderEpoch);
      // An earlier leader may have found it due, by another clock.
      const judges = range.deliveryCount > 1 ? context.cluster.nodes : [node];
      jobs.onDelivered(delivery, Math.max(...judges.map(({ machine }) => machine.clock.latestWallMs())));
      return [delivery];
    });
  }

  async #work(place: LeaderPlace, deliveries: readonly Delivery[]): Promise<void> {
    const { context, prng, platform } = this.options;
    const { topic, jobs } = this.#plan;
    const { scheduler } = context.world;
    const isUnwell = context.phase === "faults" && prng.chance(0.1);
    if (isUnwell && prng.chance(0.5)) return place.connection.close();
    await platform.timers.sleep(prng.below(isUnwell ? 2 * SHARE_LOCK_MS : 50));
    const types = deliveries.map(() => prng.pick(CHOICES));
    const acknowledgementBatches = deliveries
      .map(({ offset }, index) => ({
        firstOffset: offset,
        lastOffset: offset,
        acknowledgeTypes: [types[index]!],
      }));
    const untilUs = scheduler.nowUs;
    const response = await this.session.sendOn(place.connection, shareAcknowledge, {
      ...this.#sessionFields(place),
      topics: [{
        topicId: topic.id,
        partitions: [{ partitionIndex: deliveries[0]!.partition, acknowledgementBatches }],
      }],
    });
    const errorCode = response?.responses[0]?.partitions[0]?.errorCode;
    context.note(this.name, "acknowledged", deliveries[0]!.job.name, types.join(""), errorCode ?? "");
    if (response !== null && response.errorCode !== ErrorCode.NONE) {
      return void this.#epochs.delete(place.connection);
    }
    if (REFUSALS.has(errorCode ?? ErrorCode.NONE)) return;
    for (const [index, delivery] of deliveries.entries()) {
      const isAccepted = types[index] === ACCEPT;
      if (isAccepted) jobs.onEnded(delivery.job.name);
      // Later, the broker also confirms records that another worker has finished.
      if (errorCode !== ErrorCode.NONE || scheduler.nowUs > delivery.askedUs + SURE_LOCK_US) continue;
      jobs.onHeld({ ...delivery, untilUs }, isAccepted ? scheduler.nowUs : null);
    }
  }
}
