/**
 * Copies the committed offsets of consumer groups, and the start offsets of share groups, from a mirror's source
 * cluster. Mirrored records keep their offsets, so an offset is only clamped to the local log's range.
 *
 * The mirror's coordinator runs this periodically, and with additional checks before a promotion (the cutover to this
 * cluster). Problems with single groups are returned as notices.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError, mustSucceed } from "../../../client/errors.ts";
import { CoordinatorClient } from "../../../client/group/coordinator_client.ts";
import { DEAD, GroupAdmin, type GroupListing, listGroups } from "../../../client/group/group_admin.ts";
import {
  type CommittedOffset,
  fetchOffsets,
  fetchOffsetsOfGroups,
} from "../../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { matchesWildcard } from "../../../common/core/text/wildcards.ts";
import { OFFSETS_TOPIC } from "../../../common/core/topic_names.ts";
import { lazily } from "../../../common/core/work/lazily.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { mirroredPartition, type Range } from "../../../common/metadata/mirrors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  isFailure,
  type MirrorNotice,
  type SyncPurpose,
  withCause,
} from "../../../common/protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { failedResult, noticeOf, type Severity, type SyncResult } from "./notices.ts";
import { StartOffsetSync } from "./start_offsets.ts";

const GROUPS_AT_ONCE = 16;
/** A user who may describe the cluster sees all groups in the list, also those whose offsets it may not read. */
const GROUP_NOT_AUTHORIZED: number = ErrorCode.GROUP_AUTHORIZATION_FAILED;

const NOT_AUTHORIZED =
  "the mirror's user may not read its offsets at the source; grant DESCRIBE on it, or leave it out of the mirror's groups";
const AHEAD = "its offsets in this cluster are ahead of the source's, and are kept";
const ACTIVE_MEMBERS =
  "it has members at the source that have not committed all records; stop them. A stopped " +
  "Kafka Streams application or static member stays in its group until its session expires, after 45 seconds by " +
  "default, so raise --wait or remove the member";
const UNREAD_RECORDS =
  "it has not read records that this cluster has deleted and the source still has; let it read them " +
  "there, or leave it out of the mirror's groups";

/** One pass over all groups. */
interface Pass {
  readonly source: Cluster;
  /** The local start and end offset of each partition whose commits are copied; null if its leader did not respond. */
  readonly ranges: ReadonlyMap<string, Range | null>;
  /** Whether a promotion waits for this pass. */
  readonly isFinal: boolean;
  /** The groups whose unchanged offsets are committed too. */
  readonly renewed: ReadonlySet<string>;
  /** The lowest local offset of the copied groups in each partition. */
  readonly lowestCommits: Map<string, number>;
  /** The source's offsets that are beyond the local end. Usually the mirror lags. */
  readonly lowered: (CommittedOffset & { readonly group: string })[];
  /** The source's offsets that are below the local start. */
  readonly raised: (CommittedOffset & { readonly group: string })[];
  notify(severity: Severity, notice: Pick<MirrorNotice, "name" | "topic" | "reason">): void;
}

export class OffsetSync {
  /** Runs after each pass, because a trim depends on the copied offsets. */
  readonly starts: StartOffsetSync;
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  readonly #renewals: OffsetRenewals;

  constructor(mirror: MirrorContext, local: Cluster) {
    this.#mirror = mirror;
    this.#local = local;
    this.#renewals = new OffsetRenewals(mirror, local);
    this.starts = new StartOffsetSync(mirror, local);
  }

  /** `purposes` are the commands that wait for this pass. */
  async run(purposes: readonly SyncPurpose[]): Promise<SyncResult> {
    const topics = [...this.#mirror.mirroringTopics().keys()];
    if (topics.length === 0) return { notices: [], compared: 0 };
    const { places, notices, compared } = await this.#copyAll(topics, purposes)
      .catch((error) => ({ ...failedResult("group", error), places: [] }));
    const isUncompared = this.#uncompared(places, notices);
    if (isUncompared === null) this.#renewals.onAllCompared();
    const failures = isUncompared === null ? [] : await this.#renewals.renewUncompared(isUncompared);
    return { notices: [...notices, ...failures], compared };
  }

  /** Returns null if a pass over `places` has compared all offsets in the mirrored topics. */
  #uncompared(places: readonly TopicPartition[], notices: readonly MirrorNotice[]): IsUncompared | null {
    // An empty name stands for groups that the source has not listed.
    const failed = new Set(
      notices.filter(({ kind, topic }) => kind === "group" && topic === null).map(({ name }) => name),
    );
    const { byName } = this.#mirror.image.topics;
    const counts = [...this.#mirror.mirroringTopics().keys()].map((one) =>
      byName.get(one)!.partitions.length
    );
    if (failed.size === 0 && places.length === sum(counts)) return null;
    const copied = new Set(places.map(keyOf));
    return (groupId, place) => failed.has("") || failed.has(groupId) || !copied.has(keyOf(place));
  }

