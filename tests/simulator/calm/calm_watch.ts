/** Checks that a cluster in which nothing fails is left in peace. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import { isPlanned } from "../../../src/engine/broker/replica/role.ts";
import type { MetadataChange } from "../../../src/common/metadata/change.ts";
import type { MetadataImage, PartitionImage } from "../../../src/common/metadata/image.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { World } from "../world.ts";

const INTERVAL_US = 50_000;
/** Writes to a partition may pause for this time, and for so many round trips between nodes. */
const PAUSE_US = 300_000;
const PAUSE_ROUND_TRIPS = 6;
/** Simulated nodes speak no TLS, which earns them this warning. */
const PLAINTEXT_WARNING = "a listener without TLS";

/** The warnings that a node is unreachable, which a pause or a starved CPU may cause. */
const UNREACHABLE = /a broker is gone|cannot find an active controller/;

/** Names the records that a failover has lost. The steady writers do not wait for replicas. */
const ACKS_1_WARNING = "may have been acknowledged with acks=1";

/** The observed state of one partition. */
interface Seen {
  /** The last time at which a replica took writes. */
  writableUs: number;
  /** The highest log start offset of a leader. A replica that ends before it starts again from there. */
  startOffset: number;
  /** The log end offset of each replica, by broker. */
  readonly ends: Map<number, number>;
}

interface ReplicaEntry {
  readonly seen: Seen;
  readonly isAssigned: boolean;
}

export class CalmWatch {
  /** The nodes that an operator has stopped, until they are in sync again. */
  readonly restarting = new Set<number>();
  /** Whether a leader was replaced without a handover, which may lose records with `acks=1`. */
  hadFailover = false;
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #maxPauseUs: number;
  readonly #seen = new Map<string, Seen>();
  /** A cache, valid until a topic changes. */
  readonly #entries = new Map<Partition, ReplicaEntry>();
  /** The newest metadata that has been checked. */
  #image: MetadataImage | null = null;
  #isDisturbed = false;

  constructor(world: World, cluster: SimCluster, { roundTripUs }: { readonly roundTripUs: number }) {
    this.#world = world;
    this.#cluster = cluster;
    this.#maxPauseUs = PAUSE_US + PAUSE_ROUND_TRIPS * roundTripUs;
    world.onWarning = (text) => {
      const isTrue = text.includes(PLAINTEXT_WARNING) || this.#isDisturbed && UNREACHABLE.test(text) ||
        this.hadFailover && text.includes(ACKS_1_WARNING);
      world.findings.require(isTrue, "no node logs a warning on a calm day", () => text);
    };
    world.onInfo = (message) => {
      if (!message.startsWith("began to lead without")) return;
      world.findings.require(this.#isDisturbed, "every handover completes", () => message);
      this.hadFailover = true;
    };
    for (const node of cluster.nodes) {
      node.onParts = ({ quorum }) => quorum.onImage((image, change) => this.#onImage(image, change));
    }
  }

  /** Starts to look at the replicas. Call it when all partitions have a leader. */
  begin(): void {
    this.#lookLater();
  }

  /** From now on, processes may be paused. Leaders may then move and writes may pause, but warnings still count. */
  allowFailovers(): void {
    this.#isDisturbed = true;
  }

  #lookLater(): void {
    this.#world.scheduler.after(INTERVAL_US, "watch", null, () => {
      if (this.#isDisturbed) return;
      this.#look();
      this.#lookLater();
    });
  }

  #onImage(image: MetadataImage, { topics }: MetadataChange): void {
    // A node that starts reads the changes of the past.
    const before = this.#image;
    if (before !== null && image.offset <= before.offset) return;
    this.#image = image;
    if (image.topics !== before?.topics || topics.size > 0) this.#entries.clear();
    this.#cluster.onImage(image);
    for (const { name, id, after, partitions } of topics.values()) {
      for (const index of partitions) {
        if (after === null) this.#seen.delete(`${name}-${index}`);
        const [old, next] = [before?.topics.byId.get(id)?.partitions[index], after?.partitions[index]];
        if (old !== undefined && next !== undefined) this.#checkChange(`${name}-${index}`, old, next);
      }
    }
  }

  #checkChange(name: string, before: PartitionImage, after: PartitionImage): void {
    if (this.#isDisturbed) {
      this.hadFailover ||= after.leader !== before.leader && !isPlanned(before, after);
      return;
    }
    const isExcused = (id: PartitionImage["leader"]) =>
      this.restarting.has(id) || !after.replicas.includes(id);
    const { findings } = this.#world;
    const left = before.isr.find((id) => !after.isr.includes(id) && !isExcused(id));
    findings.require(
      left === undefined,
      "no replica leaves the ISR unless an operation asks for it",
      () => `${name}: broker ${left}`,
    );
    findings.require(
      after.leader === before.leader || after.leader === after.replicas[0] || isExcused(before.leader),
      "no leader moves unless an operation asks for it",
      () => `${name}: from ${before.leader} to ${after.leader}`,
    );
    for (const id of before.replicas) if (!after.replicas.includes(id)) this.#seen.get(name)?.ends.delete(id);
  }

  #look(): void {
    const { findings, scheduler: { nowUs } } = this.#world;
    for (const { partitions } of this.#cluster.nodes) for (const replica of partitions) this.#lookAt(replica);
    for (const [name, { writableUs }] of this.#seen) {
      if (nowUs - writableUs <= this.#maxPauseUs) continue;
      findings.report(
        "writes pause only briefly",
        `${name} has taken none for ${Math.round((nowUs - writableUs) / 1000)} ms`,
      );
    }
  }

  /** Returns null if the partition does not exist. */
  #lookUp(replica: Partition): ReplicaEntry | null {
    const { log, localId, topicId, index } = replica;
    const state = this.#image?.topics.byId.get(topicId)?.partitions[index];
    if (state === undefined) return null;
    const seen = this.#seen.get(log.name) ??
      { writableUs: this.#world.scheduler.nowUs, startOffset: 0, ends: new Map() };
    const entry = { seen, isAssigned: state.replicas.includes(localId) };
    this.#seen.set(log.name, seen);
    this.#entries.set(replica, entry);
    return entry;
  }

  #lookAt(replica: Partition): void {
    const entry = this.#entries.get(replica) ?? this.#lookUp(replica);
    if (entry === null) return;
    const { seen, isAssigned } = entry;
    const { log, localId } = replica;
    const { findings, scheduler: { nowUs } } = this.#world;
    if (replica.isLeader && replica.hasEnoughInSync) seen.writableUs = nowUs;
    if (!isAssigned) return;
    if (replica.isLeader) seen.startOffset = Math.max(seen.startOffset, log.logStartOffset);
    const had = seen.ends.get(localId) ?? 0;
    findings.require(
      (log.logEndOffset >= had || had <= seen.startOffset) && log.integrity.stale === null &&
        log.integrity.repairs === 0,
      "no replica copies a batch that it has had",
      () => `${log.name} on broker ${localId} had reached ${had}, and is at ${log.logEndOffset}`,
    );
    seen.ends.set(localId, log.logEndOffset);
  }
}
