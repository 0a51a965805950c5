/**
 * Samples the cluster for the dashboard. `Watch` calls `sample` once a second while a page is open.
 * Each kind of data (offsets, groups, storage and so on) is
 * refreshed independently, at its own interval. If a broker hangs, the data that depends on that broker keeps its last
 * value or is reported as unknown, and the sample does not wait for it.
 */

import { mayMissGroups } from "../../../admin/access/hidden_groups.ts";
import { mayMissTopics } from "../../../admin/access/hidden_topics.ts";
import { openTransactions } from "../../../admin/open_transactions.ts";
import { describeQuorum } from "../../../admin/cluster/quorum.ts";
import { Cluster } from "../../../../client/cluster.ts";
import { BrokerError, NotServedError } from "../../../../client/errors.ts";
import { EARLIEST, LATEST } from "../../../../client/offsets.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { sum } from "../../../../common/core/collections/lists.ts";
import type { MetadataImage } from "../../../../common/metadata/image.ts";
import { within } from "../../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ConsoleContext, HttpContext } from "../../context.ts";
import type {
  GroupSnapshot,
  Layout,
  LocalSnapshot,
  Pulse,
  QuorumSnapshot,
  StorageSnapshot,
  TopicOffsets,
  TransactionSnapshot,
} from "../snapshot.ts";
import { isSameLayout, layoutOfCluster, layoutOfImage } from "./layout.ts";
import { Part } from "./part.ts";
import { groupsOf, offsetsOf, placesOf, storageOf } from "./snapshots.ts";

/**
 * The refresh interval of each kind of data, in milliseconds: `everyMs`, plus `perItemMs` for each item, such as a
 * partition.
 */
export const INTERVALS = {
  layout: { everyMs: 900, perItemMs: 0.5 },
  offsets: { everyMs: 900, perItemMs: 2 },
  groups: { everyMs: 1_900, perItemMs: 2 },
  // Rarely, because the brokers log each denial.
  hiddenTopics: { everyMs: 60_000 },
  storage: { everyMs: 4_900, perItemMs: 20 },
  quorum: { everyMs: 900 },
  local: { everyMs: 900, perItemMs: 1 },
  transactions: { everyMs: 2_900, perItemMs: 4 },
};
/** The log start offsets are refreshed only once per this many refreshes of the end offsets. */
const STARTS_EVERY = 10;
/** How long a live update waits for data that is being refreshed, in milliseconds. */
const WAIT_MS = 250;

/**
 * The timeouts for sampling inside a node. They are short, because the brokers are near and a hanging broker must not
 * delay the page.
 */
const NODE_TIMEOUTS = { requestTimeoutMs: 2_000, connectTimeoutMs: 1_000 };

/** The state of the cluster at one time. `layout` is null if it has not changed since the previous sample. */
interface ClusterSample {
  readonly layout: Layout | null;
  readonly pulse: Pulse;
}

interface SeenOffsets {
  /** The version of the cluster's broker and topic list (`Layout`) for which these offsets were fetched. */
  readonly version: number;
  readonly atMs: number;
  readonly topics: readonly TopicOffsets[];
}

/** Opens a client for sampling, which the caller must close. */
export function samplingClient(context: ConsoleContext, onLoading = () => {}): Cluster {
  const node = "node" in context ? context.node : null;
  return new Cluster({
    ...context.cluster().options,
    ...node?.roles.includes("broker") && { nearestBrokerId: node.id },
    ...node !== null && NODE_TIMEOUTS,
    onLoading,
  });
}

export class Sampler {
  readonly #context: ConsoleContext;
  readonly #cluster: Cluster;
  #image: MetadataImage | null = null;
  #samples = 0;
  #layout: Layout | null = null;
  /**
   * The last broker and topic list of a remote cluster, as JSON. It is compared with the next list to detect changes.
   */
  #layoutText = "";
  readonly #remoteLayout: Part<Omit<Layout, "version">>;
  readonly #offsets: Part<SeenOffsets>;
  readonly #groups: Part<readonly GroupSnapshot[]>;
  #mayHideGroups = false;
  /** Whether a coordinator was loading since the groups were last sampled. */
  #areGroupsLoading = false;
  readonly #quorum: Part<QuorumSnapshot | "hidden">;
  readonly #storage: Part<StorageSnapshot>;
  readonly #local: Part<LocalSnapshot | null>;
  readonly #transactions: Part<readonly TransactionSnapshot[]>;

