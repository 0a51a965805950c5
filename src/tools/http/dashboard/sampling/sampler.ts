/**
 * Samples the cluster with the admin operations, for the open dashboard pages and for the history of their charts.
 *
 * Each kind of data (offsets, groups, storage and so on) is refreshed independently, at its own interval. If a broker
 * hangs, the data that depends on that broker keeps its last value or is reported as unknown, and a page does not wait
 * for it.
 *
 * While no page is open, a node queries only what may have changed. Offsets then come from its own in-sync replicas,
 * and a group is queried again when one of its topics has moved, or the partition of `__consumer_offsets` that stores
 * it. Unchanged results stay the same objects, so that `History` can skip them too.
 */

import { mayMissGroups, mayMissTopics } from "../../../admin/access/hidden.ts";
import { openTransactions } from "../../../admin/open_transactions.ts";
import { Cluster } from "../../../../client/cluster.ts";
import { EARLIEST, LATEST } from "../../../../client/offsets.ts";
import { partitionForName } from "../../../../common/core/bytes/java_hash.ts";
import { isSameList, sum } from "../../../../common/core/collections/lists.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC } from "../../../../common/core/topic_names.ts";
import type { MetadataImage } from "../../../../common/metadata/image.ts";
import { within } from "../../../../common/platform/time/within.ts";
import type { ConsoleContext, HttpContext } from "../../context.ts";
import type {
  GroupSnapshot,
  Layout,
  NodeLoad,
  Pulse,
  QuorumSnapshot,
  StorageSnapshot,
  TopicLayout,
  TopicOffsets,
  TransactionSnapshot,
} from "../snapshot.ts";
import { isSameLayout, layoutOfCluster, layoutOfImage } from "./layout.ts";
import { loadMeter } from "./node_load.ts";
import { type Pace, Part } from "./part.ts";
import { groupsOf, offsetsOf, placesOf, quorumOf, storageOf, withUnknownLag } from "./snapshots.ts";

/**
 * The refresh interval of each kind of data, in milliseconds: `everyMs`, plus `perItemMs` for each item, such as a
 * partition.
 */
const INTERVALS = {
  layout: { everyMs: 900, perItemMs: 0.5 },
  offsets: { everyMs: 900, perItemMs: 2 },
  groups: { everyMs: 1_900, perItemMs: 2 },
  // Rarely, because the brokers log each denial.
  permissions: { everyMs: 60_000 },
  storage: { everyMs: 4_900, perItemMs: 20 },
  quorum: { everyMs: 900 },
  load: { everyMs: 900 },
  transactions: { everyMs: 2_900, perItemMs: 4 },
};
/** While a page is open, the log start offsets are refreshed only once per this many refreshes of the end offsets. */
const STARTS_EVERY = 10;
/** How long a live update waits for data that is being refreshed, in milliseconds. */
const WAIT_MS = 250;

/**
 * The timeouts for sampling inside a node. They are short, because the brokers are near and a hanging broker must not
 * delay the page.
 */
const NODE_TIMEOUTS = { requestTimeoutMs: 2_000, connectTimeoutMs: 1_000 };

/** The state of the cluster at one time. A part that was not refreshed since the last sample is the same object. */
export interface ClusterSample {
  readonly layout: Layout;
  readonly pulse: Pulse;
}

type OffsetsByTopic = ReadonlyMap<string, TopicOffsets>;

interface SeenOffsets {
  readonly layout: Layout;
  readonly atMs: number;
  readonly topics: readonly TopicOffsets[];
  readonly byName: OffsetsByTopic;
  /** The number of partitions that needed requests. */
  readonly queried: number;
}

interface SeenGroups {
  readonly groups: readonly GroupSnapshot[];
  readonly atMs: number;
  /** The offsets before the groups were read. */
  readonly offsets: OffsetsByTopic | undefined;
  /** Whether all brokers and coordinators have responded. */
  readonly isComplete: boolean;
  /** The number of groups, partitions and members that needed requests. */
  readonly queried: number;
}

export class Sampler {
  readonly #context: ConsoleContext;
  readonly #node: HttpContext | null;
  readonly #cluster: Cluster;
  #pages = 0;
  #image: MetadataImage | null = null;
  #layout: Layout | null = null;
  #offsetReads = 0;
  /** Whether a coordinator was loading since the groups were last sampled. */
  #areGroupsLoading = false;
  readonly #remoteLayout: Part<Layout>;
  readonly #offsets: Part<SeenOffsets>;
  readonly #groups: Part<SeenGroups>;
  /** Whether ACLs hide groups or topics from the client. A node's own client sees all; `AclFilter` hides them. */
  readonly #hidesGroups: Part<boolean>;
  readonly #hidesTopics: Part<boolean>;
  readonly #quorum: Part<QuorumSnapshot | "hidden">;
  readonly #storage: Part<StorageSnapshot>;
  readonly #load: Part<NodeLoad | null>;
  readonly #transactions: Part<readonly TransactionSnapshot[]>;

