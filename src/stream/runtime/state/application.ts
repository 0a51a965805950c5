/**
 * Protects an application's state against incompatible code changes and lost topics. The application saves a
 * description of its stores, topics and key format in a compacted topic of its own. At startup and before each session,
 * `Application` checks the code and the cluster against it, and refuses to run if state would be lost or misread,
 * unless the user passes `--accept-state-changes`.
 */

import { createMissingTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { APPLICATION_ENTRY, readEntries, writeEntry } from "../../../client/stream_application.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { counted } from "../../../common/core/text/amounts.ts";
import { applicationTopic } from "../../../common/core/topic_names.ts";
import {
  isPlacedAlike,
  type KnownStore,
  knownStores,
  type Placement,
  placementInWords,
  type StoreChanges,
  storeChanges,
} from "../../graph/store_changes.ts";
import { changelogsOf, internalTopics, joinedIn, type Topology } from "../../graph/topology.ts";
import { KeyPlacements } from "./key_placements.ts";
import { type ApplicationFile, checkOwnerFile, saveOwnerFile } from "./owner_file.ts";
import {
  committedRecords,
  hasCommittedRecord,
  hasLostGroup,
  isDenied,
  isUnread,
  lostTopics,
  positionsOf,
  rangesOf,
  retentionLosses,
  roundedKeys,
  trimmedStarts,
} from "./state_checks.ts";

export interface Remembered {
  readonly stores: readonly KnownStore[];
  /** All internal topics that the application has ever had. */
  readonly topics: readonly string[];
  /**
   * The co-partitioned topics. Saved only so that a planned change of partitions can name the application that it
   * breaks.
   */
  readonly joined?: readonly string[] | undefined;
  readonly sortsKeys: boolean;
  /**
   * The start offsets of changelog partitions whose oldest records were deleted. A partition is listed only after the
   * user has accepted that loss.
   */
  readonly trimmed: Readonly<Record<string, number>>;
  /** The topic ids of the changelogs, the sources and the application's own topic, by name. */
  readonly ids: Readonly<Record<string, string>>;
  /** The last deployment that has run with `--accept-state-changes`, and has thereby used it up. */
  readonly acceptedBy?: string | undefined;
}

/**
 * Reads the record that an application keeps about its stores and topics. Returns null if there is none. Throws
 * {@link UsageError} for a record that Sluice did not write.
 */
export async function readApplication(cluster: Cluster, applicationId: string): Promise<Remembered | null> {
  const topic = applicationTopic(applicationId);
  await cluster.refresh([topic]);
  if (cluster.known(topic) === undefined) return null;
  const text = (await readEntries(cluster, applicationId)).get(APPLICATION_ENTRY);
  return text === undefined ? null : parsed(text, topic);
}

function parsed(text: string, topic: string): Remembered {
  try {
    const { stores, topics, joined, sortsKeys, trimmed = {}, ids = {}, acceptedBy } = JSON.parse(
      text,
    ) as Remembered;
    const isValid = typeof sortsKeys === "boolean" && topics.every((one) => typeof one === "string") &&
      stores.every(({ name }) => typeof name === "string");
    if (isValid) {
      return {
        stores,
        topics,
        joined,
        sortsKeys,
        trimmed: { ...trimmed },
        ids: { ...ids },
        acceptedBy,
      };
    }
  } catch {
    // The error for an invalid record is thrown below.
  }
  throw new UsageError(
    `invalid record with the key "${APPLICATION_ENTRY}" in topic "${topic}": it is corrupt, or was not written by Sluice`,
  );
}

export class Application {
  readonly #cluster: Cluster;
  readonly #topology: Topology;
  #acceptsStateLoss: boolean;
  /** The deployment that accepts changes; null if none does. */
  readonly #deployment: string | null;
  #acceptedBy: string | undefined;
  /** The application's internal topics that should already exist, because an earlier run used them. */
  #expected: readonly string[] = [];
  /** The application record, to be written once the application runs; null if the application keeps none. */
  #next: Omit<Remembered, "ids"> | null = null;
  /** The JSON of the record that was last read or written. */
  #saved = "";
  /** The topic ids that the state belongs to, by name. */
  #ids = new Map<string, string>();
  #hasRun = false;
  #file: ApplicationFile | null = null;

  /**
   * If `isAccepted` is true, the user accepts a loss of state, so the checks warn about it instead of throwing. A
   * `deployment` starts again and again with the same flags, so it accepts only what it finds before it first runs.
   */
  constructor(
    cluster: Cluster,
    topology: Topology,
    { isAccepted, deployment }: { readonly isAccepted: boolean; readonly deployment: string | null },
  ) {
    this.#deployment = isAccepted ? deployment : null;
    this.#acceptsStateLoss = isAccepted;
    this.#cluster = cluster;
    this.#topology = topology;
  }

  /**
   * Compares the application with the saved description of the application. Call it before creating the internal
   * topics.
   *
   * Warns about added and removed stores. Throws {@link UsageError} if state would be lost or misread. Also sets how
   * the topology serializes and partitions keys, and saves the first description of a new application. If access to a
   * topic is denied, it warns and skips the remaining checks.
   *
   * Sluice's brokers keep the offsets of an application that has a description. Without its offsets an application would repeat or skip
   * records, so it saves a description even if it has no internal topics.
   */
  async check(
    { startsAtEnd, file }: { readonly startsAtEnd: boolean; readonly file: ApplicationFile | null },
  ): Promise<void> {
    this.#file = file;
    const { applicationId, keyForm } = this.#topology;
    const { logger } = this.#cluster.options;
    const internal = [...internalTopics(this.#topology)];
    const stores = knownStores(this.#topology);
    // Looks up the internal topics before it reads the application's saved description. Another instance that is
    // starting writes them in the opposite order. So whenever the topics are found, the description is found too.
    await this.#cluster.refresh(internal);
    const existing = internal.filter((topic) => this.#cluster.known(topic) !== undefined);
    try {
      const former = await readApplication(this.#cluster, applicationId);
      if (file !== null) {
        await checkOwnerFile(this.#cluster, this.#topology, { file, flag: "--application-id" });
      }
      if (former?.acceptedBy === this.#deployment) this.#acceptsStateLoss = false;
      this.#acceptedBy = this.#deployment ?? former?.acceptedBy;
      for (const topic of existing) if (!former?.topics.includes(topic)) await this.#checkOwner(topic);
      const trimmed = await this.#checkChangelogs(existing, former);
      const sortsKeys = keyForm.isSorted = former?.sortsKeys ?? existing.length === 0;
      const next = {
        stores,
        topics: [...new Set([...former?.topics ?? [], ...internal])],
        joined: joinedIn(this.#topology).flat(),
        sortsKeys,
        trimmed,
      };
      if (former !== null) {
        await this.#compare(former, stores, existing);
        const isNew = (topic: string) =>
          stores.some((one) => one.topic === topic) && !former.stores.some((one) => one.topic === topic);
        this.#expected = internal.filter((topic) => former.topics.includes(topic) && !isNew(topic));
        this.#saved = JSON.stringify(former);
        // In a copy of the whole application, as on another cluster, all topics have new ids and nothing is lost.
        const own = applicationTopic(applicationId);
        if (former.ids[own] === this.#cluster.known(own)?.topicId) {
          this.#ids = new Map(Object.entries(former.ids));
        }
        this.#next = next;
      } else if (internal.length > 0 || startsAtEnd) {
        // It may have run before: without stores, or with an older release.
        const added = stores.filter(({ topic }) => !existing.includes(topic));
        await this.#compare({ ...next, stores: [], topics: [], ids: {} }, added, []);
        await this.#write({ ...next, ids: {} });
        this.#next = next;
      } else await this.#describeStateless(next);
      this.#topology.schemas.placing = new KeyPlacements(this.#cluster, this.#topology, former?.stores ?? []);
    } catch (error) {
      if (!isDenied(error)) throw error;
      keyForm.isSorted = false;
      logger.warn(
        "the application is not authorized to save its list of stores, so Sluice cannot detect " +
          "incompatible changes to the application" +
          (startsAtEnd ? ", and it skips records after a stop of more than offsets.retention.minutes" : ""),
        {
          reason: (error as Error).message,
        },
      );
    }
  }

  /** Saves the first description of an application without internal topics, which can also run without one. */
  async #describeStateless(next: Omit<Remembered, "ids">): Promise<void> {
    try {
      await this.#write({ ...next, ids: {} });
      this.#next = next;
    } catch (error) {
      if (!isDenied(error)) throw error;
      this.#cluster.options.logger.warn(
        "the application is not authorized to create its own topic, so it repeats its output after a stop of " +
          "more than offsets.retention.minutes",
        { reason: (error as Error).message },
      );
    }
  }

  /** Throws {@link UsageError} when a changelog was deleted. Call it before the `missing` topics are created. */
  async checkMissing(missing: readonly string[]): Promise<void> {
    const expected = missing.filter((topic) => this.#expected.includes(topic));
    const lost = await lostTopics(this.#cluster, this.#topology.applicationId, expected);
    const stores = knownStores(this.#topology).filter(({ topic }) => lost.includes(topic));
    if (stores.length > 0) {
      this.#throwUnlessAccepted(
        stores.map(({ name, topic }) =>
          `changelog "${topic}" is missing, so store "${name}" begins empty, without the records read so far`
        ).join("; "),
      );
    }
    for (const topic of missing) this.#ids.delete(topic);
    for (const topic of lost) {
      if (stores.some((one) => one.topic === topic)) continue;
      this.#cluster.options.logger.warn(`repartition topic "${topic}" is missing; creating it again`, {
        reason: "its unprocessed records and the stream time of its tasks are lost",
      });
    }
  }

  /**
   * Throws {@link UsageError} when a changelog was created again, or when the group was lost since the last session.
   * Call it when all topics exist.
   */
  async checkBeforeSession(): Promise<void> {
    const { applicationId } = this.#topology;
    const sources = this.#topology.subtopologies.flatMap((one) => one.sources);
    const changelogs = changelogsOf(this.#topology).map(({ topic }) => topic);
    const ids = new Map<string, string>();
    for (const topic of [applicationTopic(applicationId), ...changelogs, ...sources]) {
      const id = this.#cluster.known(topic)?.topicId ?? this.#ids.get(topic) ?? ZERO_UUID;
      if (id !== ZERO_UUID) ids.set(topic, id);
    }
    const isReplaced = (topic: string) => this.#ids.has(topic) && this.#ids.get(topic) !== ids.get(topic);
    const replaced = changelogs.filter(isReplaced).map((topic) =>
      `changelog "${topic}" was deleted and created again, so its store lacks the records read before`
    );
    if (replaced.length > 0) this.#throwUnlessAccepted(replaced.join("; "));
    if (this.#hasRun) await this.#checkGroup(changelogs);
    // A running session reports a replaced source itself.
    for (const topic of this.#hasRun ? [] : sources.filter(isReplaced)) {
      this.#cluster.options.logger.warn(`source topic "${topic}" was deleted and created again`, {
        reason: "the stores keep what they have from the deleted topic, and its unread records are lost",
      });
    }
    this.#ids = ids;
  }

  /**
   * Saves the application's description in the application's topic. Called after the group has accepted the
   * application.
   */
  async onRunning(): Promise<void> {
    this.#expected = [...internalTopics(this.#topology)];
    this.#hasRun = true;
    if (this.#deployment !== null) this.#acceptsStateLoss = false;
    if (this.#next === null) return;
    const next = {
      ...this.#next,
      ids: Object.fromEntries(this.#ids),
      acceptedBy: this.#acceptedBy,
    };
    if (JSON.stringify(next) !== this.#saved) await this.#write(next);
    if (this.#file !== null) await saveOwnerFile(this.#cluster, this.#topology, this.#file);
    this.#file = null;
  }

  /**
   * Throws if `topic` belongs to another application. Names can collide: store "eu-n" of application "shop" and store
   * "n" of application "shop-eu" have the same changelog name.
   */
  async #checkOwner(topic: string): Promise<void> {
    const parts = topic.split("-");
    for (let count = 1; count <= parts.length - 2; count++) {
      const other = parts.slice(0, count).join("-");
      if (other === this.#topology.applicationId) continue;
      // Ignores an authorization error, because the user is not required to have access to other applications' topics.
      const remembered = await readApplication(this.#cluster, other)
        .catch((error) => isDenied(error) ? null : Promise.reject(error));
      if (!remembered?.topics.includes(topic)) continue;
      throw new UsageError(
        `topic "${topic}" belongs to application "${other}"; rename the store or the repartition step, ` +
          "or give this application another application id",
      );
    }
  }

  /**
   * Checks the existing changelogs for lost records and for a lost consumer group. Resolves with the start offsets of
   * the changelogs whose first records were deleted.
   */
  async #checkChangelogs(
    existing: readonly string[],
    former: Remembered | null,
  ): Promise<Remembered["trimmed"]> {
    const changelogs = changelogsOf(this.#topology).filter(({ topic }) => existing.includes(topic));
    for (const loss of await retentionLosses(this.#cluster, changelogs)) this.#throwUnlessAccepted(loss);
    const trimmed = await trimmedStarts(this.#cluster, changelogs);
    const losses = Object.entries(trimmed).filter(([place, start]) => start !== former?.trimmed[place]);
    if (losses.length > 0) {
      this.#throwUnlessAccepted(
        `records were deleted from changelog ${
          losses.map(([place, start]) => `${place} before offset ${start}`).join(", ")
        }, so a store that is restored from it may lack rows`,
      );
    }
    await this.#checkGroup(changelogs.map(({ topic }) => topic));
    return trimmed;
  }

  async #checkGroup(changelogs: readonly string[]): Promise<void> {
    const { applicationId } = this.#topology;
    if (await hasLostGroup(this.#cluster, applicationId, changelogs)) {
      this.#throwUnlessAccepted(
        `group "${applicationId}" was deleted or its offsets have expired, but the stores have state, ` +
          'so records may be counted twice; if you have exported the offsets, restore them with "sluice ' +
          'group import"',
      );
    }
  }

  #throwUnlessAccepted(problem: string): void {
    if (!this.#acceptsStateLoss) throw new UsageError(`${problem}. ${this.#remedies}`);
    this.#cluster.options.logger.warn(problem);
  }

  get #remedies(): string {
    const how = this.#deployment === null ? "pass" : "deploy the application again with";
    return `To continue anyway, ${how} --accept-state-changes; results may then be wrong. To start again, run ` +
      `"sluice stream reset ${this.#topology.applicationId}", which deletes all state, so all results ` +
      "are written again.";
  }

  async #compare(
    former: Remembered,
    stores: readonly KnownStore[],
    existing: readonly string[],
  ): Promise<void> {
    const cluster = this.#cluster;
    const { applicationId } = this.#topology;
    const positions = await positionsOf(cluster, applicationId);
    // A version whose first start was refused has no state. Older releases noted no ids.
    if (Object.keys(former.ids).length === 0 && positions.length === 0) return;
    const { conflicts, notes } = storeChanges(former.stores, stores, {
      kept: existing.filter((topic) => former.topics.includes(topic)),
      isUnread: (topic) => cluster.known(topic) !== undefined && isUnread(positions, topic),
    });
    if (conflicts.length > 0 && !this.#acceptsStateLoss) {
      throw new UsageError(
        `the stores of "${applicationId}" have changed: ${conflicts.join("; ")}. To keep the state of a ` +
          'store, give the store its previous name, as in count({ store: "NAME" }). ' +
          this.#remedies,
      );
    }
    const versions = { former, stores, positions, topology: this.#topology };
    const stranded = await strandedRecords(cluster, versions);
    // One refusal names all problems, because one flag accepts them all.
    const problems = [
      ...stranded.conflicts,
      ...await movedKeys(cluster, versions),
      ...await roundedKeys(cluster, former.stores),
    ];
    if (problems.length > 0) this.#throwUnlessAccepted(problems.join("; "));
    for (const note of [...conflicts, ...notes, ...stranded.notes]) cluster.options.logger.warn(note);
  }

  async #write(remembered: Remembered): Promise<void> {
    const name = applicationTopic(this.#topology.applicationId);
    const configs = [["cleanup.policy", "compact"]] as const;
    await createMissingTopics(this.#cluster, [{ name, partitions: 1, replicationFactor: -1, configs }]);
    await writeEntry(this.#cluster, this.#topology.applicationId, [
      APPLICATION_ENTRY,
      JSON.stringify(remembered),
    ]);
    this.#saved = JSON.stringify(remembered);
  }
}

// Startup checks for a new version of an application that routes records differently. They find unprocessed records
// that would be stranded in repartition topics, and keys that would go to another partition than their state. A
// conflict prevents the start unless the user accepts it; a note is a warning. `positions` are the group's committed
// offsets.

/** How many records of a topic are read to count them. */
const MAX_COUNTED = 10_000;

const SUFFIX = "-repartition";

interface Versions {
  readonly former: Remembered;
  readonly topology: Topology;
  readonly stores: readonly KnownStore[];
  readonly positions: readonly CommittedOffset[];
}

/** Describes the unprocessed records of repartition topics that would not get to where they were sent. */
async function strandedRecords(
  cluster: Cluster,
  { former, topology, stores, positions }: Versions,
): Promise<StoreChanges> {
  const { applicationId } = topology;
  const internal = internalTopics(topology);
  // `ids` has the topics of the last version. Without it, the topic may have been abandoned long ago.
  const isLastKnown = Object.keys(former.ids).length > 0;
  const problems: string[] = [];
  for (const topic of former.topics.filter((one) => one.endsWith(SUFFIX))) {
    const missed = stores.find(({ name, repartitions }) =>
      !repartitions?.includes(topic) &&
      former.stores.some((one) => one.name === name && one.repartitions?.includes(topic))
    );
    if ((internal.has(topic) && missed === undefined) || (isLastKnown && !(topic in former.ids))) continue;
    const amount = await unprocessedIn(cluster, topic, positions);
    if (amount === null) continue;
    const name = topic.slice(applicationId.length + 1, -SUFFIX.length);
    problems.push(
      `repartition topic "${topic}" has ${amount}, which ` +
        (internal.has(topic)
          ? `would not reach store "${missed!.name}"`
          : "this application would never read") +
        `; to keep them, give the step that wrote them the option { name: "${name}" }, or stop the producers ` +
        `and run the previous version until group "${applicationId}" has no lag`,
    );
  }
  return isLastKnown ? { conflicts: problems, notes: [] } : { conflicts: [], notes: problems };
}

/** The number of records after the group's committed offsets, in words; null if there are none. */
async function unprocessedIn(
  cluster: Cluster,
  topic: string,
  positions: Versions["positions"],
): Promise<string | null> {
  await cluster.refresh([topic]);
  if (cluster.known(topic) === undefined) return null;
  let count = 0;
  let unread = 0;
  for (const range of await rangesOf(cluster, topic)) {
    const position = positions.find((one) => one.topic === topic && one.partition === range.partition);
    const startOffset = Math.max(range.startOffset, Number(position?.offset ?? 0));
    // An open transaction hides the records behind it, and some of these may be committed.
    unread += range.highWatermark - range.endOffset;
    for await (const { offset } of committedRecords(cluster, { ...range, startOffset })) {
      if (++count < MAX_COUNTED) continue;
      unread += range.endOffset - offset - 1;
      break;
    }
  }
  if (count + unread === 0) return null;
  return `${unread > 0 ? "up to " : ""}${counted(count + unread, "unprocessed record")}`;
}

/** Describes the state stores with rows whose keys would get their partitions in another way than before. */
async function movedKeys(
  cluster: Cluster,
  { former, stores, positions }: Versions,
): Promise<string[]> {
  const problems: string[] = [];
  for (const { name, topic, placements: now = [] } of stores) {
    const before = placementsIn(former, name);
    const isIn = (all: readonly Placement[], one: Placement) =>
      all.some((other) => other.topic === one.topic && isPlacedAlike(one, other));
    const [move] = before.filter((from) => from.by !== "producers" || !isUnread(positions, from.topic))
      .flatMap((from) => now.map((to) => ({ from, to })))
      .filter(({ from, to }) => !isPlacedAlike(from, to) && !(isIn(now, from) && isIn(before, to)));
    if (move === undefined || (cluster.known(topic)?.partitions.length ?? 0) <= 1) continue;
    if (!await hasCommittedRecord(cluster, topic)) continue;
    problems.push(
      `keys may be separated from their rows in store "${name}": their partitions were chosen by ` +
        `${placementInWords(move.from)}, and are now chosen by ${placementInWords(move.to)}`,
    );
  }
  return problems;
}

/** Earlier releases have not recorded placements. Without repartition topics, they were those of the sources. */
function placementsIn({ topics, stores }: Remembered, name: string): readonly Placement[] {
  const { placements, sources = [] } = stores.find((one) => one.name === name) ?? {};
  if (placements !== undefined || topics.some((topic) => topic.endsWith(SUFFIX))) return placements ?? [];
  return sources.map((topic) => ({ topic, by: "producers" }));
}
