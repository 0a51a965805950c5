/**
 * Reads and parses the dead-letter records ("letters") of a share group (KIP-1191), for job lists and redrives. A
 * redrive resends them to their original topics, and commits its progress in the consumer group `GROUP.redrive`. This
 * file only reads those offsets. The metadata of such an offset lists the later letters that were redriven on their own.
 */

import { describeConfigs } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord, FetchedRecords } from "../../../client/consumer/fetched.ts";
import type { Position } from "../../../client/consumer/positions.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import { GroupAdmin } from "../../../client/group/group_admin.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { textOf } from "../../../common/core/bytes/bytes.ts";
import { DeadLetterConfig } from "../../../common/core/dead_letters.ts";
import { DeadLetterHeader } from "../../../common/protocol/records/queue_headers.ts";
import { checkedPoints } from "../checked_points.ts";
import { partitionsOf } from "../topics/partitions.ts";
import { redriveGroupOf } from "./redrive_position.ts";

const FETCH = { maxBytes: 131_072, isolation: "read_uncommitted" } as const;
const LETTER_HEADERS: ReadonlySet<string> = new Set(Object.values(DeadLetterHeader));

export type Content = Required<Pick<ProducerRecord, "key" | "value" | "headers">>;

/** A dead letter: the topic, partition and offset of the failed record, and any content copied from that record. */
export interface Letter extends TopicPartition {
  readonly offset: number;
  readonly copy: Content;
  /** Whether `copy` is known to be the whole record. */
  readonly isWhole: boolean;
  /** Distinguishes the record from others that had its offset, as in a recreated topic; empty if unknown. */
  readonly origin: string;
  /** The time at which the share group gave up on the record, in Unix milliseconds. */
  readonly timestamp: number;
  readonly deliveryCount: number;
  readonly reason: string;
  /** The letter's own offset in the dead-letter topic. */
  readonly at: number;
}

/** An offset range of the dead-letter topic, from `begin` (inclusive) to `end` (exclusive). */
export interface LetterRange extends TopicPartition {
  readonly begin: number;
  readonly end: number;
  /** How many offsets before `begin` were deleted before a redrive had committed an offset beyond them. */
  readonly deleted?: number;
  /** How many of those had been redriven on their own. */
  readonly deletedRedriven?: number;
  /** The offsets of the letters beyond the stored position that were selected for an earlier redrive. */
  readonly redriven: ReadonlySet<number>;
  /** Whether those letters are read again. */
  readonly repeats: boolean;
}

const REDRIVEN = "redriven:";

/** Formats the metadata of a redrive's offset, with runs of offsets as ranges: `redriven:3,7-9`. */
export function redrivenMetadata(offsets: readonly number[]): string {
  const runs: [first: number, last: number][] = [];
  for (const offset of offsets.toSorted((a, b) => a - b)) {
    const run = runs.at(-1);
    if (run !== undefined && offset <= run[1] + 1) run[1] = offset;
    else runs.push([offset, offset]);
  }
  const texts = runs.map(([first, last]) => first === last ? `${first}` : `${first}-${last}`);
  return texts.length === 0 ? "" : REDRIVEN + texts.join();
}

/** Parses {@link redrivenMetadata}, and keeps the offsets from `begin` (inclusive) to `end` (exclusive). */
function redrivenIn(metadata: string, begin: number, end: number): Set<number> {
  const offsets = new Set<number>();
  for (
    const [, first, last = first] of metadata.startsWith(REDRIVEN)
      ? metadata.matchAll(/(\d+)(?:-(\d+))?/g)
      : []
  ) {
    for (let at = Math.max(begin, Number(first)); at <= Number(last) && at < end; at++) offsets.add(at);
  }
  return offsets;
}

/** Names a job by its record: `orders-0@7`. */
export function jobName(job: TopicPartition & { readonly offset: number }): string {
  return `${keyOf(job)}@${job.offset}`;
}

/** Names a dead job apart from others that had its offset, as in a recreated topic: `orders-0@7:ORIGIN`. */
export function fullJobName(letter: Letter): string {
  return `${jobName(letter)}:${letter.origin.replaceAll(" ", ":")}`;
}

/** The group's dead-letter topic; empty if it has none. */
export async function letterTopicOf(cluster: Cluster, group: string): Promise<string> {
  const configs = await describeConfigs(cluster, { type: ConfigResourceType.GROUP, name: group });
  return configs.find(({ name }) => name === DeadLetterConfig.topic)?.value ?? "";
}

