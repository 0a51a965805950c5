/** The corruption that faults have done to the files of replicas, until the nodes have repaired it. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import { LOG_SUFFIX } from "../../../src/engine/log/files/file_names.ts";
import type { FileContent } from "../disk/file_content.ts";
import type { SimNode } from "./sim_node.ts";

/** A byte of a segment that differs from the value that was written. */
interface Flip {
  readonly content: FileContent;
  readonly at: number;
  readonly written: number;
  /** If the byte is in the leader epoch of a batch, the offset after that batch; otherwise null. */
  readonly epochBatchEnd: number | null;
}

/** The corruption of one replica. */
export interface Corruption {
  readonly node: SimNode;
  readonly topicId: string;
  readonly index: number;
  readonly flip?: Flip;
}

export class CorruptionLedger {
  #open: Corruption[] = [];
  /** The corruption of replicas that were deleted or moved away, which their nodes learn a little later. */
  #leaving: Corruption[] = [];
  readonly #exists: (corruption: Corruption) => boolean;

  /** `exists` tells whether the node still has to hold that replica. */
  constructor(exists: (corruption: Corruption) => boolean) {
    this.#exists = exists;
  }

  add(corruption: Corruption): void {
    corruption.node.machine.wasCorrupt = true;
    this.#open.push(corruption);
  }

  /** Whether nothing is corrupt, so that a node may lose data in other ways. */
  get isEmpty(): boolean {
    return this.#current().length === 0;
  }

  /** Whether the files or offsets of a replica may be wrong. */
  has(node: SimNode, { topicId, index }: Pick<Partition, "topicId" | "index">): boolean {
    return this.#open.length + this.#leaving.length > 0 &&
      [...this.#current(), ...this.#leaving]
        .some((one) => one.node === node && one.topicId === topicId && one.index === index);
  }

  /** The corruption that nodes must find and repair by themselves. */
  get unrepaired(): string[] {
    return this.#current().filter((corruption) => !mayStayUnnoticed(corruption))
      .map((corruption) =>
        `${replicaOf(corruption)?.log.name ?? corruption.topicId} on ${corruption.node.machine.host}`
      );
  }

  /** Whether a file has a flipped bit that no node was required to notice yet. */
  isFlipped(content: FileContent): boolean {
    return this.#open.some(({ flip }) => flip?.content === content);
  }

  #current(): readonly Corruption[] {
    this.#leaving = [...this.#leaving, ...this.#open.filter((corruption) => !this.#exists(corruption))]
      .filter((corruption) => replicaOf(corruption) !== undefined);
    return this.#open = this.#open.filter((corruption) =>
      this.#exists(corruption) && !isRepaired(corruption)
    );
  }
}

function replicaOf({ node, topicId, index }: Corruption): Partition | undefined {
  return node.partitions.find((one) => one.topicId === topicId && one.index === index);
}

function isRepaired(corruption: Corruption): boolean {
  const replica = corruption.node.state === "up" ? replicaOf(corruption) : undefined;
  if (replica === undefined) return false;
  const { log, state, localId } = replica;
  if (log.isBusy || log.integrity.needsRepair || log.isShort || !state.isr.includes(localId)) return false;
  if (!log.integrity.isEndProven && !replica.isLeader) return false;
  return flippedSegments(corruption, replica).length === 0;
}

function flippedSegments({ node, flip }: Corruption, { log }: Partition) {
  if (flip === undefined || (flip.content.view()[flip.at] ?? flip.written) === flip.written) return [];
  return log.segments.list.filter((one) =>
    node.machine.medium.entryAt(one.path(LOG_SUFFIX)) === flip.content
  );
}

/** The scrubber skips the active segment, and a log keeps no leader epochs with which to compare its deleted batches. */
function mayStayUnnoticed(corruption: Corruption): boolean {
  const replica = replicaOf(corruption);
  if (replica === undefined || replica.log.integrity.needsRepair) return false;
  const isInDeletedEpoch = (corruption.flip?.epochBatchEnd ?? Infinity) <= replica.log.logStartOffset;
  return flippedSegments(corruption, replica).some((one) => one === replica.log.active || isInDeletedEpoch);
}
