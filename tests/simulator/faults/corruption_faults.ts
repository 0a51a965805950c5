/**
 * Corrupts the files of replicas: flips bits, and cuts, empties or removes segments and whole logs. Any replicas of a
 * partition may be hit, as long as a good copy of each batch is left on another one.
 */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { Prng } from "../prng.ts";
import { CLEAN_SHUTDOWN_MARKER, INVENTORY, LOG_SUFFIX } from "../../../src/engine/log/files/file_names.ts";
import { baseName, parentOf } from "../../../src/engine/log/files/paths.ts";
import { BATCH_HEADER_BYTES, LOG_OVERHEAD_BYTES, MAGIC_AT } from "../../../src/common/records/batch.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { Directory } from "../disk/directory.ts";
import { FileContent } from "../disk/file_content.ts";
import { type FileBatch, type SegmentFile, segmentFiles } from "../disk/segment_files.ts";
import { LOG_DIRS } from "../cluster/node_config.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";
import type { FaultInjector } from "./fault_injector.ts";

/** How often the next fault hits the same partition, so that several of its replicas are corrupt together. */
const SAME_PARTITION_CHANCE = 0.7;
const SIDE_FILES = /^\d{20}\.(index|snapshot)$/;

/** A replica, and its files as they are now. */
interface Target {
  readonly node: SimNode;
  readonly replica: Partition;
  readonly directory: Directory;
  readonly files: readonly SegmentFile[];
  /** Whether these batches may be destroyed. */
  readonly areSpare: (batches: readonly FileBatch[]) => boolean;
}

export class CorruptionFaults {
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #injector: FaultInjector;
  #lastLog: string | null = null;

  constructor(world: World, cluster: SimCluster, injector: FaultInjector) {
    this.#world = world;
    this.#cluster = cluster;
    this.#injector = injector;
  }

  /** Flips a bit in a segment, an index or a producer snapshot of a node that runs. */
  flipBit(node: SimNode, prng: Prng): void {
    const replica = this.#choose(node, prng);
    const target = replica === null ? null : this.#target(node, replica);
    if (target === null) return;
    if (prng.chance(0.2)) return this.#flipBeside(target, prng);
    const file = prng.pick(target.files);
    const committed = file.batches.filter(({ nextOffset }) => nextOffset <= target.replica.highWatermark);
    const batch = committed.length === 0 ? null : prng.pick(committed);
    if (batch === null || !target.areSpare([batch])) return;
    const { position, endPosition } = batch;
    // No checksum covers the offset and the epoch. A wrong value shows only between gapless neighbours of the same
    // epoch.
    const from = position + (hasWitnesses(target, batch) ? 0 : MAGIC_AT);
    const at = from + prng.below((prng.chance(0.5) ? position + BATCH_HEADER_BYTES : endPosition) - from);
    const { content } = file;
    const { topicId, index } = target.replica;
    const isInEpoch = at >= position + LOG_OVERHEAD_BYTES && at < position + MAGIC_AT;
    const flip = {
      content,
      at,
      written: content.view()[at]!,
      epochBatchEnd: isInEpoch ? batch.nextOffset : null,
    };
    this.#cluster.damage.add({ node, topicId, index, flip });
    this.#flip(target, { name: file.name, content, at }, prng);
  }

