/**
 * Runs `sluice consume` without joining a group: fetches the partitions directly, prints their records, and commits nothing.
 * With --exit or --until, each partition has a stop offset. Otherwise the command also picks up new topics and
 * partitions, and runs until --count or --idle-timeout is reached, or it is interrupted.
 */

import { checkedPoints } from "../../tools/admin/checked_points.ts";
import type { Cluster } from "../../client/cluster.ts";
import { Fetcher } from "../../client/consumer/fetcher.ts";
import type { FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import { absolutePosition, type StartingPoint, startingPoints } from "../../client/consumer/positions.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { findOffsets, LATEST } from "../../client/offsets.ts";
import { type Long, nearestLong } from "../../common/core/bytes/long.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { counted, withCommas } from "../../common/core/text/amounts.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { type CliContext, complain, ExitCode, say, warn } from "../context.ts";
import { type Interrupts, withInterrupts } from "../shared/terminal/interrupt.ts";
import { chosenPartitions, matchingTopics } from "../shared/values/partitions.ts";
import type { ConsumeOptions } from "./command.ts";
import { recordPrinter } from "../shared/records/format.ts";
import {
  defaultPosition,
  futureUntilMs,
  hasStopOffsets,
  isolationOf,
  pollPeriodically,
  resetPosition,
  unlessIdle,
} from "./start.ts";
import { LatestOffsetFinder, LatestRanges, LatestSelection, type RangeOutcome } from "./latest_per_key.ts";
import { RecordOutput, tellReset } from "./output.ts";
import { type Progress, showProgress } from "../shared/terminal/progress.ts";
import { sum } from "../../common/core/collections/lists.ts";

/** Leaves the memory to the keys of --latest-per-key. The garbage collector frees large responses late. */
const SMALL_FETCHES = { maxBytes: 524_288, partitionMaxBytes: 524_288, maxBufferedBytes: 524_288 };

const OVERTAKEN =
  "the output may lack keys, because the topic was written and compacted faster than it was read";

export async function runConsume(options: ConsumeOptions, context: CliContext): Promise<number> {
  // Creates the printer first, so that an invalid format throws before any connection is opened.
  const print = recordPrinter({ ...options, isTerminal: context.process.stdout.isTerminal });
  return await withInterrupts(context, async (interrupts) => {
    return await withCluster(options, context, async (cluster) => {
      const points = await interrupts.unlessInterrupted(offsetRangesOf(cluster, options, context));
      if (points === undefined) return ExitCode.INTERRUPTED;
      await explainWaiting(options, context);
      const ranges = new LatestRanges(cluster, points);
      const read = (sink: Sink, part: readonly StartingPoint[]) =>
        new Reader(cluster, sink, options, context).run(part, interrupts);
      const output = new RecordOutput(cluster, { print, to: context.process.stdout }, options, context);
      const finder = new LatestOffsetFinder(cluster);
      const findIn = async (part: readonly StartingPoint[]): Promise<RangeOutcome> => {
        finder.hasGaps = false;
        if (!await read(finder, part)) return "stopped";
        return finder.hasGaps && !finder.isFull && options.until === undefined ? "gaps" : "complete";
      };
      try {
        await output.open();
        if (options.latestPerKey) {
          const latest = await finder.find(() => ranges.readAll(findIn));
          if (latest === null) return ExitCode.INTERRUPTED;
          if (finder.keyless > 0) {
            await warn(context, [`left out ${counted(finder.keyless, "record")} without a key`]);
          }
          output.selection = new LatestSelection(latest);
        }
        if (!await read(output, ranges.points)) return ExitCode.INTERRUPTED;
        const code = Math.max(await output.finish(), await reportDoubts(finder, context));
        return ranges.isOvertaken ? await complain(context, OVERTAKEN) : code;
      } finally {
        output.close();
      }
    });
  });
}

/** Reports the topics whose newest records could not be told for certain, and resolves with the exit code. */
async function reportDoubts({ doubts }: LatestOffsetFinder, context: CliContext): Promise<number> {
  let code: number = ExitCode.DONE;
  for (const [topic, { isUncertain, isTied }] of doubts) {
    const text = (effect: string) =>
      `"${topic}" has keys in several partitions, so ${effect}; see "sluice help scripting"`;
    if (isTied) code = await complain(context, text("values with equal timestamps were all printed"));
    else if (isUncertain) await warn(context, [text("a value may be outdated")]);
  }
  return code;
}

/** Returns each partition with its first offset to read, and with its stop offset in `endOffset`. */
async function offsetRangesOf(
  cluster: Cluster,
  options: ConsumeOptions,
  context: CliContext,
): Promise<StartingPoint[]> {
  const topics = await matchingTopics(cluster, options.topics, { allowNoMatch: !hasStopOffsets(options) });
  const places = await chosenPartitions(cluster, topics, options.partitions);
  const from = absolutePosition(options.from ?? defaultPosition(options), options.startMs);
  // The current state includes the records behind an open transaction, so --latest-per-key reads to the high watermark.
  const isolation = options.latestPerKey ? "read_uncommitted" : isolationOf(options);
  const points = await checkedPoints(cluster, places, from, isolation);
  refuseMissingOffset(points);
  const starts = await startOffsetsOf(cluster, points, options);
  if (options.exit && !options.uncommitted) {
    const held = await withOpenTransactions(cluster, places);
    const effect = options.latestPerKey ? "waiting for" : "reading ends early, at";
    if (held.length > 0) await warn(context, [`${effect} an open transaction in ${held.join(", ")}`]);
  }
  const isAwaited = futureUntilMs(options) !== Infinity;
  const stops = options.until === undefined
    ? points.map((one) => one.endOffset)
    : (await checkedPoints(cluster, places, options.until)).map((one) => isAwaited ? Infinity : one.offset);
  return points.map((one, index) => ({
    ...one,
    offset: Math.min(Math.max(starts[index]!, one.startOffset), one.endOffset),
    // With --exit, reading stops at the --until position or at the current log end, whichever comes first. Without
    // --exit, the command waits for new records until it reaches the --until position.
    endOffset: options.exit ? Math.min(stops[index]!, one.endOffset) : stops[index]!,
  }));
}

/** With --no-commit, returns the offsets at which a member of the group would start; otherwise those of `points`. */
async function startOffsetsOf(
  cluster: Cluster,
  points: readonly StartingPoint[],
  options: ConsumeOptions,
): Promise<number[]> {
  const { group, startMs } = options;
  if (group === undefined || points.length === 0) return points.map(({ offset }) => offset);
  const { CoordinatorClient } = await import("../../client/group/coordinator_client.ts");
  const { fetchOffsets } = await import("../../client/group/group_offsets.ts");
  const coordinator = new CoordinatorClient(cluster, group);
  const found = await fetchOffsets(cluster, coordinator, group, points).finally(() => coordinator.close());
  const committed = new Map(found.map((one) => [keyOf(one), Number(one.offset)]));
  const resets = await startingPoints(cluster, points, resetPosition(options, startMs), "read_uncommitted");
  return resets.map((reset, index) => {
    const offset = committed.get(keyOf(reset));
    if (offset === undefined) return points[index]!.offset;
    return offset >= reset.startOffset && offset <= reset.endOffset ? offset : reset.offset;
  });
}

/** Returns the names of the partitions that have an open transaction. */
async function withOpenTransactions(cluster: Cluster, places: readonly TopicPartition[]): Promise<string[]> {
  // The high watermarks are read first, so that records that arrive in between do not look like an open transaction.
  const ends = await findOffsets(cluster, places, { timestamp: LATEST });
  const stable = await findOffsets(cluster, places, { timestamp: LATEST, isolation: "read_committed" });
  return places.filter((_, index) => stable[index]! < ends[index]!).map(keyOf);
}

/**
 * Throws if the --from offset is beyond the end of every partition. If at least one partition reaches that offset,
 * there is no error; the shorter partitions just have nothing to read yet.
 */
function refuseMissingOffset(points: readonly StartingPoint[]): void {
  const [first] = points;
  if (first === undefined || points.some(({ offset, endOffset }) => offset <= endOffset)) return;
  const { topic, partition, offset, startOffset, endOffset } = first;
  throw new CommandError(
    `--from ${nearestLong(offset)}: offset out of range for ${topic}-${partition}; expected ` +
      `${startOffset} to ${endOffset}`,
  );
}

/**
 * Tells a user at a terminal that the command is waiting for new records. The user might expect it to print the
 * existing records.
 */
async function explainWaiting(options: ConsumeOptions, context: CliContext): Promise<void> {
  const { stdout, stderr } = context.process;
  const waits = options.from === undefined && defaultPosition(options).at === "end";
  if (!waits || !stdout.isTerminal || !stderr.isTerminal) return;
  await say(
    context,
    "Waiting for new records; use --from start to read existing ones. Press Ctrl-C to stop.\n",
  );
}

/** Receives the records that a {@link Reader} fetches. {@link RecordOutput} documents the members. */
interface Sink {
  readonly isFull: boolean;
  take(fetched: FetchedRecords, isWanted: (record: FetchedRecord) => boolean): Promise<unknown>;
  flush(): Promise<void>;
}

class Reader {
  readonly #cluster: Cluster;
  readonly #fetcher: Fetcher;
  readonly #options: ConsumeOptions;
  readonly #context: CliContext;
  readonly #output: Sink;
  /**
   * For --exit and --until: the stop offset of each unfinished partition; Infinity until a future --until time comes.
   */
  readonly #ends = new Map<string, number>();
  /** All partitions that this reader has discovered so far. */
  readonly #found = new Map<string, TopicPartition>();
  /** The current offset of the reader in each partition. */
  readonly #positions = new Map<string, number>();
  /** The --until time if the command has to wait for it; otherwise Infinity. */
  readonly #futureUntilMs: Long;
  #failure: unknown;

  constructor(cluster: Cluster, output: Sink, options: ConsumeOptions, context: CliContext) {
    this.#cluster = cluster;
    this.#options = options;
    this.#context = context;
    this.#output = output;
    this.#futureUntilMs = futureUntilMs(options);
    this.#fetcher = new Fetcher(cluster, {
      isolation: isolationOf(options),
      ...options.latestPerKey && SMALL_FETCHES,
      mayVanish: (topic) => {
        if (hasStopOffsets(options) || options.topics.includes(topic)) return false;
        // Forgets the partitions of the deleted topic. If the topic is created again, its partitions then count as new.
        for (const [key, place] of this.#found) {
          if (place.topic === topic && this.#found.delete(key)) this.#fetcher.remove(place);
        }
        return true;
      },
      onReset: (place, from, to) => {
        tellReset(context, place, { from, to });
        this.#advanceTo(place, to);
        // The offset reset may have skipped all the records that were left to read. In that case, closes the fetcher,
        // which could otherwise wait forever for another record.
        if (this.#isDone) this.#fetcher.close();
      },
    });
  }

  /** Resolves with false if the command was interrupted. */
  async run(points: readonly StartingPoint[], interrupts: Interrupts): Promise<boolean> {
    const stopLooking = hasStopOffsets(this.#options)
      ? () => {}
      : pollPeriodically(this.#cluster, () => this.#addNewPartitions());
    const timer = this.#startUntilTimer();
    const reading = { cluster: this.#cluster, options: this.#options, positions: () => this.#unfinished() };
    const progress = this.#showProgress(points);
    try {
      this.#begin(points);
      while (!this.#isDone) {
        const fetched = await interrupts.unlessInterrupted(unlessIdle(this.#fetcher.next(), reading));
        if (fetched === undefined) return false;
        if (fetched === null) break;
        const print = async () => {
          await interrupts.unlessInterrupted(this.#printRecords(fetched));
          await this.#output.flush();
        };
        await (progress?.hiddenDuring(print) ?? print());
      }
      if (this.#failure !== undefined) throw this.#failure;
      return !interrupts.asked;
    } finally {
      timer?.cancel();
      stopLooking();
      this.#fetcher.close();
      await progress?.stop();
    }
  }

  /** Shows how far a search or an export has come. Records that fill a terminal show that by themselves. */
  #showProgress(points: readonly StartingPoint[]): Progress | null {
    const options = this.#options;
    const isFinding = this.#output instanceof LatestOffsetFinder;
    const isQuiet = !this.#context.process.stdout.isTerminal || options.filter !== undefined || isFinding;
    const total = sum(points.map(({ offset, endOffset }) => Math.max(0, endOffset - offset)));
    if (!isQuiet || !hasStopOffsets(options) || !Number.isFinite(total)) return null;
    return showProgress(this.#context, () => {
      const read = total - sum(Array.from(this.#ends, ([key, end]) => end - this.#positions.get(key)!));
      const percent = Math.floor(100 * read / total);
      const text = `${withCommas(read)} of ${withCommas(total)} offsets read (${percent}%)`;
      return isFinding ? `finding the newest records: ${text}` : text;
    });
  }

  get #isDone(): boolean {
    return (hasStopOffsets(this.#options) && this.#ends.size === 0) || this.#output.isFull;
  }

  #unfinished() {
    const keys = hasStopOffsets(this.#options) ? this.#ends.keys() : this.#found.keys();
    return Array.from(keys, (key) => [this.#found.get(key)!, this.#positions.get(key)] as const);
  }

  #begin(points: readonly StartingPoint[]): void {
    for (const point of points) {
      this.#found.set(keyOf(point), point);
      if (hasStopOffsets(this.#options)) {
        if (point.offset >= point.endOffset) continue;
        this.#ends.set(keyOf(point), point.endOffset);
      }
      this.#positions.set(keyOf(point), point.offset);
      this.#fetcher.add(point, point.offset);
    }
  }

  /**
   * Starts a timer for the --until time. When the timer fires, it looks up the offset at which to stop in each
   * partition. Returns null if the command does not have to wait for a future time.
   */
  #startUntilTimer(): Timer | null {
    if (this.#futureUntilMs === Infinity) return null;
    const { clock, timers } = this.#context.platform;
    return timers.after(
      Number(this.#futureUntilMs) - clock.wallMs(),
      () =>
        void this.#findEnds().catch((error) => {
          this.#failure = error;
          this.#fetcher.close();
        }),
    );
  }

  /** Stops each partition at its current end. Timestamps do not count, because a producer's clock may be wrong. */
  async #findEnds(): Promise<void> {
    const places = [...this.#ends.keys()].map((key) => this.#found.get(key)!);
    for (
      const place of await startingPoints(this.#cluster, places, { at: "end" }, isolationOf(this.#options))
    ) {
      this.#ends.set(keyOf(place), place.offset);
      this.#advanceTo(place, this.#positions.get(keyOf(place))!);
    }
    if (this.#isDone) this.#fetcher.close();
  }

  /**
   * Starts reading the partitions that were created since the last check. They are read from the start, because all
   * their records are new.
   */
  async #addNewPartitions(): Promise<void> {
    const { topics, partitions: only } = this.#options;
    const names = await matchingTopics(this.#cluster, topics, { allowNoMatch: true });
    await this.#cluster.refresh(names);
    const found = await Promise.all(names.map((name) => this.#cluster.topic(name)));
    const places = found.flatMap(({ name, partitions }) =>
      partitions.filter(({ index }) => only.length === 0 || only.includes(index))
        .map(({ index }) => ({ topic: name, partition: index }))
    );
    const later = places.filter((place) => !this.#found.has(keyOf(place)));
    for (const point of await startingPoints(this.#cluster, later, { at: "start" })) {
      this.#found.set(keyOf(point), point);
      this.#positions.set(keyOf(point), point.offset);
      this.#fetcher.add(point, point.offset);
    }
  }

  async #printRecords(fetched: FetchedRecords): Promise<void> {
    const end = this.#ends.get(keyOf(fetched)) ?? Infinity;
    await this.#output.take(fetched, ({ offset }) => offset < end);
    fetched.release();
    this.#advanceTo(fetched, fetched.nextOffset);
  }

  /** Records the position in a partition, and stops reading the partition if that has reached its stop offset. */
  #advanceTo(place: TopicPartition, offset: number): void {
    this.#positions.set(keyOf(place), offset);
    if (offset < (this.#ends.get(keyOf(place)) ?? Infinity)) return;
    this.#ends.delete(keyOf(place));
    this.#fetcher.remove(place);
  }
}
