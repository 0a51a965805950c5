/** All nodes of a simulated cluster, and their history. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import { partitionForName } from "../../../src/common/core/bytes/java_hash.ts";
import type { NodeId, Uuid } from "../../../src/common/core/ids.ts";
import { isInternalTopic, OFFSETS_TOPIC } from "../../../src/common/core/topic_names.ts";
import { type MetadataImage, type PartitionImage, topicConfigs } from "../../../src/common/metadata/image.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import type { Moment } from "../model/partition_history.ts";
import type { Voter } from "../../../src/engine/raft/types.ts";
import { RUNNING_MARKER } from "../../../src/engine/log/files/file_names.ts";
import { FileContent } from "../disk/file_content.ts";
import type { Death } from "../life.ts";
import type { Link } from "../network/link.ts";
import { LOG_DIRS } from "./node_config.ts";
import type { SimNode } from "./sim_node.ts";
import type { Bucket } from "../store/bucket.ts";
import type { World } from "../world.ts";
import type { ClusterPlan } from "./cluster_plan.ts";
import { CorruptionLedger } from "./corruption_ledger.ts";

/** The data losses that a run may cause. */
export interface Losses {
  /** Whether any number of nodes may lose unflushed data at the same time; if false, only one may. */
  readonly together: boolean;
  /** Whole disks may be lost, one at a time. */
  readonly disks: boolean;
}

export class SimCluster {
  readonly plan: ClusterPlan;
  readonly nodes: readonly SimNode[];
  readonly loses: Losses;
  /** The object store that all nodes share; null where there is none. */
  readonly bucket: Bucket | null;
  readonly damage = new CorruptionLedger(({ node, topicId, index }) =>
    this.partition(topicId, index)?.replicas.some((id) => id === node.plan.id) === true
  );
  readonly #world: World;
  /** The nodes that could not prove at their last start that they had all their data, until they are in sync again. */
  readonly #unproven = new Set<SimNode>();
  #newestImage: MetadataImage | null = null;
  /** The highest start offset of each partition's log on any disk, by topic id and index. */
  readonly #diskStarts = new Map<string, number>();

  constructor(
    world: World,
    plan: ClusterPlan,
    nodes: readonly SimNode[],
    { losesDisks, bucket = null }: { readonly losesDisks: boolean; readonly bucket?: Bucket | null },
  ) {
    this.bucket = bucket;
    this.#world = world;
    this.plan = plan;
    this.nodes = nodes;
    this.loses = { together: plan.losesTogether, disks: losesDisks };
    for (const node of nodes) node.onStart = () => this.#onStart(node);
  }

  /** The brokers that stay. */
  get brokers(): SimNode[] {
    return this.nodes.filter(({ plan, membership }) =>
      plan.roles.includes("broker") && membership === "stays"
    );
  }

  node(id: number): SimNode | undefined {
    return this.nodes.find(({ plan }) => plan.id === id);
  }

  get activeController(): SimNode | undefined {
    return this.nodes.find(({ isActiveController }) => isActiveController);
  }

  /** The voters of the quorum, as its leader sees them; any node's view without a leader. */
  get voters(): readonly Voter[] {
    const running = this.nodes.flatMap(({ parts }) => parts === null ? [] : [parts.quorum]);
    return (running.find(({ leadership }) => leadership.isActive) ?? running[0])?.voters ?? [];
  }

  /** The links among the nodes. */
  get links(): Link[] {
    const hosts = new Set(this.nodes.map(({ machine }) => machine.host));
    return this.#world.fabric.links.filter(({ from, to }) => hosts.has(from) && hosts.has(to));
  }

  get addresses(): Address[] {
    return this.brokers.map(({ address }) => address);
  }

  /** Whether clients must make progress when any one of the nodes is gone. */
  get mayLack(): boolean {
    const voters = this.staying.filter(({ plan }) => plan.roles.includes("controller"));
    return this.brokers.length >= 3 && voters.length >= 3;
  }

  /** The nodes that have not left. */
  get staying(): SimNode[] {
    return this.nodes.filter(({ membership }) => membership !== "left");
  }

  /** Whether the last node may leave: enough brokers remain, and it is no configured voter. */
  get mayShrink(): boolean {
    const { plan, brokers } = this;
    const last = plan.nodes.at(-1)!;
    const isVoter = last.roles.includes("controller");
    return brokers.length > 3 && (!isVoter || plan.quorum === "joined");
  }

