/**
 * The transaction markers that a compaction pass has read. Consecutive markers of a producer with the same outcome are
 * stored as one run, so that millions of committed transactions take no memory.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { addTo, partitionPoint } from "../../../common/core/collections/lists.ts";

interface Run {
  /** The offset of the run's last marker. */
  offset: number;
  readonly aborted: boolean;
}

export class MarkerRuns {
  /** The number of stored runs. */
  size = 0;
  readonly #runs = new Map<Long, Run[]>();

  /** Adds a marker. The markers of a producer must be added in the order of their offsets. */
  add(producerId: Long, { offset, aborted }: Readonly<Run>): void {
    const last = this.#runs.get(producerId)?.at(-1);
    if (last?.aborted === aborted) last.offset = offset;
    else {
      addTo(this.#runs, producerId, { offset, aborted });
      this.size++;
    }
  }

  /** Whether the producer's first marker from `offset` on is an abort marker; undefined if none has been added. */
  isAbortedAt(producerId: Long, offset: number): boolean | undefined {
    const runs = this.#runs.get(producerId);
    return runs?.[partitionPoint(runs.length, (index) => runs[index]!.offset < offset)]?.aborted;
  }
}
