/** Bugs in the forwarding of batches to followers. */

import type { Mutation } from "./mutations.ts";

const mutations: readonly Mutation[] = [
  {
    name: "a leader counts forwarded records as replicated",
    in: "Forwarder.#read",
    find: "this.#parts.replicas.counters.onRead(partition.traffic, delivery);",
    replace:
      "partition.onFollowerFetch({ replicaId: flow.replicaId, brokerEpoch: -1, fetchOffset: flow.sentOffset, logStartOffset: 0 });",
  },
  {
    name: "a follower does not fetch a partition whose flow has ended",
    exactly: ["reset"],
    seeds: 40,
    in: "ForwardLink.#giveBack",
    find: "this.#parts.giveBack(flow.followed);",
    replace: "",
  },
];

export const forwardMutations: readonly Mutation[] = mutations.map((one) => ({ ...one, nodes: "3..5" }));
