/**
 * Decides which transactions a restore point has.
 *
 * A client cannot read the end offsets of all partitions at one instant, and a commit writes its markers one after the
 * other. So any list of end offsets may have a transaction's marker in one partition, and lack its marker or records in
 * another. Markers do not say which transaction they belong to, but the transactions of one producer never overlap.
 *
 * A backup therefore takes several snapshots of the end offsets. A snapshot is clean for a producer if none of its
 * commit markers came since the snapshot before, and if it has no open transaction or its coordinator was not
 * committing between the two. All transactions that it has committed until then are complete. Its later commits are
 * undone at a restore, and the next point has them.
 *
 * An application may also commit an offset outside of a transaction, as soon as that transaction is confirmed and before
 * it has any marker. A clean snapshot has all transactions that were confirmed during the snapshot before it. So such
 * offsets count only up to that earlier snapshot, and a producer with an open transaction needs a clean snapshot too.
 */

/** The end offsets of all partitions, by their keys. */
export interface Snapshot {
  readonly ends: ReadonlyMap<string, number>;
  /** The producers whose coordinators were not committing at some time since the snapshot before was complete. */
  readonly settled: ReadonlySet<string>;
}

/** The part of a transaction that lies in one partition. */
export interface Span {
  readonly producer: string;
  readonly partition: string;
  readonly firstOffset: number;
  /** Infinity while the transaction is open. */
  readonly markerOffset: number;
  readonly isCommitted: boolean;
}

export interface Cut {
  readonly undone: readonly Span[];
  /** The end offsets up to which commits outside of transactions count. */
  readonly commitEnds: ReadonlyMap<string, number>;
  /** Whether all producers end at the same snapshot, so that none has read what another loses. */
  readonly isCommon: boolean;
  /** The producers without a clean snapshot. The cut ignores them. */
  readonly unclean: readonly string[];
}

/**
 * `committers` are the producers that have committed since the last point. `spans` are all that were open at the first
 * snapshot or began after it.
 */
export function cutOf(
  snapshots: readonly Snapshot[],
  { committers, spans }: { readonly committers: Iterable<string>; readonly spans: readonly Span[] },
): Cut {
  const includes = (index: number, { partition }: Span, offset: number) =>
    offset < (snapshots[index]!.ends.get(partition) ?? 0);
  const byProducer = Map.groupBy(spans, ({ producer }) => producer);
  const isClean = (producer: string, index: number) =>
    (byProducer.get(producer) ?? []).every((span) =>
      includes(index, span, span.markerOffset)
        ? !span.isCommitted || includes(index - 1, span, span.markerOffset)
        : snapshots[index]!.settled.has(producer) || !includes(index, span, span.firstOffset)
    );
  const lastCleanFor = (producers: readonly string[]) =>
    snapshots.findLastIndex((_, index) => index > 0 && producers.every((one) => isClean(one, index)));

  const open = spans.filter(({ markerOffset }) => markerOffset === Infinity).map(({ producer }) => producer);
  const { clean = [], unclean = [] } = Object.groupBy(
    new Set([...committers, ...open]),
    (producer) => lastCleanFor([producer]) < 0 ? "unclean" : "clean",
  );
  const common = lastCleanFor(clean);
  const undone: Span[] = [];
  let earliest = snapshots.length;
  for (const producer of clean) {
    const index = common > 0 ? common : lastCleanFor([producer]);
    earliest = Math.min(earliest, index);
    for (const span of byProducer.get(producer) ?? []) {
      if (span.isCommitted && !includes(index, span, span.markerOffset)) undone.push(span);
    }
  }
  return { undone, commitEnds: snapshots[earliest - 1]!.ends, isCommon: common > 0, unclean };
}