  async #copyAll(
    topics: readonly string[],
    purposes: readonly SyncPurpose[],
  ): Promise<SyncResult & { readonly places: readonly TopicPartition[] }> {
    const isFinal = purposes.includes("promote");
    const { source } = await this.#mirror.refreshedSource("metadata", topics);
    const notices = new Map<string, MirrorNotice>();
    const notify: Pass["notify"] = (severity, notice) =>
      notices.set(JSON.stringify(notice), noticeOf(severity, { kind: "group", ...notice }));
    const groups = await this.#matchingGroups({ source, notify });
    const places = this.#copiedPartitions(source);
    const pass: Pass = {
      source,
      ranges: await this.#localRanges(places),
      isFinal,
      renewed: this.#renewals.dueAmong(groups),
      lowestCommits: new Map(),
      lowered: [],
      raised: [],
      notify,
    };
    // A promotion also checks each group's members and open transactions.
    const skippable = isFinal ? [] : groups.filter(({ groupId }) => !pass.renewed.has(groupId));
    const unchanged = await unchangedGroups(skippable, { ...pass, local: this.#local });
    for (const offsets of unchanged.values()) {
      for (const one of offsets) onLocalCommit(pass, keyOf(one), Number(one.offset));
    }
    const runs = new LimitedRuns(GROUPS_AT_ONCE);
    const haveOffsets = await Promise.all(
      groups.map((group) =>
        unchanged.has(group.groupId)
          ? unchanged.get(group.groupId)!.length > 0
          : runs.run(() => this.#copyGroup(group, pass)).catch((error) => {
            const isDenied = error instanceof BrokerError && error.code === GROUP_NOT_AUTHORIZED;
            const reason = isDenied ? NOT_AUTHORIZED : withCause("its offsets are not copied", error);
            notify(isDenied ? "skipped" : "pending", { name: group.groupId, topic: null, reason });
            return false;
          })
      ),
    );
    await reportOffsetsBeyondEnd(pass);
    const lowestCommits = [...notices.values()].some(isFailure) ? null : pass.lowestCommits;
    const startNotices = await this.starts.run({ ...pass, places, lowestCommits, purposes });
    reportUnreadRecords(pass, this.starts.differences);
    return {
      notices: [...notices.values(), ...startNotices],
      compared: haveOffsets.filter(Boolean).length,
      places,
    };
  }

  async #matchingGroups({ source, notify }: Pick<Pass, "source" | "notify">): Promise<GroupListing[]> {
    const patterns = this.#mirror.settings.groups;
    if (patterns.length > 0 && source.known(OFFSETS_TOPIC)?.partitions.some(({ leaderId }) => leaderId < 0)) {
      const reason = "a group coordinator of the source is offline, so its groups are not listed";
      notify("pending", { name: "", topic: null, reason });
    }
    return await matchingGroups(source, patterns);
  }

  /** Omits recreated topics and stopped partitions, whose offsets mean other records at the source. */
  #copiedPartitions(source: Cluster): TopicPartition[] {
    const { image } = this.#mirror;
    const topics = this.#mirror.mirroringTopics();
    return [...topics].flatMap(([topic, entry]) => {
      const sourceId = source.known(topic)?.topicId;
      if (sourceId === undefined || isRecreated(entry, sourceId)) return [];
      return [...image.topics.byName.get(topic)!.partitions.keys()]
        .filter((partition) => mirroredPartition(image, entry.topicId, partition).stopReason === undefined)
        .map((partition) => ({ topic, partition }));
    });
  }

  /** Requests only the offsets that this broker does not know as the leader. */
  async #localRanges(places: readonly TopicPartition[]): Promise<Pass["ranges"]> {
    const ranges = new Map<string, Range | null>();
    const others: TopicPartition[] = [];
    for (const place of places) {
      const replica = this.#mirror.broker.replicas.find(place.topic, place.partition);
      // The high watermark of a new leader may still be too low (KIP-207).
      if (replica?.isLeader && replica.tier === null && replica.highWatermark >= replica.epochStartOffset) {
        ranges.set(keyOf(place), { from: replica.startOffset, to: replica.highWatermark });
      } else others.push(place);
    }
    await this.#local.refresh([...new Set(others.map(({ topic }) => topic))]);
    const starts = await reachableOffsets(this.#local, others, EARLIEST);
    const ends = await reachableOffsets(this.#local, others, LATEST);
    for (const key of others.map(keyOf)) {
      const [from, to] = [starts.get(key), ends.get(key)];
      ranges.set(key, from === undefined || to === undefined ? null : { from, to });
    }
    return ranges;
  }

  /** Returns whether the group has offsets in mirrored topics. */
  async #copyGroup(group: GroupListing, pass: Pass): Promise<boolean> {
    const offsets = await sourceOffsets(group, pass);
    if (pass.isFinal) await reportActiveMembers(group, offsets, pass);
    if (offsets.length > 0) await this.#commit(group, offsets, pass);
    const isComplete = offsets.every((one) => pass.ranges.get(keyOf(one)));
    if (isComplete && pass.renewed.has(group.groupId)) this.#renewals.onRenewed(group.groupId);
    return offsets.length > 0;
  }

  async #commit(
    { groupId: name, protocolType }: GroupListing,
    offsets: readonly CommittedOffset[],
    pass: Pass,
  ): Promise<void> {
    const admin = new GroupAdmin(this.#local, name);
    const local = new Map((await committedOrNone(admin, protocolType)).map((one) => [keyOf(one), one]));
    // Commits alone give a consumer group no protocol type; its first member does.
    const hasHadMembers = lazily(async () => (await admin.describe()).protocolType !== "");
    const commits = [];
    const renewals = [];
    for (const committed of offsets) {
      const { topic, partition, metadata, lag } = committed;
      const key = keyOf({ topic, partition });
      const range = pass.ranges.get(key);
      if (!range) {
        pass.notify("pending", { name, topic, reason: "a local partition has no leader" });
        continue;
      }
      const offset = localOffset(committed, range);
      if (committed.offset > range.to) pass.lowered.push({ ...committed, group: name });
      if (committed.offset < range.from && lag !== 0) pass.raised.push({ ...committed, group: name });
      if (pass.isFinal && lag !== undefined && offset + lag < range.to) {
        const reason = "it has finished records beyond its start offset, which are delivered again";
        pass.notify("note", { name, topic, reason });
      }
      const current = local.get(key);
      // The commit below may be refused, so a higher offset counts only in the next pass.
      onLocalCommit(pass, key, Math.min(offset, Number(current?.offset ?? range.from)));
      if (current?.offset === offset && current.metadata === metadata) {
        if (pass.renewed.has(name)) renewals.push({ topic, partition, offset, metadata });
      } else if (current !== undefined && current.offset > offset && await hasHadMembers()) {
        pass.notify("note", { name, topic, reason: AHEAD });
      } else if (this.#mirror.isMirroring(topic)) commits.push({ topic, partition, offset, metadata });
    }
    if (commits.length + renewals.length === 0 || !this.#mirror.isRunning) return;
    const results = await admin.commit([...commits, ...renewals], protocolType);
    if (results.some(({ errorCode }) => HAS_MEMBERS.includes(errorCode))) {
      const reason = "its offsets are not copied, because it has members in this cluster";
      for (const { topic } of commits) pass.notify("pending", { name, topic, reason });
      return;
    }
    for (const result of results) {
      // The promotion of this topic has begun meanwhile.
      if (result.errorCode === ErrorCode.POLICY_VIOLATION) continue;
      if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
        pass.notify("note", { name, topic: result.topic, reason: AHEAD });
      } else mustSucceed("cannot commit its offsets in this cluster", result);
    }
  }
}

function onLocalCommit({ lowestCommits }: Pass, key: string, offset: number): void {
  lowestCommits.set(key, Math.min(offset, lowestCommits.get(key) ?? Infinity));
}

/** The stored start offset of a share group trails its progress, but a lag of 0 shows that all records are finished. */
function localOffset({ offset, lag }: CommittedOffset, { from, to }: Range): number {
  return lag === 0 ? to : Math.max(from, Math.min(Number(offset), to));
}

/** Reports the groups that would skip records here which they can still read at the source. */
function reportUnreadRecords({ raised, notify }: Pass, differences: StartOffsetSync["differences"]): void {
  const shorter = new Set(differences.filter(({ local, source }) => local > source).map(keyOf));
  for (const { group: name, topic } of raised.filter((one) => shorter.has(keyOf(one)))) {
    notify("pending", { name, topic, reason: UNREAD_RECORDS });
  }
}

/** The source's end offsets are read after the commits, so a valid commit is never beyond them. */
async function reportOffsetsBeyondEnd({ source, lowered, notify }: Pass): Promise<void> {
  if (lowered.length === 0) return;
  const places = new Map(
    lowered.map(({ topic, partition }) => [keyOf({ topic, partition }), { topic, partition }]),
  );
  const ends = await reachableOffsets(source, [...places.values()], LATEST);
  for (const { group: name, topic, partition, offset } of lowered) {
    const end = ends.get(keyOf({ topic, partition }));
    if (end !== undefined && offset <= end) continue;
    const reason =
      `its offset ${offset} in partition ${partition} is lowered to the end of the log, because ` +
      (end === undefined ? "it is beyond the copied records" : `the source ends at ${end}`);
    notify("note", { name, topic, reason });
  }
}

export async function matchingGroups(source: Cluster, patterns: readonly string[]): Promise<GroupListing[]> {
  if (patterns.length === 0) return [];
  return (await listGroups(source))
    .filter(({ groupId }) => patterns.some((pattern) => matchesWildcard(pattern, groupId)));
}

export async function committedOrNone(admin: GroupAdmin, protocolType: string): Promise<CommittedOffset[]> {
  try {
    return await admin.committed(protocolType);
  } catch (error) {
    if (error instanceof BrokerError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    throw error;
  }
}

async function sourceOffsets(
  group: GroupListing,
  { source, ranges, isFinal }: Pass,
): Promise<CommittedOffset[]> {
  const { groupId, protocolType } = group;
  const all = await committedOrNone(new GroupAdmin(source, groupId), protocolType);
  const offsets = all.filter((one) => ranges.has(keyOf(one)));
  if (!isFinal || offsets.length === 0 || protocolType === SHARE_PROTOCOL) return offsets;
  // This request waits for commits that are part of an open transaction.
  return await fetchOffsets(
    source,
    new CoordinatorClient(source, groupId, { shared: true }),
    groupId,
    offsets,
  );
}

/** Reports the topics in which a member at the source may still commit. Its records would be read again here. */
async function reportActiveMembers(
  { groupId: name, state }: GroupListing,
  offsets: readonly CommittedOffset[],
  { source, ranges, notify }: Pass,
): Promise<void> {
  if (state === "Empty" || state === DEAD) return;
  const { members } = await new GroupAdmin(source, name).describe();
  const assigned = members.flatMap((member) => [...member.assigned ?? []])
    .flatMap(([topic, partitions]) => partitions.map((partition) => ({ topic, partition })));
  const committed = new Map(offsets.map((one) => [keyOf(one), one.lag === 0 ? Infinity : one.offset]));
  // During a rebalance, the members have no assignment.
  for (const place of assigned.length > 0 || members.length === 0 ? assigned : offsets) {
    const range = ranges.get(keyOf(place));
    if (!range || (committed.get(keyOf(place)) ?? range.from) >= range.to) continue;
    notify("pending", { name, topic: place.topic, reason: ACTIVE_MEMBERS });
  }
}

// Finds the groups whose committed offsets are the same on both sides of a mirror, with a few requests for all of them.
// Any other group is then read on its own, with retries and with a notice for each error.

interface Sides {
  readonly source: Cluster;
  readonly local: Cluster;
  /** The local start and end offset of each partition whose commits are copied; null if its leader did not respond. */
  readonly ranges: ReadonlyMap<string, Range | null>;
}

/** Returns the offsets in copied partitions of those `groups` of the source that need no commit, by group id. */
async function unchangedGroups(
  groups: readonly GroupListing[],
  { source, local, ranges }: Sides,
): Promise<Map<string, CommittedOffset[]>> {
  const unchanged = new Map<string, CommittedOffset[]>();
  if (groups.length <= 1) return unchanged;
  try {
    const atSource = await offsetsOf(source, groups);
    const here = await offsetsOf(
      local,
      (await listGroups(local)).filter(({ groupId }) => atSource.has(groupId)),
    );
    for (const [groupId, all] of atSource) {
      const offsets = all.filter((one) => ranges.has(keyOf(one)));
      const copies = new Map(here.get(groupId)?.map((one) => [keyOf(one), one]));
      const isCopied = ({ topic, partition, offset, metadata }: CommittedOffset) => {
        const key = keyOf({ topic, partition });
        const [copy, range] = [copies.get(key), ranges.get(key)];
        return copy?.offset === offset && copy.metadata === metadata && range && offset >= range.from &&
          offset <= range.to;
      };
      if (offsets.every(isCopied)) unchanged.set(groupId, offsets);
    }
  } catch (error) {
    // The groups of the other coordinators must still be copied.
    if (!isConnectionError(error) && !(error instanceof BrokerError)) throw error;
  }
  return unchanged;
}

async function offsetsOf(
  cluster: Cluster,
  groups: readonly GroupListing[],
): Promise<Map<string, CommittedOffset[]>> {
  const listed = groups.filter(({ protocolType }) => protocolType !== SHARE_PROTOCOL);
  const found = await Promise.all(
    Array.from(
      Map.groupBy(listed, ({ coordinator }) => coordinator),
      ([coordinator, ofBroker]) =>
        fetchOffsetsOfGroups(cluster, coordinator, ofBroker.map(({ groupId }) => groupId)),
    ),
  );
  return new Map(found.flatMap((offsets) => [...offsets]));
}

// Keeps the copied offsets of a mirror from expiring, because they would be missing in a failover. While the source
// responds, the mirror commits again the unchanged offsets that the source still has. Offsets that it cannot compare
// with the source are committed again as they are.

/** The errors with which a group that has members refuses the commit of a mirror. */
const HAS_MEMBERS: readonly number[] = [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.NON_EMPTY_GROUP];

/** A renewal may therefore fail for nine tenths of the retention period. */
const RENEWALS_PER_RETENTION = 10;

/** Whether a pass has failed to learn if the source has an offset of a group in a partition. */
type IsUncompared = (groupId: string, place: TopicPartition) => boolean;

class OffsetRenewals {
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  /** By group id. Retention follows the wall clock, so these times do too. */
  readonly #renewedMs = new Map<string, number>();
  /** The last time at which all offsets were compared, or the uncompared ones were renewed. */
  #coveredMs = -Infinity;

  constructor(mirror: MirrorContext, local: Cluster) {
    this.#mirror = mirror;
    this.#local = local;
  }

  /** Returns the ids of the groups that need a renewal, and forgets those that the source no longer lists. */
  dueAmong(groups: readonly GroupListing[]): Set<string> {
    const due = new Set(groups.filter(mayExpire).map((one) => one.groupId));
    for (const [groupId, renewedMs] of this.#renewedMs) {
      if (!due.has(groupId)) this.#renewedMs.delete(groupId);
      else if (!this.#isDue(renewedMs)) due.delete(groupId);
    }
    return due;
  }

  onRenewed(groupId: string): void {
    this.#renewedMs.set(groupId, this.#nowMs);
  }

  onAllCompared(): void {
    this.#coveredMs = this.#nowMs;
  }

  /**
   * Does nothing in a short outage, so that the offsets of abandoned groups still expire. Returns a notice for each
   * failure, after which the next call repeats the renewal.
   */
  async renewUncompared(isUncompared: IsUncompared): Promise<MirrorNotice[]> {
    if (!this.#isDue(this.#coveredMs)) return [];
    const patterns = this.#mirror.settings.groups;
    const failures: MirrorNotice[] = [];
    const onFailure = (name: string, error: unknown) => {
      const reason = withCause("the copied offsets may expire, because they cannot be renewed", error);
      failures.push(noticeOf("pending", { kind: "group", name, topic: null, reason }));
    };
    try {
      for (const { groupId } of (await listGroups(this.#local)).filter(mayExpire)) {
        if (!patterns.some((pattern) => matchesWildcard(pattern, groupId))) continue;
        await this.#renew(groupId, isUncompared).catch((error) => onFailure(groupId, error));
      }
    } catch (error) {
      onFailure("", error);
    }
    if (failures.length === 0) this.#coveredMs = this.#nowMs;
    return failures;
  }

  async #renew(groupId: string, isUncompared: IsUncompared): Promise<void> {
    const admin = new GroupAdmin(this.#local, groupId);
    const offsets = (await admin.committed())
      .filter((one) => this.#mirror.isMirroring(one.topic) && isUncompared(groupId, one))
      .map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata }));
    if (offsets.length === 0 || !this.#mirror.isRunning) return;
    for (const result of await admin.commit(offsets)) {
      // The group is in use here, or the topic's promotion has begun.
      if (HAS_MEMBERS.includes(result.errorCode) || result.errorCode === ErrorCode.POLICY_VIOLATION) continue;
      // A client of this cluster has just committed a later offset.
      if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) continue;
      mustSucceed("cannot commit them in this cluster", result);
    }
  }

  #isDue(renewedMs: number): boolean {
    const retentionMs = this.#mirror.broker.config.get("offsets.retention.minutes") * 60_000;
    return Math.abs(this.#nowMs - renewedMs) >= retentionMs / RENEWALS_PER_RETENTION;
  }

  get #nowMs(): number {
    return this.#mirror.broker.platform.clock.wallMs();
  }
}

function mayExpire({ protocolType }: GroupListing): boolean {
  return protocolType !== SHARE_PROTOCOL;
}
