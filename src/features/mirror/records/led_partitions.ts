/**
 * Tracks the partitions of one mirror that this broker leads: starts them, checks their source regularly, and seals
 * them for a promotion.
 *
 * A mirror copies topics from another cluster, the source. `RecordCopier` fetches the records. The checks here read the
 * source's end offsets for the lag, stop the partitions of recreated topics, and warn about stalled partitions.
 */

import {
  committedLog,
  type ComparedLog,
  compareLogs,
  firstRecordOffset,
} from "../../../tools/admin/mirrors/comparison.ts";
import { progressOf, progressText } from "../../../tools/admin/mirrors/progress.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { InvariantError } from "../../../common/core/assert.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { topicsOfMirror } from "../../../common/metadata/mirrors.ts";
import type { Clock, Timer } from "../../../common/platform/platform.ts";
import { Alarm } from "../../../common/platform/time/alarm.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type PartitionProgress, withCause } from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { mirrorEntryOf } from "../plugin.ts";
import { retentionOf } from "../retention.ts";
import { MirroredPartition } from "./mirrored_partition.ts";
import { RecordCopier } from "./record_copier.ts";

const CHECK_INTERVAL_MS = 5_000;
const PROBES_PER_CHECK = 10;
const CONFIRMATIONS_AT_ONCE = 8;
const PARTITIONS_PER_STEP = 100;
const SEAL_RETRY_MS = 200;

