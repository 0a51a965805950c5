/** A node of a simulated cluster: the production node on a simulated machine, which crashes and comes back. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import { UnreachableError } from "../../../src/client/errors.ts";
import type { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import type { LogFields } from "../../../src/common/core/logger.ts";
import { formatDirectory, hasMetadata } from "../../../src/engine/data_dir/format_mark.ts";
import { parsePartitionDirectoryName } from "../../../src/engine/log/files/file_names.ts";
import { type MetadataImage, topicConfigs } from "../../../src/common/metadata/image.ts";
import { MirrorService } from "../../../src/features/mirror/mirror_service.ts";
import { Node, type NodeOptions, type WatchedParts } from "../../../src/node/node.ts";
import { TieredStorage } from "../../../src/node/tiered_storage.ts";
import { type Disk, DiskError } from "../../../src/common/platform/disk.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import { quorumVoters } from "../../../src/engine/quorum/raft_config.ts";
import type { TierTimes } from "../../../src/engine/tier/tier_times.ts";
import { brokerAddress, type NodePlan } from "./cluster_plan.ts";
import type { Death, Life } from "../life.ts";
import type { Machine } from "../machine.ts";
import { SimLogger } from "../sim_logger.ts";
import { SHORT_IDLE_MS } from "./node_config.ts";
import type { Bucket } from "../store/bucket.ts";
import type { World } from "../world.ts";

/** What a node is doing. */
export type NodeState = "down" | "starting" | "up" | "stopping";

export interface SimNodeOptions {
  readonly plan: NodePlan;
  readonly newConfig: () => BrokerConfig;
  /** The object store for closed segments; null or absent for none. */
  readonly bucket?: Bucket | null;
}

/** In a simulated node, days and hours last seconds. */
const TIMES: TierTimes = { copyMs: 10_000, sweepMs: 20_000, listingMs: 6_000 };

export class SimNode {
  readonly machine: Machine;
  readonly plan: NodePlan;
  /** Where clients find it, when it is a broker. */
  readonly address: Address;
  /** How it last ended; null once it is known to be in sync again. */
  unclean: Death | null = null;
  starts = 0;
  /** Until it has been up with this disk, a node that names no other controller gets its directory formatted before each start. */
  #hasFormed = false;
  /** The class that runs the mirrors of the next process. */
  mirrorService = MirrorService;
  /** Whether it stays in the cluster, is leaving it, or has left: then it is not restarted. */
  membership: "stays" | "leaving" | "left" = "stays";
  readonly #world: World;
  readonly #newConfig: () => BrokerConfig;
  readonly #bucket: Bucket | null;
  #state: NodeState = "down";
  #node: Node | null = null;
  #parts: WatchedParts | null = null;
  /** Called when a process begins to take part in the cluster. */
  onParts: (parts: WatchedParts) => void = () => {};
  /** Called before a process starts, while the disk is as the last one left it. */
  onStart: () => void = () => {};

  get replicaFetchers(): number {
    return this.#newConfig().get("num.replica.fetchers");
  }

  /** Whether idle connections or SASL sessions end within seconds. */
  get hasBriefConnections(): boolean {
    const config = this.#newConfig();
    return config.get("connections.max.idle.ms") === SHORT_IDLE_MS ||
      config.get("connections.max.reauth.ms") > 0;
  }

  constructor(world: World, machine: Machine, { plan, newConfig, bucket = null }: SimNodeOptions) {
    this.#world = world;
    this.machine = machine;
    this.plan = plan;
    this.address = brokerAddress(plan);
    this.#newConfig = newConfig;
    this.#bucket = bucket;
  }

  /** The committed metadata that the process acts on; null when none runs. */
  get image(): MetadataImage | null {
    return this.#parts?.quorum.image ?? null;
  }

  /** The internal parts of the process; null unless a running process takes part in the cluster. */
  get parts(): WatchedParts | null {
    return this.#parts;
  }

