/**
 * One topic of a worker: its membership in the share group, and a share session with each leader of its partitions.
 *
 * It fetches from every partition of the topic, whichever the group has assigned to it. The protocol allows that, and
 * no job then waits for a busy worker while another one is idle.
 *
 * The feed looks up leaders and distributes partitions and locks among the sessions. `ShareWorker` starts the fetches.
 */

import { messageOf } from "../../common/core/errors.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import { DELIVER_AT_HEADER, dueTimeOf } from "../../common/records/due_time.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isRetriable, topicDeleted } from "../errors.ts";
import type { AssignedTopic } from "../group/heartbeats.ts";
import { MissingTopics } from "../missing_topics.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";
import { ONCE_IF_LASTING } from "../warnings.ts";
import { type Delivery, keyOfPlace, type SharePlace } from "./deliveries.ts";
import { GroupSettings, KEY_ORDER, OFFSET_RESET, type QueueOptions } from "./group_settings.ts";
import { ShareMembership } from "./membership.ts";
import { ShareSession } from "./session.ts";
import { DELAYED_DELIVERY } from "../../common/core/dead_letters.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { topicConfigValue } from "../admin/configs.ts";
import { MORE_REPLICAS, singleReplicaTopics } from "../admin/single_replicas.ts";
import { startingPoints } from "../consumer/positions.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import { fetchStartOffsets } from "../group/start_offsets.ts";
import { missingJobSupport } from "../admin/jobs.ts";

interface FeedOptions extends QueueOptions {
  /** The topic's place in the order of priority; 0 is served first. */
  readonly rank: number;
  onSession(session: ShareSession): void;
  /** Called when the partitions of the sessions may have changed. */
  onChange(): void;
  onFailure(error: unknown): void;
}

const LOOKUP_PAUSE_MS = 200;
/** The clocks of the leader and the worker may differ by this much. */
const CLOCK_SKEW_MS = 1_000;
/** How much of an invalid header a warning quotes. */
const MAX_SHOWN_BYTES = 40;

export class TopicFeed {
  readonly topic: string;
  readonly groupId: string;
  readonly queue: Queue;
  readonly #cluster: Cluster;
  readonly #lookupWarnings: WarningLimiter;
  readonly #options: FeedOptions;
  readonly #membership: ShareMembership;
  readonly #lookups: Repeater;
  readonly #missing = new MissingTopics();
  /** The share sessions, by broker id. */
  readonly #sessions = new Map<number, ShareSession>();
  /** The last assignment that had partitions. It shows that the group has a state for this topic id. */
  #assigned: AssignedTopic | null = null;
  #memberEpoch = -1;
  #partitionCount = 0;
  #topicId: string | null = null;
  #hasWarnedOfEarlyDelivery = false;
  #hasWarnedOfInvalidDueTime = false;

