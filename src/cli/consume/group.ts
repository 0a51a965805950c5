/**
 * Runs `sluice consume --group`: reads topics as a group member and prints the records. Offsets are marked for commit
 * only after the output is written, and include records that --filter skips. With --exit, each partition's end offset
 * is looked up when it is assigned, and the command exits when it has reached them all.
 *
 * With `-- COMMAND`, there is one commit, after that command has succeeded.
 */

import { refuseMistakenTime } from "../../tools/admin/checked_points.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import { absolutePosition, startingPoints } from "../../client/consumer/positions.ts";
import { GroupConsumer } from "../../client/group/member/group_consumer.ts";
import type { TopicPartitions } from "../../client/group/consumer_protocol.ts";
import { flatten, keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { findOffsets, LATEST } from "../../client/offsets.ts";
import { UsageError } from "../../common/core/errors.ts";
import { isSameList } from "../../common/core/collections/lists.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { type CliContext, ExitCode, sayLine } from "../context.ts";
import { shortPartitions } from "../shared/group_names.ts";
import { type Interrupts, withInterrupts } from "../shared/terminal/interrupt.ts";
import { isPattern, matchingTopics } from "../shared/values/partitions.ts";
import type { ConsumeOptions } from "./command.ts";
import { recordPrinter } from "../shared/records/format.ts";
import { defaultPosition, isolationOf, pollPeriodically, resetPosition, unlessIdle } from "./start.ts";
import { RecordOutput, tellReset } from "./output.ts";
import type { RecordPipe } from "./pipe.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";

const MAX_HEARTBEAT_INTERVAL_MS = 3_000;
/** How long a user's command may work on its input before this member loses its partitions. */
const COMMAND_TIMEOUT_MS = 86_400_000;

interface Membership {
  readonly options: ConsumeOptions;
  readonly groupId: string;
  readonly topics: readonly string[];
  readonly pipe: RecordPipe | undefined;
}

export async function runGroupConsume(
  options: ConsumeOptions,
  groupId: string,
  context: CliContext,
): Promise<number> {
  if (options.partitions.length > 0) {
    throw new UsageError(
      "--partition and --group cannot be used together, because the group assigns the partitions",
    );
  }
  if (options.until !== undefined) {
    throw new UsageError(
      "--until and --group cannot be used together; use --exit, --count or --idle-timeout to stop",
    );
  }
  const pipe = options.words && new (await import("./pipe.ts")).RecordPipe(options.words);
  const to = pipe ?? context.process.stdout;
  // Creates the printer first, so that an invalid format throws before any connection is opened.
  const print = recordPrinter({ ...options, isTerminal: to.isTerminal });
  return await withInterrupts(context, async (interrupts) => {
    return await withCluster(options, context, async (cluster) => {
      // Without --exit, a pattern may match no topic yet. A missing topic that is given by name is always an error.
      const topics = await matchingTopics(cluster, options.topics, { allowNoMatch: !options.exit });
      await interrupts.unlessInterrupted(mapConcurrently(topics, (topic) => cluster.topic(topic)));
      if (options.from !== undefined && !interrupts.asked) {
        const places = topics.flatMap((topic) =>
          cluster.known(topic)?.partitions.map(({ index }) => ({ topic, partition: index })) ?? []
        );
        await interrupts.unlessInterrupted(refuseMistakenTime(cluster, places, options.from));
      }
      if (interrupts.asked) return ExitCode.INTERRUPTED;
      const output = new RecordOutput(cluster, { print, to }, options, context);
      const reader = new GroupReader(cluster, { options, groupId, topics, pipe }, context, output);
      return await reader.run(interrupts);
    });
  });
}

class GroupReader {
  readonly #cluster: Cluster;
  readonly #consumer: GroupConsumer;
  readonly #options: ConsumeOptions;
  readonly #context: CliContext;
  readonly #output: RecordOutput;
  readonly #pipe: RecordPipe | undefined;
  /** The end of the user's command and the commit, once they have begun. */
  #settling: Promise<void> | null = null;
  /** For --exit: the end offset of each assigned partition. A partition is removed when reading reaches that offset. */
  readonly #ends = new Map<string, number>();
  /** Ends the wait for records when none is left to read. */
  #stopWaiting = () => {};
  #topics: readonly string[];
  /** For --exit only: whether this member has received an assignment that counts as final. It may be empty. */
  #hasJoined = false;
  /** False before the first assignment, and from the loss of partitions to the next assignment. */
  #isAssigned = false;

  constructor(
    cluster: Cluster,
    what: Membership,
    context: CliContext,
    output: RecordOutput,
  ) {
    const { options } = what;
    this.#cluster = cluster;
    this.#topics = what.topics;
    this.#options = options;
    this.#context = context;
    this.#output = output;
    this.#pipe = what.pipe;
    if (what.pipe !== undefined) what.pipe.onFailure = () => this.#stopWaiting();
    const nowMs = context.platform.clock.wallMs();
    this.#consumer = new GroupConsumer(cluster, {
      groupId: what.groupId,
      topics: what.topics,
      assignors: [options.assignor],
      sessionTimeoutMs: options.sessionTimeoutMs,
      heartbeatIntervalMs: Math.min(MAX_HEARTBEAT_INTERVAL_MS, options.sessionTimeoutMs / 3),
      startAt: absolutePosition(options.from ?? defaultPosition(options), nowMs),
      ...what.pipe && { autoCommitIntervalMs: null, rebalanceTimeoutMs: COMMAND_TIMEOUT_MS },
      // The positions tell which partitions have records left.
      requiresPositions: options.exit || options.idleTimeoutMs !== undefined,
      fetcher: {
        isolation: isolationOf(options),
        resetTo: resetPosition(options, nowMs),
        mayVanish: (topic) => !options.exit && !options.topics.includes(topic),
        onReset: (place, from, to) => {
          tellReset(context, place, { from, to });
          // The offset reset may have skipped all the records that were left to read.
          if (this.#finishIfAtEnd(place, to) && this.#isDone) this.#stopWaiting();
        },
      },
      listener: {
        onJoining: () => this.#onJoining(),
        onAssigned: (partitions) => this.#onAssigned(partitions),
        onRevoked: (partitions) => this.#onGone("gave up", partitions),
        onLost: (partitions) => {
          this.#onGone("lost", partitions);
          if (!this.#pipe?.isStarted) return;
          throw new CommandError(
            `lost ${shortPartitions(partitions)} to the group while the command ran; nothing was committed`,
          );
        },
      },
    });
  }

  async run(interrupts: Interrupts): Promise<number> {
    const hasPattern = this.#options.topics.some(isPattern);
    const stopLooking = hasPattern && !this.#options.exit
      ? pollPeriodically(this.#cluster, () => this.#followPatterns())
      : () => {};
    const reading = { cluster: this.#cluster, options: this.#options, positions: () => this.#positions() };
    try {
      await this.#output.open();
      while (!this.#isDone) {
        const fetched = await interrupts.unlessInterrupted(unlessIdle(this.#next(), reading));
        if (fetched === undefined) return ExitCode.INTERRUPTED;
        if (fetched === null) break;
        const upTo = await interrupts.unlessInterrupted(this.#printRecords(fetched));
        // `upTo` is undefined if the user interrupted the command. In that case, closes the output, which drops the
        // unprinted records instead of spending time on decoding them. Dropped records do not count as processed.
        if (upTo === undefined) this.#output.close();
        // The pipe to a user's command may be full, and an interrupt must reach that command.
        await (this.#pipe ? interrupts.unlessInterrupted(this.#output.flush()) : this.#output.flush());
        this.#consumer.processed(fetched, upTo ?? this.#output.printedUpTo);
        if (upTo === undefined || (this.#pipe && interrupts.asked)) return ExitCode.INTERRUPTED;
      }
      if (this.#pipe !== undefined) {
        if (!interrupts.asked) await interrupts.unlessInterrupted(this.#settle(this.#pipe));
        if (interrupts.asked) return ExitCode.INTERRUPTED;
      }
      return await this.#output.finish();
    } finally {
      stopLooking();
      this.#output.close();
      await this.#pipe?.abort();
      await this.#consumer.close();
    }
  }

  /** Resolves with null if {@link #stopWaiting} is called first. The member then stays in its group for the commit. */
  #next(): Promise<FetchedRecords | null> {
    return new Promise((resolve, reject) => {
      this.#stopWaiting = () => resolve(null);
      this.#consumer.next().then(resolve, reject);
    });
  }

  /** Ends the input of the user's command, and commits it if the command succeeds. Throws otherwise. */
  #settle(pipe: RecordPipe): Promise<void> {
    return this.#settling ??= pipe.finish().then(() => this.#consumer.commit());
  }

  /** Other members would repeat the records that a user's command has got, so it must finish before a rebalance. */
  async #onJoining(): Promise<void> {
    if (!this.#pipe?.isStarted) return;
    if (this.#settling === null) {
      await sayLine(this.#context, "the group is rebalancing, so the input of the command ends here");
    }
    await this.#settle(this.#pipe);
    void this.#consumer.close();
  }

  /** Updates the subscription: adds new topics that match the patterns, and drops deleted topics. */
  async #followPatterns(): Promise<void> {
    const topics = await matchingTopics(this.#cluster, this.#options.topics, { allowNoMatch: true });
    if (isSameList([...topics].sort(), [...this.#topics].sort())) return;
    this.#topics = topics;
    this.#consumer.subscribe(topics);
  }

  /** Null while the member waits for an assignment. */
  #positions() {
    if (!this.#isAssigned) return null;
    return flatten(this.#consumer.assignment).map((place) =>
      [place, this.#consumer.position(place)] as const
    );
  }

  get #isDone(): boolean {
    return (this.#options.exit && this.#hasJoined && this.#ends.size === 0) || this.#output.isFull ||
      this.#pipe?.hasFailed === true;
  }

  /** Prints records and returns the offset up to which they were printed. */
  async #printRecords(fetched: FetchedRecords): Promise<number> {
    const upTo = await this.#output.take(fetched, () => true);
    this.#finishIfAtEnd(fetched, upTo);
    return upTo;
  }

  /** If `offset` has reached the partition's end offset, marks the partition as finished and returns true. */
  #finishIfAtEnd(place: TopicPartition, offset: number): boolean {
    return offset >= (this.#ends.get(keyOf(place)) ?? Infinity) && this.#ends.delete(keyOf(place));
  }

  async #onAssigned(partitions: TopicPartitions): Promise<void> {
    const places = flatten(partitions);
    if (places.length > 0) this.#reportAssignment("reads", partitions);
    this.#isAssigned = true;
    if (!this.#options.exit) return;
    if (places.length > 0) await this.#findEnds(places);
    // With the cooperative-sticky assignor, an empty first assignment is not final: other members may still have to
    // release partitions. So the command waits for the next assignment.
    else if (!this.#hasJoined && this.#options.assignor === "cooperative-sticky") return;
    else if (!this.#hasJoined) {
      await sayLine(this.#context, "all partitions are assigned to other members of the group");
    }
    this.#hasJoined = true;
    if (this.#isDone) this.#stopWaiting();
  }

  /**
   * Stores the end offset of each newly assigned partition. Skips a partition if the consumer's position is already at
   * its end.
   */
  async #findEnds(places: readonly TopicPartition[]): Promise<void> {
    const isolation = isolationOf(this.#options);
    const [ends, bounds] = await Promise.all([
      findOffsets(this.#cluster, places, { timestamp: LATEST, isolation }),
      startingPoints(this.#cluster, places, { at: "start" }),
    ]);
    for (const [index, place] of places.entries()) {
      const end = ends[index]!;
      const { startOffset, endOffset } = bounds[index]!;
      const position = this.#consumer.position(place) ?? 0;
      // The committed offset may be out of range, for example after retention. The consumer then continues at the log
      // start offset or later, and the reset ends a partition that has nothing left.
      const isInRange = position >= startOffset && position <= endOffset;
      if ((isInRange ? position : startOffset) < end) this.#ends.set(keyOf(place), end);
    }
  }

  #onGone(what: string, partitions: TopicPartitions): void {
    this.#isAssigned = false;
    this.#reportAssignment(what, partitions);
    for (const place of flatten(partitions)) this.#ends.delete(keyOf(place));
  }

  /** Reports an assignment change, but only if standard error is a terminal and the records go elsewhere. */
  #reportAssignment(what: string, partitions: TopicPartitions): void {
    if (!this.#context.process.stderr.isTerminal || this.#context.process.stdout.isTerminal) return;
    sayLine(this.#context, `${what} ${shortPartitions(partitions)}`).catch(() => {});
  }
}
