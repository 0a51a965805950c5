/** Checks all nodes regularly, and whenever their metadata change. */

import type { WatchedParts } from "../../../src/node/node.ts";
import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { MetadataChange } from "../../../src/common/metadata/change.ts";
import { METADATA_LOG } from "../../../src/engine/quorum/files/metadata_log.ts";
import type { ClientContext } from "../clients/client_context.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { Directory } from "../disk/directory.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";
import { BrokerCheck } from "./metadata/broker_check.ts";
import { CommittedBatches, type ReplicaCursor } from "./committed_batches.ts";
import { FenceCheck } from "./metadata/fence_check.ts";
import { GivenUpCheck } from "./given_up_check.ts";
import { MetadataCheck } from "./metadata/metadata_check.ts";
import { MinIsrCheck } from "./min_isr_check.ts";
import { RaftPromises } from "./metadata/raft_promises.ts";
import { RetentionCheck } from "./deletion/retention_check.ts";
import { TierCheck } from "./deletion/tier_check.ts";

/** The leader was elected uncleanly, and its log may not be whole. */
const RECOVERING = 1;
/** How often replicas are compared, in virtual microseconds. */
const INTERVAL_US = 40_000;
/** Each of up to three fetchers has a second connection, on which the leader forwards batches. */
const FORWARD_LINKS = 3;
/** Two for the quorum, up to three to fetch, one to the controller, some for requests; each may just be replaced. */
const MAX_CONNECTIONS = 12 + FORWARD_LINKS;
/** The number of intervals between two comparisons of whole images. */
const IMAGES_EVERY = 8;

/** The observed state of a replica in one process. */
interface SeenReplica {
  readonly log: object;
  readonly cursor: ReplicaCursor;
  highWatermark: number;
  logStartOffset: number;
}

export class ClusterWatch {
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #clients: ClientContext;
  readonly #retention: RetentionCheck;
  readonly #minIsr: MinIsrCheck;
  readonly #metadata: MetadataCheck;
  readonly #brokers: BrokerCheck;
  readonly #fences: FenceCheck;
  readonly #tier: TierCheck;
  readonly #givenUp: GivenUpCheck;
  /** By the name of the log, with the topic's id. */
  readonly #logs = new Map<string, CommittedBatches>();
  readonly #seen = new Map<SimNode, Map<string, SeenReplica>>();
  readonly #names = new WeakMap<Partition, string>();
  /** The leader epoch in which each record of a follower's progress was first seen. */
  readonly #progressEpochs = new WeakMap<object, number>();
  /** The log with which each replica was first seen. A copy in another directory is flushed later. */
  readonly #firstLogs = new WeakMap<Partition, object>();
  #powerCuts = 0;
  #rounds = 0;

