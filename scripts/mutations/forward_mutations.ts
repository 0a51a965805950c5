/** Bugs in the forwarding of batches to followers. */

import type { Mutation } from "./mutations.ts";

const mutations: readonly Mutation[] = [
  {
    name: "a leader counts forwarded records as replicated",
    in: "Forwarder.#read",
    find: "replicas.counters.onRead(partition.traffic, delivery);",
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
  {
    name: "a follower acknowledges forwarded records before their flush",
    in: "ForwardLink.#append",
    find: "partition.needsFlush",
    replace: "false",
    and: [{
      in: "ForwardLink.#post",
      find: "{ id: flow.id, logEndOffset,",
      replace: "{ id: flow.id, logEndOffset: flow.endOffset,",
    }],
  },
  {
    name: "a flow skips records",
    in: "Forwarder.#read",
    find: "log.read(sentOffset,",
    replace: "log.read(Math.max(sentOffset, log.logEndOffset - 1),",
    and: [{ in: "ForwardLink.#leavesNoGap", find: "batch.baseOffset === endOffset", replace: "true" }],
  },
  {
    name: "a follower goes on with a flow of an old leader epoch",
    exactly: ["planned-move"],
    in: "LeaderFetcher.#remove",
    find: "this.#link.drop(followed);",
    replace: "",
  },
];

export const forwardMutations: readonly Mutation[] = mutations.map((one) => ({ ...one, nodes: "3..5" }));