  /** Stops or kills a node, removes records from one of its logs, and starts the node again. */
  loseFile(node: SimNode, prng: Prng): void {
    const replica = this.#choose(node, prng);
    if (replica === null || !this.#cluster.mayEnd(node, "process")) return;
    if (prng.chance(0.6)) node.stop();
    else node.crash("process");
    const { starts } = node;
    this.#injector.when(() => node.state !== "stopping", { everyMs: 20 }, () => {
      const target = node.starts === starts && node.state === "down" ? this.#target(node, replica) : null;
      if (target !== null) this.#lose(target, prng);
      this.#injector.startLater(node, prng.pick([1, 300]));
    });
  }

  #choose(node: SimNode, prng: Prng): Partition | null {
    const replicas = node.partitions.filter(({ log }) => log.sizeBytes > 0);
    if (node.state !== "up" || replicas.length === 0) return null;
    const last = replicas.find(({ log }) => log.name === this.#lastLog);
    const replica = last !== undefined && prng.chance(SAME_PARTITION_CHANCE) ? last : prng.pick(replicas);
    this.#lastLog = replica.log.name;
    return replica;
  }

  /** Null when the cluster has other losses to recover from, or the log is not where it was. */
  #target(node: SimNode, replica: Partition): Target | null {
    const { topicId, index, log } = replica;
    const state = this.#cluster.partition(topicId, index);
    const directory = node.machine.medium.entryAt(log.directory);
    if (state === undefined || !(directory instanceof Directory) || !this.#cluster.mayBeCorrupt) return null;
    const copies = new Set(
      state.replicas.filter((id) => id !== node.plan.id).flatMap((id) => {
        const other = this.#cluster.node(id)?.partitions.find((one) =>
          one.topicId === topicId && one.index === index
        );
        const found = other === undefined
          ? undefined
          : this.#cluster.node(id)!.machine.medium.entryAt(other.log.directory);
        if (!(found instanceof Directory) || other!.log.logStartOffset > log.logStartOffset) return [];
        return segmentFiles(found).flatMap(({ batches }) => batches.map(({ identity }) => identity));
      }),
    );
    const files = segmentFiles(directory);
    const areSpare = (batches: readonly FileBatch[]) => batches.every(({ identity }) => copies.has(identity));
    return files.length === 0 ? null : { node, replica, directory, files, areSpare };
  }

  #flipBeside(target: Target, prng: Prng): void {
    const files = target.directory.entries().flatMap(([name, content]) =>
      SIDE_FILES.test(name) && content instanceof FileContent && content.size > 0 ? [{ name, content }] : []
    );
    if (files.length === 0) return;
    const file = prng.pick(files);
    target.node.machine.wasCorrupt = true;
    this.#flip(target, { ...file, at: prng.below(file.content.size) }, prng);
  }

  #flip(
    { node, replica }: Target,
    { name, content, at }: { readonly name: string; readonly content: FileContent; readonly at: number },
    prng: Prng,
  ): void {
    const bit = prng.below(8);
    // While the file is in the page cache, the corruption is invisible.
    content.isEvicted = true;
    content.view()[at]! ^= 1 << bit;
    this.#world.scheduler.note(node.machine.host, "rots", `${replica.log.name}/${name}`, at, bit);
  }

  #lose(target: Target, prng: Prng): void {
    const { node, replica: { topicId, index, log }, directory, files } = target;
    const { medium } = node.machine;
    const how = prng.pick(["cut", "cut", "empty", "remove", "remove with indexes", "remove log"] as const);
    const file = prng.chance(0.3) ? files.at(-1)! : prng.pick(files);
    const size = how === "cut" ? prng.below(Math.max(1, file.content.size)) : 0;
    const hit = how === "remove log" ? files : [file];
    const isParsed = hit.every(({ batches, content }) => (batches.at(-1)?.endPosition ?? 0) === content.size);
    const gone = hit.flatMap(({ batches }) => batches).filter(({ endPosition }) => endPosition > size);
    if (
      !isParsed || gone.length === 0 || !target.areSpare(gone) || !hit.every((one) => isRecorded(target, one))
    ) return;
    this.#cluster.damage.add({ node, topicId, index });
    this.#world.scheduler.note(node.machine.host, "loses", `${log.name}/${file.name}`, how, size);
    if (how === "cut" || how === "empty") return medium.cutFile(file.content, size);
    if (how === "remove log") {
      return medium.removeEntry(
        medium.entryAt(parentOf(log.directory)) as Directory,
        baseName(log.directory),
      );
    }
    const stem = how === "remove" ? file.name : file.name.slice(0, -LOG_SUFFIX.length);
    for (const [name] of directory.entries()) {
      if (name === file.name || name.startsWith(stem) && !name.endsWith(".deleted")) {
        medium.removeEntry(directory, name);
      }
    }
  }
}

/** Whether the batches before and after a batch have the same epoch as it has, in a log without gaps. */
function hasWitnesses({ files, replica }: Target, batch: FileBatch): boolean {
  const all = files.flatMap(({ batches }) => batches);
  const at = all.indexOf(batch);
  const { epochs, config, highWatermark } = replica.log;
  const [before, behind] = [all[at - 1], all[at + 1]];
  return !config.cleanupCompact && before !== undefined && behind !== undefined &&
    behind.nextOffset <= highWatermark &&
    epochs.epochAt(before.nextOffset - 1) === epochs.epochAt(behind.nextOffset - 1);
}

/** Whether the node can know that it had a segment: it has stopped cleanly, or its inventory lists the file. */
function isRecorded({ node, directory }: Target, { name, content }: SegmentFile): boolean {
  const { medium } = node.machine;
  const dirs = LOG_DIRS.filter((path) => medium.entryAt(path) !== undefined);
  if (dirs.every((path) => medium.entryAt(`${path}/${CLEAN_SHUTDOWN_MARKER}`) !== undefined)) return true;
  const inventory = directory.get(INVENTORY);
  return inventory instanceof FileContent && directory.get(`${name}.deleted`) === undefined &&
    new TextDecoder().decode(inventory.view()).includes(`closed ${parseInt(name)} ${content.size}\n`);
}
