/** Bugs in the runtime of streams that the simulator must find; see mutations.ts. */

import type { Mutation } from "./mutations.ts";

const runtime: readonly Mutation[] = [
  {
    name: "streams: begin with an empty store",
    in: "restoreStore",
    find: "local.state.restore(name, record);",
    replace: "",
  },
  {
    name: "streams: commit positions beside the transaction",
    in: "exactlyOnceWriter",
    find: "producer.sendOffsets({ groupId, memberId, generationId, groupInstanceId: null }, offsets)",
    replace: "(consumer as GroupConsumer).commit(offsets)",
  },
  {
    name: "streams: let an instance commit that the group has removed",
    in: "exactlyOnceWriter",
    find: "{ groupId, memberId, generationId, groupInstanceId: null }",
    replace: '{ groupId, memberId: "", generationId: NO_GENERATION, groupInstanceId: null }',
    nodes: "1",
    exactly: ["reset", "slow-network"],
    seeds: 200,
    and: [{
      in: "exactlyOnceWriter",
      find: "if (generationId === NO_GENERATION) throw removedFrom(groupId);",
      replace: "",
    }],
  },
  {
    name: "streams: give up a task without committing its last results",
    in: "Session.#onRevoked",
    find: "this.#failure === null && await this.#commitLast();",
    replace: "false;",
  },
];

/** Bugs that give wrong results without any fault of the cluster. */
const results: readonly Mutation[] = [
  {
    name: "programs: merge by the timestamps of records, whatever their extracted time",
    in: "Task.timeOf",
    find: "if (timeOf === undefined)",
    replace: "if (true)",
  },
  {
    name: "programs: do not wait for upstream tasks",
    in: "OrderPlan.#plan",
    find: "matters ? ancestors : []",
    replace: "[] as string[]",
  },
  {
    name: "programs: take the records of a repartition topic as they arrive",
    in: "Tasks.#start",
    find: "plan.isOrdered(input.topic) &&",
    replace: "false &&",
  },
  {
    name: "programs: do not wait for a topic whose records are not fetched yet",
    in: "InputQueue.allows",
    find: "if (this.input.isHeadFirst)",
    replace: "if (this.input.isHeadFirst || this.plan.upstream.length === 0)",
  },
  {
    name: "programs: forget which sorted records were processed when a task moves",
    in: "SortedInput.constructor",
    find: "this.#from.ms !== input.offset",
    replace: "true",
  },
  {
    name: "programs: let a table overtake records in an asynchronous step",
    in: "RunningTask.#next",
    find: "this.#mayOvertake &&",
    replace: "false &&",
  },
  {
    name: "programs: count in any order although a stream looks the count up",
    in: "needsOrder",
    find: "lookUpsOf(node, subtopology).length > 0",
    replace: "false",
  },
  {
    name: "programs: take two ways of one record in the order of their topics",
    in: "OrderPlan.#plan",
    find: "flow.turnOf(topic)",
    replace: "flow.depthOf(topic)",
  },
  {
    name: "programs: do not warn of records that overtake an asynchronous step",
    in: "mixed",
    find: "differ(one.waits, other.waits)",
    replace: "false",
  },
  {
    name: "programs: let the records of a loop move a task's place in the order",
    in: "OperatorContext.see",
    find: "if (this.#isFromLoop)",
    replace: "if (false)",
  },
  {
    name: "programs: drop a stale response that removes the result of a foreign-key join",
    in: "joiningResponses",
    find: "(!isRemoval || row === null)",
    replace: "true",
  },
  {
    name: "programs: keep the rows that a failed record has changed",
    in: "Journal.rollBack",
    find: "undo();",
    replace: "void undo;",
  },
  {
    name: "programs: send the results that a record had before it failed",
    in: "OperatorContext.send",
    find: "!this.#state.journal.isOpen",
    replace: "true",
  },
  {
    name: "programs: let retention delete the changelogs of windows",
    in: "changelogConfigs",
    find: '["cleanup.policy", "compact"]',
    replace: '["cleanup.policy", "compact,delete"], ["retention.ms", "86400000"]',
  },
];

export const streamMutations: readonly Mutation[] = [
  ...runtime.map((mutation): Mutation => ({ clients: "streams", nodes: "1..3", ...mutation })),
  ...results.map((mutation) => ({ generated: true, seeds: 1_000, ...mutation })),
];
