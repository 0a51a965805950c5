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
import { DELIVER_AT_HEADER, dueTimeOf } from "../../common/protocol/records/queue_headers.ts";
import type { Cluster } from "../cluster.ts";
import { isRetriable, topicDeleted } from "../errors.ts";
import type { AssignedTopic } from "../group/heartbeats.ts";
import { MissingTopics } from "../missing_topics.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";
import { ONCE_IF_LASTING } from "../warnings.ts";
import { type Delivery, keyOfPlace, type SharePlace } from "./deliveries.ts";
import { KEY_ORDER, type QueueOptions } from "./group_settings.ts";
import { ShareMembership } from "./membership.ts";
import { Queue } from "./queue.ts";
import { ShareSession } from "./session.ts";
import { DELAYED_DELIVERY } from "../../common/core/dead_letters.ts";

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
