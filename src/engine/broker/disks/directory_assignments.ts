/**
 * Tells the controller which log directory holds each replica (AssignReplicasToDirs, KIP-858). The controller needs
 * this to avoid electing a replica in a failed directory.
 *
 * A request is sent only if the metadata names the wrong directory. This happens when:
 * - a broker with several directories has chosen the directory itself,
 * - a replica has moved to another directory, which may be offline by now,
 * - the log of a replica is corrupt or cannot be opened, and is reported in `LOST_DIRECTORY` to leave the ISR, or
 * - a disk was replaced, so that its directory has a new id.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { MetadataImage, TopicImage } from "../../../common/metadata/image.ts";
import { LOST_DIRECTORY } from "../../../common/metadata/directories.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { assignReplicasToDirs } from "../../../common/protocol/messages/73_assign_replicas_to_dirs.ts";
import type { ControllerChannel } from "../controller_link/controller_channel.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Partition } from "../replica/partition.ts";

export interface DirectoryAssignmentsParts extends Pick<Platform, "clock" | "timers" | "random"> {
  readonly channel: ControllerChannel;
  readonly logger: Logger;
  readonly broker: () => { readonly id: number; readonly epoch: number };
  readonly image: () => MetadataImage;
  readonly find: (topic: string, index: number) => Partition | undefined;
  /**
   * The id of the directory that a partition's log is in, or `LOST_DIRECTORY` if the replica must leave the ISR for a
   * repair.
   */
  readonly directoryOf: (partition: Partition) => Uuid | undefined;
  /** The id of the offline directory that a replica has moved to, if only its old log is here. */
  readonly awaitedDirectory: (topic: string, index: number) => Uuid | undefined;
  /**
   * Describes a replica whose log keeps failing to open; undefined for any other. `isNew` means that it has never had a
   * log.
   */
  readonly openFailure: (topic: string, index: number) => { readonly isNew: boolean } | undefined;
  /** Called when the metadata names the directory of a replica, or has no directory ids. */
  readonly onKnown: (partition: Partition) => void;
}

const RETRY_MS = 500;
/** The maximum number of assignments per request, the same as in Kafka. */
const MAX_PER_REQUEST = 2_000;

interface Assignment {
  readonly topicId: Uuid;
  readonly index: number;
  readonly directory: Uuid;
  /**
   * Set if the log cannot be opened. `emptyInEpoch` is the leader epoch if a leaderless partition waits for this
   * replica although it has never had a log; otherwise -1.
   */
  readonly failure?: { readonly isUnopened: true; readonly emptyInEpoch: number };
}

export class DirectoryAssignments {
  readonly #parts: DirectoryAssignmentsParts;
  /** Partitions to check, by topic id and index. */
  readonly #pending = new Map<string, readonly [topicId: Uuid, index: number]>();
  #isSending = false;
  #stopped = false;

  constructor(parts: DirectoryAssignmentsParts) {
    this.#parts = parts;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Handles newly applied metadata. */
  onMetadata(change: MetadataChange): void {
    for (const { after, partitions } of change.topics.values()) {
      if (after !== null) this.#addWrong(after, partitions);
    }
    // Checks all existing replicas when a feature level changes. Old metadata versions do not store the log directory
    // of a replica, so after an upgrade the directories may have to be reported for the first time.
    if (change.features) {
      for (const topic of this.#parts.image().topics.byId.values()) {
        this.#addWrong(topic, topic.partitions.keys());
      }
    }
    this.#sendPending();
  }

  /** Queues each partition of a topic whose actual directory differs from the one in the metadata. */
  #addWrong(topic: TopicImage, indexes: Iterable<number>): void {
    for (const index of indexes) if (this.#assignmentOf(topic, index) !== null) this.#add(topic.id, index);
  }

  /**
   * Queues a check of the partition's log directory. If the metadata lists a different directory, the broker reports
   * the actual directory to the controller.
   */
  tell({ topicId, index }: Pick<Partition, "topicId" | "index">): void {
    this.#add(topicId, index);
    this.#sendPending();
  }

  #add(topicId: Uuid, index: number): void {
    this.#pending.set(`${topicId}-${index}`, [topicId, index]);
  }