  constructor(world: World, cluster: SimCluster, clients: ClientContext) {
    this.#world = world;
    this.#cluster = cluster;
    this.#clients = clients;
    this.#retention = new RetentionCheck(world.findings);
    this.#minIsr = new MinIsrCheck(world.findings);
    const { scheduler } = world;
    this.#metadata = new MetadataCheck(
      world.findings,
      (text) => scheduler.transcript.remark(scheduler.nowUs, text),
    );
    this.#brokers = new BrokerCheck(world.findings, cluster);
    this.#fences = new FenceCheck(world, cluster);
    this.#tier = new TierCheck(world.findings, cluster);
    this.#givenUp = new GivenUpCheck(world.findings, cluster);
    world.wiretap.add(new RaftPromises(world.findings, world.machines));
    for (const node of cluster.nodes) node.onParts = (parts) => this.#onParts(node, parts);
  }

  #onParts(node: SimNode, { quorum }: WatchedParts): void {
    const { host } = node.machine;
    this.#seen.set(node, new Map());
    quorum.onImage((image, change) => {
      this.#cluster.onImage(image);
      this.#metadata.onImage(host, image, change);
      this.#brokers.onImage(image, change);
      this.#fences.onImage(image, change);
      this.#onUncleanElections(change);
    });
    quorum.onLeadership(({ leaderId, leaderEpoch }) =>
      this.#metadata.onQuorumLeader(host, leaderId, leaderEpoch)
    );
  }

  /**
   * After an unclean election (KIP-704) the new leader may lack committed records: earlier guarantees no longer hold.
   */
  #onUncleanElections({ topics }: MetadataChange): void {
    for (const { name, id, after, partitions } of topics.values()) {
      if (this.#clients.topics.promiseOf(name, id).isDurable) continue;
      for (const index of partitions) {
        if (after?.partitions[index]?.leaderRecoveryState !== RECOVERING) continue;
        this.#logs.get(`${name}-${index} ${id}`)?.forget();
      }
    }
  }

  /** Starts the checks, which run until the simulation ends. */
  begin(): void {
    this.#world.scheduler.after(INTERVAL_US, "watch", null, () => {
      this.look();
      this.begin();
    });
  }

  look(): void {
    const { nodes } = this.#cluster;
    this.#fences.look();
    this.#forgetWhatMayBeLost();
    for (const node of nodes) this.#lookAt(node);
    this.#checkCommitted();
    if (this.#rounds++ % IMAGES_EVERY === 0) this.#metadata.compareImages(nodes);
  }

  /** The number of connections between nodes stays bounded. */
  checkConnections(): void {
    const counts = new Map<string, number>();
    const hosts = new Set(this.#cluster.nodes.map(({ machine }) => machine.host));
    for (const { client, server } of this.#world.fabric.pairs) {
      // A machine that lost its power cannot close its connections.
      if (!hosts.has(client.local.host) || client.gone || !client.life.alive) continue;
      const key = `${client.local.host} to ${server.local.host}`;
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
    for (const [key, count] of counts) {
      this.#world.findings.require(
        count <= MAX_CONNECTIONS,
        "connections between nodes are few",
        () => `${key}: ${count}`,
      );
    }
  }

  #forgetWhatMayBeLost(): void {
    const { powerCuts } = this.#cluster.now();
    if (powerCuts === this.#powerCuts) return;
    this.#powerCuts = powerCuts;
    for (const [name, log] of this.#logs) {
      const [, topic, id] = /^(.*)-\d+ (\S+)$/.exec(name) ?? [];
      if (topic !== undefined && id !== undefined && !this.#clients.topics.promiseOf(topic, id).isDurable) {
        log.forget();
      }
    }
  }

  #lookAt(node: SimNode): void {
    const { parts, machine } = node;
    if (parts === null || !this.#seen.has(node)) return;
    const topics = this.#cluster.newestImage?.topics.byId;
    this.#compare(node, `/data/${METADATA_LOG}`, { name: METADATA_LOG, log: parts.quorum, isDurable: true });
    for (const partition of node.partitions) {
      const { topic, topicId, index, log } = partition;
      const name = this.#nameOf(partition);
      this.#givenUp.watch(node, partition);
      // While a log is being truncated, its offsets may be inconsistent.
      if (log.isBusy) continue;
      this.#checkBounds(partition, machine.host);
      this.#checkLosses(partition, machine.host);
      this.#checkProgress(partition, machine.host);
      if (this.#cluster.damage.has(node, partition)) {
        // The replica's files are compared from their beginning once it is repaired.
        this.#seen.get(node)!.delete(name);
        continue;
      }
      this.#minIsr.look(partition, machine.host);
      const { isDurable, expires, compacts } = this.#clients.topics.promiseOf(topic, topicId);
      if (!expires) this.#tier.look(partition, this.#clients.askedBelow(topic, index), machine.host);
      // An out-of-sync replica may still have records that an unclean election has lost; it truncates them later.
      const isInSync =
        topics?.get(topicId)?.partitions[index]?.isr.some((id) => id === node.plan.id) === true;
      // A former leader deletes the records that its successor has deleted (seed 6303775).
      if (expires && isInSync) this.#retention.look(partition, this.#clients.askedBelow(topic, index));
      if (!compacts && (isDurable || isInSync)) {
        this.#compare(node, log.directory, { name, log, isDurable });
      }
    }
  }

  /** The highest log start offset among the replicas of a partition; 0 for the metadata log. */
  #startOffset(name: string): number {
    const replicas = this.#cluster.nodes.flatMap(({ partitions }) => partitions)
      .filter((one) => this.#nameOf(one) === name);
    return Math.max(0, ...replicas.map(({ log }) => log.logStartOffset));
  }

  /** Every replica in sync has all committed records of its leader. */
  #checkCommitted(): void {
    const topics = this.#cluster.newestImage?.topics.byId;
    if (topics === undefined) return;
    const byTopic = new Map<string, { readonly node: SimNode; readonly replica: Partition }[]>();
    for (const node of this.#cluster.nodes) {
      for (const replica of node.partitions) {
        const others = byTopic.get(replica.topicId);
        if (others === undefined) byTopic.set(replica.topicId, [{ node, replica }]);
        else others.push({ node, replica });
      }
    }
    for (const replicas of byTopic.values()) {
      for (const { replica } of replicas) {
        if (!replica.isLeader) continue;
        const state = topics.get(replica.topicId)?.partitions[replica.index];
        if (state?.leaderEpoch === replica.leaderEpoch) this.#checkFollowers(replica, state.isr, replicas);
      }
    }
  }

  /**
   * Compares with the records that any leader has committed: the current one may not know yet how far the previous
   * one got.
   */
  #checkFollowers(
    leader: Partition,
    isr: readonly number[],
    replicas: readonly { readonly node: SimNode; readonly replica: Partition }[],
  ): void {
    const { topic, topicId, index, leaderEpoch } = leader;
    const { isDurable, compacts } = this.#clients.topics.promiseOf(topic, topicId);
    const known = isDurable && !compacts ? this.#logs.get(this.#nameOf(leader))?.end ?? 0 : 0;
    for (const { node, replica } of replicas) {
      const { plan, machine } = node;
      if (replica.index !== index || !isr.includes(plan.id)) continue;
      // A process that was killed has lost nothing that it had acknowledged.
      const hasLost = node.unclean === "power" && !this.#cluster.hasRecovered(node);
      const mayLack = hasLost || replica.role.isCutting || replica.log.offline !== null ||
        replica.log.isShort ||
        replica.role.awaitsEndCheck;
      if (mayLack) continue;
      const { logEndOffset } = replica.log;
      if (isDurable && replica !== leader && !machine.wasCorrupt) this.#checkFlushed(leader, replica);
      const committed = Math.max(leader.highWatermark, known);
      this.#world.findings.require(
        logEndOffset >= committed,
        "who is in sync has what is committed",
        () =>
          `${topic}-${index}: committed is ${committed} in epoch ${leaderEpoch}, ${machine.host} has ${logEndOffset}`,
      );
    }
  }

  /** An early acknowledgement loses records only if the power fails before the flush, so this check looks at the cause. */
  #checkFlushed(leader: Partition, follower: Partition): void {
    const { log, localId } = follower;
    if (!this.#firstLogs.has(follower)) this.#firstLogs.set(follower, log);
    if (this.#firstLogs.get(follower) !== log || follower.leaderEpoch !== leader.leaderEpoch) return;
    const acknowledged = leader.leading?.follower(localId)?.endOffset ?? -1;
    this.#world.findings.require(
      !follower.acksNeedFlush || acknowledged <= log.flushedOffset || acknowledged > log.logEndOffset,
      "a follower acknowledges only what it has flushed",
      () =>
        `${log.name}: broker ${localId} has acknowledged ${acknowledged}, and flushed ${log.flushedOffset}`,
    );
  }

  /** The name of a partition with its topic's id. */
  #nameOf(partition: Partition): string {
    let name = this.#names.get(partition);
    if (name === undefined) {
      this.#names.set(partition, name = `${partition.topic}-${partition.index} ${partition.topicId}`);
    }
    return name;
  }

  /**
   * A follower may truncate its log between two leader epochs, so its earlier progress says nothing. Trusting that
   * progress loses records only in rare seeds, so this check looks at the cause.
   */
  #checkProgress({ leading, leaderEpoch, topic, index }: Partition, host: string): void {
    for (const follower of leading?.followers ?? []) {
      const firstEpoch = this.#progressEpochs.get(follower) ?? leaderEpoch;
      this.#progressEpochs.set(follower, firstEpoch);
      this.#world.findings.require(
        firstEpoch === leaderEpoch,
        "a follower's progress counts in one leader epoch",
        () =>
          `${topic}-${index} on ${host}: epoch ${leaderEpoch} has ${follower.id}'s progress of epoch ${firstEpoch}`,
      );
    }
  }

  /**
   * No fault destroys the last copy of a committed batch. A deletion that has reached only some replicas may, and so may
   * retention, which each replica applies by itself, in sync or not (seeds 2090126 and 2130061).
   */
  #checkLosses(partition: Partition, host: string): void {
    const name = this.#nameOf(partition);
    const expiredBelow = this.#givenUp.expiredBelow(partition);
    const from = Math.max(this.#clients.askedBelow(partition.topic, partition.index), expiredBelow);
    for (const range of from > 0 ? partition.log.integrity.within({ from: 0, to: from }, "lost") : []) {
      const { lostOnDemand } = this.#clients.history(
        this.#clients.topics.find(partition.topic)!,
        partition.index,
      );
      for (let offset = range.from; offset < Math.min(range.to, from); offset++) lostOnDemand.add(offset);
    }
    const to = this.#logs.get(name)?.end ?? 0;
    const [lost] = from < to ? partition.log.integrity.within({ from, to }, "lost") : [];
    this.#world.findings.require(
      lost === undefined,
      "a record with a good copy is not given up",
      () => `${partition.log.name} on ${host}: ${lost?.from} to ${lost?.to}`,
    );
  }

  #checkBounds(
    { topic, index, log: { logStartOffset, highWatermark, logEndOffset } }: Partition,
    host: string,
  ): void {
    this.#world.findings.require(
      logStartOffset <= highWatermark && highWatermark <= logEndOffset,
      "a high watermark is within its log",
      () => `${topic}-${index} on ${host}: ${logStartOffset}, ${highWatermark}, ${logEndOffset}`,
    );
  }

  #compare(
    node: SimNode,
    path: string,
    replica: {
      readonly name: string;
      readonly log: { readonly highWatermark: number; readonly logStartOffset: number };
      readonly isDurable: boolean;
    },
  ): void {
    const { name, isDurable, log: { highWatermark, logStartOffset } } = replica;
    const directory = node.machine.medium.entryAt(path);
    if (!(directory instanceof Directory)) return;
    let log = this.#logs.get(name);
    if (log === undefined) {
      log = new CommittedBatches(name, this.#world.findings, () => this.#startOffset(name));
      this.#logs.set(name, log);
    }
    const all = this.#seen.get(node)!;
    let seen = all.get(name);
    // A replica that was moved away may come back with a new log.
    if (seen?.log !== replica.log) {
      const cursor = log.newCursor(node.machine.host);
      seen = { log: replica.log, cursor, highWatermark: 0, logStartOffset: 0 };
      all.set(name, seen);
    }
    // An empty log may restart at a lower offset, where the batch with its leader's first record begins.
    // Retention may have emptied it since the last sample.
    const startBeforeRestart = this.#givenUp.takeStartBeforeRestart(replica.log);
    const wasEmpty = seen.logStartOffset === seen.highWatermark || startBeforeRestart >= seen.highWatermark;
    this.#world.findings.require(
      highWatermark >= seen.highWatermark || wasEmpty || !isDurable,
      "a replica's high watermark does not move back",
      () => `${name} on ${node.machine.host}: it was ${seen.highWatermark} and is ${highWatermark}`,
    );
    seen.highWatermark = highWatermark;
    seen.logStartOffset = logStartOffset;
    // Records that a metadata snapshot replaces are compared, too.
    if (name !== METADATA_LOG) log.start = Math.max(log.start, logStartOffset);
    log.compare(seen.cursor, directory, highWatermark);
  }
}
