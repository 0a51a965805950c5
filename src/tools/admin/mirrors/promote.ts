/**
 * The operations that end the mirroring of another cluster's topics. `promoteMirror` makes the local topics writable.
 * `deleteMirror` promotes them too, and then deletes the mirror's definition.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { counted, firstOf } from "../../../common/core/text/amounts.ts";
import { Retries } from "../../../common/platform/time/retries.ts";
import type { MirrorDescription, PartitionProgress } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { type Change, offsetsText } from "../change.ts";
import { OperationError } from "../errors.ts";
import { topicNames, warnings, warningsOf } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { step } from "../plan.ts";
import { boolean, integer, list, optional, string, struct, withDefault } from "../schema.ts";
import {
  type Compared,
  compared,
  comparedOf,
  doubtTexts,
  gapsOf,
  missedTexts,
  partitionReasons,
  partOf,
  promotedGaps,
  scopeTexts,
  startOffsetTexts,
} from "./completeness.ts";
import {
  checkPermission,
  chosenTopics,
  mirrorName,
  noticeText,
  queryMirror,
  sendChange,
} from "./requests.ts";
import { STATUS_QUERY } from "./status.ts";

const MAX_NAMED = 10;
const MAX_WAIT_MS = 86_400_000;
const QUIET_MS = 2_000;
const WAIT_MS = 30_000;

const force = withDefault(
  boolean({ description: "Do not wait for the source, and report what may be missing." }),
  false,
);

const output = struct({
  topics: list(string(), { description: "The topics that became writable." }),
  compared,
  warnings,
});

function outputOf(promotion: Promotion) {
  return { topics: promotion.promoted, compared: promotion.compared, ...warningsOf(promotion.warnings) };
}

function writableText({ topics }: MirrorDescription): string {
  const names = firstOf(topics.map(({ name }) => name), MAX_NAMED);
  return topics.length === 0
    ? "no read-only topics"
    : `makes ${counted(topics.length, "topic")} writable: ${names}`;
}

export const promoteMirror = changeOperation({
  name: "promoteMirror",
  route: "POST /mirrors/{mirror}/promote",
  tag: "Mirrors",
  summary: "Stops mirroring topics, and makes them writable",
  description:
    "It waits until the source is quiet and everything is copied. It can be repeated, but not undone.",
  needs: [ClusterPermission.ALTER],
  isBodyOptional: true,
  input: {
    mirror: mirrorName,
    topics: optional(topicNames),
    force,
    quietMs: withDefault(
      integer({
        description: "How long the source must have had no writes.",
        minimum: 0,
        maximum: MAX_WAIT_MS,
      }),
      QUIET_MS,
    ),
    waitMs: withDefault(
      integer({
        description: "How long to wait for that before giving up.",
        minimum: 0,
        maximum: MAX_WAIT_MS,
      }),
      WAIT_MS,
    ),
  },
  output,
  async plan(cluster, { mirror: name, topics, ...options }) {
    chosenTopics(await queryMirror(cluster, name), topics);
    await checkPermission(cluster, name);
    const promotion = new Promotion(cluster, name, { ...options, topics: topics ?? null });
    const mirror = await promotion.query(STATUS_QUERY);
    if (!options.force) mustBePromotable(mirror);
    const losses = options.force
      ? [
        ...uncopiedOffsetTexts(mirror).map((text) =>
          mirror.state === "paused" ? `${text}; resume the mirror first if its source is reachable` : text
        ),
        ...lossesOf(mirror),
        ...promotedGaps(mirror),
        ...mirror.notices.filter(({ blocksPromotion }) => blocksPromotion).map(noticeText),
      ]
      : [];
    const change: Change = { action: "change", kind: "mirror", name, details: [writableText(mirror)] };
    const risk = losses.length > 0 &&
      { risk: "data", warning: [firstOf(losses, MAX_NAMED), ...FAILOVER_WARNINGS].join("; ") } as const;
    return {
      // The offsets in the warning keep changing while the source is written to.
      steps: [{
        ...step({ ...change, ...risk }, () => promotion.run()),
        pinnedChanges: [change],
        idInput: options,
      }],
      facts: promotion,
      output: () => outputOf(promotion),
    };
  },
});

export const deleteMirror = changeOperation({
  name: "deleteMirror",
  route: "DELETE /mirrors/{mirror}",
  tag: "Mirrors",
  summary: "Deletes a mirror and its credentials, and keeps its topics",
  description:
    "Topics that are still read-only are promoted first. Without `force`, an incomplete copy is refused.",
  needs: [ClusterPermission.ALTER],
  input: { mirror: mirrorName, force },
  output,
  async plan(cluster, { mirror: name, force: isForced }) {
    const { topics } = await queryMirror(cluster, name);
    const hasReadOnlyTopics = topics.some(({ state }) => state !== "promoted");
    await checkPermission(cluster, name);
    const force = isForced || !hasReadOnlyTopics;
    const times = force ? { quietMs: 0, waitMs: 0 } : { quietMs: QUIET_MS, waitMs: WAIT_MS };
    const promotion = new Promotion(cluster, name, { topics: null, force, ...times });
    const mirror = await promotion.query(force ? undefined : STATUS_QUERY);
    if (!force) mustBePromotable(mirror);
    const warning = isForced && hasReadOnlyTopics &&
      {
        warning:
          "this is a forced promotion: its topics keep their records, but never get those that are not copied yet",
      };
    const change: Change = {
      action: "delete",
      kind: "mirror",
      name,
      details: [writableText(mirror)],
      ...warning,
    };
    const remove = () => sendChange(cluster, { name, action: "delete" });
    return { steps: [step(change, [() => promotion.run(), remove])], output: () => outputOf(promotion) };
  },
});

// Makes mirrored topics writable, in steps that the controller records. An interrupted promotion can be repeated.
//
// 1. Wait until the source is quiet, and records, committed offsets and schemas are copied. This changes nothing.
// 2. Seal the topics. The leaders stop copying, and end the source's open transactions.
// 3. When all partitions are sealed, promote the topics.

const POLL_MS = 200;
/** How long one query waits for the source. A forced promotion expects no response. */
const SOURCE_TIMEOUT_MS = 30_000;
const FORCED_SOURCE_TIMEOUT_MS = 3_000;
const SEAL_TIMEOUT_MS = 60_000;
const MAX_NAMED_REASONS = 5;
const WAIT_ADVICE = "To wait longer, pass --wait to the command, or waitMs to the operation. ";