  /** Creates a sampler with its own client of the cluster, which it closes when the server stops. */
  constructor(context: ConsoleContext) {
    const node = this.#node = "node" in context ? context : null;
    const cluster = this.#cluster = new Cluster({
      ...context.cluster().options,
      ...node?.node.roles.includes("broker") && { nearestBrokerId: node.node.id },
      ...node !== null && NODE_TIMEOUTS,
      onLoading: () => this.#areGroupsLoading = true,
    });
    this.#context = context;
    if (context.stopping.aborted) cluster.close();
    context.stopping.addEventListener("abort", () => cluster.close(), { once: true });
    const part = <T>(pace: Pace<T>, load: () => Promise<T>) => new Part(context.clock, pace, load);
    const partitions = () => sum(this.#layout?.topics.map((topic) => topic.partitions.length) ?? []);
    const queried = (seen: { readonly queried: number }) => seen.queried;
    const measure = node && loadMeter(node);
    this.#remoteLayout = part({ ...INTERVALS.layout, itemsOf: partitions }, () => this.#readRemoteLayout());
    this.#offsets = part<SeenOffsets>({ ...INTERVALS.offsets, itemsOf: queried }, () => this.#readOffsets());
    this.#groups = part<SeenGroups>({ ...INTERVALS.groups, itemsOf: queried }, () => this.#readGroups());
    this.#hidesGroups = part(INTERVALS.permissions, async () => !node && await mayMissGroups(cluster));
    this.#hidesTopics = part(INTERVALS.permissions, async () => !node && await mayMissTopics(cluster));
    this.#quorum = part(INTERVALS.quorum, () => quorumOf(cluster.forSlowRequests));
    this.#load = part(INTERVALS.load, () => Promise.resolve(measure?.() ?? null));
    this.#storage = part(
      { ...INTERVALS.storage, itemsOf: ({ replicas }) => replicas.length },
      () => storageOf(cluster),
    );
    this.#transactions = part<readonly TransactionSnapshot[]>(
      { ...INTERVALS.transactions, itemsOf: ({ length }) => partitions() + length },
      async () => await openTransactions(cluster, await placesOf(cluster, this.#layout!)),
    );
  }

  /** Makes the samples complete until the returned function is called. Older data is not shown as current. */
  watch(): () => void {
    this.#pages++;
    for (const part of [this.#offsets, this.#groups, this.#storage, this.#transactions]) part.forget();
    return () => void this.#pages--;
  }

  /** Refreshes the data that is due. Throws if the metadata of a remote cluster cannot be loaded. */
  async sample(): Promise<ClusterSample> {
    await this.#refreshLayout();
    const common = [this.#offsets, this.#quorum, this.#load];
    if (this.#pages > 0) {
      const all = this.#refresh(...common, this.#groups, this.#storage, this.#transactions);
      await within(this.#context.timers, WAIT_MS, all);
    } else {
      // The offsets tell which groups may have changed.
      await this.#refresh(...common);
      await this.#refresh(this.#groups);
    }
    const layout = this.#layout!;
    const offsets = this.#offsets.isFailing ? null : this.#offsets.value;
    const quorum = this.#quorum.isFailing ? null : this.#quorum.value;
    const groups = this.#groups.value?.groups ?? null;
    const pulse: Pulse = {
      atMs: this.#context.clock.wallMs(),
      version: layout.version,
      metadataOffset: this.#image?.offset ?? -1,
      offsets: offsets?.layout === layout ? offsets.topics : null,
      offsetsAtMs: offsets?.atMs ?? -1,
      groups: this.#groups.isFailing ? groups?.map(withUnknownLag) ?? null : groups,
      groupsAtMs: this.#groups.value?.atMs ?? -1,
      ...groups !== null && this.#hidesGroups.value !== false && { mayHideGroups: true },
      ...this.#areGroupsLoading && { areGroupsLoading: true },
      ...quorum === "hidden" ? { quorum: null, isQuorumHidden: true } : { quorum },
      storage: this.#storage.value,
      load: this.#load.value,
      transactions: this.#transactions.value,
    };
    return { layout, pulse };
  }

  /** A remote cluster may not keep its groups in `__consumer_offsets`, so only a node can tell what has changed. */
  get #readsOnlyChanges(): boolean {
    return this.#node !== null && this.#pages === 0;
  }

  #refresh(...parts: readonly Pick<Part<unknown>, "refresh">[]): Promise<unknown> {
    const onFailure = (error: unknown) =>
      this.#context.logger.debug("the dashboard failed to sample a part of the cluster", {
        reason: messageOf(error),
      });
    return Promise.all(parts.map((part) => part.refresh(onFailure)));
  }

  async #refreshLayout(): Promise<void> {
    const before = this.#layout;
    if (this.#node === null) {
      const part = this.#remoteLayout;
      const refreshed = this.#refresh(part);
      await (before === null || part.isFailing
        ? refreshed
        : within(this.#context.timers, WAIT_MS, refreshed));
      if (part.isFailing) throw part.failure;
      this.#layout = part.value;
    } else {
      const image = this.#node.image();
      if (this.#image === null || !isSameLayout(this.#image, image)) {
        this.#layout = { version: (before?.version ?? 0) + 1, ...layoutOfImage(image, this.#node) };
      }
      this.#image = image;
    }
    if (this.#layout !== before) this.#offsets.expire();
  }

  async #readRemoteLayout(): Promise<Layout> {
    const before = this.#remoteLayout.value;
    const layout = { version: before?.version ?? 0, ...await layoutOfCluster(this.#cluster) };
    return JSON.stringify(layout) === JSON.stringify(before)
      ? before!
      : { ...layout, version: layout.version + 1 };
  }

  async #readOffsets(): Promise<SeenOffsets> {
    const layout = this.#layout!;
    const last = this.#offsets.value;
    const local = layout.topics.map((topic) => this.#readsOnlyChanges ? this.#localOffsets(topic) : null);
    const remote = { topics: layout.topics.filter((_, index) => local[index] === null) };
    const ends = (await offsetsOf(this.#cluster, remote, LATEST)).values();
    const atMs = this.#context.clock.wallMs();
    const keepsStarts = this.#pages > 0 && last?.layout === layout &&
      ++this.#offsetReads % STARTS_EVERY !== 0;
    const starts = keepsStarts ? null : (await offsetsOf(this.#cluster, remote, EARLIEST)).values();
    const topics = layout.topics.map(({ name }, index) => {
      const before = last?.byName.get(name);
      const now = local[index] ??
        { starts: starts?.next().value ?? before!.starts, ends: ends.next().value! };
      const isSame = before && isSameList(before.ends, now.ends) && isSameList(before.starts, now.starts);
      return isSame ? before : now;
    });
    const queried = sum(remote.topics.map(({ partitions }) => partitions.length));
    if (last?.layout === layout && isSameList(last.topics, topics)) return { ...last, atMs, queried };
    const byName = new Map(layout.topics.map(({ name }, index) => [name, topics[index]!]));
    return { layout, atMs, topics, byName, queried };
  }

  /** Null unless this node knows the offsets of all partitions of the topic. */
  #localOffsets({ name, partitions }: TopicLayout): TopicOffsets | null {
    const offsets = { starts: [] as number[], ends: [] as number[] };
    for (let index = 0; index < partitions.length; index++) {
      const replica = this.#node!.metrics.offsetsOf(name, index);
      if (replica === undefined) return null;
      offsets.starts.push(replica.startOffset);
      offsets.ends.push(replica.highWatermark);
    }
    return offsets;
  }

  async #readGroups(): Promise<SeenGroups> {
    const last = this.#groups.value;
    const offsets = this.#readsOnlyChanges && !this.#offsets.isFailing
      ? this.#offsets.value?.byName
      : undefined;
    const isUnchanged = (group: GroupSnapshot) =>
      offsets !== undefined && last?.offsets !== undefined && !mayHaveChanged(group, last.offsets, offsets);
    const atMs = this.#context.clock.wallMs();
    if (last?.isComplete && offsets !== undefined && last.offsets === offsets) {
      return { ...last, atMs, queried: 0 };
    }
    const seen = await groupsOf(this.#cluster, last?.groups ?? [], isUnchanged);
    this.#areGroupsLoading = false;
    for (const part of [this.#hidesGroups, this.#hidesTopics]) if (part.isFailing) part.expire();
    await this.#refresh(this.#hidesGroups, ...seen.groups.length > 0 ? [this.#hidesTopics] : []);
    const mayHideTopics = this.#hidesTopics.value ?? true;
    const groups = mayHideTopics ? seen.groups.map((one) => ({ ...one, mayHideTopics })) : seen.groups;
    return { ...seen, groups, atMs, offsets };
  }
}

function mayHaveChanged(
  { groupId, type, committed }: GroupSnapshot,
  before: OffsetsByTopic,
  now: OffsetsByTopic,
): boolean {
  const hasMoved = (topic: string) => before.get(topic) !== now.get(topic);
  const ends = now.get(OFFSETS_TOPIC)?.ends ?? [-1];
  const index = partitionForName(groupId, ends.length);
  return ends[index]! < 0 || ends[index] !== before.get(OFFSETS_TOPIC)?.ends[index] ||
    (type === "share" && hasMoved(SHARE_STATE_TOPIC)) || committed.some(({ topic }) => hasMoved(topic));
}
