/**
 * Decides which runs do the work that follows the size of a backup: the check for missing objects, and pruning. Both
 * list all objects, and pruning also reads all points.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import type { Chains } from "./chains.ts";
import type { Upkeep } from "./point.ts";
import { checksumOf, intactOf, type Repository } from "./repository.ts";

/** Up to this many objects, a listing is one request, and each run does all upkeep. */
const SMALL_BACKUP = 1_000;
const UPKEEP_INTERVAL_MS = 6 * 3_600_000;
const NEVER: Upkeep = { objectCount: 0, checkedMs: 0, reports: "", pruned: null };

export interface UpkeepPlan {
  /** The intact objects; null if no check is due. */
  readonly chains: Chains | null;
  readonly prunes: boolean;
  /** What the point of this run records. */
  readonly upkeep: Upkeep;
}

/**
 * `last` is the record of the point that the run continues. A new report of `verify` makes the check due at once, and
 * another `keepMs` does that for pruning.
 */
export async function planUpkeep(
  repository: Repository,
  last: Upkeep | undefined,
  { nowMs, keepMs }: { readonly nowMs: number; readonly keepMs: number | undefined },
): Promise<UpkeepPlan> {
  const former = last ?? NEVER;
  const isDue = (lastMs: number) =>
    former.objectCount <= SMALL_BACKUP || Math.abs(nowMs - lastMs) >= UPKEEP_INTERVAL_MS;
  const prunes = keepMs !== undefined && (keepMs !== former.pruned?.keepMs || isDue(former.pruned.timeMs));
  const pruned = prunes ? { timeMs: nowMs, keepMs } : former.pruned;
  const reported = await repository.reports();
  const reports = checksumOf(encodeUtf8([...reported].sort().join()));
  if (!isDue(former.checkedMs) && reports === former.reports) {
    return { chains: null, prunes, upkeep: { ...former, pruned } };
  }
  const chains = await repository.chains();
  const objectCount = (await repository.points()).length + chains.pieces.length;
  return {
    chains: intactOf(chains, reported),
    prunes,
    upkeep: { objectCount, checkedMs: nowMs, reports, pruned },
  };
}
