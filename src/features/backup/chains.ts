/**
 * Finds the objects that hold a partition of a point.
 *
 * The name of an object with batches has the run that stored the object before it, so the objects of a partition form a
 * chain that leads back from a point. Runs at the same time only make the chain branch. Points share most of their
 * chains, so nothing here walks a chain once for each point.
 */

import { hexOfUuid } from "../../common/core/bytes/uuid.ts";
import { type StoredObject, StoreError } from "../../engine/tier/store/object_store.ts";
import type { SavedLog } from "./point.ts";

/** The place of an object with batches in its chain. It covers the offsets from `from` up to, but without, `to`. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly run: string;
  /** The run that stored the object which ends at `from`; null at the beginning of a chain. */
  readonly previousRun: string | null;
}

/** An object with batches. */
export interface Piece extends Link, StoredObject {
  /** See {@link partitionKeyOf}. */
  readonly partition: string;
  readonly checksum: string;
}

/** The end of the newest object that a chain lacks, and the run that stored it. */
export interface Gap {
  readonly to: number;
  readonly run: string | null;
}

interface Node {
  readonly piece: Piece;
  readonly parent: Node | undefined;
  /** An ancestor, chosen as in a skew-binary list, so that a search takes logarithmic time. */
  readonly jump: Node | undefined;
  readonly depth: number;
  /** The size of this piece and of all its ancestors. */
  readonly totalBytes: number;
}

/** The part of an object's name that identifies its partition. */
export const partitionKeyOf = (topicId: string, index: number): string => `${hexOfUuid(topicId)}/${index}`;

const linkKey = (partition: string, { to, run }: Gap) => `${partition} ${to} ${run}`;

export function missingError({ topic, index }: SavedLog, { to }: Gap): StoreError {
  const message = `the object with the records of ${topic.name}-${index} before offset ${to} is missing`;
  return new StoreError(message, { isMissing: true });
}

export class Chains {
  readonly pieces: readonly Piece[];
  readonly #nodes = new Map<string, Node>();

  constructor(pieces: readonly Piece[]) {
    this.pieces = pieces;
    // A piece that pruning has shortened replaces its original, because it comes later in this order.
    for (const piece of pieces.toSorted((one, other) => one.to - other.to || one.from - other.from)) {
      if (piece.from >= piece.to) continue;
      const parent = this.#nodes.get(linkKey(piece.partition, { to: piece.from, run: piece.previousRun }));
      const [near, far] = [parent?.jump, parent?.jump?.jump];
      this.#nodes.set(linkKey(piece.partition, piece), {
        piece,
        parent,
        jump: far !== undefined && parent!.depth - near!.depth === near!.depth - far.depth ? far : parent,
        depth: (parent?.depth ?? 0) + 1,
        totalBytes: (parent?.totalBytes ?? 0) + piece.sizeBytes,
      });
    }
  }

  without(isLeftOut: (piece: Piece) => boolean): Chains {
    const left = this.pieces.filter((piece) => !isLeftOut(piece));
    return left.length === this.pieces.length ? this : new Chains(left);
  }

  /** Returns the piece that ends at `end`. */
  pieceAt({ topic, index }: SavedLog, end: Gap): Piece | undefined {
    return this.#nodes.get(linkKey(partitionKeyOf(topic.id, index), end))?.piece;
  }

  /** Returns null if no piece of the log is missing. */
  gapIn(log: SavedLog): Gap | null {
    return this.#extentOf(log).gap;
  }

  /** The size of the pieces that hold a log. Throws {@link StoreError} if one is missing. */
  sizeOf(log: SavedLog): number {
    const { first, last, gap } = this.#extentOf(log);
    if (gap !== null) throw missingError(log, gap);
    return (last?.totalBytes ?? 0) - (first?.parent?.totalBytes ?? 0);
  }

  /** Returns the pieces that hold a log, oldest first. Throws {@link StoreError} if one is missing. */
  chainOf(log: SavedLog): Piece[] {
    const { first, last, gap } = this.#extentOf(log);
    if (gap !== null) throw missingError(log, gap);
    const chain: Piece[] = [];
    for (let node = last; node !== first?.parent; node = node!.parent) chain.push(node!.piece);
    return chain.reverse();
  }

  /**
   * Adds the pieces of a log to `needed`, with the lowest start offset of the logs that need each. Stops at a missing
   * piece. The calls for all points take linear time if they come oldest first.
   */
  collect(log: SavedLog, needed: Map<Piece, number>): void {
    const { startOffset } = log;
    for (
      let node = this.#lastOf(log);
      node !== undefined && node.piece.to > startOffset;
      node = node.parent
    ) {
      if ((needed.get(node.piece) ?? Infinity) <= startOffset) return;
      needed.set(node.piece, startOffset);
    }
  }

  #lastOf({ topic, index, endOffset: to, run }: SavedLog): Node | undefined {
    return this.#nodes.get(linkKey(partitionKeyOf(topic.id, index), { to, run }));
  }

  #extentOf(log: SavedLog): { readonly first?: Node; readonly last?: Node; readonly gap: Gap | null } {
    const { startOffset, endOffset, run } = log;
    if (endOffset <= startOffset) return { gap: null };
    const last = this.#lastOf(log);
    if (last === undefined) return { gap: { to: endOffset, run } };
    let first = last;
    while (first.piece.from > startOffset) {
      const { piece, parent, jump } = first;
      if (parent === undefined) return { gap: { to: piece.from, run: piece.previousRun } };
      first = jump!.piece.from > startOffset ? jump! : parent;
    }
    return { first, last, gap: null };
  }
}