  /** The nodes whose gossip does not yet show a live node as alive, such as "3 of 1". */
  get strangers(): string[] {
    const running = this.staying.filter(({ state }) => state === "up");
    return running.flatMap(({ parts, plan }) =>
      running
        .filter((other) =>
          other.plan !== plan && parts?.gossip?.standingOf(other.plan.id as NodeId) !== "alive"
        )
        .map((other) => `${plan.id} of ${other.plan.id}`)
    );
  }

  get areUp(): boolean {
    return this.staying.every(({ state, starts }) => state === "up" || starts === 0);
  }

  /** How often processes were started. */
  get starts(): number {
    return this.nodes.reduce((sum, { starts }) => sum + starts, 0);
  }

  /** The current counts of the events that guarantees depend on. */
  now(): Moment {
    const { powerCuts, ends, scheduler: { nowUs } } = this.#world;
    return { powerCuts, ends, nowUs };
  }

  /**
   * The newest metadata that any node has acted on, null before the first. The running nodes may all be behind:
   * committed metadata stay committed even when every process that knew them has ended.
   */
  get newestImage(): MetadataImage | null {
    for (const { image } of this.nodes) if (image !== null) this.onImage(image);
    return this.#newestImage;
  }

  /** Call this after a controller was restored: the metadata offsets then begin again below those seen so far. */
  forgetImages(): void {
    this.#newestImage = null;
  }

