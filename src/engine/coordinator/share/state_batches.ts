/**
 * The stored delivery state of a share partition, as offset ranges. The ranges are sorted and do not overlap. Adjacent
 * ranges with the same state, delivery count, retry time and reason are merged. Where ranges overlap, the higher
 * delivery count wins, and then the higher state.
 */

import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { fairCap, partitionPoint, replaceRange, sum } from "../../../common/core/collections/lists.ts";
import type { StateBatch } from "./types.ts";

/** The bytes that the ranges of one record of the share coordinator may take. Its log accepts batches of 1 MiB. */
const MAX_RECORD_BYTES = 1_000_000;
/** The encoded size of a range, and what a retry time and a reason add to it besides the reason's text. */
const RANGE_BYTES = 20;
const RETRY_BYTES = 11;
const REASON_BYTES = 6;
const ELLIPSIS = "...";

/** Shortens the longest failure reasons, or drops all of them, until `batches` fit into one record. */
export function withFittingReasons(batches: StateBatch[]): StateBatch[] {
  const sizes = batches.flatMap(({ reason }) => reason === null ? [] : [encodeUtf8(reason).length]);
  if (sizes.length === 0) return batches;
  const fixedBytes = sizes.length * REASON_BYTES +
    sum(batches.map(({ retryAtMs }) => RANGE_BYTES + (retryAtMs < 0 ? 0 : RETRY_BYTES)));
  const maxBytes = fairCap(sizes, MAX_RECORD_BYTES - fixedBytes);
  if (maxBytes === Infinity) return batches;
  const [encoder, start] = [new TextEncoder(), new Uint8Array(Math.max(0, maxBytes - ELLIPSIS.length))];
  return batches.map((batch) => {
    const { reason } = batch;
    if (reason === null || encodeUtf8(reason).length <= maxBytes && maxBytes > 0) return batch;
    const { read } = encoder.encodeInto(reason, start);
    return { ...batch, reason: read === 0 ? null : reason.slice(0, read) + ELLIPSIS };
  });
}

export class StateBatches {
  #list: StateBatch[] = [];

  constructor(batches: readonly StateBatch[] = [], startOffset = -1) {
    this.merge(batches, startOffset);
  }

  get size(): number {
    return this.#list.length;
  }

  toArray(): StateBatch[] {
    return [...this.#list];
  }

  /** Adds ranges in any order, and forgets all offsets below `startOffset`. */
  merge(batches: readonly StateBatch[], startOffset: number): void {
    for (const batch of batches) if (batch.firstOffset <= batch.lastOffset) this.#add(batch);
    const list = this.#list;
    list.splice(0, partitionPoint(list.length, (index) => list[index]!.lastOffset < startOffset));
    const first = list[0];
    if (first !== undefined && first.firstOffset < startOffset) {
      list[0] = { ...first, firstOffset: startOffset };
    }
  }

  #add(added: StateBatch): void {
    const list = this.#list;
    const from = partitionPoint(list.length, (index) => list[index]!.lastOffset < added.firstOffset - 1);
    const merged: StateBatch[] = [];
    let offset = added.firstOffset;
    let to = from;
    for (; to < list.length && list[to]!.firstOffset <= added.lastOffset + 1; to++) {
      const old = list[to]!;
      const first = Math.max(old.firstOffset, added.firstOffset);
      const last = Math.min(old.lastOffset, added.lastOffset);
      append(merged, old, old.firstOffset, first - 1);
      append(merged, added, offset, first - 1);
      append(merged, isLater(added, old) ? added : old, first, last);
      append(merged, old, last + 1, old.lastOffset);
      offset = last + 1;
    }
    append(merged, added, offset, added.lastOffset);
    this.#list = replaceRange(list, [from, to], merged);
  }
}

/**
 * Returns whether `one` is a newer state than `other`. The comparison is needed because writes may arrive in any order.
 * As in Kafka, the higher delivery count wins. If the counts are equal, the higher state wins. If those are
 * equal too, `one` wins.
 */
function isLater(one: StateBatch, other: StateBatch): boolean {
  return (one.deliveryCount - other.deliveryCount || one.deliveryState - other.deliveryState) >= 0;
}

/** Appends an offset range to `list`, unless the range is empty. Copies the delivery state and count from `like`. */
function append(list: StateBatch[], like: StateBatch, firstOffset: number, lastOffset: number): void {
  if (firstOffset > lastOffset) return;
  const { deliveryState, deliveryCount, retryAtMs, reason } = like;
  const last = list.at(-1);
  if (
    last?.lastOffset === firstOffset - 1 && last.deliveryState === deliveryState &&
    last.deliveryCount === deliveryCount && last.retryAtMs === retryAtMs && last.reason === reason
  ) {
    list[list.length - 1] = { ...last, lastOffset };
  } else list.push({ firstOffset, lastOffset, deliveryState, deliveryCount, retryAtMs, reason });
}
