/**
 * Checks that no healthy broker is fenced. A broker that runs and reaches the others stays unfenced even when
 * datagrams are lost, when it pauses for a moment, and when its link to one of several nodes is down for a while.
 * Only when both its datagrams and its connection to the controller fail, nobody can tell that it is alive.
 */

import type { MetadataChange } from "../../../../src/common/metadata/change.ts";
import type { MetadataImage } from "../../../../src/common/metadata/image.ts";
import type { SimCluster } from "../../cluster/sim_cluster.ts";
import type { SimNode } from "../../cluster/sim_node.ts";
import type { World } from "../../world.ts";

/**
 * How long a broker must have been healthy, because earlier faults may have a delayed effect, in virtual
 * microseconds. A link that is cut twice in this time keeps a broker from finding a new controller (seed 6303679).
 */
const HEALTHY_US = 2_500_000;
/** How long a node or its disk may pause. */
const PAUSE_US = 300_000;
/** How long one link may be down: less than a session timeout, or the controller may be right to fence. */
const ONE_LINK_US = 1_200_000;
/** The maximum delay of a connection, in virtual microseconds. */
const MAX_DELAY_US = 30_000;
/** The datagram loss from which gossip may fail for a node. */
const MUTE_CHANCE = 0.5;

export class FenceCheck {
  readonly #world: World;
  readonly #cluster: SimCluster;
  /** When each node last had a fault that would explain its fencing. */
  readonly #troubledUs = new Map<SimNode, number>();
  /** Since when a link of a node is down. */
  readonly #lameUs = new Map<SimNode, number>();
  /**
   * The committed offset of each controller, and since when it has stalled although the controller has more records.
   */
  readonly #waiting = new Map<SimNode, { readonly offset: number; readonly sinceUs: number }>();
  #before: MetadataImage | null = null;

  constructor(world: World, cluster: SimCluster) {
    this.#world = world;
    this.#cluster = cluster;
  }

  /** Must be called often. */
  look(): void {
    const { nowUs } = this.#world.scheduler;
    const standsStill = ({ machine: { life } }: SimNode) =>
      life === null || life.pausedUntilUs - nowUs > PAUSE_US;
    // A controller's decision about a node takes effect when a majority has it, or when the next controller takes over.
    const isLed = this.#cluster.nodes.some((node) =>
      node.isActiveController && !standsStill(node) && this.#commits(node, nowUs)
    );
    for (const node of this.#cluster.nodes) {
      const { faults, hasDiskTrouble } = node.machine;
      const unreached = this.#unreached(node);
      if (unreached.length === 0) this.#lameUs.delete(node);
      else if (!this.#lameUs.has(node)) this.#lameUs.set(node, nowUs);
      const isLame = nowUs - (this.#lameUs.get(node) ?? nowUs) > ONE_LINK_US;
      const isAbsent = node.state !== "up" || standsStill(node);
      const isAlone = this.#cluster.nodes.every((other) =>
        other === node || other.state !== "up" || unreached.includes(other)
      );
      const isCutOff = isAlone || unreached.length > (this.#isMute(node) ? 0 : 1);
      // A node first persists the id of the new leader, and only then sends it requests.
      const waitsForDisk = hasDiskTrouble || faults.busyUntilUs - nowUs > PAUSE_US;
      const isMisled = this.#followsFormerLeader(node);
      if (!isLed || isAbsent || isLame || isCutOff || waitsForDisk || isMisled) {
        this.#troubledUs.set(node, nowUs);
      }
    }
  }

  /**
   * Whether a node follows a deposed controller that still believes that it leads. That controller responds to
   * heartbeats until it notices the loss of its majority, which takes 1.5 fetch timeouts, as in Kafka.
   */
  #followsFormerLeader(node: SimNode): boolean {
    const epochs = this.#cluster.nodes.filter(({ isActiveController }) => isActiveController)
      .map(({ parts }) => parts!.quorum.leadership.leaderEpoch);
    const followed = node.parts?.quorum.leadership.leaderEpoch;
    return followed !== undefined && epochs.includes(followed) && epochs.some((epoch) => epoch > followed);
  }

  /** Whether a controller's records reach a majority soon. */
  #commits(node: SimNode, nowUs: number): boolean {
    const { highWatermark, logEndOffset } = node.parts!.quorum;
    const known = this.#waiting.get(node);
    if (highWatermark >= logEndOffset) this.#waiting.delete(node);
    else if (known?.offset !== highWatermark) {
      this.#waiting.set(node, { offset: highWatermark, sinceUs: nowUs });
    } else return nowUs - known.sinceUs <= PAUSE_US;
    return true;
  }

  onImage(image: MetadataImage, { brokers }: MetadataChange): void {
    const before = this.#before;
    if (before !== null && image.offset <= before.offset) return;
    this.#before = image;
    for (const id of brokers) {
      const [old, now] = [before?.brokers.get(id), image.brokers.get(id)];
      const isFenced = old?.fenced === false && now?.fenced === true && old.epoch === now.epoch;
      if (isFenced && !now.inControlledShutdown) this.#onFenced(id);
    }
  }

  #onFenced(id: number): void {
    this.look();
    const node = this.#cluster.node(id);
    if (node === undefined) return;
    const wellUs = this.#world.scheduler.nowUs - (this.#troubledUs.get(node) ?? 0);
    this.#world.findings.require(
      wellUs < HEALTHY_US,
      "a broker that is well is not fenced",
      () => `${node.machine.host} has been well for ${wellUs / 1e6} s`,
    );
  }

  /** The other nodes to which this node has a bad connection. */
  #unreached(node: SimNode): readonly SimNode[] {
    const bad = this.#world.fabric.linksOf(node.machine.host).filter(({ cut, conduct }) =>
      cut || conduct.latencyUs[1] > MAX_DELAY_US || conduct.slowChance > 0
    );
    const hosts = new Set(bad.flatMap(({ from, to }) => [from, to]));
    return this.#cluster.nodes.filter((other) => other !== node && hosts.has(other.machine.host));
  }

  /** Whether too many datagrams of a node are lost for gossip. */
  #isMute({ machine: { host } }: SimNode): boolean {
    return this.#world.fabric.linksOf(host).some(({ conduct }) => conduct.lossChance >= MUTE_CHANCE);
  }
}