  /** Creates a sampler with its own client of the cluster. The caller must {@link close} the sampler. */
  constructor(context: ConsoleContext) {
    const { clock } = context;
    const node = "node" in context ? context.node : null;
    const cluster = this.#cluster = samplingClient(context, () => this.#areGroupsLoading = true);
    this.#context = context;
    const partitions = () => sum(this.#layout?.topics.map((topic) => topic.partitions.length) ?? []);
    const countGroupItems = (groups: readonly GroupSnapshot[]) =>
      sum(groups.map(({ committed, members }) => 1 + committed.length + members.length));
    this.#remoteLayout = new Part(
      clock,
      { ...INTERVALS.layout, itemsOf: partitions },
      () => layoutOfCluster(cluster),
    );
    this.#offsets = new Part(
      clock,
      { ...INTERVALS.offsets, itemsOf: partitions },
      () => this.#sampleOffsets(),
    );
    // A node's own client sees all topics, and `AclFilter` hides them for each user.
    const hidesTopics = new Part(
      clock,
      INTERVALS.hiddenTopics,
      async () => node === null && await mayMissTopics(cluster),
    );
    const hidesGroups = new Part(
      clock,
      INTERVALS.hiddenTopics,
      async () => node === null && await mayMissGroups(cluster),
    );
    this.#groups = new Part<readonly GroupSnapshot[]>(
      clock,
      { ...INTERVALS.groups, itemsOf: countGroupItems },
      async () => {
        const groups = await groupsOf(cluster, this.#groups.value ?? []);
        this.#areGroupsLoading = false;
        if (hidesGroups.isFailing) hidesGroups.expire();
        await hidesGroups.refresh((error) => this.#onFailure(error));
        this.#mayHideGroups = hidesGroups.value ?? true;
        if (groups.length === 0) return groups;
        if (hidesTopics.isFailing) hidesTopics.expire();
        await hidesTopics.refresh((error) => this.#onFailure(error));
        return groups.map((one) => ({ ...one, mayHideTopics: hidesTopics.value ?? true }));
      },
    );
    this.#storage = new Part(
      clock,
      { ...INTERVALS.storage, itemsOf: ({ replicas }) => replicas.length },
      () => storageOf(cluster),
    );
    this.#transactions = new Part<readonly TransactionSnapshot[]>(
      clock,
      { ...INTERVALS.transactions, itemsOf: ({ length }) => partitions() + length },
      async () => await openTransactions(cluster, await placesOf(cluster, this.#layout!)),
    );
    this.#quorum = new Part(clock, INTERVALS.quorum, () => quorumOf(cluster.forSlowRequests));
    this.#local = new Part(
      clock,
      { ...INTERVALS.local, itemsOf: (local) => local?.totals.partitions ?? 0 },
      async () => "node" in context ? await localOf(context) : null,
    );
  }

  close(): void {
    this.#cluster.close();
  }

  /** The list of brokers and topics on which the most recent live update was based. */
  get layout(): Layout | null {
    return this.#layout;
  }

  /** The latest groups, storage and transactions, even if no live update has included them yet. */
  get known(): Pick<Pulse, "groups" | "storage" | "transactions"> {
    return {
      groups: this.#groups.value,
      storage: this.#storage.value,
      transactions: this.#transactions.value,
    };
  }

