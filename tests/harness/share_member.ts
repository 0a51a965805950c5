/** A member of a share group that speaks the protocol by hand, and the queue that it works on. */

import assert from "node:assert/strict";
import { ErrorCode, errorInfo } from "../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { shareGroupHeartbeat } from "../../src/common/protocol/messages/76_share_group_heartbeat.ts";
import { shareFetch } from "../../src/common/protocol/messages/78_share_fetch.ts";
import { shareAcknowledge } from "../../src/common/protocol/messages/79_share_acknowledge.ts";
import { describeShareGroupOffsets } from "../../src/common/protocol/messages/90_describe_share_group_offsets.ts";
import type { Encodable } from "../../src/common/protocol/schema.ts";
import { batch, type TestRecord } from "./batches.ts";
import { eventually, until } from "./eventually.ts";
import { createTopic, freshTopic, produceTo, setConfigs } from "./requests.ts";
import type { WireClient } from "./wire.ts";

/** The types of acknowledgements. */
export const GAP = 0;
export const ACCEPT = 1;
export const RELEASE = 2;
export const REJECT = 3;
export const RENEW = 4;

/** Few partitions for the internal topics, and limits that allow short times. */
export const SHARE_CONFIGS = {
  "offsets.topic.num.partitions": 2,
  "share.coordinator.state.topic.num.partitions": 3,
  "group.share.min.record.lock.duration.ms": 1000,
  "group.share.assignment.interval.ms": 0,
  "group.share.min.heartbeat.interval.ms": 50,
  "group.share.min.session.timeout.ms": 100,
} as const;

export const nameOf = (errorCode: number): string => errorInfo(errorCode).name;

type Settings = Readonly<Record<string, string | number | boolean>>;

/** A topic and a share group. */
export interface Queue {
  readonly topic: string;
  readonly topicId: string;
  readonly groupId: string;
}

/** A new topic, and a group that begins at its first record and has its partitions initialized. */
export async function newQueue(
  client: WireClient,
  settings: Settings = {},
  options: Parameters<typeof createTopic>[2] = {},
): Promise<Queue> {
  const [topic, groupId] = [freshTopic("jobs"), freshTopic("workers")];
  const queue = { topic, groupId, topicId: await createTopic(client, topic, options) };
  const all = { "share.auto.offset.reset": "earliest", ...settings };
  assert.equal(await setConfigs(client, { group: groupId }, all), null);
  const member = new ShareMember(client, queue, "first");
  await member.join();
  await member.heartbeat(-1);
  return queue;
}

/** Appends one batch. A number stands for that many records. */
export async function send(
  client: WireClient,
  { topic }: Pick<Queue, "topic">,
  records: number | readonly (TestRecord | string)[],
): Promise<void> {
  const list = typeof records === "number"
    ? Array.from({ length: records }, (_, index) => `job ${index}`)
    : records;
  await produceTo(client, { topic }, batch(list));
}

/** The start offset and the lag of partition 0. */
export async function progressOf(client: WireClient, { groupId, topic }: Queue): Promise<[number, number]> {
  const topics = [{ topicName: topic, partitions: [0] }];
  const { groups } = await client.send(describeShareGroupOffsets, 1, { groups: [{ groupId, topics }] });
  const { startOffset, lag } = groups[0]!.topics[0]!.partitions[0]!;
  return [startOffset, lag];
}

/** First offset, last offset, and one type for all or one for each. */
export type Acknowledgement = readonly [first: number, last: number, ...types: number[]];

type FetchFields = Partial<Encodable<typeof shareFetch.request>> & {
  readonly acknowledge?: readonly Acknowledgement[];
};

export class ShareMember {
  readonly client: WireClient;
  readonly queue: Queue;
  readonly memberId: string;
  memberEpoch = 0;
  sessionEpoch = 0;
  /** The partitions of the queue's topic in its last assignment. */
  assigned: readonly number[] = [];

  constructor(client: WireClient, queue: Queue, memberId = "one") {
    this.client = client;
    this.queue = queue;
    this.memberId = memberId;
  }

