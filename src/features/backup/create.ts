/**
 * Adds a restore point to a backup, as a client of Sluice or Apache Kafka.
 *
 * Committed offsets and the state of queues are copied as the internal topics that hold them. So the offsets that a
 * transaction has committed are restored if and only if its records are. The end offsets of these topics are read
 * before all others, so a point has whatever an application did before a commit that the point has.
 */

import { alterConfigs, anyBrokerConfigValue } from "../../client/admin/configs.ts";
import { listTopics } from "../../client/admin/topics.ts";
import { listTransactions } from "../../client/admin/transactions.ts";
import type { Cluster, TopicMetadata } from "../../client/cluster.ts";
import { BrokerError, mustSucceed, NotServedError, partitionRefusal } from "../../client/errors.ts";
import { EARLIEST, findOffsets, LATEST, offsetsOrRefusals } from "../../client/offsets.ts";
import { isOutage } from "../../client/outlast.ts";
import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { BackupConfig, MIN_DUE_MS } from "../../common/core/backups.ts";
import { uuidFromRandom, ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { CommandError } from "../../common/core/command_error.ts";
import { messageOf } from "../../common/core/errors.ts";
import { counted } from "../../common/core/text/amounts.ts";
import { matchesWildcard } from "../../common/core/text/wildcards.ts";
import { isCoordinatorTopic, SHARE_STATE_TOPIC, topicNameProblem } from "../../common/core/topic_names.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import type { OffsetRange } from "../../engine/log/offset_range.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { REPARTITION_TOPIC } from "../../common/metadata/mirrors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { exportCredentials } from "../../common/protocol/own/backups.ts";
import { type Acl, representativeNames, UNNAMED_RESOURCE } from "../../common/security/acl/acl.ts";
import { ResourceType as AclResource } from "../../common/security/acl/names.ts";
import { type Chains, partitionKeyOf } from "./chains.ts";
import { readSettings, readTopicSettings, type TopicSettings, unreadable } from "./cluster_settings.ts";
import { EMPTY, PartitionCopy, type Run } from "./partition_copy.ts";
import {
  isSelected,
  latestOf,
  type Part,
  PARTS,
  type Point,
  POINT_FORMAT,
  savedLog,
  type SavedTopic,
  TOPICS_OF_PARTS,
} from "./point.ts";
import { prune, type Pruned } from "./pruning.ts";
import type { Repository } from "./repository.ts";
import { type Cut, cutOf, type Snapshot, type Span } from "./transaction_cut.ts";
import { planUpkeep } from "./upkeep.ts";

/** Each copy holds two objects in memory. */
const COPIES = { atOnce: 3 };
/** A round takes snapshots, and copies up to the last one. Most runs need one or two. */
const MAX_ROUNDS = 30;
const SNAPSHOTS_PER_ROUND = 16;
/** After this many rounds, a point no longer waits for a snapshot that is clean for all producers at once. */
const ROUNDS_FOR_COMMON_CUT = 4;
const DEFAULT_DELETE_RETENTION_MS = 86_400_000;

/** Whether the owner of a topic deletes each record as soon as it no longer needs it. */
function isPurged(topic: string): boolean {
  return topic === SHARE_STATE_TOPIC || topic.endsWith("-sluice-queries") || REPARTITION_TOPIC.test(topic);
}

export interface CreateOptions {
  /** Empty for all topics. */
  readonly patterns: readonly string[];
  readonly excluded: readonly Part[];
  /** The patterns of the topics to leave out. */
  readonly excludedTopics?: readonly string[];
  /** Set if the caller prunes when that is due. Otherwise a run that succeeds deletes nothing. */
  readonly keepMs?: number | undefined;
  readonly onStored?: (bytes: number) => void;
  readonly warn?: (text: string) => void;
}

export interface Created {
  readonly point: Point;
  /** The time of the point before; null for the first. */
  readonly formerMs: number | null;
  /** Whether the caller has to prune now. The point records that it does. */
  readonly isPruningDue: boolean;
  /** The offsets that the cluster has deleted before they could be copied. */
  readonly missed: readonly (OffsetRange & { readonly partition: string })[];
  /** The partitions that could not be read, which make the point partial. */
  readonly failures: readonly { readonly partition: string; readonly reason: string }[];
  /** The topics that are left out, because their restore is not complete. */
  readonly incomplete: readonly string[];
  /** The partitions that were copied anew, because an object of theirs is missing or corrupt. */
  readonly broken: readonly string[];
  /** Why the newest points could not be continued. */
  readonly unreadable: readonly string[];
  /** The producers with an open transaction that their coordinators may have committed already. */
  readonly undecided: readonly string[];
}

/** A topic that was undeleted may be missing from the last point, although earlier ones have its first records. */
async function missedBy(
  repository: Repository,
  copies: readonly PartitionCopy[],
  { point, former }: { readonly point: Point; readonly former: Pick<Point, "topics"> | null },
): Promise<Created["missed"]> {
  const missing = copies.filter(({ missed }) => missed.length > 0);
  const formerIds = new Set(former?.topics.map(({ id }) => id));
  const newIds = new Map(
    point.topics.filter(({ name, id }) => !formerIds.has(id) && missing.some(({ topic }) => topic === name))
      .map(({ name, id }) => [name, id]),
  );
  const pieces = newIds.size === 0 ? [] : (await repository.chains([...newIds.values()])).pieces;
  const earlier = Map.groupBy(pieces.filter(({ run }) => run !== point.run), ({ partition }) => partition);
  return missing.flatMap(({ topic, partition, key, missed }) => {
    const id = newIds.get(topic);
    const stored = id === undefined ? [] : earlier.get(partitionKeyOf(id, partition)) ?? [];
    const copiedTo = stored.reduce((end, { to }) => Math.max(end, to), 0);
    return missed.filter(({ to }) => to > copiedTo)
      .map(({ from, to }) => ({ from: Math.max(from, copiedTo), to, partition: key }));
  });
}

/** With `keepMs`, a run that the object store refuses is repeated once, after the expired points have been removed. */
export async function createPoint(
  cluster: Cluster,
  repository: Repository,
  options: CreateOptions,
): Promise<Created> {
  const { keepMs, warn } = options;
  try {
    return await runOnce(cluster, repository, options);
  } catch (error) {
    // A full disk or quota refuses every run until something is removed.
    if (keepMs === undefined || !(error instanceof StoreError) || error.isTransient) throw error;
    const { points } = await pruneBeside(cluster, repository, cluster.options.clock.wallMs() - keepMs).catch(
      (cause) => {
        warn?.(`cannot prune after the failed run: ${messageOf(cause)}`);
        throw error;
      },
    );
    if (points === 0) throw error;
    warn?.(`${error.message}; removed ${counted(points, "old point")}, and began again`);
    return await runOnce(cluster, repository, options);
  }
}

async function runOnce(
  cluster: Cluster,
  repository: Repository,
  options: CreateOptions,
): Promise<Created> {
  const { clock, random } = cluster.options;
  const startedMs = clock.wallMs();
  const { patterns, excluded, excludedTopics = [], keepMs, onStored = () => {} } = options;
  const { hasHiddenUsers, ...settings } = await readSettings(cluster, excluded);
  await cluster.refresh([]);
  const clusterId = cluster.clusterId ?? "";
  const pruning = keepMs === undefined ? await repository.lastPruning() : { timeMs: Infinity, keepMs };
  const id = random.bytes(6).toHex();
  const { marker, base } = await repository.begin(id, startedMs);
  const run: Run = {
    id,
    marker,
    cluster,
    repository,
    pruning,
    committers: new Set(),
    spans: null,
    buffers: [],
    onStored,
  };
  try {
    const former = base.newest?.point ?? null;
    if (former !== null && former.clusterId !== clusterId) {
      throw new CommandError(
        `${repository.name} holds the backup of cluster ${former.clusterId}, but this is cluster ${clusterId}; ` +
          "choose another directory or prefix",
      );
    }
    const { chains, prunes, upkeep } = await planUpkeep(repository, former?.upkeep, {
      nowMs: startedMs,
      keepMs,
    });
    const copier = new Copier(run, former && { ...former, chains }, options);
    await copier.checkSelection(settings.acls);
    const cut = await copier.copyAll();
    copier.checkPartial();
    const { failures } = copier;
    const point: Point = {
      format: POINT_FORMAT,
      run: run.id,
      clusterId,
      startedMs,
      timeMs: Math.max(copier.snapshotMs, (former?.timeMs ?? 0) + 1),
      patterns,
      omitted: hasHiddenUsers ? [...excluded, "users"] : excluded,
      excludedTopics: [...excludedTopics, ...copier.incomplete],
      // The next run checks again, because a corrupt partition may be among those that this one could not copy.
      upkeep: failures.length > 0 && copier.broken.size > 0 ? { ...upkeep, checkedMs: 0 } : upkeep,
      ...settings,
      topics: copier.saved(cut),
    };
    await repository.addPoint(point, marker);
    if (keepMs !== undefined) await marker.remove();
    const missed = await missedBy(repository, copier.copies.filter(({ topic }) => !isPurged(topic)), {
      point,
      former,
    });
    const { incomplete, broken } = copier;
    return {
      point,
      formerMs: former?.timeMs ?? null,
      isPruningDue: prunes,
      missed,
      failures,
      incomplete: [...incomplete],
      broken: [...broken.difference(new Set(failures.map(({ partition }) => partition)))],
      unreadable: base.unreadable.map(({ message }) => message),
      undecided: cut.unclean,
    };
  } catch (error) {
    await marker.remove().catch((cause) => {
      options.warn?.(`${messageOf(cause)}; so pruning keeps the objects of this run for an hour`);
    });
    throw error;
  }
}

/**
 * Tells a Sluice cluster the time of a complete backup, and when the next one is overdue. That is after twice the
 * interval, which `everyMs` states or the point before shows. An incomplete backup only sets the first due time. Throws
 * `BrokerError` if it is refused.
 */
export async function reportPoint(
  cluster: Cluster,
  { point, formerMs, missed, failures }: Created,
  everyMs?: number,
): Promise<void> {
  const [brokerId = -1] = cluster.brokers.keys();
  if (!(await cluster.connectionTo(brokerId)).versionsOf(exportCredentials)) return;
  const { startedMs, timeMs } = point;
  const allowedMs = everyMs !== undefined
    ? 2 * (everyMs + timeMs - startedMs) + 60_000
    : Math.max(MIN_DUE_MS, 2 * (timeMs - (formerMs ?? timeMs)));
  const isComplete = missed.length + failures.length === 0;
  if (!isComplete && Number(await anyBrokerConfigValue(cluster, BackupConfig.dueMs)) > 0) return;
  const changes = [
    ...isComplete ? [{ name: BackupConfig.lastMs, value: String(timeMs) }] : [],
    { name: BackupConfig.dueMs, value: String(timeMs + allowedMs) },
  ];
  const outcome = await alterConfigs(cluster, { type: ConfigResourceType.BROKER, name: "" }, changes);
  mustSucceed("cannot tell the cluster the time of this backup", outcome);
}

/** Prunes a backup, and spares the last point of each topic that exists in the cluster or is hidden from this user. */
export function pruneBeside(cluster: Cluster, repository: Repository, beforeMs: number): Promise<Pruned> {
  const mayExist = async (topic: string) =>
    (await cluster.refresh([topic])).topics[0]?.errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return prune(repository, { beforeMs, mayExist });
}

interface TopicCopy {
  readonly name: string;
  readonly id: string;
  /** The id in the cluster, which may be the zero id. */
  readonly topicId: string;
  readonly settings: TopicSettings;
  readonly copies: PartitionCopy[];
}

/** The last point, and the intact objects of the backup if this run has listed them. */
type Former = Point & { readonly chains: Chains | null };

/** Copies the selected topics until their end offsets are consistent with each other. */
class Copier {
  readonly topics = new Map<string, TopicCopy>();
  readonly incomplete = new Set<string>();
  readonly broken = new Set<string>();
  /** When the last snapshot was complete, in Unix milliseconds. */
  snapshotMs = 0;
  readonly #run: Run;
  readonly #former: Former | null;
  readonly #options: CreateOptions;
  /** The start offsets of the partitions before the first snapshot. */
  #firstStarts: ReadonlyMap<string, number> = new Map();

  constructor(run: Run, former: Former | null, options: CreateOptions) {
    this.#run = run;
    this.#former = former;
    this.#options = options;
  }

  /** The copies that have not failed. */
  get copies(): PartitionCopy[] {
    return [...this.topics.values()].flatMap(({ copies }) =>
      copies.filter(({ failure }) => failure === null)
    );
  }

  get failures(): Created["failures"] {
    return [...this.topics.values()].flatMap(({ copies }) =>
      copies.flatMap(({ key, failure }) => failure === null ? [] : { partition: key, reason: failure })
    );
  }

  /** Throws if the point would be partial, and the last point has left out a topic that it may have to take over. */
  checkPartial(): void {
    const [failure] = this.failures;
    const former = this.#former;
    const lacking = former && this.topics.keys().find((name) => !isSelected(name, former));
    if (failure === undefined || !lacking) return;
    throw new CommandError([
      `cannot back up ${failure.partition}: ${failure.reason}`,
      `A partial point is not possible, because the last point leaves out topic "${lacking}"`,
    ]);
  }

  saved(cut: Cut): SavedTopic[] {
    const undone = Map.groupBy(cut.undone, ({ partition }) => partition);
    const options = { isPartial: this.failures.length > 0 };
    return Array.from(
      this.topics.values(),
      ({ name, id, settings: { restore: _, ...settings }, copies }) => ({
        name,
        id,
        ...settings,
        partitions: copies.map((copy) =>
          copy.saved(
            { undone: undone.get(copy.key) ?? [], commitsEndOffset: cut.commitEnds.get(copy.key) },
            options,
          )
        ),
      }),
    );
  }

  get #openSpans(): Span[] {
    return this.copies.flatMap(({ openSpans }) => openSpans);
  }

  async copyAll(): Promise<Cut> {
    const run = this.#run;
    await this.#findTopics();
    /** The snapshots since the last round that has made the earlier ones useless. */
    let snapshots: Snapshot[] = [];
    for (let round = 1; round <= MAX_ROUNDS; round++) {
      // The first snapshot is never the cut, so the transactions that end before it need not be remembered.
      run.spans = snapshots.length === 0 ? null : run.spans ?? [];
      const taken = await this.#copyRound(snapshots.length);
      if (taken !== null && run.committers.size === 0 && this.#openSpans.length === 0) {
        return { undone: [], commitEnds: taken.at(-1)!.ends, isCommon: true, unclean: [] };
      }
      // A transaction may have records in a partition that is newer than the snapshots.
      if (taken === null || await this.#findTopics()) {
        snapshots = [];
        continue;
      }
      snapshots.push(...taken);
      const cut = cutOf(snapshots, {
        committers: run.committers,
        spans: [...run.spans ?? [], ...this.#openSpans].filter(({ partition }) =>
          taken.at(-1)!.ends.has(partition)
        ),
      });
      const committer = cut.unclean.find((producer) => run.committers.has(producer));
      if (committer === undefined) {
        const hasWaited = cut.unclean.length === 0 || snapshots.length > SNAPSHOTS_PER_ROUND;
        if (hasWaited && (cut.isCommon || round >= ROUNDS_FOR_COMMON_CUT)) return cut;
      } else if (round === MAX_ROUNDS) {
        const failure = `producer ${committer} was never seen between two commits; allow DESCRIBE on its ` +
          'transactional id, and look for a hanging transaction with "sluice transaction list"';
        for (const copy of this.copies) if (copy.hasNewCommits) copy.failure = failure;
        return { ...cut, undone: [], unclean: [] };
      }
    }
    throw new CommandError(
      "cannot find a consistent state of the cluster: its topics kept changing, or were compacted while they were read",
    );
  }

  /**
   * Takes snapshots after the `earlier` ones, and copies up to the last one. Returns null if the copy is not the state at
   * these snapshots.
   */
  async #copyRound(earlier: number): Promise<Snapshot[] | null> {
    try {
      const starts = await this.#offsets(this.copies, EARLIEST);
      const taken: Snapshot[] = [];
      if (earlier === 0) {
        this.#firstStarts = new Map(
          this.copies.map((one) => [one.key, Math.max(one.startOffset, starts.get(one.key)!)]),
        );
        const commits = await this.#commitEnds();
        // An application may have created a topic for its results just before a commit.
        await this.#findTopics();
        const added = this.copies.filter(({ key }) => !starts.has(key));
        if (added.some(({ topic }) => isCoordinatorTopic(topic))) return null;
        for (const [key, offset] of await this.#offsets(added, EARLIEST)) starts.set(key, offset);
        taken.push({ ends: await this.#endsAfter(commits), settled: new Set() });
      } else {
        while (taken.length < (earlier === 1 ? 2 : SNAPSHOTS_PER_ROUND)) taken.push(await this.#snapshot());
      }
      const { copies } = this;
      const { ends } = taken.at(-1)!;
      const failures: { readonly copy: PartitionCopy; readonly error: unknown }[] = [];
      // All copies end before a failure is handled, so that none stores an object afterwards.
      const gaps = await mapConcurrently(copies, async (copy) => {
        if (failures.length > 0) return false;
        return await copy.copy({ from: starts.get(copy.key)!, to: ends.get(copy.key)! }).catch((error) => {
          failures.push({ copy, error: this.#explained(error, copy.topic) });
          return false;
        });
      }, COPIES);
      for (const { error } of failures) if (!isOutage(error)) throw error;
      for (const { copy, error } of failures) copy.failure = messageOf(error);
      if (failures.length > 0) return null;
      // A coordinator deletes the records that later ones have replaced, and those may lie beyond the cut.
      const isTrimmed = ({ topic, key, startOffset }: PartitionCopy) =>
        isCoordinatorTopic(topic) && startOffset > this.#firstStarts.get(key)!;
      return gaps.includes(true) || copies.some(isTrimmed) ? null : taken;
    } catch (error) {
      const before = [...this.topics.values()];
      if (!(error instanceof BrokerError) || !await this.#findTopics()) throw error;
      // Only the deletion of a topic explains the error.
      if (before.every(({ name, id }) => this.topics.get(name)?.id === id)) throw error;
      return null;
    }
  }

  #explained(error: unknown, topic: string): unknown {
    const part = TOPICS_OF_PARTS.get(topic);
    const isDenied = error instanceof BrokerError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    return part !== undefined && isDenied ? unreadable(part, error.message) : error;
  }

  async #snapshot(): Promise<Snapshot> {
    const { cluster, committers } = this.#run;
    const producers = new Set([...committers, ...this.#openSpans.map(({ producer }) => producer)]);
    const listed = await listTransactions(cluster, {
      producerIds: [...producers].map(Number).filter(Number.isSafeInteger),
    }).catch((error) => {
      // Without the coordinators, a snapshot can still be clean for producers that have no open transaction.
      if (isOutage(error) || error instanceof NotServedError) return [];
      throw error;
    });
    const settled = listed.filter(({ state }) => state !== "PrepareCommit").map((one) =>
      String(one.producerId)
    );
    return { ends: await this.#endsAfter(await this.#commitEnds()), settled: new Set(settled) };
  }

  #commitEnds(): Promise<Map<string, number>> {
    return this.#offsets(this.copies.filter(({ topic }) => isCoordinatorTopic(topic)), LATEST);
  }

  /** Completes the end offsets of the coordinators' topics with those of all others. */
  async #endsAfter(commits: ReadonlyMap<string, number>): Promise<Map<string, number>> {
    const ends = await this.#offsets(this.copies.filter(({ key }) => !commits.has(key)), LATEST);
    this.snapshotMs = this.#run.cluster.options.clock.wallMs();
    return new Map([...commits, ...ends]);
  }

  /** Looks up an offset in each partition. A copy fails if its partition has no leader that responds in time. */
  async #offsets(copies: readonly PartitionCopy[], timestamp: number): Promise<Map<string, number>> {
    const { cluster } = this.#run;
    try {
      const offsets = await findOffsets(cluster, copies, { timestamp });
      return new Map(copies.map(({ key }, index) => [key, offsets[index]!]));
    } catch (error) {
      if (!isOutage(error)) throw error;
    }
    // This throws if the whole cluster is unreachable.
    await cluster.refresh([...new Set(copies.map(({ topic }) => topic))]);
    const { offsets, refusals } = await offsetsOrRefusals(cluster, copies, { timestamp });
    for (const copy of copies.filter(({ key }) => !offsets.has(key))) {
      const refusal = refusals.get(copy.key) ?? { errorCode: ErrorCode.LEADER_NOT_AVAILABLE };
      copy.failure = partitionRefusal("cannot list its offsets", refusal).message;
    }
    return new Map(offsets);
  }

  #isSelected(topic: string): boolean {
    const { patterns, excluded, excludedTopics = [] } = this.#options;
    return isSelected(topic, { patterns, omitted: excluded, excludedTopics });
  }

  /**
   * Throws if a name or a new pattern matches no topic, or if the user may not see all that is selected. Brokers leave
   * hidden topics out of their lists, so each name that an ACL could hide is asked for.
   */
  async checkSelection(acls: readonly Acl[]): Promise<void> {
    const { cluster } = this.#run;
    const { patterns, excludedTopics = [], warn } = this.#options;
    const probes = [
      ...TOPICS_OF_PARTS.keys(),
      ...patterns.map((pattern) => pattern.replaceAll("*", UNNAMED_RESOURCE)),
      ...representativeNames(acls.filter(({ resourceType }) => resourceType === AclResource.TOPIC)),
    ].filter((name) => topicNameProblem(name) === null && this.#isSelected(name));
    const { topics } = await cluster.refresh([...new Set(probes)]);
    const hidden = topics.find(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    if (hidden?.name?.includes(UNNAMED_RESOURCE)) {
      throw new CommandError(
        `this user may not see all topics that match "${hidden.name.replaceAll(UNNAMED_RESOURCE, "*")}"; ` +
          "allow DESCRIBE on them, or leave them out with --topic or --exclude",
      );
    }
    if (hidden !== undefined) {
      const { name, errorCode } = hidden;
      throw this.#explained(new BrokerError(`cannot back up topic "${name}"`, errorCode), name!);
    }
    const unproven = patterns.filter((one) => !one.includes("*") || !this.#former?.patterns.includes(one));
    const newlyExcluded = excludedTopics.filter((one) => !this.#former?.excludedTopics?.includes(one));
    const existing = unproven.length + newlyExcluded.length === 0 ? [] : await listTopics(cluster);
    const isUnmatched = (pattern: string) => !existing.some(({ name }) => matchesWildcard(pattern, name));
    // This is no error, because the topic may be hidden from this user, or may be created later.
    for (const pattern of newlyExcluded.filter(isUnmatched)) {
      warn?.(`--exclude ${pattern}: no topic matches this name, and it is none of ${PARTS.join(", ")}`);
    }
    const unmatched = unproven.find(isUnmatched);
    if (unmatched !== undefined) {
      throw new CommandError(`cannot back up topic "${unmatched}": no topic matches this name`);
    }
  }

  /** Brings {@link topics} up to date with the cluster, and returns whether they have changed. */
  async #findTopics(): Promise<boolean> {
    const { cluster } = this.#run;
    const found = (await listTopics(cluster)).filter(({ name }) => this.#isSelected(name));
    const ids = new Map(found.map(({ name, topicId }) => [name, topicId]));
    const gone = [...this.topics.values()].filter(({ name, topicId }) => ids.get(name) !== topicId);
    for (const { name } of gone) this.topics.delete(name);
    const changed = found.filter(({ name, partitions }) =>
      partitions.length > (this.topics.get(name)?.copies.length ?? 0)
    );
    const settings = await readTopicSettings(cluster, changed);
    const former = new Map(this.#former?.topics.map((topic) => [topic.name, topic]));
    const added = changed.filter(({ name }) => settings.get(name)!.restore !== "running");
    this.incomplete.clear();
    for (const [name, { restore }] of settings) if (restore === "running") this.incomplete.add(name);
    for (const topic of added) this.#add(topic, settings.get(topic.name)!, former.get(topic.name));
    return gone.length + added.length > 0;
  }

  #add(
    { name, topicId, partitions }: TopicMetadata,
    settings: TopicSettings,
    namesake: SavedTopic | undefined,
  ): void {
    const { random } = this.#run.cluster.options;
    const known = this.topics.get(name);
    const id = topicId !== ZERO_UUID
      ? topicId
      : known?.id ?? namesake?.id ?? uuidFromRandom((length) => random.bytes(length));
    const { configs } = settings;
    const deleteRetentionMs = configs["cleanup.policy"]?.includes("compact")
      ? Number(configs["delete.retention.ms"] ?? DEFAULT_DELETE_RETENTION_MS)
      : null;
    const point = this.#former;
    const same = namesake?.id === id ? namesake : undefined;
    // A restored topic begins at the start offsets of its original, so no run has missed the offsets before them. If the
    // last point has that original, the offsets are missed from its end on.
    const original = settings.restore === "none" ? undefined : namesake;
    const isContinued = point !== null && isSelected(name, point) &&
      (namesake !== undefined || settings.restore === "none");
    const copies = partitions.map(({ index }) => {
      const { endOffset } = latestOf(original?.partitions[index] ?? EMPTY);
      const saved = same?.partitions[index] ?? { ...EMPTY, startOffset: endOffset, endOffset };
      const isBroken = same?.partitions[index] !== undefined &&
        (point!.chains?.gapIn(savedLog(same, index, latestOf(saved))) ?? null) !== null;
      if (isBroken) this.broken.add(`${name}-${index}`);
      const { staleSinceMs } = latestOf(saved);
      const former = isContinued && staleSinceMs !== 0
        ? { saved, startedMs: staleSinceMs ?? point.startedMs, isBroken }
        : null;
      return known?.copies[index] ??
        new PartitionCopy(this.#run, { topic: { name, id, deleteRetentionMs }, partition: index, former });
    });
    this.topics.set(name, { name, id, topicId, settings, copies });
  }
}