export class LedPartitions {
  copiedBytes = 0;
  readonly progress: ProgressMeter;
  readonly #mirror: MirrorContext;
  readonly #copier: RecordCopier;
  readonly #gaps: GapChecks;
  readonly #warnings: WarningLimiter;
  readonly #starts = new SharedRuns(() => this.#startIdle());
  readonly #checks = new SharedRuns(async () => {
    await this.#readSourceEnds();
    this.#checked = await this.describe();
    this.progress.record(this.#checked, this.copiedBytes);
  });
  readonly #startAlarm: Alarm;
  readonly #sealAlarm: Alarm;
  readonly #checkTimer: Timer;
  #partitions = new Map<string, MirroredPartition>();
  /** This broker's fraction of the mirror's partitions, and so of its rate limit. */
  #share = 1;
  /** The progress at the last check of the source. */
  #checked: readonly PartitionProgress[] = [];

  /** `local` returns a client of this cluster. */
  constructor(mirror: MirrorContext, local: () => Cluster) {
    const { broker: { platform }, logger, settings } = mirror;
    this.#mirror = mirror;
    this.#warnings = new WarningLimiter({ clock: platform.clock, logger }, { afterMs: NODE_GRACE_MS });
    this.#copier = new RecordCopier(mirror, {
      rate: () => settings.bytesPerSecond === 0 ? Infinity : settings.bytesPerSecond * this.#share,
      onIdle: (delayMs) => this.#startAfter(delayMs),
      onCopied: (bytes) => this.copiedBytes += bytes,
    });
    this.#gaps = new GapChecks(mirror, { local, pace: (bytes) => this.#copier.pace(bytes) });
    this.#startAlarm = new Alarm(platform, () => void this.#starts.run());
    this.#sealAlarm = new Alarm(platform, () => this.#seal());
    this.progress = new ProgressMeter(platform.clock, logger);
    this.#checkTimer = every(
      platform,
      { intervalMs: () => CHECK_INTERVAL_MS, firstMs: 0 },
      () => this.#monitor(),
    );
  }

  /** Follows a change of the local metadata or leadership. */
  update(): void {
    const { image, settings, broker: { replicas } } = this.#mirror;
    const led = new Map<string, MirroredPartition>();
    let total = 0;
    let isPromoting = false;
    for (const [topic, { state }] of topicsOfMirror(image, settings.name)) {
      if (state === "promoted") continue;
      isPromoting ||= state === "promoting";
      for (const partition of image.topics.byName.get(topic)!.partitions.keys()) {
        total++;
        const replica = replicas.find(topic, partition);
        if (replica?.role.isElected !== true) continue;
        const key = keyOf({ topic, partition });
        const known = this.#partitions.get(key);
        const isSame = known?.log.replica === replica && known.log.leaderEpoch === replica.leaderEpoch;
        led.set(key, isSame ? known : new MirroredPartition(replica, this.#mirror));
      }
    }
    for (const [key, partition] of this.#partitions) {
      if (led.get(key) !== partition || !partition.isMirroring) this.#copier.remove(partition);
    }
    this.#partitions = led;
    this.#share = Math.max(1, led.size) / Math.max(1, total);
    if ([...led.values()].some((one) => one.isMirroring && one.phase === "idle")) this.#startAfter(0);
    if (isPromoting) this.#sealAlarm.set(0);
  }

  /** Resolves when each partition has a current end offset of the source, or a reason why not. */
  checkSource(): Promise<void> {
    return this.#checks.run();
  }

  /** Checks that the source has not recreated the topics that have no id there. */
  async confirmTopics(): Promise<void> {
    const runs = new LimitedRuns(CONFIRMATIONS_AT_ONCE);
    const withoutId = [...this.#partitions.values()].filter(({ log }) => log.lacksSourceId);
    await Promise.all(withoutId.map((partition) =>
      runs.run(async () => {
        if (this.#mirror.isRunning && partition.isMirroring) await this.#copier.confirm(partition);
      })
    ));
  }

  /** Compares the partitions that have skipped source offsets; see {@link GapChecks.run}. */
  checkGaps(options: { readonly isRequested: boolean }): Promise<void> {
    return this.#gaps.run(this.#partitions.values(), options);
  }

  async describe({ isCurrent = false } = {}): Promise<PartitionProgress[]> {
    const work = { loop: this.#mirror.broker.platform, what: "mirror" };
    return await runSteps(this.describeInSteps({ isCurrent }), work);
  }

  *describeInSteps({ isCurrent = false } = {}): PlainSteps<PartitionProgress[]> {
    const nowMs = this.#mirror.broker.platform.clock.wallMs();
    const described = [];
    for (const key of this.#partitions.keys()) {
      // The leadership or the topic's state may have changed since the first step.
      const partition = this.#partitions.get(key);
      if (partition === undefined) continue;
      described.push(partition.describe({ nowMs, isCurrent }));
      if (described.length % PARTITIONS_PER_STEP === 0) yield;
    }
    return described;
  }

  close(): void {
    this.#startAlarm.cancel();
    this.#sealAlarm.cancel();
    this.#checkTimer.cancel();
    this.#copier.close();
    this.#partitions.clear();
  }

  #seal(): void {
    const promoting = [...this.#partitions.values()].filter(({ state }) => state === "promoting");
    for (const partition of promoting) partition.seal();
    if (promoting.length > 0) {
      this.#sealAlarm.set(this.#mirror.broker.platform.clock.monotonicMs() + SEAL_RETRY_MS);
    }
  }

  #startAfter(delayMs: number): void {
    if (this.#mirror.isRunning) {
      this.#startAlarm.set(this.#mirror.broker.platform.clock.monotonicMs() + delayMs);
    }
  }

  async #startIdle(): Promise<void> {
    await this.#lookUpAndStart(
      [...this.#partitions.values()].filter((one) => one.phase === "idle" && one.isMirroring),
    );
  }

  /** Looks partitions up at the source, starts the idle ones, and returns those that the source has. */
  async #lookUpAndStart(partitions: readonly MirroredPartition[]): Promise<MirroredPartition[]> {
    if (partitions.length === 0) return [];
    try {
      const names = [...new Set(partitions.map(({ topic }) => topic))];
      const { source, metadata } = await this.#mirror.refreshedSource("progress", names);
      const errorCodes = new Map(metadata.topics.map(({ name, errorCode }) => [name, errorCode]));
      return partitions.filter((partition) =>
        this.#onLocated(partition, source, errorCodes.get(partition.topic))
      );
    } catch (error) {
      for (const partition of partitions) {
        partition.sourceProblem = withCause("cannot reach the source", error);
      }
      return [];
    }
  }

  #onLocated(partition: MirroredPartition, source: Cluster, errorCode: number | undefined): boolean {
    const topic = source.known(partition.topic);
    const entry = mirrorEntryOf(partition.log.replica);
    if (entry === undefined || this.#partitions.get(partition.key) !== partition) return false;
    const mayChange = this.#mirror.isRunning && partition.isMirroring && partition.phase !== "busy";
    if (topic !== undefined && isRecreated(entry, topic.topicId)) {
      partition.sourceProblem = "the topic was deleted and recreated at the source";
      if (mayChange) void this.#copier.stop(partition, partition.sourceProblem);
      return false;
    }
    const found = topic?.partitions[partition.partition];
    if (found === undefined) {
      const code = errorCode || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      partition.sourceProblem = new BrokerError("cannot find the topic at the source", code).message;
      return false;
    }
    if (mayChange && partition.phase === "idle") void this.#copier.start(partition, found.leaderEpoch);
    return true;
  }

  async #readSourceEnds(): Promise<void> {
    const partitions = await this.#lookUpAndStart([...this.#partitions.values()]);
    if (partitions.length === 0) return;
    const askedMs = this.#mirror.broker.platform.clock.wallMs();
    const endsBefore = partitions.map(({ log }) => log.endOffset);
    try {
      const ends = await reachableOffsets(await this.#mirror.source("progress"), partitions, LATEST);
      for (const [index, partition] of partitions.entries()) {
        const end = ends.get(partition.key);
        if (end === undefined || end < 0) {
          partition.sourceProblem = "the partition has no reachable leader at the source";
        } else if (end < endsBefore[index]! && partition.isMirroring) {
          partition.sourceProblem = `the source ends at offset ${end}, before the mirror's end`;
        } else {
          partition.sourceProblem = null;
          partition.onSourceEnd(end, askedMs);
        }
      }
    } catch (error) {
      for (const partition of partitions) {
        partition.sourceProblem = withCause("cannot read its end offset at the source", error);
      }
    }
  }

  async #monitor(): Promise<void> {
    if (!this.#mirror.isRunning) return;
    await this.checkSource();
    void this.checkGaps({ isRequested: false });
    const described = await this.#probeStalled() ? await this.describe() : this.#checked;
    this.progress.log(described, {
      hasCaughtUp: [...this.#partitions.values()].every((one) => one.hasCaughtUp),
    });
    const stalled = described.filter(({ state, problem }) => state === "mirroring" && problem !== null);
    if (stalled.length === 0) return this.#warnings.clear();
    const fields = { partitions: stalled.length, first: keyOf(stalled[0]!), reason: stalled[0]!.problem! };
    this.#warnings.warn("a mirror cannot copy some partitions; retrying", fields);
  }

  /**
   * Probes some of the partitions that have got nothing since the last check, although the source had more. Returns
   * whether there are any.
   */
  async #probeStalled(): Promise<boolean> {
    const waiting = [...this.#partitions.values()].filter((partition) => partition.hasWaited());
    for (const partition of waiting.sort((a, b) => a.probedMs - b.probedMs).slice(0, PROBES_PER_CHECK)) {
      partition.probedMs = this.#mirror.broker.platform.clock.monotonicMs();
      await this.#copier.probe(partition, await this.#mirror.source("probes"));
    }
    return waiting.length > 0;
  }
}

// Decides whether the source offsets that a partition has skipped were harmless.
//
// Such a gap may have held a tombstone, so the records before it may no longer hold at the source. The partition is
// unknown until all those records have been compared with the source's. Its leader does that as soon as it has copied
// the gap, because retention at the source can later delete the evidence.

const COMPARISONS_AT_ONCE = 4;
const COPY_AGAIN = "delete the local topic to copy it again";

interface GapCheckOptions {
  /** Returns a client of this cluster. */
  local(): Cluster;
  /** Counts bytes from the source, and waits for the mirror's rate limit. */
  pace(bytes: number): Promise<void>;
}

class GapChecks {
  readonly #mirror: MirrorContext;
  readonly #options: GapCheckOptions;
  readonly #runs = new LimitedRuns(COMPARISONS_AT_ONCE);
  readonly #running = new Map<MirroredPartition, Promise<void>>();
  /** The number of calls for `verify` or `promote`, which are not subject to the rate limit. */
  #requests = 0;

  constructor(mirror: MirrorContext, options: GapCheckOptions) {
    this.#mirror = mirror;
    this.#options = options;
  }

  /** Compares the unknown partitions. An unsuccessful comparison is repeated only if that `isRequested`. */
  async run(
    partitions: Iterable<MirroredPartition>,
    { isRequested }: { readonly isRequested: boolean },
  ): Promise<void> {
    const due = [...partitions].filter(({ log: { uncomparedTo, replica }, finding, sourceProblem }) =>
      uncomparedTo !== null && replica.highWatermark >= uncomparedTo &&
      (isRequested || (finding === null && sourceProblem === null))
    );
    if (isRequested) this.#requests++;
    await Promise.all(due.map((partition) => this.#running.get(partition) ?? this.#start(partition)));
    if (isRequested) this.#requests--;
  }

  #start(partition: MirroredPartition): Promise<void> {
    const run = this.#runs.run(() => this.#check(partition)).finally(() => this.#running.delete(partition));
    this.#running.set(partition, run);
    return run;
  }

  async #check(partition: MirroredPartition): Promise<void> {
    const { topic, log, log: { uncomparedTo } } = partition;
    if (uncomparedTo === null || !this.#mirror.isRunning || !partition.isMirroring) return;
    const place = { topic, partition: partition.partition };
    try {
      const mirror = await committedLog(this.#options.local(), place);
      const { source: client } = await this.#mirror.refreshedSource("verification", [topic]);
      if (isRecreated(mirrorEntryOf(log.replica)!, (await client.topic(topic)).topicId)) return;
      const source = this.#paced(await committedLog(client, place));
      // An open transaction still hides some of the records.
      if (Math.min(mirror.endOffset, source.endOffset) < uncomparedTo) return;
      partition.finding = await this.#findingOf(place, { source, mirror }, uncomparedTo);
      if (partition.finding === null) await log.report({ comparedTo: uncomparedTo });
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      partition.finding = withCause(
        'it has skipped source offsets, and the comparison has failed; "sluice mirror verify" repeats it',
        error,
      );
    }
  }

  /** Returns null if the local records before `gapEnd` still hold at the source, or have expired. */
  async #findingOf(
    place: TopicPartition,
    logs: Record<"source" | "mirror", ComparedLog>,
    gapEnd: number,
  ): Promise<string | null> {
    const work = { loop: this.#mirror.broker.platform, what: "verifying a mirror" };
    const firstOffset = await runSteps(firstRecordOffset(logs.mirror, work), work);
    if (firstOffset >= gapEnd) return null;
    const { startOffset } = logs.source;
    const { deletes, expiredTo } = retentionOf(this.#mirror, place.topic);
    if (firstOffset < startOffset && (await expiredTo(this.#options.local(), [place]))[0]! < startOffset) {
      return `it has skipped source offsets, and its records before offset ${startOffset} cannot be compared, because ` +
        "the source has deleted them. They may include deleted keys, or may belong to an earlier topic with this " +
        `name; ${deletes ? "trim the local partition to that offset, or " : ""}${COPY_AGAIN}`;
    }
    const { difference } = await runSteps(compareLogs(logs, { isCompacted: true, work }), work);
    return difference &&
      `it may keep deleted keys, because it has skipped source offsets and ${difference}; ${COPY_AGAIN}; ` +
        '"sluice mirror verify" repeats the comparison';
  }

  #paced(source: ComparedLog): ComparedLog {
    const read = async (offset: number) => {
      const result = await source.read(offset);
      if (this.#requests === 0) await this.#options.pace(sum(result.batches.map((one) => one.sizeBytes)));
      return result;
    };
    return { ...source, read };
  }
}

// Estimates how fast one broker catches up with a mirror's source, and logs the progress of a backlog.

const WINDOW_MS = 30_000;
const MIN_SAMPLE_INTERVAL_MS = 1_000;
const LOG_INTERVAL_MS = 10_000;

interface Sample {
  readonly atMs: number;
  readonly copiedBytes: number;
  readonly lag: number;
  readonly partitionCount: number;
}

class ProgressMeter {
  /** In bytes per second and milliseconds; -1 if unknown. */
  estimate = { copyRate: -1, remainingMs: -1 };
  readonly #clock: Clock;
  readonly #logger: Logger;
  #samples: Sample[] = [];
  #loggedMs = -Infinity;
  #hasLoggedEnd = false;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The remaining time follows from how fast the lag shrinks, so it allows for the source's new records. */
  record(partitions: readonly PartitionProgress[], copiedBytes: number): void {
    const atMs = this.#clock.monotonicMs();
    const lags = partitions.map(({ lag }) => lag).filter((lag) => lag >= 0);
    const now = { atMs, copiedBytes, lag: sum(lags), partitionCount: lags.length };
    this.#samples = this.#samples.filter((one) =>
      atMs - one.atMs <= WINDOW_MS && one.partitionCount === now.partitionCount
    );
    if (atMs - (this.#samples.at(-1)?.atMs ?? -Infinity) >= MIN_SAMPLE_INTERVAL_MS) this.#samples.push(now);
    const first = this.#samples[0]!;
    const elapsedMs = atMs - first.atMs;
    const isMeasured = elapsedMs >= MIN_SAMPLE_INTERVAL_MS;
    const remainingMs = isMeasured && first.lag > now.lag
      ? Math.ceil(elapsedMs * now.lag / (first.lag - now.lag))
      : -1;
    this.estimate = {
      copyRate: isMeasured ? Math.round(1_000 * (copiedBytes - first.copiedBytes) / elapsedMs) : -1,
      remainingMs: now.lag === 0 ? 0 : remainingMs,
    };
  }

  /** Logs the progress until all partitions have caught up once. Problems have their own warning. */
  log(partitions: readonly PartitionProgress[], { hasCaughtUp }: { readonly hasCaughtUp: boolean }): void {
    if (partitions.length === 0 || partitions.some(({ problem }) => problem !== null)) return;
    const nowMs = this.#clock.monotonicMs();
    if (hasCaughtUp ? this.#hasLoggedEnd : nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#hasLoggedEnd = hasCaughtUp;
    const fields = {
      partitions: partitions.length,
      progress: progressText(progressOf({ partitions, ...this.estimate })),
    };
    if (hasCaughtUp) this.#logger.info("a mirror has caught up with its source", fields);
    else this.#logger.info("a mirror is catching up with its source", fields);
  }
}
