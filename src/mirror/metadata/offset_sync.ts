/**
 * Copies the committed offsets of consumer groups, and the start offsets of share groups, from a mirror's source
 * cluster. Mirrored records keep their offsets, so an offset is only clamped to the local log's range.
 *
 * The mirror's coordinator runs this periodically, and with additional checks before a promotion (the cutover to this
 * cluster). Problems with single groups are returned as notices.
 */

import type { Cluster } from "../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../client/errors.ts";
import { CoordinatorClient } from "../../client/group/coordinator_client.ts";
import { DEAD, GroupAdmin, type GroupListing, listGroups } from "../../client/group/group_admin.ts";
import { type CommittedOffset, fetchOffsets } from "../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { EARLIEST, LATEST, reachableOffsets } from "../../client/offsets.ts";
import { messageOf } from "../../core/errors.ts";
import { matchesWildcard } from "../../core/text/wildcards.ts";
import { LimitedRuns } from "../../core/work/limited_runs.ts";
import { mirroredPartition, type Range } from "../../metadata/mirrors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { MirrorNotice } from "../../protocol/own/mirrors.ts";
import { isRecreated, type MirrorContext } from "../context.ts";
import { lazily } from "../../core/work/lazily.ts";

const GROUPS_AT_ONCE = 16;
const HAS_MEMBERS: readonly number[] = [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.NON_EMPTY_GROUP];
/** A user who may describe the cluster sees all groups in the list, also those whose offsets it may not read. */
const GROUP_NOT_AUTHORIZED: number = ErrorCode.GROUP_AUTHORIZATION_FAILED;

/** One pass over all groups. */
interface Pass {
  readonly source: Cluster;
  /** The local start and end offset of each partition whose commits are copied; null if its leader did not respond. */
  readonly ranges: ReadonlyMap<string, Range | null>;
  /** Whether a promotion waits for this pass. */
  readonly isFinal: boolean;
  notify(notice: Omit<MirrorNotice, "kind">): void;
}

export class OffsetSync {
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;

  constructor(mirror: MirrorContext, local: Cluster) {
    this.#mirror = mirror;
    this.#local = local;
  }

  async run({ isFinal }: { readonly isFinal: boolean }): Promise<MirrorNotice[]> {
    const patterns = this.#mirror.settings.groups;
    const topics = [...this.#mirror.mirroringTopics().keys()];
    if (topics.length === 0 || patterns.length === 0) return [];
    const { source } = await this.#mirror.refreshedSource("metadata", topics);
    const groups = (await listGroups(source))
      .filter(({ groupId }) => patterns.some((pattern) => matchesWildcard(pattern, groupId)));
    const notices = new Map<string, MirrorNotice>();
    const notify: Pass["notify"] = (notice) =>
      notices.set(JSON.stringify(notice), { kind: "group", ...notice });
    const pass = { source, ranges: await this.#localRanges(source), isFinal, notify };
    const runs = new LimitedRuns(GROUPS_AT_ONCE);
    await Promise.all(groups.map((group) =>
      runs.run(() => this.#copyGroup(group, pass)).catch((error) => {
        const blocksPromotion = !(error instanceof BrokerError && error.code === GROUP_NOT_AUTHORIZED);
        notify({ name: group.groupId, topic: null, reason: messageOf(error), blocksPromotion });
      })
    ));
    return [...notices.values()];
  }

  /** Omits recreated topics and stopped partitions, whose offsets mean other records at the source. */
  async #localRanges(source: Cluster): Promise<Pass["ranges"]> {
    const { image } = this.#mirror;
    const topics = this.#mirror.mirroringTopics();
    const places = [...topics].flatMap(([topic, entry]) => {
      const sourceId = source.known(topic)?.topicId;
      if (sourceId === undefined || isRecreated(entry, sourceId)) return [];
      return [...image.topics.byName.get(topic)!.partitions.keys()]
        .filter((partition) => mirroredPartition(image, entry.topicId, partition).stopReason === undefined)
        .map((partition) => ({ topic, partition }));
    });
    await this.#local.refresh([...topics.keys()]);
    const starts = await reachableOffsets(this.#local, places, EARLIEST);
    const ends = await reachableOffsets(this.#local, places, LATEST);
    return new Map(
      places.map(keyOf).map((key) => {
        const from = starts.get(key);
        const to = ends.get(key);
        return [key, from === undefined || to === undefined ? null : { from, to }];
      }),
    );
  }

  async #copyGroup(group: GroupListing, pass: Pass): Promise<void> {
    const { groupId: name, protocolType } = group;
    const offsets = await sourceOffsets(group, pass);
    if (pass.isFinal) await reportActiveMembers(group, offsets, pass);
    if (offsets.length === 0) return;
    const admin = new GroupAdmin(this.#local, name);
    const local = new Map((await committedOrNone(admin, protocolType)).map((one) => [keyOf(one), one]));
    // Commits alone give a consumer group no protocol type; its first member does.
    const hasHadMembers = lazily(async () => (await admin.describe()).protocolType !== "");
    const mirroring = this.#mirror.mirroringTopics();
    const commits = [];
    for (const committed of offsets) {
      const { topic, partition, metadata, lag } = committed;
      const key = keyOf({ topic, partition });
      const range = pass.ranges.get(key);
      if (!range) {
        pass.notify({ name, topic, reason: "a local partition has no leader", blocksPromotion: true });
        continue;
      }
      const offset = localOffset(committed, range);
      if (pass.isFinal && lag !== undefined && offset + lag < range.to) {
        const reason = "it has finished records beyond its start offset, which are delivered again";
        pass.notify({ name, topic, reason, blocksPromotion: false });
      }
      const current = local.get(key);
      if (current?.offset === offset && current.metadata === metadata) continue;
      if (current !== undefined && current.offset > offset && await hasHadMembers()) {
        const reason = "its offsets in this cluster are ahead of the source's, and are kept";
        pass.notify({ name, topic, reason, blocksPromotion: false });
      } else if (mirroring.has(topic)) commits.push({ topic, partition, offset, metadata });
    }
    if (commits.length === 0 || !this.#mirror.isRunning) return;
    const results = await admin.commit(commits, protocolType);
    if (results.some(({ errorCode }) => HAS_MEMBERS.includes(errorCode))) {
      const reason = "its offsets are not copied, because it has members in this cluster";
      for (const { topic } of commits) pass.notify({ name, topic, reason, blocksPromotion: true });
      return;
    }
    for (const result of results) mustSucceed("cannot commit its offsets in this cluster", result);
  }
}

/** The stored start offset of a share group trails its progress, but a lag of 0 shows that all records are finished. */
function localOffset({ offset, lag }: CommittedOffset, { from, to }: Range): number {
  return lag === 0 ? to : Math.max(from, Math.min(Number(offset), to));
}

async function committedOrNone(admin: GroupAdmin, protocolType: string): Promise<CommittedOffset[]> {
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
    const reason = "it has members at the source that have not committed all records; stop them";
    notify({ name, topic: place.topic, reason, blocksPromotion: true });
  }
}