/** The parts of a dead-letter topic after `from`, or else after the last redrive. */
export async function letterRanges(
  cluster: Cluster,
  { group, topic, from }: {
    readonly group: string;
    readonly topic: string;
    readonly from?: Position | undefined;
  },
): Promise<LetterRange[]> {
  const done = await new GroupAdmin(cluster, redriveGroupOf(group)).committed();
  const points = await checkedPoints(cluster, await partitionsOf(cluster, topic), from ?? { at: "start" });
  return points.map((point) => {
    const stored = done.find((one) => keyOf(one) === keyOf(point));
    const offset = from ? point.offset : Number(stored?.offset ?? 0);
    // A position beyond the end belongs to an earlier topic of this name.
    const begin = offset > point.endOffset && from === undefined ? 0 : offset;
    return {
      topic,
      partition: point.partition,
      begin: Math.max(point.startOffset, begin),
      end: point.endOffset,
      deleted: Math.max(0, point.startOffset - begin),
      deletedRedriven: redrivenIn(stored?.metadata ?? "", begin, point.startOffset).size,
      redriven: redrivenIn(stored?.metadata ?? "", point.startOffset, point.endOffset),
      repeats: from !== undefined,
    };
  });
}

/** Reads at most `limit` letters of a range. Yields them in groups, each with the offset at which the rest begins. */
export async function* readLetters(
  cluster: Cluster,
  range: LetterRange,
  { group, limit }: { readonly group: string; readonly limit: number },
): AsyncGenerator<{ readonly letters: Letter[]; readonly next: number }, void> {
  let left = limit;
  if (left <= 0) return;
  for await (const piece of new RangeReader(cluster, range, { ...FETCH, from: range.begin, to: range.end })) {
    const letters: Letter[] = [];
    let next = piece.nextOffset;
    for (const record of piece.records()) {
      if (letters.length === left) {
        next = record.offset;
        break;
      }
      const letter = letterOf(record, group);
      if (letter !== null && (range.repeats || !range.redriven.has(letter.at))) letters.push(letter);
    }
    left -= letters.length;
    yield { letters, next };
    if (left === 0) return;
  }
}

/** Reads the record at a letter's original offset, and some that follow. Returns null at the end of that log. */
export function readOriginals(cluster: Cluster, letter: Letter): Promise<FetchedRecords | null> {
  return new RangeReader(cluster, letter, { ...FETCH, from: letter.offset }).next();
}

/**
 * Parses a dead letter. Returns null if the record is not a dead letter, or belongs to another group.
 *
 * A header name can occur twice: first as a copy from the original record, and then as a header of the dead letter
 * itself. This function reads only the letter's own headers.
 */
function letterOf(record: FetchedRecord, group: string): Letter | null {
  const { headers } = record;
  const own = headers.slice(Math.max(0, headers.findLastIndex(({ key }) => key === DeadLetterHeader.topic)));
  const text = (name: string) => {
    const value = own.findLast(({ key }) => key === name)?.value ?? null;
    return value === null ? "" : textOf(value) ?? "";
  };
  const [topic, partition, offset] = [
    DeadLetterHeader.topic,
    DeadLetterHeader.partition,
    DeadLetterHeader.offset,
  ]
    .map(text);
  if (text(DeadLetterHeader.group) !== group || !/^\d{1,9} \d{1,15}$/.test(`${partition} ${offset}`)) {
    return null;
  }
  const copy = copyIn(record);
  const origin = text(DeadLetterHeader.origin);
  // Whole letters of earlier releases have no origin. A letter whose record was deleted has a reason, but no copy.
  const hasReason = own.some(({ key }) => key === DeadLetterHeader.reason);
  return {
    topic: topic!,
    partition: Number(partition),
    offset: Number(offset),
    copy,
    isWhole: origin !== "" || copy.headers.length > 0 || hasReason && (copy.key ?? copy.value) !== null,
    origin,
    timestamp: Number(record.timestamp),
    deliveryCount: Number(text(DeadLetterHeader.deliveryCount)) || 0,
    reason: text(DeadLetterHeader.reason) || text(DeadLetterHeader.message),
    at: record.offset,
  };
}

/** Copies the key, value and headers of a record. The copy stays valid after the record cursor advances. */
export function contentOf({ key, value, headers }: FetchedRecord): Content {
  return {
    key: key?.slice() ?? null,
    value: value?.slice() ?? null,
    headers: headers.map(({ key, value }) => ({ key, value: value?.slice() ?? null })),
  };
}

/**
 * Returns the content copied from the failed record, without the dead-letter headers. That record may itself be a
 * dead-letter record, so only the last set of such headers is removed.
 */
function copyIn(letter: FetchedRecord): Content {
  const { headers, ...content } = contentOf(letter);
  const first = headers.findLastIndex(({ key }) => key === DeadLetterHeader.topic);
  return {
    ...content,
    headers: headers.filter(({ key }, index) => index < first || !LETTER_HEADERS.has(key)),
  };
}
