/** Reads one partition from an offset on, and compares every response with what is known. */

import type { ClientConnection } from "../../../src/client/connection/connection.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import type { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import type { Decoded } from "../../../src/common/protocol/schema.ts";
import type {
  BoundFloors,
  Bounds,
  Moment,
  PartitionHistory,
  ReadRecord,
  ReplicatedEnd,
} from "../model/partition_history.ts";
import type { KnownTopic } from "../model/topic_catalog.ts";
import { readBatches } from "./batches.ts";
import type { ClientContext } from "./client_context.ts";
import type { Session } from "./session.ts";

/** The result of a fetch for one partition. */
export type Answer = Decoded<typeof fetch["response"]>["responses"][number]["partitions"][number];

const LATEST = -1;
const EARLIEST = -2;
/** How long a response may take without faults, in virtual microseconds. */
const MAX_RESPONSE_US = 200_000;
/**
 * The extra time with followers. A new leader knows how far consumers may read only after its followers have fetched
 * from it, and they do so after the response to their previous fetch (`replica.fetch.wait.max.ms`).
 */
const FOLLOWERS_US = 500_000;

/** The broker to ask for the records of a partition. */
export interface FetchPlace {
  readonly connection: ClientConnection;
  readonly nodeId: number;
  readonly leaderEpoch: number;
  /** Whether the broker is a follower. */
  readonly isNear: boolean;
}

/** The known state at the time that a fetch was sent. */
export interface Asked {
  readonly nodeId: number;
  readonly position: number;
  readonly since: Moment;
  readonly leaderEpoch: number;
  /** A follower was asked. */
  readonly isNear: boolean;
  /** The bounds that this leader had reported before. */
  readonly floors: BoundFloors;
  /** The replicated end that any leader had reported before. */
  readonly end: ReplicatedEnd;
}

export class PartitionReader {
  readonly topic: KnownTopic;
  readonly partition: number;
  readonly history: PartitionHistory;
  /** The next offset to read. */
  position: number;
  /** The bounds in the last response. */
  bounds: Bounds = { highWatermark: 0, logStartOffset: 0 };
  /** Whether a response has arrived since this was last set to false. */
  answered = false;
  /** How often the position was reset because the records were deleted. */
  resets = 0;
  readonly #context: ClientContext;
  readonly #session: Session;
  /** The preferred read replica that the leader has named; -1 for none. */
  #follower = -1;

  constructor(
    context: ClientContext,
    session: Session,
    place: {
      readonly topic: KnownTopic;
      readonly partition: number;
      readonly position: number;
    },
  ) {
    this.#context = context;
    this.#session = session;
    this.topic = place.topic;
    this.partition = place.partition;
    this.position = place.position;
    this.history = context.history(place.topic, place.partition);
  }