  /** The replicas of the broker that runs. */
  get partitions(): Partition[] {
    return [...this.#parts?.broker?.partitions() ?? []];
  }

  /** Whether its controller leads the quorum, as far as it knows. */
  get isActiveController(): boolean {
    return this.#parts?.quorum.leadership.isActive === true;
  }

  /** The epoch of the broker's registration; -1 without one. */
  get brokerEpoch(): number {
    return this.#parts?.broker?.epoch ?? -1;
  }

  get state(): NodeState {
    return this.#state;
  }

  /**
   * Starts a process. The node is up when clients can produce and consume, or down again if the disk prevents the
   * start.
   */
  start(): void {
    if (this.membership === "left") return;
    this.onStart();
    const { life, platform } = this.machine.boot();
    this.machine.faults.errors = 0;
    this.#state = "starting";
    this.starts++;
    const isExplained = (fields: LogFields) =>
      this.machine.hasDiskTrouble || this.machine.wasCorrupt || this.#isUncleanLoss(fields);
    const logger = new SimLogger(this.#world, life, isExplained);
    const config = this.#newConfig();
    const start = () =>
      Node.start({
        platform,
        config,
        logger,
        hostName: this.machine.host,
        ...this.#storage(life),
        mirrorService: this.mirrorService,
        onFailure: (error) => this.#onFailure(error, life),
        onParts: (parts) => this.#onParts(parts, life),
      });
    const isOnlyVoter = quorumVoters(config).map(({ id }) => id).join() === String(this.plan.id);
    const isFounder = !this.#hasFormed && (config.isSingleNode || isOnlyVoter);
    (isFounder ? this.#format(platform.disk, config).then(start) : start()).then(
      (node) => this.#onStarted(node, life),
      (error: unknown) => this.#onStartFailed(error, life),
    );
  }

  /**
   * Whether an error names committed records that an unclean election has given up. A replica still has them if it has
   * missed that election, or comes back from a backup. It reports them when it is elected and takes the later records.
   */
  #isUncleanLoss({ log, reason }: LogFields): boolean {
    const image = this.#parts?.quorum.image;
    const topic = parsePartitionDirectoryName(String(log))?.topic;
    return image !== undefined && topic !== undefined &&
      String(reason).includes("has other records in place of the committed") &&
      topicConfigs(image, topic).get("unclean.leader.election.enable") === "true";
  }

  async #format(disk: Disk, config: BrokerConfig): Promise<void> {
    const directory = config.get("metadata.log.dir") ?? config.get("log.dirs")![0]!;
    disk.makeDirectory(directory);
    if (!hasMetadata(disk, directory)) await formatDirectory(disk, directory);
  }

  #storage(life: Life): Pick<NodeOptions, "tieredStorage"> {
    const store = this.#bucket?.clientOf(life);
    if (store === undefined) return {};
    return { tieredStorage: (parts) => new TieredStorage({ ...parts, store, times: TIMES }) };
  }

  #onParts(parts: WatchedParts, life: Life): void {
    if (!life.alive) return;
    this.#parts = parts;
    this.onParts(parts);
  }

  /** The node cannot continue; its process ends, as the executable does. */
  #onFailure(error: unknown, life: Life): void {
    if (!life.alive) return;
    this.#world.findings.require(
      this.machine.hasDiskTrouble,
      "nothing goes wrong without a fault",
      () => `${life.name} cannot go on: ${error instanceof Error ? error.stack : messageOf(error)}`,
    );
    this.crash("process");
  }

  #onStarted(node: Node, life: Life): void {
    if (!life.alive) return;
    this.#node = node;
    this.#state = "up";
    this.#hasFormed = true;
    this.#world.scheduler.note(life.name, "is up");
  }

  #onStartFailed(error: unknown, life: Life): void {
    if (!life.alive) return;
    // A new node that finds no other node for half a minute ends (seed 111053). Once the cluster is healthy the node
    // must join, or the cluster stays incomplete.
    const isAlone = error instanceof UnreachableError;
    const isExplained = error instanceof DiskError && this.machine.hasDiskTrouble;
    if (!isAlone && !isExplained) {
      const text = error instanceof Error ? error.stack ?? error.message : messageOf(error);
      this.#world.findings.report("a node starts", `${life.name}: ${text}`);
    }
    this.crash("process");
  }

  /** Ends the process in the usual way; it is down some time later. */
  stop(): void {
    const { life } = this.machine;
    if (this.#node === null || life === null) return this.crash("process");
    this.#state = "stopping";
    this.#node.stop().then(
      () => this.#onStopped(life),
      (error: unknown) => {
        if (life.alive) this.#world.onUncaught(error, `${life.name} stopping`);
      },
    );
  }

  #onStopped(life: Life): void {
    if (!life.alive) return;
    this.#world.scheduler.note(life.name, "has stopped");
    // The node may have had disk errors until the last moment.
    this.unclean ??= "process";
    this.#end("process");
  }

  /** Empties the disk; only while no process runs. */
  wipe(): void {
    this.#world.scheduler.note(this.machine.host, "is wiped");
    this.machine.medium.wipe();
    this.#hasFormed = false;
    this.#world.powerCuts++;
    this.unclean = "power";
  }

  /** Ends the process at once. */
  crash(how: Death): void {
    if (this.unclean !== "power") this.unclean = how;
    this.#end(how);
  }

  #end(how: Death): void {
    this.#world.onCrash();
    this.machine.crash(how);
    this.#node = null;
    this.#parts = null;
    this.#state = "down";
    this.#world.ends++;
    if (how === "power") this.#world.powerCuts++;
  }
}
