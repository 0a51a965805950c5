/** Bugs in the journal, and in the rule that decides which replicas flush. */

import type { Mutation } from "./mutations.ts";

const bugs: readonly Mutation[] = [
  {
    name: "a single node does not flush",
    in: "mustFlush",
    find: "isr.every(local.isOnThisMachine)",
    replace: "false",
  },
  {
    name: "brokers on one machine count as several",
    in: "neighboursOf",
    find: "one !== own && isNeighbour(one)",
    replace: "false",
  },
  {
    name: "acknowledge before the journal is synced",
    in: "JournalFile.commit",
    find: "await open.file.sync();",
    replace: "",
  },
  {
    name: "forget to sync the name of the journal",
    in: "JournalFile.commit",
    find: "await this.#disk.syncDirectory(this.#directory);",
    replace: "",
  },
  {
    name: "erase entries before their segments are synced",
    in: "Journal.#checkpoint",
    find: "await this.#syncSegments(this.#closed);",
    replace: "",
  },
  {
    name: "do not replay the journal",
    in: "replayJournal",
    find: "!shutdown.isClean",
    replace: "false",
  },
  {
    name: "replay the entries of a deleted topic into its namesake",
    in: "findSegment",
    find: "isOfTopic(disk, path, segment)",
    replace: "true",
    and: [
      { in: "OpenLogs.#retire", find: "directory.journal.erase(log.name)", replace: "undefined" },
      { in: "follows", find: "return found.length", replace: "return true || found.length" },
      { in: "redo", find: "!replacesOtherBatch(file, entry)", replace: "true" },
    ],
  },
  {
    name: "remove a kept topic whose directories were not renamed yet",
    in: "ReplicaManager.#discard",
    find: "this.#parts.keptTopics().isKept(log.topicId, topic)",
    replace: "false",
  },
  {
    name: "journal the appends to a segment whose name is not durable",
    in: "LogFlusher.pendingAppends",
    find: "const end = this.#durableEnd;",
    replace: "const end = this.#durableEnd ??= { segment: this.#log.active, position: 0 };",
  },
];

export const powerMutations: readonly Mutation[] = bugs.map((bug) => ({
  ...bug,
  name: `power: ${bug.name}`,
  powerCuts: true,
  seeds: 400,
}));
