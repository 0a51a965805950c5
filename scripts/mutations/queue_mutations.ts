/** Bugs in share groups and their workers. */

import type { Mutation } from "./mutations.ts";

const mutations: readonly Mutation[] = [
  {
    name: "a worker takes jobs only from its assigned partitions",
    in: "TopicFeed.#distribute",
    find: "partitions.filter(({ leaderId }) => leaderId >= 0)",
    replace: "partitions.filter(({ index, leaderId }) => leaderId >= 0 && assigned.includes(index))",
  },
  {
    name: "a worker starts a job beside itself",
    in: "JobSlots.start",
    find: "this.#running.get(lock.place.key)?.get(lock.delivery.offset)",
    replace: "this.#running.get(lock.place.key)?.get(-1)",
  },
  {
    name: "a worker acknowledges a job that it has deferred",
    in: "JobSlots.#end",
    find: "this.#putOff(lock);",
    replace: 'lock.settle({ type: "accept" });',
  },
  {
    name: "a large dead letter is not compressed",
    in: "packedBatch",
    find: 'new Set(["none", pack[0]!.compression, "gzip"] as const)',
    replace: '["none" as CompressionName]',
  },
  {
    name: "a job is admitted before its due time",
    in: "Admission.#sort",
    find: "const isDelayed = isAhead && !wasDelivered(run) && !early.has(offset);",
    replace: "const isDelayed = false;",
  },
  {
    name: "a share state keeps the offsets that a power cut took from the log",
    in: "cutToLog",
    find: "if (endOffset <= offset) return null;",
    replace: "if (endOffset <= offset || offset >= 0) return null;",
    exactly: ["power-cut"],
  },
  {
    name: "a share state is compared only with the end of an uncleanly elected log",
    in: "cutToLog",
    find: "firstLostOffset(state, log)",
    replace: "log.endOffset",
    nodes: "3",
    exactly: ["cut-leader", "kill-leader", "long-absence"],
    seconds: 20,
  },
  {
    name: "a worker stays with a topic that was created again",
    in: "TopicFeed.#distribute",
    find: "session.wanted = wanted.get(brokerId) ?? new Map();",
    replace: "if (session.wanted.size === 0) session.wanted = wanted.get(brokerId) ?? new Map();",
    exactly: ["clock-jump"],
    seconds: 20,
  },
];

export const queueMutations: readonly Mutation[] = mutations.map((one) => ({ ...one, clients: "shares" }));
