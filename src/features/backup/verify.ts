/** Reads a whole backup, and reports its missing and corrupt objects to the next run. */

import { addTo } from "../../common/core/collections/lists.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";
import { StoreError } from "../../engine/tier/store/object_store.ts";
import { type Chains, missingError, type Piece } from "./chains.ts";
import { logsOf, type SavedLog } from "./point.ts";
import { gapReportKeyOf, reportKeyOf, type Repository } from "./repository.ts";
import { verifyPiece } from "./saved_batches.ts";

const READS = { atOnce: 4 };

export interface Verified {
  readonly points: number;
  /** Each problem, with the times of the points that it affects. */
  readonly problems: ReadonlyMap<string, readonly number[]>;
  /** Why the reports of corrupt objects could not be updated, as in a read-only location. */
  readonly unreported: StoreError | null;
}

/** Reads each object with batches once. */
export async function verify(repository: Repository, onRead: (bytes: number) => void): Promise<Verified> {
  const names = await repository.existingPoints();
  const chains = await repository.chains();
  const needed = new Map<Piece, number>();
  const gapReports = new Set<string>();
  for await (const [, point] of repository.readPoints(names)) {
    for (const log of point instanceof StoreError ? [] : logsOf(point.topics)) {
      chains.collect(log, needed);
      const gap = chains.gapIn(log);
      if (gap !== null) gapReports.add(gapReportKeyOf(log, gap));
    }
  }
  const faults = new Map<Piece, Error>();
  await mapConcurrently(needed.keys(), async (piece) => {
    await verifyPiece(repository, piece).catch((error) => {
      // An outage of the bucket says nothing about the backup.
      if (!(error instanceof DecodeError || (error instanceof StoreError && !error.isTransient))) throw error;
      faults.set(piece, error);
    });
    onRead(piece.sizeBytes);
  }, READS);

  const intact = chains.without((piece) => faults.has(piece));
  const problems = new Map<string, number[]>();
  let points = 0;
  for await (const [{ timeMs }, point] of repository.readPoints(names)) {
    // The point has been pruned meanwhile.
    if (point instanceof StoreError && point.isMissing) continue;
    points++;
    const found = point instanceof StoreError
      ? [point.message]
      : logsOf(point.topics).flatMap((log) => [...problemsOf(log, { chains, intact, faults })]);
    for (const problem of new Set(found)) addTo(problems, problem, timeMs);
  }
  const unreported = await updateReports(repository, { read: [...needed.keys()], faults, gapReports }).then(
    () => null,
    (error) => {
      if (error instanceof StoreError) return error;
      throw error;
    },
  );
  return { points, problems, unreported };
}

function* problemsOf(
  log: SavedLog,
  { chains, intact, faults }: {
    readonly chains: Chains;
    readonly intact: Chains;
    readonly faults: ReadonlyMap<Piece, Error>;
  },
): Generator<string> {
  for (let gap = intact.gapIn(log); gap !== null;) {
    const piece = chains.pieceAt(log, gap);
    if (piece === undefined) return yield missingError(log, gap).message;
    yield `${log.topic.name}-${log.index}: ${faults.get(piece)!.message}`;
    gap = intact.gapIn({ ...log, endOffset: piece.from, run: piece.previousRun });
  }
}

/** Adds a report for each missing or corrupt object, and withdraws those of the objects that are intact again. */
async function updateReports(
  repository: Repository,
  { read, faults, gapReports }: {
    readonly read: readonly Piece[];
    readonly faults: ReadonlyMap<Piece, Error>;
    readonly gapReports: ReadonlySet<string>;
  },
): Promise<void> {
  const reports = await repository.reports();
  // An object that has vanished since the listing was pruned.
  const corrupt = faults.entries().filter(([, fault]) => !(fault instanceof StoreError && fault.isMissing));
  for (const key of [...gapReports, ...corrupt.map(([piece]) => reportKeyOf(piece))]) {
    if (!reports.has(key)) await repository.addReport(key);
  }
  if (reports.size === 0) return;
  await repository.remove(
    read.filter((piece) => !faults.has(piece)).map(reportKeyOf).filter((key) => reports.has(key)),
  );
}
