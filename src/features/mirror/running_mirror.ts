/**
 * One broker's part of one mirror, which copies topics from another cluster, the source. Each broker copies the records
 * of the partitions that it leads. One broker, the coordinator, also copies topics, committed offsets and schemas.
 */

import type { DescribedMirror, MirrorSample } from "./plugin.ts";
import type { Cluster } from "../../client/cluster.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { RangeReader } from "../../client/consumer/range_reader.ts";
import { BrokerError } from "../../client/errors.ts";
import { concatenate } from "../../common/core/bytes/bytes.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { messageOf } from "../../common/core/errors.ts";
import { SharedRuns } from "../../common/core/work/shared_runs.ts";
import { finish } from "../../common/core/work/steps.ts";
import {
  mirrorClientId,
  mirroredPartition,
  mirroredTopic,
  topicsOfMirror,
} from "../../common/metadata/mirrors.ts";
import { within } from "../../common/platform/time/within.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type {
  DescribeMirrorsRequest,
  FetchMirrorSourceRequest,
  FetchMirrorSourceResponse,
  SyncPurpose,
} from "../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext, type MirrorNode } from "./context.ts";
import { MirrorCoordinator, NO_REPORT } from "./metadata/coordinator.ts";
import { PromotedTopics } from "./metadata/promoted_topics.ts";
import { LedPartitions } from "./records/led_partitions.ts";

const VERIFICATION_FETCH_BYTES = 2 * 1024 * 1024;
/** The source's errors that a verification acts on, each with a code that it does not take for a local failure. */
const FETCH_ERRORS: ReadonlyMap<number, number> = new Map([
  [ErrorCode.OFFSET_OUT_OF_RANGE, ErrorCode.OFFSET_OUT_OF_RANGE],
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.RESOURCE_NOT_FOUND],
]);

export class RunningMirror {
  readonly context: MirrorContext;
  readonly #node: MirrorNode;
  readonly #partitions: LedPartitions;
  #coordinator: MirrorCoordinator | null = null;
  /** Created on first use. It outlives the coordinator, which ends with the promotion of the whole mirror. */
  #promoted: PromotedTopics | null = null;
  #openedLocal: Cluster | null = null;
  readonly #confirmations = new SharedRuns(() => this.#partitions.confirmTopics());

  constructor(context: MirrorContext, node: MirrorNode) {
    this.context = context;
    this.#node = node;
    this.#partitions = new LedPartitions(context, () => this.#local);
  }

  /** Follows a change of the local metadata. The live broker with the lowest id is the coordinator. */
  update(): void {
    this.#partitions.update();
    if (this.context.isRunning && this.#hasLowestId) {
      this.#coordinator ??= new MirrorCoordinator(this.context, this.#node);
    } else {
      this.#coordinator?.close();
      this.#coordinator = null;
    }
  }