  #require(holds: boolean, rule: string, detail: () => string): void {
    this.#context.world.findings.require(
      holds || this.history.closed,
      rule,
      () => `${this.history.label}: ${detail()}`,
    );
  }

  /** The next broker to fetch from. Resolves with null, after a delay, when none is known. */
  async place(): Promise<FetchPlace | null> {
    const leader = await this.#session.leader(this.topic, this.partition);
    if (leader === null) return null;
    const follower = this.#follower;
    this.#follower = -1;
    const near = follower < 0 ? null : await this.#session.readReplica(follower, this.topic, this.partition);
    return near === null
      ? { ...leader, isNear: false }
      : { ...leader, connection: near, nodeId: follower, isNear: true };
  }

  /** Captures the known state when a fetch is sent to that broker. */
  ask({ leaderEpoch, nodeId, isNear }: FetchPlace): Asked {
    return {
      nodeId,
      isNear,
      position: this.position,
      since: this.#context.now(),
      leaderEpoch,
      floors: this.history.floorsOf(leaderEpoch),
      end: this.history.replicatedEnd,
    };
  }

  /**
   * Processes a fetch result, undefined without a response, and returns the new records. Other partitions may have
   * filled the same response and left no room for this one.
   */
  async onAnswer(answer: Answer | undefined, asked: Asked, othersHad: boolean): Promise<ReadRecord[]> {
    if (answer?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      // A follower may be behind; the leader knows better.
      if (!asked.isNear) await this.#onOutOfRange(asked);
      return [];
    }
    if (answer?.errorCode !== ErrorCode.NONE) {
      if (answer !== undefined) {
        this.#context.note("fetch", this.history.label, asked.position, "error", answer.errorCode);
      }
      await this.#session.onLeaderTrouble(this.topic, this.partition);
      return [];
    }
    if (answer.preferredReadReplica >= 0) {
      this.#follower = answer.preferredReadReplica;
      this.#context.note("read", this.history.label, "from", this.#follower);
      return [];
    }
    // The reader keeps fetching from the same follower until that follower has a problem.
    if (asked.isNear) this.#follower = asked.nodeId;
    return this.#take(answer, asked, othersHad);
  }

  /** A fetch session has returned nothing new. */
  onNoNews(): void {
    this.answered = true;
  }

  #take(answer: Answer, asked: Asked, othersHad: boolean): ReadRecord[] {
    const { highWatermark, logStartOffset } = answer;
    this.bounds = { highWatermark, logStartOffset };
    if (!asked.isNear) this.history.onBounds(this.bounds, asked);
    this.answered = true;
    const all = readBatches(answer.records ?? new Uint8Array(0), (offset) => {
      this.#require(false, "records are what was sent", () => `the value at ${offset} is damaged`);
    });
    const records = all.records.filter(({ offset }) => offset >= asked.position);
    this.#require(
      all.nextOffset > asked.position || highWatermark <= asked.position || othersHad ||
        this.#mayBeCompactedBehind(highWatermark) || this.#mayBeStored(asked.position),
      "what can be read is given",
      () => `nothing from ${asked.position} on, the high watermark is ${highWatermark}`,
    );
    records.forEach(({ offset, name }, index) => {
      const wanted = this.history.wantedAt(records, index, asked.position);
      this.#require(
        offset === wanted || this.topic.compacts,
        "consumers see no gaps",
        () => `${name} at ${offset} follows when ${wanted} was wanted`,
      );
      this.#require(
        offset < highWatermark,
        "consumers read below the high watermark",
        () => `${name} at ${offset}, the high watermark is ${highWatermark}`,
      );
      this.history.onRead({ offset, name }, asked.since);
    });
    if (records.length > 0) {
      this.#context.note("read", this.history.label, asked.position, records.length, highWatermark);
    }
    this.#checkPromptness(records[0], asked);
    this.position = Math.max(asked.position, all.nextOffset);
    return records;
  }

  /**
   * Whether compaction may have gone beyond a high watermark. A new leader may not know how far the previous one had
   * got. It then has nothing to return between two batches if the second one ends beyond its high watermark.
   */
  #mayBeCompactedBehind(highWatermark: number): boolean {
    const { compacts, isDurable } = this.topic;
    return compacts && (!isDurable || highWatermark < this.history.replicatedEnd.offset);
  }

  #mayBeStored(offset: number): boolean {
    return this.topic.isTiered &&
      this.#context.cluster.mayBeStored(this.topic.id, this.partition, offset);
  }

  /** A waiting fetch must get its response when data arrive, not at its timeout. */
  #checkPromptness(record: ReadRecord | undefined, { since, isNear }: Asked): void {
    if (record === undefined || isNear || since.nowUs < this.#context.healedUs) return;
    if (this.#mayBeStored(record.offset)) return;
    const knownUs = Math.max(this.history.ackedUs(record.name), since.nowUs);
    const { nowUs } = this.#context.now();
    this.#require(
      nowUs - knownUs < MAX_RESPONSE_US + (this.topic.replicationFactor > 1 ? FOLLOWERS_US : 0),
      "a fetch that waits is answered at once",
      () => `${record.name} could be read ${Math.round((nowUs - knownUs) / 1000)} ms before it was given`,
    );
  }

  /** Requests the end offset of the log, which must not move back. */
  async askForEnd(): Promise<void> {
    await this.#listOffset(LATEST);
  }

  async #onOutOfRange({ position, leaderEpoch, end }: Asked): Promise<void> {
    // A deposed leader that still believes that it leads lacks the records that its successors have acknowledged.
    if (leaderEpoch < end.leaderEpoch) return await this.#session.onLeaderTrouble(this.topic, this.partition);
    const mayBeGone = position < this.history.deletedBelow || !this.topic.isDurable;
    this.#require(
      mayBeGone || position > end.offset,
      "what was there stays there",
      () => `${position} is out of range`,
    );
    const earliest = await this.#listOffset(EARLIEST);
    const latest = await this.#listOffset(LATEST);
    if (earliest === null || latest === null) return;
    this.#context.note("out of range", this.history.label, position, earliest, latest);
    if (latest < this.position) this.resets++;
    this.position = Math.min(Math.max(position, earliest), latest);
  }

  async #listOffset(timestamp: number): Promise<number | null> {
    const place = await this.#session.leader(this.topic, this.partition);
    if (place === null) return null;
    const end = this.history.replicatedEnd;
    const { connection, leaderEpoch: currentLeaderEpoch } = place;
    const partitions = [{ partitionIndex: this.partition, currentLeaderEpoch, timestamp }];
    const response = await this.#session.sendOn(connection, listOffsets, {
      replicaId: -1,
      topics: [{ name: this.topic.name, partitions }],
    });
    const answer = response?.topics[0]?.partitions[0];
    if (answer?.errorCode !== ErrorCode.NONE) {
      await this.#session.onLeaderTrouble(this.topic, this.partition);
      return null;
    }
    if (timestamp === LATEST) this.history.onLatest(answer.offset, currentLeaderEpoch, end);
    return answer.offset;
  }
}
