/** Bugs of mirrors, which the simulation of two clusters must find. */

import type { Mutation } from "./mutations.ts";

const bugs: readonly Mutation[] = [
  {
    name: "a mirror skips a record after a restart",
    in: "appendableRanges",
    find: "if (stored.nextOffset <= endOffset) continue;",
    replace: "if (stored.nextOffset <= endOffset + Number(fetched[0]!.baseOffset < endOffset)) continue;",
  },
  {
    name: "a mirror drops transaction markers",
    in: "appendableRanges",
    find: "const run = runs.at(-1);",
    replace: "if (stored.isControl && stored !== fetched.at(-1)) continue; const run = runs.at(-1);",
  },
  {
    name: "a mirror keeps a transaction open across deleted offsets",
    in: "MirroredLog.skipDeleted",
    find: 'this.#appendMarkers(aborts, "mirroring");',
    replace: "",
  },
  {
    name: "a mirror does not report deleted offsets",
    in: "MirroredLog.skipDeleted",
    find: "if (!this.followsTrims) await this.report({ missedFrom: from, missedTo: to });",
    replace: "",
  },
  {
    name: "a promotion keeps the state of the source's producers",
    in: "MirroredLog.#pendingResets",
    find: "resetsOf(this.replica.log.producers.entries(), reserved)",
    replace: "[]",
  },
  {
    name: "a promotion does not wait for the source",
    in: "Promotion.run",
    find: "await this.#untilQuiet()",
    replace: "await this.query()",
  },
  {
    name: "a mirror skips to the high watermark after an empty fetch",
    in: "RecordCopier.probe",
    find: "partition.blockage = { offset, reason };",
    replace: "await log.skipDeleted(records.highWatermark);",
  },
  {
    name: "a broker accepts a mirror's offsets after the promotion",
    in: "MirrorPlugin.originOf",
    find: 'isMirroring ? "importer" : "former importer"',
    replace: 'isMirroring ? "importer" : undefined',
  },
];

export const mirrorMutations: readonly Mutation[] = bugs.map((bug) => ({
  ...bug,
  mirrored: true,
  seeds: 100,
}));