  get #hasLowestId(): boolean {
    const { nodeId, metadata } = this.context.broker;
    return Math.min(...metadata.aliveBrokers()) === nodeId;
  }

  get #local(): Cluster {
    return this.#openedLocal ??= this.#node.openClient(mirrorClientId(this.context.broker.nodeId));
  }

  #comparePromoted(): ReturnType<PromotedTopics["compare"]> {
    this.#promoted ??= new PromotedTopics(this.context, this.#local);
    return this.#promoted.compare();
  }

  async #checkSource({ synchronize, purpose, sourceTimeoutMs }: DescribeMirrorsRequest): Promise<true> {
    if (synchronize) {
      const isRequested = purpose !== "status";
      // A long comparison continues after the response, which reports its partition as unknown.
      await Promise.all([
        within(
          this.context.broker.platform.timers,
          sourceTimeoutMs / 2,
          this.#partitions.checkGaps({ isRequested }),
        ),
        isRequested && this.#confirmations.run(),
      ]);
    }
    await this.#partitions.checkSource();
    return true;
  }

  /**
   * Reports settings and progress. With a positive `sourceTimeoutMs`, first reads the source's end offsets. With
   * `synchronize`, the coordinator first copies all metadata, and compares the topics that are no longer copied.
   */
  async describe(request: DescribeMirrorsRequest): Promise<DescribedMirror> {
    const { sourceTimeoutMs, synchronize, purpose } = request;
    const inTime = <T>(task: Promise<T>) =>
      within(this.context.broker.platform.timers, sourceTimeoutMs, task);
    const [isCurrent, report, ended] = await Promise.all([
      sourceTimeoutMs > 0 ? inTime(this.#checkSource(request)) : false,
      synchronize && this.#coordinator !== null
        ? inTime(this.#coordinator.synchronize(purpose as SyncPurpose))
        : null,
      synchronize && this.#hasLowestId && this.context.settings.state !== "paused"
        ? inTime(this.#comparePromoted())
        : null,
    ]);
    const latest = report ?? this.#coordinator?.report ?? NO_REPORT;
    const partitions = await this.#partitions.describe({ isCurrent: isCurrent === true });
    const { image, settings } = this.context;
    const timeoutMessage = `the source has not responded within ${sourceTimeoutMs} ms`;
    return {
      name: settings.name,
      state: settings.state,
      source: settings.source,
      registry: settings.clientConfigs["schema.registry.url"] ?? null,
      clientConfigs: Object.keys(settings.clientConfigs),
      topicPatterns: [...settings.topics],
      groupPatterns: [...settings.groups],
      fromMs: settings.fromMs,
      bytesPerSecond: settings.bytesPerSecond,
      followTrims: [...settings.followTrims ?? []],
      isSynchronized: report !== null,
      ...latest,
      notices: [...latest.notices, ...ended?.notices ?? []],
      promoted: ended?.promoted ?? [],
      ...this.#partitions.progress.estimate,
      topics: [...topicsOfMirror(image, settings.name)].map(([name, { state, topicId }]) => {
        const indexes = [...image.topics.byName.get(name)!.partitions.keys()];
        const failoverOffsets = indexes.flatMap((partition) => {
          const offset = mirroredPartition(image, topicId, partition).failoverOffset;
          return offset === undefined ? [] : { partition, offset };
        });
        return { name, state, partitionCount: indexes.length, failoverOffsets };
      }),
      partitions: isCurrent !== null ? partitions : partitions.map((one) => ({
        ...one,
        sourceEndOffset: -1,
        lag: -1,
        problem: one.problem ?? timeoutMessage,
      })),
    };
  }

  /** Reads committed batches from the source for verification. A negative `offset` requests only the offset range. */
  async fetchSource({ offset, ...place }: FetchMirrorSourceRequest): Promise<FetchMirrorSourceResponse> {
    const isolation = "read_committed";
    try {
      const { source } = await this.context.refreshedSource("verification", [place.topic]);
      const { topicId } = await source.topic(place.topic);
      const entry = mirroredTopic(this.context.image, place.topic);
      if (entry === null || isRecreated(entry, topicId)) {
        return {
          errorCode: ErrorCode.RESOURCE_NOT_FOUND,
          errorMessage: "the topic was deleted and recreated",
        };
      }
      if (offset < 0) {
        const [point] = await startingPoints(source, [place], { at: "start" }, isolation);
        return { errorCode: ErrorCode.NONE, startOffset: point!.startOffset, nextOffset: point!.endOffset };
      }
      const reader = new RangeReader(source, place, {
        from: offset,
        maxBytes: VERIFICATION_FETCH_BYTES,
        isolation,
      });
      const batches = concatenate((await reader.next())?.batches.map(({ view }) => view) ?? []);
      return { errorCode: ErrorCode.NONE, nextOffset: reader.offset, batches };
    } catch (error) {
      const known = error instanceof BrokerError ? FETCH_ERRORS.get(error.code) : undefined;
      return { errorCode: known ?? ErrorCode.BROKER_NOT_AVAILABLE, errorMessage: messageOf(error) };
    }
  }

  sample(): MirrorSample {
    const partitions = finish(this.#partitions.describeInSteps());
    // A paused mirror does not watch its source, and one without partitions may never have reached it.
    const isKnown = (field: "lag" | "lagMs") =>
      this.context.settings.state === "promoted" ||
      (this.context.isRunning && partitions.length > 0 && partitions.every((one) => one[field] >= 0));
    return {
      name: this.context.settings.name,
      lag: isKnown("lag") ? sum(partitions.map(({ lag }) => lag)) : null,
      lagMs: isKnown("lagMs") ? partitions.reduce((most, { lagMs }) => Math.max(most, lagMs), 0) : null,
      stalledPartitions: this.context.isRunning
        ? partitions.filter(({ problem }) => problem !== null).length
        : 0,
      missedOffsets: sum(partitions.flatMap(({ missed }) => missed.map(({ from, to }) => to - from))),
      failedTasks: this.#coordinator?.failedTasks ?? 0,
      copiedBytes: this.#partitions.copiedBytes,
    };
  }

  close(): void {
    this.context.close();
    this.#partitions.close();
    this.#coordinator?.close();
    this.#openedLocal?.close();
  }
}
