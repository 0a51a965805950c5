/** The state that all clients of a simulation share. */

import type { Prng } from "../prng.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { CommittedOffsets } from "../model/committed_offsets.ts";
import { GroupAssignments } from "../model/group_assignments.ts";
import { type Moment, PartitionHistory } from "../model/partition_history.ts";
import { type KnownTopic, TopicCatalog } from "../model/topic_catalog.ts";
import type { World } from "../world.ts";

/** The phase of a run: clients work with faults, then without, then finish their open work. */
export type Phase = "faults" | "healed" | "draining" | "over";

export class ClientContext {
  readonly world: World;
  readonly cluster: SimCluster;
  readonly topics: TopicCatalog;
  readonly offsets: CommittedOffsets;
  readonly assignments: GroupAssignments;
  /**
   * Whether the names of deleted topics are reused. Brokers retry controller requests that got no response, and a
   * delayed DeleteTopics could delete the new topic.
   */
  reusesNames = true;
  /** Whether replicas move to other brokers. */
  movesReplicas = true;
  /** Whether leaders change only by plan during the faults. */
  movesByPlan = false;
  /** How many times slower than usual clients work: with less to do between them, more faults fit in a second. */
  pace = 1;
  phase: Phase = "faults";
  /** Whether the faults have ended, although the cluster may not have recovered yet. */
  isOver = false;
  /** When the cluster became healthy; Infinity until then. */
  healedUs = Infinity;
  /** How many times all clients had to show progress. */
  round = 0;
  readonly #histories = new Map<string, PartitionHistory>();
  readonly #producerIds = new Set<number>();

  constructor(world: World, cluster: SimCluster) {
    const { findings, scheduler } = world;
    const isDurable = () => this.isDurable(cluster.plan);
    this.world = world;
    this.cluster = cluster;
    this.topics = new TopicCatalog(findings, () => scheduler.nowUs);
    this.offsets = new CommittedOffsets(findings, () => cluster.now(), isDurable);
    this.assignments = new GroupAssignments(findings, isDurable);
  }

  /** Whether a topic keeps its acknowledged records, whatever this run does to the nodes. */
  isDurable({ flushes, replicationFactor, minInSync }: Safeguards): boolean {
    const { plan, loses } = this.cluster;
    // Without `flushes`, only one machine loses its power at a time, which every topic survives by default.
    const isFlushed = (flushes || plan.flushes || plan.actsAsKafka !== true) && !loses.disks;
    return isFlushed || (!loses.together && replicationFactor >= 2 && minInSync >= 2);
  }

  /** Whether a new topic moves its closed segments to the object store, if there is one. */
  drawTiered(prng: Prng, isCompacted: boolean): boolean {
    return this.cluster.plan.isTiered && !isCompacted && prng.chance(0.7);
  }

  /** Whether records are still produced. */
  get isProducing(): boolean {
    return this.phase === "faults" || this.phase === "healed";
  }

  /** Where clients find the cluster. */
  get addresses(): readonly Address[] {
    return this.cluster.addresses;
  }

  /** The current counts of the events that guarantees depend on. */
  now(): Moment {
    return this.cluster.now();
  }

  /** The highest offset in a request to delete records of a partition. */
  askedBelow(name: string, partition: number): number {
    const topic = this.topics.find(name);
    return topic === undefined ? 0 : this.history(topic, partition).askedBelow;
  }

  history(topic: KnownTopic, partition: number): PartitionHistory {
    const before = topic.formerIds.size;
    const label = `${topic.name}${before === 0 ? "" : `~${before}`}-${partition}`;
    let history = this.#histories.get(label);
    if (history === undefined) {
      history = new PartitionHistory(
        { ...topic, label, isUnmoved: this.cluster.plan.nodes.length === 1 },
        this.world.findings,
        () => this.now(),
      );
      this.#histories.set(label, history);
    }
    return history;
  }

  /** Records a new producer id, which must be unique. */
  onProducerId(id: number): void {
    this.world.findings.require(
      !this.#producerIds.has(id),
      "a producer id is given once",
      () => `${id} was given before`,
    );
    this.#producerIds.add(id);
  }

  /** Adds an action of a client to the transcript. */
  note(...parts: (string | number)[]): void {
    this.world.scheduler.note(...parts);
  }
}

/** The settings that protect the records of a topic. */
export interface Safeguards {
  /** `flush.messages=1`. */
  readonly flushes: boolean;
  readonly replicationFactor: number;
  readonly minInSync: number;
}

/** The options of a client. */
export interface ClientOptions {
  readonly name: string;
  readonly context: ClientContext;
  readonly platform: Platform;
  readonly prng: Prng;
}
