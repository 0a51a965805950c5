/**
 * Tracks the partitions of one mirror that this broker leads: starts them, checks their source regularly, and seals
 * them for a promotion.
 *
 * A mirror copies topics from another cluster, the source. `RecordCopier` fetches the records. The checks here read the
 * source's end offsets for the lag, stop the partitions of recreated topics, and warn about stalled partitions.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { topicsOfMirror } from "../../../common/metadata/mirrors.ts";
import type { Timer } from "../../../common/platform/platform.ts";
import { Alarm } from "../../../common/platform/time/alarm.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type PartitionProgress, withCause } from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { GapChecks } from "./gap_checks.ts";
import { MirroredPartition } from "./mirrored_partition.ts";
import { ProgressMeter } from "./progress_meter.ts";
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
    const entry = partition.log.replica.settings.mirror;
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