  /** A node acts on metadata, perhaps for a moment only before it ends. */
  onImage(image: MetadataImage): void {
    if (image.offset > (this.#newestImage?.offset ?? -1)) this.#newestImage = image;
  }

  /** The state of a partition in the newest metadata. */
  partition(topicId: string, index: number): PartitionImage | undefined {
    return this.newestImage?.topics.byId.get(topicId as Uuid)?.partitions[index];
  }

  /** A replica was seen whose log begins at `logStartOffset`. */
  noteStart({ topicId, index, log: { logStartOffset } }: Partition): void {
    const key = `${topicId}-${index}`;
    if (logStartOffset > (this.#diskStarts.get(key) ?? 0)) this.#diskStarts.set(key, logStartOffset);
  }

  /** Whether a broker may have to read an offset from the object store, for which no fetch waits. */
  mayBeStored(topicId: string, index: number, offset: number): boolean {
    if (this.bucket === null) return false;
    for (const { partitions } of this.nodes) {
      for (const one of partitions) if (one.topicId === topicId && one.index === index) this.noteStart(one);
    }
    return offset < (this.#diskStarts.get(`${topicId}-${index}`) ?? 0);
  }

  /** The metadata as the active controller knows them; null while there is none. */
  get controllersImage(): MetadataImage | null {
    return this.activeController?.image ?? null;
  }

  /** Whether a node coordinates a group, according to the metadata that any node acts on. */
  isCoordinator(id: number, groupId: string): boolean {
    const topic = this.newestImage?.topics.byName.get(OFFSETS_TOPIC);
    if (topic === undefined) return false;
    return topic.partitions[partitionForName(groupId, topic.partitions.length)]?.leader === id;
  }

  /** A process without proof is removed from the ISR permanently, whatever it can prove after its registration. */
  #onStart(node: SimNode): void {
    if (!this.hasRecovered(node) && !this.#hasProof(node)) this.#unproven.add(node);
  }

  /**
   * Whether a node may now end in a way that loses its unflushed data, or that only ends its process. Only one node at
   * a time may have lost data, until it is in sync again. A killed node can prove that it has all its data. So can a
   * stopped node, unless its disk failed: then it counts as a node that may lack data.
   */
  mayEnd(node: SimNode, how: Death): boolean {
    return (how === "process" && this.#hasProof(node)) || this.#isSpare(node);
  }

  /** Whether the disk of a node may fail now: the node may then lose the proof that it has all its data. */
  mayFail(node: SimNode): boolean {
    return this.#isSpare(node);
  }

  /** Whether files may be corrupt now: no node has lost, or may soon lose, the other copies. */
  get mayBeCorrupt(): boolean {
    return this.staying.every((node) => !this.#isAtRisk(node));
  }

  /** Whether other nodes have copies of the data that this node would lose. */
  #isSpare(node: SimNode): boolean {
    if (!this.damage.isEmpty) return false;
    if (this.loses.together) return true;
    return !this.#hasOnlyCopy(node) && this.staying.every((each) => each === node || !this.#isAtRisk(each));
  }

  /**
   * Whether a topic that should outlive a node has all its eligible replicas on this one. That happens to a topic that
   * was created while the other brokers were away. Without the replica, its partitions rightly wait for an operator.
   */
  #hasOnlyCopy({ plan: { id } }: SimNode): boolean {
    const image = this.newestImage;
    if (image === null) return false;
    const minInSync = (name: string) =>
      isInternalTopic(name)
        ? this.plan.minInSync
        : Number(topicConfigs(image, name).get("min.insync.replicas") ?? 1);
    return [...image.topics.byName.values()].some(({ name, partitions }) =>
      minInSync(name) > 1 &&
      partitions.some(({ isr, elr }) => isr.length + elr.length === 1 && (isr[0] ?? elr[0]) === id)
    );
  }

  /** Whether a node may have lost data, or may lose data soon. */
  #isAtRisk(node: SimNode): boolean {
    const { hasDiskTrouble, faults } = node.machine;
    const isTrusted = node.unclean !== "power" && !this.#unproven.has(node) && this.#hasProof(node);
    return !this.hasRecovered(node) && !isTrusted || hasDiskTrouble || faults.mayFail;
  }

  /** Whether the next process of a node can prove that it has all the data of the current or last process. */
  #hasProof({ plan, machine: { medium } }: SimNode): boolean {
    const registered = this.newestImage?.brokers.get(plan.id as NodeId);
    if (registered === undefined) return true;
    return LOG_DIRS.filter((path) => medium.entryAt(path) !== undefined).every((path) => {
      const note = medium.entryAt(`${path}/${RUNNING_MARKER}`);
      if (!(note instanceof FileContent)) return false;
      const [epoch] = new TextDecoder().decode(note.view()).split(" ");
      return [registered.epoch, registered.inheritedEpoch].some((each) => String(each) === epoch);
    });
  }

  /** Whether the controllers know the process of a node that runs now. */
  isRegistered(node: SimNode): boolean {
    if (!node.plan.roles.includes("broker")) return true;
    const registered = this.newestImage?.brokers.get(node.plan.id as NodeId);
    return registered !== undefined && registered.epoch === node.brokerEpoch;
  }

  /** Whether a node has all the data that it should have, however it last ended. */
  hasRecovered(node: SimNode): boolean {
    if (node.unclean !== null && this.#isInSync(node)) {
      node.unclean = null;
      this.#unproven.delete(node);
    }
    return node.unclean === null;
  }

  /** Whether a node leads or follows in sync every partition that it has a replica of. */
  #isInSync(node: SimNode): boolean {
    const image = this.newestImage;
    const { id } = node.plan;
    if (image === null || node.state !== "up") return false;
    if (!node.plan.roles.includes("broker")) return true;
    if (!this.isRegistered(node) || image.brokers.get(id as NodeId)?.fenced !== false) return false;
    for (const topic of image.topics.byName.values()) {
      for (const { replicas, isr } of topic.partitions) {
        if (replicas.some((each) => each === id) && !isr.some((each) => each === id)) return false;
      }
    }
    return true;
  }

  /** What each node is doing, for findings. */
  get states(): string {
    return this.nodes.map(({ machine, state }) => `${machine.host} ${state}`).join(", ");
  }

  /**
   * The controllers that do not vote. A controller that lost its disk is a different voter (KIP-853): its old identity
   * leaves the voter set before the new one joins. Until then there is one voter less, and none of the others may fail.
   */
  get observers(): string[] {
    const controllers = this.staying.filter(({ plan }) => plan.roles.includes("controller"));
    return controllers.filter(({ parts }) => parts === null || parts.quorum.role === "observer")
      .map(({ machine }) => machine.host);
  }

  /** The partitions that lack a leader or an in-sync replica, for findings. */
  get lagging(): string[] {
    const found: string[] = [];
    for (const { name, partitions } of this.newestImage?.topics.byName.values() ?? []) {
      partitions.forEach(({ replicas, isr, leader, addingReplicas, removingReplicas }, index) => {
        const isMoving = addingReplicas.length + removingReplicas.length > 0;
        if (leader >= 0 && !isMoving && replicas.every((id) => isr.includes(id))) return;
        const moves = isMoving
          ? `, adding ${addingReplicas.join(",")}, removing ${removingReplicas.join(",")}`
          : "";
        found.push(
          `${name}-${index}: leader ${leader}, in sync ${isr.join(",")} of ${replicas.join(",")}${moves}`,
        );
      });
    }
    return found;
  }

  /** Whether every partition has all its replicas in sync, and a leader. */
  get isWhole(): boolean {
    return this.newestImage !== null && this.lagging.length === 0;
  }
}
