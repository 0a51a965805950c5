/** Restored copies: the disk of one node, and the store's objects from the period that a restore has discarded. */

import type { Prng } from "../prng.ts";
import { storeUseOf } from "../../../src/common/metadata/store_use.ts";
import { METADATA_LOG } from "../../../src/engine/quorum/files/metadata_log.ts";
import { claimKey, encodeClaim } from "../../../src/engine/tier/history/claim.ts";
import { newObjectId } from "../../../src/engine/tier/history/history.ts";
import { startKey } from "../../../src/engine/tier/catalogue/object_keys.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { copyOf, place } from "../disk/copies.ts";
import { Directory } from "../disk/directory.ts";
import { LOG_DIRS } from "../cluster/node_config.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import { putStranger, tieredPartitions } from "../store/stranger_segments.ts";
import type { World } from "../world.ts";
import type { FaultInjector } from "./fault_injector.ts";

export class RestoredCopies {
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #injector: FaultInjector;

  constructor(world: World, cluster: SimCluster, injector: FaultInjector) {
    this.#world = world;
    this.#cluster = cluster;
    this.#injector = injector;
  }

  /** A node's disk is set back to a snapshot of some seconds ago, while the cluster has gone on. */
  restoreNode(node: SimNode, prng: Prng): void {
    if (this.#cluster.loses.together || node.state !== "up") return;
    const { root } = node.machine.medium;
    const snapshot = copyOf(root);
    this.#injector.later(prng.pick([300, 2000, 6000]), () => {
      if (node.machine.medium.root === root && node.state !== "down") this.#restore(node, snapshot, prng);
    });
  }

  /**
   * Like {@link restoreNode}, but the node is stopped cleanly for the backup, and again for the restore. Sometimes the
   * others stop before it, so that the old copy is that of the last leader.
   */
  restoreBackup(node: SimNode, prng: Prng): void {
    if (this.#cluster.loses.together) return;
    const { root } = node.machine.medium;
    this.#injector.whileStopped(node, () => {
      const backup = copyOf(node.machine.medium.root);
      this.#injector.later(prng.pick([1500, 4000]), () => {
        const isLast = this.#cluster.areUp && this.#cluster.plan.minInSync > 1 && prng.chance(0.5);
        const others = isLast ? this.#cluster.staying.filter((one) => one !== node) : [];
        for (const other of others) this.#injector.whileStopped(other, () => {}, prng.pick([3000, 6000]));
        this.#injector.later(isLast ? 1000 : 1, () =>
          this.#injector.whileStopped(node, () => {
            if (node.machine.medium.root === root) this.#restore(node, backup, prng);
          }));
      });
    });
  }

  /** A controller keeps its metadata log: it would vote twice otherwise. */
  #restore(node: SimNode, copy: Directory, prng: Prng): void {
    const { machine: { medium, host }, plan } = node;
    if (!this.#cluster.mayEnd(node, "power")) return;
    node.crash("power");
    this.#world.scheduler.note(host, "is restored from a copy");
    const data = copy.get(LOG_DIRS[0].slice(1));
    const metadata = medium.entryAt(`${LOG_DIRS[0]}/${METADATA_LOG}`);
    if (plan.roles.includes("controller") && data instanceof Directory && metadata !== undefined) {
      place(data, METADATA_LOG, metadata);
    }
    medium.root = copy;
    medium.powerCut(prng);
    this.#injector.revive(node, prng);
  }

  /**
   * Adds to the store the objects that another copy of the cluster wrote in a term of its own: different records at the
   * same offsets, later start offsets, and perhaps the claim that it released when it stopped.
   */
  addOtherHistory(prng: Prng): void {
    const { bucket, newestImage: image } = this.#cluster;
    const terms = image === null ? [] : storeUseOf(image).terms;
    if (bucket === null || image === null || terms.length === 0) return;
    const term = terms.at(-1)!.slice(0, 5) + "fffffff";
    for (const { partition, endOffset, leaderEpoch } of tieredPartitions(this.#cluster)) {
      const baseOffset = prng.below(endOffset + 1);
      putStranger(bucket, partition, { term, baseOffset, epoch: leaderEpoch + prng.below(2), prng });
      if (prng.chance(0.5)) continue;
      bucket.putStranger(
        startKey(partition, baseOffset, newObjectId({ term, lastCrc: 0 }, prng)),
        new Uint8Array(0),
      );
    }
    if (prng.chance(0.5)) return;
    const claim = { terms: [term], renewal: String(prng.below(1e9)), renewalMs: 1_000, takeover: null };
    bucket.putStranger(claimKey(image.clusterId), encodeClaim({ ...claim, state: "released" }));
  }

  /**
   * All nodes start from snapshots of this moment. The original cluster has continued in the same term, and has stored
   * segments beyond the log end offsets, with the leader epochs that the copy will use too.
   */
  restoreCluster(prng: Prng): void {
    const { bucket, newestImage: image, staying } = this.#cluster;
    const term = image === null ? undefined : storeUseOf(image).terms.at(-1);
    const mayEnd = (node: SimNode) => node.state === "up" && this.#cluster.mayEnd(node, "process");
    if (bucket === null || term === undefined || !this.#cluster.isWhole || !staying.every(mayEnd)) return;
    // An empty log continues after whatever its store has.
    const partitions = tieredPartitions(this.#cluster).filter(({ isEverywhere }) => isEverywhere);
    for (const node of staying) node.crash("process");
    for (const { partition, endOffset: baseOffset, leaderEpoch } of partitions) {
      putStranger(bucket, partition, { term, baseOffset, epoch: leaderEpoch + prng.below(3), prng });
    }
    for (const node of staying) this.#injector.revive(node, prng);
  }
}