  /**
   * Refreshes the data that is due and returns a sample. Throws if the metadata of a remote cluster cannot be loaded.
   */
  async sample(): Promise<ClusterSample> {
    const changed = "node" in this.#context
      ? this.#takeChangedLocalLayout(this.#context)
      : await this.#takeChangedRemoteLayout();
    const layout = changed && { version: (this.#layout?.version ?? 0) + 1, ...changed };
    if (layout !== null) {
      this.#layout = layout;
      this.#offsets.expire();
    }
    const parts = [this.#offsets, this.#groups, this.#quorum, this.#storage, this.#local, this.#transactions];
    const refreshes = parts.map((part) => part.refresh((error) => this.#onFailure(error)));
    await within(this.#context.timers, WAIT_MS, Promise.all(refreshes));
    const { version } = this.#layout!;
    const offsets = this.#offsets.value;
    const quorum = this.#quorum.isFailing ? null : this.#quorum.value;
    return {
      layout,
      pulse: {
        atMs: this.#context.clock.wallMs(),
        version,
        metadataOffset: this.#image?.offset ?? -1,
        offsets: offsets?.version === version ? offsets.topics : null,
        offsetsAtMs: offsets?.atMs ?? -1,
        groups: this.#groups.takeNew(),
        ...this.#mayHideGroups && { mayHideGroups: true },
        ...this.#areGroupsLoading && { areGroupsLoading: true },
        ...quorum === "hidden" ? { quorum: null, isQuorumHidden: true } : { quorum },
        storage: this.#storage.takeNew(),
        local: this.#local.value,
        transactions: this.#transactions.takeNew(),
      },
    };
  }

  async #sampleOffsets(): Promise<SeenOffsets> {
    const layout = this.#layout!;
    const { version } = layout;
    const last = this.#offsets.value;
    const before = last?.version === version && ++this.#samples % STARTS_EVERY !== 0 ? last.topics : null;
    const ends = await offsetsOf(this.#cluster, layout, LATEST);
    const atMs = this.#context.clock.wallMs();
    const starts = before?.map(({ starts }) => starts) ?? await offsetsOf(this.#cluster, layout, EARLIEST);
    return { version, atMs, topics: ends.map((ends, topic) => ({ starts: starts[topic]!, ends })) };
  }

  #takeChangedLocalLayout(context: HttpContext): Omit<Layout, "version"> | null {
    const before = this.#image;
    const image = this.#image = context.image();
    return before !== null && isSameLayout(before, image) ? null : layoutOfImage(image, context);
  }

  async #takeChangedRemoteLayout(): Promise<Omit<Layout, "version"> | null> {
    const part = this.#remoteLayout;
    const refreshed = part.refresh((error) => this.#onFailure(error));
    await (this.#layout === null || part.isFailing
      ? refreshed
      : within(this.#context.timers, WAIT_MS, refreshed));
    if (part.isFailing) throw part.failure;
    const layout = part.takeNew();
    const text = layout === null ? this.#layoutText : JSON.stringify(layout);
    if (text === this.#layoutText) return null;
    this.#layoutText = text;
    return layout;
  }

  #onFailure(error: unknown): void {
    this.#context.logger.debug("the dashboard failed to sample a part of the cluster", {
      reason: messageOf(error),
    });
  }
}

/**
 * Describes the metadata quorum. Returns "hidden" if the user may not see it or the cluster does not support the
 * request. Throws if no controller responds in time.
 */
export async function quorumOf(cluster: Cluster): Promise<QuorumSnapshot | "hidden"> {
  const { timers, requestTimeoutMs } = cluster.options;
  try {
    const quorum = await within(timers, requestTimeoutMs, describeQuorum.run(cluster, {}));
    if (quorum === null) throw new BrokerError("cannot describe the quorum", ErrorCode.REQUEST_TIMED_OUT);
    return quorum;
  } catch (error) {
    const isRefused = error instanceof BrokerError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    if (isRefused || error instanceof NotServedError) return "hidden";
    throw error;
  }
}

async function localOf(context: HttpContext): Promise<LocalSnapshot> {
  const { nodeId, uptimeMs, windowMs, totals, produce, fetch, apis, process } = await context.live();
  return { nodeId, uptimeMs, windowMs, totals, produce, fetch, apis, process };
}
