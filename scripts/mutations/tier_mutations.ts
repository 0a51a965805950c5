/** Bugs in remote storage that the simulator must find; see mutations.ts. */

import type { Mutation } from "./mutations.ts";

const bugs: readonly Mutation[] = [
  {
    name: "tiers: give up on the disk what is not in the store",
    in: "removeOld",
    find: "if (plan.offset > from) log.expireTieredTo(plan.offset);",
    replace:
      "log.expireTo(Math.min(log.active.baseOffset, log.highWatermark), log.config.fileDeleteDelayMs);",
  },
  {
    name: "tiers: remove one stored segment too many",
    in: "StoredSegments.#isRemovable",
    find: "endOffset <= this.start &&",
    replace: "baseOffsetOf(key) <= this.start &&",
  },
  {
    name: "tiers: leave what a copy that failed has stored",
    in: "Orphans.onListed",
    find: "if (nowMs - sinceMs >= this.#parts.times.sweepMs) this.#due.set(key, reason);",
    replace: "",
    kinds: ["kill", "store-full", "store-busy", "store-lost-answer"],
  },
  {
    name: "tiers: believe the first listing",
    in: "PartitionTier.#load",
    find: "if (!this.#isLoaded) this.#requireWhole();",
    replace: "",
    exactly: ["missing-objects"],
  },
  {
    name: "tiers: count the objects of another history",
    in: "History.owns",
    find: "return this.has(termOfKey(key));",
    replace: "return true;",
    exactly: ["other-history", "kill-leader"],
  },
  {
    name: "tiers: take segments from behind a snapshot for copies",
    in: "PartitionTier.#reconcile",
    find: "await discardDiverging(this.#parts);",
    replace: "",
    exactly: ["restored-cluster"],
  },
  {
    name: "tiers: never take the store back from a writer that has stopped",
    in: "WriterStore.#decide",
    find: 'if (isAncestor && claim.state === "released")',
    replace: 'if (!isAncestor) return null;\n    if (claim.state === "released")',
    exactly: ["other-history"],
  },
  {
    name: "tiers: do not build a missing manifest again",
    in: "StoreCorruption.repairNext",
    find: "if (next === undefined) return false;",
    replace: "if (next === undefined || state.missing.length > 0) return false;",
    exactly: ["missing-objects", "kill-leader"],
  },
  {
    name: "tiers: give up a segment without asking the store for its copy",
    in: "DiskRelease.#release",
    find: "await this.#confirm(log, segment);",
    replace: "",
    exactly: ["missing-objects"],
  },
];

export const tierMutations: readonly Mutation[] = bugs.map((bug) => ({ nodes: "3", tiered: true, ...bug }));
