/**
 * The one definition of a group's lag, for commands, REST, metrics, the dashboard, `doctor` and `group wait`.
 *
 * The lag in a partition is unknown if the partition is unavailable, or if it has records but no committed offset:
 * only the client's `auto.offset.reset` says whether those will be read. A total with unknown parts is incomplete.
 */

const YEAR_2000_MS = Date.UTC(2000, 0);

interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** A partition in which a group has a committed offset or a member. `lag` is null if it is unavailable. */
interface GroupPartition extends TopicPartition {
  readonly committedOffset: number | bigint | null;
  readonly lag: number | null;
}

export interface GroupPartitions {
  readonly protocolType: string;
  readonly state: string;
  readonly partitions: readonly GroupPartition[];
}

/**
 * The number of offsets that a group still has to read in a partition. Deleted records do not count, because nobody can
 * read them. The lag is 0 if the committed offset is beyond the log end, which can happen after a crash has lost
 * records. Without a commit (null), all records count: nothing shows that the group has read or skipped any.
 */
export function lagAt(committedOffset: number | null, startOffset: number, endOffset: number): number {
  return Math.max(0, endOffset - Math.max(committedOffset ?? 0, startOffset));
}

/** The other partitions of a group's topics: those with neither a committed offset nor a member. */
export function unlistedPartitions(
  { protocolType, partitions }: GroupPartitions,
  countOf: (topic: string) => number,
): TopicPartition[] {
  // A share group's config says where it starts, so its list is complete.
  if (protocolType === "share") return [];
  const unlisted: TopicPartition[] = [];
  for (const [topic, ofTopic] of Map.groupBy(partitions, (one) => one.topic)) {
    const count = countOf(topic);
    if (ofTopic.length === count && ofTopic.every((one, index) => one.partition === index)) continue;
    const listed = new Set(ofTopic.map((one) => one.partition));
    for (let partition = 0; partition < count; partition++) {
      if (!listed.has(partition)) unlisted.push({ topic, partition });
    }
  }
  return unlisted;
}

/**
 * The partitions that have records, or may have, but no committed offset. `unlisted` are the group's
 * {@link unlistedPartitions}, each with its number of offsets as `lag`.
 */
export function uncommittedAmong(
  { partitions }: GroupPartitions,
  unlisted: readonly Omit<GroupPartition, "committedOffset">[],
): TopicPartition[] {
  return [
    ...partitions.filter(({ committedOffset, lag }) => committedOffset === null && (lag ?? 0) > 0),
    ...unlisted.filter(({ lag }) => lag !== 0),
  ];
}

/** Whether a group's lag is unknown because offsets are missing. A stopped group without any names no topics. */
export function lacksOffsets(
  { protocolType, state, partitions }: GroupPartitions,
  uncommitted: readonly TopicPartition[],
): boolean {
  const commitsOffsets = protocolType === "consumer" || protocolType === "streams";
  return uncommitted.length > 0 || (commitsOffsets && state === "Empty" && partitions.length === 0);
}

export interface LagFacts {
  /** The lag in each partition that has a committed offset or a member; null where it is unavailable. */
  readonly lags: readonly (number | null)[];
  /** The result of {@link lacksOffsets}. */
  readonly lacksOffsets?: boolean;
  /** Whether the coordinator has not returned the offsets. */
  readonly hasUnknownOffsets?: boolean;
  /** Whether ACLs may hide some of the group's topics from the user. */
  readonly mayHideTopics?: boolean;
}

/** `lag` is the sum of the available partitions; null if there is none. */
export function totalLag(facts: LagFacts): { readonly lag: number | null; readonly isLagComplete: boolean } {
  const known = facts.lags.filter((lag) => lag !== null);
  return {
    lag: known.length === 0 ? null : known.reduce((sum, lag) => sum + lag, 0),
    isLagComplete: known.length === facts.lags.length && !facts.lacksOffsets && !facts.hasUnknownOffsets &&
      !facts.mayHideTopics,
  };
}

/**
 * The words before a lag that is shown to a person. The lag of a share group is read as its number of jobs, but it also
 * counts the transaction markers and aborted records that no worker has passed.
 */
export function lagPrefix(groupType: string, lag: number | null): string {
  return groupType === "share" && (lag ?? 0) > 0 ? "up to " : "";
}

/**
 * The total lag for a metric or a chart, which cannot mark a value as incomplete. It is null if it would drop because
 * a partition is unavailable, or would claim that a group without offsets has caught up.
 */
export function lagGauge(facts: LagFacts): number | null {
  const { lag } = totalLag(facts);
  return facts.lags.includes(null) || (lag === 0 && facts.lacksOffsets) ? null : lag;
}

/**
 * Whether a record's timestamp can tell its age. Producers also set counters, seconds or 0, which as Unix milliseconds
 * are all before the year 2000.
 */
export function isWallClockTime(timestamp: number): boolean {
  return timestamp >= YEAR_2000_MS;
}

/**
 * The time lag of a group whose next record has this timestamp, in milliseconds. It is 0 while the timestamp is in the
 * future, and null if the timestamp is missing or tells no time.
 */
export function timeLagMs(timestamp: number | null, nowMs: number): number | null {
  return timestamp !== null && isWallClockTime(timestamp) ? Math.max(0, nowMs - timestamp) : null;
}
