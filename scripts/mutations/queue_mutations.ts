/** Bugs in share groups and their workers. */

import type { Mutation } from "./mutations.ts";

const mutations: readonly Mutation[] = [
  {
    name: "a worker takes jobs only from its assigned partitions",
    in: "ShareWorker.#distribute",
    find: "partitions.filter(({ leaderId }) => leaderId >= 0)",
    replace: "partitions.filter(({ index, leaderId }) => leaderId >= 0 && assigned.includes(index))",
  },
  {
    name: "a worker starts a job beside itself",
    in: "JobSlots.start",
    find: "const earlier = this.#running.get(key);",
    replace: "const earlier = this.#running.get(`${key}?`);",
  },
  {
    name: "a worker acknowledges a job that it has deferred",
    in: "JobSlots.#run",
    find: "this.#putOff(key, job);",
    replace: 'job.session.settle(job.lock, { type: "accept" });',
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
    find: "const isDelayed = isAhead && count === 0 && !early.has(offset);",
    replace: "const isDelayed = false;",
  },
];

export const queueMutations: readonly Mutation[] = mutations.map((one) => ({ ...one, clients: "shares" }));