  #sendPending(): void {
    if (this.#pending.size > 0 && !this.#isSending && !this.#stopped) void this.#sendAll();
  }

  /**
   * Returns the directory assignment to report for a partition. Returns null if the metadata already has the right
   * directory, or if this broker has no replica. Also calls `onKnown` if the metadata has the right directory, or no
   * directory ids.
   */
  #assignmentOf(topic: TopicImage | undefined, index: number): Assignment | null {
    const partition = topic?.partitions[index];
    const at = partition?.replicas.indexOf(this.#parts.broker().id as never) ?? -1;
    if (topic === undefined || partition === undefined || at < 0) return null;
    const failure = this.#parts.openFailure(topic.name, index);
    if (failure !== undefined) {
      const isAwaited = partition.leader < 0 &&
        [...partition.isr, ...partition.elr].includes(partition.replicas[at]!);
      const emptyInEpoch = failure.isNew && isAwaited ? partition.leaderEpoch : -1;
      if (partition.directories[at] === LOST_DIRECTORY && emptyInEpoch < 0) return null;
      return {
        topicId: topic.id,
        index,
        directory: LOST_DIRECTORY,
        failure: { isUnopened: true, emptyInEpoch },
      };
    }
    const here = this.#parts.find(topic.name, index);
    const directory = here === undefined
      ? this.#parts.awaitedDirectory(topic.name, index)
      : this.#parts.directoryOf(here);
    const named = partition.directories[at] ?? ZERO_UUID;
    if (here !== undefined && (named === directory || named === ZERO_UUID)) this.#parts.onKnown(here);
    if (directory === undefined || directory === partition.directories[at]) return null;
    return { topicId: topic.id, index, directory };
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    const retries = new Retries(this.#parts, { backoffMs: RETRY_MS, maxBackoffMs: RETRY_MS });
    // Yield first, so that all changes of one image go into one request.
    await this.#parts.timers.yield();
    while (this.#pending.size > 0 && !this.#stopped) {
      const batch = this.#take();
      if (batch.length === 0 || await this.#send(batch)) continue;
      for (const { topicId, index } of batch) this.#add(topicId, index);
      await retries.next();
    }
    this.#isSending = false;
  }

  #take(): Assignment[] {
    const { byId } = this.#parts.image().topics;
    const batch: Assignment[] = [];
    for (const [key, [topicId, index]] of this.#pending) {
      if (batch.length === MAX_PER_REQUEST) break;
      this.#pending.delete(key);
      const assignment = this.#assignmentOf(byId.get(topicId), index);
      if (assignment !== null) batch.push(assignment);
    }
    return batch;
  }

  /** Sends one AssignReplicasToDirs request. Resolves with false if the batch must be retried. */
  async #send(batch: readonly Assignment[]): Promise<boolean> {
    const { channel, logger, broker } = this.#parts;
    const { id: brokerId, epoch: brokerEpoch } = broker();
    const directories = [...Map.groupBy(batch, ({ directory }) => directory)].map(([id, inDirectory]) => ({
      id,
      topics: [...Map.groupBy(inDirectory, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
        topicId,
        partitions: ofTopic.map(({ index, failure }) => ({ partitionIndex: index, ...failure })),
      })),
    }));
    try {
      const { errorCode } = await channel.send(assignReplicasToDirs, { brokerId, brokerEpoch, directories });
      if (errorCode === ErrorCode.NONE) return true;
      logger.debug("the controller rejected the assignment of replicas to directories", {
        reason: errorInfo(errorCode).name,
      });
      // UNSUPPORTED_VERSION is not retried: it means that the cluster's metadata version has no directory ids yet.
      return errorCode === ErrorCode.UNSUPPORTED_VERSION;
    } catch (error) {
      logger.debug("failed to report the directories of replicas to the controller", {
        reason: messageOf(error),
      });
      return false;
    }
  }
}
