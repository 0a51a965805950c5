/** Reads the committed records of one partition (KIP-98), from the leader or a replica that is near (KIP-392). */

import type { Long } from "../../../../src/common/core/bytes/long.ts";
import { FetchedRecords } from "../../../../src/client/consumer/fetched.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../../src/common/protocol/messages/01_fetch.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { ReadCommitted } from "../../model/transactions.ts";
import { nameOfRecord } from "../batches.ts";
import type { ClientContext } from "../client_context.ts";
import type { Session } from "../session.ts";

const READ_COMMITTED = 1;

export interface CommittedReaderOptions {
  readonly topic: KnownTopic;
  readonly partition: number;
  /** The consumer's rack; "" for none. */
  readonly rackId: string;
}

export class CommittedReader {
  readonly topic: KnownTopic;
  readonly partition: number;
  position = 0;
  /** The value in the last response of a leader; -1 before the first. */
  highWatermark = -1;
  lastStableOffset = -1;
  /** The number of responses from leaders. */
  answers = 0;
  readonly #context: ClientContext;
  readonly #session: Session;
  readonly #rackId: string;
  /** The preferred read replica that the leader has named; -1 for none. */
  #follower = -1;

  constructor(context: ClientContext, session: Session, options: CommittedReaderOptions) {
    this.#context = context;
    this.#session = session;
    this.topic = options.topic;
    this.partition = options.partition;
    this.#rackId = options.rackId;
  }

  get place(): string {
    return `${this.topic.name}-${this.partition}`;
  }

  /** Whether all records are read and no transaction is open. */
  get isAtEnd(): boolean {
    return this.highWatermark >= 0 && this.position >= this.highWatermark;
  }

  /** The next committed records; empty when there are none now, or no leader. */
  async read(limits: { readonly maxWaitMs: number; readonly maxBytes: number }): Promise<ReadCommitted[]> {
    const { topic, partition, position } = this;
    const leader = await this.#session.leader(topic, partition);
    if (leader === null) return [];
    const near = this.#follower < 0
      ? null
      : await this.#session.readReplica(this.#follower, topic, partition);
    const { maxBytes, maxWaitMs } = limits;
    const wanted = {
      partition,
      currentLeaderEpoch: leader.leaderEpoch,
      fetchOffset: position,
      partitionMaxBytes: maxBytes,
    };
    const response = await this.#session.sendOn(
      near ?? leader.connection,
      fetch,
      {
        maxWaitMs,
        minBytes: 1,
        maxBytes,
        isolationLevel: READ_COMMITTED,
        rackId: this.#rackId,
        sessionEpoch: -1,
        topics: [{ topic: topic.name, topicId: topic.id, partitions: [wanted] }],
        forgottenTopicsData: [],
      },
      { timeoutMs: maxWaitMs + 3000 },
    );
    const answer = response?.responses[0]?.partitions[0];
    if (answer?.errorCode !== ErrorCode.NONE) {
      this.#follower = -1;
      if (near === null) await this.#session.onLeaderTrouble(topic, partition);
      return [];
    }
    this.#checkBounds(answer);
    // A follower may be behind.
    if (near === null) {
      this.answers++;
      this.highWatermark = answer.highWatermark;
      this.lastStableOffset = answer.lastStableOffset;
    } else if (this.#context.phase !== "faults") this.#follower = -1;
    if (answer.preferredReadReplica >= 0) {
      this.#follower = answer.preferredReadReplica;
      return [];
    }
    return this.#take(answer);
  }

  #checkBounds(
    { highWatermark, lastStableOffset }: {
      readonly highWatermark: number;
      readonly lastStableOffset: number;
    },
  ) {
    this.#context.world.findings.require(
      lastStableOffset <= highWatermark,
      "the last stable offset is not behind the high watermark",
      () => `${this.place}: ${lastStableOffset} and ${highWatermark}`,
    );
  }

  #take(answer: {
    readonly records: Uint8Array | null;
    readonly highWatermark: number;
    readonly lastStableOffset: number;
    readonly abortedTransactions:
      | readonly { readonly producerId: Long; readonly firstOffset: number }[]
      | null;
  }): ReadCommitted[] {
    const { findings } = this.#context.world;
    const fetched = new FetchedRecords(
      { topic: this.topic.name, partition: this.partition },
      {
        records: answer.records ?? new Uint8Array(0),
        fromOffset: this.position,
        highWatermark: answer.highWatermark,
        abortedTransactions: answer.abortedTransactions ?? [],
      },
    );
    const found: ReadCommitted[] = [];
    fetched.forEach((record) => {
      const name = nameOfRecord(record);
      findings.require(name !== null, "records are what was sent", () => `${this.place} at ${record.offset}`);
      findings.require(
        record.offset < answer.lastStableOffset,
        "committed records lie before the last stable offset",
        () => `${name} of ${this.place} at ${record.offset}, that is ${answer.lastStableOffset}`,
      );
      if (name !== null) found.push({ name, offset: record.offset });
      return true;
    });
    if (found.length > 0) this.#context.note("read committed", this.place, this.position, found.length);
    this.position = fetched.nextOffset;
    return found;
  }
}
