/** Bugs in what an operator is told, and in the throttle of reassignments. */

import type { Mutation } from "./mutations.ts";

const CALM = { calm: true, seconds: 1 };
const NO_INODES = { exactly: ["no-inodes"], seconds: 20 } as const;

export const alertMutations: readonly Mutation[] = [
  {
    name: "alerts: leave a log that cannot be opened out of health",
    ...NO_INODES,
    in: "Broker.unopenedReplicas",
    find: "this.#context.replicas.unopened()",
    replace: "[]",
  },
  {
    name: "alerts: report a partition that accepts writes",
    ...CALM,
    in: "writeProblem",
    find: "isLeader && !hasEnoughInSync",
    replace: "!isLeader",
  },
  {
    name: "alerts: report a local condition as failing storage",
    ...CALM,
    tiered: true,
    in: "isLocalError",
    find: "error.isLocal",
    replace: "false",
  },
  {
    name: "alerts: warn as soon as a node is removed",
    ...CALM,
    in: "watchRemoval",
    find: "afterMs: WARN_AFTER_MS",
    replace: "afterMs: 0",
  },
  {
    name: "alerts: keep a topic that was deleted during a restart as a stray",
    calm: true,
    seconds: 7,
    in: "ReplicaManager.#discard",
    find: "this.deletedTopics.has(log.topicId)",
    replace: "false",
  },
  {
    name: "throttle: fetch whatever the quota says",
    ...CALM,
    nodes: "4",
    in: "FollowedPartition.throttleMs",
    find: "this.isBehind",
    replace: "false",
  },
];
