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

export const streamMutations: readonly Mutation[] = runtime.map((mutation) => ({
  clients: "streams",
  nodes: "1..3",
  ...mutation,
}));