  async heartbeat(memberEpoch = this.memberEpoch, topics = memberEpoch === 0 ? [this.queue.topic] : null) {
    const { queue: { groupId, topicId }, memberId } = this;
    const request = { groupId, memberId, memberEpoch, subscribedTopicNames: topics };
    const response = await this.client.send(shareGroupHeartbeat, 1, request);
    if (response.errorCode === ErrorCode.NONE) this.memberEpoch = Math.max(0, response.memberEpoch);
    const assigned = response.assignment?.topicPartitions.filter((one) => one.topicId === topicId);
    this.assigned = assigned?.flatMap(({ partitions }) => partitions).sort() ?? this.assigned;
    return response;
  }

  /** Sends heartbeats until it has partitions. */
  async join(): Promise<void> {
    await this.client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: [this.queue.groupId] });
    await until(async () => (await this.heartbeat(), this.assigned.length > 0), "an assignment");
  }

  /** One ShareFetch of partition 0; it does not wait unless told. */
  async fetchOnce({ acknowledge = [], ...fields }: FetchFields = {}) {
    const { queue: { groupId }, memberId } = this;
    return await this.client.send(shareFetch, 2, {
      groupId,
      memberId,
      shareSessionEpoch: fields.shareSessionEpoch ?? this.sessionEpoch++,
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: 1 << 20,
      maxRecords: 500,
      batchSize: 500,
      forgottenTopicsData: [],
      topics: this.#topics(acknowledge),
      ...fields,
    });
  }

  /** The ranges that one ShareFetch acquires, as `FIRST-LAST#DELIVERY_COUNT`. */
  async poll(fields: FetchFields = {}): Promise<string[]> {
    const { errorCode, responses } = await this.fetchOnce(fields);
    const partitions = responses.flatMap((topic) => topic.partitions);
    for (
      const code of [errorCode, ...partitions.flatMap((one) => [one.errorCode, one.acknowledgeErrorCode])]
    ) {
      assert.equal(nameOf(code), "NONE");
    }
    return partitions.flatMap(({ acquiredRecords }) => acquiredRecords)
      .map(({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset}#${deliveryCount}`);
  }

  /** Polls until it gets records. */
  async take(fields: FetchFields = {}): Promise<string[]> {
    let ranges: string[] = [];
    await eventually(async () => {
      ranges = await this.poll({ maxWaitMs: 1000, ...fields });
      assert.notDeepEqual(ranges, [], "no records came");
    }, 30_000);
    return ranges;
  }

  /** The name of the error of the request, or else of its partition. */
  async acknowledge(
    acknowledgements: readonly Acknowledgement[],
    { reason = null, ...fields }: Partial<Encodable<typeof shareAcknowledge.request>> & {
      reason?: string | null;
    } = {},
  ): Promise<string> {
    const { queue: { groupId }, memberId } = this;
    const { errorCode, responses } = await this.client.send(shareAcknowledge, 2, {
      groupId,
      memberId,
      shareSessionEpoch: fields.shareSessionEpoch ?? this.sessionEpoch++,
      isRenewAck: acknowledgements.some((one) => one.slice(2).includes(RENEW)),
      topics: this.#topics(acknowledgements, reason),
      ...fields,
    });
    return nameOf(errorCode || (responses[0]?.partitions[0]?.errorCode ?? ErrorCode.NONE));
  }

  /** Closes its session. */
  async close(acknowledgements: readonly Acknowledgement[] = []): Promise<void> {
    assert.equal(await this.acknowledge(acknowledgements, { shareSessionEpoch: -1 }), "NONE");
    this.sessionEpoch = 0;
  }

  #topics(acknowledgements: readonly Acknowledgement[], reason: string | null = null) {
    const acknowledgementBatches = acknowledgements
      .map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
        firstOffset,
        lastOffset,
        acknowledgeTypes,
        reason,
      }));
    return [{ topicId: this.queue.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
  }
}