  constructor(cluster: Cluster, options: FeedOptions) {
    const { topic, groupId } = options;
    this.topic = topic;
    this.groupId = groupId;
    this.#cluster = cluster;
    this.#options = options;
    this.#lookupWarnings = new WarningLimiter(cluster.options, ONCE_IF_LASTING);
    this.queue = new Queue(cluster, options);
    this.#lookups = new Repeater(cluster.options.timers, () => this.#lookUpLeaders());
    this.#membership = new ShareMembership(cluster, {
      groupId,
      topic,
      onAssignment: (assigned, epoch) => {
        // A new epoch may be due to a new partition that another member was assigned.
        const mayHaveGrown = this.#assigned !== null && epoch !== this.#memberEpoch;
        this.#assigned = assigned.find(({ partitions }) => partitions.length > 0) ?? this.#assigned;
        this.#memberEpoch = epoch;
        if (!this.#distribute() || mayHaveGrown) void this.#lookups.run();
      },
      onFailure: options.onFailure,
    });
  }

  /** Whether the group has ever assigned a partition to the worker. Nothing is fetched before that. */
  get isAssigned(): boolean {
    return this.#assigned !== null;
  }

  join(): void {
    this.#membership.join();
  }

  /** Ends the sessions, and leaves the group. Never rejects. */
  async close(): Promise<void> {
    this.#lookups.cancel();
    await Promise.all([...this.#sessions.values()].map((session) => session.close()));
    await this.#membership.leave();
  }

  /**
   * Warns of a job that runs before its due time, or whose due time is invalid. Each warning is logged once, and the
   * job still runs.
   */
  checkDueTime({ headers, partition, offset }: Delivery): void {
    const due = headers.findLast(({ key }) => key === DELIVER_AT_HEADER)?.value ?? null;
    if (due === null) return;
    if (dueTimeOf(due) < 0 && !this.#hasWarnedOfInvalidDueTime) {
      this.#hasWarnedOfInvalidDueTime = true;
      const text = JSON.stringify(new TextDecoder().decode(due.subarray(0, MAX_SHOWN_BYTES)));
      this.#cluster.options.logger.warn("jobs with an invalid due time run at once", {
        reason: `the job at offset ${offset} of partition ${partition} has ${DELIVER_AT_HEADER}=${text}; ` +
          "expected milliseconds since 1970 as text, of up to 15 digits",
      });
    }
    if (this.#hasWarnedOfEarlyDelivery || this.queue.settings.valueOf(DELAYED_DELIVERY) === "true") return;
    if (dueTimeOf(due) <= this.#cluster.brokerWallMs() + CLOCK_SKEW_MS) return;
    this.#hasWarnedOfEarlyDelivery = true;
    this.#cluster.options.logger.warn("delayed records were delivered before their due time", {
      reason: `delayed delivery requires ${DELAYED_DELIVERY}=true on group "${this.groupId}"; Apache Kafka ` +
        "does not support this config",
    });
  }

  /**
   * Gives the unconfirmed locks, after a failed request or a leader change, to the sessions with their partitions' new
   * leaders.
   */
  #moveLocks(): void {
    const sessions = [...this.#sessions.values()];
    for (const session of sessions) {
      for (const place of session.unconfirmedPlaces) {
        const heir = sessions.find(({ wanted }) => wanted.has(place.key)) ?? session;
        if (heir !== session) session.handOver(place, heir);
      }
    }
  }

  #noteTopicId(topicId: string): void {
    const before = this.#topicId ?? topicId;
    this.#topicId = topicId;
    if (before === topicId) return;
    this.#cluster.options.logger.warn("the unfinished jobs of a deleted topic are gone", {
      reason: `topic "${this.#options.topic}" was deleted and created again`,
    });
  }

  /** Warns when the topic has grown, because a key's new jobs may then go to another partition than its old ones. */
  #notePartitions(count: number): void {
    const before = this.#partitionCount;
    this.#partitionCount = Math.max(before, count);
    if (before === 0 || count <= before || this.queue.settings.valueOf(KEY_ORDER) !== "true") return;
    this.#cluster.options.logger.warn("new jobs of a key may run before its older jobs", {
      reason:
        `topic "${this.#options.topic}" has grown from ${before} to ${count} partitions, and the order by key ` +
        "holds only within a partition",
    });
  }

  /** Adds each partition to the share session with its leader. Returns whether all leaders are known. */
  #distribute(): boolean {
    if (this.#assigned === null) return true;
    const { topic } = this.#options;
    const { topicId, partitions: assigned } = this.#assigned;
    const known = this.#cluster.known(topic);
    const partitions = known?.topicId === topicId ? known.partitions : [];
    const isComplete = assigned.every((index) => index < partitions.length) &&
      partitions.every(({ leaderId }) => leaderId >= 0);
    this.#noteTopicId(topicId);
    this.#notePartitions(partitions.length);
    const wanted = new Map<number, Map<string, SharePlace>>();
    for (const { index: partition, leaderId } of partitions.filter(({ leaderId }) => leaderId >= 0)) {
      const place = { topic, topicId, partition, key: keyOfPlace(topicId, partition) };
      wanted.set(leaderId, (wanted.get(leaderId) ?? new Map()).set(place.key, place));
    }
    for (const brokerId of wanted.keys()) {
      if (this.#sessions.has(brokerId)) continue;
      const session = new ShareSession(this.#cluster, {
        brokerId,
        groupId: this.groupId,
        memberId: this.#membership.memberId,
        rank: this.#options.rank,
        onStale: () => void this.#lookups.run(),
        onUnconfirmed: () => (this.#moveLocks(), this.#options.onChange()),
        isAssigned: ({ partition }) => this.#assigned!.partitions.includes(partition),
      });
      this.#sessions.set(brokerId, session);
      this.#options.onSession(session);
    }
    for (const [brokerId, session] of this.#sessions) session.wanted = wanted.get(brokerId) ?? new Map();
    this.#moveLocks();
    this.#options.onChange();
    return isComplete;
  }

  async #lookUpLeaders(): Promise<number | null> {
    const { topic, onFailure } = this.#options;
    try {
      this.#cluster.askAnother();
      const deleted = this.#missing.update(await this.#cluster.refresh([topic]));
      this.#lookupWarnings.clear();
      if (deleted.length > 0) onFailure(topicDeleted(topic));
      else if (this.#distribute() && this.#cluster.known(topic) !== undefined) return null;
    } catch (error) {
      if (this.#lookups.isCancelled) return null;
      if (!isRetriable(error)) onFailure(error);
      else this.#lookupWarnings.warn("failed to look up the partition leaders", { reason: messageOf(error) });
    }
    return LOOKUP_PAUSE_MS;
  }
}

/** Uses a topic and a share group as a job queue. Prepares the group for its workers, and reports whether work is left. */
class Queue {
  readonly settings: GroupSettings;
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #groupId: string;
  readonly #coordinator: CoordinatorClient;

  constructor(cluster: Cluster, options: QueueOptions) {
    const { topic, groupId } = options;
    this.#cluster = cluster;
    this.#topic = topic;
    this.#groupId = groupId;
    this.#coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
    this.settings = new GroupSettings(cluster, this.#coordinator, options);
  }

  /** Configures the group. Throws `BrokerError` if the queue could lose jobs. Warns of a single replica. */
  async prepare(): Promise<void> {
    await this.#checkCompaction();
    await this.settings.prepare();
    await this.#checkReplicas();
  }

  /** Whether every record is finished. Waiting records, and records held by other workers, are not finished. */
  async isEmpty(): Promise<boolean> {
    const readsBacklog = this.settings.valueOf(OFFSET_RESET) === "earliest";
    return (await this.#partitions()).every(({ logStartOffset, endOffset, startOffset, lag }) => {
      if (logStartOffset === endOffset) return true;
      return startOffset < 0 ? !readsBacklog : startOffset >= endOffset || lag === 0;
    });
  }

  /** Only Sluice's brokers keep unfinished jobs from compaction. */
  async #checkCompaction(): Promise<void> {
    const cluster = this.#cluster;
    if (!(await topicConfigValue(cluster, this.#topic, "cleanup.policy"))?.includes("compact")) return;
    if (await missingJobSupport(cluster, [...cluster.brokers.keys()][0]!) === null) return;
    const reason = `topic "${this.#topic}" is compacted, so these brokers may delete a job before it runs`;
    throw new BrokerError(
      `cannot start a worker of group "${this.#groupId}"`,
      ErrorCode.INVALID_CONFIG,
      reason,
    );
  }

  async #checkReplicas(): Promise<void> {
    const [single] = await singleReplicaTopics(this.#cluster, [await this.#cluster.topic(this.#topic)]);
    if (single === undefined) return;
    this.#cluster.options.logger.warn("one disk failure would destroy the jobs", {
      reason: `topic "${single}" has only one replica; ${MORE_REPLICAS}`,
    });
  }

  /**
   * Returns four values for each partition: the log start offset, the log end offset, the group's start offset and the
   * group's lag. The last two are -1 if unknown.
   */
  async #partitions() {
    const topic = this.#topic;
    const places = (await this.#cluster.topic(topic)).partitions.map(({ index }) => ({
      topic,
      partition: index,
    }));
    const points = await startingPoints(this.#cluster, places, { at: "start" });
    const stored = await fetchStartOffsets(this.#coordinator, this.#groupId, places);
    const byIndex = new Map(stored.map((one) => [one.partition, one]));
    return points.map(({ partition, startOffset: logStartOffset, endOffset }) => {
      const { offset: startOffset = -1, lag = -1 } = byIndex.get(partition) ?? {};
      return { partition, logStartOffset, endOffset, startOffset, lag };
    });
  }
}