export const FAILOVER_WARNINGS = [
  "exactly-once applications may duplicate results, because their offsets are copied later than their output",
  "records that were never copied exist only at the source, so save them before you delete its topics for a failback",
];

export interface PromotionOptions {
  /** Null for the whole mirror, including topics that appear during the wait. */
  readonly topics: readonly string[] | null;
  readonly force: boolean;
  readonly quietMs: number;
  readonly waitMs: number;
}

export class Promotion {
  /** Called with the reasons for which the promotion is waiting. */
  onWaiting: (reasons: readonly string[]) => Promise<void> | void = () => {};
  /** The topics that this run has promoted. */
  promoted: readonly string[] = [];
  compared: Compared = { topics: null, groups: null, schemas: null };
  readonly warnings: string[] = [];
  /** From the last comparison: the gaps of promoted topics that the user has not named. */
  #otherGaps: readonly string[] = [];
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #options: PromotionOptions;

  constructor(cluster: Cluster, name: string, options: PromotionOptions) {
    this.#cluster = cluster;
    this.#name = name;
    this.#options = options;
  }

  /** Describes the part of the mirror that is to be promoted. */
  async query(query: Parameters<typeof queryMirror>[2] = {}): Promise<MirrorDescription> {
    const whole = await queryMirror(this.#cluster, this.#name, query);
    const mirror = partOf(whole, this.#options.topics);
    if (query.synchronize) {
      const chosen = new Set(mirror.promoted);
      this.#otherGaps = promotedGaps({ promoted: whole.promoted.filter((one) => !chosen.has(one)) });
    }
    return { ...mirror, topics: mirror.topics.filter(({ state }) => state !== "promoted") };
  }

  /** With `force`, replaces step 1 with one short attempt to synchronize. Possible losses go into `warnings`. */
  async run(): Promise<void> {
    const { force, topics: chosen } = this.#options;
    const name = this.#name;
    const before = force
      ? await this.query({ sourceTimeoutMs: FORCED_SOURCE_TIMEOUT_MS, synchronize: true })
      : await this.#untilQuiet();
    const topics = before.topics.map((topic) => topic.name);
    const names = new Set(topics);
    const endOffsets = before.partitions.filter(({ topic, endOffset }) => endOffset >= 0 && names.has(topic))
      .map(({ topic, partition, endOffset: offset }) => ({ topic, partition, offset }));
    await sendChange(this.#cluster, {
      name,
      action: "seal",
      topics,
      isFinal: chosen === null,
      ...force ? { failoverOffsets: endOffsets } : { endOffsets },
    });
    this.compared = comparedOf(before);
    const sealed = force ? before : await this.query({ sourceTimeoutMs: FORCED_SOURCE_TIMEOUT_MS });
    this.warnings.push(
      ...lossesOf(before, sealed),
      ...promotedGaps(before),
      ...this.#otherGaps,
      ...missedTexts(before.partitions),
      ...before.notices.map(noticeText),
      ...startOffsetTexts(before),
      ...force && topics.length > 0 ? FAILOVER_WARNINGS : [],
    );
    if (!force) this.warnings.push(...scopeTexts(before));
    this.warnings.push(...uncopiedOffsetTexts(before));
    await this.#untilAll(({ state }) => state === "sealed");
    await sendChange(this.#cluster, { name, action: "promote", topics });
    this.promoted = topics;
    // Waits until no partition is reported: a leader stops reporting a partition once it is writable.
    await this.#untilAll(() => false);
  }

  /** Resolves when nothing has stood in the way, and no end offset has changed, for the quiet period. */
  async #untilQuiet(): Promise<MirrorDescription> {
    const { clock, timers } = this.#cluster.options;
    const { quietMs, waitMs } = this.#options;
    const deadlineMs = clock.monotonicMs() + waitMs;
    let quietEnds: ReadonlyMap<string, number> | null = null;
    while (true) {
      const sourceTimeoutMs = Math.max(SOURCE_TIMEOUT_MS, Math.ceil(deadlineMs - clock.monotonicMs()));
      // Offsets are copied only up to the local end, so they are final only if that was reached before this query.
      const mirror = await this.query({ sourceTimeoutMs, synchronize: quietEnds !== null });
      const isSealed = mirror.topics.every(({ state }) => state === "promoting");
      if (isSealed && (this.#options.topics !== null || mirror.state === "promoted")) {
        const compared = await this.query({ sourceTimeoutMs, synchronize: true, purpose: "status" });
        const gaps = promotedGaps(compared);
        if (gaps.length > 0) throw notPromoted(compared, gaps);
        return compared;
      }
      mustBePromotable(mirror);
      const reasons: string[] = quietEnds === null
        ? obstaclesOf(mirror, null)
        : [...new Set([...obstaclesOf(mirror, quietEnds), ...gapsOf(mirror)])];
      if (reasons.length === 0 && quietEnds !== null) {
        // The comparison may have taken long, so the end offsets are read once more.
        const latest = await this.query({ sourceTimeoutMs: SOURCE_TIMEOUT_MS });
        reasons.push(...obstaclesOf(latest, quietEnds), ...doubtTexts(latest.partitions));
        if (reasons.length === 0) return mirror;
      }
      quietEnds = reasons.length > 0
        ? null
        : new Map(mirror.partitions.map((one) => [keyOf(one), one.endOffset]));
      if (reasons.length > 0) {
        if (clock.monotonicMs() >= deadlineMs) throw notPromoted(mirror, reasons, WAIT_ADVICE);
        await this.onWaiting(reasons);
      }
      await timers.sleep(reasons.length > 0 ? POLL_MS : quietMs);
    }
  }

  async #untilAll(isDone: (partition: PartitionProgress) => boolean): Promise<void> {
    const retries = new Retries(this.#cluster.options, { timeoutMs: SEAL_TIMEOUT_MS, maxBackoffMs: POLL_MS });
    while (true) {
      const pending = (await this.query()).partitions.filter((partition) => !isDone(partition));
      if (pending.length === 0) return;
      if (await retries.next()) continue;
      const reasons = partitionReasons(pending, ({ problem }) => problem ?? "its replicas are behind");
      throw new OperationError(
        "conflict",
        `the promotion of mirror "${this.#name}" is incomplete: ${firstOf(reasons, MAX_NAMED_REASONS)}`,
        "The topics are no longer copied. Repeat the command when their partitions are healthy.",
      );
    }
  }
}

function notPromoted(
  mirror: MirrorDescription,
  reasons: readonly string[],
  firstAdvice = "",
): OperationError {
  const advice = promotedGaps(mirror).length > 0 ? "To leave out the promoted topics, name the others. " : "";
  return new OperationError(
    "conflict",
    `cannot promote mirror "${mirror.name}": ${firstOf(reasons, MAX_NAMED_REASONS)}`,
    `Nothing was changed. ${firstAdvice}${advice}To promote what has been copied, pass --force to the command, or force=true to the operation.`,
  );
}

/** Throws if waiting cannot help. */
function mustBePromotable(mirror: MirrorDescription): void {
  const reasons = partitionReasons(
    mirror.partitions,
    ({ state, problem }) => state === "stopped" ? problem : null,
  );
  if (mirror.state === "paused") reasons.push("the mirror is paused");
  reasons.push(...promotedGaps(mirror, "missing"));
  if (mirror.isSynchronized) {
    reasons.push(...mirror.notices.filter(({ isSkipped }) => isSkipped).map(noticeText));
  }
  if (reasons.length > 0) throw notPromoted(mirror, reasons);
}

function obstaclesOf(mirror: MirrorDescription, quietEnds: ReadonlyMap<string, number> | null): string[] {
  return partitionReasons(mirror.partitions, (partition) => {
    if (partition.state === "promoting" || partition.state === "sealed") return null;
    if (partition.problem !== null) return partition.problem;
    if (quietEnds !== null && quietEnds.get(keyOf(partition)) !== partition.sourceEndOffset) {
      return "producers still write to the source";
    }
    if (!partition.isCaughtUp) return "the source has records that are not copied yet";
    return partition.openTransactions > 0 ? "a transaction is open at the source" : null;
  });
}

/** Says what consumers risk if a query with `synchronize` has not copied the last committed offsets. */
function uncopiedOffsetTexts({ isSynchronized, topics }: MirrorDescription): string[] {
  if (isSynchronized || topics.every(({ state }) => state !== "mirroring")) return [];
  return [
    "the last committed offsets were not copied, so consumers may read some records again, and a recent offset reset at the source is lost",
  ];
}

/** Says which records a promotion leaves behind. `later` may have newer end offsets of the source. */
export function lossesOf({ partitions }: MirrorDescription, later?: MirrorDescription): string[] {
  const laterEnds = new Map(later?.partitions.map((one) => [keyOf(one), one.sourceEndOffset]));
  const missing = partitionReasons(partitions, (partition) => {
    const { endOffset, state } = partition;
    const sourceEnd = Math.max(partition.sourceEndOffset, laterEnds.get(keyOf(partition)) ?? -1);
    if (state === "stopped") return `it has stopped at offset ${endOffset}, because ${partition.problem}`;
    if (endOffset < 0) return "its last records may be missing";
    if (sourceEnd < 0) {
      return `records from offset ${endOffset} on may be missing; the source's end is unknown`;
    }
    return sourceEnd > endOffset ? `${offsetsText(endOffset, sourceEnd)} of the source may be missing` : null;
  });
  const aborted = "open transactions are aborted, although other partitions may have committed them";
  return [
    ...missing,
    ...doubtTexts(partitions),
    ...partitionReasons(partitions, (one) => one.openTransactions > 0 ? aborted : null),
  ];
}
